import { beforeAll, expect, test } from "vitest";
import { attemptAt, cluster, given, handInOf, homework, solutions, zipOf, type Student } from "../../../tools/testing/handIns";
import { encodeSolution } from "../handIn/solutionLink";
import { judgeHandIn } from "../handIn/judgeHandIn";
import { packText } from "../lessonLink";
import { parseLesson } from "../parseLesson";
import { findHandIns } from "./findHandIns";
import { AnswerKey, decodeReceived, rowsOf, type Row } from "./gradebook";
import { gradesCsv, gradesOf } from "./grades";

const site = "https://raft.example/";
const ada: Student = {
  name: "Ada",
  answers: [["Three"], ["Followers", "Candidates"], ["They overlap."]],
  scripts: [["crash S5\n1 s", solutions[0]], [solutions[1]], [solutions[2]]],
};

let link: string;
beforeAll(async () => {
  link = site + (await handInOf(given, ada));
});

async function grade(files: Record<string, string | Uint8Array<ArrayBuffer>>, lesson = homework) {
  const key = new AnswerKey(lesson);
  const received = await findHandIns(Object.entries(files).map(([name, content]) => new File([content], name)));
  const rows = rowsOf(key, await Promise.all(received.map(async (each) => ({ received: each, decoded: await decodeReceived(each) }))));
  const findings = { verdicts: new Map(), marks: new Map(), confirmed: new Set<string>() };
  for (const attempt of rows.flatMap(({ cells }) => cells.flatMap(({ attempts }) => attempts))) {
    if (!findings.verdicts.has(attempt.id)) findings.verdicts.set(attempt.id, await judgeHandIn(attempt, cluster));
  }
  const table = rows.map((row) => ({
    name: row.name,
    points: gradesOf(key, row, findings).map(({ points }) => points),
    notes: row.notes.map((note) => note()).join(" "),
  }));
  return { key, rows, findings, table };
}

const full = { name: "Ada", points: [1, 2, null, 4, 1, 0.5], notes: "" };

test("right answers and solved tasks get their points, and others none", async () => {
  const bo = await handInOf(given, { name: "Bo", answers: [["Two"], ["Followers"]], scripts: [["partition S1\n0.1 s"]] });
  expect((await grade({ "bo.txt": bo, "ada.txt": link })).table).toEqual([full, { name: "Bo", points: [0, 0, 0, 0, 0, 0], notes: "" }]);
});

test.each([
  ["an easier condition", "check two stores lead", "check S5 is down", 0, "crash S5"],
  ["a rule removed", "without timeout\n", "", 0, `timeout S2\n0.5 s\npartition S2\nuntil two stores lead`],
  ["more commands", "at most 3", "at most 9", 1, `get city\n${solutions[1]}`],
  ["another scene", "put city Kyoto", "put city Oslo", 2, "crash S1"],
  [
    "its commands in the lesson",
    "back to step 3\ncheck no store",
    "back to step 3\ncrash S2\ncrash S3\nget city\ncheck no store",
    1,
    "crash S4\n9 s",
  ],
])("a student whose lesson has %s gets no points for that task", async (_, before, after, task, script) => {
  const changed = given.replace(before, after);
  expect(changed).not.toBe(given);
  const scripts = [0, 1, 2].map((at) => (at === task ? [script] : []));
  const [row] = (await grade({ "eve.txt": await handInOf(changed, { name: "Eve", answers: [["Three"]], scripts }) })).table;
  expect(row).toEqual({ name: "Eve", points: [1, 0, 0, 0, 0, 0], notes: expect.stringContaining("another version") });
});

test("the teacher can correct the lesson after it was given out", async () => {
  const corrected = homework
    .replace("# Week 3", "# Week three")
    .replace("Who may vote?", "Who votes?")
    .replace("[x] Three", "[x] Three of them")
    .replace("4 points", "5 points");
  expect((await grade({ "ada.txt": link }, corrected)).table[0].points).toEqual([null, null, null, 5, 1, 0.5]);
});

const changesIn = ({ cells }: Row): Set<string> => new Set(cells.flatMap(({ asked }) => asked?.confirmationId ?? []));
const freeText = (question: string): string => `\n---\n\n## ${question}\n\n~~~\nfree text\n~~~\n`;

