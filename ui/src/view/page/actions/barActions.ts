/** The top bar's actions on the run, where they apply. The search finds them too. */
import { t } from "../../../i18n";
import { Capability } from "../../../pb/sessionpb/v1/session_pb";
import { contributions } from "../../session/contributions.svelte";
import { dialogs } from "../../session/dialogs.svelte";
import { extensions } from "../../session/extensions";
import { onScreen } from "../../session/onScreen.svelte";
import { runItem, type MenuItem } from "../../widgets/menuItem";

export const canStartRuns = (): boolean => onScreen.config !== null && contributions.activity.ownsRun === true;
export const untilLoaded = (): string => (onScreen.can(Capability.RESET) ? "" : t("the cluster is starting"));

export function openNewRun(): void {
  dialogs.run = !extensions.isHeld();
}

export function newRunItem(): MenuItem | false {
  const detail = t("number of stores, seed, pre-vote, check quorum, timeouts, snapshots, planted bugs");
  return canStartRuns() && runItem(t("New run"), detail, openNewRun, untilLoaded());
}

export function shareItem(): MenuItem | false {
  const { lesson, guided } = contributions.activity;
  if (lesson && !contributions.of("follows")) return runItem(t("Share"), "", () => (dialogs.shareLesson = true));
  if (onScreen.capabilities.size === 0 || guided || onScreen.isInferred) return false;
  const open = (): unknown => (dialogs.share = true);
  return onScreen.capabilities.has(Capability.EXPORT_RUN)
    ? runItem(t("Share"), t("a link, a file, a picture or an animation (SVG, PNG, GIF, video)"), open)
    : runItem(t("Export"), t("share or save what the page shows"), open);
}
