/** The width of the column beside the stage and the height of the logs, in % of the window. */
import { contributions } from "../../session/contributions.svelte";
import { panels } from "../../session/panels.svelte";
import { preferences, type PaneChoices } from "../../session/preferences.svelte";

/** These leave half of a laptop's window to the stage. The logs have room for seven stores. */
const usual = { side: 34, logs: 32 };
const sideBesideCard = 30;
/** Lines of code need more. */
const sideOfCode = { alone: 48, besideCard: 40 };
const enlarged = { side: 64, logs: 55 };

export type Dimension = keyof typeof usual;
export type Enlargeable = NonNullable<PaneChoices["enlarged"]>;

class PaneSizes {
  /** Where a divider is while it is being moved. */
  moving = $state.raw<Partial<Record<Dimension, number>>>({});

  /** A card leaves less room, so the sizes beside it are chosen separately. */
  readonly #key = $derived(contributions.activity.card ? "panesBesideCard" : "panes");
  readonly #chosen = $derived(preferences[this.#key]);

  readonly enlarged: Enlargeable | undefined = $derived(this.#chosen.enlarged);

  readonly saved: Record<Dimension, number> = $derived.by(() => {
    const sides = panels.tab === "code" && !panels.isFolded ? sideOfCode : { alone: usual.side, besideCard: sideBesideCard };
    const usualSide = contributions.activity.card ? sides.besideCard : sides.alone;
    const usualLogs = contributions.of("beside") ? enlarged.logs : usual.logs;
    const { side = usualSide, logs = usualLogs } = this.#chosen;
    return {
      side: this.enlarged ? enlarged.side : side,
      logs: this.enlarged === "logs" ? enlarged.logs : logs,
    };
  });

  readonly shown: Record<Dimension, number> = $derived({ ...this.saved, ...this.moving });

  readonly isChanged: boolean = $derived(Object.values(this.#chosen).some(Boolean));

  /** Keeps a divider where the user has left it, and the other one where it is. */
  settle(): void {
    if (Object.keys(this.moving).length === 0) return;
    preferences.setPanes(this.#key, this.enlarged ? this.shown : { ...this.#chosen, ...this.moving });
    this.moving = {};
  }

  toggleEnlarged(pane: Enlargeable): void {
    const isEnlarged = this.enlarged !== pane;
    preferences.setPanes(this.#key, { ...this.#chosen, enlarged: isEnlarged ? pane : undefined });
    panels.fitLogs(this.#chosen);
  }

  reset(): void {
    preferences.setPanes(this.#key, {});
    panels.fitLogs(this.#chosen);
  }
}

export const paneSizes = new PaneSizes();
