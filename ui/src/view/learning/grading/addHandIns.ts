/** The ways into a grading's table. */
import { t, tn } from "../../../i18n";
import type { Received } from "../../../lesson/homework/findHandIns";
import type { Route } from "../../../model/navigation/route";
import { router } from "../../session/navigation/router.svelte";
import { notices } from "../../session/notices.svelte";
import { shownGrading, type Grading } from "./grading.svelte";

/** cell: see shownGrading. */
export const gradingRoute = ({ id }: Grading, cell = 0): Route => ({ kind: "learn", name: id, step: cell, tool: "grade" });

export async function addHandIns(grading: Grading, received: readonly Received[]): Promise<void> {
  // The cell that is open would become another one.
  if (shownGrading.grading === grading && shownGrading.cell > 0) await router.navigate(gradingRoute(grading));
  const known = received.length - (await grading.add(received));
  if (received.length === 0) notices.inform(() => t("That folder has no files."));
  else if (known > 0)
    notices.inform(() => tn(known, "One hand-in was in the table already.", "{count} hand-ins were in the table already."));
}
