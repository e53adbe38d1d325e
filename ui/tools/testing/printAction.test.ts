import { beforeAll, expect, test } from "vitest";
import * as build from "../../src/model/actions/builders";
import { commandActions } from "../../src/model/command/commandActions";
import { definitions } from "../../src/model/command/definitions";
import { fitExamples } from "../../src/model/command/examples";
import { completeCommand, parseCommand, type CommandLimits } from "../../src/model/command/parseCommand";
import { printAction } from "../../src/model/command/printAction";
import { encodeText } from "../../src/model/state/bytes";
import { StepUnit } from "../../src/pb/sessionpb/v1/session_pb";
import { Dice } from "./dice";
import { TypedRun } from "./typedRun";

const seed = Number(process.env.SEED ?? 1);
const rounds = Number(process.env.ROUNDS ?? 12);
const replay = `SEED=${seed} ROUNDS=${rounds} npm --prefix ui test -- printAction`;
const dice = new Dice(seed);

let healthy: CommandLimits;
let faulty: CommandLimits;
beforeAll(async () => {
  const run = await TypedRun.start();
  await run.elect();
  await run.type("split m");
  await run.pass(300_000);
  while (run.cluster.messages.length === 0) await run.step(StepUnit.TICK);
  healthy = run.limits;
  const faults = "add store,clog S4 S5,loss 3% S3 > S4,lose vote,clock S2 2x late 1ms,clients bank 2";
  for (const line of faults.split(",")) await run.type(line);
  faulty = run.limits;
});

function named(limits: CommandLimits, names: readonly string[]): CommandLimits {
  const stores = limits.cluster!.stores.map((store, at) => ({ ...store, name: names[at] }));
  return { ...limits, cluster: { ...limits.cluster!, stores } };
}

function actionsOf(line: string, limits: CommandLimits): readonly build.Action[] {
  return commandActions(parseCommand(line, limits), limits.cluster!, limits.regionSelected);
}

const storeNames = "a,A,甲,others,store,when,keep,s,S1,7,two words,n-1,learner,x.".split(",");
const textParts = "a, ,if,and,absent,;,；,=,＝,',\",\\,\n,“,」,--log,#2,region,12,１,ｉｆ,.,$,\u200b,😀".split(",");

function randomBytes(): string {
  const parts = Array.from({ length: 1 + dice.below(2) }, () => dice.pick(textParts));
  const text = parts.join("").repeat(dice.pick([1, 1, 1, 70]));
  const bytes = [...encodeText(text), ...dice.pick([[], [], [], [0xff]])];
  return `$'${bytes.map((byte) => `\\x${byte.toString(16).padStart(2, "0")}`).join("")}'`;
}

const randomWords: Record<string, () => string> = {
  BYTES: randomBytes,
  STORE: () => `S${1 + dice.below(5)}`,
  LINKS: () => dice.pick(["S4 S3", "S3 > S4", "S5 S1 S4", "S2 S1 > others"]),
  TIME: () => `${1 + dice.below(dice.pick([10, 10_000, 900_000_000]))}us`,
  SHARE: () => `${dice.pick([0, 1, 1e6, dice.below(1e6)]) / 10_000}%`,
  NUMBER: () => String(1 + dice.below(999)),
  MESSAGE: () => String(healthy.cluster!.messages[0].id),
};

