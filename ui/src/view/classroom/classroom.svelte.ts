/** The class that this page takes part in, as its teacher's or as a student's. What the server says is in server/classroom. */
import { toSentence } from "../../model/format";
import { watchForProblem } from "../../source/live/connectionProblem";

/** What the teacher shows. A file is the name that the room has for it. */
export type Shown =
  | { readonly lesson: string; readonly file?: string; readonly step: number; readonly running: boolean; readonly answered: boolean }
  /** A recording. */
  | { readonly lesson?: undefined; readonly file: string; readonly name: string }
  /** The server's live cluster. */
  | { readonly lesson?: undefined; readonly file?: undefined; readonly live: true }
  /** A run as in a share link. */
  | {
      readonly lesson?: undefined;
      readonly file?: undefined;
      readonly run: string;
      /** The actions that were added to the run since, as further runs without a configuration. */
      readonly more?: readonly string[];
    };

/** The teacher's position in the run. */
export interface Position {
  readonly micros: number;
  readonly seq: number;
  readonly playing: boolean;
  readonly speed: number;
  /** The page shows what happens now in a live cluster. */
  readonly present?: boolean;
  /** The room's file with the events around an earlier instant of a live cluster, for devices that have not received them. */
  readonly past?: string;
}

export interface Question {
  readonly id: string;
  readonly answers: number;
  /** A question of the teacher's own. Without answers, it asks for a store. */
  readonly own?: { readonly text: string; readonly answers: readonly string[] | null };
  /** Votes are accepted. */
  readonly open: boolean;
  /** The number of votes for each answer, in each round that the teacher has revealed. */
  readonly results: readonly (readonly number[])[];
}

/** What the teacher has decided about all devices. */
export interface Rules {
  /** They cannot leave what the teacher shows. */
  readonly locked: boolean;
  /** No further device can join. */
  readonly closed: boolean;
  readonly ownNames: boolean;
  /** Increases whenever everybody has to come back. */
  readonly back: number;
}

/** The class's clusters, whose stores run on its devices. */
export interface Clusters {
  /** Devices that have no store yet. */
  readonly ready: number;
  readonly clusters: readonly { readonly id: string; readonly lastStore: number; readonly stores: readonly { readonly id: number; readonly name: string; readonly connected: boolean; readonly server: boolean; readonly joins?: boolean }[] }[];
  /** Why the teacher's last request was refused, or "". */
  readonly problem: string;
}

/** The answer to a request for a key. */
export interface KeyAnswer {
  readonly id: number;
  /** null if there is no such key. */
  readonly value: string | null;
  readonly failure: string;
  /** A write may have happened in spite of the failure. */
  readonly unknown: boolean;
}

/** A message from the server has what is new. */
interface News {
  readonly code?: string;
  /** Proves to the server which device this is. */
  readonly device?: string;
  readonly name?: string;
  readonly secret?: string;
  readonly addresses?: readonly string[];
  readonly shown?: Shown;
  readonly more?: readonly string[];
  readonly position?: Position | null;
  readonly question?: Question | null;
  readonly rules?: Rules;
  readonly timerMillis?: number;
  readonly counts?: Counts;
  readonly vote?: { readonly question: string; readonly answer: number };
  readonly clusters?: Clusters | null;
  readonly clustersElsewhere?: boolean;
  readonly file?: string;
  readonly live?: LiveAccess;
  readonly answer?: KeyAnswer;
  readonly failure?: string;
}

/** With this, a student's page can watch the server's live cluster while the teacher shows it. */
interface LiveAccess {
  readonly id: string;
  readonly token: string;
}

interface Counts {
  readonly devices: number;
  /** How many of them are connected to other servers, and so cannot run stores. */
  readonly elsewhere?: number;
  readonly voted: number;
  /** How many of the devices probably belong to one person. */
  readonly crowd: number;
}

interface Membership {
  readonly role: "" | "teacher" | "student";
  readonly code: string;
  readonly secret: string;
  readonly device: string;
  /** What only the teacher's page remembers if the server is restarted. */
  readonly clusters?: Clusters | null;
}

const storageKey = "raftplay.class";
const noRules: Rules = { locked: false, closed: false, ownNames: false, back: 0 };
const retryMillis = 1500;
/** How often a class that has disappeared is looked for: its server may have been restarted. */
const lostMax = 20;

