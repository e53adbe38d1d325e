<!-- The votes of earlier classes that this browser has, also from a file. It needs no server, and shows nothing if there are none. -->
<script lang="ts">
  import { locale, t, tn } from "../../../i18n";
  import { joinFacts } from "../../../model/words/format";
  import { listClasses, openVotes, pollsOf, type KeptClass } from "../../../source/votes/keptVotes";
  import { erase } from "../../../source/work/work";
  import { followWork } from "../../session/workState";
  import ConfirmButton from "../../widgets/ConfirmButton.svelte";
  import { downloadVotes } from "./classVotes.svelte";
  import type { Snippet } from "svelte";

  /** children: stands below the list. */
  const { children }: { children?: Snippet } = $props();
  let classes = $state.raw<readonly KeptClass[]>([]);
  const id = $props.id();

  $effect(() => {
    followWork();
    let isWanted = true;
    void listClasses().then((listed) => isWanted && (classes = listed));
    return () => (isWanted = false);
  });

  function describe({ code, changedMillis, questions }: KeptClass): string {
    const when = new Date(changedMillis).toLocaleString(locale(), { dateStyle: "medium", timeStyle: "short" });
    return joinFacts([code, when, tn(questions, "{count} question", "{count} questions")]);
  }

  async function download({ id, code }: KeptClass): Promise<void> {
    downloadVotes(code, pollsOf(await openVotes(id)));
  }

  function remove(kept: KeptClass): void {
    // The button is about to disappear with the focus.
    document.getElementById(id)?.closest("dialog")?.querySelector("button")?.focus();
    void erase("class", kept.id);
  }
</script>

{#if classes.length > 0}
  <section aria-labelledby={id}>
    <h2 {id}>{t("Votes of your classes")}</h2>
    <ul>
      {#each classes as kept (kept.id)}
        <li class="button-row">
          <span>{describe(kept)}</span>
          <button class="btn" type="button" onclick={() => download(kept)}>{t("Download")}</button>
          <ConfirmButton label={t("Delete")} yes={t("Delete them")} onconfirm={() => remove(kept)}>
            <p>{t("The votes of class {code} are deleted from this browser.", { code: kept.code })}</p>
          </ConfirmButton>
        </li>
      {/each}
    </ul>
    {@render children?.()}
  </section>
{/if}

<style>
  section,
  ul {
    display: grid;
    gap: 0.5rem;
  }

  h2,
  ul {
    margin: 0;
    padding: 0;
  }

  li {
    flex-wrap: nowrap;
    align-items: center;
  }

  span {
    flex: 1;
  }
</style>
