/** A class's votes stay whole: in a large lecture, in a file, and from an earlier release. */
import type { Page } from "@playwright/test";
import { load, type ClassRecord } from "./baseline/baseline";
import { writeStorage } from "./baseline/storage";
import { answers, ask, bar, button, downloadVotes, downloadWith, killServer, notices, openClass, withTools } from "./classPages";
import { test } from "./devices";
import { expect, Playground } from "./playground";

/** Returns a function that gets the table of the server, with the secret that the teacher's page is told. */
function serversTable(teacher: Page): (code: string) => Promise<string> {
  let secret = "";
  teacher.on("websocket", (socket) =>
    socket.on("framereceived", ({ payload }) => (secret ||= /"secret":"(\w+)"/.exec(String(payload))?.[1] ?? "")),
  );
  return (code) =>
    teacher.evaluate(
      async ([code, secret]) => {
        const response = await fetch(`./api/classroom/votes/${code}`, { headers: { Authorization: `Bearer ${secret}` } });
        return new TextDecoder("utf-8", { ignoreBOM: true }).decode(await response.arrayBuffer());
      },
      [code, secret],
    );
}

const pagesTable = (teacher: Page): Promise<string> => withTools(teacher, () => downloadWith(button(teacher, "Download the votes")));

test("the page and the server make the same table of votes", async ({ device }) => {
  const teacher = await device();
  const ofServer = serversTable(teacher);
  await teacher.goto("./#learn/06-missed-write/2");
  const code = await openClass(teacher);
  const student = await device();
  await student.goto(`./#class=${code}`);
  const vote = async (choice = answers(student).first()): Promise<void> => {
    await choice.click();
    await expect(notices(teacher)).toContainText("1 has answered");
  };
  await vote();
  const own = student.getByRole("region", { name: "Question", exact: true });
  await ask(teacher, { text: '=1+1, or "two"?', lines: ["＋1", "-1", "是"], right: ["-1", "是"] });
  await vote(own.getByRole("button", { name: "是" }));
  await button(teacher, "Show the answers").click();
  await button(teacher, "Vote again").click();
  await expect(notices(teacher)).toContainText("0 have answered");
  await vote(own.getByRole("button", { name: "-1" }));
  expect(await pagesTable(teacher)).toBe(await ofServer(code));
  await button(teacher, "Show the answers").click();
  await notices(teacher).getByRole("button", { name: "Show what is right" }).click();
  await button(teacher, "End the question").click();
  await ask(teacher, { text: "Who leads?" });
  await vote(own.getByRole("button", { name: "S2" }));
  expect(await pagesTable(teacher)).toBe(await ofServer(code));
});

test("a lecture with 30,000 votes has them all in a new tab, after a restart", async ({ device, server }) => {
  const [questions, devices] = [30, 1000];
  const teacher = await device();
  // The room gets the votes as if another tab had collected them, and this page only from the room.
  const roomCopy = Array.from({ length: questions }, (_, n) => {
    const question = { id: `q${n}`, answers: 2, open: true, results: [], voters: [] };
    const ballots = Array.from({ length: devices }, (_, d) => [`0 ${String(d).padStart(32, "0")}`, "2 1799166298516291762"] as const);
    return { name: `${n}`, entries: { poll: JSON.stringify({ question, asked: n + 1, changed: n + 1 }), ...Object.fromEntries(ballots) } };
  });
  const secretFrame = teacher
    .waitForEvent("websocket")
    .then((socket) => socket.waitForEvent("framereceived", ({ payload }) => payload.includes('"secret"')));
  await new Playground(teacher).open();
  const code = await openClass(teacher, { isRemembered: true });
  const { secret } = JSON.parse(String((await secretFrame).payload)) as { secret: string };
  const socket = new WebSocket(`ws://127.0.0.1:${server.port}/api/classroom`);
  await new Promise((resolve) => (socket.onopen = resolve));
  socket.send(JSON.stringify({ open: { code, secret, keepsCopy: true } }));
  await new Promise((resolve) => (socket.onmessage = resolve));
  for (const section of roomCopy) socket.send(JSON.stringify({ copy: [section], copyContinues: section !== roomCopy.at(-1) }));
  const rows = roomCopy.flatMap((_, n) => [`${n + 1},,q${n},Answer 1,0,,1000,,,`, `${n + 1},,q${n},Answer 2,1000,,1000,,,`]);
  await expect.poll(() => downloadVotes(teacher)).toEqual(rows);
  socket.close();

  await killServer(server, [teacher]);
  await teacher.goto("about:blank");
  await server.start();
  const again = await teacher.context().newPage();
  const ofNewServer = serversTable(again);
  await again.goto("./");
  await button(again, "Classroom").click();
  await button(again, `Continue your class ${code}`).click();
  await expect(bar(again)).toContainText(`Code ${code}`);
  expect(await downloadVotes(again)).toEqual(rows);
  await expect.poll(() => ofNewServer(code)).toBe(await pagesTable(again));
});

test("the votes that 0.4 has stored go into a file without secrets, which a browser without a class opens", async ({
  device,
  playground,
}) => {
  const { code, teacher, votes } = load("version-0.4.0-b97bfa60", "class-record.json.gz") as ClassRecord;
  const { secret } = JSON.parse(teacher.local[`raftplay.class.${code}`]) as { secret: string };
  const rows = votes.map((row, at) => `${row},${"ABABC"[at]}`);
  const page = await device();
  await writeStorage(page, { ...teacher, session: {} });
  await page.goto("./");
  await new Playground(page).fromPageMenu("Classroom");
  const kept = page.getByRole("region", { name: "Votes of your classes" });
  await expect(kept.getByRole("listitem")).toHaveText([new RegExp(`${code}.*2 questions`)]);
  expect((await downloadWith(button(page, "Download"))).split("\r\n").slice(1, -1)).toEqual(rows);
  const file = await downloadWith(button(page, "Save all your work as a file"));
  expect(file).toContain("Who leads?");
  expect(file).not.toContain(secret);

  await playground.open();
  await playground.fromPageMenu("Your runs");
  await playground.page.getByLabel("Add from a file…").setInputFiles({ name: "work.json", mimeType: "", buffer: Buffer.from(file) });
  expect((await downloadWith(playground.button("Download"))).split("\r\n").slice(1, -1)).toEqual(rows);
});