class Classroom {
  role = $state<Membership["role"]>("");
  code = $state("");
  addresses = $state.raw<readonly string[]>([]);
  connected = $state(false);
  /** Why this page is not in a class, in a sentence. */
  failure = $state("");
  /** A connection has failed, and no other has opened since. */
  #unreachable = $state(false);
  #problem = $state("");
  /** Why this page cannot connect to its class, in a sentence; "" unless it has tried in vain. */
  readonly connectionProblem = $derived(this.#problem || (this.#unreachable ? "The class cannot be reached. Trying again…" : ""));
  dialogOpen = $state(false);
  shown = $state.raw<Shown | null>(null);
  position = $state.raw<Position | null>(null);
  question = $state.raw<Question | null>(null);
  counts = $state.raw<Counts>({ devices: 0, voted: 0, crowd: 0 });
  rules = $state.raw(noRules);
  /** When the timer ends, in the time of performance.now(); 0: there is none. */
  timerEnds = $state(0);
  /** What this student is called. */
  name = $state("");
  /** null unless the teacher has asked for stores. */
  clusters = $state.raw<Clusters | null>(null);
  /** The class has clusters, but on another server than this page. */
  clustersElsewhere = $state(false);
  /** The teacher has ended the clusters or the class, so nobody needs their stores any more. After a failure, they are kept. */
  clustersEnded = false;
  /** The file that the room keeps for the class; "" if there is none. */
  file = $state("");
  live = $state.raw<LiveAccess | null>(null);
  onAnswer: (answer: KeyAnswer) => void = () => {};
  /** This student's answer to the question; -1: none. */
  vote = $state(-1);
  /** This student tries something alone. */
  away = $state(false);

  readonly teaches = $derived(this.role === "teacher");
  readonly follows = $derived(this.role === "student" && !this.away && !this.clusters);

  /** The teacher's, with which nobody else can change the class or its clusters. */
  secret = "";
  /** What the room calls this tab; "" until it has told. */
  device = $state("");
  #socket: WebSocket | null = null;
  #retry = 0;
  /** null unless the page tries to connect. */
  #stopWatching: (() => void) | null = null;
  #lost = 0;
  #first = true;

  /** Returns to the class of this tab, joins that of the address (#class=CODE), or asks. */
  enter(): void {
    const linked = /^#class=(\w+)$/.exec(location.hash)?.[1];
    if (linked) history.replaceState(null, "", location.pathname + location.search);
    const saved = loadMembership();
    this.device ||= saved?.device ?? "";
    if (linked && linked !== this.code) this.join(linked);
    else if (!this.role && saved?.role) {
      this.secret = saved.secret;
      this.#enter(saved.role, saved.code);
      this.clusters = saved.clusters ?? null;
    } else this.dialogOpen = true;
  }

  join(code: string): void {
    this.#lost = lostMax;
    this.#enter("student", code.trim().toUpperCase());
  }

  open(): void {
    this.secret = "";
    this.#enter("teacher", "");
  }

  /** Sends a request of the teacher or a student. Without a connection it is lost; the teacher's page sends everything again later. */
  send(request: object): void {
    if (this.connected) this.#socket?.send(JSON.stringify(request));
  }

  choose(answer: number): void {
    if (!this.question?.open) return;
    this.vote = answer;
    if (this.connected) this.#sendVote();
  }

  #sendVote(): void {
    this.#socket?.send(JSON.stringify({ vote: { question: this.question?.id, answer: this.vote } }));
  }

  /** Asks a question of the teacher's own; null ends it. Without answers, the class points at one of the stores. */
  ask(own: Question["own"] | null, stores: number): void {
    const id = own ? `own/${Date.now()}` : "";
    this.send({ ask: { id, answers: own?.answers?.length || stores, own } });
  }

  setRules(changed: Partial<Rules>): void {
    this.send({ rules: { ...this.rules, ...changed } });
  }

  leave(): void {
    if (this.teaches) this.send({ end: true });
    this.#leave("");
  }

