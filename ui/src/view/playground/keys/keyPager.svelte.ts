/** Which page of keys is wanted, and what the source has answered for it. */
import { create } from "@bufbuild/protobuf";
import { fromCore, t } from "../../../i18n";
import { compareBytes } from "../../../model/state/bytes";
import { joinSentences, toSentence } from "../../../model/words/format";
import { GetKeysSchema, type GetKeys, type KeyPage, type KeyRow, type Reply } from "../../../pb/sessionpb/v1/session_pb";
import { editedBytesMax } from "./typedBytes";

export const pageKeys = 50;
/** More than a row shows, in any script. */
const rowValueBytes = 256;

export type SendQuery = (query: GetKeys) => Promise<Reply | null>;

export const isWhole = (row: KeyRow): boolean => row.value.length === row.valueSizeBytes;

export const isUnchanged = (listed: KeyRow, read: KeyRow): boolean => compareBytes(listed.valueDigest, read.valueDigest) === 0;

export class KeyPager {
  /** The answer to the present prefix and page number, never to earlier ones; null while there is none. */
  page = $state.raw<KeyPage | null>(null);
  /** Why there is none, in a sentence. */
  failure = $state("");
  /** When the page arrived, in microseconds since 1970. */
  readMicros = $state(0);
  isReading = $state(false);
  prefix = $state.raw<Uint8Array>(new Uint8Array());

  readonly #send: SendQuery;
  /** The first key of each page up to the present one. */
  #starts = $state.raw<readonly Uint8Array[]>([new Uint8Array()]);
  #isReadWanted = false;

  constructor(send: SendQuery) {
    this.#send = send;
  }

  get pageNumber(): number {
    return this.#starts.length;
  }

  get hasNext(): boolean {
    return this.page !== null && this.page.nextKey.length > 0;
  }

  search(prefix: Uint8Array): void {
    if (compareBytes(prefix, this.prefix) === 0) return;
    this.prefix = prefix;
    this.#goTo([new Uint8Array()]);
  }

  next(): void {
    if (this.hasNext) this.#goTo([...this.#starts, this.page!.nextKey]);
  }

  previous(): void {
    if (this.pageNumber > 1) this.#goTo(this.#starts.slice(0, -1));
  }

  /** Reads the page again. One query is under way at a time, so fast typing cannot use up the commands that a server allows a viewer. */
  async refresh(): Promise<void> {
    this.#isReadWanted = true;
    if (this.isReading) return;
    this.isReading = true;
    while (this.#isReadWanted) {
      this.#isReadWanted = false;
      await this.#read();
    }
    this.isReading = false;
  }

  /** Reads a key again, with as much of its value as can be edited. Resolves with a sentence if that fails, or if the key is gone. */
  async readRow(key: Uint8Array): Promise<KeyRow | string> {
    const reply = await this.#send(create(GetKeysSchema, { prefix: key, keysMax: 1, valueBytesMax: editedBytesMax }));
    if (reply?.result.case !== "keys") return describeFailure(reply?.failure);
    const { rows, problem } = reply.result.value;
    if (problem) return describeFailure(problem);
    return rows.find((row) => compareBytes(row.key, key) === 0) ?? t("This key no longer exists.");
  }

  #goTo(starts: readonly Uint8Array[]): void {
    this.#starts = starts;
    this.page = null;
    this.failure = "";
    void this.refresh();
  }

  async #read(): Promise<void> {
    const starts = this.#starts;
    const query = { prefix: this.prefix, fromKey: starts.at(-1), keysMax: pageKeys, valueBytesMax: rowValueBytes };
    const reply = await this.#send(create(GetKeysSchema, query));
    if (starts !== this.#starts) return;
    this.page = reply?.result.case === "keys" ? reply.result.value : null;
    this.failure = this.page ? "" : describeFailure(reply?.failure);
    this.readMicros = Date.now() * 1000;
  }
}

function describeFailure(failure: string | undefined): string {
  return joinSentences([t("Nothing could be read."), failure ? toSentence(fromCore(failure)) : t("The cluster did not respond.")]);
}
