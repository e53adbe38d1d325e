/** A class's votes as a file for a spreadsheet. classVotes.spec.ts compares it with that of server/internal/classroom/room/votes_table.go. */
import { pollsWithVotes, type Poll, type PolledQuestion, type RoomCopy } from "./polls";

const head = "Number,Lesson,Question,Answer,First vote,Second vote,Voters in first vote,Voters in second vote,Right";
/** What a spreadsheet may compute. */
const formula = /^[\s\p{Z}\p{C}]*[\t\r=+\-@＝＋－＠]/u;

interface Round {
  readonly votes: readonly number[];
  readonly voters: number;
}

/** Without the byte order mark, Excel would not read it as UTF-8. */
export function votesCsv(copy: RoomCopy): string {
  const rows = pollsWithVotes(copy).flatMap((poll, at) => rowsOf(poll, at + 1));
  return `\ufeff${[head, ...rows.map((row) => row.map(asText).join(","))].join("\r\n")}\r\n`;
}

/** The cells of a round stay empty if that has not begun. */
function rowsOf(poll: Poll, number: number): (string | number)[][] {
  const { title, text, answers } = textsOf(poll.question);
  const { right = [] } = poll.question;
  const rounds = [roundOf(poll, 0), roundOf(poll, 1)];
  return answers.map((answer, at) => {
    const verdict = right.includes(at) ? "yes" : "no";
    const counts = [...rounds.map((round) => round?.votes[at] ?? ""), ...rounds.map((round) => round?.voters ?? "")];
    return [number, title, text, answer, ...counts, right.length > 0 ? verdict : ""];
  });
}

function roundOf({ question, ballots }: Poll, round: number): Round | null {
  const { results, voters, open, answers } = question;
  if (round < results.length) return { votes: results[round], voters: voters[round] };
  if (round > results.length || !open) return null;
  const choices = ballots.flatMap(([name, ballot]) => (parseInt(name) === round && parseInt(ballot)) || []);
  const votes = Array.from({ length: answers }, (_, answer) => choices.filter((choice) => choice & (1 << answer)).length);
  return { votes, voters: choices.length };
}

/** It numbers the answers that the question does not name. */
function textsOf({ id, answers, own, lesson }: PolledQuestion): NonNullable<PolledQuestion["lesson"]> {
  if (lesson) return lesson;
  const named = own?.stores ?? own?.answers ?? [];
  const texts = Array.from({ length: answers }, (_, at) => named[at] ?? `${own ? "S" : "Answer "}${at + 1}`);
  return { title: "", text: own?.text ?? id, answers: texts };
}

function asText(value: string | number): string {
  const cell = formula.test(`${value}`) ? `'${value}` : `${value}`;
  return /^\s|[",\r\n]/.test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell;
}
