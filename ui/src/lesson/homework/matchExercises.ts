/** Finds the exercises of one version of a lesson in another version, which the teacher or a student has changed. */
import type { Exercise } from "./exercises";

type Named = Pick<Exercise, "kind" | "key">;

const comparedLengthMax = 500;

const trigrams = new WeakMap<Named, Set<string>>();

/** All runs of three characters, so that it works without spaces between words. */
function trigramsOf(named: Named): Set<string> {
  const text = named.key.slice(0, comparedLengthMax).toLowerCase();
  if (!trigrams.has(named)) trigrams.set(named, new Set(Array.from({ length: text.length - 2 }, (_, at) => text.slice(at, at + 3))));
  return trigrams.get(named)!;
}

/** At least half of their wording is the same. */
function isReworded(a: Named, b: Named): boolean {
  const [ofA, ofB] = [trigramsOf(a), trigramsOf(b)];
  return 4 * [...ofA].filter((each) => ofB.has(each)).length >= ofA.size + ofB.size;
}

function matchOfKind<Other extends Named>(own: readonly Named[], others: readonly Other[]): Map<Named, Other> {
  const found = new Map<Named, Other>();
  const isFree = (other: Other): boolean => ![...found.values()].includes(other);
  /** Only pairs in which neither has another candidate count. */
  const pair = (fits: (exercise: Named, other: Other) => boolean): void => {
    const [left, free] = [own.filter((exercise) => !found.has(exercise)), others.filter(isFree)];
    for (const exercise of left) {
      const candidates = free.filter((other) => fits(exercise, other));
      if (candidates.length === 1 && left.filter((rival) => fits(rival, candidates[0])).length === 1) found.set(exercise, candidates[0]);
    }
  };
  pair((exercise, other) => exercise.key === other.key);
  pair(isReworded);
  if (own.length === others.length) pair((exercise, other) => own.indexOf(exercise) === others.indexOf(other));
  return found;
}

/** For each own exercise, the other of its kind that has its key, or else half of its wording, or else its place among as many. */
export function matchExercises<Other extends Named>(own: readonly Named[], others: readonly Other[]): (Other | undefined)[] {
  const ofKind = <Each extends Named>(all: readonly Each[], kind: Named["kind"]): Each[] => all.filter((each) => each.kind === kind);
  const kinds = [...new Set(own.map(({ kind }) => kind))];
  const found = new Map(kinds.flatMap((kind) => [...matchOfKind(ofKind(own, kind), ofKind(others, kind))]));
  return own.map((exercise) => found.get(exercise));
}
