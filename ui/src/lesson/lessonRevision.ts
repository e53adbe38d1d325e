/** Chooses the revision on which a lesson plays. One that names none may have been written for version 0.2, which had no other. */
import { revision02, revisionRefusal } from "../model/revision";
import type { Hello } from "../pb/sessionpb/v1/session_pb";
import { checkLesson, type UnseenCluster } from "./checkLesson";
import { hashText } from "./hashText";
import type { Lesson, Mistake, NamedRevision } from "./lesson";

/** See vite.config.ts. */
declare const COURSE_HASHES: readonly string[];

export interface CheckedLesson {
  /** As it is to be played. */
  readonly lesson: Lesson;
  readonly mistakes: readonly Mistake[];
  /** If it has fallen back to 0.2: the first thing that goes wrong only on the latest revision. */
  readonly fallbackReason?: Mistake;
}

export function withRevision(lesson: Lesson, value: NamedRevision["value"]): Lesson {
  return { ...lesson, revision: { line: 1, value } };
}

/** The built-in lessons never fall back, so the page need not check them. source: the text of the lesson's file. */
export function pinIfBuiltIn(lesson: Lesson, source: string): Lesson {
  return COURSE_HASHES.includes(hashText(source)) ? withRevision(lesson, "latest") : lesson;
}

/** Why the core cannot play the revision that a lesson names; null if it can. */
export function refuseLesson({ revision }: Lesson, hello: Hello | null): Mistake | null {
  if (!revision || revision.value === "latest") return null;
  const sentence = revisionRefusal(revision.value, hello);
  return sentence ? { line: revision.line, sentence } : null;
}

/** Like checkLesson, but a lesson that names no revision and fails on the latest one is also tried on 0.2. */
export async function checkWithFallback(lesson: Lesson, cluster: UnseenCluster, signal: AbortSignal): Promise<CheckedLesson> {
  const refusal = refuseLesson(lesson, cluster.state.hello);
  if (refusal) return { lesson, mistakes: [refusal] };
  const mistakes = await checkLesson(lesson, cluster, signal);
  const failsInPlay = mistakes.length > lesson.mistakes.length;
  if (lesson.revision || !failsInPlay || signal.aborted) return { lesson, mistakes };

  const older = withRevision(lesson, revision02);
  const remaining = await checkLesson(older, cluster, signal);
  // A mistake that the lesson has always had does not keep it from falling back.
  if (signal.aborted || remaining.length >= mistakes.length) return { lesson, mistakes };
  const fallbackReason = mistakes.find(({ line }) => !remaining.some((other) => other.line === line)) ?? mistakes[0];
  return { lesson: older, mistakes: remaining, fallbackReason };
}
