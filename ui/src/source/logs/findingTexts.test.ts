/** The page can word all that the real reader of logs finds in the repository's logs. */
import { create } from "@bufbuild/protobuf";
import { afterEach, expect, test } from "vitest";
import { readCatalog } from "../../../tools/gettext/catalogs";
import { explain, folders } from "../../../tools/testing/explainedLogs";
import { activate, english } from "../../i18n";
import { describeChange, headlineOfChange, wordAnswer } from "../../model/words/phrase";
import { AnswerSchema, type Answer } from "../../pb/etcdpb/v1/etcdpb_pb";
import { type Recording } from "../../pb/sessionpb/v1/session_pb";
import { answerWithoutNames } from "../recording/anonymousRecording";

const pseudo = readCatalog("en-XA");
afterEach(() => activate(english));

function textsOf(recording: Recording, answer: Answer): string[] {
  const { findings, notes } = wordAnswer(answer);
  const changes = recording.segments
    .flatMap(({ events }) => events)
    .flatMap(({ body }) => (body.case === "foundInLog" && body.value.leaderChange.length > 0 ? [body.value] : []));
  return [
    ...findings.flatMap(({ text, advice }) => [text, ...advice]),
    ...notes,
    ...changes.map(describeChange),
    ...changes.map(headlineOfChange),
  ];
}

/** Names, terms and times have digits. The pseudo-language changes only letters. */
const figuresOf = (text: string): string[] => text.match(/\d+(?:[.:]\d+)*/g) ?? [];

test.each(folders)("%s is worded with all of its figures", async (folder) => {
  const { recording, answer } = await explain(folder);
  const inEnglish = textsOf(recording, answer);
  activate(pseudo);
  for (const [at, text] of textsOf(recording, answer).entries()) {
    expect(text, inEnglish[at]).not.toMatch(/\b(the|its|was|leader)\b(?![^`]*`)|[{}]/);
    expect(text).not.toBe(inEnglish[at]);
    expect(figuresOf(text), inEnglish[at]).toEqual(expect.arrayContaining(figuresOf(inEnglish[at])));
  }
});

test("an answer without names has none in another language", async () => {
  const { recording, answer } = await explain("incidents/leader-killed");
  activate(pseudo);
  expect(wordAnswer(answer).findings[0].text).toMatch(/\bm\d\b/);
  const [{ text }] = wordAnswer(answerWithoutNames(answer, [recording])).findings;
  expect(text).toMatch(/^(?!.*\b(m\d|took)\b).*\bS\d\b/);
});

test("a finding of another version stays English as a whole", () => {
  const phrase = { form: { case: "template", value: { english: "A new sentence." } } } as const;
  const answer = create(AnswerSchema, {
    findings: [{ text: "An old sentence." }, { text: "A new sentence.", phrase }],
    notes: ["A note."],
  });
  activate(pseudo);
  expect(wordAnswer(answer)).toMatchObject({ findings: [{ text: "An old sentence." }, { text: "A new sentence." }], notes: ["A note."] });
});
