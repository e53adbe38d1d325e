/** Chooses the revision on which a lesson plays. One that names none may have been written for any release. */
import { latestRevision, releasedVersions, revision02, revision03, revisionRefusal } from "../model/runs/revision";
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
  readonly fallback?: Fallback;
}

interface Fallback {
  /** The version on whose revision the lesson plays. */
  readonly version: string;
  /** The first thing that goes wrong on the latest revision, but not there. */
  readonly reason: Mistake;
}

export function withRevision(lesson: Lesson, value: NamedRevision["value"]): Lesson {
  return { ...lesson, revision: { line: 1, value } };
}

/** source: the text of the lesson's file. */
export function isBuiltIn(source: string): boolean {
  return COURSE_HASHES.includes(hashText(source));
}

/** The built-in lessons never fall back, so the page need not check them. */
export function pinIfBuiltIn(lesson: Lesson, source: string): Lesson {
  return isBuiltIn(source) ? withRevision(lesson, "latest") : lesson;
}

/** Why the core cannot play the revision that a lesson names; null if it can. */
export function refuseLesson({ revision }: Lesson, hello: Hello | null): Mistake | null {
  if (!revision || revision.value === "latest") return null;
  const sentence = revisionRefusal(revision.value, hello);
  return sentence ? { line: revision.line, sentence } : null;
}

/** The released revisions before the latest that can start all scenes of a lesson, newest first. */
function fallbackRevisions(lesson: Lesson, hello: Hello | null): number[] {
  // A scene that does not start ends the check with one mistake, which may be fewer than elsewhere.
  const hasGivenLogs = lesson.steps.some(({ scene }) => scene?.logs);
  const oldest = hasGivenLogs ? revision03 : revision02;
  return [...releasedVersions.keys()].slice(oldest, latestRevision(hello)).reverse();
}

/**
 * Like checkLesson, but a lesson that names no revision and fails on the latest one is also tried
 * on the released ones. It gets the newest revision with the fewest mistakes, so a mistake that it
 * has always had does not keep it from falling back.
 */
export async function checkWithFallback(lesson: Lesson, cluster: UnseenCluster, signal: AbortSignal): Promise<CheckedLesson> {
  const refusal = refuseLesson(lesson, cluster.state.hello);
  if (refusal) return { lesson, mistakes: [refusal] };
  const onLatest = await checkLesson(lesson, cluster, signal);
  let best: CheckedLesson = { lesson, mistakes: onLatest };
  if (lesson.revision) return best;

  for (const revision of fallbackRevisions(lesson, cluster.state.hello)) {
    const failsInPlay = best.mistakes.length > lesson.mistakes.length;
    if (!failsInPlay || signal.aborted) break;
    const older = withRevision(lesson, revision);
    const mistakes = await checkLesson(older, cluster, signal);
    if (signal.aborted || mistakes.length >= best.mistakes.length) continue;
    const isGone = ({ line }: Mistake): boolean => !mistakes.some((other) => other.line === line);
    const reason = onLatest.find(isGone) ?? onLatest[0];
    best = { lesson: older, mistakes, fallback: { version: releasedVersions[revision], reason } };
  }
  return best;
}
