import { afterEach, expect, test } from "vitest";
import { readCatalog } from "../../../../tools/gettext/catalogs";
import { alert, settle, switchLanguage, usePage } from "../../../../tools/testing/page";
import { english } from "../../../i18n";
import { parseRoute } from "../../../model/navigation/route";
import { openFiles } from "./openFiles";
import { router } from "./router.svelte";

usePage();
afterEach(() => switchLanguage(english));

const chinese = readCatalog("zh-CN");

test.each([
  ["an unknown address", () => router.navigate(parseRoute("#nothing"))],
  ["a damaged link", () => router.navigate(parseRoute("#run=Y2RgYGBg"))],
  ["a damaged recording", () => openFiles([new File(["nothing"], "broken.raftplay")])],
  ["a damaged lesson", () => openFiles([new File(["# A lesson\0"], "broken.md")])],
])("the refusal of %s follows the language", async (_, open) => {
  const inEnglish = await open();
  await settle();
  expect(alert()).toBe(inEnglish);
  await switchLanguage(chinese);
  const translated = alert();
  expect(translated).not.toBe(inEnglish);
  expect(translated).toBe(await open());
});
