/** The class that this page takes part in, as its teacher's or as a student's. What the server says is in server/internal/classroom. */
import { untrack } from "svelte";
import { t } from "../../../i18n";
import { watchForProblem } from "../../../source/live/connectionProblem";
import { oldServerRefusal } from "../../../source/live/oldServer";
import { steadyTimeout } from "../../../source/live/steadyTimer";
import { WatchedSocket } from "../../../source/live/watchedSocket";
import { inParts, isPoll, readCopy, withChanges, type RoomCopy } from "../../../source/votes/polls";
import { onLeaving } from "../../../source/work/work";
import { ClassVotes } from "./classVotes.svelte";
import { Memberships, type Membership } from "./membership";
import type { Clusters, Counts, KeyAnswer, LiveAccess, News, Position, Question, Rules, Shown, Vote } from "./news";
import { noNotes, type TeacherNotes } from "./teacherNotes";
import { codeIn } from "./typedCode";
import { isFromOtherVersion, pageVersion } from "./versions";

export type { KeyAnswer, Position, Question, Shown };

const noRules: Rules = { locked: false, closed: false, ownNames: false, back: 0 };
const noCounts: Counts = { devices: 0, voted: 0, crowd: 0 };
const roundsMax = 2;
const retryMillis = 1500;
/** How often a class that has disappeared is looked for: its server may have been restarted. */
const lostMax = 20;
/** The copy of the room changes with each vote and each position, so it is stored this much later. */
const saveCopyMillis = 500;

interface AskOptions {
  readonly several?: boolean;
  readonly right?: readonly number[];
}

