import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parseRun } from "./runFile";
import { noteOf } from "./runNote";
import { decodeShareLink } from "./shareLink";

const testdata = "../server/raftplay/testdata";
const releases = readdirSync(testdata).filter((name) => existsSync(join(testdata, name, "link.txt")));

test.each(releases)("the link of %s has the same run as the file that was exported with it", async (release) => {
  const read = (name: string): string => readFileSync(join(testdata, release, name), "utf8").trim();
  const linked = await decodeShareLink(read("link.txt"));
  const exported = parseRun(read("run.json"));
  expect(exported.actions).not.toEqual([]);
  expect({ ...linked, $unknown: linked && noteOf(linked) }).toEqual({ ...exported, $unknown: noteOf(exported) });
});
