/** Compares everything that the page says in a situation with the truth. */
import {
  describeCompacted,
  describeEmptyLog,
  describeMemberProblem,
  describeMissingEntry,
  describeRegion,
  describeResponse,
  describeRole,
  describeStore,
  describeSynced,
  messageDetail,
  messageStatus,
  storeName,
} from "../../src/model/words/describe";
import { listBalanceDetails } from "../../src/model/words/describe/balance";
import { findCommitBlockers } from "../../src/model/words/describe/commitBlockers";
import { eventSentence } from "../../src/model/words/describe/events";
import { describeLoss, describeVoter } from "../../src/model/words/describe/quorum";
import { redundancy } from "../../src/model/words/describe/redundancy";
import type { Predict } from "../../src/model/decisions/forecast";
import { extendEventLog, startEventLog, type EventLog } from "../../src/model/eventLog/eventLog";
import { eventContext, LoggedEvent } from "../../src/model/eventLog/loggedEvent";
import { applyEvent, clusterFromKeyframe } from "../../src/model/state/reducer/clusterReducer";
import { isInteresting } from "../../src/model/eventLog/interestingEvents";
import { votersAll } from "../../src/model/state/members";
import { eventsOfEventLog, MomentReader } from "../../src/model/words/moments/moments";
import { findEntry, findPeer, listRegions } from "../../src/model/state/regions";
import { RuleReader } from "../../src/model/words/rules/ruleReader";
import type { Selection } from "../../src/model/navigation/selection";
import { noCluster, type Cluster, type Peer } from "../../src/model/state/state";
import type { Question, Step } from "../../src/model/words/why/answer";
import { eventsOf, Past } from "../../src/model/words/why/past";
import { questionsAbout } from "../../src/model/words/why/questions";
import type { BalanceProgress, Event } from "../../src/pb/sessionpb/v1/event_pb";
import { describeCrashLoss } from "../../src/model/command/storeCommands";
import { storeLines } from "../../src/view/pictures/stage/tooltip/tooltipText";
import { balanceForms } from "./balanceClaims";
import { captionForms, compareElections, compareVotes } from "./captionClaims";
import { CaptionContext } from "./captionContext";
import { begins, Causality, isReason } from "./causality";
import { commitForms } from "./commitClaims";
import { Coverage } from "./coverage";
import { eventForms } from "./eventClaims";
import { Findings } from "./findings";
import type { Form } from "./forms";
import { compareInside } from "./insideClaims";
import { compareLabels, labelForms } from "./labelClaims";
import { compareMap } from "./mapClaims";
import { contentForms, fateForms } from "./messageClaims";
import { lossForms, voterForms } from "./quorumClaims";
import { confirmationOf, readForms, type Confirmation } from "./readClaims";
import { markedDecisions, ruleForms } from "./ruleClaims";
import type { RaftLine, Situation } from "./situation";
import { checkStaleness, compareValues } from "./stageClaims";
import { compareState, type Note } from "./stateClaims";
import { compareTables, tableForms } from "./tableClaims";
import { whyForms, type Moment } from "./whyClaims";
import { crashForms, logForms, redundancyForms, regionForms, storeForms, titleForms } from "./storeClaims";

const allForms = { ...labelForms, balance: balanceForms, captions: captionForms, events: eventForms, reads: readForms, entries: commitForms, messages: [...contentForms, ...fateForms], stores: [...titleForms, ...storeForms, ...crashForms, ...logForms], table: tableForms, regions: [...redundancyForms, ...regionForms], answers: whyForms, rules: ruleForms, quorums: [...voterForms, ...lossForms] };

/** Entries around these are explained on every store. */
const entriesExplained = 2;
const eventsPerQuestion = 60;
const eventsWithEveryEntry = 400;
const eventsWithRules = 2_000;

