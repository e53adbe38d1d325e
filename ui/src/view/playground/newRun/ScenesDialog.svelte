<!-- Opens a run just before something interesting happens. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { translateCatalog, type Catalog, type CatalogItem } from "../../../lesson/catalog";
  import { sketchKey, type SceneSketch } from "../../../lesson/sceneSketch";
  import ScenePicture from "../../pictures/ScenePicture.svelte";
  import { dialogs } from "../../session/dialogs.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import Dialog from "../../widgets/Dialog.svelte";
  import { loadCatalog, loadScene, sceneFailure } from "./loadScene";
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
    if (dialogs.scenes && !list) void attempt(async () => (list = await loadCatalog()));
  });

  async function attempt(work: () => Promise<unknown>): Promise<void> {
    error = "";
    try {
      await work();
    } catch {
      error = sceneFailure();
    }
  }

  async function start(scene: CatalogItem): Promise<void> {
    chosen = scene;
    const { signal } = onScreen;
    await attempt(async () => {
      const played = await loadScene(scene, signal);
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
