<!-- An image in a lesson, or its description if it cannot be shown. -->
<script lang="ts">
  import { imageAddress } from "../../../lesson/lessonAddress";
  import { learn } from "./learn.svelte";

  interface Props {
    /** As the author wrote it. */
    src: string;
    alt: string;
    title?: string;
  }
  const { src, alt, title }: Props = $props();
  const address = $derived(imageAddress(src, learn.images));
  let missing = $state("");
</script>

{#if address && address !== missing}<img src={address} {alt} {title} onerror={() => (missing = address)} />{:else}{alt}{/if}

<style>
  img {
    max-width: 100%;
    border-radius: 0.3rem;
    /* Diagrams are mostly drawn in black on nothing. */
    background: white;
    vertical-align: middle;
  }
</style>
