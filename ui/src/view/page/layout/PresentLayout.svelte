<!-- One slide that fills the window. If it cannot be loaded, the page stays as it was. -->
<script lang="ts">
  import { presenting } from "../../session/navigation/presenting.svelte";
  import LazyComponent from "../../widgets/LazyComponent.svelte";

  async function load(): Promise<typeof import("../../learning/present/Present.svelte")> {
    try {
      return await import("../../learning/present/Present.svelte");
    } catch (error) {
      presenting.leave();
      throw error;
    }
  }
</script>

<LazyComponent wanted {load} />
