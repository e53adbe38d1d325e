<!-- Chooses all items of a kind, or only some of the known ones. The surrounding dialog styles the fields. -->
<script lang="ts">
  import { t } from "../../../i18n";

  interface Item {
    readonly id: number;
    readonly name: string;
    readonly detail?: string;
  }

  interface Props {
    legend: string;
    items: readonly Item[];
    /** null: all. Ascending. */
    chosen: readonly number[] | null;
    /** The item that is checked at first. */
    first: number;
  }

  let { legend, items, chosen = $bindable(), first }: Props = $props();
  const id = $props.id();

  function toggle(item: number): void {
    const next = new Set(chosen);
    if (!next.delete(item)) next.add(item);
    chosen = [...next].sort((a, b) => a - b);
  }
</script>

<fieldset>
  <legend>{legend}</legend>
  <div class="row">
    <label class="option"><input type="radio" name="{id}-which" checked={chosen === null} onchange={() => (chosen = null)} />{t("All, including new ones")}</label>
    <label class="option"><input type="radio" name="{id}-which" checked={chosen !== null} onchange={() => (chosen = items.some((i) => i.id === first) ? [first] : [])} />{t("Only some")}</label>
  </div>
  {#if chosen}
    <div class="items">
      {#each items as item (item.id)}
        <label class="option toggle">
          <input type="checkbox" checked={chosen.includes(item.id)} onchange={() => toggle(item.id)} />
          {item.name}
          {#if item.detail}<span class="muted">{item.detail}</span>{/if}
        </label>
      {/each}
    </div>
  {/if}
</fieldset>

<style>
  .row,
  .items {
    display: flex;
    flex-wrap: wrap;
    gap: 0.35rem 1rem;
  }

  .items {
    max-height: 9.5rem;
    margin-top: 0.4rem;
    padding: 0.5rem 0.7rem;
    overflow: auto;
    border: 1px solid var(--line);
    border-radius: 0.55rem;
  }

  .toggle {
    overflow-wrap: anywhere;
  }
</style>
