/**
 * Snapshots of the Go program in this worker. It can be taken back to one of them whenever it is idle, that is, between two calls.
 * docs/decisions/time-travel.md says why a snapshot needs more than the memory.
 */

/** What snapshots need from Go's wasm_exec.js. */
export interface Go {
  readonly importObject: WebAssembly.Imports;
  run(instance: WebAssembly.Instance): Promise<void>;
  _resume(): void;
  mem: DataView;
  _values: unknown[];
  _ids: Map<unknown, number>;
  _goRefCounts: number[];
  _idPool: number[];
  readonly _scheduledTimeouts: Map<number, ReturnType<typeof setTimeout>>;
  _nextCallbackTimeoutID: number;
}

/** A running Go program. */
export interface Instance {
  readonly go: Go;
  readonly memory: WebAssembly.Memory;
  readonly globals: readonly WebAssembly.Global[];
  /** What Go got from JavaScript at its start and holds for good: constructors and the like, with the same numbers in every instance. */
  readonly ownValues: readonly unknown[];
}

/** A running instance of the core. */
export interface Program extends Instance {
  readonly handle: (request: Uint8Array) => Uint8Array;
  readonly checkHistory: (history: Uint8Array) => Uint8Array;
}

const pageWords = 1024;
const slabPages = 1024;
/** A program whose memory has grown by more than this through being taken back is replaced by a new instance. */
const growthBytesMax = 64 << 20;

/** wasm_exec.js: NaN, 0, null, true, false, globalThis and the Go object always have the first numbers. */
const fixedValues = 7;

interface Snapshot {
  readonly id: number;
  readonly branchId: number;
  readonly seq: number;
  /** The number of each page of the memory in the pool. */
  readonly pages: Uint32Array;
  readonly globals: readonly unknown[];
  readonly refCounts: readonly number[];
  readonly idPool: readonly number[];
  readonly timeouts: readonly number[];
  readonly nextTimeout: number;
}

/** A snapshot for another worker. */
export interface SnapshotCopy extends Omit<Snapshot, "pages"> {
  /** The size of the memory in pages, and the numbers of those that are not empty. */
  readonly pagesTotal: number;
  readonly pagesUsed: Uint32Array;
  /** The pages that are not empty, in whole slabs. */
  readonly words: Int32Array;
}

/** Pages of memory that several snapshots can share. Page 0 is empty. */
export class PagePool {
  readonly pagesMax: number;
  readonly #slabs: Int32Array[] = [];
  readonly #uses: number[] = [];
  readonly #free: number[] = [];

  constructor(bytesMax: number) {
    this.pagesMax = Math.floor(bytesMax / (pageWords * 4));
    this.add(new Int32Array(pageWords));
  }

  get bytes(): number {
    return this.#slabs.length * slabPages * pageWords * 4;
  }

  at(page: number): Int32Array {
    const from = (page % slabPages) * pageWords;
    return this.#slabs[Math.floor(page / slabPages)].subarray(from, from + pageWords);
  }

