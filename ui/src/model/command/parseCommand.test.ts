import { describe, expect, test } from "vitest";
import { ReadMode } from "../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { WorkloadKind } from "../../pb/sessionpb/v1/fault_pb";
import { formatRequest } from "../state/requests";
import { completeCommand, parseCommand, type CommandLimits } from "./parseCommand";

const limits: CommandLimits = {
  storeIds: [1, 2, 3],
  regionIds: [1, 2],
  regionSelected: 1,
  storesMax: 5,
  keyBytesMax: 16,
  valueBytesMax: 32,
  requestsMax: 3,
  clientsMax: 16,
};

function descriptionOf(line: string): string {
  const parsed = parseCommand(line, limits);
  switch (parsed.kind) {
    case "propose":
      return [
        parsed.storeId > 0 ? `${parsed.storeId}:` : "any:",
        ...(parsed.regionId > 0 ? [`region ${parsed.regionId}:`] : []),
        ...(parsed.addStores > 0 ? [`${parsed.addStores} more:`] : []),
        formatRequest(parsed.request),
      ].join(" ");
    case "act":
      return parsed.description;
    case "clients":
      return `clients ${WorkloadKind[parsed.workload]} ${parsed.clients}`;
    case "recover":
      return "recover";
    case "until":
      return `${parsed.once ? "until" : "whenever"}: ${parsed.condition}`;
    case "find":
      return `find: ${parsed.condition}`;
    case "changeRule":
      return `rule ${parsed.change}`;
    case "help":
      return "help";
    case "invalid":
      return `invalid: ${parsed.sentence}`;
  }
}

describe("parseCommand accepts", () => {
  test.each([
    ["put city Kyoto", "any: put city Kyoto"],
    ['put "the city" "New York"', 'any: put "the city" "New York"'],
    ["Find  three stores lead", "find: three stores lead"],
    ["  GET city ", "any: get city"],
    ["get city --log", "any: get city --log"],
    ["seek c", "any: seek c"],
    ["scan a z 5", "any: scan a z 5"],
    ["scan a 5", "any: scan a 5"],
    ["clients registers 4", "clients REGISTERS 4"],
    ["clients bank", "clients BANK 1"],
    ["clients sets off", "clients SETS 0"],
    ["clients off", "clients UNSPECIFIED 0"],
    ["recover", "recover"],
    ["until two stores lead ", "until: two stores lead"],
    ['Pause when a = "x y" on S3', 'whenever: a = "x y" on S3'],
    ["until", "invalid: Type a condition, for example: until two stores lead"],
    ["delete city", "any: delete city"],
    ["@S2 put a 1", "2: put a 1"],
    ["@3 get a", "3: get a"],
    ["put a 1; put b 2", "any: put a 1; put b 2"],
    ["put a 1 if a = 0 and absent b", "any: put a 1 if a = 0 and absent b"],
    ["put a 1 if a=0", "any: put a 1 if a = 0"],
    ["status s2", "2: status"],
    ["crash S2", "S2 crashes"],
    ["restart 2", "S2 restarts"],
    ["timeout s3", "S3 times out"],
    ["help", "help"],
    ["change rule raise-match-index", "rule 37"],
    ["Change Rule  Raise matchIndex", "rule 37"],
    ["change rule forget the vote", "rule 3"],
    ["change rule none", "rule 0"],
    ["get city --stale", "any: get city --stale"],
    ["get city --lease", "any: get city --lease"],
    ["scan a z 10 --reverse", "any: scan a z --reverse"],
    ["split m", "any: split m"],
    ["#2 put z 1", "any: region 2: put z 1"],
    ["region 2 compact", "any: region 2: compact"],
    ["compact 40 #2", "any: region 2: compact 40"],
    ["@S2 #2 get z --stale", "2: region 2: get z --stale"],
    ["transfer S3", "any: transfer S3"],
    ["add S3", "any: add S3"],
    ["add learner s4", "any: 1 more: add learner S4"],
    ["promote S3", "any: promote S3"],
    ["demote S3", "any: demote S3"],
    ["change promote S3 demote S2", "any: change promote S3 demote S2"],
    ["remove S2 --force", "any: remove S2 --force"],
    ["change add S4 add learner S5 remove S2 --explicit", "any: 2 more: change add S4 add learner S5 remove S2 --explicit"],
    ["leave", "any: leave"],
    ["add store", "S4 joins the cluster"],
    ["replace S3 --with S2", "S3 is being replaced with S2"],
    ["replace s3 --with 4", "S3 is being replaced with S4"],
    ["replace S3 off", "S3 is no longer being replaced"],
    ["#2 timeout S3", "S3 times out"],
  ])("%s", (line, words) => expect(descriptionOf(line)).toBe(words));

  test("a read through the log", () => {
    const parsed = parseCommand("get a --log", limits);
    expect(parsed.kind === "propose" && parsed.request.header?.readMode).toBe(ReadMode.LOG);
  });
});