class Classroom {
  role = $state<Membership["role"]>("");
  code = $state("");
  addresses = $state.raw<readonly string[]>([]);
  connected = $state(false);
  /** Why this page is not in a class, as the server has said it in English, or in a sentence of this page. */
  failure = $state("");
  /** A connection has failed, and no other has opened since. */
  #unreachable = $state(false);
  #problem = $state("");
  /** Why this page cannot connect to its class, in a sentence; "" unless it has tried in vain. */
  readonly connectionProblem = $derived(this.#problem || (this.#unreachable ? t("The class cannot be reached. Trying again…") : ""));
  dialogOpen = $state(false);
  shown = $state.raw<Shown | null>(null);
  position = $state.raw<Position | null>(null);
  question = $state.raw<Question | null>(null);
  counts = $state.raw(noCounts);
  rules = $state.raw(noRules);
  /** When the timer ends, in the time of Date.now(); 0: there is none. */
  timerEnds = $state(0);
  /** What this student is called. */
  name = $state("");
  /** null unless the teacher has asked for stores. */
  clusters = $state.raw<Clusters | null>(null);
  /** The clusters are only what the teacher's page has saved, and the server may not have them yet. */
  areClustersSaved = $state(false);
  /** The class has clusters, but on another server than this page. */
  clustersElsewhere = $state(false);
  /** The teacher has ended the clusters or the class, so nobody needs their stores any more. After a failure, they are kept. */
  clustersEnded = false;
  /** The file that the room keeps for the class; "" if there is none. */
  file = $state("");
  live = $state.raw<LiveAccess | null>(null);
  onAnswer: (answer: KeyAnswer) => void = () => {};
  /** The last vote of this student, and the round that it belongs to. */
  #ballot = $state.raw<{ readonly round: string; readonly answers: readonly number[] } | null>(null);
  /** This student's answers to the question. */
  readonly vote = $derived(this.#ballot?.round === roundOf(this.question) ? this.#ballot.answers : []);
  /** What only the teacher's page knows. It is changed with note(). */
  notes = $state.raw(noNotes);
  /** The right answers to the teacher's own question, while they can still be revealed. */
  readonly hiddenRight = $derived.by(() => {
    const { question, notes } = this;
    return question && !question.right && notes.right?.question === question.id ? notes.right.answers : [];
  });
  readonly canVoteAgain = $derived.by(() => {
    if (!this.question || this.question.open) return false;
    const isSolved = Boolean(this.question.own && this.question.right);
    return this.question.results.length < roundsMax && !isSolved;
  });
  /** This student tries something alone. */
  away = $state(false);
  /** This student's phone runs a store when the class is a cluster. It is changed with volunteer(). */
  hasVolunteered = $state(false);

  readonly teaches = $derived(this.role === "teacher");
  readonly follows = $derived(this.role === "student" && !this.away && !this.clusters);
  /** While the class is a cluster, the teacher shows nothing new, and may have reloaded since. */
  readonly teacherHasOtherVersion = $derived(this.role === "student" && this.connected && !this.clusters && isFromOtherVersion(this.shown));

  /** The teacher's, with which nobody else can change the class or its clusters. */
  secret = "";
  /** The teacher has chosen that the class outlasts this tab. It is changed with setRemembered(). */
  isRemembered = $state(false);
  /** Those of the class that this page teaches, or has lost without the teacher's doing. */
  votes = $state.raw<ClassVotes | null>(null);
  /** What the room calls this tab; "" until it has told. */
  device = $state("");
  /** A class whose teacher has closed its tab in this browser. */
  closedClass = $state.raw<Membership | null>(null);
  readonly #memberships = new Memberships(() => {
    if (this.role !== "student") return;
    this.device = "";
    this.join(this.code);
  });
  #step: Shown | null = null;
  #ownName = "";
  /** Until the server confirms them. A request replaces all rules, so the next change has to build on these. */
  #rulesSent = $state.raw<Rules | null>(null);
  /** The rules as the teacher's controls show them. */
  readonly wantedRules = $derived((this.connected && this.#rulesSent) || this.rules);
  /** Without the votes. */
  #roomCopy: RoomCopy = [];
  #saveTimer: ReturnType<typeof setTimeout> | undefined;
  #socket: WatchedSocket<string> | null = null;
  /** Ends the wait for the next connection. */
  #cancelRetry = () => {};
  /** null unless the page tries to connect. */
  #stopWatching: (() => void) | null = null;
  #lost = 0;
  #first = true;
  /** The page tries the class of a closed tab, which may have ended since. Nobody has asked for it, so a refusal is no failure. */
  #isReturning = false;

  constructor() {
    onLeaving(() => this.#saveTimer && this.#save());
    // The browser then asks the user whether to leave. While the server is away, even a reload would lose the class.
    addEventListener("beforeunload", (event) => {
      if (this.teaches && !this.isRemembered && this.#unreachable) event.preventDefault();
    });
  }

  /** Joins the class that an address names, returns to the class of this tab, or else to that of a closed tab, or asks. */
  enter(linked: string, asks: boolean): void {
    const saved = this.#memberships.load();
    this.device ||= saved?.device ?? "";
    if (linked && codeIn(linked) !== this.code) this.join(linked);
    else if (!this.role && saved?.role) this.resume(saved);
    else if (asks && !linked) void this.#returnOrAsk();
  }

  async #returnOrAsk(): Promise<void> {
    const { role } = this;
    const student = role ? null : await this.#memberships.closedStudent();
    if (this.role !== role) return;
    if (!student) return void (this.dialogOpen = true);
    this.#lost = lostMax;
    this.resume(student);
    this.#isReturning = true;
  }

  /** Continues as what this tab was before a reload, or as the teacher of closedClass. */
  resume(saved: Membership): void {
    const { role, code, secret, isRemembered = false } = saved;
    if (role === "teacher" && code && !secret) {
      this.#leave(t("This tab can no longer teach your class. A class outlasts its tab only with “Remember me on this computer”."));
      return;
    }
    this.#enter(role, code);
    Object.assign(this, { secret, isRemembered, clusters: saved.clusters ?? null, dialogOpen: false });
    this.areClustersSaved = this.clusters !== null;
    this.#roomCopy = readCopy(saved.roomCopy).filter((section) => !isPoll(section));
    this.#step = saved.step ?? null;
    this.notes = { ...noNotes, ...saved.notes };
    this.#continueAs(saved);
    if (this.teaches) this.votes = new ClassVotes(saved, () => this.#save());
    this.#connectAfter(Promise.resolve(this.votes?.opened));
  }

  async findClosedClass(): Promise<void> {
    this.closedClass = await this.#memberships.closedClass();
  }

  /** Joins as the device that this browser was in the class before, unless another tab is that. */
  join(typed: string): void {
    const code = codeIn(typed);
    this.#lost = lostMax;
    this.#enter("student", code);
    this.#memberships.release();
    this.#connectAfter(this.#memberships.findStudent(code, this.device), (before) => this.#continueAs(before));
  }

  /** With null, this tab is a new device. */
  #continueAs(member: Membership | null): void {
    if (member) this.#memberships.continueAs(member);
    this.device = member?.device ?? "";
    this.#ownName = member?.ownName ?? "";
    this.hasVolunteered = member?.hasVolunteered === true;
  }

  open(): void {
    Object.assign(this, { secret: "", isRemembered: false });
    this.#enter("teacher", "");
    this.#connect();
  }

  setRemembered(isRemembered: boolean): void {
    this.isRemembered = isRemembered;
    this.#save();
  }

  /** Sends a request of the teacher or a student. Without a connection it is lost. */
  send(request: object): void {
    if (this.connected) this.#socket?.send(JSON.stringify(request));
  }

  /** Shows something to the class. live is the teacher's token for the server's live cluster. */
  show(shown: Shown, live?: string): void {
    this.send({ shown: { ...shown, pageVersion }, live });
    this.#step = shown.lesson !== undefined ? shown : null;
    untrack(() => this.connected && this.#save());
  }

  note(changed: Partial<TeacherNotes>): void {
    untrack(() => {
      this.notes = { ...this.notes, ...changed };
      this.#save();
    });
  }

  rename(name: string): void {
    this.#ownName = name;
    this.send({ name });
  }

  volunteer(): void {
    this.hasVolunteered = true;
    this.#save();
  }

  /** Replaces this student's vote. If the question takes one answer, the last one counts. */
  choose(answers: readonly number[]): void {
    const { question } = this;
    if (!question?.open || (answers.length === 0 && !question.several)) return;
    const round = roundOf(question);
    this.#ballot = { round, answers: question.several ? answers : answers.slice(-1) };
    if (this.connected) this.#sendVote(question);
  }

  #sendVote({ id }: Question): void {
    const answers = this.vote.length > 1 ? this.vote : undefined;
    const vote: Vote = { question: id, answer: this.vote[0] ?? -1, answers };
    this.#socket?.send(JSON.stringify({ vote }));
  }

  /** Asks a question of the teacher's own, and returns its ID. */
  ask(own: NonNullable<Question["own"]>, { several, right = [] }: AskOptions = {}): string {
    const id = `own/${Date.now()}`;
    this.note({ right: { question: id, answers: right } });
    const answers = own.answers?.length || own.stores?.length;
    this.send({ ask: { id, answers, several, own } });
    return id;
  }

  endQuestion(): void {
    this.send({ ask: { id: "", answers: 0 } });
  }

  revealRight(): void {
    this.send({ right: this.hiddenRight });
  }

  setRules(changed: Partial<Rules>): void {
    this.#rulesSent = { ...(this.#rulesSent ?? this.rules), ...changed };
    this.send({ rules: this.#rulesSent });
  }

  leave(): void {
    if (this.teaches) {
      this.send({ end: true });
      this.#memberships.forget(this.code);
    } else this.#memberships.markLeft(this.code);
    this.#leave("");
    this.votes = null;
  }

  #enter(role: Membership["role"], code: string): void {
    Object.assign(this, { role, code, failure: "", away: false, shown: null, position: null, question: null, rules: noRules, timerEnds: 0, name: "", clusters: null });
    Object.assign(this, { counts: noCounts, closedClass: null, votes: null });
    this.#isReturning = false;
    this.#forgetRecord();
    this.#disconnect();
  }

  #leave(failure: string): void {
    if (this.teaches) this.votes?.keep();
    Object.assign(this, { role: "", code: "", failure, question: null, shown: null, clusters: null });
    this.#forgetRecord();
    this.#disconnect();
    this.#forgetProblem();
    this.#save();
    if (failure) this.dialogOpen = true;
  }

  #forgetRecord(): void {
    this.#ballot = this.#step = null;
    this.#roomCopy = [];
    this.notes = noNotes;
  }

  #forgetProblem(): void {
    this.#stopWatching?.();
    this.#stopWatching = null;
    this.#unreachable = false;
  }

  #disconnect(): void {
    this.connected = false;
    this.#cancelRetry();
    this.#socket?.close();
    this.#socket = null;
  }

