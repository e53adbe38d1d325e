import "../../../build/wasm_exec.js";
import { msg } from "../../i18n";
import type { Go, Instance } from "./snapshots";

/** Set by Go's wasm_exec.js. */
const scope = globalThis as unknown as { Go: new () => Go };

/** Runs a Go program until its main function blocks. onEnd: gets the reason if the program ends. */
export async function startInstance(module: WebAssembly.Module, onEnd: (reason: unknown) => void): Promise<Instance> {
  const go = new scope.Go();
  const instance = await WebAssembly.instantiate(module, go.importObject);
  go.run(instance).then(() => onEnd(msg("the Go runtime ended").text), onEnd);
  const { mem, ...others } = instance.exports;
  const globals = Object.values(others).filter((value) => value instanceof WebAssembly.Global);
  return { go, memory: mem as WebAssembly.Memory, globals, ownValues: go._values.slice() };
}
