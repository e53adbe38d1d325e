/** Rows of text in which entries, values and messages have their own look. */
import type { MessageType } from "../../pb/sessionpb/v1/fault_pb";
import type { DisplayRole } from "../members";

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

export interface Row {
  readonly spans: readonly Span[];
  readonly tone?: "muted" | "waiting" | "good" | "bad";
  /** It stands for a thing, such as an input, a peer or a callback, and has a border. */
  readonly card?: "plain" | "active";
  readonly role?: DisplayRole;
  /** The row is only shown if there is much room, or only if there is little. */
  readonly only?: "roomy" | "tight";
}

type Piece = string | number | Span | readonly Span[];

/** A template for a sentence with spans in it. Texts and numbers become words. */
export function spans(words: TemplateStringsArray, ...pieces: Piece[]): Span[] {
  const all: Span[] = [];
  for (const piece of words.flatMap((text, at) => [text, pieces[at] ?? ""]).flat()) {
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
