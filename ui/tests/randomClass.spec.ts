/**
 * Mixes a teacher's actions with reloads, restarts of the server and late students. After each
 * step, all pages must show what a model of the class says, and the same stores.
 */
import type { Page } from "@playwright/test";
import { Dice } from "../tools/testing/dice";
import { answers, ask, bar, button, downloadVotes, killServer, notices, openClass, setOption, voteOption, withTools } from "./classPages";
import { test, type Device, type Server } from "./devices";
import { drop, expect, Playground } from "./playground";

const firstSeed = Number(process.env.RAFTPLAY_SEED || 1);
const seedCount = Number(process.env.RAFTPLAY_SEEDS || 1);
const turnsPerSeed = 8;
const studentsMax = 3;
/** A candidate has four requests, and one of their voters may be down. */
const voteRequestsMax = 3;

const words = ["Alpha", "Beta", "Gamma"];
const stores = ["S1", "S2", "S3", "S4", "S5"];
const lesson = `# Ours

A lesson from a file.

\`\`\`scene
seed 68
until a store leads
\`\`\`

Look at the stores.

## Which two?

- [x] Alpha
  It is.
- [ ] Beta
  It is not.
- [x] Gamma
  It is.
`;

const options = {
  locked: "Keep everybody at what you show",
  closed: "Let nobody else join",
  ownNames: "Allow names of their own",
  asksAboutVotes: voteOption,
};
type Option = keyof typeof options;

interface Student {
  page: Page;
}

class Poll {
  readonly kind: "text" | "store" | "vote request" | "lesson";
  readonly names: readonly string[];
  readonly right: readonly string[];
  readonly several: boolean;
  readonly rounds = [new Map<Student, readonly string[]>()];
  isOpen = true;
  showsRight = false;

  constructor(kind: Poll["kind"], names: readonly string[], right: readonly string[], several: boolean) {
    this.kind = kind;
    this.names = names;
    this.right = right;
    this.several = several;
  }

  /** In each round. */
  get voters(): number[] {
    return this.rounds.map((round) => [...round.values()].filter((chosen) => chosen.length > 0).length);
  }

  /** In each round. */
  votesFor(name: string): number[] {
    return this.rounds.map((round) => [...round.values()].filter((chosen) => chosen.includes(name)).length);
  }

  revealed(byRound: number[]): number[] {
    return this.isOpen ? byRound.slice(0, -1) : byRound;
  }

  chosenBy(student: Student): readonly string[] {
    return this.rounds.at(-1)!.get(student) ?? [];
  }
}

/** What a page shows of one answer. */
interface AnswerView {
  readonly name: string;
  readonly votes: number[];
  /** Only where the page writes "n of total". */
  readonly totals: number[];
  readonly isChosen: boolean;
  readonly isRight: boolean;
  readonly isEnabled: boolean;
}

/** Runs in the page. */
function readAnswers(buttons: HTMLButtonElement[]): AnswerView[] {
  const views = buttons.map((button) => {
    const text = button.innerText;
    const [name] = /Alpha|Beta|Gamma|Yes|No|S\d/.exec(text) ?? [text];
    const numbers = (pattern: RegExp): number[] => (text.replace(name, "").match(pattern) ?? []).map(Number);
    return {
      name,
      votes: numbers(/(?<!of )\d/g),
      totals: numbers(/(?<=of )\d/g),
      isChosen: button.ariaPressed === "true",
      isRight: button.querySelector("[aria-label='Right answer']") !== null,
      isEnabled: !button.disabled,
    };
  });
  return views.sort((a, b) => a.name.localeCompare(b.name));
}

const storesOn = (page: Page): Promise<(string | null)[]> =>
  page.getByRole("button", { name: /^S\d on the stage/ }).evaluateAll((all) => all.map((one) => one.ariaLabel));

