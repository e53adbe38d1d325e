<!-- The parts that show a run, as far as the activity has introduced them. -->
<script lang="ts">
  import { contributions } from "../session/contributions.svelte";
  import { arrangement } from "./arrangement.svelte";
  import InspectorColumn from "./InspectorColumn.svelte";
  import StageColumn from "./StageColumn.svelte";
  import TimelineRow from "./TimelineRow.svelte";
</script>

<!-- What these parts remember belongs to one activity. -->
{#key contributions.activity}
  <StageColumn />
  {#if contributions.shows("timeline")}<TimelineRow />{/if}
  {#if arrangement.showsInspector}<InspectorColumn />{/if}
{/key}
