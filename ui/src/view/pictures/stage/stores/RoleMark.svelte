<!--
  A role as colour and shape: full dot leader, ring follower, dashed ring learner, diamond (pre-)candidate, square
  waiting for a snapshot, dash no peer, cross down.
-->
<script lang="ts">
  interface Props {
    role: string;
  }

  const { role }: Props = $props();
</script>

<svg class="role-{role}" viewBox="0 0 12 12" aria-hidden="true">
  {#if role === "leader"}
    <circle cx="6" cy="6" r="5" class="fill" />
  {:else if role === "follower"}
    <circle cx="6" cy="6" r="4" class="stroke" />
  {:else if role === "learner"}
    <circle cx="6" cy="6" r="4.5" class="stroke dashed" />
  {:else if role === "waiting"}
    <rect x="2" y="2" width="8" height="8" class="stroke thin" />
  {:else if role === "none"}
    <path d="M3 6H9" class="stroke thin" />
  {:else if role === "down"}
    <path d="M2.5 2.5 9.5 9.5 M9.5 2.5 2.5 9.5" class="stroke" />
  {:else}
    <path d="M6 0.6 11.4 6 6 11.4 0.6 6Z" class={role === "candidate" ? "fill" : "stroke thin"} />
  {/if}
</svg>

<style>
  svg {
    width: 0.9rem;
    height: 0.9rem;
    flex: none;
    overflow: visible;
  }

  .fill {
    fill: var(--role);
  }

  .stroke {
    fill: none;
    stroke: var(--role);
    stroke-width: 2.5;
    stroke-linecap: round;
  }

  .dashed {
    stroke-width: 2;
    stroke-dasharray: 2.2 2.5;
    stroke-linecap: butt;
  }

  .thin {
    stroke-width: 2;
  }
</style>