/** The real pages, and what they should show. Each action returns what it has done. */
class Class {
  readonly students: Student[] = [];
  readonly polls: Poll[] = [];
  readonly isOn = { locked: false, closed: false, ownNames: false, asksAboutVotes: false };
  poll: Poll | null = null;
  hasTimer = false;
  isInLesson = false;
  isS5Down = false;
  code = "";
  firstQuestion = 0;
  teacher!: Page;
  readonly dice: Dice;
  readonly server: Server;
  readonly device: Device;

  constructor(dice: Dice, server: Server, device: Device) {
    this.dice = dice;
    this.server = server;
    this.device = device;
  }

  get pages(): Page[] {
    return [this.teacher, ...this.students.map(({ page }) => page)];
  }

  count(kind: Poll["kind"]): number {
    return this.polls.filter((poll) => poll.kind === kind).length;
  }

  begin(poll: Poll): void {
    this.poll = poll;
    this.polls.push(poll);
  }

  async set(option: Option, isOn: boolean): Promise<void> {
    await setOption(this.teacher, options[option], isOn);
    this.isOn[option] = isOn;
  }

  async press(name: string): Promise<string> {
    await notices(this.teacher).getByRole("button", { name, exact: true }).click();
    return name;
  }
}

type Action = (c: Class) => Promise<string>;

const askOwn: Action = async (c) => {
  const kind = c.dice.pick(["text", "store"] as const);
  const names = kind === "text" ? words : stores;
  const right = names.filter(() => c.dice.below(3) === 0);
  const several = right.length > 1 || c.dice.below(2) === 0;
  await ask(c.teacher, { text: "Which?", lines: kind === "text" ? words : [], right, several });
  c.begin(new Poll(kind, names, right, several));
  return `ask for ${several ? "several" : "one"} of ${names.join()} (right: ${right.join()})`;
};

const askAboutVote: Action = async (c) => {
  if (c.count("vote request") === voteRequestsMax) return askOwn(c);
  await c.set("asksAboutVotes", true);
  // The other requests of this election stay in flight for later questions.
  if (c.count("vote request") === 0) await new Playground(c.teacher).order("timeout S2");
  c.begin(new Poll("vote request", ["No", "Yes"], [], false));
  return "ask about a vote request";
};

const openLesson: Action = async (c) => {
  if (c.count("lesson") > 0) return askOwn(c);
  await drop(c.teacher, [{ name: "ours.md", text: lesson }]);
  await button(c.teacher, "Show it to the class").click();
  c.isInLesson = true;
  c.begin(new Poll("lesson", words, ["Alpha", "Gamma"], true));
  return "open a lesson";
};

async function showRight(c: Class, poll: Poll): Promise<string> {
  poll.showsRight = true;
  if (poll.kind !== "lesson") return c.press("Show what is right");
  await button(c.teacher, "Show what is right").click();
  return "reveal the lesson's answer";
}

async function endQuestion(c: Class, { kind }: Poll): Promise<string> {
  c.poll = null;
  if (kind === "lesson") {
    await button(c.teacher, "Playground").click();
    c.isInLesson = false;
    return "leave the lesson";
  }
  if (kind !== "vote request") return c.press("End the question");
  await c.press("Answer as most have");
  await expect(c.teacher.getByText(/^S\d says (yes|no)/)).toBeVisible();
  await c.set("asksAboutVotes", false);
  return "answer as most have";
}

/** A class takes them in turn, so that even a short one has each kind. */
const questions = [askOwn, openLesson, askAboutVote];

/** Takes the question one step further, or asks one. */
const teach: Action = async (c) => {
  const { poll } = c;
  if (!poll) return questions[(c.firstQuestion + c.polls.length) % questions.length](c);
  if (poll.isOpen) {
    poll.isOpen = false;
    return c.press("Show the answers");
  }
  if (poll.rounds.length === 1 && !poll.showsRight && c.dice.below(3) === 0) {
    poll.rounds.push(new Map());
    poll.isOpen = true;
    return c.press("Vote again");
  }
  return poll.right.length > 0 && !poll.showsRight ? showRight(c, poll) : endQuestion(c, poll);
};

