<!-- Which of two runs the commands, dialogs and keys reach. -->
<script lang="ts">
  import { comparison } from "./comparison.svelte";
</script>

<select class="field" aria-label="Commands go to" title="The run that commands, dialogs and keys act in" bind:value={comparison.target}>
  <option value="both">To both runs</option>
  <option value="this">To this run</option>
  <option value="other">To the other run</option>
</select>

<style>
  select {
    flex: none;
    width: auto;
  }
</style>
