<!-- Opens a run just before something interesting happens. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { lessonsFolder, parseCatalog, translateCatalog, type Catalog, type CatalogItem } from "../../../lesson/catalog";
  import { loadIncluded } from "../../../lesson/includeSteps";
  import { parseLesson } from "../../../lesson/parseLesson";
  import { playScene } from "../../../lesson/sceneLesson";
  import { sketchKey, type SceneSketch } from "../../../lesson/sceneSketch";
  import { withUnseenSimulation } from "../../../lesson/unseenSimulation";
  import { joinSentences } from "../../../model/words/format";
  import { loadAdvice } from "../../../source/staticSite";
  import ScenePicture from "../../pictures/ScenePicture.svelte";
  import { dialogs } from "../../session/dialogs.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import Dialog from "../../widgets/Dialog.svelte";
  import { openScene } from "./openScene.svelte";

  /** A teacher's scenes have none. */
  const [sketches] = Object.values(
    import.meta.glob<Partial<Record<string, SceneSketch>>>("../../../../build/sketches.json", { import: "default", eager: true }),
  );

  let list = $state.raw<Catalog | null>(null);
  const scenes = $derived(list ? translateCatalog(list).scenes : []);
  /** The scene that is being prepared. */
  let chosen = $state.raw<CatalogItem | null>(null);
  let error = $state("");

  $effect(() => {
    if (dialogs.scenes && !list) void attempt(async () => (list = parseCatalog(await load("README"))));
  });

  async function load(name: string): Promise<string> {
    const response = await fetch(`${lessonsFolder}${name}.md`);
    if (!response.ok) throw new Error(`status ${response.status}`);
    return response.text();
  }

  async function attempt(work: () => Promise<unknown>): Promise<void> {
    error = "";
    try {
      await work();
    } catch {
      error = joinSentences([t("The scene could not be loaded."), loadAdvice()]);
    }
  }

  async function start(scene: CatalogItem): Promise<void> {
    chosen = scene;
    const { signal } = onScreen;
    await attempt(async () => {
      const text = await load(scene.name);
      await loadIncluded(text, async (name) => ({ text: await load(name) }));
      const lesson = parseLesson(text);
      const played = await withUnseenSimulation((cluster) => playScene(lesson, scene, cluster), signal);
      if (!dialogs.scenes || signal.aborted) return;
      dialogs.scenes = false;
      const { title, note } = list!.scenes[scenes.indexOf(scene)] ?? scene;
      await openScene(played, title, note);
    });
    chosen = null;
  }
</script>

<Dialog bind:open={dialogs.scenes} title={t("Scenes")}>
  <p class="muted">{t("Each scene is paused just before something happens. You can return to your current run afterwards.")}</p>
  {#if error}<p class="bad" role="alert">{error}</p>{/if}
  <!-- svelte-ignore a11y_no_redundant_roles -->
  <ul role="list" aria-label={t("Scenes")}>
    {#each scenes as scene (scene)}
      {const sketch = $derived(sketches[sketchKey(scene)])}
      <li>
        <button type="button" disabled={chosen !== null} aria-busy={chosen === scene} onclick={() => void start(scene)}>
          <span class="picture">{#if sketch}<ScenePicture {...sketch} />{/if}</span>
          <b>{scene.title}</b>
          <span class="muted">{scene.note}</span>
        </button>
      </li>
    {/each}
  </ul>
</Dialog>

<style>
  ul {
    margin: 0 -0.6rem;
  }

  li button {
    display: grid;
    grid-template: auto 1fr / min(9.5rem, 34%) 1fr;
    column-gap: 0.8rem;
    width: 100%;
    padding: 0.45rem 0.6rem;
    border-radius: 0.5rem;
    text-align: left;
  }

  li button:hover:not(:disabled),
  [aria-busy="true"] {
    background: var(--hover);
  }

  .picture {
    display: grid;
    grid-row: span 2;
    align-content: start;
  }

  b {
    font-weight: 600;
  }
</style>
