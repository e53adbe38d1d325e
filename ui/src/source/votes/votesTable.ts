/** A class's votes as a file for a spreadsheet. classVotes.spec.ts compares it with that of server/internal/classroom/room/votes_table.go. */
import { toCsv } from "../files/csv";
import { pollsWithVotes, type Poll, type PolledQuestion, type RoomCopy } from "./polls";

const head = "Number,Lesson,Question,Answer,First vote,Second vote,Voters in first vote,Voters in second vote,Right,Letter";

interface Round {
  readonly votes: readonly number[];
  readonly voters: number;
}

export function votesCsv(copy: RoomCopy): string {
  const rows = pollsWithVotes(copy).flatMap((poll, at) => rowsOf(poll, at + 1));
  return toCsv([head.split(","), ...rows]);
}

/** The cells of a round stay empty if that has not begun. */
function rowsOf(poll: Poll, number: number): (string | number)[][] {
  const { title, text, answers } = textsOf(poll.question);
  const { right = [] } = poll.question;
  const rounds = [roundOf(poll, 0), roundOf(poll, 1)];
  const lettered = letteredOrder(poll.question);
  return (lettered ?? [...answers.keys()]).map((at, place) => {
    const verdict = right.includes(at) ? "yes" : "no";
    const counts = [...rounds.map((round) => round?.votes[at] ?? ""), ...rounds.map((round) => round?.voters ?? "")];
    const letter = lettered ? String.fromCharCode(65 + place) : "";
    return [number, title, text, answers[at], ...counts, right.length > 0 ? verdict : "", letter];
  });
}

/** The answers that the class has seen as A, B and so on. It is null for stores, which have no letters, and if the order is not known. */
function letteredOrder(question: PolledQuestion): readonly number[] | null {
  const { order, own } = question;
  const written = [...textsOf(question).answers.keys()];
  if (Array.isArray(order) && String(order.toSorted((a, b) => a - b)) === String(written)) return order;
  return own?.answers?.length ? written : null;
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
