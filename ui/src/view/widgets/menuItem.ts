/** What menus and the search offer. */
import { t } from "../../i18n";
import type { MenuAction } from "../../model/actions/membershipActions";

export interface MenuItem extends MenuAction {
  /** Called instead of sending an action. */
  readonly run?: () => void;
  /** `run` sends actions. */
  readonly changesCluster?: boolean;
  /** Other words by which the search finds it. */
  readonly keywords?: string;
}

export function runItem(name: string, detail: string, run: () => unknown, refusal = ""): MenuItem {
  return { name, detail, refusal, action: null, run: () => void run() };
}

export const insideItem = (run: () => void): MenuItem => ({
  ...runItem(t("Look inside"), t("its event loop at this instant"), run),
  isCommon: true,
});

export const whyItem = (run: () => void): MenuItem => runItem(t("Why?"), t("what has led to this"), run);
