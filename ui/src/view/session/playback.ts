/** Moves through the run: plays, pauses, steps and seeks. It is for the controls that do so; onScreen says where playback is. */
import { fromCore, t } from "../../i18n";
import type { Intervention } from "../../model/words/outcome/outcome";
import { toSentence } from "../../model/words/format";
import { filterEventsBefore, hasMessageEnded, matchesFilter } from "../../model/eventLog/eventFilter";
import { eventAt } from "../../model/eventLog/eventLog";
import { Capability, Pace, StepUnit, type Reply } from "../../pb/sessionpb/v1/session_pb";
import type { CommandInit } from "../../source/source";
import { announceShownEvent } from "./announcer.svelte";
import { current } from "./current.svelte";
import { eventList } from "./eventList.svelte";
import { intervention } from "./intervention.svelte";
import { notices } from "./notices.svelte";
import { onScreen, writableScreen } from "./onScreen.svelte";
import { panels, type CodeWish } from "./panels.svelte";
import { speeds, speedToProto } from "./playbackSpeeds";
import { preferences } from "./preferences.svelte";
import { stepping } from "./stepping.svelte";

const stepsToListedMax = 2000;
const pause: CommandInit = { case: "pause", value: {} };

/** The newest step or seek, until it has ended. */
let moving: Promise<Reply | null> | null = null;

class Playback {
  play(speedIndex = onScreen.speedIndex): void {
    writableScreen.speedIndex = speedIndex;
    stepping.cancel();
    const keySeq = current.last("goal")?.seq ?? current.last("scene")?.keySeq ?? 0;
    void current.send(...(onScreen.playing ? [] : watches()), playCommand(keySeq > onScreen.seq ? keySeq : 0));
  }

  pause(): void {
    stepping.cancel();
    void current.send(pause);
  }

  toggle(): void {
    if (onScreen.playing || stepping.isMoving) this.pause();
    else this.play();
  }

  /** Plays until a condition is true, or pauses whenever it becomes true. Resolves with null if it was refused. */
  async pauseWhen(text: string, once: boolean, condition = text): Promise<number | null> {
    const { pauseConditions } = current.activity;
    if (!pauseConditions) {
      notices.refuse(() => t("In a lesson, only the lesson pauses at conditions."));
      return null;
    }
    const { signal } = onScreen;
    const playing = onScreen.playing && !stepping.isMoving;
    stepping.cancel();
    const { list: before } = pauseConditions;
    const added = pauseConditions.add(text, once, condition);
    const reply = await current.send(pauseConditions.command);
    if (!reply || reply.failure) {
      pauseConditions.list = before;
      return null;
    }
    // It may have been true already.
    if (once && !playing && !signal.aborted && pauseConditions.list.includes(added)) void current.send(playCommand());
    return 0;
  }

  /** Reports whether the simulation can read a condition. If not, a notice says why. */
  async checkCondition(condition: string): Promise<boolean> {
    const trial: CommandInit = { case: "setWatches", value: { watches: [{ condition }] } };
    const reply = await current.send(trial, current.activity.pauseConditions!.command);
    return reply?.failure === "";
  }

  removePauseCondition(id: number): void {
    const pauseConditions = current.activity.pauseConditions!;
    pauseConditions.list = pauseConditions.list.filter((c) => c.id !== id);
    void current.send(pauseConditions.command);
  }

  /** Pauses, and waits until nothing moves any more. */
  async paused(): Promise<void> {
    if (onScreen.playing) await current.send(pause);
    // One click can take several steps. Its caller began to wait first, so it has sent the next step by the time this continues.
    while (moving) await moving;
  }

  /** The tab Code follows a simulation, so that has to stand still for it to show anything else. */
  async showCode(wish: CodeWish): Promise<void> {
    const { signal } = onScreen;
    if (onScreen.isSimulated) await this.paused();
    if (!signal.aborted) panels.showCode(wish);
  }

  /** Pauses if the run is playing. The returned function continues it, unless another run has begun since. */
  pauseForNow(): () => void {
    const plays = onScreen.playing && !stepping.isMoving;
    stepping.cancel();
    if (!plays) return () => {};
    this.pause();
    const run = onScreen.runNumber;
    return () => {
      if (onScreen.runNumber === run && onScreen.can(Capability.PLAY)) this.play();
    };
  }

  setSpeed(index: number): void {
    writableScreen.speedIndex = Math.max(0, Math.min(speeds.length - 1, index));
    if (onScreen.playing && !stepping.isMoving) this.play();
  }

  /** Continues to the next event of the types that the user has chosen. */
  async nextEvent(): Promise<void> {
    const { seq: from, signal } = onScreen;
    for (let i = 0; i < stepsToListedMax && !signal.aborted; i++) {
      const before = onScreen.seq;
      const unit = preferences.eventGroups?.has("ticks") ? StepUnit.EVENT : StepUnit.EVENT_EXCEPT_TICK;
      await step(unit);
      const event = eventAt(onScreen.eventLog, onScreen.seq);
      if (event && matchesFilter(event, eventList.stepFilter)) break;
      if (onScreen.seq === before) break;
    }
    if (onScreen.seq !== from) announceShownEvent();
    if (!signal.aborted) noteStep("event", from);
  }

