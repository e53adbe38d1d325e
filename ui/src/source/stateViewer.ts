/** A viewer that keeps what its source has sent, whether the page shows it or not. */
import { create } from "@bufbuild/protobuf";
import { applyFrame, noSessionState, type SessionState } from "../model/eventLog/sessionState";
import type { Cluster } from "../model/state/state";
import { FrameSchema, type Frame } from "../pb/sessionpb/v1/session_pb";
import type { Condition, Viewer } from "./source";

export interface Change {
  readonly frame?: Frame;
  readonly reset?: boolean;
  readonly replayed?: boolean;
  /** The state is that of another run, which has begun earlier. */
  readonly switched?: boolean;
}

export class StateViewer implements Viewer {
  state = noSessionState;
  lastCondition: Condition = { kind: "loading" };
  changed: (change: Change) => void = () => {};
  #held: SessionState | null = null;
  readonly #afterFrame: () => void;

  /** afterFrame is called whoever listens to `changed`. */
  constructor(afterFrame = (): void => {}) {
    this.#afterFrame = afterFrame;
  }

  /** What the page may show: `state`, unless the picture is held. */
  get shown(): SessionState {
    return this.#held ?? this.state;
  }

  /** Keeps the picture as it is while frames go on arriving, or lets it jump to the newest state. */
  holdPicture(isHeld: boolean): void {
    if (isHeld === (this.#held !== null)) return;
    const { status } = this.state;
    // A picture that stands still does not offer to pause.
    this.#held = isHeld ? { ...this.state, status: status && { ...status, playing: false, fastForward: false } } : null;
    if (!isHeld) this.changed({ frame: create(FrameSchema), reset: true });
  }

  frame(frame: Frame, reset: boolean, at?: Cluster): SessionState {
    this.state = applyFrame(this.state, frame, reset, at);
    this.changed({ frame, reset });
    this.#afterFrame();
    return this.state;
  }

  update(known: Partial<SessionState>): SessionState {
    this.state = { ...this.state, ...known };
    this.changed({});
    return this.state;
  }

  condition(condition: Condition): void {
    this.lastCondition = condition;
    // What was to end the hold may never happen.
    if (condition.kind === "failed") this.#held = null;
    this.changed({});
  }

  replayed(): void {
    this.changed({ replayed: true });
  }
}
