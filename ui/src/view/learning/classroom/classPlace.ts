/** The place at #class: a cluster that the class has on top of what the page showed. Without one, the address leads to what is below. */
import { liveConnection } from "../../live/connection/liveConnection.svelte";
import { router } from "../../session/navigation/router.svelte";
import type { Activity } from "../../session/activity";

export const classPlace = {
  activity: null as (() => Activity) | null,

  show(activity: () => Activity): Promise<string> {
    const { target } = router;
    this.activity = activity;
    const over = target.kind === "join" || target.kind === "unknown" ? router.route : target;
    return router.navigate(over.kind === "class" ? over : { kind: "class", over }, { led: true });
  },

  /** Returns to what is below, unless the user has gone elsewhere. */
  end(): void {
    this.activity = null;
    if (router.route.kind === "class") liveConnection.end();
    if (router.target.kind === "class") void router.navigate(router.target.over, { led: true });
  },
};
