/** The question that a class gets when a store is asked for its vote. */
import { msg, say, fill, type Message } from "../../../i18n";
import { storeName } from "../../../model/words/describe";
import { joinSentences } from "../../../model/words/format";
import type { Question, VoteRequest } from "./news";

type OwnQuestion = NonNullable<Question["own"]>;

function sentencesOf(request: VoteRequest): Message[] {
  const [candidate, voter, term] = [storeName(request.candidate), storeName(request.voter), request.term];
  const [entry, voterEntry] = [`(${request.candidateLog.join(", ")})`, `(${request.voterLog.join(", ")})`];
  return [
    request.preVote
      ? msg("{candidate} asks whether {voter} would vote for it in term {term}.", { candidate, voter, term })
      : msg("{candidate} asks for {voter}’s vote in term {term}.", { candidate, voter, term }),
    // Translators: Each entry is a term and an index, such as (2, 7).
    msg("Its log ends at {entry}, {voter}’s at {voterEntry}.", { entry, voter, voterEntry }),
    ...(request.votedFor ? [msg("{voter} has voted for {other} in this term.", { voter, other: storeName(request.votedFor) })] : []),
    msg("What does {voter} answer?", { voter }),
  ];
}

/** Nothing in it depends on the teacher's language. */
export function voteQuestion(voteRequest: VoteRequest): OwnQuestion {
  const english = sentencesOf(voteRequest).map(({ text, values }) => fill(text, values));
  return { text: english.join(" "), answers: ["Yes", "No"], voteRequest };
}

/** A question that the teacher has typed stays as it is. */
export const questionText = ({ text, voteRequest }: OwnQuestion): string =>
  voteRequest ? joinSentences(sentencesOf(voteRequest).map(say)) : text;
