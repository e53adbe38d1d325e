/** Parses the texts of the introduction in each language; see src/lesson/introduction.ts. */
import { activate, english } from "../../src/i18n";
import { pseudoTag } from "../../src/i18n/choice";
import type { IntroductionStep, IntroductionTexts, Words } from "../../src/lesson/introduction";
import type { Lesson, Step } from "../../src/lesson/lesson";
import { linkMentions } from "../../src/lesson/mentions";
import { parseTranslatedLesson } from "../../src/lesson/parseLesson";
import { parseInline } from "../../src/lesson/richText";
import { namedIn, writtenInLesson } from "../../src/lesson/stepFocus";
import { readCatalog, translatedTags } from "../gettext/catalogs";

/** By the tags of the languages. Throws if a step needs more than the introduction can show. */
export function introductionTexts(source: string): Record<string, IntroductionTexts> {
  const texts: Record<string, IntroductionTexts> = {};
  // English is last, so that it stays active.
  for (const catalog of [...[...translatedTags(), pseudoTag].map(readCatalog), english]) {
    activate(catalog);
    const lesson = parseTranslatedLesson(source);
    texts[catalog.tag] = { title: lesson.title, steps: lesson.steps.map((step) => stepOf(step, lesson)) };
  }
  return texts;
}

function stepOf({ line, text, button, question, task, typed }: Step, lesson: Lesson): IntroductionStep {
  const words = (markdown: string): Words => linkMentions(parseInline(markdown), writtenInLesson(lesson));
  const storeIn = (markdown: string): number => namedIn([markdown], lesson, []).find((thing) => thing.kind === "store")?.storeId ?? 0;
  const [headline, detail = "", ...others] = text.split("\n\n");
  if (task || typed || others.length > 0)
    throw new Error(`line ${line} of the introduction: a step has no task, and at most two paragraphs`);
  return {
    headline: words(headline),
    detail: words(detail),
    button,
    buttonStoreId: storeIn(button),
    question: question
      ? {
          text: words(question.text),
          answers: question.answers.map(({ text, right, feedback }) => ({ storeId: storeIn(text), right, feedback: words(feedback) })),
        }
      : undefined,
  };
}