/** In addition to the examples of the help. What is in brackets may be left out. */
const forms = `
  [@STORE] [#2] put BYTES BYTES [; delete BYTES] [if BYTES = BYTES and absent BYTES]
  put BYTES "" if BYTES = ""
  get BYTES [; seek BYTES] [--stale] [if absent BYTES]
  scan BYTES [BYTES] [NUMBER] [--reverse] [--lease]
  [#2] split BYTES
  [#2] compact NUMBER
  [@STORE] change add [learner] S1 [demote S2] [promote S3] [--explicit] [--force]
  [#2] timeout STORE
  crash STORE [before sync] [--keep torn]
  resume STORE
  replace STORE off
  balance [with S1 S2] [without S3] [voters 5] [keep] [dry run]
  balance off
  disk STORE slow [TIME]
  clock STORE 1.NUMBERx [late TIME] [-TIME]
  clock STORE [ok] +TIME
  cut LINKS
  repair LINKS
  latency TIME [TIME] [LINKS]
  jitter TIME [LINKS]
  loss SHARE [LINKS]
  duplicates SHARE [LINKS]
  reorder SHARE [LINKS]
  tail SHARE TIME [LINKS]
  bandwidth NUMBER [MiB] [LINKS]
  partition S3 [S1] [| S2]
  ring STORE
  bridge S2 [| S5 | S1]
  heal STORE
  delay append TIME [from S1] [to S2] [#2]
  delay MESSAGE TIME
  release MESSAGE
  clients sets 7 [NUMBER/s]`;

function randomLines(): string[] {
  const chosen = forms.replace(/\[(.*?)\]/g, (_, words: string) => dice.pick([words, ""]));
  const filled = chosen.replace(/[A-Z]{4,}/g, (kind) => randomWords[kind]());
  return filled.trim().split("\n");
}

function exampleLines({ cluster }: CommandLimits): string[] {
  const fit = fitExamples({ cluster: cluster!, regionId: 1, nextStoreId: 0, isPaused: true });
  return definitions.flatMap(({ examples = [] }) => examples.map(({ template }) => fit(template).line));
}

test("every action of a command is printed as a line that gives the same action", () => {
  const unexercised = new Set(definitions.filter(({ print }) => print));
  for (let round = 0; round < rounds; round++) {
    const numbered = round % 2 === 0 ? healthy : faulty;
    const names = numbered.storeIds.map(() => dice.pick(storeNames));
    const limits = named(numbered, round % 3 === 0 ? [] : names);
    const random = randomLines();
    for (const line of [...random, ...exampleLines(numbered)]) {
      const actions = actionsOf(line, limits);
      const about = `${line}\nReplay: ${replay}\n`;
      if (random.includes(line)) expect(actions, about).toHaveLength(1);
      // A later action of the line belongs to the cluster that the first one has changed.
      for (const action of actions.slice(0, 1)) {
        const positioned = { ...action, afterStep: 7n, atMicros: 9n };
        expect(actionsOf(printAction(positioned, limits), limits), about).toEqual([action]);
        for (const one of unexercised) if (printAction(action, limits, [one])) unexercised.delete(one);
      }
    }
  }
  const missing = [...unexercised].map(({ name }) => name);
  expect(missing, `These need an example or a form. Replay: ${replay}`).toEqual([]);
});

test("an action that no command gives exactly is printed as nothing", () => {
  const network = healthy.cluster!.config!.network!;
  const actions = [
    build.corruptDisk(1),
    build.setElectionTimeout(1, 5, 1),
    build.crashStore(9),
    build.setNetwork({ ...network, lossPpm: 1, reorderPpm: 1 }),
    build.setLinks([{ fromStore: 1n, toStore: 2n, cut: true, clogged: true }]),
    build.setClock(1, { ratePpm: 1_000_001 }),
    build.setDisk({ writeMicros: 7n, fsyncMicros: 9000n }, 1),
  ];
  expect(actions.map((action) => printAction(action, healthy))).toEqual(actions.map(() => ""));
});

test("the printer, completions and examples use the stores' names", () => {
  const limits = named(healthy, ["a", "b", "two words"]);
  for (const line of ["cut a > b", "@b get city --stale", "crash S3", "#2 transfer b", "ring"]) {
    expect(printAction(actionsOf(line, limits)[0], limits)).toBe(line);
  }
  expect(completeCommand("cut a ", limits)).toEqual(["b", "S3", "S4", "S5", ">"]);
  expect(exampleLines(limits)).toContain("cut a b");
});
