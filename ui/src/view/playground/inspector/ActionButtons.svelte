<!-- What can be done to the selected thing. It comes first, because a phone shows only the top of the details. -->
<script lang="ts">
  import type { Snippet } from "svelte";
  import type { MenuItem } from "../../widgets/menuItem";

  interface Props {
    actions: readonly MenuItem[];
    onchoose: (item: MenuItem) => void;
    /** Follows the buttons. */
    children?: Snippet;
  }
  const { actions, onchoose, children }: Props = $props();
</script>

<div class="button-row">
  {#each actions as action, at (at)}
    <button
      class="btn"
      type="button"
      disabled={action.refusal !== ""}
      title={action.refusal || action.detail}
      onclick={() => onchoose(action)}
    >
      {action.name}
    </button>
  {/each}
  {@render children?.()}
</div>

<style>
  .button-row {
    align-items: center;
    gap: 0.4rem;
    margin-bottom: 0.6rem;
  }
</style>