test("answers to a changed question wait for the teacher, who is offered their earlier points wherever the question has moved", async () => {
  const before = await grade({ "ada.txt": link });
  const pointsAfter = async (corrected: string): Promise<unknown> => {
    const { key, rows, findings } = await grade({ "ada.txt": link }, corrected);
    findings.marks.set(before.rows[0].cells[2].id, 1.5);
    const confirmed = gradesOf(key, rows[0], { ...findings, confirmed: changesIn(rows[0]) });
    return gradesOf(key, rows[0], findings).map(({ points }, at) => points ?? `${confirmed[at].points}?`);
  };
  expect(await pointsAfter(homework + freeText("New?"))).toEqual([1, 2, 1.5, 4, 1, 0.5, 0]);
  expect(await pointsAfter(homework.replace("enough?", "sufficient?") + freeText("New?"))).toEqual([1, 2, "1.5?", 4, 1, 0.5, 0]);
  expect(await pointsAfter(homework.replace("Why is a majority enough?", "What is in a snapshot?"))).toEqual([1, 2, "1.5?", 4, 1, 0.5]);
  const steps = homework
    .replace("Who may vote?", "Which roles take part?")
    .replace("Why is a majority enough?", "Explain quorums?")
    .split("\n---\n");
  const swapped = steps.with(2, steps[3]).with(3, steps[2]);
  expect(await pointsAfter(swapped.join("\n---\n"))).toEqual([1, "1.5?", "2?", 4, 1, 0.5]);
});

test("a confirmed answer follows a corrected right answer, and waits again after the next change to its question", async () => {
  const reworded = homework.replace("Who may vote?", "Who votes?");
  const confirmed = changesIn((await grade({ "ada.txt": link }, reworded)).rows[0]);
  const pointsWith = async (lesson: string): Promise<unknown> => {
    const { key, rows, findings } = await grade({ "ada.txt": link }, lesson);
    return gradesOf(key, rows[0], { ...findings, confirmed })[1].points;
  };
  expect(await pointsWith(reworded)).toBe(2);
  expect(await pointsWith(reworded.replace("[x] Candidates", "[ ] Candidates"))).toBe(0);
  expect(await pointsWith(reworded.replace("Who votes?", "Who never votes?"))).toBeNull();
});

test("saved work among the hand-ins gets a row that says so, whatever links it has", async () => {
  const work = JSON.stringify({ format: "raftplay work", version: 1, work: [{ kind: "grading", body: [{ link }] }] });
  const { table } = await grade({ "ada.txt": link, "work.json": work });
  expect(table).toEqual([full, { name: "", points: [], notes: expect.stringContaining("work.json is saved work") }]);
});

test("answers wait for the teacher if their question cannot be found, or is now worth less than their points", async () => {
  const added = homework.replace("Why is a majority enough?", "What makes three of five do?") + freeText("New?");
  const { rows, table } = await grade({ "ada.txt": link }, added);
  expect(table[0].points).toEqual([1, 2, null, 4, 1, 0.5, null]);
  expect(rows[0].cells[2].texts).toEqual(["Why is a majority enough? → They overlap."]);
  const { key, rows: same, findings } = await grade({ "ada.txt": link });
  findings.marks.set(same[0].cells[2].id, 3.5);
  expect(gradesOf(key, same[0], findings)[2]).toMatchObject({ state: "open", points: null });
});

test("each damaged, foreign and second hand-in in Moodle's zip file has a row", async () => {
  const folder = (name: string): string => `${name}_${name.length}_assignsubmission_file_`;
  const zip = await zipOf({
    [`${folder("Ada Lovelace")}/a.txt`]: link,
    [`${folder("Ada Lovelace")}/b.txt`]: await handInOf(given, { name: "ada ", madeMillis: 1_900_000_000_000 }),
    [`${folder("Cut Off")}/a.txt`]: link.slice(0, -30),
    [`${folder("Dé Photo")}/a.png`]: new Uint8Array(500).fill(1),
    [`${folder("Em Pty")}/a.txt`]: "",
    [`${folder("Fay")}/a.txt`]: await handInOf("# Week 4\n\nOther.\n\nText.\n\n## Who?\n\n- [ ] I", { name: "Fay" }),
    [`${folder("Gus Forger")}/a.txt`]: `#handin=${await packText('{"title":"Week 3","name":"Gus","questions":"x","tasks":[{}]}')}`,
    [`${folder("Hal")}/inner.zip`]: await zipOf({ "a.txt": await handInOf(given, { name: "Hal" }) }),
    [`${folder("Ida")}/inner.zip`]: (await zipOf({ "a.txt": link })).slice(0, 200),
    [`${folder("Jo")}/a.txt`]: "#handin=a ".repeat(100_000),
    "__MACOSX/._a.txt": "x",
  });
  expect((await grade({ "all.zip": zip })).table.map(({ name, notes }) => `${name}: ${notes}`)).toEqual([
    "Ada: Hand-in 1 of 2 with this name.",
    "ada: Hand-in 2 of 2 with this name.",
    expect.stringMatching(/^Cut Off: This link is cut off/),
    expect.stringMatching(/^Dé Photo: a.png is no text/),
    "Em Pty: a.txt has no hand-in.",
    "Fay: It is for another lesson, “Week 4”.",
    expect.stringMatching(/^Gus Forger: This link is cut off or damaged/),
    "Hal: ",
    expect.stringMatching(/^Ida: inner.zip is a damaged zip/),
    "Jo: a.txt has more than the limit of 100 links.",
  ]);
});

