/** Acts on the cluster. It is for the controls with which the user crashes a store, changes the network or sends a command. */
import { t } from "../../i18n";
import type { Action } from "../../model/actions/builders";
import { storeNames } from "../../model/words/describe";
import { CrashMoment } from "../../pb/sessionpb/v1/fault_pb";
import type { Reply } from "../../pb/sessionpb/v1/session_pb";
import type { CommandInit } from "../../source/source";
import { announceImportant, announceShownEvent } from "./announcer.svelte";
import { current } from "./current.svelte";
import { intervention } from "./intervention.svelte";
import { notices, type Notice } from "./notices.svelte";
import { onScreen } from "./onScreen.svelte";

/** The stores that were to crash at their next write, and will not after this action. */
function crashesCancelledBy({ action }: Action): number[] {
  if (action.case !== "heal") return [];
  const { storeIds } = action.value;
  const healed = onScreen.cluster.stores.filter(({ id }) => storeIds.length === 0 || storeIds.includes(BigInt(id)));
  return healed.filter(({ crashMoment }) => crashMoment !== CrashMoment.UNSPECIFIED).map(({ id }) => id);
}

class Commands {
  /** What was said about an action. The next one that succeeds takes it away. */
  #notice: Notice | null = null;

  /**
   * Sends an action. Resolves with the id of the started operation (0 for none), or with null if it was refused. onlyHere: not in a run
   * that is compared with this one.
   */
  async act(action: Action, onlyHere = false): Promise<number | null> {
    const refusal = current.parts.reduce((found, part) => found || (part.admit?.(action) ?? ""), "");
    if (refusal) {
      notices.error(refusal);
      this.#notice = notices.current;
      return null;
    }
    const preparing = current.last("beforeAct")?.();
    if (preparing) await preparing;
    const before = onScreen.seq;
    const { activity } = current;
    const send = () => current.send({ case: "act", value: { action } });
    const cancelled = crashesCancelledBy(action);
    const handler = onlyHere ? activity.act : current.last("act");
    const handle = () => handler?.(action, send) ?? send();
    // A lesson decides how time goes on, also while a comparison carries out the action.
    const reply = await (activity.guided && activity.act && activity.act !== handler ? activity.act(action, handle) : handle());
    if (reply?.failure) this.#notice = notices.current;
    if (!reply || reply.failure) return null;
    intervention.note(action.action.case === "propose" ? null : { what: action, afterSeq: before, throughSeq: onScreen.seq });
    if (current.simulation && !onScreen.playing && !announceImportant(before)) announceShownEvent();
    if (notices.current === this.#notice) notices.current = null;
    if (cancelled.length > 0) {
      notices.inform(t("Healing has cancelled the scheduled crash of {stores}.", { stores: storeNames(cancelled) }));
      this.#notice = notices.current;
    }
    return reply.result.case === "act" ? Number(reply.result.value.operationId) : 0;
  }

  /** For a dialog, which would cover a notice. Resolves with a sentence if the action was refused, and otherwise with "". */
  async actQuietly(action: Action): Promise<string> {
    if ((await this.act(action)) !== null) return "";
    const refusal = notices.current?.sentence ?? t("The simulation refused the change. Nothing has changed.");
    notices.current = null;
    return refusal;
  }

  /** Sends a command; resolves with null if the source was gone before. The caller reports failures. */
  request(command: CommandInit): Promise<Reply | null> {
    return current.activity.source.send(command);
  }
}

export const commands = new Commands();