  /** Undoes nextEvent. */
  async previousEvent(): Promise<void> {
    const { eventLog, seq, signal } = onScreen;
    const [shown, earlier] = filterEventsBefore(eventLog, eventList.stepFilter, seq);
    if (!shown) return;
    // Without an earlier event of these types, go back by a single event.
    await goTo(earlier?.seq ?? Math.max(1, shown.seq - 1));
    announceShownEvent();
    if (!signal.aborted) noteStep("event", onScreen.seq - 1);
  }

  /** Continues until every running store has ticked, or one store. Resolves with false if that was not possible. */
  async tick(storeId = 0): Promise<boolean> {
    const from = onScreen.seq;
    const reply = await step(storeId > 0 ? StepUnit.TICK : StepUnit.TICK_ALL, storeId);
    if (!reply || reply.failure) return false;
    announceShownEvent();
    noteStep(storeId > 0 ? "event" : "tick", from);
    return true;
  }

  /** Continues until a message of the current region is delivered or lost. */
  async nextMessage(): Promise<void> {
    const { seq: from, signal } = onScreen;
    for (let i = 0; i < stepsToListedMax && !signal.aborted; i++) {
      const before = onScreen.seq;
      await step(StepUnit.MESSAGE);
      if (onScreen.seq === before || onScreen.regions.length < 2 || hasMessageEnded(onScreen.eventLog.events, before, onScreen.regionId))
        break;
    }
    announceShownEvent();
    if (!signal.aborted) noteStep("message", from);
  }

  async nextInteresting(): Promise<void> {
    const from = onScreen.seq;
    const reply = await pauseAndSend({ case: "step", value: { unit: StepUnit.INTERESTING } });
    if (reply?.failure) {
      const back = { label: () => t("Go back"), run: () => void this.seek(from) };
      const sentence = () => toSentence(fromCore(reply.failure));
      notices.takeRefusal();
      notices.inform(sentence, onScreen.seq > from ? back : undefined);
      return;
    }
    announceShownEvent();
  }

  async seek(seq: number): Promise<void> {
    await goTo(seq);
    announceShownEvent();
  }

  /** Goes to an event that the branch may not have reached yet, and on to a time before the next one. */
  async seekInstant(seq: number, micros: number): Promise<void> {
    const { signal } = onScreen;
    // A condition or a violation may pause on the way.
    for (let from = -1; onScreen.headSeq < seq && onScreen.seq > from && !signal.aborted;) {
      from = onScreen.seq;
      await pauseAndSend({ case: "play", value: { pace: Pace.INSTANT, untilSeq: BigInt(seq) } });
    }
    if (signal.aborted) return;
    await pauseAndSend({ case: "seek", value: { seq: BigInt(seq), nowMicros: BigInt(micros) } });
    announceShownEvent();
  }

  /** Runs up to a step of the simulation, which is at a time. A condition or a violation may pause on the way. */
  async runToStep(step: number, micros: number): Promise<void> {
    await pauseAndSend({ case: "step", value: { unit: StepUnit.TIME, nowMicros: BigInt(micros), steps: BigInt(step) } });
    announceShownEvent();
  }

  /** Goes to a time, for example while the user drags the playhead. */
  seekTime(micros: number): void {
    const seq = onScreen.knownEvents?.seqAt(micros);
    if (!seq) return;
    // Nobody knows how much time can pass after the last event that the page has.
    const nowMicros = seq < Math.min(onScreen.headSeq, onScreen.knownEvents!.lastSeq) ? BigInt(Math.round(micros)) : 0n;
    void pauseAndSend({ case: "seek", value: { seq: BigInt(seq), nowMicros } });
  }

  async newest(): Promise<void> {
    stepping.cancel();
    await current.send(pause, { case: "seek", value: { seq: 0n } });
    announceShownEvent();
  }

  async switchBranch(branchId: number): Promise<void> {
    await pauseAndSend({ case: "switchBranch", value: { branchId } });
  }
}

export const playback = new Playback();

export function playCommand(untilSeq = 0): Extract<CommandInit, { case: "play" }> {
  return { case: "play", value: { ...speedToProto(speeds[onScreen.speedIndex]), untilSeq: BigInt(untilSeq) } };
}

/** What the source must be told before it begins to play. */
export function watches(): CommandInit[] {
  const { pauseConditions } = current.activity;
  return pauseConditions?.list.length ? [pauseConditions.command] : [];
}

function noteStep(what: Intervention["what"], afterSeq: number): void {
  if (onScreen.seq > afterSeq) intervention.note({ what, afterSeq, throughSeq: onScreen.seq });
}

function step(unit: StepUnit, storeId = 0): Promise<Reply | null> {
  return pauseAndSend({ case: "step", value: { unit, storeId: BigInt(storeId) } });
}

const goTo = (seq: number): Promise<Reply | null> => pauseAndSend({ case: "seek", value: { seq: BigInt(seq) } });

function pauseAndSend(command: CommandInit): Promise<Reply | null> {
  stepping.cancel();
  const sent = current.send(...(onScreen.playing ? [pause] : []), command).finally(() => {
    if (moving === sent) moving = null;
  });
  moving = sent;
  return sent;
}
