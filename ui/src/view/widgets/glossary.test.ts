import { expect, test } from "vitest";
import { say } from "../../i18n";
import { glossary } from "./glossary";

// A quorum alone does not commit an entry: see Figure 8 of the Raft paper.
test("the definition of committed names the leader's own term", () => {
  expect(say(glossary.committed)).toMatch(/leader commits an entry of its own term/);
});
