/** A lesson, or the list of lessons, as an activity. A lesson has a simulation of its own, so that the run in the playground is kept. */
import type { Component } from "svelte";
import { sayError, t, type Wording } from "../../../i18n";
import { hashText } from "../../../lesson/hashText";
import { loadIncluded } from "../../../lesson/includeSteps";
import { firstMinute } from "../../../lesson/introduction";
import { canonicalName, decodeName, meantName, withoutExtension } from "../../../lesson/lessonAddress";
import { parseInline, plainText } from "../../../lesson/richText";
import { lessonRoute, type Route } from "../../../model/navigation/route";
import { asLesson, isLessonFile } from "../../../source/files/chosenFiles";
import { filesGone, findFiles, keepFiles } from "../../../source/files/keptFiles";
import { loadOpening } from "../../../source/simulation/loadOpening";
import { Simulation } from "../../../source/simulation/simulation";
import type { CreateStandIn } from "../../../source/simulation/workerMessages";
import { StateViewer } from "../../../source/stateViewer";
import type { Place } from "../../session/navigation/router.svelte";
import type { Activity } from "../../session/activity";
import { preferences } from "../../session/preferences.svelte";
import { lessonKey } from "../../session/shell/keyboardShortcuts";
import { fetchLesson, learn, StepFocus, type LoadedLesson } from "./learn.svelte";
import LessonCard from "./LessonCard.svelte";

export async function findLesson(route: Route & { kind: "learn" }): Promise<Place | Wording> {
  if (route.link) return findLinkedLesson(route, route.link);
  if (route.tool === "check") return findCheck(route);
  const standIn = route.file === undefined ? loadOpening(route.name) : undefined;
  const problem = await learn.loadCatalog(route.file === undefined ? route.name : "");
  const name = meantName(route.name, [firstMinute, ...learn.items.map((item) => item.name)]);
  if (route.file !== undefined) {
    const files = (await findFiles(route.file)) ?? [];
    if (!files.some(isLessonFile)) return filesGone;
    const { readImages, readLessonFiles } = await import("../../../lesson/lessonFile");
    const read = await readLessonFiles(files.filter(isLessonFile), fetchLesson).catch((error: Error) => error);
    if (read instanceof Error) return () => sayError(read);
    const { file, text } = read;
    // The devices of a class get the file under its encoded name.
    const lesson: LoadedLesson = {
      origin: "file",
      name: canonicalName(withoutExtension(file.name)),
      text,
      file,
      images: await readImages(files),
    };
    return { route, activity: lessonActivity(route, lesson), arrived: () => void keepFiles(route.file) };
  }
  const isKnown = name === firstMinute || !learn.catalog || learn.items.some((item) => item.name === name);
  const lesson = name
    ? (isKnown && (await fetchLesson(name))) || t('There is no lesson "{name}". Choose one from the list.', { name: decodeName(name) })
    : problem;
  if (typeof lesson === "string")
    return { route: lessonRoute(), activity: await listActivity(import("./LessonList.svelte"), () => t("Learn"), lesson) };
  await loadIncluded(lesson.text, fetchLesson);
  return {
    route: { ...route, name },
    activity: lessonActivity({ ...route, name }, lesson, name === route.name ? standIn : loadOpening(name)),
  };
}

/** A class gets the lesson as a file, whose id is the same after a reload. */
async function findLinkedLesson(route: Route & { kind: "learn" }, link: string): Promise<Place | Wording> {
  const { decodeLessonLink } = await import("../../../lesson/lessonLink");
  const text = await decodeLessonLink(link).catch((error: Error) => error);
  if (text instanceof Error) return () => sayError(text);
  await loadIncluded(text, fetchLesson);
  const name = `link${hashText(text)}`;
  const lesson: LoadedLesson = { origin: "link", name, text, file: new File([text], `${name}.md`) };
  return { route: { ...route, file: name }, activity: lessonActivity(route, lesson) };
}

async function findCheck(route: Route & { kind: "learn" }): Promise<Place> {
  const problem = await learn.loadCatalog("README");
  return { route, activity: await listActivity(import("./CheckAll.svelte"), () => t("Check of your lessons"), problem) };
}

/** problem: a sentence about what went wrong, or "". */
async function listActivity(part: Promise<{ default: Component }>, label: Wording, problem: string): Promise<Activity> {
  const { default: component } = await part;
  const viewer = new StateViewer();
  return {
    viewer,
    source: new Simulation(viewer),
    guided: true,
    get title() {
      return t("Learn");
    },
    get card() {
      return { component, label: label(), layout: "alone" } as const;
    },
    enter: () => (learn.error = problem),
  };
}

export function lessonActivity(route: Route & { kind: "learn" }, lesson: LoadedLesson, standIn?: CreateStandIn): Activity {
  const viewer = new StateViewer();
  const source = new Simulation(viewer);
  const focus = new StepFocus();
  return {
    viewer,
    source,
    guided: true,
    focus,
    lesson: lesson.origin === "draft" ? "edited" : "played",
    get title() {
      return plainText(parseInline(learn.lesson?.title ?? "")) || learn.item?.title || t("Learn");
    },
    get card() {
      return { component: LessonCard, label: t("Lesson") };
    },
    admit: (actions) => learn.player?.admit(...actions) ?? null,
    act: (action, send) => learn.player?.act(action, send) ?? send(),
    watchMet: (met) => learn.player?.watchMet(met),
    pick: (storeId) => learn.pick(storeId),
    key: (event) => lessonKey(event, preferences.keysOff, learn),
    receive: async (files) => !asLesson(files) && (await import("./openGrading")).gradeFiles(files, learn.source),
    enter(signal) {
      source.start(standIn);
      signal.addEventListener("abort", () => source.stop());
      learn.enter(route, lesson, viewer, focus, signal);
    },
  };
}
