import { expect, test } from "vitest";
import { parseLesson } from "./parseLesson";
import { isClientRequest, parseScriptLine } from "./script";

test.each([
  ["Until city = “New York” within ６０\u00a0s.", { kind: "until", condition: 'city = "New York"', microsMax: 60_000_000 }],
  ["ｓｋｉｐ\u3000ｕｎｔｉｌ\u3000Ｓ２ leads。", { kind: "until", condition: "S2 leads", hidden: true }],
  ["０．３ ｓ", { kind: "wait", micros: 300_000 }],
  ["Back to step ２.", { kind: "back", step: 2 }],
  ["ｐｕｔ ｅ １", { kind: "command", text: "ｐｕｔ ｅ １" }],
])("a script reads %s as people type it", (text, read) => expect(parseScriptLine({ line: 1, text })).toMatchObject(read));

test("a request in full-width letters is a client's", () => expect(isClientRequest({ line: 1, text: "ｐｕｔ a 1" })).toBe(true));

test("a task's condition may have curly quotes", () => {
  const lesson = parseLesson("# Title\n\nA promise.\n\n---\n\nWrite it.\n\n```\ncheck city = “New York”\n```\n");
  expect(lesson.steps.at(-1)?.task?.check.text).toBe('city = "New York"');
});
