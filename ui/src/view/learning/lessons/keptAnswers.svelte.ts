/** Saves the reader's free text, and in homework their chosen answers and their name. */
import { SvelteMap } from "svelte/reactivity";
import { hashText } from "../../../lesson/hashText";
import { exercisesOf, titleOf, type Exercise } from "../../../lesson/homework/exercises";
import { matchExercises } from "../../../lesson/homework/matchExercises";
import { listAnswers, type Answer, type Answers } from "../../../lesson/homework/storedHomework";
import type { Lesson } from "../../../lesson/lesson";
import { parseLesson } from "../../../lesson/parseLesson";
import { copyId, Item } from "../../../source/work/work";

const nameKey = "";

const isSame = (a: readonly string[], b: readonly string[]): boolean => a.join("\n") === b.join("\n");
const replaces = (later: Answer, earlier: Answer): boolean => later.millis > earlier.millis && !isSame(later.texts, earlier.texts);

export class KeptAnswers {
  readonly exercises: readonly Exercise[];
  readonly title: string;
  readonly #lesson: Lesson;
  readonly #text: string;
  readonly #answers = new SvelteMap<string, Answer>();
  #item: Item<Answers> | null = null;
  /** The answers that have a later one in another entry, which comes from another tab or from a file. */
  #replaced = $state.raw<Answers["answers"]>([]);

  private constructor(lesson: Lesson, text: string) {
    this.#lesson = lesson;
    this.#text = lesson.isHomework ? text : "";
    this.exercises = exercisesOf(lesson);
    this.title = titleOf(lesson);
  }

  /** signal: the reader has left the lesson. */
  static async open(lesson: Lesson, text: string, signal: AbortSignal): Promise<KeptAnswers> {
    const kept = new KeptAnswers(lesson, text);
    await kept.load();
    addEventListener("focus", () => void kept.load(), { signal });
    return kept;
  }

  /** Takes over what any tab has saved. */
  async load(): Promise<void> {
    const stamp = this.#item?.entry?.stamp;
    const entries = (await listAnswers()).filter(({ value }) => value.title === this.title);
    const versions = entries.map(({ value }) => this.#carryOver(value));
    const all = versions.flat();
    for (const [key, answer] of all) if (answer.millis > this.#millisOf(key)) this.#answers.set(key, answer);
    const replaced = (this.#replaced = all.filter(([key, answer]) => all.some(([its, other]) => its === key && replaces(other, answer))));
    // An entry with a replaced answer is not written again, so that the reader can still go back to it.
    const newest = entries.find((_, at) => !versions[at].some((pair) => replaced.includes(pair)));
    const item = newest ? await Item.open<Answers>("answers", newest.id) : null;
    if (this.#item?.entry?.stamp === stamp) this.#item = item;
  }

  #millisOf(key: string): number {
    return this.#answers.get(key)?.millis ?? 0;
  }

  /** An entry's answers. If the entry is for another version, those to changed questions are also listed under this version's keys. */
  #carryOver({ text, answers }: Answers): Answers["answers"] {
    const others = text && this.#text && text !== this.#text ? exercisesOf(parseLesson(text)) : [];
    // Without an exercise in common, it is another homework.
    if (!others.some(({ key }) => this.exercises.some((own) => own.key === key))) return answers;
    const matched = matchExercises(this.exercises, others);
    const answerTo = (key: string): Answer | undefined => answers.find(([its]) => its === key)?.[1];
    const carried = this.exercises.flatMap(({ key, kind }, at) => {
      const other = others.find((each) => each.key === key) ?? matched[at];
      const answer = other && (other.key !== key || other.kind !== kind) && answerTo(other.key);
      // An answer that has only gone to the other wording and back keeps its time, and needs no check.
      const isNew = answer && (other.key === key || answer.millis > (answerTo(key)?.millis ?? 0));
      return isNew ? [[key, { ...answer, isCarriedOver: true }] as const] : [];
    });
    return [...answers.filter(([key]) => !carried.some(([its]) => its === key)), ...carried];
  }

  get name(): string {
    return this.textsOf(nameKey).join("");
  }

  set name(name: string) {
    this.#set(nameKey, [name]);
  }

  textsOf(key: string): readonly string[] {
    return this.#answers.get(key)?.texts ?? [];
  }

  /** The answer to the question of a step. */
  textsAt(step: number): readonly string[] {
    const key = this.#keyAt(step);
    const offered = this.#lesson.steps[step]?.question?.answers;
    // An answer that a newer version lacks is no longer chosen.
    return key ? this.textsOf(key).filter((chosen) => offered?.some(({ text }) => text === chosen) ?? chosen !== "") : [];
  }

  /** Reports whether a question, or an answer that was chosen, has changed since the reader answered it. */
  isOutdated({ key, step }: Exercise): boolean {
    const given = this.textsOf(key).filter(Boolean);
    return given.length > 0 && (this.#answers.get(key)!.isCarriedOver === true || given.length > this.textsAt(step).length);
  }

  /** The answers to a question that were replaced by a later one, from another tab or from a file. */
  earlierAnswers({ key }: Exercise): (readonly string[])[] {
    const all = this.#replaced.flatMap(([its, { texts }]) => (its === key && texts.some(Boolean) ? [texts] : []));
    return all.filter((texts, at) => ![this.textsOf(key), ...all.slice(0, at)].some((other) => isSame(other, texts)));
  }

  /** The indexes of the chosen answers. */
  chosenAt(step: number): number[] {
    const texts = this.textsAt(step);
    return this.#lesson.steps[step]?.question?.answers.flatMap(({ text }, index) => (texts.includes(text) ? index : [])) ?? [];
  }

  answer(step: number, texts: readonly string[]): void {
    const key = this.#keyAt(step);
    if (key) this.#set(key, texts);
  }

  /** Lists the homework under Learn, so that the student finds it again without its link. */
  remember(): void {
    if (this.#text && this.#item?.entry?.value.text !== this.#text) this.#save();
  }

  #keyAt(step: number): string | undefined {
    return this.exercises.find((exercise) => exercise.step === step && exercise.kind !== "task")?.key;
  }

  #set(key: string, texts: readonly string[]): void {
    this.#answers.set(key, { texts, millis: Math.max(Date.now(), this.#millisOf(key) + 1) });
    this.#save();
  }

  #save(): void {
    this.#item ??= new Item("answers", copyId(hashText(this.title)));
    const text = this.#text || (this.#item.entry?.value.text ?? "");
    void this.#item.save({ title: this.title, text, answers: [...this.#answers] }, { isChange: true });
  }
}
