import { afterEach, expect, test } from "vitest";
import { readCatalog } from "../../../../tools/gettext/catalogs";
import { activate, english } from "../../../i18n";
import type { VoteRequest } from "./news";
import { questionText, voteQuestion } from "./voteQuestion";

const request: VoteRequest = {
  candidate: 1,
  voter: 2,
  region: 1,
  preVote: false,
  term: 3,
  candidateLog: [2, 7],
  voterLog: [2, 8],
  votedFor: 4,
};

afterEach(() => activate(english));

test("the teacher sends the same in every language, and each device words it in its own", () => {
  const sent = voteQuestion(request);
  expect(questionText(sent)).toBe(sent.text);
  expect(sent.text).toBe(
    "S1 asks for S2’s vote in term 3. Its log ends at (2, 7), S2’s at (2, 8). S2 has voted for S4 in this term. What does S2 answer?",
  );
  activate(readCatalog("en-XA"));
  expect(voteQuestion(request)).toEqual(sent);
  expect(questionText(sent)).not.toMatch(/[a-z]/);
  expect(questionText({ text: "Who will lead next?", answers: null })).toBe("Who will lead next?");
});
