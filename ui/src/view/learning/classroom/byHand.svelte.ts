/** Lets the class answer requests for votes in place of a store. The paper's rules then say what was right. */
import { untrack } from "svelte";
import { t } from "../../../i18n";
import { deliverMessage, reverseVote } from "../../../model/actions/builders";
import { answersVote } from "../../../model/decisions/vote";
import { storeName } from "../../../model/words/describe";
import type { Message } from "../../../model/state/state";
import { judgeClassVote } from "../../../model/words/outcome/reversedVote";
import { StepUnit } from "../../../pb/sessionpb/v1/session_pb";
import { router } from "../../session/navigation/router.svelte";
import { commands } from "../../session/commands";
import { contributions } from "../../session/contributions.svelte";
import { notices, type Notice } from "../../session/notices.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import { playback } from "../../session/playback";
import { stepping } from "../../session/stepping.svelte";
import { classroom } from "./classroom.svelte";
import { sharedFile } from "./shownSource.svelte";
import { voteQuestion } from "./voteQuestion";
import {
  arrivedRequests,
  electionOf,
  electionOfMessage,
  lastSentSeq,
  openRequests,
  type OpenRequest,
} from "./voteRequests";

/** A store answers once its vote is on its disk. */
const answerEventsMax = 300;
/** Earlier elections have no requests in flight any more. */
const askedElectionsMax = 50;

