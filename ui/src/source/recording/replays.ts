/** A live cluster or a recording as a source that can show a replay from its history in between. It goes on unseen meanwhile. */
import { clone, create } from "@bufbuild/protobuf";
import { msg } from "../../i18n";
import type { Replay } from "../../pb/journalpb/v1/past_pb";
import { RecordingSchema, RecordingSegmentSchema, type Recording, type Reply } from "../../pb/sessionpb/v1/session_pb";
import { protocolVersion, type CommandInit, type KnownEvents, type Source } from "../source";
import { StateViewer, type Change } from "../stateViewer";
import { RecordingSource } from "./recording";

const hidden = msg("this is a replay of what the stores' journals know: they have no heartbeats, log entries or keys").text;

function recordingOf({ segment, wallMicros }: Replay): Recording {
  // Playback changes the events that it is given.
  const segments = segment ? [clone(RecordingSegmentSchema, segment)] : [];
  return create(RecordingSchema, { hello: { protocolVersion, live: { hidden } }, wallMicros, segments });
}

interface Shown {
  readonly source: Source;
  readonly viewer: StateViewer;
}

export class Replays implements Source {
  /** It has the state of what is shown. */
  readonly viewer = new StateViewer();
  readonly knownPosition = null;
  readonly #present: Shown;
  #shown: Shown;
  /** How often something else was shown. Each counts as another run. */
  #switches = 0;

  constructor(source: Source, viewer: StateViewer) {
    this.#present = this.#shown = { source, viewer };
    viewer.changed = (change) => this.#mirror(change);
  }

  /** Shows a replay, paused at its beginning. The page knows all of its events. */
  replay(replay: Replay): void {
    const viewer = new StateViewer();
    const source = new RecordingSource(recordingOf(replay), viewer, { positionChanged: () => {} });
    source.playback.isReplay = true;
    source.start();
    source.playback.handleCommand({ case: "seek", value: {} });
    source.playback.rewind();
    this.#show({ source, viewer });
  }

  endReplay(): void {
    if (this.#shown !== this.#present) this.#show(this.#present);
  }

  start(): void {
    this.#present.source.start();
  }

  restart(): void {
    this.#present.source.restart();
  }

  stop(): void {
    this.#shown.source.stop();
    this.#present.source.stop();
  }

  send(command: CommandInit): Promise<Reply | null> {
    return this.#shown.source.send(command);
  }

  get events(): KnownEvents | null {
    return this.#shown.source.events;
  }

  #show(next: Shown): void {
    this.#shown.viewer.changed = () => {};
    if (this.#shown !== this.#present) this.#shown.source.stop();
    this.#shown = next;
    this.#switches++;
    next.viewer.changed = (change) => this.#mirror(change);
    this.#mirror({ switched: true });
  }

  #mirror(change: Change): void {
    const { state, lastCondition } = this.#shown.viewer;
    this.viewer.state = { ...state, runs: this.#present.viewer.state.runs + this.#switches };
    this.viewer.lastCondition = lastCondition;
    this.viewer.changed(change);
  }
}
