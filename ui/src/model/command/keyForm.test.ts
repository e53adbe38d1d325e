import { expect, test } from "vitest";
import { encodeText } from "../state/bytes";
import { commandLineOf } from "./keyForm";
import { parseCommand, type CommandLimits } from "./parseCommand";

const limits: CommandLimits = {
  storeIds: [1, 2, 3],
  regionIds: [1],
  regionSelected: 1,
  storesMax: 9,
  keyBytesMax: 1024,
  valueBytesMax: 1024,
  requestsMax: 16,
  clientsMax: 64,
};

const words = [
  "New York",
  " a ",
  "if",
  "--stale",
  "a;b",
  "a；get b",
  `"it's"`,
  "“Hi”",
  "「東京」",
  "C:\\new",
  "$'x'",
  "@S2",
  "#2",
  "Kyoto.",
];
const lookAlikes = ["ｐｕｔ　ｅ", "—stale", "\u200bx", "<b>", "x".repeat(900), "region", "👩‍👩‍👧"];

test.each([...words, ...lookAlikes])("what a field holds is stored as it is: %j", (text) => {
  const parsed = parseCommand(commandLineOf({ verb: "put", key: text, value: text, storeId: 2 }), limits);
  const bytes = encodeText(text);
  expect(parsed).toMatchObject({ storeId: 2, request: { requests: [{ request: { case: "put", value: { key: bytes, value: bytes } } }] } });
});

test("only a put has a value, which may be empty", () => {
  expect(commandLineOf({ verb: "seek", key: "c", value: "Oslo", storeId: 0 })).toBe("seek c");
  expect(commandLineOf({ verb: "put", key: "c", value: "", storeId: 0 })).toBe('put c ""');
});
