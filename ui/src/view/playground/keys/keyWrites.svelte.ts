/** The changes that the user makes in the key table. Each is an ordinary command, which writes only if the key still has the value seen. */
import { create } from "@bufbuild/protobuf";
import { t } from "../../../i18n";
import { propose, type Action } from "../../../model/actions/builders";
import { describeResponse } from "../../../model/words/describe";
import { compareBytes } from "../../../model/state/bytes";
import { quoteBytes } from "../../../model/state/requests";
import { joinSentences, toSentence } from "../../../model/words/format";
import type { Operation } from "../../../model/state/state";
import {
  CompareSchema,
  RaftCommandRequestSchema,
  RequestSchema,
  type RaftCommandRequest,
  type RaftCommandResponse,
} from "../../../pb/raftcmdpb/v1/raftcmdpb_pb";
import type { RunChoice } from "../../session/activity";
import { chosenRun } from "../../session/chosenRun.svelte";
import { commands } from "../../session/commands";
import { contributions } from "../../session/contributions.svelte";
import { notices } from "../../session/notices.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import { isWhole } from "./keyPager.svelte";
import { editedBytesMax } from "./typedBytes";

/** null stands for a key that does not exist. */
export interface KeyChange {
  readonly key: Uint8Array;
  /** Left out if the value is too large to be known. The write then cannot be undone. */
  readonly before?: Uint8Array | null;
  /** Stands for a value that is left out. */
  readonly beforeDigest?: Uint8Array;
  readonly after: Uint8Array | null;
}

/** waiting: a simulation has taken the command. The other three are the tones of a response. */
type WriteState = "sending" | "waiting" | "good" | "bad" | "unsure";

/** How a live server says that it does not know the outcome of a write. */
const unknownOutcome = "may or may not have been applied";

const writesMax = 100;

export class KeyWrite {
  state = $state<WriteState>("sending");
  /** What went wrong, in a sentence. */
  detail = $state("");
  operationId = 0;
  /** What the key held instead, if the condition has failed. */
  found?: Uint8Array | null;
  readonly change: KeyChange;
  /** What the other run gets, if the write goes to both. */
  otherChange?: KeyChange;
  /** null: the other run has refused the command. */
  otherOperationId = $state<number | null>(0);
  /** The write that this one takes back. */
  readonly undone: KeyWrite | null;

  constructor(change: KeyChange, undone: KeyWrite | null) {
    this.change = change;
    this.undone = undone;
  }

  get canUndo(): boolean {
    const mayBeApplied = this.state === "good" || this.state === "unsure";
    return mayBeApplied && this.change.before !== undefined && !this.undone;
  }

  /** An undo that has failed can be tried again, because it holds the only copy of the old value. */
  get canRetry(): boolean {
    return this.undone !== null && (this.state === "bad" || this.state === "unsure");
  }

  get sentence(): string {
    return joinSentences([this.#describeState(), this.#describeOtherRun()]);
  }

  /** Says what has come of it in the other run, unless that goes without saying. */
  #describeOtherRun(): string {
    if (this.otherOperationId === null) return t("The other run has refused it.");
    const cluster = chosenRun.otherState?.cluster;
    const operation = cluster?.operations.findLast(({ id }) => id === this.otherOperationId);
    if (!cluster || !operation) return "";
    if (!operation.response) return this.state === "waiting" ? "" : t("The other run has not answered yet.");
    const { tone, text } = describeResponse(operation.response, cluster.peerStores);
    if (tone !== "good" || operation.response.compareFailed) return t("In the other run: {reason}", { reason: toSentence(text) });
    return this.state === "good" ? "" : t("In the other run, it was done.");
  }

  #describeState(): string {
    const key = quoteBytes(this.change.key);
    const deletes = this.change.after === null;
    switch (this.state) {
      case "sending":
      case "waiting":
        return deletes ? t("Deleting {key}…", { key }) : t("Writing {key}…", { key });
      case "good":
        if (this.undone) return t("Restored {key}.", { key });
        return deletes ? t("Deleted {key}.", { key }) : t("Changed {key}.", { key });
      case "bad":
        return joinSentences([deletes ? t("Did not delete {key}.", { key }) : t("Did not write {key}.", { key }), this.detail]);
      case "unsure":
        return joinSentences([t("It is not known whether {key} has changed.", { key }), this.detail]);
    }
  }
}

export class KeyWrites {
  /** Newest first. */
  all = $state.raw<readonly KeyWrite[]>([]);
  readonly waiting = $derived(this.all.filter(({ state }) => state === "waiting"));
  readonly #onended: () => void;

  constructor(onended: () => void) {
    this.#onended = onended;
  }

  /** Resolves when a live cluster has responded, or a simulation has taken the command. */
  async send(change: KeyChange): Promise<KeyWrite> {
    const write = this.#add(change);
    if (chosenRun.choice === "both") write.otherChange = await changeForOtherRun(change);
    await this.#carryOut(write);
    return write;
  }

  /** Lists a change as refused, without sending it, because the key is known to have another value. */
  refuse(change: KeyChange, found: Uint8Array): void {
    this.#endWithConflict(this.#add(change), found);
  }