const changeRule: Action = async (c) => {
  const rule = c.dice.pick(["locked", "closed", "closed", "ownNames"] as const);
  await c.set(rule, !c.isOn[rule]);
  return `${rule}: ${c.isOn[rule]}`;
};

const changeTimer: Action = async (c) => {
  c.hasTimer = !c.hasTimer;
  await withTools(c.teacher, () => button(c.teacher, c.hasTimer ? "10 min" : "Stop").click());
  return `timer: ${c.hasTimer}`;
};

const changeRun: Action = async (c) => {
  if (c.isInLesson) return changeRule(c);
  c.isS5Down = !c.isS5Down;
  const command = c.isS5Down ? "crash S5" : "restart S5";
  await new Playground(c.teacher).order(command);
  return command;
};

async function vote(c: Class, student: Student): Promise<string> {
  const { poll } = c;
  if (!poll?.isOpen) return "no vote";
  const name = c.dice.pick(poll.names);
  await answers(student.page).filter({ hasText: name }).click();
  const before = poll.several ? poll.chosenBy(student) : [];
  const chosen = before.includes(name) ? before.filter((other) => other !== name) : [...before, name];
  poll.rounds.at(-1)!.set(student, chosen);
  return `student ${c.students.indexOf(student)} presses ${name}`;
}

const someoneVotes: Action = (c) => vote(c, c.dice.pick(c.students));

const joinLate: Action = async (c) => {
  if (c.students.length === studentsMax && !c.isOn.closed) return reloadStudent(c);
  const page = await c.device();
  await page.goto(`./#class=${c.code}`);
  if (!c.isOn.closed) {
    c.students.push({ page });
    return "a student joins";
  }
  await expect(page.getByRole("alert")).toContainText("Your teacher lets nobody else join");
  await page.close();
  return "a student is refused";
};

const reloadStudent: Action = async (c) => {
  await c.dice.pick(c.students).page.reload();
  return "a student reloads";
};

const reloadTeacher: Action = async (c) => {
  await c.teacher.reload();
  return "the teacher reloads";
};

const restart: Action = async (c) => {
  await killServer(c.server, c.pages);
  const voted = await someoneVotes(c);
  await c.server.start();
  await comparePages(c);
  if (c.poll?.isOpen) await compareTable(c);
  return `restart, and meanwhile ${voted}`;
};

/** Only what the teacher's browser has stored is left of the class, and one student's vote is in no page. */
const restartWithoutPages: Action = async (c) => {
  const absent = c.dice.pick(c.students);
  const browser = absent.page.context();
  await absent.page.close();
  const address = c.teacher.url();
  await c.teacher.goto("about:blank");
  await c.server.stop("SIGKILL");
  await c.server.start();
  await c.teacher.goto(address);
  await expect(bar(c.teacher)).toContainText(`Code ${c.code}`);
  absent.page = await browser.newPage();
  await absent.page.goto(`./#class=${c.code}`);
  return "restart while the teacher and a student are away";
};

const disturbances = [reloadTeacher, reloadTeacher, restart, restartWithoutPages, reloadStudent, joinLate, joinLate];

function expectedAnswers(poll: Poll | null, student?: Student): AnswerView[] {
  if (!poll) return [];
  const isLesson = poll.kind === "lesson";
  const hasTotals = isLesson || (student !== undefined && poll.kind !== "store");
  return poll.names.map((name) => ({
    name,
    votes: poll.revealed(poll.votesFor(name)),
    totals: hasTotals ? poll.revealed(poll.voters) : [],
    isChosen: student !== undefined && poll.chosenBy(student).includes(name),
    isRight: poll.showsRight && poll.right.includes(name),
    isEnabled: student ? poll.isOpen : isLesson && !poll.showsRight,
  }));
}

