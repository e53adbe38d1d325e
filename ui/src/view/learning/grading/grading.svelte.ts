/** A teacher's lesson with the hand-ins for it. They and the teacher's own points are saved; the verdicts are found again each time. */
import { SvelteMap, SvelteSet } from "svelte/reactivity";
import { t } from "../../../i18n";
import type { Judgement } from "../../../lesson/handIn/judgeHandIn";
import type { Received } from "../../../lesson/homework/findHandIns";
import { AnswerKey, decodeReceived, rowsOf, type Cell, type Decoded, type Row } from "../../../lesson/homework/gradebook";
import { countIdentical, gradesOf, type Findings, type Grade } from "../../../lesson/homework/grades";
import { judgeAll } from "../../../lesson/homework/judgeAll";
import { listGradings, receivedIn, withReceived, type GradingItem } from "../../../lesson/homework/storedHomework";
import { Item } from "../../../source/work/work";
import { notices } from "../../session/notices.svelte";

const copyVerdicts = (known: Findings["verdicts"] | [] = []): Map<string, Judgement | Error> => new Map(known);
const updateMillis = 400;

/** The latest one stays, so that its verdicts outlast a look at an attempt. */
let latest: Grading | null = null;

export class Grading implements Findings {
  readonly key: AnswerKey;
  /** It is replaced a few times a second. To draw the table again for each verdict would take longer than to find it. */
  verdicts = $state.raw<Findings["verdicts"]>(copyVerdicts());
  readonly marks: SvelteMap<string, number>;
  readonly confirmed: SvelteSet<string>;
  id = $state("");
  rows = $state.raw<readonly Row[]>([]);
  readonly identical = $derived.by(() => countIdentical(this.key, this.rows));
  /** How many files have been read of those that were dropped; null if none are being read. */
  filesRead = $state<number | null>(null);
  /** What the latest change has taken away. */
  removed = $state.raw<readonly Received[]>([]);
  /** Which control of the table has led elsewhere, so that it gets the focus again. */
  leftAt = "";

  readonly #item: GradingItem;
  #decoded: readonly { readonly received: Received; readonly decoded: Decoded }[] = [];
  #changing: Promise<unknown> = Promise.resolve();
  readonly #found = copyVerdicts();
  #judging = new AbortController();

  private constructor(item: GradingItem) {
    const { text, marks, confirmed } = item.entry!.value;
    this.#item = item;
    this.id = item.id;
    this.key = new AnswerKey(text);
    this.marks = new SvelteMap(marks);
    this.confirmed = new SvelteSet(confirmed);
    item.moved = () => {
      this.id = item.id;
      notices.inform(() => t("Another tab has changed this grading, so you continue in a copy. Both versions are kept."));
    };
  }

  /** Resolves with null if this browser has no such grading. */
  static async open(id: string): Promise<Grading | null> {
    const entry = (await listGradings()).find((stored) => stored.id === id);
    if (latest?.id === id && latest.#item.entry!.stamp === entry?.stamp) return latest;
    const item: GradingItem | null = entry ? await Item.open("grading", id) : null;
    if (!item) return null;
    if (latest) latest.#judging.abort();
    const grading = (latest = new Grading(item));
    await grading.#show(receivedIn(item));
    return grading;
  }

  gradesOf(row: Row): Grade[] {
    return gradesOf(this.key, row, this);
  }

  /** Resolves with how many of them are new. */
  add(received: readonly Received[]): Promise<number> {
    return this.#change((own) => withReceived(own, received));
  }

  remove(rows: readonly Row[]): void {
    const removed = rows.flatMap(({ received }) => received);
    void this.#change((own) => own.filter((each) => !removed.includes(each))).then(() => (this.removed = removed));
  }

  /** points: null takes the teacher's own points back. */
  mark(cell: Cell, points: number | null): void {
    if (points === null) this.marks.delete(cell.id);
    else this.marks.set(cell.id, points);
    if (points !== null && cell.asked) this.confirmed.add(cell.asked.confirmationId);
    this.#save();
  }

  /** Lets answers count although their question has changed. */
  confirm(cells: readonly Cell[]): void {
    for (const { asked } of cells) if (asked) this.confirmed.add(asked.confirmationId);
    this.#save();
  }

  #save(body?: readonly Received[]): void {
    void this.#item.save({ ...this.#item.entry!.value, marks: [...this.marks], confirmed: [...this.confirmed] }, { isChange: true, body });
  }

  #change(change: (own: readonly Received[]) => readonly Received[]): Promise<number> {
    const changed = this.#changing.then(async () => {
      const before = this.#decoded.map(({ received }) => received);
      const after = change(before);
      this.removed = [];
      this.#save(after);
      await this.#show(after);
      return after.length - before.length;
    });
    this.#changing = changed;
    return changed;
  }

  async #show(all: readonly Received[]): Promise<void> {
    const decoded = [];
    for (const received of all) {
      decoded.push(this.#decoded.find((known) => known.received === received) ?? { received, decoded: await decodeReceived(received) });
    }
    this.#decoded = decoded;
    this.rows = rowsOf(this.key, decoded);
    this.#judging.abort();
    this.#judging = new AbortController();
    const update = (): void => void (this.#found.size > this.verdicts.size && (this.verdicts = copyVerdicts(this.#found)));
    const timer = setInterval(update, updateMillis);
    const cells = this.rows.flatMap((row) => row.cells);
    void judgeAll(cells, this.#found, this.#judging.signal).then(() => (clearInterval(timer), update()));
  }
}

/** The grading that the page shows, and which of its cells: from 1, row by row; 0 for none. */
export const shownGrading = $state<{ grading: Grading | null; cell: number }>({ grading: null, cell: 0 });
