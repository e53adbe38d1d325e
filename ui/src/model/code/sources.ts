/** The source that the tab Code shows, with the numbers by which a trace names its parts. wasm/code/instrument/index.go writes it. */
import { firstIndexWhere } from "../collections/binarySearch";

export interface SourceFile {
  /** As in core/store/peer.go or raft/tracker/progress.go. */
  readonly name: string;
  readonly text: string;
  /** Pairs: the distance of a name from the previous one, and the number of its definition. */
  readonly references: readonly number[];
}

export interface GoFunction {
  /** As in Store.Step or stepLeader. A function literal has the name of the function around it, and .func. */
  readonly name: string;
  readonly file: number;
  readonly line: number;
  readonly lastLine: number;
}

/** The lines leave out the statements inside. */
export type Statement = readonly [goFunction: number, line: number, lastLine: number, column: number];

export interface SourceIndex {
  readonly raftVersion: string;
  readonly raftLicense: string;
  readonly files: readonly SourceFile[];
  readonly functions: readonly GoFunction[];
  readonly statements: readonly Statement[];
  readonly definitions: readonly (readonly [file: number, line: number])[];
}

export interface Line {
  readonly file: number;
  /** From 1. */
  readonly line: number;
}

/** A statement, or without one, the beginning of a function. */
export interface Probe {
  readonly goFunction: number;
  readonly statement?: number;
}

export interface Reference {
  readonly name: string;
  readonly definition: Line;
}

export interface Match extends Line {
  readonly text: string;
}

export class Sources {
  readonly index: SourceIndex;
  readonly #functionsByName = new Map<string, number[]>();
  readonly #offsets = new Map<number, number[]>();

  constructor(index: SourceIndex) {
    this.index = index;
    index.functions.forEach(({ name }, number) => this.#functionsByName.set(name, [...this.functionsNamed(name), number]));
  }

  /** The store and raft have a few names in common, such as raftLog.append. */
  functionsNamed(name: string): readonly number[] {
    return this.#functionsByName.get(name) ?? [];
  }

  isRafts(file: number): boolean {
    return this.index.files[file].name.startsWith("raft/");
  }

  /** The text after #code/ in the address of a line. */
  addressOf({ file, line }: Line): string {
    return `${this.index.files[file].name}:${line}`;
  }

  /** Takes a function's name, a file's name, or that with a line. A line past the end becomes the last one. */
  lineAt(address: string): Line | undefined {
    const [number] = this.functionsNamed(address.replace(/\(\)$/, ""));
    if (number !== undefined) return this.index.functions[number];
    const [, name, line = "1"] = /^(.*?)(?::(\d+))?$/s.exec(address)!;
    const file = this.index.files.findIndex((each) => each.name === name);
    if (file < 0) return undefined;
    return { file, line: Math.max(1, Math.min(Number(line), this.#lines(file).length)) };
  }

  /** The innermost statement that has a line. Of several that begin there, it is the first. */
  statementAt({ file, line }: Line): number | undefined {
    const { statements, functions } = this.index;
    const numbers = [...statements.keys()].filter((number) => {
      const [owner, first, last] = statements[number];
      return first <= line && line <= last && functions[owner].file === file;
    });
    return numbers.toSorted((a, b) => statements[b][1] - statements[a][1] || statements[a][3] - statements[b][3]).at(0);
  }

  /** What shows that a line has run. Comments, declarations and closing braces have nothing. */
  probeAt(at: Line): Probe | undefined {
    const statement = this.statementAt(at);
    if (statement !== undefined) return { goFunction: this.index.statements[statement][0], statement };
    const goFunction = this.index.functions.findIndex(({ file, line }) => file === at.file && line === at.line);
    return goFunction < 0 ? undefined : { goFunction };
  }

  /** The name at an offset, or just before it, if one of the files defines that. */
  referenceAt(file: number, offset: number): Reference | undefined {
    const { text, references } = this.index.files[file];
    const offsets = this.#offsetsIn(file);
    const at = firstIndexWhere(offsets, (start) => start > offset) - 1;
    if (at < 0) return undefined;
    const [name] = /^[\p{L}\d_]*/u.exec(text.slice(offsets[at], offsets[at] + 200))!;
    const [definedIn, line] = this.index.definitions[references[2 * at + 1]];
    return offset <= offsets[at] + name.length ? { name, definition: { file: definedIn, line } } : undefined;
  }

  /** Files and functions whose names have a text, and then lines that have it. Case does not matter. */
  search(wanted: string): Match[] {
    const { files, functions } = this.index;
    const has = (text: string): boolean => text.toLowerCase().includes(wanted.toLowerCase());
    const named = files.flatMap(({ name }, file) => (has(name) ? [{ file, line: 1, text: name }] : []));
    if (wanted === "") return named;
    const defined = functions.filter(({ name }) => has(name) && !name.endsWith(".func")).toSorted((a, b) => a.name.length - b.name.length);
    const lines = files.flatMap((_, file) =>
      this.#lines(file).flatMap((text, at) => (has(text) ? [{ file, line: at + 1, text: text.trim() }] : [])),
    );
    return [...defined.map(({ file, line, name }) => ({ file, line, text: name })), ...named, ...lines];
  }

  #lines(file: number): string[] {
    return this.index.files[file].text.trimEnd().split("\n");
  }

  #offsetsIn(file: number): number[] {
    let offsets = this.#offsets.get(file);
    if (!offsets) {
      let offset = 0;
      offsets = this.index.files[file].references.flatMap((distance, at) => (at % 2 === 0 ? [(offset += distance)] : []));
      this.#offsets.set(file, offsets);
    }
    return offsets;
  }
}
