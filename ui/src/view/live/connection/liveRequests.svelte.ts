/**
 * The commands that the user sent to a live cluster, with their responses. The cluster's own list of operations
 * covers all clients and does not say whose they are, so the page keeps its own.
 */
import { create } from "@bufbuild/protobuf";
import { t } from "../../../i18n";
import type { Action } from "../../../model/actions/builders";
import { onlyReads } from "../../../model/state/commandRouting";
import type { Operation } from "../../../model/state/state";
import { Outcome } from "../../../pb/errorpb/v1/errorpb_pb";
import { RaftCommandResponseSchema, type RaftCommandRequest, type RaftCommandResponse } from "../../../pb/raftcmdpb/v1/raftcmdpb_pb";
import type { Reply } from "../../../pb/sessionpb/v1/session_pb";

const requestsMax = 200;

/** A command that the cluster has not executed gets a sentence instead of a response. failure: undefined if the connection was lost. */
function responseToFailure(failure: string | undefined, request: RaftCommandRequest): RaftCommandResponse {
  // The gateway has these words in each failure that leaves a write's outcome open.
  const mayApply = failure === undefined ? !onlyReads(request) : failure.includes("may or may not have been applied");
  const message = failure ?? (mayApply ? t("no connection: outcome unknown") : t("no connection"));
  return create(RaftCommandResponseSchema, { header: { error: { message, outcome: mayApply ? Outcome.MAY_APPLY : Outcome.NOT_APPLIED } } });
}

export class LiveRequests {
  operations = $state.raw<readonly Operation[]>([]);
  #id = 0;

  /** Sends an action. A proposal is also recorded with its response, or with the reason why it has none. */
  async track(action: Action, nowMicros: number, send: () => Promise<Reply | null>): Promise<Reply | null> {
    const propose = action.action.case === "propose" ? action.action.value : null;
    if (!propose?.request) return send();
    const id = ++this.#id;
    const began = performance.now();
    this.operations = [...this.operations, {
      id,
      toStore: Number(propose.storeId),
      anyStore: propose.storeId === 0n,
      request: propose.request,
      startedMicros: nowMicros,
      response: null,
      endedMicros: 0,
      workloadClient: 0,
      retryOf: 0,
    }].slice(-requestsMax);
    const reply = await send();
    const response = (reply?.result.case === "act" && reply.result.value.response) || responseToFailure(reply?.failure, propose.request);
    const endedMicros = nowMicros + Math.max(1, Math.round((performance.now() - began) * 1000));
    this.operations = this.operations.map((o) => (o.id === id ? { ...o, response, endedMicros } : o));
    return reply;
  }
}
