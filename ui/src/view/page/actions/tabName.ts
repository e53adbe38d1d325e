import { t, tc } from "../../../i18n";
import { contributions } from "../../session/contributions.svelte";
import type { Tab } from "../../session/preferences.svelte";

export function tabName(tab: Tab): string {
  const { history } = contributions.activity;
  const names: Record<Tab, string> = {
    explanation: history?.isReplay ? tc("noun", "Replay") : tc("about logs", "Answer"),
    events: history ? t("History") : t("Events"),
    details: t("Details"),
    rules: t("Rules"),
    code: tc("source code", "Code"),
    messages: t("Messages"),
    clients: t("Clients"),
    faults: t("Faults"),
    regions: t("Regions"),
    metrics: t("Metrics"),
    find: t("Find"),
  };
  return names[tab];
}
