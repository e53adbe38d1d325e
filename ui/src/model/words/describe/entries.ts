/** Says what a log entry contains, and whether it is committed. */
import { fromCore, t } from "../../../i18n";
import { EntryType } from "../../../pb/sessionpb/v1/event_pb";
import type { CommitStatus } from "../../decisions/commit";
import type { Entry, Put } from "../../state/state";
import { formatSize } from "../format";

/** Events leave out the commands of entries longer than this. */
const commandBytesMax = 1024;

/** "put city Kyoto", "new term". */
export function describeEntry({ type, description, sourceText, sizeBytes }: Entry): string {
  if (sourceText) return fromCore(sourceText);
  if (description) return description;
  switch (type) {
    case EntryType.EMPTY:
      return t("new term");
    case EntryType.UNSPECIFIED:
      return t("content unknown");
    case EntryType.CONF_CHANGE:
      // Only the entry that leaves a joint configuration has no command.
      return sizeBytes > commandBytesMax ? t("membership change") : t("leave the joint configuration");
    default:
      return t("command of {size}", { size: formatSize(sizeBytes) });
  }
}

/** A word speaks for itself. A number would be taken for an index or a term, and an empty value for nothing. */
export const namePut = ({ key, value }: Put): string => (/^"?\p{L}/u.test(value) ? value : `${key}=${value}`);

export function describeCommitStatus(status: CommitStatus): string {
  switch (status) {
    case "known":
      return t("committed");
    case "unaware":
      return t("committed (not known here)");
    case "uncommitted":
      return t("not committed");
    case "unknown":
      return t("not known to be committed");
  }
}
