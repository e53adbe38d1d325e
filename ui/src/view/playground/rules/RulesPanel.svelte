<!-- The rules of the paper, with those that a store has just followed. -->
<script lang="ts">
  import { untrack } from "svelte";
  import { say, t } from "../../../i18n";
  import { storeName } from "../../../model/words/describe/names";
  import { formatDuration } from "../../../model/words/format";
  import { findRule, ruleGroups, rulesOfFindings, type Rule } from "../../../model/words/rules/figure2";
  import { isChanged, ruleChanges, type RuleId } from "../../../model/decisions/ruleId";
  import { RuleReader } from "../../../model/words/rules/ruleReader";
  import { Journey } from "../../session/step/journey.svelte";
  import { nameFuture, restSeconds, type Searcher } from "../../session/step/lookAhead";
  import { ruleViewpoint, ShownRules } from "./shownRules.svelte";
  import { contributions } from "../../session/contributions.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { stepping } from "../../session/stepping.svelte";
  import { panels } from "../../session/panels.svelte";
  import { sharedSelection } from "../../session/sharedSelection.svelte";
  import { takeFocus } from "../../widgets/takeFocus";
  import CodeLink from "../inspector/CodeLink.svelte";
  import RuleChanges from "./RuleChanges.svelte";

  const { selected } = $derived(sharedSelection);
  /** The store whose rules are marked; 0: any. */
  const storeId = $derived(selected.kind === "store" ? selected.id : 0);
  const shown = new ShownRules();
  const turn = $derived(shown.turns.findLast((each) => storeId === 0 || each.storeId === storeId));
  /** The rule that the user has pressed last. */
  let wanted = $state<RuleId | null>(null);
  const applications = $derived.by(() => {
    // The latest turn grows without becoming another.
    void shown.turns;
    return (turn?.applications ?? []).toSorted((a, b) => Number(b.rule === wanted) - Number(a.rule === wanted));
  });
  const found = $derived(rulesOfFindings[contributions.activity.brokenRule ?? ""] ?? []);
  const heading = $derived.by(() => {
    if (!turn) return storeId > 0 ? storeName(storeId) : "";
    const store = turn.storeId > 0 ? storeName(turn.storeId) : t("A check");
    const micros = onScreen.cluster.timeMicros - turn.timeMicros;
    return micros > 0 && !onScreen.playing ? t("{store}, {duration} earlier", { store, duration: formatDuration(micros) }) : store;
  });

  // A click on a rule.
  const journey = new Journey();
  $effect(() => () => journey.end());
  const future = $derived(nameFuture());
  $effect(() => void (future && untrack(() => journey.cancel())));
  const instant = $derived(`${future} ${onScreen.seq} ${storeId}`);
  /** The instant from which the wanted rule was not found. */
  let lastInstant = $state("");
  const canPlay = $derived(!onScreen.isInferred && !contributions.of("follows") && !contributions.activity.guided && onScreen.seq > 0);

  async function playUntil(rule: RuleId): Promise<void> {
    const isWaitingForIt = journey.isWaiting && wanted === rule;
    journey.cancel();
    stepping.cancel();
    wanted = rule;
    lastInstant = "";
    if (isWaitingForIt) return;
    const isAtEnd = await journey.go(
      (events, from) => searchFor(new RuleReader(events, from, ruleViewpoint()), rule),
      (destination) => (destination.isFound ? destination : null),
    );
    if (isAtEnd) lastInstant = instant;
  }

  function searchFor(reader: RuleReader, rule: RuleId): Searcher {
    const searcher: Searcher = {
      get cluster() {
        return reader.cluster;
      },
      readThrough: (events, seq) => reader.readThrough(events, seq) && searcher,
      settledAfter: (seq, isEnd) => reader.findAfter(seq, rule, storeId, isEnd),
    };
    return searcher;
  }

  const status = $derived.by(() => {
    if (journey.isWaiting) return t("The picture will stop when this rule applies. Press it again to stop waiting.");
    if (lastInstant !== instant) return "";
    if (storeId > 0)
      return t("No later use of this rule by {store} was found. Press “All stores” to include the others.", { store: storeName(storeId) });
    if (!onScreen.isSimulated) return t("The events that are known do not show this rule again.");
    return onScreen.config?.workloads.length
      ? t("This rule does not apply soon, unless you act.")
      : t("This rule does not apply in the next {seconds} seconds, unless you act.", { seconds: restSeconds });
  });

  let list: HTMLElement;
  const itemOf = (id: RuleId): HTMLElement => list.querySelector(`[data-rule="${id}"]`)!;

  /** Moves only the panel. On a phone, scrollIntoView would also move the stage out of sight. */
  function scrollTo(item: Element): void {
    const headerBottom = list.previousElementSibling!.getBoundingClientRect().bottom;
    list.closest("[role=tabpanel]")!.scrollTop += item.getBoundingClientRect().top - headerBottom - 4;
  }

  // A link or a finding has asked for a rule.
  let pointedAt = $state<RuleId | null>(null);
  $effect(() => {
    const rule = findRule(panels.rule);
    if (!rule) return;
    panels.rule = "";
    pointedAt = rule.id;
    const item = itemOf(rule.id);
    const changes = item.querySelector("details");
    if (changes) changes.open = true;
    scrollTo(item);
    takeFocus(item, { preventScroll: true });
  });

  // The list follows the steps of a paused run. It stays where it is while the user works in it.
  $effect(() => {
    const first = applications.at(0)?.rule;
    if (!first || onScreen.playing || list.matches(":hover, :focus-within")) return;
    const item = itemOf(first).firstElementChild!;
    const [box, header, panel] = [item, list.previousElementSibling!, list.closest("[role=tabpanel]")!].map((part) =>
      part.getBoundingClientRect(),
    );
    if (box.top < header.bottom || box.bottom > panel.bottom) scrollTo(item);
  });
