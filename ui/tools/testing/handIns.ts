/** A homework, and hand-ins for it that are played on the real core. For tests and benchmarks. */
import { Uint8ArrayReader, Uint8ArrayWriter, ZipWriter } from "@zip.js/zip.js";
import type { Attempt } from "../../src/lesson/attempt";
import { exercisesOf, titleOf } from "../../src/lesson/homework/exercises";
import { encodeHomework } from "../../src/lesson/homework/homeworkLink";
import { studentVersion } from "../../src/lesson/homework/studentVersion";
import { LessonPlayer } from "../../src/lesson/lessonPlayer";
import { parseLesson } from "../../src/lesson/parseLesson";
import { parseScriptLine } from "../../src/lesson/script";
import { exportRun } from "../lessons/playedRuns";
import { WasmCluster } from "../lessons/wasmCluster";

/** Each ~~~ block is a fence, too. All that students must not see has the word SECRET, or is a command of a solution. */
export const homework = `---
answers: SECRET
---

# Week 3

Elections and logs.

~~~scene
seed 68
until S1 leads
put city Kyoto
0.5 s
~~~

S1 leads. <!-- SECRET -->

## How many stores are a majority?

- [x] Three
  SECRET feedback
- [ ] Two
- [ ] Five

---

## Who may vote?

- [x] Followers
- [x] Candidates
- [ ] Clients

~~~
2 points
~~~

---

## Why is a majority enough?

~~~
free text
3 points
~~~

**For teachers:** Any two overlap. SECRET

---

Make two stores lead.

> Think of the network.

> Try \`partition\`.

~~~
check two stores lead
without timeout
offer heal
type partition S1
button SECRET
4 points
~~~

~~~solution
partition S1
until two stores lead
~~~

~~~wrong
crash S5
5 s
~~~

---

Stop all writes with few commands.

~~~
back to step 3
check no store leads for 5 s
at most 3 commands
~~~

~~~solution
crash S2
crash S3
crash S4
until no store leads for 5 s
~~~

---

Get a new leader, and let it write.

~~~
back to step 3
check S1 is down and city = Oslo
0.5 points
~~~

~~~solution
crash S1
until another store leads
put city Oslo
until city = Oslo
~~~
`;

/** What its students get. */
export const given = studentVersion(homework).text;

export const solutions = [
  "partition S1\nuntil two stores lead",
  "crash S2\ncrash S3\ncrash S4\nuntil no store leads for 5 s",
  "crash S1\nuntil another store leads\nput city Oslo\nuntil city = Oslo",
];

export interface Student {
  readonly name: string;
  /** For each question, the chosen answers or the free text. */
  readonly answers?: readonly (readonly string[])[];
  /** For each task, the lines of each attempt. */
  readonly scripts?: readonly (readonly string[])[];
  readonly madeMillis?: number;
  /** Each attempt claims to go on for so many more steps. */
  readonly extraSteps?: bigint;
}

const startCluster = (): Promise<WasmCluster> => WasmCluster.start(new URL("../../build/", import.meta.url));
export const cluster = await startCluster();

/** Each task keeps its player, so that a class of hundreds does not play the lesson again for each attempt. */
const players = new Map<string, { readonly player: LessonPlayer; readonly core: WasmCluster }>();
// One after the other, because a core announces itself in a global variable.
const cores = [await startCluster(), await startCluster(), await startCluster()];

export async function attemptAt(text: string, step: number, script: string): Promise<Attempt> {
  const core = cores[step % cores.length];
  let player = players.get(`${step} ${text}`)?.player;
  if (!player) {
    for (const [key, known] of players) if (known.core === core) players.delete(key);
    const own = (player = new LessonPlayer(parseLesson(text), core, () => {}, { instantly: true }));
    players.set(`${step} ${text}`, { player, core });
    core.onWatchMet = (met) => own.watchMet(met);
    await player.start(step);
  }
  await player.attempt(script.split("\n").map((line) => parseScriptLine({ line: 1, text: line })));
  return { run: await exportRun(core), start: player.taskStart! };
}

/** Resolves with the hash of its address. text: the lesson as the student has it. */
export async function handInOf(text: string, student: Student): Promise<string> {
  const { name, answers = [], scripts = [], madeMillis = 1_800_000_000_000, extraSteps = 0n } = student;
  const lesson = parseLesson(text);
  const exercises = exercisesOf(lesson);
  const questions = exercises.flatMap(({ kind, key, number }) => (kind === "task" ? [] : { key, kind, texts: answers[number - 1] ?? [] }));
  const tasks = [];
  for (const { key, step, number } of exercises.filter(({ kind }) => kind === "task")) {
    const attempts = [];
    for (const script of scripts[number - 1] ?? []) attempts.push(await attemptAt(text, step, script));
    for (const { run } of attempts) Object.assign(run, { steps: run.steps + extraSteps, nowMicros: run.nowMicros + 100n * extraSteps });
    tasks.push({ key, attempts });
  }
  return encodeHomework({ title: titleOf(lesson), name, madeMillis, questions, tasks });
}

export async function zipOf(files: Readonly<Record<string, string | Uint8Array>>): Promise<Uint8Array<ArrayBuffer>> {
  const zip = new ZipWriter(new Uint8ArrayWriter(), { useWebWorkers: false });
  for (const [name, content] of Object.entries(files)) {
    await zip.add(name, new Uint8ArrayReader(typeof content === "string" ? new TextEncoder().encode(content) : content));
  }
  return zip.close();
}
