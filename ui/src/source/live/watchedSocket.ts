/**
 * A websocket that closes when it has been silent for ten seconds, also in its handshake. A browser takes minutes to notice that the network
 * has stopped forwarding. The server's side is server/internal/classroom/socket.go.
 */
import { steadyTimeout } from "./steadyTimer";

/**
 * Silence is counted in checks and not read from a clock. So the time in which the page was frozen or the computer slept does not count, and
 * messages that have waited for the page can arrive first.
 */
const checkMillis = 1000;
const silentChecksMax = 10;
/** The close code of a connection that has broken. */
const broken = 1006;
const connecting = 0;

export interface SocketListener<Data> {
  opened(): void;
  received(data: Data): void;
  /** The last call. There is none after close(). */
  closed(code: number): void;
}

/** A server that speaks a subprotocol keeps sending by itself. Any other is asked for heartbeats, which are empty messages. */
export class WatchedSocket<Data extends string | ArrayBuffer> {
  readonly #socket: WebSocket;
  readonly #listener: SocketListener<Data>;
  #silentChecks = 0;
  #cancelCheck: () => void;

  /** Throws if the address is not valid. */
  constructor(url: string, listener: SocketListener<Data>, subprotocol?: string) {
    const address = new URL(url);
    if (!subprotocol) address.searchParams.set("heartbeat", "");
    const socket = (this.#socket = new WebSocket(address.href, subprotocol));
    this.#listener = listener;
    this.#cancelCheck = steadyTimeout(() => this.#check(), checkMillis);
    socket.binaryType = "arraybuffer";
    socket.onopen = () => {
      this.#silentChecks = 0;
      listener.opened();
    };
    socket.onmessage = ({ data }: MessageEvent<Data>) => {
      this.#silentChecks = 0;
      const isHeartbeat = !subprotocol && (typeof data === "string" ? data.length : data.byteLength) === 0;
      if (!isHeartbeat) listener.received(data);
    };
    socket.onclose = ({ code }) => this.drop(code);
  }

  get isOpen(): boolean {
    return this.#socket.readyState === WebSocket.OPEN;
  }

  get queuedBytes(): number {
    return this.#socket.bufferedAmount;
  }

  send(data: string | Uint8Array<ArrayBuffer>): void {
    this.#socket.send(data);
  }

  close(): void {
    this.#cancelCheck();
    this.#socket.onopen = this.#socket.onmessage = this.#socket.onclose = null;
    const close = (): void => this.#socket.close();
    if (this.#socket.readyState !== connecting || this.#silentChecks > 0) return close();
    // Browsers report an error in their console for a socket that is closed in its handshake.
    this.#socket.onopen = close;
    setTimeout(close, checkMillis);
  }

  /** Closes the socket as if its connection had broken. It does not wait for the server, which may never answer. */
  drop(code: number = broken): void {
    if (!this.#socket.onclose) return;
    this.close();
    this.#listener.closed(code);
  }

  #check(): void {
    if (++this.#silentChecks >= silentChecksMax) this.drop();
    else this.#cancelCheck = steadyTimeout(() => this.#check(), checkMillis);
  }
}
