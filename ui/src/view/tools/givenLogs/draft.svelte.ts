/** The logs in the editor, and the answers about them. The text stays while the dialog is closed, and after a reload. */
import { t } from "../../../i18n";
import { joinSentences } from "../../../model/words/format";
import type { Analysis, Problem, Server } from "../../../model/givenLogs/analysis";
import { writeLogs } from "../../../model/givenLogs/logText";
import { analyzeInBackground, makeExercise } from "../../../source/givenLogs/backgroundAnalyzer";
import { loadAdvice } from "../../../source/staticSite";
import { tabStorage } from "../../../source/storage";

const storageKey = "raftplay-given-logs";

class Draft {
  text = $state(tabStorage.get(storageKey));
  /** Those of the last text that could be read, or of a click whose answers are still to come. */
  servers = $state.raw<readonly Server[]>([]);
  /** Of the last text that was answered. At most one of the two is set. */
  analysis = $state.raw<Analysis | null>(null);
  problem = $state.raw<Problem | null>(null);
  hasFailed = $state(false);
  /** The answers wait for a guess. */
  hidesAnswers = $state(false);

  /** The texts that buttons and clicks have replaced since the user last typed, the latest last. */
  replaced = $state.raw<readonly string[]>([]);

  #answered: string | null = null;
  #answering: Promise<void> | null = null;

  get failure(): string {
    return this.hasFailed ? joinSentences([t("The answers could not be loaded. Your logs are kept."), loadAdvice()]) : "";
  }

  type(text: string): void {
    this.replaced = [];
    this.#setText(text);
  }

  replace(text: string): void {
    if (this.text.trim() !== "" && text !== this.text) this.replaced = [...this.replaced, this.text];
    this.#setText(text);
  }

  undo(): void {
    const before = this.replaced.at(-1);
    this.replaced = this.replaced.slice(0, -1);
    if (before !== undefined) this.#setText(before);
  }

  setServers(servers: readonly Server[]): void {
    this.servers = servers;
    this.replace(writeLogs(servers));
  }

  #setText(text: string): void {
    this.text = text;
    tabStorage.set(storageKey, text);
    void this.answer();
  }

  async newExercise(): Promise<void> {
    try {
      const servers = await makeExercise(crypto.getRandomValues(new Uint32Array(1))[0] >>> 1);
      this.hidesAnswers = true;
      this.setServers(servers);
    } catch {
      this.hasFailed = true;
    }
  }

  /** Resolves when the answers are about the current text, or have failed. What is typed during a search is answered together. */
  answer(): Promise<void> {
    this.#answering ??= this.#catchUp().finally(() => (this.#answering = null));
    return this.#answering;
  }

  async #catchUp(): Promise<void> {
    try {
      while (this.#answered !== this.text) {
        const { text } = this;
        const reading = await analyzeInBackground(text);
        if (text !== this.text) continue;
        this.#answered = text;
        const isEmpty = text.trim() === "";
        // No reading of an ambiguous text is answered before the user has chosen it.
        this.problem = isEmpty ? null : (reading.problem ?? null);
        this.analysis = reading.problem ? null : reading;
        if (this.analysis || isEmpty) this.servers = this.analysis?.servers ?? [];
      }
      this.hasFailed = false;
    } catch {
      this.analysis = this.problem = this.#answered = null;
      this.hasFailed = true;
    }
  }
}

export const draft = new Draft();
