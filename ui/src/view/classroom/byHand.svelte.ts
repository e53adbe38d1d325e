/** Lets the class answer requests for votes in place of a store. The paper's rules then say what was right. */
import { untrack } from "svelte";
import { t } from "../../i18n";
import { deliverMessage, reverseVote } from "../../model/actions/builders";
import { answersVote, findLostVote } from "../../model/decisions/vote";
import { isVoteRequest, storeName } from "../../model/words/describe";
import { findPeer, logEnd } from "../../model/state/regions";
import type { LogPosition, Message, Peer } from "../../model/state/state";
import { judgeClassVote } from "../../model/words/outcome/reversedVote";
import { MessageType } from "../../pb/sessionpb/v1/fault_pb";
import { StepUnit } from "../../pb/sessionpb/v1/session_pb";
import { commands } from "../session/commands";
import { contributions } from "../session/contributions.svelte";
import { notices, type Notice } from "../session/notices.svelte";
import { onScreen } from "../session/onScreen.svelte";
import { playback } from "../session/playback";
import { classroom } from "./classroom.svelte";
import type { VoteRequest } from "./news";
import { voteQuestion } from "./voteQuestion";

/** A store answers once its vote is on its disk. */
const answerEventsMax = 300;

class ByHand {
  on = $state(false);
  /** The request that the class has been asked about. */
  request = $state.raw<Message | null>(null);
  /** The class has answered, and the store can do the same. */
  readonly ready = $derived(this.request !== null && classroom.question?.own !== undefined && !classroom.question.open);
  /** The elections that the class was asked about. In each, it answers for one store. */
  #asked = new Set<string>();

  /** Must be called while a component is created. */
  start(): void {
    $effect(() => {
      if (!this.on || !contributions.activity.ownsRun || classroom.question?.own || this.request) return;
      const request = onScreen.cluster.messages.find((m) => isVoteRequest(m) && !m.willBeLost && !this.#asked.has(election(m)));
      if (request) untrack(() => void this.#ask(request));
    });
    // The message that was asked about belongs to the run.
    $effect(() => {
      void onScreen.runNumber;
      void this.on;
      untrack(() => {
        this.#asked.clear();
        if (this.request) classroom.ask(null, 0);
        this.request = null;
      });
    });
  }

  async #ask(request: Message): Promise<void> {
    this.#asked.add(election(request));
    this.request = request;
    await playback.paused();
    const voter = onScreen.cluster.stores.find((s) => s.id === request.to);
    const peer = voter && findPeer(voter, request.regionId);
    const end = peer && logEnd(peer);
    if (!voter?.up || voter.paused || !end || !isInFlight(request)) this.request = null;
    else classroom.ask(voteQuestion(voteRequestOf(request, peer, end)), 0);
  }

  /** Lets the store answer as most of the class have. */
  async answer(): Promise<void> {
    const { request } = this;
    const [yes = 0, no = 0] = classroom.question?.results.at(-1) ?? [];
    this.request = null;
    classroom.ask(null, 0);
    if (!request) return;
    const voter = storeName(request.to);
    if (!isInFlight(request) || (await commands.act(deliverMessage(request.id), "this")) === null) return;
    const { runNumber } = onScreen;
    const own = await this.#waitForAnswer(request, runNumber);
    if (onScreen.runNumber !== runNumber) return;
    if (!own) {
      notices.inform(() => t("{voter} does not answer: it has heard from a leader recently, has just restarted, or knows a newer term.", { voter }));
      return;
    }
    // If the class cannot decide, the store does.
    const says = yes === no ? !own.reject : yes > no;
    const { history } = onScreen;
    const judge = () => judgeClassVote(history, own, says);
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

function election({ from, term, type, regionId }: Message): string {
  return `${from} ${term} ${type} ${regionId}`;
}

function isInFlight({ id }: Message): boolean {
  return onScreen.cluster.messages.some((m) => m.id === id);
}

function voteRequestOf(request: Message, peer: Peer, end: LogPosition): VoteRequest {
  // The class is judged by the paper, in which no vote is forgotten.
  const vote = [findLostVote(peer, onScreen.cluster.config?.bugs), peer].find((of) => of?.term === request.term)?.vote;
  return {
    candidate: request.from,
    voter: request.to,
    preVote: request.type === MessageType.PRE_VOTE,
    term: request.term,
    candidateLog: [request.logTerm, request.index],
    voterLog: [end.term, end.index],
    votedFor: vote ?? 0,
  };
}

export const byHand = new ByHand();
