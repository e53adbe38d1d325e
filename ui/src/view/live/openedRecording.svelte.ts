/** The recording that the page shows, and the files that it comes from. */
import type { Recording } from "../../pb/sessionpb/v1/session_pb";

export interface Opened {
  readonly id: string;
  readonly files: readonly File[];
  /** Logs give a recording for each cluster that they are about. */
  readonly clusters: readonly Recording[];
  /** What could not be read, in sentences. */
  readonly problems: string;
}

class OpenedRecording {
  opened = $state.raw<Opened | null>(null);
  shown = $state.raw<Recording | null>(null);
  /** The one that is shown, as it can be saved again. */
  saved!: () => Recording;
  readonly isFromLogs = $derived((this.shown?.notes.length ?? 0) > 0);
  /** How much of the logs has been read, up to 1; null: none are being read. */
  reading = $state<number | null>(null);
}

export const openedRecording = new OpenedRecording();
