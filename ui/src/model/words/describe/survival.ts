/** Says which entries survive if some voters are lost. */
import { t, tn } from "../../../i18n";
import type { Doubt, Survival } from "../../decisions/survival";
import { listStores, storeName } from "./names";

/** survival: undefined if too little of the logs is known. */
export function describeSurvival(survival: Survival | undefined): string[] {
  if (!survival) return [t("Committed entries survive. The page does not know enough of the logs to judge the others.")];
  const { safeIndex: index, holder } = survival;
  const doubts = survival.doubts.map(describeDoubt);
  if (doubts.length === 0) return [t("All entries survive.")];
  if (index === 0) return [t("No entry is sure to survive."), ...doubts];
  const survivors = holder
    ? t("The entries of {store} up to {index} survive.", { store: storeName(holder), index })
    : t("Entries up to {index} survive.", { index });
  return [survivors, ...doubts];
}

function describeDoubt({ fate, first, last, storeIds }: Doubt): string {
  if (fate === "lost") return describeLost(first, last, storeIds);
  return fate === "open" ? describeOpen(first, last, listStores(storeIds)) : describeDoomed(first, last, listStores(storeIds));
}

function describeOpen(first: number, last: number, store: string): string {
  if (store) {
    return first === last
      ? t("Entry {index} of {store} may be lost: not every store that could be elected has it.", { index: first, store })
      : t("Entries {first} to {last} of {store} may be lost: not every store that could be elected has them.", { first, last, store });
  }
  if (first === last) return t("Entry {index} may be lost: not every store that could be elected has it.", { index: first });
  return t("Entries {first} to {last} may be lost: not every store that could be elected has them.", { first, last });
}

function describeDoomed(first: number, last: number, store: string): string {
  if (first === last) return t("Entry {index} of {store} is lost: no store that has it can be elected.", { index: first, store });
  return t("Entries {first} to {last} of {store} are lost: no store that has them can be elected.", { first, last, store });
}

function describeLost(first: number, last: number, holders: readonly number[]): string {
  const stores = listStores(holders);
  return first === last
    ? tn(holders.length, "Entry {index} is lost: only {stores} has it.", "Entry {index} is lost: only {stores} have it.", {
        index: first,
        stores,
      })
    : tn(
        holders.length,
        "Entries {first} to {last} are lost: only {stores} has them.",
        "Entries {first} to {last} are lost: only {stores} have them.",
        { first, last, stores },
      );
}