const utf16 = (text: string): Uint8Array<ArrayBuffer> => new Uint8Array(Buffer.from(`\ufeff${text}`, "utf16le"));

test.each<[string, (link: string) => string | Uint8Array<ArrayBuffer>]>([
  ["a sentence", (link) => `Here it is (${link}). Thanks`],
  ["a wrapped reply", (link) => `${link.replace(/.{1,70}/g, "> $&\r\n")}\r\nThanks\r\n`],
  ["a mail filter's address", (link) => `https://filter.example/?url=${encodeURIComponent(link)}&data=1`],
  ["UTF-16", (link) => utf16(`Name\tLink\r\nAda\t${link}\r\nBo\t\r\n`)],
  ["a text that has it twice", (link) => `${link}\n\n${link}\n`],
])("a link in %s is found once", async (_, save) => {
  expect((await grade({ "saved.txt": save(link) })).table).toEqual([full]);
});

const base64 = (text: string): string => Buffer.from(text).toString("base64").replace(/.{76}/g, "$&\r\n");

test.each<[string, (link: string) => string]>([
  ["quoted-printable", (link) => `Content-Transfer-Encoding: quoted-printable\n\n${link.replace("=", "=3D").replace(/.{75}/g, "$&=\n")}`],
  ["base64", (link) => `Content-Transfer-Encoding: base64\n\n${base64(link)}`],
  [
    "an attachment",
    (link) =>
      `Content-Type: multipart/mixed; boundary=b\n\n--b\n\nHello\n--b\nContent-Disposition: attachment; filename=a.txt\nContent-Transfer-Encoding: base64\n\n${base64(link)}\n--b--\n`,
  ],
])("a link in a saved mail is found in %s", async (_, save) => {
  expect((await grade({ "saved.eml": `From: ada@uni.example\n${save(link)}` })).table).toEqual([full]);
});

test("the links of single solutions share the row of their sender, and only the teacher's tasks judge them", async () => {
  const solutionOf = async (source: string, step: number, script: string): Promise<string> =>
    site + (await encodeSolution({ source, lesson: parseLesson(source), step, attempt: await attemptAt(source, step, script) }));
  const [first, second] = [await solutionOf(homework, 3, solutions[0]), await solutionOf(homework, 4, solutions[1])];
  const easier = await solutionOf(homework.replace("check two stores lead", "check S5 is down"), 3, "crash S5");
  const { table } = await grade({
    "links.csv": `Name,Task 1,Task 2\nAda,${first},${second}\n"Eve",${easier},\n`,
    "canvas.zip": await zipOf({ "bo_LATE_12_345_one.txt": first, "bo_LATE_12_346_two.txt": second }),
  });
  expect(table.map(({ name, points }) => [name, points.slice(3)])).toEqual([
    ["Ada", [4, 1, 0]],
    ["bo", [4, 1, 0]],
    ["Eve", [0, 0, 0]],
  ]);
});

test("the CSV file has the teacher's points, says what is open or identical, and keeps text as text", async () => {
  const mal = await handInOf(given, { name: "=1+1", answers: [[], [], ['@SUM(A1), "x"\nmore']], scripts: [[solutions[0]]] });
  const { key, rows, findings } = await grade({ "ada.txt": link, "mal.txt": mal });
  findings.marks.set(rows[1].cells[2].id, 2.5);
  const time = "2027-01-15T08:00:00.000Z";
  expect(gradesCsv(key, rows, findings).split("\r\n").slice(1)).toEqual([
    `'=1+1,,mal.txt,${time},0,0,,4,0,0,,Question 3 has no points yet. Task 1 is identical in 2 hand-ins.,,,"'@SUM(A1), ""x""\nmore"`,
    `Ada,,ada.txt,${time},1,2,2.5,4,1,0.5,11,Task 1 is identical in 2 hand-ins.,Three,Followers; Candidates,They overlap.`,
    "",
  ]);
});
