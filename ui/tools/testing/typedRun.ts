/** For tests without a page: a real simulation that takes commands as they are typed. */
import { create } from "@bufbuild/protobuf";
import type { Action } from "../../src/model/actions/builders";
import { commandActions } from "../../src/model/command/commandActions";
import { limitsOf } from "../../src/model/command/limitsOf";
import { parseCommand, type CommandLimits } from "../../src/model/command/parseCommand";
import type { Cluster } from "../../src/model/state/state";
import { RunSchema, type Config } from "../../src/pb/sessionpb/v1/run_pb";
import { StepUnit } from "../../src/pb/sessionpb/v1/session_pb";
import type { CommandInit } from "../../src/source/source";
import { WasmCluster } from "../lessons/wasmCluster";

/** By then, all stores of a healthy cluster have applied the new leader's first entry. */
const electionMicros = 300_000;

export class TypedRun {
  readonly core: WasmCluster;

  private constructor(core: WasmCluster) {
    this.core = core;
  }

  static async start(): Promise<TypedRun> {
    return new TypedRun(await WasmCluster.start(new URL("../../build/", import.meta.url)));
  }

  get cluster(): Cluster {
    return this.core.state.cluster;
  }

  get limits(): CommandLimits {
    return limitsOf(this.cluster, this.core.state.hello);
  }

  /** Begins a run with the default configuration, or a changed one. */
  async reset(change: (config: Config) => void = () => {}): Promise<void> {
    const config = structuredClone(this.core.state.hello!.configDefault!);
    change(config);
    await this.#must({ case: "reset", value: { run: create(RunSchema, { config }) } });
  }

  /** Begins a run, and makes S1 its leader without waiting for a timer. */
  async elect(change?: (config: Config) => void): Promise<void> {
    await this.reset(change);
    await this.type("timeout S1");
    await this.pass(electionMicros);
  }

  /** Returns the actions of the line. Throws if it is refused. */
  async type(line: string): Promise<readonly Action[]> {
    const parsed = parseCommand(line, this.limits);
    if (parsed.kind === "invalid") throw new Error(`${line}: ${parsed.sentence}`);
    const actions = commandActions(parsed, this.cluster, 1);
    for (const action of actions) await this.#must({ case: "act", value: { action } }, line);
    if (parsed.kind === "until")
      await this.#must({ case: "setWatches", value: { watches: [{ id: 1, condition: parsed.condition }] } }, line);
    return actions;
  }

  async step(unit: StepUnit): Promise<void> {
    await this.#must({ case: "step", value: { unit } });
  }

  async pass(micros: number): Promise<void> {
    await this.#must({ case: "step", value: { unit: StepUnit.TIME, nowMicros: this.core.state.status!.nowMicros + BigInt(micros) } });
  }

  async #must(command: CommandInit, about: string = command.case ?? ""): Promise<void> {
    const reply = await this.core.send(command);
    if (reply?.failure) throw new Error(`${about}: ${reply.failure}`);
  }
}
