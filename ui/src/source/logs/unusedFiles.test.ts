import { expect, it } from "vitest";
import { describeUnused } from "./unusedFiles";
import { truncated } from "../files/fileProblem";

it("says in one sentence each what is wrong with thousands of files", () => {
  const ignored = ["cut.gz", ...Array.from({ length: 2003 }, (_, at) => `${at}.yaml`)];
  const failures = ["a", "b"].map((name) => ({ name, problem: { text: "{file} is packed with xz." } }));
  expect(describeUnused({ ignored, failures: [...failures, { name: "cut.gz", problem: truncated("gzip").problemInPart }] })).toEqual({
    problems:
      "a, like 1 more file, is packed with xz. cut.gz could only be read in part, because it is a truncated gzip file: its end is missing, so copy or download it again.",
    ignored: "There are no lines of etcd or TiKV in 0.yaml, 1.yaml, 2.yaml and 2,000 more files.",
  });
});
