/** The page shows one activity at a time: the playground, a lesson, a live cluster, a recording or a student's store. */
import type { Component, Snippet } from "svelte";
import { t, type Wording } from "../../i18n";
import type { Named, PanelName, Part, Step } from "../../lesson/lesson";
import type { Action } from "../../model/actions/builders";
import type { MenuAction } from "../../model/actions/membershipActions";
import type { EventLog, LoggedEvent } from "../../model/eventLog/eventLog";
import type { SessionState } from "../../model/eventLog/sessionState";
import type { Traffic } from "../../model/state/metricsPoints";
import type { Cluster, Operation } from "../../model/state/state";
import type { Config, Run } from "../../pb/sessionpb/v1/run_pb";
import type { Reply, WatchMet } from "../../pb/sessionpb/v1/session_pb";
import type { CommandInit, Source } from "../../source/source";
import type { Branches } from "../../source/simulation/wholeRun";
import type { KeptRun } from "../../source/work/keptRun";
import type { About, OtherRun as OtherRecord } from "../../source/work/runRecord";
import type { StateViewer } from "../../source/stateViewer";
import type { PauseConditions } from "./pauseConditions.svelte";

/** What an activity shows of the page, and what it draws attention to. */
export interface Focus {
  /** null: no lesson is open. */
  readonly step: Step | null;
  /** null: all panels. */
  readonly panels: ReadonlySet<PanelName | "commands"> | null;
  /** The parts of the stage that are not dimmed; empty: all of them. */
  readonly pointsAt: readonly Part[];
  /** The stores, entries and values that the step's text names. They are in the picture, and never dimmed. */
  readonly named: readonly Named[];
  /** A command that is typed in for the reader. */
  readonly typed: string;
  /** The logs do not show which entries are committed or applied, because that would answer the open question. */
  readonly hidesCommits: boolean;
  /** The step has a question that is not answered yet. */
  readonly isAsking: boolean;
}

/** Everything is shown, and nothing is dimmed. */
export const noFocus: Focus = { step: null, panels: null, pointsAt: [], named: [], typed: "", hidesCommits: false, isAsking: false };

/** Where a find ends. Step and Play stop there. */
export interface Goal {
  readonly seq: number;
  /** It is later than the event if time alone makes the condition true. */
  readonly micros: number;
  readonly sentence: Wording;
  /** The find's commands, in order. Step stops at each, and says its sentence if nothing else happens there. */
  readonly stops: readonly { readonly seq: number; readonly sentence: Wording }[];
}

/** What an activity, or something that adds to it, brings to the page. Of two that bring the same, the later one counts. */
export interface Contribution {
  readonly focus?: Focus;
  /** In the top bar, for a state that lasts. All are shown. */
  readonly badge?: Component;
  /** Among the notices, for what needs the user's attention now. All are shown. */
  readonly notice?: Component;
  /** Between the stage and the logs, where the playground is one column that scrolls. */
  readonly belowStage?: Component;
  /** Above the command line, in the place of the latest outcome and of "Try this". */
  readonly advice?: Component;
  /** Takes the place of the sentence above the stage. */
  readonly headline?: Component;
  /** What a class adds to Present: a few words beside the controls, and a question of the teacher's own. */
  readonly slideStatus?: Component;
  readonly slideQuestion?: Component;
  /** A class is answering a question of its teacher's own. */
  readonly isAsking?: boolean;
  /** The scene that the run is. note: in English, about the event `seq`, at which it opens. Play pauses after the event `keySeq`. */
  readonly scene?: { readonly note: string; readonly seq: number; readonly keySeq: number };
  /** A search has a tab. Its goal is the end of its find, while the stage has that. */
  readonly hasSearch?: boolean;
  readonly goal?: Goal;
  /** A second stage. */
  readonly beside?: Component<{ onchoose: (item: MenuAction, inRun: RunChoice) => void }>;
  /** The run on the second stage, and the titles of both. */
  readonly compared?: { readonly cluster: Cluster; readonly eventLog: EventLog; readonly title: string; readonly ownTitle: string };
  /** Next to the command line: where commands go. */
  readonly chooser?: Component;
  /** Why the user cannot go elsewhere, in a sentence. */
  readonly holds?: Wording;
  /** Somebody else decides what the page shows, or sees what it shows. */
  readonly follows?: boolean;
  readonly isWatched?: boolean;
  /** The user's commands, if the cluster's own list does not have them. */
  readonly operations?: readonly Operation[];
  /** What is written next to stores. */
  readonly notes?: ReadonlyMap<number, string>;
  /** Whose device runs each store of a class's cluster. */
  readonly owners?: ReadonlyMap<number, string>;
  /** The stores that only their devices can start again. */
  readonly awaitDevices?: readonly number[];
  /** Reports whether a store has left the cluster. It is only shown while it still runs. */
  hasLeft?(storeId: number): boolean;
  /** Reports whether no region needs a store that does not answer. */
  isRetired?(storeId: number): boolean;
}

/** Which of two compared runs a control reaches. */
export type RunChoice = "this" | "other" | "both";

/** A run beside the activity's own. Controls reach it only through `commands` and `chosenRun`. */
export interface OtherRun {
  choice: RunChoice;
  readonly state: SessionState;
  /** As it is saved. */
  readonly record: OtherRecord | undefined;
  /** Acts at the instant that the page shows. here: does the same in the activity's run. */
  act(command: (cluster: Cluster) => CommandInit, here?: () => Promise<Reply | null>): Promise<Reply | null>;
  ask(question: CommandInit): Promise<Reply | null>;
  /** Repeats the chosen runs with other settings. here: does that for the activity's run. */
  repeatWith(change: (config: Config) => void, here: () => Promise<void>): Promise<void>;
}

