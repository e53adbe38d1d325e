/** Does at random what a teacher can do on the page, in a real simulation. */
import { create } from "@bufbuild/protobuf";
import { withClients, workloadKinds } from "../../src/model/actions/workloadSettings";
import { menuActions } from "../../src/model/command/menus";
import { ruleChanges } from "../../src/model/decisions/ruleId";
import { paperOptions } from "../../src/model/state/paperSettings";
import { Bug } from "../../src/pb/sessionpb/v1/fault_pb";
import { GivenLogSchema, type Config } from "../../src/pb/sessionpb/v1/run_pb";
import { Pace, StepUnit } from "../../src/pb/sessionpb/v1/session_pb";
import type { Dice } from "../testing/dice";
import type { TypedRun } from "../testing/typedRun";

const givenLogs = [
  [[1, 1, 2], [1, 1], [1]],
  [[1, 2], [1, 2], [1], [1], [1, 3]],
  [[1, 1, 1], [], [1, 1]],
];
const values = ["Kyoto", "Oslo", "'a`b'", "$'x\\n---\\n# y'", "'<!-- a'", "'b -->'", "'[x] *a* _b_'", "'**Tip:** > a'", "```", "京都"];
const lines = `put KEY VALUE, put KEY VALUE, put KEY VALUE, @STORE put KEY VALUE, get KEY, @STORE get KEY --stale, delete KEY,
  put KEY VALUE if absent KEY, scan a z, crash STORE, crash LEADER, crash LEADER, crash STORE before sync, restart STORE, heal,
  timeout STORE, partition LEADER, partition S1 S2, cut S1 > S2, clog S2 S3, repair, latency 50ms, loss 10%, latency 80ms S1 S2,
  pause STORE, resume STORE, disk STORE slow, disk STORE full, disk STORE ok,
  clock STORE 2x, lose vote, delay append 100ms, filters off, transfer STORE,
  split KEY, #2 timeout STORE, compact, add store, add S6, remove STORE, clients registers 1, clients off,
  drop MESSAGE, drop MESSAGE, drop MESSAGE, hold MESSAGE, release MESSAGE, duplicate MESSAGE, deliver MESSAGE, delay MESSAGE 70ms`.split(
  /,\s+/,
);
const conditions = ["another store leads", "a store asks for votes", "the client is answered", "a message is lost"];
const stepUnits = [StepUnit.EVENT, StepUnit.EVENT_EXCEPT_TICK, StepUnit.MESSAGE, StepUnit.TICK, StepUnit.INTERESTING];

export class RandomTeacher {
  readonly #run: TypedRun;
  readonly #dice: Dice;

  constructor(run: TypedRun, dice: Dice) {
    this.#run = run;
    this.#dice = dice;
  }

  /** Begins a run with settings that a lesson can have. */
  begin(change: (config: Config) => void = () => {}): Promise<void> {
    return this.#run.reset((config) => {
      this.#configure(config);
      change(config);
    });
  }

  /** Lets time pass and acts, a number of times. */
  async play(turns: number): Promise<void> {
    for (let turn = 0; turn < turns; turn++) {
      await this.#wait();
      await (this.#isOneIn(5) ? this.#useMenu() : this.#type());
    }
    await this.#wait();
  }

  #isOneIn(count: number): boolean {
    return this.#dice.below(count) === 0;
  }

  #configure(config: Config): void {
    const dice = this.#dice;
    const [raft, network] = [config.raft!, config.network!];
    config.seed = BigInt(dice.below(100_000));
    config.stores = dice.pick([1, 3, 3, 4, 5, 5]);
    if (this.#isOneIn(8)) config.members = Math.min(config.stores, 3);
    if (this.#isOneIn(4)) raft.preVote = false;
    if (this.#isOneIn(6)) raft.checkQuorum = raft.leaseReads = false;
    if (this.#isOneIn(5)) raft.electionTicksMin = 4;
    // Without jitter, many steps have the same time.
    if (this.#isOneIn(4)) network.jitterMicros = 0n;
    if (this.#isOneIn(10)) network.lossPpm = network.duplicatePpm = 50_000;
    if (this.#isOneIn(8)) config.clientTimeoutMicros = 700_000n;
    if (this.#isOneIn(12)) config.workloads = [...withClients([], dice.pick(workloadKinds), 1)];
    if (this.#isOneIn(8)) config.bugs = [dice.pick([Bug.NO_FSYNC, Bug.STALE_READ, Bug.WRONG_QUORUM])];
    if (this.#isOneIn(4)) Object.assign(raft, paperOptions);
    if (this.#isOneIn(4)) config.bugs = [dice.pick(ruleChanges)];
    if (!this.#isOneIn(4)) return;
    const isNamed = this.#isOneIn(2);
    config.givenLogs = dice.pick(givenLogs).map((terms, at) => {
      return create(GivenLogSchema, { terms, name: isNamed ? "abcde"[at] : "", down: this.#isOneIn(6) });
    });
    config.stores = config.givenLogs.length;
    config.members = 0;
  }

  async #wait(): Promise<void> {
    const [dice, { core }] = [this.#dice, this.#run];
    const way = dice.pick(["none", "time", "time", "round time", "steps", "steps", "condition"] as const);
    if (way === "time" || way === "round time") await this.#run.pass(way === "time" ? dice.below(2_500_000) : 100_000 * dice.below(20));
    // A step is refused if nothing will happen, which a teacher can try, too.
    for (let left = way === "steps" ? 1 + dice.below(6) : 0; left > 0; left--) {
      await core.send({ case: "step", value: { unit: dice.pick(stepUnits) } });
    }
    if (way !== "condition") return;
    const watch = { id: 1, condition: dice.pick(conditions), pause: true, microsMax: 3_000_000n };
    await core.send({ case: "setWatches", value: { watches: [watch] } });
    await core.send({ case: "play", value: { pace: Pace.INSTANT } });
  }

  async #type(): Promise<void> {
    const [dice, { stores, messages }] = [this.#dice, this.#run.cluster];
    const words: Record<string, () => string> = {
      KEY: () => dice.pick(["city", "m", "x"]),
      VALUE: () => dice.pick(values),
      STORE: () => `S${dice.pick(stores).id}`,
      LEADER: () => `S${stores[0].peers[0]?.leader || 1}`,
      MESSAGE: () => String(messages.length > 0 ? dice.pick(messages).id : 0),
    };
    const line = dice.pick(lines).replace(/[A-Z]{3,}/g, (word) => words[word]());
    // A command that is refused is no part of the run.
    await this.#run.type(line).catch(() => {});
  }

  async #useMenu(): Promise<void> {
    const [dice, { cluster, core }] = [this.#dice, this.#run];
    const selection = dice.pick([
      { kind: "store", id: dice.pick(cluster.stores).id },
      { kind: "link", a: 1, b: 2 },
      { kind: "message", id: cluster.messages.at(-1)?.id ?? 0 },
    ] as const);
    const menu = menuActions(selection, cluster, 1, () => true, Number(core.state.status!.nowMicros));
    const actions = menu.flatMap((item) => item.submenu ?? item).flatMap(({ action, refusal }) => (action && !refusal ? action : []));
    if (actions.length > 0) await core.send({ case: "act", value: { action: dice.pick(actions) } });
  }
}
