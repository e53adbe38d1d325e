import { afterEach, expect, test } from "vitest";
import { activate, english, t } from "../../i18n";
import { cacheTexts } from "./cacheTexts";

afterEach(() => activate(english));

test("texts are made once, and again in another language", () => {
  const textsOf = cacheTexts(({ term }: { term: number }) => ({ label: t("term {term}", { term }) }));
  const entry = { term: 4 };
  expect(textsOf(entry)).toBe(textsOf(entry));
  expect(textsOf(entry).label).toBe("term 4");
  activate({ ...english, tag: "zh-CN", page: { "term {term}": "任期 {term}" } });
  expect(textsOf(entry).label).toBe("任期 4");
});