</script>

{#snippet words({ statement, section }: Rule)}
  {say(statement)}
  {#if section}<span class="section">{say(section)}</span>{/if}
{/snippet}

<section aria-label={t("Rules")}>
  <header>
    <h2>
      {t("Rules")}
      <span class="who">{heading}</span>
      {#if storeId > 0}
        <button class="as-link" type="button" onclick={() => sharedSelection.select({ kind: "none" })}>{t("All stores")}</button>
      {/if}
    </h2>
    <!-- It can be scrolled with the keyboard. -->
    <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
    <div
      class="now"
      role="log"
      aria-label={t("What the rules have just done")}
      aria-live={onScreen.playing ? "off" : "polite"}
      tabindex="0"
    >
      {#each applications as { sentence, isBroken, rule, seq }, at (at)}
        <p class={{ bad: isBroken }}>
          {sentence}
          {#if !onScreen.playing}<CodeLink {seq} {rule} class="as-link" />{/if}
        </p>
      {:else}
        <p class="muted">
          {#if onScreen.isInferred}
            {t("Only the messages of this program are seen, so it is not known which rules it follows.")}
          {:else}
            {t("The events show no rule at this instant.")}
            {#if canPlay}{t("Press a rule to play until it applies.")}{/if}
          {/if}
        </p>
      {/each}
    </div>
  </header>
  <div class="list" bind:this={list}>
    {#each ruleGroups as { title, kind, rules } (title)}
      <h3>{say(title)}</h3>
      <ul>
        {#each rules as rule (rule.id)}
          {const marks = $derived(applications.filter((application) => application.rule === rule.id))}
          {const changes = $derived(ruleChanges.filter((change) => isChanged(rule.id, [change])))}
          <li
            data-rule={rule.id}
            tabindex="-1"
            class={{
              marked: marks.length > 0,
              broken: marks.some(({ isBroken }) => isBroken) || found.includes(rule.id),
              "pointed-at": pointedAt === rule.id,
              addition: kind === "addition",
            }}
            aria-current={marks.length > 0 ? "step" : undefined}
          >
            {#if canPlay && kind !== "property"}
              <button class="rule" type="button" title={t("Play until this rule applies")} onclick={() => void playUntil(rule.id)}>
                {@render words(rule)}
              </button>
            {:else}
              <p class="rule">{@render words(rule)}</p>
            {/if}
            {#if found.includes(rule.id)}<p class="note bad">{t("The test has found this broken.")}</p>{/if}
            {#if wanted === rule.id && status}<p class="note wait" role="status">{status}</p>{/if}
            {#if changes.length > 0 && !onScreen.isInferred}<RuleChanges {changes} />{/if}
          </li>
        {/each}
      </ul>
    {/each}
  </div>
</section>

<style>
  header {
    position: sticky;
    z-index: 1;
    top: -0.5rem;
    margin: -0.5rem -1rem 0;
    padding: 0 1rem 0.2rem;
    border-bottom: 1px solid var(--line);
    background: var(--panel);
  }

  h2 {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 0 0.6rem;
    min-height: 2.2rem;
    margin: 0;
  }

  .who {
    color: var(--text);
  }

  /* Its height is fixed, so that the rules below do not move. */
  .now {
    height: 6.4rem;
    overflow: auto;
    line-height: 1.3;
  }

  .now p + p {
    margin-top: 0.25rem;
    font-size: 0.925rem;
  }

  .now p:first-child:not(.muted) {
    font-weight: 600;
  }

  h3 {
    margin: 0.8rem 0 0.15rem;
    color: var(--muted);
    font-size: 0.925rem;
  }

  ul {
    margin-inline: -0.45rem;
  }

  li {
    border-left: 3px solid transparent;
    border-radius: 0.3rem;
    outline: none;
  }

  .rule {
    display: block;
    width: 100%;
    padding: 0.25rem 0.45rem;
    border-radius: 0.3rem;
    line-height: 1.3;
    text-align: left;
    scroll-margin-top: 12.5rem;
  }

  button.rule:hover {
    background: var(--hover);
  }

  .addition .rule {
    font-style: italic;
  }

  .section {
    color: var(--faint);
    font-size: 0.925rem;
    font-style: normal;
    white-space: nowrap;
  }

  .pointed-at {
    box-shadow: 0 0 0 1px var(--line-strong);
  }

  .marked,
  .broken {
    border-left-color: var(--focus);
  }

  .marked > .rule {
    background: color-mix(in srgb, var(--focus) 14%, transparent);
  }

  .broken {
    border-left-color: var(--bad);
  }

  .note {
    margin: 0 0.45rem 0.25rem;
    font-size: 0.925rem;
  }

  @media (max-height: 760px), (max-width: 860px) {
    .now {
      height: 4rem;
    }

    .rule {
      scroll-margin-top: 10rem;
    }
  }

  /* A transparent border would be drawn, too. */
  @media (forced-colors: active) {
    li:not(.marked, .broken) {
      border-left-color: Canvas;
    }
  }
</style>
