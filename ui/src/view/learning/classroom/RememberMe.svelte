<!-- A teacher decides whether the class and its votes outlast this tab. -->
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
      ? t("Whoever uses this browser can continue your class for twelve hours, and can see its votes.")
      : t("If you close this tab or leave the page, you lose the class and its votes. A reload keeps them.")}
  </p>
  {#if classroom.votes?.isKept}<StorageNote />{/if}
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
