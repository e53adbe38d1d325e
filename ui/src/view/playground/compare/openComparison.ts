/** Loads what shows two runs side by side when it is first needed. */
import { t } from "../../../i18n";
import { joinSentences } from "../../../model/words/format";
import { loadAdvice } from "../../../source/staticSite";
import { notices } from "../../session/notices.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import type { Comparison } from "./comparison.svelte";

/** Resolves with null if it could not be loaded, or if the user has moved on. */
export async function openComparison(): Promise<Comparison | null> {
  const { signal } = onScreen;
  const part = await import("./ComparisonView.svelte").catch(() => null);
  if (signal.aborted) return null;
  if (part) part.comparison.views = { beside: part.default, chooser: part.RunChooser, headline: part.Difference };
  else notices.error(() => joinSentences([t("The comparison could not be loaded."), loadAdvice()]));
  return part?.comparison ?? null;
}
