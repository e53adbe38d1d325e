/**
 * Tells students that their page has another version than the teacher's. Servers of all versions pass on what is shown and the position
 * without reading them, so these carry all that is needed.
 */
import { t } from "../../i18n";
import type { Position, Shown } from "./news";

declare const PAGE_VERSION: string;

/** That of the page's own code. The run, recording or server on screen may have another. */
export const pageVersion = PAGE_VERSION;

export function versionNotice(): string {
  return t("Your page has a different version from your teacher’s: reload it, and tell your teacher if this notice stays.");
}

/** Nothing is known until the teacher shows something. Only a page of 0.2 does that without naming its version. */
export function isFromOtherVersion(shown: Shown | null): boolean {
  return shown !== null && shown.pageVersion !== pageVersion;
}

/**
 * A page of 0.2 compares no versions, and may compute another run than the teacher's. Its last release shows the note of a caption, so
 * the notice goes there, unless a scene has a note of its own.
 */
export function withNoticeForEarlierPages(position: Position): Position {
  if (position.captioned?.note) return position;
  return { ...position, captioned: { note: versionNotice() }, withoutNotice: { captioned: position.captioned } };
}

/** Undoes withNoticeForEarlierPages. */
export function withoutNoticeForEarlierPages({ withoutNotice, ...position }: Position): Position {
  return withoutNotice ? { ...position, captioned: withoutNotice.captioned } : position;
}
