import { afterEach, expect, test } from "vitest";
import { readCatalog } from "../../../../tools/gettext/catalogs";
import { activate, english } from "../../../i18n";
import { describeProblem } from "./health";

const chinese = readCatalog("zh-CN");
afterEach(() => activate(english));

test.each([
  "regions 1, 12 and 13 refuse writes that add data: the disks of S1 and S2 are full, with at most 3.3 MiB left; free some space, or delete keys",
  "S1: the disk is full: it has 3.3 MiB left, and the store needs 38.7 MiB; free some space, or delete keys",
  "7 of 20 regions have no leader: 2 of 3 voters are down (S2, S3); start one of them again",
  "region 1 is in an unknown state: no leader answered before the timeout; check S1 and S2",
  "regions 1 and 2 lack a replica until S3 has received 2 snapshots (5.0 MiB)",
  "S3 runs, but not all other stores hear from it, so region 1 lacks a replica; check its log, its disk and its network",
  "S2 cannot reach S3; check the network between them, and their logs",
  "S2 and S3 cannot reach each other; check the network between them, and their logs",
  "S2 cannot reach S3, so region 1 lacks a replica; check the network between them, and their logs",
  "S2 and S3 cannot reach each other, so regions 1 and 2 lack a replica; check the network between them, and their logs",
  "the cluster is healthy, but each of the 3 regions is on a single store, which must not fail",
])("the parts of a sentence about health are all translated: %s", (text) => {
  expect(describeProblem(text).toLowerCase()).toBe(`${text}.`.toLowerCase());
  activate(chinese);
  expect(describeProblem(text)).not.toMatch(/\b[a-z]{2,}\b/);
});