describe("parseCommand rejects with one sentence", () => {
  test.each([
    ["", "Type a command, for example: put city Kyoto"],
    ["put city Oslo; cut S1 > S2", "Only put, get, seek, scan and delete can be combined with “;”, not cut"],
    ["jump", "There is no command jump; type help for a list"],
    ["put city", 'put takes a key and a value (use quotes if they contain spaces), for example: put city "New York"'],
    ["put city New York", 'put takes a key and a value (use quotes if they contain spaces), for example: put city "New York"'],
    ['put "" x', "A key cannot be empty"],
    ["put abcdefghijklmnopq x", "The key is 17 B long; the limit is 16 B"],
    ["put a 123456789012345678901234567890123", "The value is 33 B long; the limit is 32 B"],
    ["put a 1; put b 2; put c 3; put d 4", "At most 3 commands can be combined, not 4"],
    ['put a "open', 'The closing " is missing'],
    ["put a 1 --log", "--log works only for reads; writes always go through the log"],
    ["get a --fast", "This command has no option --fast; possible here: --log, --lease, --stale, --reverse"],
    ["put a 1 if a", "A condition looks like this: if city = Kyoto, or: if absent city"],
    ["if a = 1", "Type a command before “if”, for example: put city Oslo if city = Kyoto"],
    ["crash S9", "There is no store S9; the stores are S1 to S3"],
    ["crash", "crash takes one store, for example: crash S1"],
    ["@S9 get a", "There is no store S9; the stores are S1 to S3"],
    ["get a --log --stale", "A read takes only one of --log and --stale"],
    ["get a --reverse", "--reverse works only for scan, for example: scan a z 10 --reverse"],
    ["#3 get a", "There is no region 3; the regions are #1, #2"],
    ["split", "split takes the first key of the new region, for example: split m"],
    ["compact all", "compact takes at most the index of the last entry to drop, for example: compact 40"],
    ["promote S4", "There is no store S4; the stores are S1 to S3"],
    ["add S5", "There is no store S5; the next one is S4. Name that one, and it is added"],
    ["add S9", "There is no store S9; the next one is S4. Name that one, and it is added"],
    ["add S3 S4", "A change looks like this: add S6, add learner S6, promote S6, demote S3 or remove S2"],
    ["change add S4 remove S4", "There is no store S4; the stores are S1 to S3"],
    ["change add S3 remove S3", "S3 is named twice; each store can change only once"],
    ["change", "change takes one or more changes, for example: change add S6 remove S2"],
    ["replace S3", "replace takes a store and the one that takes its place, for example: replace S3 --with S6. To stop that: replace S3 off"],
    ["replace S3 S4", "replace takes a store and the one that takes its place, for example: replace S3 --with S6. To stop that: replace S3 off"],
    ["replace S3 --with S5", "There is no store S5; the next one is S4. Name that one, and it is added"],
    ["replace S7 --with S2", "There is no store S7; the stores are S1 to S3"],
    ["leave --explicit", "This command has no option --explicit; possible here: --force"],
    ["scan a z 0", "The limit of scan must be a whole number from 1 to 1,000, not 0"],
  ])("%s", (line, sentence) => expect(descriptionOf(line)).toBe(`invalid: ${sentence}`));
});

describe("completeCommand offers", () => {
  test.each([
    ["sp", ["split"]],
    ["", []],
    ["@", ["@S1", "@S2", "@S3"]],
    ["#", ["#1", "#2"]],
    ["add ", ["learner", "store", "S4", "S1", "S2", "S3"]],
    ["add learner ", ["S4", "S1", "S2", "S3"]],
    ["#2 tr", ["transfer"]],
    ["transfer s", ["S1", "S2", "S3"]],
    ["replace ", ["S1", "S2", "S3"]],
    ["replace S3 ", ["--with", "off"]],
    ["replace S3 --with ", ["S4", "S1", "S2"]],
    ["change add S4 r", ["remove"]],
    ["change add S4 remove S2 --e", ["--explicit"]],
    ["get a --s", ["--stale"]],
    ["put a ", []],
    ["pause ", ["S1", "S2", "S3", "when"]],
    ["until two st", ["stores"]],
    ["until all stores f", ["follow"]],
    ["pause when S2 leads ", ["two", "then", "and", "for"]],
    ["until S2 leads then a leader ", ["has"]],
    ["until entry 12 is on S2's d", ["disk"]],
  ])("%s", (line, words) => expect(completeCommand(line, limits)).toEqual(words));
});
