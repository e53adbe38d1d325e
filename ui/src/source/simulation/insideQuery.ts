/**
 * Asks the core what waits inside a store. The core that answers has a worker of its own, so the run on the page never waits for it and
 * never has to move; see docs/decisions/time-travel.md.
 */
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { msg } from "../../i18n";
import { itemsAt, type StepPosition } from "../../model/inside/position";
import { InsideSchema, type Inside, type InsideItem } from "../../pb/insidepb/v1/insidepb_pb";
import type { Run } from "../../pb/sessionpb/v1/run_pb";
import { FrameSchema, RequestSchema, type Reply } from "../../pb/sessionpb/v1/session_pb";
import type { CommandInit } from "../source";
import { continues, lastSharedStep } from "./branchLists";
import { loadWasm } from "./loadWasm";
import type { FromWorker, ToWorker } from "./workerMessages";

export interface InsideQuestion extends StepPosition {
  /** The branch that the event is on. */
  readonly run: Run;
  readonly storeId: number;
}

/** A query also covers this many earlier steps, because to go back the core has to repeat the run. */
const stepsBefore = 200;
const insidesMax = 4_000;
const budgetMicros = 8_000n;

/** The insides of some steps without a gap. */
interface Stretch {
  readonly run: Run;
  readonly storeId: number;
  readonly fromStep: number;
  readonly throughStep: number;
  readonly insides: readonly Inside[];
}

export class InsideQuery {
  #core: Core | null = null;
  #stretch: Stretch | null = null;
  #queue: Promise<unknown> = Promise.resolve();
  #isStopped = false;
  /** How many questions have no answer yet. */
  pending = 0;

  /** The answer, if it is known without asking. */
  known(question: InsideQuestion): readonly InsideItem[] | undefined {
    const stretch = this.#stretchFor(question);
    const isCovered = stretch && question.step >= stretch.fromStep && question.step <= stretch.throughStep;
    return isCovered ? itemsAt(stretch.insides, question) : undefined;
  }

  /** Rejects if the core fails or the query is stopped. After a failure, the next question starts a new core. */
  ask(question: InsideQuestion): Promise<readonly InsideItem[]> {
    this.pending++;
    const answer = this.#queue.then(() => this.known(question) ?? this.#fetch(question));
    this.#queue = answer.catch(() => this.#dropCore()).finally(() => this.pending--);
    return answer;
  }

  stop(): void {
    this.#isStopped = true;
    this.#dropCore();
  }

  #dropCore(): void {
    this.#core?.stop();
    this.#core = null;
  }

  /** What is known, as far as it also holds for the question's run. */
  #stretchFor({ run, storeId }: InsideQuestion): Stretch | null {
    const stretch = this.#stretch;
    if (stretch?.storeId !== storeId) return null;
    if (stretch.run !== run)
      this.#stretch = { ...stretch, run, throughStep: Math.min(stretch.throughStep, lastSharedStep(stretch.run, run)) };
    return this.#stretch;
  }

  async #fetch(question: InsideQuestion): Promise<readonly InsideItem[]> {
    if (this.#isStopped) throw new Error(msg("the query was stopped").text);
    const { run, storeId, step } = question;
    const known = this.#stretchFor(question);
    const before =
      known && known.fromStep <= known.throughStep && step > known.throughStep && step <= known.throughStep + stepsBefore ? known : null;
    const fromStep = before ? before.throughStep + 1 : Math.max(0, step - stepsBefore);
    const core = (this.#core ??= new Core());
    await core.load(run);
    const reply = await core.send({
      case: "getInside",
      value: { storeId: BigInt(storeId), fromStep: BigInt(fromStep), throughStep: BigInt(step) },
    });
    const added = reply.insides.map((bytes) => fromBinary(InsideSchema, bytes));
    const all = before ? [...before.insides.filter((i) => i.step < fromStep), ...added.filter((i) => i.step >= fromStep)] : added;
    const insides = all.slice(-Math.max(insidesMax, added.length + 1));
    const firstStep = insides.length < all.length ? Number(insides[0].step) + 1 : (before?.fromStep ?? fromStep);
    this.#stretch = { run, storeId, fromStep: firstStep, throughStep: step, insides };
    return itemsAt(insides, question);
  }
}

/** A core in a worker, which gets one command at a time. */
class Core {
  #run: Run | null = null;
  readonly #worker = new Worker(new URL("./worker.ts", import.meta.url), { type: "module", name: "raftplay inside" });
  readonly #started: Promise<unknown>;
  #receive: (message: FromWorker) => void = () => {};
  #death = "";

  constructor() {
    this.#worker.onmessage = ({ data }: MessageEvent<FromWorker>) => (data.kind === "died" ? this.stop(data.reason) : this.#receive(data));
    this.#worker.onerror = (event) => {
      event.preventDefault();
      this.stop(event.message || msg("its script could not run").text);
    };
    this.#started = loadWasm().then((module) => this.#exchange({ kind: "start", module }));
  }

  /** Gives the core a run. Of one that continues the last one, it only gets the further actions. */
  async load(run: Run): Promise<void> {
    const before = this.#run;
    this.#run = run;
    if (before === run) return;
    if (!before || !continues(run, before)) return void (await this.send({ case: "reset", value: { run } }));
    const actions = run.actions.slice(before.actions.length);
    const branch = { id: 1, actionsKnown: before.actions.length, run: { ...run, actions } };
    await this.send({ case: "setBranches", value: { branchId: 1, branches: [branch] } });
  }

  async send(command: CommandInit): Promise<Reply> {
    await this.#started;
    for (let commands = [{ id: 1n, command }]; ; commands = []) {
      const bytes = toBinary(RequestSchema, create(RequestSchema, { commands, budgetMicros, omitKnownActions: true }));
      const response = await this.#exchange({ kind: "request", bytes, snapshot: 0 });
      const reply = response.kind === "frame" ? fromBinary(FrameSchema, response.bytes).replies.find((r) => r.commandId === 1n) : undefined;
      if (reply?.failure) throw new Error(reply.failure);
      if (reply) return reply;
    }
  }

  stop(reason = msg("the query was stopped").text): void {
    this.#worker.terminate();
    this.#death = reason;
    this.#receive({ kind: "died", reason });
  }

  #exchange(message: ToWorker): Promise<FromWorker> {
    return new Promise((resolve, reject) => {
      if (this.#death) return reject(new Error(this.#death));
      this.#receive = (response) => (response.kind === "died" ? reject(new Error(response.reason)) : resolve(response));
      this.#worker.postMessage(message);
    });
  }
}
