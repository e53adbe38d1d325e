import { afterEach, expect, test } from "vitest";
import { matchLanguage } from "./choice";
import { activate, english, formatNumber, lazyTexts, msg, say, t, tc, tn } from "./text";

afterEach(() => activate(english));

test.each([
  [["zh-CN"], "zh-CN"],
  [["zh"], "zh-CN"],
  [[" ZH_cn "], "zh-CN"],
  [["zh-Hans-SG"], "zh-CN"],
  [["zh-TW"], "en"],
  [["en-US", "zh-CN"], "en"],
  [["", "not a tag!", "fr", "zh-CN", "en"], "zh-CN"],
  [["de-AT"], "de"],
  [["en-xa"], "en-XA"],
  [[], "en"],
])("somebody who wants %j gets %s", (wanted, tag) => {
  expect(matchLanguage(wanted, ["de", "zh-CN", "en-XA"])).toBe(tag);
});

test("a text without a translation is English, and a kept message follows the language", () => {
  const kept = msg("{store} leads", { store: "S1" });
  activate({ ...english, tag: "de", page: { "{store} leads": "{store} führt", "verb\u0004Split": "Teilen" } });
  expect([say(kept), tc("verb", "Split"), t("Split"), formatNumber(1284.5)]).toEqual(["S1 führt", "Teilen", "Split", "1.284,5"]);
});

test("plural forms are those of the language", () => {
  const votes = (n: number) => tn(n, "{count} vote", "{count} votes");
  expect([0, 1, 1000].map(votes)).toEqual(["0 votes", "1 vote", "1,000 votes"]);
  activate({ ...english, tag: "ru", page: { "{count} vote": ["{count} голос", "{count} голоса", "{count} голосов"] } });
  expect([21, 3, 11].map(votes)).toEqual(["21 голос", "3 голоса", "11 голосов"]);
});

test("Chinese gets spaces around Latin values only, and values stay as they are", () => {
  activate({ ...english, tag: "zh-CN", page: { "{who} reads {value}.": "{who} 读到{value}。" } });
  const reads = (who: string, value: string) => t("{who} reads {value}.", { who, value });
  expect(reads("S1", "Kyoto")).toBe("S1 读到 Kyoto。");
  expect(reads("客户端", "京都")).toBe("客户端读到京都。");
  expect(reads("S1", "$'a京 都\\x41{who}$&'")).toBe("S1 读到 $'a京 都\\x41{who}$&'。");
});

test("a table of texts follows the language, and keeps its other fields", () => {
  const table = lazyTexts({ title: () => t("Disk"), files: ["disk.go"] });
  expect({ ...table }).toEqual({ title: "Disk", files: ["disk.go"] });
  activate({ ...english, tag: "de", page: { Disk: "Platte" } });
  expect(table.title).toBe("Platte");
});
