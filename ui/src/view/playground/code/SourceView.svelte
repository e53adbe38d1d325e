<!-- One file of the source, at a place. -->
<script lang="ts">
  import { untrack } from "svelte";
  import { catalog } from "../../../i18n";
  import { foldsOf } from "../../../model/code/folds";
  import type { Sources } from "../../../model/code/sources";
  import { linesRun, withLiterals, type Call } from "../../../model/code/trace";
  import type { Place } from "./shownCode.svelte";
  import { Viewer, type Handlers } from "./viewer";

  interface Props extends Handlers {
    sources: Sources;
    place: Place;
    /** All that the store has run in the turn. */
    calls: readonly Call[];
  }

  const { sources, place, calls, oncaret, ondefinition }: Props = $props();

  let viewer = $state.raw<Viewer>();

  function attach(host: HTMLElement): () => void {
    const own = new Viewer(host, { oncaret: (line, offset) => untrack(() => oncaret(line, offset)), ondefinition: () => ondefinition() });
    viewer = own;
    return () => own.destroy();
  }

  $effect(() => {
    catalog();
    const { file, line, spot } = place;
    const all = linesRun(calls, file, sources);
    viewer?.show({
      file: sources.index.files[file],
      line,
      isKept: place.isKept === true,
      isOutlined: !place.isLeftOver,
      ran: spot ? linesRun(withLiterals(spot.call, sources), file, sources) : all,
      ranElsewhere: all,
      folds: spot ? foldsOf(spot.call, sources).filter(({ first, last }) => line < first || line > last) : [],
    });
  });

  export function focus(): void {
    viewer?.focus();
  }
</script>

<div class="source" translate="no" {@attach attach}></div>

<style>
  .source {
    height: 100%;
    outline-offset: -1px;
  }

  .source:focus-within {
    outline: 1px solid var(--focus);
  }
</style>
