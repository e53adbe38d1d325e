import { afterEach, expect, test } from "vitest";
import { readCatalog } from "../../../tools/gettext/catalogs";
import { activate, english, fromCore, t } from "../../i18n";
import { joinSentences, toSentence } from "../../model/words/format";
import { notices } from "./notices.svelte";

const chinese = readCatalog("zh-CN");
const directions = [
  { from: english, to: chinese },
  { from: chinese, to: english },
];

const advice = (): string => t("Your language could not be loaded. Reload the page to try again.");
const wordings = [
  advice,
  () => t("The lessons could not be loaded. {advice}", { advice: advice() }),
  () => t("A new run with seed {seed} has started.", { seed: 7 }),
  () => t('The branch "{name}" was deleted.', { name: "Start a new run" }),
  () => joinSentences([toSentence(fromCore("the command is empty")), advice()]),
  () => joinSentences(["My own note.", t("Press Play.")]),
];

afterEach(() => {
  activate(english);
  notices.clear();
});

test.each(directions)("a notice and its button change from $from.tag", ({ from, to }) => {
  for (const wording of wordings) {
    activate(from);
    const notice = notices.inform(wording, { label: () => t("Try again"), run() {} });
    activate(to);
    expect(notice.sentence).toBe(wording());
    expect(notice.action?.label).toBe(t("Try again"));
  }
});
