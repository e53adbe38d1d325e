<!-- What this student is called, and a way to change it if the teacher allows that. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { classroom } from "./classroom.svelte";
  import { wordName } from "./friendlyName";

  const name = $derived(wordName(classroom.name));
  let typed = $state("");
  let editing = $state(false);

  function rename(event: SubmitEvent): void {
    event.preventDefault();
    classroom.rename(typed);
    editing = false;
  }
</script>

{#if classroom.rules.ownNames && editing}
  <form onsubmit={rename}>
    <!-- svelte-ignore a11y_autofocus -->
    <input autofocus class="field" aria-label={t("Your name")} bind:value={typed} maxlength="24" autocomplete="off" />
    <button class="btn" type="submit">{t("Save")}</button>
  </form>
{:else if classroom.rules.ownNames}
  <button class="as-link" type="button" title={t("Change your name")} onclick={() => ((typed = ""), (editing = true))}>{name}</button>
{:else}
  <span class="muted">{t("You are {name}", { name })}</span>
{/if}

<style>
  form {
    display: flex;
    gap: 0.4rem;
  }

  .field {
    width: 10rem;
  }

  button,
  span {
    overflow-wrap: anywhere;
  }
</style>
