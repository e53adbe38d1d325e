/** The playground's search: what was asked, how far it has got, and what it has found. There is one at a time. */
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { say, t, WordedError, type Wording } from "../../../i18n";
import { configFor, findQuestion, type Question } from "../../../model/find/questions";
import { sentenceFromCore } from "../../../model/words/describe/names";
import { bugDescriptions } from "../../../model/words/describe/plantedBugs";
import { joinSentences } from "../../../model/words/format";
import { FindSchema, type Find } from "../../../pb/findpb/v1/find_pb";
import type { Bug } from "../../../pb/sessionpb/v1/fault_pb";
import { RunSchema } from "../../../pb/sessionpb/v1/run_pb";
import { searchInBackground } from "../../../source/find/backgroundSearch";
import { passesThrough } from "../../../source/find/foundBranch";
import type { SearchProgress } from "../../../source/find/runSearch";
import { loadStoredFind } from "../../../source/find/storedFinds";
import { loadAdvice } from "../../../source/staticSite";
import { dialogs } from "../../session/dialogs.svelte";
import { extensions } from "../../session/extensions";
import { focusTab } from "../../session/focusTab";
import { notices } from "../../session/notices.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import { panels } from "../../session/panels.svelte";
import { playback } from "../../session/playback";
import { runs } from "../../session/runs";
import { goalOf, openFind, waitForGoal, whyNoSearch, type Asked } from "./shownFind";

export type SearchState =
  | { readonly kind: "loading" }
  | { readonly kind: "searching"; readonly millis: number; readonly soFar: Find | undefined }
  | { readonly kind: "none" | "stopped" }
  | { readonly kind: "failed"; readonly sentence: Wording; readonly mayRetry: boolean }
  | { readonly kind: "found"; readonly find: Find };

const searchMillis = 30_000;
/** Nothing is expected of a search for what Raft rules out. */
const ruledOutMillis = 10_000;

export const millisFor = ({ question, bug }: Asked): number => (question?.ruledOut && bug === undefined ? ruledOutMillis : searchMillis);

/** Changes with anything that the user does to the run. */
const nameInstant = (): string => [onScreen.branchKey, onScreen.status?.actions, onScreen.seq, onScreen.playing].join();

class Finder {
  asked = $state.raw<Asked | null>(null);
  state = $state.raw<SearchState>({ kind: "loading" });
  /** Those that have been tried for what is asked, in all rounds. */
  runs = $state(0);
  #round = 0;
  #search = new AbortController();
  #removeTab: (() => void) | null = null;

