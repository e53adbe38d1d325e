<!-- The browser's own menu behind an icon. Each language is named in itself, so that people find theirs on a page that they cannot read. -->
<script lang="ts">
  import Languages from "@lucide/svelte/icons/languages";
  import { t } from "../../../i18n";
  import { catalogAddresses, pseudoTag } from "../../../i18n/choice";
  import { loadAdvice } from "../../../source/staticSite";
  import { address } from "../../session/navigation/address";
  import { announcer } from "../../session/announcer.svelte";
  import { language } from "../../session/language.svelte";
  import { notices } from "../../session/notices.svelte";

  const tags = $derived(["en", ...catalogAddresses().keys()].filter((tag) => tag !== pseudoTag || tag === language.tag));

  function nameOf(tag: string): string {
    // Chinese is chosen by its script, not by a country.
    const named = tag.startsWith("zh") ? `zh-${new Intl.Locale(tag).maximize().script}` : tag;
    return new Intl.DisplayNames(tag, { type: "language" }).of(named) ?? tag;
  }

  async function choose(menu: HTMLSelectElement): Promise<void> {
    if (await language.choose(menu.value)) {
      // The last announcement is in the previous language. If it were translated, screen readers would read it as news.
      announcer.clear();
      address.forgetLanguage();
      return;
    }
    menu.value = language.tag;
    notices.error(() => t("That language could not be loaded. {advice}", { advice: loadAdvice() }));
  }
</script>

<span class="btn icon">
  <Languages aria-hidden="true" />
  <select aria-label={t("Language")} title={t("Language")} value={language.tag} onchange={(event) => void choose(event.currentTarget)}>
    {#each tags as tag (tag)}<option value={tag} lang={tag} translate="no">{nameOf(tag)}</option>{/each}
  </select>
</span>

<style>
  span {
    position: relative;
  }

  span:has(:focus-visible) {
    outline: 2px solid var(--focus);
    outline-offset: 2px;
  }

  select {
    position: absolute;
    inset: -1px;
    width: calc(100% + 2px);
    height: calc(100% + 2px);
    background: var(--panel);
    color: var(--text);
    /* Safari on phones zooms in on smaller text. */
    font-size: 16px;
    opacity: 0;
    cursor: pointer;
    appearance: none;
  }
</style>
