/** The download of the core, as far as it concerns the place that the page shows. */
import { t } from "../../i18n";
import { coreDownload } from "../../source/simulation/coreDownload";
import { onScreen } from "./onScreen.svelte";

class CoreStatus {
  #download = $state.raw(coreDownload.state);
  readonly percent = $derived(this.#download.percent);
  /** Something that the user has asked for has not happened yet. */
  readonly isNeeded = $derived(this.#download.isNeeded);
  /** The stage is empty without it. */
  readonly isMissing = $derived(onScreen.isSimulated && onScreen.condition.kind === "loading");
  readonly showsProgress = $derived(this.#download.phase === "loading" && (this.isNeeded || this.isMissing));
  /** In sentences; "" if there is none. */
  readonly problem = $derived.by(() => {
    const { phase, reason, percent } = this.#download;
    if (!onScreen.isSimulated && !this.isNeeded) return "";
    if (phase === "failed")
      return t(
        "The simulation could not be loaded ({reason}). Nothing is lost: check your connection, then try again. If that does not help, reload the page.",
        { reason },
      );
    return phase === "stalled"
      ? t("The download of the simulation has stalled at {percent}%. Nothing is lost: wait, or try again.", { percent })
      : "";
  });

  constructor() {
    coreDownload.subscribe(() => (this.#download = coreDownload.state));
  }
}

export const coreStatus = new CoreStatus();
