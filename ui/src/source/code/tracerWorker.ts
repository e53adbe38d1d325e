/** The worker's side of measuredRun.ts. It gets one request at a time. */
import type { MeasuredStep } from "../../model/code/trace";
import { Tracer, type Search, type SearchResult } from "./tracer";

export type Request =
  | { readonly kind: "start"; readonly module: WebAssembly.Module }
  | { readonly kind: "load"; readonly run: Uint8Array; readonly lastSharedStep: number }
  | { readonly kind: "trace"; readonly step: number }
  | { readonly kind: "find"; readonly search: Search };

export type Response = { readonly result?: MeasuredStep | SearchResult } | { readonly failure: string };

const scope = self as unknown as { postMessage(response: Response): void; onmessage: (event: MessageEvent<Request>) => void };

const fail = (error: unknown): void => scope.postMessage({ failure: error instanceof Error ? error.message : String(error) });

let tracer: Tracer;

async function answer(request: Request): Promise<MeasuredStep | SearchResult | undefined> {
  if (request.kind === "trace") return tracer.trace(request.step);
  if (request.kind === "find") return tracer.find(request.search);
  if (request.kind === "load") tracer.load(request.run, request.lastSharedStep);
  else tracer = await Tracer.start(request.module, fail);
  return undefined;
}

scope.onmessage = ({ data }) => void answer(data).then((result) => scope.postMessage({ result }), fail);
