/** The exchange that belongs to the instant on the page. Nothing is computed until somebody asks for it. */
import { contributions } from "../../../session/contributions.svelte";
import { onScreen } from "../../../session/onScreen.svelte";
import type { Cluster } from "../../../../model/state/state";
import { ExchangeReader, type Exchange, type RunEvents } from "./exchange";
import { explainAbsence, noteOn, titleOf } from "./exchangeWords";
import { findCommand, findElection, laterOf, type Subject } from "./subject";

interface Shown {
  readonly exchange: Exchange | null;
  readonly title: string;
  /** What is missing, or why there is no exchange. */
  readonly note: string;
  /** The user can choose this one instead. */
  readonly other: Subject["kind"] | null;
}

class ShownExchange {
  /** The user's choice holds until the next command. */
  #choice = $state.raw<{ readonly kind: Subject["kind"]; readonly until: string } | null>(null);
  #latestCommand = "";
  #reader: ExchangeReader | null = null;
  #readerOf = "";

  choose(kind: Subject["kind"]): void {
    this.#choice = { kind, until: this.#latestCommand };
  }

  at(cluster: Cluster, run: RunEvents | null): Shown {
    const { regionId, runsBegun, runNumber, status } = onScreen;
    const { history } = contributions.activity;
    const election = run && findElection(run.summary.messages, regionId, cluster.seq);
    const command = run && findCommand(run.summary, cluster.seq);
    const branch = `${runNumber} ${runsBegun} ${status?.branchId} ${regionId} ${history?.isReplay}`;
    this.#latestCommand = `${branch} ${command?.firstSeq}`;
    const chosen = this.#choice?.until === this.#latestCommand ? [election, command].find((one) => one?.kind === this.#choice?.kind) : null;
    const subject = chosen ?? laterOf(election, command);
    const exchange = run && this.#read(subject, run, branch, cluster.seq);
    if (!exchange) return { exchange: null, title: "", note: explainAbsence(cluster, regionId, history?.isReplay === false), other: null };
    const other = election && command && (subject === election ? command : election);
    const title = titleOf(exchange, cluster);
    return { exchange, title, note: noteOn(exchange, cluster), other: other?.kind ?? null };
  }

  #read(subject: Subject | null, run: RunEvents, branch: string, seq: number): Exchange | null {
    const before = this.#readerOf === branch ? this.#reader?.subject : undefined;
    // A busy cluster's events are soon dropped, but what was read of them is still the latest that is known.
    const isDropped = before && before.firstSeq <= run.summary.startSeq && before.firstSeq <= seq;
    if (!subject) return isDropped ? this.#reader!.read(run) : null;
    if (before?.kind !== subject.kind || before.firstSeq !== subject.firstSeq) this.#reader = new ExchangeReader(subject);
    this.#readerOf = branch;
    return this.#reader!.read(run);
  }
}

export const shownExchange = new ShownExchange();