  /** Takes a write back, or tries that again. */
  async undo(listed: KeyWrite): Promise<void> {
    const undone = listed.undone ?? listed;
    const change = reversed(undone.change);
    if (!change) return;
    const write = new KeyWrite(change, undone);
    write.otherChange = undone.otherChange && reversed(undone.otherChange);
    this.all = [write, ...this.all.filter((other) => other !== listed)];
    await this.#carryOut(write);
  }

  /** Ends the writes that a simulation has answered, and forgets those that the user has left behind by going back in time. */
  follow(operations: readonly Operation[]): void {
    for (const write of this.waiting) {
      const operation = operations.findLast(({ id }) => id === write.operationId);
      if (!operation) this.all = this.all.filter((other) => other !== write);
      else if (operation.response) this.#endWith(write, operation.response);
    }
  }

  #add(change: KeyChange): KeyWrite {
    const write = new KeyWrite(change, null);
    this.all = [write, ...this.all].slice(0, writesMax);
    return write;
  }

  async #carryOut(write: KeyWrite): Promise<void> {
    const { change, otherChange } = write;
    const request = requestFor(change);
    const actionIn = (_: unknown, isOther: boolean): Action => (isOther && otherChange ? proposal(otherChange) : proposal(change, request));
    const listedRun = chosenRun.isOther ? "other" : "this";
    const { signal } = onScreen;
    const earlierThere = lastOperationOfOtherRun();
    const operationId = await commands.act(actionIn, otherChange ? "both" : listedRun);
    if (signal.aborted) return;
    if (operationId === null) return this.#endWithRefusal(write);
    const response = contributions.of("operations")?.findLast((operation) => operation.request === request)?.response;
    if (response) return this.#endWith(write, response);
    write.operationId = operationId;
    const sentThere = lastOperationOfOtherRun();
    if (otherChange && chosenRun.otherState) write.otherOperationId = sentThere === earlierThere ? null : sentThere;
    write.state = "waiting";
  }

  #endWith(write: KeyWrite, response: RaftCommandResponse): void {
    const { tone, text } = describeResponse(response, chosenRun.cluster.peerStores);
    const failed = response.compareFailed;
    if (!failed) return this.#end(write, tone, toSentence(text));
    this.#endWithConflict(write, failed.found ? failed.value : null);
  }

  #endWithConflict(write: KeyWrite, found: Uint8Array | null): void {
    write.found = found;
    if (found) this.#end(write, "bad", t("Its value has become {value} meanwhile.", { value: quoteBytes(found) }));
    else this.#end(write, "bad", t("It has been deleted meanwhile."));
  }

  /** The reason is in a notice, which the dialog would cover. Without one, the connection was lost before the reply. */
  #endWithRefusal(write: KeyWrite): void {
    const notice = notices.takeRefusal();
    if (!notice) return this.#end(write, "unsure", t("The cluster did not respond."));
    this.#end(write, notice.failure?.includes(unknownOutcome) ? "unsure" : "bad", notice.sentence);
  }

  #end(write: KeyWrite, state: WriteState, detail: string): void {
    write.state = state;
    write.detail = detail;
    this.#onended();
  }
}

/** The id of the user's latest operation there, or 0. */
function lastOperationOfOtherRun(): number {
  return chosenRun.otherState?.cluster.operations.findLast(({ workloadClient }) => workloadClient === 0)?.id ?? 0;
}

function reversed({ key, before, after }: KeyChange): KeyChange | undefined {
  return before === undefined ? undefined : { key, before: after, after: before };
}

/** The table lists this run's values. Where the other run has another one, its write expects that. */
async function changeForOtherRun(change: KeyChange): Promise<KeyChange> {
  const { key, after } = change;
  const [here, there] = await Promise.all([readValue(key, "this"), readValue(key, "other")]);
  const isSame = here && there ? compareBytes(here, there) === 0 : here === there;
  // A value that could not be read could not be restored, so it must not be overwritten.
  return isSame || there === undefined ? change : { key, before: there, after };
}

/** Resolves with null if the key does not exist, and with undefined if its value is not known. */
async function readValue(key: Uint8Array, run: RunChoice): Promise<KeyChange["before"]> {
  const value = { prefix: key, keysMax: 1, valueBytesMax: editedBytesMax };
  const reply = await commands.ask({ case: "getKeys", value }, run);
  if (reply?.result.case !== "keys" || reply.result.value.problem) return undefined;
  const row = reply.result.value.rows.find((row) => compareBytes(row.key, key) === 0);
  if (!row) return null;
  return isWhole(row) ? row.value : undefined;
}

function proposal(change: KeyChange, request = requestFor(change)): Action {
  const { key, beforeDigest } = change;
  return propose(0, request, beforeDigest && { key, valueDigest: beforeDigest });
}

function requestFor({ key, before, after }: KeyChange): RaftCommandRequest {
  const request = create(RequestSchema, {
    request: after ? { case: "put", value: { key, value: after } } : { case: "delete", value: { key } },
  });
  const compare = create(CompareSchema, { key, expect: before ? { case: "value", value: before } : { case: "absent", value: true } });
  return create(RaftCommandRequestSchema, { header: {}, requests: [request], compares: before === undefined ? [] : [compare] });
}