async function comparePages(c: Class): Promise<void> {
  const { teacher, poll } = c;
  await expect(bar(teacher)).toContainText(`${c.students.length} device`);
  for (const student of c.students) {
    const { page } = student;
    await expect(bar(page)).toContainText("Following your teacher");
    await expect(button(page, "Try it yourself")).toHaveCount(c.isOn.locked ? 0 : 1);
    await expect.poll(() => answers(page).evaluateAll(readAnswers)).toEqual(expectedAnswers(poll, student));
  }
  await expect.poll(() => answers(teacher).evaluateAll(readAnswers)).toEqual(expectedAnswers(poll));
  const answered = notices(teacher).getByRole("status").filter({ hasText: "answered" });
  await expect(answered).toHaveText(poll ? [new RegExp(`^${poll.voters.at(-1)} ha`)] : []);
  for (const page of c.pages) await expect(bar(page).getByRole("timer")).toHaveCount(c.hasTimer ? 1 : 0);
  await expect(async () => {
    const [shown, ...followed] = await Promise.all(c.pages.map(storesOn));
    expect(shown).toHaveLength(stores.length);
    expect(followed).toEqual(followed.map(() => shown));
  }).toPass({ intervals: [100], timeout: test.info().project.use.actionTimeout });
}

function compareOptions(c: Class): Promise<void> {
  return withTools(c.teacher, async (tools) => {
    for (const option of Object.keys(options) as Option[]) {
      if (option === "asksAboutVotes" && c.isInLesson) continue;
      await expect(tools.getByLabel(options[option])).toBeChecked({ checked: c.isOn[option] });
    }
  });
}

/** The columns from the answer to its verdict, which the model knows. */
async function compareTable(c: Class): Promise<void> {
  const twoRounds = (numbers: number[]): string => [numbers[0], numbers[1]].join();
  const expected = c.polls
    .filter(({ rounds }) => rounds.some((round) => round.size > 0))
    .flatMap((poll) =>
      poll.names.map((name) => {
        const verdict = poll.right.includes(name) ? "yes" : "no";
        return [name, twoRounds(poll.votesFor(name)), twoRounds(poll.voters), poll.showsRight ? verdict : ""].join();
      }),
    );
  const lastColumns = (row: string): string => row.split(",").slice(-7, -1).join();
  const download = async (): Promise<string[]> => (await downloadVotes(c.teacher)).map(lastColumns).sort();
  await expect.poll(download).toEqual(expected.sort());
}

for (let seed = firstSeed; seed < firstSeed + seedCount; seed++) {
  test(`all pages of a random class with seed ${seed} agree`, async ({ server, device }) => {
    const c = new Class(new Dice(seed * 7919), server, device);
    c.firstQuestion = seed;
    c.teacher = await device();
    await c.teacher.goto("./");
    await new Playground(c.teacher).pause();
    c.code = await openClass(c.teacher, { isRemembered: true });

    const done: string[] = [];
    const act = async (action: Action): Promise<void> => {
      done.push(await action(c));
      await comparePages(c);
    };
    try {
      await act(joinLate);
      for (let turn = 0; turn < turnsPerSeed; turn++) {
        await act(teach);
        for (let votes = c.poll?.isOpen ? 1 + c.dice.below(3) : 0; votes > 0; votes--) await act(someoneVotes);
        // No page shows whether a changed vote has arrived.
        if (c.poll?.isOpen) await compareTable(c);
        await act(c.dice.pick([changeRule, changeRule, changeTimer, changeRun]));
        await act(c.dice.pick(disturbances));
        await compareOptions(c);
      }
      await compareTable(c);
    } catch (error) {
      const repeat = `RAFTPLAY_SEED=${seed} RAFTPLAY_SEEDS=1 npm --prefix ui run e2e -- randomClass.spec.ts`;
      console.error(`repeat: ${repeat}\ndone so far:\n  ${done.join("\n  ")}`);
      throw error;
    }
  });
}
