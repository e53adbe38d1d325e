<!-- The way into a class, if the server allows classes. Everything else is loaded when it is needed. -->
<script lang="ts">
  import { onMount } from "svelte";
  import { isStaticSite } from "../../source/staticSite";
  import { sourceSwitcher } from "../live/sourceSwitcher.svelte";
  import { session } from "../session/session.svelte";

  let allowed = $state(false);
  let classroom = $state.raw<typeof import("./ClassView.svelte").classroom | null>(null);

  onMount(async () => {
    if (new URLSearchParams(location.search).has("embed")) return;
    if (isStaticSite) {
      if (location.hash.startsWith("#class=")) session.notice = { tone: "info", sentence: "This site has no classes. Ask your teacher for the address of the class." };
      return;
    }
    const server: { rooms?: number } = await fetch("./classroom.json")
      .then((response) => response.json())
      .catch(() => ({}));
    allowed = server.rooms !== undefined;
    // Somebody who opens the page during a class probably wants to join it.
    if (server.rooms || (allowed && location.hash.startsWith("#class="))) void open();
  });

  async function open(): Promise<void> {
    try {
      const part = await import("./ClassView.svelte");
      sourceSwitcher.classView = part.default;
      classroom = part.classroom;
      classroom.enter();
    } catch {
      session.notice = { tone: "bad", sentence: "The classroom could not be loaded. Check that the server is running, then try again." };
    }
  }
</script>

{#if allowed && !classroom?.role}<button class="btn" type="button" aria-haspopup="dialog" onclick={open}>Classroom</button>{/if}

<style>
  /* It comes after the modes, which have a row of their own. */
  @media (max-width: 640px) {
    button {
      order: 1;
      min-height: 2.2rem;
      padding-inline: 0.5rem;
    }
  }
</style>
