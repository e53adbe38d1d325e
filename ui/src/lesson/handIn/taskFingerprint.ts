/** A short name for a task, under which attempts are saved and handed in. */
import { sha256 } from "@noble/hashes/sha2.js";
import type { Lesson, Scene, ScriptLine, Step, Task } from "../lesson";
import type { MarkdownLine } from "../markdown";
import { outcomeMicrosMax } from "../taskAttempt";

/** Crockford's base 32, which has no letters that look alike. */
const alphabet = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
/** With 60 bits, a student cannot search for an easier task that has the same fingerprint. */
const groups = 3;
const groupLength = 4;

const texts = (lines: readonly MarkdownLine[]): string[] => lines.map(({ text }) => text);

function describeScene({ repeats, settings, logs, script }: Scene): unknown {
  const repeated = repeats && [repeats.step, repeats.from, repeats.without];
  return [repeated, texts(settings), logs && texts(logs.lines), texts(script)];
}

/** Where one step ends and the next begins matters only if a line names a step. */
function describeSteps(steps: readonly Step[]): unknown {
  const described = steps.map(({ scene, script }) => [...(scene ? [describeScene(scene)] : []), ...texts(script)]);
  const goesBack = (script: readonly ScriptLine[] = []): boolean => script.some(({ kind }) => kind === "back");
  const namesSteps = steps.some(({ scene, script }) => scene?.repeats || goesBack(scene?.script) || goesBack(script));
  return namesSteps ? described : described.flat();
}

function describeTask(task: Task): unknown {
  const { only, without, commandsMax } = task.rules;
  const losses = task.failures.filter(({ isFinal }) => isFinal).map(({ condition }) => condition);
  return [task.check.text, only, without, commandsMax, losses, commandsMax && outcomeMicrosMax(task)];
}

/**
 * It covers all that decides whether an attempt solves the task, and no wording, so a teacher can
 * still correct a sentence. latest: the revision that the core plays. It counts unless the lesson names one.
 */
export function taskFingerprint({ steps, revision: named }: Lesson, step: number, latest: number): string {
  const revision = typeof named?.value === "number" ? named.value : latest;
  const played = describeSteps(steps.slice(0, step + 1));
  const described = JSON.stringify([revision, played, describeTask(steps[step].task!)]);
  const hash = sha256(new TextEncoder().encode(described));
  const letters = Array.from(hash, (byte) => alphabet[byte % alphabet.length]).join("");
  return Array.from({ length: groups }, (_, at) => letters.slice(at * groupLength, (at + 1) * groupLength)).join("-");
}

/** The same for a task and for its copy in the editor, which names a revision. */
export const taskKey = (lesson: Lesson, step: number): string => taskFingerprint({ ...lesson, revision: undefined }, step, 0);