  /** Adds a page, or returns -1 if the pool is full. */
  add(words: Int32Array): number {
    const page = this.#free.pop() ?? this.#uses.length;
    if (page >= this.pagesMax) return -1;
    if (page === this.#slabs.length * slabPages) this.#slabs.push(new Int32Array(slabPages * pageWords));
    this.at(page).set(words);
    this.#uses[page] = 1;
    return page;
  }

  /** Adds pages in slabs, without copying them. Returns the number of the first one. */
  adopt(words: Int32Array, pages: number): number {
    const first = this.#slabs.length * slabPages;
    while (this.#uses.length < first) this.#free.push(this.#uses.push(0) - 1);
    for (let at = 0; at < words.length; at += slabPages * pageWords) this.#slabs.push(words.subarray(at, at + slabPages * pageWords));
    for (let i = 0; i < pages; i++) this.#uses.push(1);
    return first;
  }

  share(page: number): number {
    this.#uses[page]++;
    return page;
  }

  release(page: number): void {
    if (--this.#uses[page] === 0) this.#free.push(page);
  }
}

/** Phones have less memory. Browsers that do not say how much there is are mostly on computers. */
function defaultBytesMax(): number {
  const { deviceMemory = 8 } = navigator as { deviceMemory?: number };
  return Math.min(200, deviceMemory * 25) * 1_000_000;
}

export class Snapshots<Running extends Instance = Program> {
  readonly #start: () => Promise<Running>;
  readonly #pool: PagePool;
  #program: Running;
  /** In ascending order by branch, then by event. */
  #snapshots: Snapshot[] = [];
  /** The one that the memory is most similar to. */
  #latest: Snapshot | undefined;

  /** start: starts another instance of the same program. */
  constructor(program: Running, start: () => Promise<Running>, bytesMax = defaultBytesMax()) {
    this.#program = program;
    this.#start = start;
    this.#pool = new PagePool(bytesMax);
  }

  /** The memory that all snapshots take, and the program itself. */
  get bytes(): number {
    return this.#pool.bytes;
  }

  get memoryBytes(): number {
    return this.#program.memory.buffer.byteLength;
  }

  /** Saves the program as it is now. Returns the snapshots that were dropped for it, which may be this one. */
  save(id: number, branchId: number, seq: number): number[] {
    const { go, memory, globals, ownValues } = this.#program;
    go._values.forEach((value, i) => {
      if (typeof value === "function" && value !== ownValues[i]) throw new Error("Go holds a function that it did not have at its start");
    });
    const words = new Int32Array(memory.buffer);
    const pages = new Uint32Array(words.length / pageWords);
    const pageAt = (i: number): Int32Array => words.subarray(i * pageWords, (i + 1) * pageWords);
    // The others are not dropped for one that would not even fit alone.
    const { pagesMax } = this.#pool;
    if (pages.length >= pagesMax && pages.filter((_, i) => !isSame(this.#pool.at(0), pageAt(i))).length >= pagesMax) return [id];
    const dropped: number[] = [];
    for (let i = 0; i < pages.length; i++) {
      const page = pageAt(i);
      const known = [this.#latest?.pages[i] ?? 0, 0].find((p) => isSame(this.#pool.at(p), page));
      let added = known === undefined ? this.#pool.add(page) : this.#pool.share(known);
      while (added < 0) {
        const least = this.#leastUseful();
        if (!least) {
          pages.subarray(0, i).forEach((p) => this.#pool.release(p));
          return [...dropped, id];
        }
        this.#drop(least);
        dropped.push(least.id);
        added = this.#pool.add(page);
      }
      pages[i] = added;
    }
    this.#latest = {
      id,
      branchId,
      seq,
      pages,
      globals: globals.map((global) => global.value),
      refCounts: go._goRefCounts.slice(),
      idPool: go._idPool.slice(),
      timeouts: [...go._scheduledTimeouts.keys()],
      nextTimeout: go._nextCallbackTimeoutID,
    };
    this.#snapshots.push(this.#latest);
    this.#snapshots.sort((a, b) => a.branchId - b.branchId || a.seq - b.seq);
    return dropped;
  }

  copy(id: number): SnapshotCopy | null {
    const snapshot = this.#snapshots.find((s) => s.id === id);
    if (!snapshot) return null;
    const { pages, ...rest } = snapshot;
    const pagesUsed = Uint32Array.from([...pages.keys()].filter((i) => pages[i] !== 0));
    const words = new Int32Array(Math.ceil(pagesUsed.length / slabPages) * slabPages * pageWords);
    pagesUsed.forEach((i, at) => words.set(this.#pool.at(pages[i]), at * pageWords));
    return { ...rest, pagesTotal: pages.length, pagesUsed, words };
  }

  /** Adds a snapshot from another worker. */
  add({ pagesTotal, pagesUsed, words, ...rest }: SnapshotCopy): void {
    const pages = new Uint32Array(pagesTotal);
    const first = this.#pool.adopt(words, pagesUsed.length);
    pagesUsed.forEach((i, at) => (pages[i] = first + at));
    this.#latest = { ...rest, pages };
    this.#snapshots.push(this.#latest);
  }

  /** Drops all other snapshots. */
  keep(ids: readonly number[]): void {
    for (const snapshot of this.#snapshots) if (!ids.includes(snapshot.id)) this.#drop(snapshot);
  }

  #drop(snapshot: Snapshot): void {
    snapshot.pages.forEach((page) => this.#pool.release(page));
    this.#snapshots = this.#snapshots.filter((s) => s !== snapshot);
    if (this.#latest === snapshot) this.#latest = this.#snapshots.at(-1);
  }

  /** The one with the shortest way to it from the one before. */
  #leastUseful(): Snapshot | undefined {
    const distance = (at: number) => {
      const [before, snapshot] = [this.#snapshots[at - 1], this.#snapshots[at]];
      return before?.branchId === snapshot.branchId ? snapshot.seq - before.seq : snapshot.seq;
    };
    const all = this.#snapshots.map((_, i) => i);
    return this.#snapshots[all.reduce((least, i) => (distance(i) < distance(least) ? i : least), 0)];
  }

  /** Takes the program back. It may be another instance afterwards. */
  async load(id: number): Promise<Running> {
    const snapshot = this.#snapshots.find((s) => s.id === id);
    if (!snapshot) throw new Error(`there is no snapshot ${id}`);
    const bytes = snapshot.pages.length * pageWords * 4;
    // WebAssembly's memory never shrinks, and Go asks for more after it was taken back.
    if (this.#program.memory.buffer.byteLength > 2 * bytes + growthBytesMax) {
      stopTimeouts(this.#program.go);
      this.#program = await this.#start();
    }
    const { go, memory, globals, ownValues } = this.#program;
    if (memory.buffer.byteLength < bytes) memory.grow((bytes - memory.buffer.byteLength) / 65_536);
    const words = new Int32Array(memory.buffer);
    snapshot.pages.forEach((page, i) => words.set(this.#pool.at(page), i * pageWords));
    // Go takes new memory to be empty.
    words.fill(0, snapshot.pages.length * pageWords);
    go.mem = new DataView(memory.buffer);
    globals.forEach((global, i) => (global.value = snapshot.globals[i]));
    restoreValues(go, ownValues, snapshot);
    restoreTimeouts(go, snapshot);
    this.#latest = snapshot;
    return this.#program;
  }
}

function isSame(a: Int32Array, b: Int32Array): boolean {
  for (let i = 0; i < pageWords; i++) if (a[i] !== b[i]) return false;
  return true;
}

/** What Go held at its start has the same number again. Everything later only waited for Go's garbage collector. */
function restoreValues(go: Go, ownValues: readonly unknown[], { refCounts, idPool }: Snapshot): void {
  go._goRefCounts = refCounts.slice();
  go._idPool = idPool.slice();
  go._values = refCounts.map((count, i) => (i < fixedValues ? ownValues[i] : count > 0 ? (ownValues[i] ?? {}) : null));
  go._ids = new Map(go._values.flatMap((value, i) => (i === 0 || (value === null && i !== 2) ? [] : [[value, i]])));
}

function stopTimeouts(go: Go): void {
  for (const timeout of go._scheduledTimeouts.values()) clearTimeout(timeout);
  go._scheduledTimeouts.clear();
}

/** A timeout of the abandoned future would wake a Go that does not know it. */
function restoreTimeouts(go: Go, { timeouts, nextTimeout }: Snapshot): void {
  stopTimeouts(go);
  go._nextCallbackTimeoutID = Math.max(go._nextCallbackTimeoutID, nextTimeout);
  for (const id of timeouts) {
    const wake = () => {
      go._scheduledTimeouts.delete(id);
      go._resume();
    };
    go._scheduledTimeouts.set(id, setTimeout(wake));
  }
}
