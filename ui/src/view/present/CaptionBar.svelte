<!-- The teacher's caption, on a device that follows. It is derived here, so it is in this device's language. -->
<script lang="ts">
  import { ShownMoment } from "./shownMoment.svelte";

  const shown = new ShownMoment();
</script>

<p class="page-bar" role="status">{shown.caption}</p>

<style>
  p {
    justify-content: center;
    min-height: 4.6rem;
    font-size: 1.15rem;
    font-weight: 600;
    line-height: 1.3;
    text-align: center;
  }
</style>
