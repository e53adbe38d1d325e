import { beforeEach, expect, test } from "vitest";
import { notices } from "./notices.svelte";

const sentences = (): string[] => notices.all.map(({ sentence }) => sentence);

beforeEach(() => notices.clear());

test("errors stay, once each, while information and refusals are replaced", () => {
  for (const sentence of ["A", "B", "A"]) notices.error(() => sentence);
  for (const sentence of ["C", "D"]) notices.refuse(() => sentence);
  const replaced = notices.inform(() => "E");
  notices.inform(() => "F");
  notices.dismiss(replaced);
  expect(sentences()).toEqual(["D", "A", "B", "F"]);
  expect(notices.current?.sentence).toBe("F");
});
