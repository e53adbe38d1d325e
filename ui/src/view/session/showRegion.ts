/** Chooses the region that stage, diagram and inspector show. It is for any control that leads to a region, and leaves the run as it is. */
import { t } from "../../i18n";
import { describeKeyRange } from "../../model/words/describe/names";
import { announcer } from "./announcer.svelte";
import { current } from "./current.svelte";
import { onScreen } from "./onScreen.svelte";
import { sharedSelection } from "./sharedSelection.svelte";

export function showRegion(id: number): void {
  if (id === onScreen.regionId || !onScreen.regions.some((r) => r.id === id)) return;
  current.regionChosen = id;
  // Messages and entries of another region are no longer visible; stores are.
  const kind = sharedSelection.selected.kind;
  if (kind === "message" || kind === "entry") sharedSelection.select({ kind: "none" });
}

/** In key order, starting again after the last. */
export function showNextRegion(): void {
  const at = onScreen.regions.findIndex((r) => r.id === onScreen.regionId);
  const next = onScreen.regions[(at + 1) % onScreen.regions.length];
  if (!next || next.id === onScreen.regionId) return;
  showRegion(next.id);
  announcer.announce(t("Now showing region {region}, {keyRange}.", { region: next.id, keyRange: describeKeyRange(next.region) }));
}
