/** The history of the cluster that the page shows, and the replay from it that is on the stage. */
import { tick } from "svelte";
import { fromCore, t } from "../../../i18n";
import { showClockTimes, toSentence } from "../../../model/words/format";
import type { KnownHistory } from "../../../model/history/knownHistory";
import type { PastEvent, Replay, ReplayKey } from "../../../pb/journalpb/v1/past_pb";
import type { HistoryArchive } from "../../../source/historyArchive";
import type { Replays } from "../../../source/recording/replays";
import { announcer } from "../../session/announcer.svelte";
import { contributions } from "../../session/contributions.svelte";
import { focusTab } from "../../session/focusTab";
import { notices } from "../../session/notices.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import { panels } from "../../session/panels.svelte";
import { playback } from "../../session/playback";
import { showRegion } from "../../session/showRegion";
import { formatTimeOfDay } from "../../widgets/timeOfDay";

class ShownHistory {
  /** null until it has been told. */
  known = $state.raw<KnownHistory | null>(null);
  replay = $state.raw<Replay | null>(null);
  /** The time of day at the time 0 of the live cluster or the recording; 0 if the page counts seconds. */
  zeroMicros = $state(0);
  /** A page that follows a teacher's stays with the live cluster. */
  readonly canReplay = $derived(!contributions.of("follows"));
  #source: { readonly replays: Replays; readonly archive: HistoryArchive } | null = null;
  /** The region that was shown before the replay. */
  #regionBefore = 0;
  /** Counts the requests for replays. Only the last one is shown. */
  #requests = 0;

  enter(replays: Replays, archive: HistoryArchive, signal: AbortSignal): void {
    this.#source = { replays, archive };
    signal.addEventListener("abort", () => {
      this.#source = this.known = this.replay = null;
      this.#requests++;
      this.setZero(0);
    });
  }

  setZero(micros: number): void {
    this.zeroMicros = micros;
    if (!this.replay) showClockTimes(micros, "local");
  }

  async play(key: ReplayKey): Promise<void> {
    if (!this.#source || !this.canReplay) return;
    const { replays, archive } = this.#source;
    const request = ++this.#requests;
    const replay = await archive.replay(key);
    if (request !== this.#requests) return;
    if (typeof replay === "string") return void notices.error(() => toSentence(fromCore(replay)));
    if (!this.replay) this.#regionBefore = onScreen.regionId;
    this.replay = replay;
    showClockTimes(Number(replay.wallMicros), "local");
    replays.replay(replay);
    playback.play();
    announcer.announce(t("Replaying {time}.", { time: formatTimeOfDay(Number(replay.wallMicros)) }), 3);
    // On a phone, a replay is watched first, and read afterwards.
    panels.select("explanation");
    panels.showStage();
  }

  /** Returns to the live cluster or the recording. */
  endReplay(): void {
    this.#requests++;
    if (!this.replay) return;
    const { key } = this.replay;
    this.replay = null;
    showClockTimes(this.zeroMicros, "local");
    this.#source?.replays.endReplay();
    showRegion(this.#regionBefore);
    announcer.announce(t("The replay is closed."), 3);
    panels.select("events");
    // The history is drawn anew. The focus returns to the entry, if that is shown.
    void tick().then(() => {
      const entry = document.querySelector<HTMLElement>(`[data-replay="${key?.entryId}"]`);
      if (entry) entry.focus();
      else focusTab("events");
    });
  }

  /** Some of the events of an entry, from one on. A failure is reported, and gives none. */
  async details(entryId: bigint, firstEvent: number): Promise<readonly PastEvent[]> {
    const events = (await this.#source?.archive.details(entryId, firstEvent)) ?? [];
    if (typeof events !== "string") return events;
    notices.error(() => toSentence(fromCore(events)));
    return [];
  }
}

export const shownHistory = new ShownHistory();
