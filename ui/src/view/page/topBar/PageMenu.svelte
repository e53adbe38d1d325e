<!-- What the top bar's menu holds, in groups, and the settings. -->
<script lang="ts">
  import Moon from "@lucide/svelte/icons/moon";
  import Sun from "@lucide/svelte/icons/sun";
  import { t } from "../../../i18n";
  import { preferences, type TextSize } from "../../session/preferences.svelte";
  import { arrangement } from "../../session/shell/arrangement.svelte";
  import { choose } from "../../session/shell/controls.svelte";
  import { menuGroups, panelGroup } from "../actions/pageActions";
  import LanguageMenu from "./LanguageMenu.svelte";

  const id = $props.id();
  const groups = $derived([...(arrangement.hasSheets ? [panelGroup()] : []), ...menuGroups()]);

  const sizes: readonly TextSize[] = ["normal", "larger", "largest"];
  const sizeLabels: Record<TextSize, string> = { normal: "A", larger: "A+", largest: "A++" };
  const sizeNames: Record<TextSize, string> = $derived({
    normal: t("Text size: normal"),
    larger: t("Text size: larger"),
    largest: t("Text size: largest"),
  });
  const isDark = $derived(preferences.theme === "dark");

  function nextSize(): void {
    preferences.setTextSize(sizes[(sizes.indexOf(preferences.textSize) + 1) % sizes.length]);
  }
</script>

<div class="groups">
  {#each groups as { title, items }, group (title)}
    <div class="group" role="group" aria-labelledby="{id}-{group}">
      <h2 id="{id}-{group}">{title}</h2>
      {#each items as item, at (item.name)}
        <div class="item">
          <button type="button" disabled={item.refusal !== ""} aria-describedby="{id}-{group}-{at}" onclick={() => choose(item)}>
            {item.name}
          </button>
          <small id="{id}-{group}-{at}" class="muted">{item.detail}</small>
        </div>
      {/each}
    </div>
  {/each}
</div>
<div class="settings">
  <LanguageMenu />
  <button class="btn icon" type="button" aria-label={sizeNames[preferences.textSize]} title={t("Change the text size")} onclick={nextSize}>
    {sizeLabels[preferences.textSize]}
  </button>
  <button class="btn" type="button" onclick={() => preferences.setTheme(isDark ? "light" : "dark")}>
    {#if isDark}<Sun aria-hidden="true" />{t("Light theme")}{:else}<Moon aria-hidden="true" />{t("Dark theme")}{/if}
  </button>
</div>

<style>
  .groups {
    display: flex;
    gap: 0.5rem;
  }

  .group {
    flex: 0 1 15rem;
    width: 15rem;
  }

  h2 {
    margin: 0.3rem 0.6rem 0.1rem;
  }

  .item {
    position: relative;
    display: grid;
    padding: 0.35rem 0.6rem;
    border-radius: 0.5rem;
    line-height: 1.25;

    &:has(:enabled):hover {
      background: var(--hover);
    }

    button {
      padding: 0;
      font-weight: 600;
      text-align: left;
    }

    /* A click on the description counts, too. */
    button::after {
      position: absolute;
      inset: 0;
      content: "";
    }
  }

  small {
    font-size: 0.925rem;
  }

  .settings {
    display: flex;
    gap: 0.35rem;
    padding: 0.5rem 0.1rem 0;
    border-top: 1px solid var(--line);
  }

  @media (max-width: 860px) {
    .groups {
      display: grid;
      gap: 0;
    }

    .group {
      display: grid;
      grid-template-columns: repeat(3, 1fr);
      align-items: center;
      width: auto;
    }

    h2 {
      grid-column: 1 / -1;
      margin-bottom: 0;
    }

    .item {
      padding-block: 0;
    }

    .item button {
      min-height: 44px;
    }

    small {
      display: none;
    }
  }
</style>
