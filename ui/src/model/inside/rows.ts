/** Rows of text in which entries, values and messages have their own look. */
import { fill, t, translateMessage, type Message } from "../../i18n";
import type { MessageType } from "../../pb/sessionpb/v1/fault_pb";
import type { DisplayRole } from "../state/members";
import { findEntry, findPeer } from "../state/regions";
import type { Store } from "../state/state";

export type Span =
  | { readonly kind: "words" | "code"; readonly text: string }
  /** text may be shorter than the value. */
  | { readonly kind: "value"; readonly text: string; readonly value: string }
  /** term is 0 if it is not known. */
  | {
      readonly kind: "entry";
      readonly text: string;
      readonly regionId: number;
      readonly index: number;
      readonly term: number;
      readonly isCommitted: boolean;
      readonly isApplied: boolean;
      readonly isSynced: boolean;
    }
  | { readonly kind: "message"; readonly text: ""; readonly type: MessageType };

export type EntrySpan = Extract<Span, { kind: "entry" }>;

export interface Row {
  readonly spans: readonly Span[];
  readonly tone?: "muted" | "waiting" | "good" | "bad";
  readonly role?: DisplayRole;
  /** It ends with a colon, and introduces the rows after it. */
  readonly isHeading?: boolean;
  /** With little room, it is the first to be left out. */
  readonly isOptional?: boolean;
  /** Takes the place of the spans if there is still too little room. */
  readonly brief?: readonly Span[];
}

type Piece = string | number | Span | readonly Span[];

/** Puts spans side by side. Texts and numbers become words. */
export function spans(words: TemplateStringsArray, ...pieces: Piece[]): Span[] {
  return join(words.flatMap((text, at) => [text, pieces[at] ?? ""]));
}

/** A sentence with spans in it: each takes the place of the placeholder with its name. */
export function sentence(message: Message, named: Readonly<Record<string, Span | readonly Span[]>>): Span[] {
  const [translation, values] = translateMessage(message);
  const parts = translation.split(new RegExp(`\\{(${Object.keys(named).join("|")})\\}`));
  return join(parts.map((part, at) => (at % 2 === 1 ? named[part] : fill(part, values))));
}

function join(pieces: readonly Piece[]): Span[] {
  const all: Span[] = [];
  for (const piece of pieces.flat()) {
    const last = all.at(-1);
    if (typeof piece === "object") all.push(piece);
    else if (last?.kind === "words") all[all.length - 1] = { kind: "words", text: last.text + piece };
    else if (piece !== "") all.push({ kind: "words", text: String(piece) });
  }
  return all;
}

export function plainRow(text: string, tone?: Row["tone"]): Row {
  return { spans: [{ kind: "words", text }], tone };
}

export function rowText(row: Row): string {
  return row.spans
    .map((span) => span.text)
    .join("")
    .trim();
}

/** knownTerm: for an entry that may not be in the log yet, where another one may still have its index. */
export function entry(store: Store, regionId: number, index: number, knownTerm?: number): EntrySpan {
  const peer = findPeer(store, regionId);
  const loggedTerm = findEntry(peer, index)?.term ?? 0;
  const term = knownTerm ?? loggedTerm;
  const isSynced = index <= (peer?.syncedIndex ?? 0) && term === loggedTerm;
  return {
    kind: "entry",
    text: t("entry {index}", { index }),
    regionId,
    index,
    term,
    isCommitted: index <= (peer?.commit ?? 0),
    isApplied: index <= (peer?.applied ?? 0),
    isSynced,
  };
}
