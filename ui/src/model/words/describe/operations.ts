/** Describes client operations for tooltips, screen readers and verdicts. */
import { lazyTexts, t, tc } from "../../../i18n";
import { formatDuration, joinFacts, withDetail, withRemark } from "../format";
import { operationOutcome, type OperationOutcome } from "../../state/operationOutcome";
import type { Operation } from "../../state/state";
import { clientName, storeName } from "./names";
import { formatRequest } from "../../state/requests";
import { describeResponse } from "./responses";

export function operationTitle(operation: Operation): string {
  return withDetail(operation.workloadClient > 0 ? clientName(operation.workloadClient) : t("You"), formatRequest(operation.request));
}

/** A command of this page's user as it was typed: "put city Kyoto", "@S3 get city", "status S2". */
export function formatCommand(operation: Operation): string {
  const command = formatRequest(operation.request);
  if (operation.anyStore || operation.toStore === 0) return command;
  const store = storeName(operation.toStore);
  return operation.request.status ? `${command} ${store}` : `@${store} ${command}`;
}

/** "at S2", or that there is no store to send it to. */
export function describeDestination(operation: Operation): string {
  if (operation.toStore > 0) return tc("where a command was sent", "at {store}", { store: storeName(operation.toStore) });
  return operation.anyStore ? t("waiting for a leader") : tc("where a command was sent", "at the leader");
}

/** "3, after 24 ms, at S2"; "pending for 1 s, at S1, a retry of operation 7". */
export function describeOperation(operation: Operation, nowMicros: number, inViolation: boolean): string {
  const outcome = operationOutcome(operation);
  const parts: string[] = [];
  if (outcome === "open") {
    parts.push(t("pending for {duration}", { duration: formatDuration(Math.max(0, nowMicros - operation.startedMicros)) }));
  } else {
    parts.push(withRemark(describeResponse(operation.response!).text, outcome === "ok" ? "" : outcomeLabels[outcome]));
    parts.push(tc("how long a command took", "after {duration}", { duration: formatDuration(operation.endedMicros - operation.startedMicros) }));
  }
  parts.push(describeDestination(operation));
  if (operation.retryOf > 0) parts.push(t("a retry of operation {id}", { id: operation.retryOf }));
  if (inViolation) parts.push(t("not linearizable"));
  return joinFacts(parts);
}

export function clientShortName(workloadClient: number): string {
  return workloadClient === 0 ? t("you") : `c${workloadClient}`;
}

export const outcomeLabels: Readonly<Record<OperationOutcome, string>> = lazyTexts({
  open: () => tc("outcome", "pending"),
  ok: () => tc("outcome", "completed"),
  refused: () => t("failed, not applied"),
  unknown: () => t("unknown: applied or not, the client cannot tell"),
});
