/** A viewer that keeps what its source has sent, whether the page shows it or not. */
import { applyFrame, noSessionState, type SessionState } from "../model/history/sessionState";
import type { Cluster } from "../model/state";
import type { Frame } from "../pb/sessionpb/v1/session_pb";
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

  frame(frame: Frame, reset: boolean, at?: Cluster): SessionState {
    this.state = applyFrame(this.state, frame, reset, at);
    this.changed({ frame, reset });
    return this.state;
  }

  update(known: Partial<SessionState>): SessionState {
    this.state = { ...this.state, ...known };
    this.changed({});
    return this.state;
  }

  condition(condition: Condition): void {
    this.lastCondition = condition;
    this.changed({});
  }

  replayed(): void {
    this.changed({ replayed: true });
  }
}
