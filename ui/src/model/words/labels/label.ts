/** A label is a few words on the stage, with entries and counts among them. */
import { t, tc } from "../../../i18n";
import { EntryType } from "../../../pb/sessionpb/v1/event_pb";
import { shorten } from "../../state/bytes";
import type { Majority } from "../../state/members";
import type { Entry, LogPosition } from "../../state/state";
import { describeEntry, namePut } from "../describe/entries";

/** One or several entries, drawn as in the log table. */
export interface EntryChip {
  readonly text: string;
  readonly first: number;
  readonly last: number;
  /** Of the last entry. */
  readonly term: number;
  readonly isCommitted?: boolean;
}

/** A majority is drawn as a dot for each voter. */
export type Piece = string | EntryChip | Majority;
export type Line = readonly Piece[];
export type Label = readonly Line[];

/** Labels that say the same, or less and less of it. The stage takes the first that has room. */
export type Wordings = readonly Label[];

export const isChip = (piece: Piece): piece is EntryChip => typeof piece !== "string" && "text" in piece;

export function lineText(line: Line): string {
  return line.flatMap((piece) => (typeof piece === "string" ? piece : isChip(piece) ? piece.text : [])).join(" ");
}

export const labelText = (label: Label): string => label.map(lineText).filter(Boolean).join(" ");

/** Each text as a label of one line. */
export const plain = (...texts: readonly string[]): Wordings => texts.map((text) => [[text]]);

/** The two parts side by side, above each other, or only the first. */
export const withMore = (first: Piece, more: Piece): Wordings => [[[first, more]], [[first], [more]], [[first]]];

/** "#3", "#3–5". */
export const numberEntries = (first: number, last = first): string => (first === last ? `#${first}` : `#${first}–${last}`);

const contentLengthMax = 12;

export function bareChip({ index, term }: LogPosition, first = index): EntryChip {
  return { text: numberEntries(first, index), first, last: index, term };
}

/** "#3 term 2". */
export function termChip(position: LogPosition): EntryChip {
  const chip = bareChip(position);
  return { ...chip, text: `${chip.text} ${t("term {term}", { term: position.term })}` };
}

/** "#3 Lima". */
export function entryChip(entry: Entry): EntryChip {
  if (entry.type === EntryType.UNSPECIFIED) return termChip(entry);
  const chip = bareChip(entry);
  return { ...chip, text: `${chip.text} ${shorten(contentOf(entry), contentLengthMax)}` };
}

function contentOf(entry: Entry): string {
  if (entry.type === EntryType.EMPTY) return tc("entry", "empty");
  if (entry.puts?.length !== 1) return describeEntry(entry);
  const [{ key, value }] = entry.puts;
  return namePut({ key: shorten(key, contentLengthMax / 2), value });
}
