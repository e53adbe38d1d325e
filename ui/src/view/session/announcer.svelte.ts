/** Announces events to screen readers through a polite live region, at a pace that can be followed. */
import { t } from "../../i18n";
import { matters } from "../../model/eventLog/eventFilter";
import { eventAt, type LoggedEvent } from "../../model/eventLog/eventLog";
import { eventSentence } from "../../model/words/describe/events";
import { Role } from "../../pb/sessionpb/v1/event_pb";
import { isInteresting } from "../../model/eventLog/interestingEvents";
import { onScreen } from "./onScreen.svelte";

const announceMillisMin = 1200;
export const importanceMax = 3;

class Announcer {
  text = $state("");

  #announcedMillis = -Infinity;
  #timer = 0;
  /** The importance of the waiting announcement; 0 if there is none. */
  #importanceWaiting = 0;

  /** Limits the rate of announcements. Of several, the most important is kept, and of equal ones the newest. */
  announce(text: string, importance = 1): void {
    if (importance < this.#importanceWaiting) return;
    clearTimeout(this.#timer);
    this.#importanceWaiting = importance;
    const wait = this.#announcedMillis + announceMillisMin - performance.now();
    const announceNow = () => {
      this.#announcedMillis = performance.now();
      this.#importanceWaiting = 0;
      this.text = text;
    };
    if (wait <= 0) announceNow();
    else this.#timer = window.setTimeout(announceNow, wait);
  }

  clear(): void {
    clearTimeout(this.#timer);
    this.#importanceWaiting = 0;
    this.text = "";
  }
}

/** How important it is to announce an event during playback: from 0, not at all, to 3. */
function eventImportance(shown: LoggedEvent): number {
  const { event, group, kind } = shown;
  // Responses to workloads would drown out everything else.
  if (group === "workloads" || !(kind === "storeStateReported" ? matters(shown) : isInteresting(event))) return 0;
  switch (event.body.case) {
    case "violation":
      return importanceMax;
    case "roleChanged":
      return event.body.value.role === Role.LEADER ? 2 : 1;
    case "regionChanged":
    case "snapshotRestored":
    case "storeAdded":
    case "settingsChanged":
    case "electionTimeoutSet":
    case "faultScheduled":
    case "clockSet":
      return 1;
    default:
      return 2;
  }
}

export const announcer = new Announcer();

/** With several regions, the announcement names the region. */
function announcementText(event: LoggedEvent): string {
  const { regionId } = event;
  const description = eventSentence(event);
  return onScreen.regions.length > 1 && regionId > 0 ? t("Region {region}: {description}", { region: regionId, description }) : description;
}

export function announceShownEvent(): void {
  const event = eventAt(onScreen.eventLog, onScreen.seq);
  if (event) announcer.announce(announcementText(event));
}

/** Announces the most important event after a seq, the newest of several; reports whether there was one. */
export function announceImportant(after: number): boolean {
  const { events } = onScreen.eventLog;
  let best: LoggedEvent | null = null;
  for (let at = events.length - 1; at >= 0 && events[at].seq > after; at--) {
    if (eventImportance(events[at]) > (best ? eventImportance(best) : 0)) best = events[at];
  }
  if (best) announcer.announce(announcementText(best), eventImportance(best));
  return best !== null;
}
