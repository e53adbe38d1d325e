/** Counts the claims that were checked, and keeps those that are not true. */
import { matchForms, type Form } from "./forms";

export class Findings {
  /** How often each form occurred, by subject. */
  readonly #counts = new Map<string, number>();
  readonly #failures = new Map<string, string[]>();
  readonly #place: (detail: string) => string;

  /** place: adds to a failure where it has happened, and how to repeat it. */
  constructor(place: (detail: string) => string) {
    this.#place = place;
  }

  note(form: string, holds: boolean, detail: () => string): void {
    this.#counts.set(form, (this.#counts.get(form) ?? 0) + 1);
    if (holds) return;
    const failures = this.#failures.get(form) ?? [];
    this.#failures.set(form, failures);
    failures.push(this.#place(detail()));
  }

  /** Finds the one form of each sentence, and compares its claim with the truth. */
  checkSentences<Context>(
    subject: string,
    what: string,
    sentences: readonly string[],
    forms: readonly Form<Context>[],
    context: Context,
  ): void {
    for (const sentence of sentences) {
      const found = matchForms(forms, sentence);
      if (found.length !== 1) {
        const problem =
          found.length === 0
            ? "has no known form: add one to ui/tools/claims"
            : `has several forms: ${found.map((f) => f.form.form).join(" | ")}`;
        this.note(`${subject}: sentences have one known form`, false, () => `"${sentence}" ${problem}`);
        continue;
      }
      const [{ form, args }] = found;
      const problem = form.check(args, context);
      this.note(`${subject}: ${form.form}`, problem === null, () => `${what}: "${sentences.join(" ")}", but ${problem}`);
    }
  }

  /** Prints what was checked. Returns whether every claim was true. */
  report(verbose: boolean, allForms: Readonly<Record<string, readonly { readonly form: string }[]>>): boolean {
    const never = Object.entries(allForms).flatMap(([subject, forms]) =>
      forms.map((f) => `${subject}: ${f.form}`).filter((form) => !this.#counts.has(form)),
    );
    if (verbose) {
      for (const [form, count] of [...this.#counts].sort()) console.log(String(count).padStart(9), form);
      for (const form of new Set(never)) console.log("    never", form);
    }
    for (const [form, failures] of this.#failures)
      console.log(`\nnot true, ${failures.length} times: ${form}\n  ${failures.slice(0, 5).join("\n  ")}`);
    const total = [...this.#counts.values()].reduce((sum, n) => sum + n, 0);
    const failed = [...this.#failures.values()].reduce((sum, f) => sum + f.length, 0);
    console.log(`\n${total} claims of ${this.#counts.size} forms checked, ${failed} are not true`);
    return failed === 0 && total > 0;
  }
}
