/** The linearizability check that the user started: its progress and its result. */
import { fromCore, msg, msgn, t, type Message } from "../../../i18n";
import { verdictTitle } from "../../../model/words/describe";
import { joinSentences, toSentence } from "../../../model/words/format";
import { operationFromProto } from "../../../model/state/reducer/fromProto";
import type { Operation } from "../../../model/state/state";
import { VerdictKind, type Verdict } from "../../../pb/sessionpb/v1/session_pb";
import { checkHistory, type CheckRun } from "../../../source/simulation/linearizabilityCheck";
import { announcer } from "../../session/announcer.svelte";
import { commands } from "../../session/commands";
import { contributions } from "../../session/contributions.svelte";

type HistoryCheckState =
  | { readonly kind: "none" }
  | { readonly kind: "working"; readonly title: Message; readonly detail: Message }
  | { readonly kind: "failed"; readonly sentence: string }
  | { readonly kind: "done"; readonly verdict: Verdict; readonly nowMicros: number };

class HistoryCheck {
  state = $state.raw<HistoryCheckState>({ kind: "none" });
  /** The operations that were checked, including those that the page no longer remembers. */
  operations = $state.raw<ReadonlyMap<number, Operation>>(new Map());
  /** Operations that no linearizable order can include. The recording of a test brings its own. */
  violatingOperations = $derived.by((): ReadonlySet<number> => {
    const recorded = contributions.activity.violatingOperations;
    if (recorded) return recorded;
    const ids = new Set<number>();
    if (this.state.kind !== "done") return ids;
    for (const finding of this.state.verdict.keyVerdicts) {
      if (finding.kind === VerdictKind.VIOLATED) for (const id of finding.operationIds) ids.add(Number(id));
    }
    return ids;
  });

  #checkRun: CheckRun | null = null;
  /** Increases with each run, so that results of earlier ones are ignored. */
  #runNumber = 0;

  async run(): Promise<void> {
    this.cancel();
    const runNumber = ++this.#runNumber;
    this.state = { kind: "working", title: msg("Collecting operations…"), detail: msg("The run is replayed to collect all client operations.") };
    const reply = await commands.request({ case: "getHistory", value: {} });
    if (runNumber !== this.#runNumber) return;
    if (reply?.result.case !== "history") {
      this.#fail(reply?.failure ? fromCore(reply.failure) : t("The simulation did not respond, so nothing was checked. Try again."));
      return;
    }
    const history = reply.result.value;
    this.state = {
      kind: "working",
      title: msgn(history.operations.length, "Checking {count} operation…", "Checking {count} operations…"),
      detail: msg("The check looks for an order of all operations that explains every response. The cluster can continue meanwhile."),
    };
    this.operations = new Map(history.operations.map((o) => [Number(o.id), operationFromProto(o)]));
    try {
      this.#checkRun = checkHistory(history);
      const verdict = await this.#checkRun.verdict;
      if (runNumber !== this.#runNumber || !verdict) return;
      this.#checkRun = null;
      this.state = { kind: "done", verdict, nowMicros: Number(history.nowMicros) };
      announcer.announce(joinSentences([toSentence(verdictTitle(verdict.kind)), toSentence(fromCore(verdict.message))]), 3);
    } catch (error) {
      if (runNumber === this.#runNumber) this.#fail(fromCore(error instanceof Error ? error.message : String(error)));
    }
  }

  cancel(): void {
    this.#runNumber++;
    this.#checkRun?.cancel();
    this.#checkRun = null;
    if (this.state.kind === "working") this.state = { kind: "none" };
  }

  /** Removes the result, for example when another run starts. */
  clear(): void {
    this.cancel();
    this.state = { kind: "none" };
    this.operations = new Map();
  }

  #fail(sentence: string): void {
    this.#checkRun = null;
    this.state = { kind: "failed", sentence };
  }
}

export const historyCheck = new HistoryCheck();
