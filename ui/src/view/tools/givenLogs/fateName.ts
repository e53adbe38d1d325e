import { tc } from "../../../i18n";
import type { Fate } from "../../../model/givenLogs/analysis";

export function fateName(fate: Fate): string {
  if (fate === "safe") return tc("fate of an entry", "safe");
  return fate === "open" ? tc("fate of an entry", "open") : tc("fate of an entry", "doomed");
}
