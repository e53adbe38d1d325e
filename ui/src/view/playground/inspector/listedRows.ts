/** The rows of the event list, and their words. */
import { matters } from "../../../model/eventLog/eventFilter";
import { eventAt, type EventLog, type LoggedEvent } from "../../../model/eventLog/eventLog";
import { eventSentence } from "../../../model/words/describe/events";
import { describeFailedElection } from "../../../model/words/describe/failedElection";
import { ListRows, type ListRow, type MomentList } from "../../../model/words/moments/momentList";
import { contributions } from "../../session/contributions.svelte";
import { eventList } from "../../session/eventList.svelte";
import { intervention } from "../../session/intervention.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import { sharedSelection } from "../../session/sharedSelection.svelte";

/** The reasons and counts in a caption could answer a lesson's question. */
const listsMoments = (): boolean => eventList.filter.groups === null && !contributions.focus.step?.question;

/** The event that the page shows has a row if a link has selected it. So does a single event in a lesson, which has no other place to tell it. */
function findPinned(eventLog: EventLog, seq: number): LoggedEvent | undefined {
  if (eventList.filter.groups !== null) return undefined;
  const { selected } = sharedSelection;
  const { latest } = intervention;
  const isSelected = selected.kind === "event" && selected.seq === seq;
  const isSteppedTo = (latest?.what === "event" || latest?.what === "message") && latest.throughSeq === seq;
  return isSelected || (isSteppedTo && contributions.activity.guided) ? eventAt(eventLog, seq) : undefined;
}

export function listRows(moments: MomentList, eventLog: EventLog, seq: number): ListRows {
  const { regionId } = onScreen;
  const listed = listsMoments() ? moments.through(eventLog, regionId, seq) : [];
  return new ListRows(eventLog, eventList.filter, seq, listed, findPinned(eventLog, seq));
}

/** outcome: that an election has failed, unless the sentence says so. */
export function wordRow({ event, moment }: ListRow): { sentence: string; outcome: string } {
  const { failedElection } = event.context;
  const outcome = failedElection ? describeFailedElection(failedElection) : "";
  if (moment) {
    const { caption } = moment;
    return { sentence: caption, outcome: caption.includes(outcome) ? "" : outcome };
  }
  const isOnlyOutcome = failedElection && eventList.filter.groups === null && !matters(event);
  return { sentence: isOnlyOutcome ? "" : eventSentence(event), outcome };
}

/** A moment is also found by the words of its events, such as a command that its caption has cut short. wanted: in lower case. */
export function rowSays(row: ListRow, wanted: string): boolean {
  const { sentence, outcome } = wordRow(row);
  const ofEvents = row.moment?.events.map((event) => eventSentence(event)) ?? [];
  return [sentence, outcome, ...ofEvents].some((text) => text.toLowerCase().includes(wanted));
}