/** How an activity, or something that adds to it, takes part in what the user does. Here, too, the later one counts. */
export interface Handlers {
  /** Why a command with these actions is not allowed now; null if it is. All are asked. */
  admit?(actions: readonly Action[]): Wording | null;
  /** An action that is allowed waits for this. */
  beforeAct?(): Promise<void> | undefined;
  /** Another run is about to be opened. */
  beforeOpen?(): void;
  readonly otherRun?: OtherRun;
  /** These report whether they have dealt with a key, or with a press on a store. */
  key?(event: KeyboardEvent): boolean;
  pick?(storeId: number): boolean;
  /** Reports whether it has used up a press of Forward in Present. */
  forward?(): boolean;
  /** Step has found that nothing more happens. Resolves with true if this has acted. */
  atRest?(): Promise<boolean>;
  watchMet?(met: WatchMet): void;
  userMoved?(): void;
}

export type Extension = Contribution & Handlers;

export interface HistoryListProps {
  events: readonly LoggedEvent[];
  /** Draws one of the events. */
  row: Snippet<[LoggedEvent, number]>;
  /** The text that the user searches for, which all the events have; "" without a search. */
  wanted: string;
}

/** How the page shows the history of a real cluster. */
export interface HistoryParts {
  /** The items of the list of what matters: the entries of the history among the page's own events. */
  readonly list: Component<HistoryListProps>;
  /** Adds to the answer to "Why?" about a store. */
  readonly why?: Component<{ storeId: number }>;
  /** The stage shows a replay from it. */
  readonly isReplay: boolean;
  endReplay(): void;
}

/** What panels may know of an activity. */
export interface ActivityTraits extends Contribution {
  readonly title: string;
  /** Resolves when its first run has begun. */
  readonly begun?: Promise<void>;
  /** The user can replace the run, share it and branch it. */
  readonly ownsRun?: boolean;
  /** Another run is on its way to the stage. */
  readonly isOpening?: boolean;
  /** The run on the stage comes from a file, which a class must not see before its teacher says so. */
  readonly isFromFile?: boolean;
  /** It decides by itself which panels and charts are shown, and when the run plays. */
  readonly guided?: boolean;
  /** It shows a lesson, so that is what the user shares. */
  readonly lesson?: "played" | "edited";
  readonly pauseConditions?: Readonly<Pick<PauseConditions, "list" | "lastMet">>;
  /** On the left of the stage. layout: it is alone on the page, or wider than usual. */
  readonly card?: { readonly component: Component; readonly label: string; readonly layout?: "alone" | "wide" };
  /** The first tab of the panel. */
  readonly explanation?: Component;
  readonly storeDetails?: Component<{ storeId: number }>;
  /** Takes the place of the inspector. */
  readonly details?: Component;
  /** Is drawn on the stage, which says what its props are. */
  readonly overlay?: Component<never>;
  /** Those that it knows not to be linearizable. */
  readonly violatingOperations?: ReadonlySet<number>;
  /** The name of the rule that a test has found broken. */
  readonly brokenRule?: string;
  /** Set for the recording of a test. A course's lab has no clients. */
  readonly test?: "program" | "lab";
  readonly metrics?: () => Promise<{ default: Component }>;
  /** What real stores have counted at the instant that is shown; null if that is not known. */
  readonly traffic?: Traffic | null;
  /** Why the picture may be out of date, in a sentence. */
  readonly stale?: string;
  /** The stage shows only some of the messages and entries. */
  readonly isSampled?: boolean;
  readonly history?: HistoryParts;
  /** Takes the place of the strip of the run. */
  readonly strip?: Component;
  readonly words?: typeof simulatedWords;
  /** Is offered the files that are dropped on the page. Resolves with whether it has taken them. */
  receive?(files: readonly File[]): Promise<boolean>;
}

export interface OpenOptions {
  readonly play?: boolean;
  /** What the new run shows, for a notice. */
  readonly sentence?: Wording;
  readonly branches?: Branches;
  readonly about?: Partial<About>;
  /** It has actions of the user's. */
  readonly isWork?: boolean;
  /** It is not the user who opens it: nothing holds the page, and its history gets no entry. */
  readonly isLed?: boolean;
}

export interface Activity extends ActivityTraits, Handlers {
  readonly source: Source;
  readonly viewer: StateViewer;
  readonly pauseConditions?: PauseConditions;
  /** Carries out an action. send: gives it to the chosen runs. */
  act?(action: Action, send: () => Promise<Reply | null>): Promise<Reply | null>;
  /** The run on the stage, if it is one of the user's runs, and how another one is opened beside it. */
  readonly kept?: KeptRun | null;
  open?(run: Run, options: OpenOptions): Promise<boolean>;
  /** Starts it. All that it starts must end with the signal. */
  enter(signal: AbortSignal): void;
}

export const simulatedWords = {
  get about() {
    return t("The cluster runs in your browser, with the real etcd/raft library and simulated disks, network and time.");
  },
  get starting() {
    return t("The cluster is starting…");
  },
  get inPast() {
    return t("in the past: actions start a branch");
  },
  get noCommands() {
    return t("Commands cannot be sent here.");
  },
  get noResponse() {
    return t("The simulation did not respond, so nothing was sent. Try again.");
  },
};
