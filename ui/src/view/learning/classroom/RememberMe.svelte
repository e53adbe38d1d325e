<!-- A teacher decides whether the class outlasts this tab. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import StorageNote from "../../session/shell/StorageNote.svelte";
  import { classroom } from "./classroom.svelte";

  const id = $props.id();
</script>

<div>
  <label>
    <input type="checkbox" aria-describedby={id} bind:checked={() => classroom.isRemembered, (is) => classroom.setRemembered(is)} />
    {t("Remember me on this computer")}
  </label>
  <p {id} class="muted">
    {classroom.isRemembered
      ? t("Whoever uses this browser can continue your class for twelve hours.")
      : t("If you close this tab or leave the page, nobody can continue your class. Its votes stay in this browser.")}
  </p>
  {#if classroom.votes?.questions}<StorageNote />{/if}
</div>

<style>
  div {
    display: grid;
    gap: 0.3rem;
  }

  p {
    margin: 0;
  }
</style>