  readonly #goal = $derived(this.asked && this.state.kind === "found" ? goalOf(this.state.find, this.asked) : undefined);
  /** The stage is on the find's branch. */
  readonly isShown = $derived(this.#goal !== undefined);

  /** A typed search began in a run that has since been replaced, or repeated with other rules. */
  readonly isElsewhere = $derived.by(() => {
    const { start, question } = this.asked ?? {};
    return start !== undefined && !question && !onScreen.branches.some((branch) => passesThrough(branch, start));
  });

  /**
   * Searches from the instant on the stage, unless the text is one of the listed questions. Resolves with null if it was refused, and a
   * notice then says why.
   */
  async findCondition(text: string, condition: string): Promise<number | null> {
    if (this.#refuses()) return null;
    const question = findQuestion(text);
    if (question) {
      this.answer(question);
      return 0;
    }
    const { signal } = onScreen;
    if (!(await playback.checkCondition(condition))) return null;
    await playback.paused();
    const start = await runs.exportRun();
    if (!start || signal.aborted) return null;
    this.#ask({ title: () => t("Can this happen?"), text, condition, start });
    return 0;
  }

  /** Searches in a new run. change: a rule that is changed in it. */
  answer(question: Question, change?: Bug): void {
    if (this.#refuses()) return;
    const config = configFor(question, onScreen.hello!.configDefault!, onScreen.config?.seed ?? 1n, change);
    const { title, condition } = question;
    this.#ask({ title: () => say(title), text: condition, condition, start: create(RunSchema, { config }), question, bug: change });
  }

  showWhatBreaks(bug: Bug): void {
    if (this.#refuses()) return;
    this.#ask({ title: () => t("What breaks: {bug}", { bug: bugDescriptions[bug].name }), text: "", condition: "", bug });
  }

  /** Goes on with other random runs. */
  searchAgain(): void {
    if (this.isElsewhere) return void this.findCondition(this.asked!.text, this.asked!.condition);
    if (this.#refuses()) return;
    this.#round++;
    void this.#run(this.asked!);
  }

  /** What has been found by then is kept. */
  stop(): void {
    this.#search.abort();
    const find = this.state.kind === "searching" && this.state.soFar;
    this.state = find ? { kind: "found", find } : { kind: "stopped" };
    void this.show();
  }

  /** Puts the find on the stage, at the instant at which its search began. */
  async show(): Promise<void> {
    const { asked, state } = this;
    if (asked && state.kind === "found" && !this.#refuses()) await openFind(state.find, asked);
  }

  close(): void {
    this.#search.abort();
    this.#removeTab?.();
    this.#removeTab = this.asked = null;
  }

  #refuses(): boolean {
    if (whyNoSearch()) notices.refuse(whyNoSearch);
    return whyNoSearch() !== "";
  }

  #ask(asked: Asked): void {
    dialogs.find = dialogs.run = false;
    this.asked = asked;
    this.runs = this.#round = 0;
    this.#addTab();
    void this.#run(asked);
    panels.show("find");
  }

  #addTab(): void {
    if (this.#removeTab) return;
    const goal = (): ReturnType<typeof goalOf> => this.#goal;
    const removeExtension = extensions.use({
      hasSearch: true,
      get goal() {
        return goal();
      },
    });
    const stopEffects = $effect.root(() => {
      $effect(() => waitForGoal(this.#goal));
    });
    this.#removeTab = () => {
      stopEffects();
      removeExtension();
    };
    onScreen.signal.addEventListener("abort", () => this.close(), { once: true });
  }

  async #run(asked: Asked): Promise<void> {
    this.#search.abort();
    this.#search = new AbortController();
    const { signal } = this.#search;
    this.state = { kind: "loading" };
    await playback.paused();
    const instant = nameInstant();
    const outcome = await this.#outcomeOf(asked, signal).catch(describeFailure);
    if (signal.aborted) return;
    this.state = outcome;
    if (outcome.kind !== "found") return;
    // A user who has gone on meanwhile is not taken away from that.
    if (instant === nameInstant() && !whyNoSearch()) return this.show();
    const action = { label: () => t("Show it"), run: () => void this.show().then(showTab) };
    notices.inform(() => t("The search has found a run."), action);
  }

  async #outcomeOf(asked: Asked, signal: AbortSignal): Promise<SearchState> {
    const { start, condition, bug } = asked;
    if (!start) return { kind: "found", find: await loadStoredFind(bug!, signal) };
    const runsBefore = this.runs;
    const request = { run: toBinary(RunSchema, start), condition, round: this.#round, millisMax: millisFor(asked) };
    let soFar: Find | undefined;
    const report = (progress: SearchProgress): void => {
      if (signal.aborted) return;
      if (progress.find) soFar = fromBinary(FindSchema, progress.find);
      this.state = { kind: "searching", millis: progress.millis, soFar };
      this.runs = runsBefore + progress.runs;
    };
    const { runs: tried, find, failure } = await searchInBackground(request, report, signal);
    signal.throwIfAborted();
    this.runs = runsBefore + tried;
    if (failure) return { kind: "failed", sentence: () => sentenceFromCore(failure), mayRetry: false };
    return find ? { kind: "found", find: fromBinary(FindSchema, find) } : { kind: "none" };
  }
}

function showTab(): void {
  panels.select("find");
  focusTab("find");
}

function describeFailure(error: unknown): SearchState {
  const cause = (): string =>
    error instanceof WordedError
      ? t("The search could not be loaded: {reason}.", { reason: error.wording() })
      : t("The search could not be loaded.");
  return { kind: "failed", sentence: () => joinSentences([cause(), loadAdvice()]), mayRetry: true };
}

export const finder = new Finder();
