import { expect, it } from "vitest";
import { codeIn } from "./typedCode";

it.each([
  " cjdth ",
  "cj dth",
  "ｃｊｄｔｈ",
  "http://10.0.0.1:8080/#class=CJDTH",
  "Join us (https://school.example/class/#class=cjdth). See you!",
  "https://school.example/%23class%3DCJDTH%20",
])("finds the code in %j", (typed) => {
  expect(codeIn(typed)).toBe("CJDTH");
});

it("cuts a pasted text that the server would not answer", () => {
  expect(codeIn("語".repeat(2000)).length).toBeLessThan(100);
});
