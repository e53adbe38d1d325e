/** Rows of text in which entries, values and messages have their own look. */
import { fill, translateMessage, type Message } from "../../i18n";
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
  /** It ends with a colon, and introduces the rows after it. */
  readonly isHeading?: boolean;
  /** The row is only shown if there is much room, or only if there is little. */
  readonly only?: "roomy" | "tight";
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