  /** Connects when something has been found, unless the page has left the class meanwhile. */
  #connectAfter<Found>(finding: Promise<Found>, use?: (found: Found) => void): void {
    let isWanted = true;
    this.#cancelRetry = () => (isWanted = false);
    void finding.then((found) => {
      if (!isWanted) return;
      use?.(found);
      this.#connect();
    });
  }

  #connect(): void {
    const url = websocketUrl("./api/classroom");
    this.#first = true;
    this.#stopWatching ??= watchForProblem(url, (problem) => (this.#problem = problem));
    const { code } = this;
    const open = { code, secret: this.secret, keepsCopy: true };
    const first = this.teaches ? { open } : { join: { code, device: this.device } };
    let hasNews = false;
    const socket: WatchedSocket<string> = new WatchedSocket(url, {
      opened: () => {
        this.#forgetProblem();
        socket.send(JSON.stringify(first));
      },
      received: (data) => {
        const news = JSON.parse(data) as News;
        // A server that is new enough first asks a teacher for its copy.
        const mustAsk = this.teaches && !hasNews && !news.failure;
        hasNews = true;
        if (news.wantsCopy) this.#restore(socket);
        else if (mustAsk) this.#leave(oldServerRefusal());
        else this.#receive(news);
      },
      closed: () => {
        this.connected = false;
        this.#unreachable = true;
        this.#cancelRetry = steadyTimeout(() => this.#connect(), retryMillis);
      },
    });
    this.#socket = socket;
  }

  /** Begins each connection of a teacher, because the page cannot know whether the server was restarted. */
  #restore(socket: WatchedSocket<string>): void {
    const parts = inParts([...this.#roomCopy, ...(this.votes?.polls ?? [])]);
    for (const copy of parts) socket.send(JSON.stringify({ copy, copyContinues: copy !== parts.at(-1) }));
    if (this.clusters) socket.send(JSON.stringify({ clusters: { restore: listStores(this.clusters) } }));
  }

  #receive(news: News): void {
    if (news.failure) {
      const ended = news.failure.includes("ended");
      this.clustersEnded = ended;
      if (ended) this.#memberships.forget(this.code);
      if (ended || this.#lost++ >= lostMax) this.#leave(news.failure);
      if (this.#isReturning) this.failure = "";
      return;
    }
    this.#isReturning = false;
    // The first message of a connection has everything that there is, so what it lacks no longer holds.
    if (this.#first) news = { question: null, rules: noRules, ...news };
    if (this.teaches && news.code) this.votes ??= new ClassVotes({ code: news.code }, () => this.#save());
    if (news.copy) this.#updateCopy(news.copy);
    if (news.code) {
      if (!this.teaches || !this.code) this.dialogOpen = this.teaches;
      this.code = news.code;
      this.secret = news.secret ?? "";
      this.device = news.device ?? "";
      this.addresses = news.addresses ?? [];
      this.clustersElsewhere = news.clustersElsewhere ?? false;
      this.file = news.file ?? "";
      if (news.live?.id !== this.live?.id) this.live = news.live ?? null;
      this.#lost = 0;
      const isNew = !this.connected;
      if (isNew || !this.teaches) this.#save();
      this.connected = true;
      if (isNew) this.#rulesSent = null;
      if (isNew && this.#ownName && !this.teaches && this.#ownName !== news.name) this.send({ name: this.#ownName });
    }
    if (news.name) this.name = news.name;
    if (news.timeUpMillis !== undefined) this.timerEnds = Date.now() - news.timeUpMillis;
    else if (news.timerMillis !== undefined) this.timerEnds = news.timerMillis > 0 ? Date.now() + news.timerMillis : 0;
    if (news.rules) this.rules = news.rules;
    if (news.rules && this.#rulesSent && areSameRules(this.#rulesSent, this.rules)) this.#rulesSent = null;
    if (news.question !== undefined) this.#receiveQuestion(news.question);
    if (news.vote) this.#receiveVote(news.vote);
    if (news.shown) this.shown = news.shown;
    if (news.more && this.shown && "run" in this.shown) this.shown = { ...this.shown, more: [...(this.shown.more ?? []), ...news.more] };
    if (news.position !== undefined) this.position = news.position;
    if (news.counts) this.counts = news.counts;
    // A server that was restarted has no clusters until the teacher's page restores them.
    if ((this.#first && !this.teaches) || news.clusters !== undefined) {
      this.clustersEnded = !this.#first && !news.clusters;
      this.clusters = news.clusters ?? null;
      this.areClustersSaved = false;
      if (this.connected || this.teaches) this.#save();
    }
    this.#first = false;
    if (news.answer) this.onAnswer(news.answer);
  }

  #receiveQuestion(question: Question | null): void {
    this.question = question;
    // The vote may have been given without a connection, or to a server that has failed since.
    if (question?.open && this.#ballot?.round === roundOf(question)) this.#sendVote(question);
  }

  /** While the round is open, a vote of this page may still be on its way. */
  #receiveVote({ question, answer, answers }: Vote): void {
    if (question !== this.question?.id) return;
    const round = roundOf(this.question);
    const isOwnNewer = this.question.open && this.#ballot?.round === round;
    if (!isOwnNewer) this.#ballot = answer < 0 ? null : { round, answers: answers ?? [answer] };
  }

  #updateCopy(changes: RoomCopy): void {
    this.#roomCopy = withChanges(this.#roomCopy, changes.filter((section) => !isPoll(section)));
    this.votes?.add(changes);
    this.#saveTimer ??= setTimeout(() => this.#save(), saveCopyMillis);
  }

  #save(): void {
    clearTimeout(this.#saveTimer);
    this.#saveTimer = undefined;
    const { role, code, secret, device, clusters, notes, isRemembered, votes } = this;
    if (this.teaches) votes?.keep();
    const ofTeacher = { secret, isRemembered, votesId: votes?.id, clusters, notes, roomCopy: this.#roomCopy, step: this.#step };
    const ofRole = this.teaches ? ofTeacher : { ownName: this.#ownName, hasVolunteered: this.hasVolunteered };
    this.#memberships.save({ role, code, secret: "", device, ...ofRole });
  }
}

function areSameRules(a: Rules, b: Rules): boolean {
  return (Object.keys(noRules) as (keyof Rules)[]).every((rule) => a[rule] === b[rule]);
}

/** As short as possible: the server accepts 64 KB in one message. */
function listStores({ clusters }: Clusters): object {
  return clusters.map(({ id, lastStore, stores }) => ({ id, lastStore, stores: stores.map((s) => ({ id: s.id, server: s.server || undefined, joins: s.joins })) }));
}

const websocketUrl = (path: string): string => new URL(path, document.baseURI).href.replace(/^http/, "ws");

/** The websocket at which the server shows a cluster to the class. */
export const clusterUrl = (id: string): string => websocketUrl(`./api/classroom/live/${classroom.code}/${id}`);

/** Is another one for each question and each round. Coming back to a question does not change it. */
function roundOf(question: Question | null): string {
  return question ? JSON.stringify([question.id, question.lesson, question.results.length - Number(!question.open)]) : "";
}

export const classroom = new Classroom();
