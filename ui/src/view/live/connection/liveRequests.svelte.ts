/**
 * The commands that the user sent to a live cluster, with their responses. The cluster's own list of operations
 * covers all clients and does not say whose they are, so the page keeps its own.
 */
import type { Action } from "../../../model/actions/builders";
import type { Operation } from "../../../model/state/state";
import type { Reply } from "../../../pb/sessionpb/v1/session_pb";

const requestsMax = 200;

export class LiveRequests {
  operations = $state.raw<readonly Operation[]>([]);
  #id = 0;

  /** Sends an action. A proposal is also recorded with its response. */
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
    const response = reply?.result.case === "act" ? reply.result.value.response : undefined;
    if (!response) {
      // The caller reports the failure.
      this.operations = this.operations.filter((o) => o.id !== id);
      return reply;
    }
    const endedMicros = nowMicros + Math.max(1, Math.round((performance.now() - began) * 1000));
    this.operations = this.operations.map((o) => (o.id === id ? { ...o, response, endedMicros } : o));
    return reply;
  }
}
