/** A lesson, or the list of lessons, as an activity. A lesson has a simulation of its own, so that the run in the playground is kept. */
import { lessonRoute, type Route } from "../../model/route";
import { filesGone, findFiles, keepFiles } from "../../source/files/keptFiles";
import { Simulation } from "../../source/simulation/simulation";
import { StateViewer } from "../../source/stateViewer";
import { isLessonFile } from "../navigation/openFiles";
import type { Place } from "../navigation/router.svelte";
import type { Activity } from "../session/activity";
import { preferences } from "../session/preferences.svelte";
import { lessonKey } from "../shell/keyboardShortcuts";
import FirstMinute from "./FirstMinute.svelte";
import { fetchLesson, firstMinute, learn, type LoadedLesson } from "./learn.svelte";
import LessonCard from "./LessonCard.svelte";
import LessonList from "./LessonList.svelte";

export async function findLesson(route: Route & { kind: "learn" }): Promise<Place | string> {
  const { name } = route;
  // The first minute does not wait for the list.
  const listed = learn.loadCatalog();
  const problem = name === firstMinute ? "" : await listed;
  if (route.file !== undefined) {
    const files = (await findFiles(route.file)) ?? [];
    const file = files.find(isLessonFile);
    if (!file) return filesGone;
    const lesson = { name: file.name.replace(/\.md$/, ""), text: await file.text(), files: [file, ...files.filter((f) => f !== file)] };
    return { route, activity: lessonActivity(route, lesson), arrived: () => void keepFiles(route.file) };
  }
  const isKnown = name === firstMinute || !learn.catalog || learn.items.some((item) => item.name === name);
  const lesson = name ? (isKnown && (await fetchLesson(name))) || `There is no lesson "${name}". Choose one from the list.` : problem;
  const found = typeof lesson === "string" ? lessonRoute() : route;
  return { route: found, activity: lessonActivity(route, lesson) };
}

/** lesson: for the list, a sentence about what went wrong, or "". */
function lessonActivity(route: Route & { kind: "learn" }, lesson: LoadedLesson | string): Activity {
  const viewer = new StateViewer();
  const source = new Simulation(viewer);
  const common = { viewer, source, guided: true };
  if (typeof lesson === "string") {
    return {
      ...common,
      title: "Learn",
      card: { component: LessonList, label: "Learn", layout: "alone" },
      enter: () => (learn.error = lesson),
    };
  }
  return {
    ...common,
    get title() {
      return learn.player?.lesson.title || learn.item?.title || "Learn";
    },
    card:
      route.name === firstMinute
        ? { component: FirstMinute, label: "Lesson", layout: "opening" }
        : { component: LessonCard, label: "Lesson" },
    admit: (action) => learn.player?.admit(action) ?? "",
    watchMet: (met) => learn.player?.watchMet(met),
    pick: (storeId) => learn.pick(storeId),
    key: (event) => lessonKey(event, preferences.keysOff, learn),
    enter(signal) {
      source.start();
      signal.addEventListener("abort", () => source.stop());
      learn.enter(route, lesson, signal);
    },
  };
}
