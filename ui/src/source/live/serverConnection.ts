/**
 * The connection to a server's live cluster: one request at a time, each answered with one frame. A broken connection
 * is retried with growing delays, a refused one is not.
 */
import { create, toBinary, type MessageInitShape } from "@bufbuild/protobuf";
import { fromCore, t } from "../../i18n";
import { decodeFrame } from "../../pb/sessionpb/v1/decoder_pb";
import { EventFilterSchema, RequestSchema, type Command, type Frame } from "../../pb/sessionpb/v1/session_pb";
import { connectionProblem, hasNoCluster } from "./connectionProblem";
import { isTooOld, oldServerRefusal } from "./oldServer";
import { steadyTimeout } from "./steadyTimer";
import { WatchedSocket } from "./watchedSocket";
import { protocolVersion } from "../source";
import { toSentence } from "../../model/words/format";

const subprotocol = "raftplay.v1";
const waitSecondsMax = 15;

export type ConnectionState =
  | { readonly kind: "connecting" }
  | { readonly kind: "attached" }
  | { readonly kind: "waiting"; readonly sentence: string; readonly seconds: number }
  /** Closed until the user reconnects. token: another token may help. */
  | { readonly kind: "closed"; readonly sentence: string; readonly token: boolean };

/** Which events the server should send, beside the state of every store. */
export type EventFilterInit = MessageInitShape<typeof EventFilterSchema>;

export interface ServerConnectionListener {
  /** first: it is the first frame of a connection. */
  frameReceived(frame: Frame, first: boolean): void;
  stateChanged(link: ConnectionState): void;
}

/** Close codes after which reconnecting makes sense; 1005 and 1006 mean that the connection broke. */
const retryCodes = new Set([1001, 1005, 1006, 1012, 1013]);

export class ServerConnection {
  readonly #url: string;
  readonly #token: string;
  readonly #listener: ServerConnectionListener;
  /** Sent with each attach. Whoever changes it while attached has to send it to the server. */
  eventFilter: EventFilterInit;
  /** Sent with each request. */
  shownRegionId = 1n;
  #filterSent: EventFilterInit = {};
  #socket: WatchedSocket<ArrayBuffer> | null = null;
  #queued: Command[] = [];
  #awaitingFirstFrame = true;
  #attempts = 0;
  #closeReason = "";
  #cancelRetry = () => {};
  #ended = false;
  #wasAttached = false;
  /** The current socket has opened. */
  #opened = false;
  /** Why sockets do not open, if more is known than that the server cannot be reached. */
  #problem = "";

  constructor(url: string, token: string, listener: ServerConnectionListener, eventFilter: EventFilterInit = {}) {
    this.#url = url;
    this.#token = token;
    this.#listener = listener;
    this.eventFilter = eventFilter;
  }

  open(): void {
    this.#cancelRetry();
    this.#closeReason = "";
    this.#awaitingFirstFrame = true;
    this.#opened = false;
    // An explanation stays while the page tries again.
    if (!this.#problem) this.#listener.stateChanged({ kind: "connecting" });
    try {
      this.#socket = new WatchedSocket<ArrayBuffer>(this.#url, {
        opened: () => this.#attach(),
        received: (data) => this.#receive(data),
        closed: (code) => this.#onDisconnect(code),
      }, subprotocol);
    } catch {
      this.#close(t("This is not a valid server address. Enter wss://host or ws://host:port."), false);
    }
  }

  /** Queues a command for the next request. */
  send(command: Command): void {
    this.#queued.push(command);
  }

  get attached(): boolean {
    return this.#socket !== null && !this.#awaitingFirstFrame;
  }

  /** The filter was changed after it was sent to the server. */
  get filterOutdated(): boolean {
    return this.#filterSent !== this.eventFilter;
  }

  /** Reconnects without waiting any longer. */
  retryNow(): void {
    if (this.#ended || this.#socket) return;
    this.#problem = "";
    this.open();
  }

  close(): void {
    this.#ended = true;
    this.#dropSocket();
  }

  #attach(): void {
    this.#opened = true;
    this.#problem = "";
    this.#filterSent = this.eventFilter;
    this.#request({ attach: { protocolVersion, token: this.#token, eventFilter: this.eventFilter } });
  }

  #request(request: MessageInitShape<typeof RequestSchema>): void {
    this.#socket?.send(toBinary(RequestSchema, { ...create(RequestSchema, request), shownRegionId: this.shownRegionId }) as Uint8Array<ArrayBuffer>);
  }

  #receive(data: ArrayBuffer): void {
    let frame: Frame;
    try {
      frame = decodeFrame(new Uint8Array(data));
    } catch {
      this.#close(t("The server sent a message that this page does not understand. It may have another version: reload the page."), false);
      return;
    }
    if (frame.closed) {
      // The close code follows and determines whether to reconnect.
      this.#closeReason = frame.closed;
      if (frame.replies.length > 0) this.#listener.frameReceived(frame, false);
      return;
    }
    if (frame.hello && frame.hello.protocolVersion !== protocolVersion) {
      const { version } = frame.hello;
      this.#close(t("The server ({version}) uses another version of the protocol than this page. Open the page from that server.", { version: version || t("unknown version") }), false);
      return;
    }
    if (frame.hello && isTooOld(frame.hello.version)) return this.#close(oldServerRefusal(), false);
    const first = this.#awaitingFirstFrame;
    if (first) {
      this.#awaitingFirstFrame = false;
      this.#attempts = 0;
      this.#wasAttached = true;
      this.#listener.stateChanged({ kind: "attached" });
    }
    this.#listener.frameReceived(frame, first);
    if (this.#socket) this.#request({ commands: this.#queued.splice(0) });
  }

  #onDisconnect(code: number): void {
    this.#dropSocket();
    if (this.#ended) return;
    if (!retryCodes.has(code)) {
      this.#close(describeClose(this.#closeReason, code), code === 1008 && /token/.test(this.#closeReason));
      return;
    }
    const seconds = Math.min(waitSecondsMax, 2 ** this.#attempts++);
    this.#cancelRetry = steadyTimeout(() => this.open(), seconds * 1000);
    const [reason, wasAttached] = [this.#closeReason, this.#wasAttached];
    const describe = (): string => {
      if (reason) return t("The server closed the connection: {reason}; trying again in {seconds} s.", { reason: fromCore(reason), seconds });
      return wasAttached ? t("The connection was lost; trying again in {seconds} s.", { seconds }) : t("The server cannot be reached; trying again in {seconds} s.", { seconds });
    };
    const report = () => this.#listener.stateChanged({ kind: "waiting", sentence: this.#problem || describe(), seconds });
    report();
    if (this.#opened) return;
    void connectionProblem(this.#url, subprotocol).then(async (problem) => {
      const isFinal = problem !== "" && !wasAttached && (await hasNoCluster(this.#url));
      if (this.#ended || this.#opened) return;
      if (isFinal) {
        this.#cancelRetry();
        return this.#close(problem, false);
      }
      if (problem === this.#problem) return;
      this.#problem = problem;
      report();
    });
  }

  #close(sentence: string, token: boolean): void {
    this.#dropSocket();
    this.#listener.stateChanged({ kind: "closed", sentence, token });
  }

  #dropSocket(): void {
    this.#cancelRetry();
    this.#socket?.close();
    this.#socket = null;
    // The caller has been told that the connection was lost, so these must not be sent later.
    this.#queued = [];
  }
}

function describeClose(closeReason: string, code: number): string {
  if (!closeReason) return t("The server closed the connection (code {code}). Connect again to continue.", { code });
  return toSentence(fromCore(closeReason));
}
