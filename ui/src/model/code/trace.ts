/** What ran in one step of a run, as a tree of calls. wasm/code/probe and wasm/code/tracer measure it. */
import type { Line, Sources } from "./sources";

/** A step with the actions that follow it, as the tracer reports it. A position is an index into the words. */
export interface MeasuredStep {
  readonly words: Uint32Array;
  /** The step ran more than the tracer records. */
  readonly isCut: boolean;
  /** The step itself, and then each action. There are none if the run ends before the step. */
  readonly turns: readonly { readonly position: number; readonly micros: number }[];
  readonly events: readonly MeasuredEvent[];
  /** The positions at which messages were made. */
  readonly made: readonly number[];
}

export interface MeasuredEvent {
  readonly kind: string;
  readonly storeId: number;
  readonly position: number;
  /** A turn in which no line runs begins at the same position as the next, so that does not tell. */
  readonly turn: number;
  /** Of a message that is sent: the step that has made it, and its place in `made` there. */
  readonly origin?: { readonly step: number; readonly number: number };
}

/** The low bits of a word. */
const wordKinds = { statement: 0, enter: 1, leave: 2, store: 3, bug: 4 } as const;
const kindBits = 3;

export const statementWord = (statement: number): number => (statement << kindBits) | wordKinds.statement;
export const enterWord = (goFunction: number): number => (goFunction << kindBits) | wordKinds.enter;

export interface Call {
  readonly goFunction: number;
  readonly name: string;
  /** 0 if it belongs to no store. */
  readonly storeId: number;
  readonly turn: number;
  /** The statement that has made this call; null if that is not among the files. */
  readonly site: Spot | null;
  readonly children: Call[];
  /** In the order in which they began. */
  readonly statements: number[];
  /** The call of Step, Tick, Ready or the like that it is part of. The driver's own calls have none. */
  input: Call | null;
  /** It only reports to viewers, or reads for them. */
  readonly isForViewers: boolean;
  readonly start: number;
  end: number;
}

/** A statement in one call of its function; without one, the beginning of that call. */
export interface Spot {
  readonly call: Call;
  readonly statement?: number;
  /** When it ran, if that is known. */
  readonly position?: number;
}

/** The calls with which a driver makes a store work. Others only read it. */
const inputName =
  /^(Store\.(Step|Tick|Propose|Ready|Advance|Respond|Campaign|SetElectionTimeout|Report\w+)|Open|(ChangedRules|Outbox)\.[A-Z]\w*)$/;
/** Raft's trace functions are empty in this build. */
const viewersName =
  /^(peerObservation\.|discardLogger\.|snapshotSender\.report$|machine\.(state|peerState|openReadOnly)$|newMachine\.func$|trace[A-Z])/;

export class Trace {
  readonly step: number;
  readonly measured: MeasuredStep;
  /** In the order in which they began. */
  readonly calls: Call[] = [];
  /** Where the store has asked for a planted bug or a changed rule that the run has. */
  readonly bugs: Spot[] = [];
  /** The statement that was running at the positions of events and messages. */
  readonly #spots = new Map<number, Spot | null>();

  constructor(step: number, measured: MeasuredStep, { index }: Sources) {
    this.step = step;
    this.measured = measured;
    const wanted = new Set([...measured.made, ...measured.events.map(({ position }) => position)]);
    const stack: Call[] = [];
    // The body of a loop over an iterator runs while that is the innermost call, so the running call need not be the last one.
    let running: Call | undefined;
    const spot = (position: number): Spot | null => (running ? { call: running, statement: running.statements.at(-1), position } : null);
    let storeId = 0;
    measured.words.forEach((word, position) => {
      if (wanted.has(position)) this.#spots.set(position, spot(position));
      const value = word >>> kindBits;
      switch (word & ((1 << kindBits) - 1)) {
        case wordKinds.statement:
          running = stack.findLast(({ goFunction }) => goFunction === index.statements[value][0]);
          running?.statements.push(value);
          break;
        case wordKinds.enter:
          running = this.#addCall(value, index.functions[value].name, storeId, spot(position), position);
          stack.push(running);
          break;
        case wordKinds.leave: {
          const left = stack.pop()!;
          left.end = position;
          running = left.site?.call;
          break;
        }
        case wordKinds.store:
          storeId = value;
          break;
        case wordKinds.bug:
          if (running) this.bugs.push(spot(position)!);
      }
    });
  }

  #addCall(goFunction: number, name: string, storeId: number, site: Spot | null, start: number): Call {
    const parent = site?.call;
    const isForViewers = parent?.isForViewers === true || viewersName.test(name);
    const turn = this.turnAt(start);
    const call: Call = {
      goFunction,
      name,
      storeId,
      turn,
      site,
      children: [],
      statements: [],
      input: null,
      isForViewers,
      start,
      end: Infinity,
    };
    // A client's callback may send its next command to another store.
    const outer = parent?.storeId === storeId ? parent.input : null;
    call.input = outer ?? (inputName.test(name) ? call : null);
    parent?.children.push(call);
    this.calls.push(call);
    return call;
  }

  turnAt(position: number): number {
    return this.measured.turns.findLastIndex((turn) => turn.position <= position);
  }

  /** Takes the position of an event or of a message. What only reports the event is passed over. */
  spotAt(position: number): Spot | null {
    let spot = this.#spots.get(position) ?? null;
    while (spot?.call.isForViewers) spot = spot.call.site;
    return spot;
  }

  /** All that ran for a store in one turn. */
  callsIn(turn: number, storeId: number): Call[] {
    return this.calls.filter((call) => call.turn === turn && call.storeId === storeId);
  }
}

/** The calls that lead to one, from its input on, each at the statement that calls the next. */
export function pathTo(spot: Spot): Spot[] {
  const { site, input } = spot.call;
  return site && input !== spot.call ? [...pathTo(site), spot] : [spot];
}

export function lineOf({ call, statement }: Spot, { index }: Sources): Line {
  const { file, line } = index.functions[call.goFunction];
  return { file, line: statement === undefined ? line : index.statements[statement][1] };
}

/** A call, and those within it of the function literals that are written in its function. */
export function withLiterals(call: Call, { index }: Sources): Call[] {
  const own = index.functions[call.goFunction];
  const isLiteral = ({ goFunction }: Call): boolean => {
    const { file, line } = index.functions[goFunction];
    return goFunction !== call.goFunction && file === own.file && line >= own.line && line <= own.lastLine;
  };
  const within = ({ children }: Call): Call[] => children.flatMap((child) => [child, ...within(child)]);
  return [call, ...within(call).filter(isLiteral)];
}

/** The lines of a file that ran in some calls. */
export function linesRun(calls: readonly Call[], file: number, { index }: Sources): Set<number> {
  const lines = new Set<number>();
  for (const { goFunction, statements } of calls) {
    if (index.functions[goFunction].file !== file) continue;
    lines.add(index.functions[goFunction].line);
    for (const statement of statements) {
      const [, first, last] = index.statements[statement];
      for (let line = first; line <= last; line++) lines.add(line);
    }
  }
  return lines;
}
