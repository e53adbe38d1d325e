import { expect, test } from "vitest";
import { encodeText } from "../../../model/state/bytes";
import { labelKeys } from "./keyLabels";

const label = (keys: string[]): string[] => labelKeys(keys.map(encodeText));

test("a short key is shown whole", () => {
  expect(label(["city", "New York"])).toEqual(["city", '"New York"']);
});

test.each(["k", "键"])("long keys of %s look different wherever they differ", (letter) => {
  const long = letter.repeat(250);
  const nested = [..."abc"].flatMap((a) => [..."xyz"].map((b) => long + a + long + b + long));
  const keys = [long, long + letter, long + long, `${long}1`, `${long}2`, ...nested];
  const labels = label(keys);
  expect(new Set(labels).size).toBe(keys.length);
  for (const text of labels) expect(text).toMatch(/^[^\\]{1,250}$/);
});
