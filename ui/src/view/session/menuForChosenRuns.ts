/** Menus outside the stages, which can reach two runs at once. */
import { t } from "../../i18n";
import type { MenuAction } from "../../model/actions/membershipActions";
import type { Cluster } from "../../model/state/state";
import { joinSentences, toSentence } from "../../model/words/format";
import { chosenRun } from "./chosenRun.svelte";
import { commands } from "./commands";
import { notices } from "./notices.svelte";

/** A notice calls it again in another language, so it must capture what the menu is about. */
type MenuIn = (cluster: Cluster) => readonly MenuAction[];

/**
 * An item's action can hold state, such as all settings of a link or a clock. So each of two runs
 * gets the action that its own menu has under the same name.
 */
export function menuForChosenRuns(menuIn: MenuIn): readonly MenuAction[] {
  const items = menuIn(chosenRun.cluster);
  if (chosenRun.choice !== "both") return items;
  return items.map((item) => {
    const itemIn = (cluster: Cluster) => menuIn(cluster).find(({ name }) => name === item.name);
    const submenuIn: MenuIn = (cluster) => itemIn(cluster)?.submenu ?? [];
    if (item.submenu) return { ...item, submenu: menuForChosenRuns(submenuIn) };
    return item.action ? { ...item, run: () => void actInBoth(itemIn) } : item;
  });
}

async function actInBoth(itemIn: (cluster: Cluster) => MenuAction | undefined): Promise<void> {
  const other = chosenRun.otherState?.cluster;
  const there = other && itemIn(other);
  const result = await commands.actAsNeeded((cluster) => {
    const action = itemIn(cluster)?.action;
    return action ? [action] : [];
  });
  if (result === null || there?.action) return;
  const sentence = (): string => {
    const refusal = other && itemIn(other)?.refusal;
    return joinSentences([t("Nothing was done in the other run."), refusal && toSentence(refusal)]);
  };
  notices.show({ tone: "info", sentence, isPassing: true });
}
