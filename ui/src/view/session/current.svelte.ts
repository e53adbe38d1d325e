/**
 * What the parts of the session share: the activity, its extensions, and the way to its source. Only the files of this folder may import
 * it; everything else uses the parts that onScreen.svelte.ts lists.
 */
import { noWords } from "../../i18n";
import { sentenceFromCore } from "../../model/words/describe/names";
import { noSessionState } from "../../model/eventLog/sessionState";
import type { Reply } from "../../pb/sessionpb/v1/session_pb";
import { Simulation } from "../../source/simulation/simulation";
import type { CommandInit } from "../../source/source";
import { StateViewer } from "../../source/stateViewer";
import type { Activity, Extension } from "./activity";
import { notices, type NoticeAction } from "./notices.svelte";

const viewer = new StateViewer();
/** Until the first place has loaded. */
const nothingYet: Activity = { title: "", viewer, source: new Simulation(viewer), enter() {} };

class Current {
  activity = $state.raw(nothingYet);
  readonly hasActivity = $derived(this.activity !== nothingYet);
  extensions = $state.raw<readonly Extension[]>([]);
  /** The activity, and what adds to it. */
  readonly parts = $derived<readonly Extension[]>([this.activity, ...this.extensions]);
  /** It is aborted and replaced when the page leaves the activity. */
  leaving = new AbortController();
  readonly waitingForHello: (() => void)[] = [];
  /** What the source has sent last. Reading it makes no view follow it. */
  state = noSessionState;
  /** Increases when the source has read more of the run than the page shows. */
  updates = $state(0);
  /** The last event in the list of events. */
  listSeq = $state(0);
  /** The last action of the run that was skipped since the run was opened, in a sentence. */
  skipped = noWords;
  /** The notice about a migration offers this, if only the browser's storage had the run. */
  saveOriginal: NoticeAction | undefined;
  /** Ends the replay of a run that is being opened, where it has got to. */
  stopOpening: (() => void) | null = null;

  // These begin anew with each run.
  regionChosen = $state(0);
  /** The next run that the source begins is another one, and not the replay of this one. */
  runRequestedByUser = false;
  /** The user has been told that the page forgets the oldest events of this run. */
  saidForgetting = false;

  /** null for a live cluster or a recording. */
  get simulation(): Simulation | null {
    const { source } = this.activity;
    return source instanceof Simulation ? source : null;
  }

  /** The simulation has not been given its run yet, as just after a lesson was opened. */
  get lacksRun(): boolean {
    return this.simulation?.knownPosition === null && this.activity.viewer.state.cluster.seq === 0;
  }

  /** Of the parts that bring something, the last one counts. */
  last<Key extends keyof Extension>(key: Key): Extension[Key] {
    return this.parts.findLast((part) => part[key])?.[key];
  }

  /** Sends several commands in one request. Returns the first failed reply, or else the last one; null if the page has left meanwhile. */
  async send(...commands: CommandInit[]): Promise<Reply | null> {
    // A key that is pressed too early is no mistake, and has nothing to act on.
    if (this.lacksRun && commands[0].case !== "reset") return null;
    const { signal } = this.leaving;
    const replies = await Promise.all(commands.map((command) => this.activity.source.send(command)));
    if (signal.aborted) return null;
    const failed = replies.find((r) => r?.failure);
    if (failed) notices.refuse(() => sentenceFromCore(failed.failure), failed.failure);
    return failed ?? replies[replies.length - 1];
  }
}

export const current = new Current();
