import { expect, test } from "vitest";
import { balance } from "../actions/builders";
import { completeCommand, parseCommand, type CommandLimits } from "./parseCommand";

const limits: CommandLimits = {
  storeIds: [1, 2, 3, 4],
  regionIds: [1],
  regionSelected: 1,
  storesMax: 9,
  keyBytesMax: 9,
  valueBytesMax: 9,
  requestsMax: 9,
  clientsMax: 9,
};

test.each([
  [["balance", " Balance "], {}],
  [["balance S4", "balance with s4", "balance --with=4"], { withStoreIds: [4n] }],
  [
    [
      "balance without S2 S3",
      "balance --without S2,S3",
      "balance --without 2 --without 3",
      "balance —without S2 and S3",
      "balance ｗｉｔｈｏｕｔ S2，S3 S3",
    ],
    { withoutStoreIds: [2n, 3n] },
  ],
  [
    ["balance S4 without S1 dry run", "balance --dry-run --without S1 --with S4"],
    { withStoreIds: [4n], withoutStoreIds: [1n], dryRun: true },
  ],
  [["balance voters 3", "balance --voters=3", "balance 3 voters", "balance Voters ３"], { voters: 3 }],
  [["balance without 4 voters 3", "balance voters 3 without S4"], { voters: 3, withoutStoreIds: [4n] }],
  [["balance keep", "balance --keep", "balance keep on"], { keep: true }],
  [["balance off", "balance stop", "balance --keep off"], { stop: true }],
])("%j are the same action", (lines, how) => {
  for (const line of lines) expect(parseCommand(line, limits), line).toMatchObject({ action: balance(how) });
});

test.each([
  ["balance without", "balance without takes a store"],
  ["balance without keep", "balance without takes a store"],
  ["balance without S7", "There is no store S7"],
  ["balance voters", "balance voters takes a number"],
  ["balance voters 0", "balance voters takes a number"],
  ["balance voters S3", "balance voters takes a number"],
  ["balance voters 3 voters 5", "cannot use voters"],
  ["balance witout S3", "cannot use witout"],
  ["balance S3 off", "cannot use off"],
  ["#1 balance", "for the whole cluster"],
])("%s is refused", (line, sentence) => {
  expect(parseCommand(line, limits)).toEqual({ kind: "invalid", sentence: expect.stringContaining(sentence) });
});

test.each([
  ["bal", ["balance"]],
  ["balance --d", ["--dry-run"]],
  ["balance with S4 without ", ["S1", "S2", "S3"]],
])("%s is completed", (line, words) => {
  expect(completeCommand(line, limits)).toEqual(words);
});