export class Checker {
  readonly coverage = new Coverage();
  readonly #findings = new Findings((detail) => {
    const { seed, instant } = this.#situation;
    return `seed ${seed}, instant ${instant}: ${detail}\n    make claims SEED=${seed} RUNS=1`;
  });
  #cluster: Cluster = noCluster;
  #situation!: Situation;
  /** Confirmations and the start of the part of the run that the viewer has seen. */
  #confirmations: Confirmation[] = [];
  #joinedMicros = 0;
  /** Everything that the viewer remembers, and the same with the state before each event. */
  #eventLog: EventLog = startEventLog(noCluster);
  #log: Moment[] = [];
  #raftLines: RaftLine[] = [];
  #causality = new Causality();
  readonly #examples = new Map<string, string>();
  readonly #predict: Predict;

  constructor(predict: Predict) {
    this.#predict = predict;
  }

  check(situation: Situation): void {
    this.#situation = situation;
    this.coverage.add(situation);
    const { frame, truth } = situation;
    if (frame.keyframe) this.#join(clusterFromKeyframe(frame.keyframe));
    else if (frame.events[0]?.body.case === "runStarted") this.#join(noCluster);
    this.#checkEvents(frame.events);
    compareState(this.#cluster, truth, this.#noteOn("state"));
    compareTables(this.#cluster, truth, this.#noteOn("table"), (...claim) => this.#checkSentences("table", ...claim));
    compareMap(this.#cluster, truth, this.#noteOn("map"));
    compareValues(this.#cluster, truth, this.#noteOn("stage"));
    if (situation.inside) compareInside(situation.inside, this.#noteOn("inside"));
    this.#checkStores();
    this.#checkMessages();
    this.#checkEntries();
    this.#checkAnswers(frame.events);
    this.#checkQuorums();
    compareVotes(this.#cluster, truth, this.#noteOn("votes"));
    if (frame.events.length > 0) this.#checkCaptions(Number(frame.events[0].seq));
    this.#raftLines.push(...situation.raftLines);
    if (frame.events.length > 0) this.#checkRules(Number(frame.events[0].seq));
    if (frame.events.length > 0) compareLabels({ eventLog: this.#eventLog, log: this.#log, raftLines: this.#raftLines, truth }, Number(frame.events[0].seq), this.#findings);
    const replicas = redundancy(this.#cluster, listRegions(this.#cluster));
    if (replicas) this.#checkSentences("regions", "the regions", [replicas.label], redundancyForms, truth);
    for (const view of listRegions(this.#cluster)) this.#checkSentences("regions", `region ${view.id}`, [describeRegion(view.region, view.leader?.storeId ?? 0)], regionForms, truth);
  }

  /** A viewer begins to watch, and knows nothing but this state. */
  #join(cluster: Cluster): void {
    this.#cluster = cluster;
    this.#confirmations = [];
    this.#joinedMicros = cluster.timeMicros;
    this.#eventLog = startEventLog(cluster);
    this.#log = [];
    this.#raftLines = [];
    this.#causality = new Causality();
  }

  #checkEvents(events: readonly Event[]): void {
    const { truth, applied } = this.#situation;
    let sameStep: Event[] = [];
    for (const event of events) {
      const before = this.#cluster;
      const after = applyEvent(before, event);
      const context = eventContext(before, event, after);
      if (sameStep[0]?.step !== event.step) sameStep = [];
      const forms = eventForms.filter((f) => f.kind === event.body.case);
      const shown = new LoggedEvent(event, context);
      this.#log.push({ event: shown, before });
      this.#causality.add({ event: shown, before });
      if (event.body.case === "balanceProgress") this.#checkBalance(shown, event.body.value, after);
      else this.#checkSentences("events", `event ${event.seq}`, [eventSentence(shown)], forms, { truth, event, before, message: context.message, applied: applied.get(Number(event.seq)), sameStep });
      const confirmation = confirmationOf(before, event);
      if (confirmation) this.#confirmations.push(confirmation);
      if (event.body.case === "operationEnded" && event.body.value.response && context.operation && context.operation.startedMicros >= this.#joinedMicros) {
        const { response } = event.body.value;
        const { readDetail } = describeResponse(response, before.peerStores);
        const { id } = context.operation;
        const began = this.#log.findLast(({ event: e }) => e.kind === "operationStarted" && e.context.operation?.id === id)?.before ?? before;
        const read = { cluster: before, began, operation: context.operation, response, confirmations: this.#confirmations };
        if (readDetail) this.#checkSentences("reads", `operation ${id}`, [readDetail], readForms, read);
        checkStaleness(id, after, this.#log, truth, this.#noteOn("stage"));
      }
      sameStep.push(event);
      this.#cluster = after;
    }
  }

  #checkStores(): void {
    const { truth } = this.#situation;
    for (const store of truth.now.stores) {
      const shown = this.#cluster.stores.find((s) => s.id === store.id);
      if (shown?.up) this.#checkSentences("stores", `a crash of S${store.id}`, [describeCrashLoss(shown, truth.now.timeMicros)], crashForms, { truth, regionId: 0, store, peer: undefined });
      for (const { id: regionId } of listRegions(truth.now)) {
        const peer = findPeer(store, regionId);
        const context = { truth, regionId, store, peer };
        const what = `region ${regionId} on S${store.id}`;
        if (!shown) continue;
        const shownPeer = findPeer(shown, regionId);
        this.#checkSentences("stores", what, [describeStore(shown, regionId), describeRole(shown, regionId)], titleForms, context);
        this.#checkSentences("stores", what, storeLines(shown, shownPeer, regionId, truth.now.timeMicros, truth.now.config), storeForms, context);
        if (!peer || !shownPeer) continue;
        this.#checkSentences("stores", what, this.#logSentences(shownPeer), logForms, context);
      }
    }
  }

  /** What the inspector says about a log and about the members that a peer knows. */
  #logSentences(peer: Peer): readonly string[] {
    const { storeId, regionId, firstIndex, lastIndex } = peer;
    if (peer.uninitialized) return [];
    return [
      describeSynced(peer),
      describeMissingEntry(storeId, peer, lastIndex + 1),
      ...(firstIndex > 1 ? [describeCompacted(storeId, firstIndex - 1), describeMissingEntry(storeId, peer, firstIndex - 1)] : []),
      ...(lastIndex < firstIndex ? [describeEmptyLog(peer)] : []),
      ...peer.region.members.map((m) => `${storeName(m.storeId)}: ${describeMemberProblem(this.#cluster, regionId, m.storeId)}`),
    ];
  }

  #checkMessages(): void {
    const { truth } = this.#situation;
    const messages = new Map(this.#cluster.messages.map((m) => [m.id, m]));
    for (const message of truth.now.messages) {
      const shown = messages.get(message.id);
      if (!shown) continue;
      const what = `message ${message.id}`;
      this.#checkSentences("messages", what, [messageDetail(shown)], contentForms, { truth, message });
      this.#checkSentences("messages", what, [messageStatus(this.#cluster, shown, truth.now.timeMicros)], fateForms, { truth, message });
    }
  }

  /** Of the moments from an event on. */
  #checkCaptions(from: number): void {
    compareElections(this.#log, from, this.#noteOn("votes"));
    const [events, regions] = [eventsOfEventLog(this.#eventLog), listRegions(this.#cluster)];
    // These runs have busy clients. The captions of single entries are checked for their newest events.
    for (const [at, { id: regionId }] of [...regions.slice(0, 1), ...regions.slice(-1)].entries()) {
      const first = at === 0 ? from : Math.max(from, events.lastSeq - eventsWithEveryEntry);
      const { moments } = new MomentReader(events, first, { regionId, opened: 0, everyEntry: at > 0 }).readThrough(events, events.lastSeq);
      for (const { seq, end, sentences } of moments.filter((moment) => moment.seq >= first)) {
        const context = new CaptionContext(this.#log, regionId, end, this.#situation.truth);
        const own = sentences.flatMap((said) => (context.isListed(said) ? [] : said.split(/(?<!” ends with: .*)(?<=\.) (?=[A-Z])/)));
        this.#checkSentences("captions", `event ${seq} in region ${regionId}`, own, captionForms, context);
      }
    }
  }

  /** Of the marks in the first region, from an event on. */
  #checkRules(from: number): void {
    const events = eventsOfEventLog(this.#eventLog);
    const regionId = 1;
    const first = Math.max(from, events.lastSeq - eventsWithRules);
    const { turns } = new RuleReader(events, first, { regionId, isSimulated: true }).readThrough(events, events.lastSeq);
    const stepOf = (seq: number): number => this.#log[seq - this.#log[0].event.seq].event.step;
    const lines = this.#raftLines.filter(({ region }) => region === regionId);
    const linesOf = new Map(this.#cluster.stores.map(({ id }) => [id, lines.filter(({ store }) => store === id)]));
    const marked = new Set<string>();
    for (const { storeId, applications } of turns) {
      for (const application of applications.filter(({ seq }) => seq >= first)) {
        marked.add(`${stepOf(application.seq)} ${storeId} ${application.rule}`);
        const context = { truth: this.#situation.truth, application, storeId, regionId, log: this.#log, end: this.#cluster, lines: linesOf.get(storeId) ?? [] };
        this.#checkSentences("rules", `event ${application.seq} on S${storeId}`, [application.sentence], ruleForms, context);
      }
    }
    for (const { step, store, text } of lines.filter((line) => line.step > stepOf(first))) {
      const rule = markedDecisions.find(([pattern]) => pattern.test(text))?.[1];
      if (rule) this.#note(`rules: each decision about ${rule} is marked`, marked.has(`${step} ${store} ${rule}`), () => `S${store} has logged "${text}" in step ${step}`);
    }
  }

  #checkBalance(event: LoggedEvent, progress: BalanceProgress, cluster: Cluster): void {
    const { seq } = event;
    // A problem is in the core's own words.
    const clauses = [...eventSentence(event).split("; "), ...listBalanceDetails(progress)].filter((clause) => !progress.problem.includes(clause));
    this.#checkSentences("balance", `event ${seq}`, [...new Set(clauses)], balanceForms, { progress, cluster });
  }

  #checkQuorums(): void {
    const { truth, loss } = this.#situation;
    for (const { id: regionId, region } of listRegions(this.#cluster)) {
      for (const storeId of votersAll(region)) {
        this.#checkSentences("quorums", `region ${regionId}`, [`${storeName(storeId)}: ${describeVoter(this.#cluster, regionId, storeId)}`], voterForms, { truth, regionId });
      }
      // The panel says that its forecast assumes the original rules.
      if (!loss || truth.hasChangedRule) continue;
      for (const lost of [[], loss.lost]) {
        this.#checkSentences("quorums", `region ${regionId} without ${loss.lost.map(storeName).join()}`, describeLoss(this.#cluster, regionId, lost, this.#predict), lossForms, { truth, regionId, ...loss });
      }
    }
  }

  /** Explains the entries around the commit index, and the newest one, on every store. */
  #checkEntries(): void {
    const { truth } = this.#situation;
    for (const store of truth.now.stores) {
      for (const peer of store.peers) {
        for (const index of new Set([peer.commit, ...Array.from({ length: entriesExplained }, (_, i) => peer.commit + 1 + i), peer.lastIndex])) {
          const entry = findEntry(peer, index);
          const blockers = findCommitBlockers(this.#cluster, truth.now.timeMicros, peer.regionId, store.id, index);
          const what = `entry ${index} of region ${peer.regionId} on S${store.id}`;
          this.#note("entries: it is explained", (blockers !== null && blockers.sentences.length > 0) === (entry !== undefined), () => what);
          if (blockers && entry) this.#checkSentences("entries", what, [blockers.title, ...blockers.sentences], commitForms, { truth, regionId: peer.regionId, store, peer, entry });
        }
      }
    }
  }

  /** Asks why about the new events, all that matter and some others, and about what is on the stage now. */
  #checkAnswers(events: readonly Event[]): void {
    this.#eventLog = extendEventLog(this.#eventLog, events);
    const past = new Past(eventsOf(this.#eventLog));
    const asked = events.filter((e, at) => at % eventsPerQuestion === 0 || isInteresting(e) || (e.body.case === "operationEnded" && at % 4 === 0));
    const { stores, messages, operations } = this.#cluster;
    for (const { id: regionId } of listRegions(this.#cluster)) {
      const entries = stores.flatMap((s) => s.peers.filter((p) => p.regionId === regionId && p.lastIndex >= p.firstIndex).map((p) => ({ kind: "entry", storeId: s.id, regionId, index: p.lastIndex }) as const));
      const subjects: Selection[] = [
        ...stores.map((s) => ({ kind: "store", id: s.id }) as const),
        ...messages.filter((m) => m.regionId === regionId && m.id % 4 === 0).map((m) => ({ kind: "message", id: m.id }) as const),
        ...operations.filter((o) => !o.response && Number(o.request.header?.regionId) === regionId).map((o) => ({ kind: "operation", id: o.id }) as const),
        ...entries,
        ...asked.map((e) => ({ kind: "event", seq: Number(e.seq) }) as const).filter((e) => [0, regionId].includes(past.eventAt(e.seq)?.regionId ?? -1)),
      ];
      for (const subject of subjects) for (const question of questionsAbout(past, subject, regionId)) this.#checkAnswer(question);
    }
  }

  #checkAnswer(question: Question): void {
    const { steps, regionId, isCut } = question.answer();
    this.#note("answers: there is one", steps.length > 0 || isCut, () => question.text);
    const story = steps.map((s) => `${s.seq} ${s.sentence}`).join(" ");
    const what = `"${question.text}" ${story}`;
    const eventOf = (step: Step) => this.#log[step.seq - this.#log[0].event.seq].event;
    const isDescription = (step: Step) => step.sentence === `${eventSentence(eventOf(step))}.`;
    // Without a sentence of its own, each event must really have led to the last one.
    const last = steps.length > 0 ? eventOf(steps[steps.length - 1]) : undefined;
    const isAboutEvent = !/^Why (did nothing happen|is there no)/.test(question.text);
    if (last && isAboutEvent && steps.every((s) => isDescription(s) && !isReason(eventOf(s)))) {
      this.#note("answers: each event has led to the last one", steps.every((s) => begins(eventOf(s), last) || this.#causality.leads(eventOf(s).step, last.step)), () => what);
    }
    for (const step of steps) {
      if (isDescription(step)) this.#note("answers: an event as the list describes it", true, () => what);
      else this.#checkSentences("answers", what, [step.sentence], whyForms, { truth: this.#situation.truth, step, regionId, steps, startsAtRunStart: this.#log[0].event.kind === "runStarted", log: this.#log });
    }
    this.#examples.set(question.text.replace(/\d+/g, "n"), `${story}`);
  }

  #noteOn(subject: string): Note {
    return (form, holds, detail) => this.#note(`${subject}: ${form}`, holds, detail);
  }

  #note(form: string, holds: boolean, detail: () => string): void {
    this.#findings.note(form, holds, detail);
  }

  #checkSentences<Context>(subject: string, what: string, sentences: readonly string[], forms: readonly Form<Context>[], context: Context): void {
    this.#findings.checkSentences(subject, what, sentences, forms, context);
  }

  /** Prints what was checked. Returns whether every claim was true. */
  report(verbose: boolean): boolean {
    if (verbose) for (const [question, story] of this.#examples) console.log(`example ${question}\n    ${story.replace(/\. (\d+ )/g, ".\n    $1")}`);
    return this.#findings.report(verbose, allForms);
  }
}
