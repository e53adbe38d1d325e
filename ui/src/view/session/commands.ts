/** Acts on the cluster. It is for the controls with which the user crashes a store, changes the network or sends a command. */
import { t } from "../../i18n";
import type { Action } from "../../model/actions/builders";
import type { Reply } from "../../pb/sessionpb/v1/session_pb";
import type { CommandInit } from "../../source/source";
import { announceImportant, announceShownEvent } from "./announcer.svelte";
import { current } from "./current.svelte";
import { notices } from "./notices.svelte";
import { onScreen } from "./onScreen.svelte";
import { playback } from "./playback";

class Commands {
  /**
   * Sends an action. Resolves with the id of the started operation (0 for none), or with null if it was refused. onlyHere: not in a run
   * that is compared with this one.
   */
  async act(action: Action, onlyHere = false): Promise<number | null> {
    const refusal = current.parts.reduce((found, part) => found || (part.admit?.(action) ?? ""), "");
    if (refusal) {
      notices.error(refusal);
      return null;
    }
    const before = onScreen.seq;
    const { activity } = current;
    const send = () => current.send({ case: "act", value: { action } });
    const reply = await ((onlyHere ? activity.act : current.last("act"))?.(action, send) ?? send());
    if (!reply || reply.failure) return null;
    if (current.simulation && !onScreen.playing && !announceImportant(before)) announceShownEvent();
    // In a lesson, the reader sees at once what comes of it.
    if (activity.guided && !onScreen.playing) playback.play();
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
