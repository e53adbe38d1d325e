/** The recording that the page shows, and the files that it comes from. */
import { LogTimes, type Answer } from "../../pb/etcdpb/v1/etcdpb_pb";
import type { Recording } from "../../pb/sessionpb/v1/session_pb";
import type { UnusedFiles } from "../../source/logs/unusedFiles";

export interface Opened {
  readonly id: string;
  readonly files: readonly File[];
  /** Logs give a recording for each cluster or region that they are about. */
  readonly clusters: readonly Recording[];
  /** That of each recording; null if it has none. */
  readonly answers: readonly (Answer | null)[];
  /** Reads bytes of a log's text. A saved recording does not have its logs. */
  readonly readRange?: (name: string, from: number, to: number, signal: AbortSignal) => Promise<Uint8Array>;
  /** The files that are no logs, or could not be read. */
  readonly unused?: UnusedFiles;
}

export const hasEvents = ({ segments }: Recording): boolean => segments.some(({ events }) => events.length > 0);

class OpenedRecording {
  opened = $state.raw<Opened | null>(null);
  shown = $state.raw<Recording | null>(null);
  /** The one that is shown, as it can be saved again. */
  saved!: () => Recording;
  /** That of the recording that is shown, with the page's numbers for its events. */
  answer = $state.raw<Answer | null>(null);
  readonly isFromLogs = $derived(this.answer !== null || (this.shown?.notes.length ?? 0) > 0);
  readonly isOfTiKV = $derived(Boolean(this.answer?.region));
  readonly hasEvents = $derived(this.shown !== null && hasEvents(this.shown));
  readonly hasTimes = $derived(this.answer?.times !== LogTimes.NONE);
  readonly hasDate = $derived(!this.answer || this.answer.times === LogTimes.WITH_YEAR);
  /** The position of the finding that is open at first, and of the one for which the user is going to another recording. */
  finding = 0;
  wantedFinding: number | null = null;
  /** How much of the logs has been read, up to 1; null: none are being read. */
  reading = $state<number | null>(null);
}

export const openedRecording = new OpenedRecording();
