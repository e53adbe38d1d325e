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

export class KeptAnswers {
  readonly exercises: readonly Exercise[];
  readonly title: string;
  readonly #lesson: Lesson;
  readonly #text: string;
  readonly #answers = new SvelteMap<string, Answer>();
  #item: Item<Answers> | null = null;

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
    const entries = (await listAnswers()).filter(({ value }) => value.title === this.title);
    for (const [key, answer] of entries.flatMap(({ value }) => value.answers)) this.#keepLater(key, answer);
    for (const { value } of entries) if (value.text && this.#text && value.text !== this.#text) this.#carryOver(value.text);
    const item = entries.length > 0 && !this.#item ? await Item.open<Answers>("answers", entries[0].id) : null;
    this.#item ??= item;
  }

  #keepLater(key: string, answer: Answer): void {
    if (answer.millis > (this.#answers.get(key)?.millis ?? 0)) this.#answers.set(key, answer);
  }

  /** Takes over the answers to questions that another version has in other words. Without an exercise in common, it is another homework. */
  #carryOver(version: string): void {
    const others = exercisesOf(parseLesson(version));
    if (!others.some(({ key }) => this.exercises.some((own) => own.key === key))) return;
    for (const [at, other] of matchExercises(this.exercises, others).entries()) {
      const answer = other && this.#answers.get(other.key);
      if (answer) this.#keepLater(this.exercises[at].key, { ...answer, isCarriedOver: true });
    }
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
    this.#answers.set(key, { texts, millis: Math.max(Date.now(), (this.#answers.get(key)?.millis ?? 0) + 1) });
    this.#save();
  }

  #save(): void {
    this.#item ??= new Item("answers", copyId(hashText(this.title)));
    const text = this.#text || (this.#item.entry?.value.text ?? "");
    void this.#item.save({ title: this.title, text, answers: [...this.#answers] }, { isChange: true });
  }
}
