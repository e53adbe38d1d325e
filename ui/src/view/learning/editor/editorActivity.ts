/** The lesson editor, as an activity. It plays the draft like any lesson, beside a card with its text. */
import { t, type Wording } from "../../../i18n";
import { loadIncluded } from "../../../lesson/includeSteps";
import type { Route } from "../../../model/navigation/route";
import { fetchLesson } from "../lessons/learn.svelte";
import { lessonActivity } from "../lessons/lessonActivity";
import type { Place } from "../../session/navigation/router.svelte";
import { preferences } from "../../session/preferences.svelte";
import { lessonKey } from "../../session/shell/keyboardShortcuts";
import { drafts } from "./drafts.svelte";
import { editor } from "./editor.svelte";
import EditorCard from "./EditorCard.svelte";

export async function findEditor(route: Route & { kind: "learn" }): Promise<Place | Wording> {
  await drafts.load();
  if (!drafts.open)
    return () => t("This browser has no draft of a lesson. Do something in the playground, and then choose “Make a lesson” in the menu.");
  await loadIncluded(drafts.open.text, fetchLesson);
  const lesson = lessonActivity(route, { origin: "draft", name: "", text: drafts.open.text });
  const controls = { next: async () => editor.goToStep(editor.step + 1), back: async () => editor.goToStep(editor.step - 1) };
  return {
    route,
    activity: {
      ...lesson,
      get title() {
        return t("Lesson editor");
      },
      get card() {
        return { component: EditorCard, label: t("Lesson editor"), layout: "wide" } as const;
      },
      // A press on a store does not answer a question here.
      pick: undefined,
      async receive(files) {
        editor.catchUp();
        return lesson.receive!(files);
      },
      key: (event) => lessonKey(event, preferences.keysOff, controls),
      enter(signal) {
        lesson.enter(signal);
        editor.enter(signal);
      },
    },
  };
}
