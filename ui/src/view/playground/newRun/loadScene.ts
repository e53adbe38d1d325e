/** Loads the list of scenes, and prepares one of them in a simulation that is not shown. */
import { t } from "../../../i18n";
import { lessonsFolder, parseCatalog, type Catalog, type CatalogItem } from "../../../lesson/catalog";
import { loadIncluded } from "../../../lesson/includeSteps";
import { parseLesson } from "../../../lesson/parseLesson";
import { playScene, type SceneRun } from "../../../lesson/sceneLesson";
import { withUnseenSimulation } from "../../../lesson/unseenSimulation";
import { joinSentences } from "../../../model/words/format";
import { loadAdvice } from "../../../source/staticSite";

async function load(name: string): Promise<string> {
  const response = await fetch(`${lessonsFolder}${name}.md`);
  if (!response.ok) throw new Error(`status ${response.status}`);
  return response.text();
}

export const loadCatalog = async (): Promise<Catalog> => parseCatalog(await load("README"));

export async function loadScene(scene: CatalogItem, signal: AbortSignal): Promise<SceneRun> {
  const text = await load(scene.name);
  await loadIncluded(text, async (name) => ({ text: await load(name) }));
  const lesson = parseLesson(text);
  return withUnseenSimulation((cluster) => playScene(lesson, scene, cluster), signal);
}

export const sceneFailure = (): string => joinSentences([t("The scene could not be loaded."), loadAdvice()]);
