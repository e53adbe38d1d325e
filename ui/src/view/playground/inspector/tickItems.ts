import { t } from "../../../i18n";
import type { Store } from "../../../model/state/state";
import { Capability } from "../../../pb/sessionpb/v1/session_pb";
import { onScreen } from "../../session/onScreen.svelte";
import { playback } from "../../session/playback";
import type { MenuItem } from "../../widgets/menuItem";

/** The item of a store's menu that plays until its next tick; none if the source cannot step. */
export function tickItems(store: Store): MenuItem[] {
  if (!onScreen.can(Capability.STEP)) return [];
  return [
    {
      name: t("Run to its next tick"),
      detail: t("and pause there"),
      refusal: store.up ? "" : t("it is down"),
      action: null,
      run: () => void playback.tick(store.id),
    },
  ];
}