  #enter(role: Membership["role"], code: string): void {
    Object.assign(this, { role, code, failure: "", away: false, shown: null, position: null, question: null, vote: -1, rules: noRules, timerEnds: 0, name: "", clusters: null });
    this.#connect();
  }

  #leave(failure: string): void {
    Object.assign(this, { role: "", code: "", connected: false, failure, question: null, shown: null, clusters: null });
    clearTimeout(this.#retry);
    this.#socket?.close();
    this.#socket = null;
    this.#forgetProblem();
    this.#save();
    if (failure) this.dialogOpen = true;
  }

  #forgetProblem(): void {
    this.#stopWatching?.();
    this.#stopWatching = null;
    this.#unreachable = false;
  }

  #connect(): void {
    clearTimeout(this.#retry);
    this.#socket?.close();
    const url = new URL("./api/classroom", location.href);
    url.protocol = url.protocol.replace("http", "ws");
    const socket = new WebSocket(url);
    this.#socket = socket;
    this.#first = true;
    this.#stopWatching ??= watchForProblem(url.href, (problem) => (this.#problem = problem));
    const { code } = this;
    const first = this.teaches ? { open: { code, secret: this.secret } } : { join: { code, device: this.device } };
    socket.onopen = () => {
      this.#forgetProblem();
      socket.send(JSON.stringify(first));
      if (this.teaches && this.clusters) socket.send(JSON.stringify({ clusters: { restore: listStores(this.clusters) } }));
    };
    socket.onmessage = ({ data }) => {
      if (socket === this.#socket) this.#receive(JSON.parse(data) as News);
    };
    socket.onclose = () => {
      if (socket !== this.#socket) return;
      this.connected = false;
      this.#unreachable = true;
      this.#retry = window.setTimeout(() => this.#connect(), retryMillis);
    };
  }

  #receive(news: News): void {
    if (news.failure) {
      const ended = news.failure.includes("ended");
      this.clustersEnded = ended;
      if (ended || this.#lost++ >= lostMax) this.#leave(toSentence(news.failure));
      return;
    }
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
      this.#save();
      this.connected = true;
    }
    if (news.name) this.name = news.name;
    if (news.timerMillis !== undefined) this.timerEnds = news.timerMillis > 0 ? performance.now() + news.timerMillis : 0;
    if (news.rules) this.rules = news.rules;
    if (news.question !== undefined) {
      const again = news.question?.id !== this.question?.id || (news.question?.open && !this.question?.open);
      if (again) this.vote = -1;
      this.question = news.question;
      // Another server may not know the vote, or one that was restarted.
      if (this.question?.open && this.vote >= 0) this.#sendVote();
    }
    if (news.vote?.question === this.question?.id && this.vote < 0) this.vote = news.vote?.answer ?? -1;
    if (news.shown) this.shown = news.shown;
    if (news.more && this.shown && "run" in this.shown) this.shown = { ...this.shown, more: [...(this.shown.more ?? []), ...news.more] };
    if (news.position !== undefined) this.position = news.position;
    if (news.counts) this.counts = news.counts;
    // The first message of a connection has everything that there is. A server that was restarted has no clusters until the teacher's page restores them.
    if ((this.#first && !this.teaches) || news.clusters !== undefined) {
      this.clustersEnded = !this.#first && !news.clusters;
      this.clusters = news.clusters ?? null;
      if (this.teaches) this.#save();
    }
    this.#first = false;
    if (news.answer) this.onAnswer(news.answer);
  }

  #save(): void {
    const membership: Membership = { role: this.role, code: this.code, secret: this.secret, device: this.device, clusters: this.teaches ? this.clusters : null };
    try {
      sessionStorage.setItem(storageKey, JSON.stringify(membership));
    } catch {
      // After a reload, the student types the code again.
    }
  }
}

/** As short as possible: the server accepts 64 KB in one message. */
function listStores({ clusters }: Clusters): object {
  return clusters.map(({ id, lastStore, stores }) => ({ id, lastStore, stores: stores.map((s) => ({ id: s.id, server: s.server || undefined, joins: s.joins })) }));
}

/** The websocket at which the server shows a cluster to the class. */
export function clusterUrl(id: string): string {
  const url = new URL(`./api/classroom/live/${classroom.code}/${id}`, location.href);
  url.protocol = url.protocol.replace("http", "ws");
  return url.href;
}

function loadMembership(): Membership | null {
  try {
    return JSON.parse(sessionStorage.getItem(storageKey) ?? "null") as Membership | null;
  } catch {
    return null;
  }
}

export const classroom = new Classroom();
