import { expect, test } from "vitest";
import { classCode } from "./typedText";

test.each([
  " cjdth ",
  "cj dth",
  "CJ-DTH",
  "cj\u00a0dth",
  "ｃｊ\u3000ｄｔｈ",
  "ＣＪーＤＴＨ。",
  "c\u200bjd\u00adth\ufeff",
  "Cjdth.",
  "“CJ–DTH”!",
])("the class code %j is CJDTH", (typed) => expect(classCode(typed)).toBe("CJDTH"));

test("a wrong letter stays in a class code, so that it does not become another code", () => {
  expect(classCode("cjd7hä")).toBe("CJD7HÄ");
});