/** It keeps nothing of its own across a reload: the class has the question, and the run has the request. */
class ByHand {
  readonly isOn = $derived(classroom.notes.asksAboutVotes);
  readonly #facts = $derived(classroom.teaches ? classroom.question?.own?.voteRequest : undefined);
  /** The request that the class is asked about, as long as it can be delivered. */
  readonly #request = $derived.by(() => {
    const asked = this.#facts;
    if (!asked || !contributions.activity.ownsRun) return undefined;
    const election = electionOf(asked);
    const isAsked = ({ facts }: OpenRequest): boolean =>
      facts.voter === asked.voter && electionOf(facts) === election;
    return openRequests(onScreen.cluster).find(isAsked)?.message;
  });
  /** The class has answered, and the store can do the same. */
  readonly ready = $derived(this.#request !== undefined && classroom.question?.open === false);
  /** The number of the run that is watched; null until the run has returned after a reload. */
  #runNumber = $state<number | null>(null);
  /** The page is on its way to a request, or lets a store answer. */
  #isBusy = $state(false);
  /** A question that the server has yet to confirm. */
  #sent = $state.raw<{ readonly id: string; readonly election: string } | null>(null);
  /** The last event that has been searched for requests. */
  #seenSeq = Infinity;

  /** Must be called while a component is created. */
  start(): void {
    $effect(() => {
      if (!router.hasPlace) return;
      const begun = untrack(() => contributions.activity.begun);
      void Promise.resolve(begun).then(() => (this.#runNumber = onScreen.runNumber));
    });
    $effect(() => {
      if (this.#runNumber === null || this.#runNumber === onScreen.runNumber) return;
      this.#runNumber = onScreen.runNumber;
      this.#seenSeq = Infinity;
      untrack(() => this.#forgetElections());
    });
    $effect(() => {
      const sent = this.#sent;
      const isConfirmed = sent !== null && sent.id === classroom.question?.id;
      if (isConfirmed) untrack(() => this.#noteAsked(sent.election));
      if (isConfirmed || !classroom.connected) this.#sent = null;
    });
    $effect(() => {
      const election = this.isOn ? this.#findElection() : undefined;
      this.#seenSeq = this.isOn ? onScreen.seq : Infinity;
      if (election) untrack(() => void this.#whileBusy(this.#ask(election)));
    });
  }

  setOn(asksAboutVotes: boolean): void {
    classroom.note({ asksAboutVotes });
    this.#forgetElections();
  }

  #forgetElections(): void {
    if (!classroom.teaches) return;
    classroom.note({ askedElections: [] });
    if (this.#facts || this.#sent) classroom.endQuestion();
    this.#sent = null;
  }

  /** In each election, the class answers for one store. */
  #noteAsked(election: string): void {
    const askedElections = [...classroom.notes.askedElections, election];
    classroom.note({ askedElections: askedElections.slice(-askedElectionsMax) });
  }

  /** The first election that the class can be asked about now, and has not been. */
  #findElection(): string | undefined {
    const isFree = classroom.connected && !classroom.question?.own && !this.#sent && !this.#isBusy;
    const { ownsRun, isOpening } = contributions.activity;
    const isRunShown = this.#runNumber !== null && ownsRun && !isOpening && !sharedFile.needsConsent;
    if (!isFree || !isRunShown) return undefined;
    // During fast playback, a request is sent and arrives between two updates of the page.
    const isPlaying = onScreen.playing && !stepping.isMoving;
    const missed = isPlaying ? arrivedRequests(onScreen.eventLog, this.#seenSeq) : [];
    const requests = [...missed, ...openRequests(onScreen.cluster).map(({ message }) => message)];
    const { askedElections } = classroom.notes;
    return requests.map(electionOfMessage).find((election) => !askedElections.includes(election));
  }

  async #whileBusy(work: Promise<void>): Promise<void> {
    this.#isBusy = true;
    await work.finally(() => (this.#isBusy = false));
  }

  /** Pauses, goes back to the requests of an election if they have arrived, and asks about one. */
  async #ask(election: string): Promise<void> {
    const { runNumber, playing } = onScreen;
    const isCancelled = (): boolean => onScreen.runNumber !== runNumber || !this.isOn;
    await playback.paused();
    if (isCancelled()) return;
    const sentSeq = lastSentSeq(onScreen.eventLog, election);
    if (!chooseRequest(election) && sentSeq > 0) await playback.seek(sentSeq);
    if (isCancelled()) return;
    const request = chooseRequest(election);
    if (request) {
      this.#sent = { id: classroom.ask(voteQuestion(request.facts)), election };
      return;
    }
    this.#noteAsked(election);
    if (playing) playback.play();
  }

  /** Lets the store answer as most of the class have. */
  answer(request = this.#request): Promise<void> {
    return request && !this.#isBusy ? this.#whileBusy(this.#answer(request)) : Promise.resolve();
  }

  async #answer(request: Message): Promise<void> {
    const [yes = 0, no = 0] = classroom.question?.results.at(-1) ?? [];
    classroom.endQuestion();
    const voter = storeName(request.to);
    if ((await commands.act(deliverMessage(request.id), "this")) === null) return;
    const { runNumber } = onScreen;
    const own = await this.#waitForAnswer(request, runNumber);
    if (onScreen.runNumber !== runNumber) return;
    if (!own) {
      notices.inform(() => t("{voter} does not answer: it has heard from a leader recently, has just restarted, or knows a newer term.", { voter }));
      return;
    }
    // If the class cannot decide, the store does.
    const says = yes === no ? !own.reject : yes > no;
    const { eventLog } = onScreen;
    const judge = () => judgeClassVote(eventLog, own, says);
    if (says === own.reject) await commands.act(reverseVote(own.id), "this");
    notices.dismiss(this.#feedback);
    this.#feedback = notices[judge().isWrong ? "error" : "inform"](() => judge().sentence);
  }

  /** What was said about the previous vote. */
  #feedback: Notice | null = null;

  async #waitForAnswer(request: Message, runNumber: number): Promise<Message | null> {
    const isAnswer = (m: Message) => m.id > request.id && answersVote(m, request);
    for (let i = 0; i < answerEventsMax && onScreen.runNumber === runNumber; i++) {
      const answer = onScreen.cluster.messages.find(isAnswer);
      if (answer) return answer;
      const { stores, timeMicros } = onScreen.cluster;
      const isWriting = stores.some(({ id, writes }) => id === request.to && writes.length > 0);
      await commands.request({ case: "step", value: { unit: StepUnit.EVENT } });
      // Only a write delays an answer. Without one, any later response is to another request.
      if (!isWriting && onScreen.cluster.timeMicros > timeMicros) break;
    }
    return null;
  }
}

/** It prefers a request that the voter will respond to. */
function chooseRequest(election: string): OpenRequest | undefined {
  const requests = openRequests(onScreen.cluster).filter(({ facts }) => electionOf(facts) === election);
  return requests.find(({ isIgnored }) => !isIgnored) ?? requests[0];
}

export const byHand = new ByHand();
