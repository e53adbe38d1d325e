<!-- The symbols that the stage shows, each with its meaning; on request, all symbols and terms. -->
<script lang="ts">
  import { say, t } from "../../../i18n";
  import type { MessageType } from "../../../pb/sessionpb/v1/fault_pb";
  import type { DisplayRole } from "../../../model/state/members";
  import { onScreen } from "../../session/onScreen.svelte";
  import { termName } from "../../widgets/termName";
  import RoleMark from "../../pictures/stage/stores/RoleMark.svelte";
  import { glossary, type GlossaryKey } from "../../widgets/glossary";
  import { messageShape, shapePath } from "../../pictures/stage/messages/messageShape";
  import { messageTerms, seenSymbols } from "./seenSymbols";

  /** Paths drawn on top of each other, each with its own class. */
  type Symbol = readonly (readonly [className: string, path: string])[];

  interface LegendItem {
    readonly term: GlossaryKey;
    readonly symbol?: Symbol;
    readonly role?: DisplayRole;
  }

  const circle = (r: number, x = 0): string => `M${x - r} 0a${r} ${r} 0 1 0 ${2 * r} 0a${r} ${r} 0 1 0 ${-2 * r} 0`;
  const cell = "M-4 -7h8q2 0 2 2v8q0 2 -2 2h-8q-2 0 -2 -2v-8q0 -2 2 -2z";

  function messageItem(term: GlossaryKey, type: MessageType): LegendItem {
    const { shape, size, colour, hollow } = messageShape(type);
    return { term, symbol: [[`tint-${colour} ${hollow ? "hollow" : ""}`, shapePath(shape, Math.min(6, size))]] };
  }

  const roles = ["leader", "follower", "pre-candidate", "candidate", "learner", "down"] as const;
  const others = ["quorum", "term", "region", "epoch", "joint", "transfer", "lease", "hibernating", "tick", "linearizable"] as const;

  const groups: readonly { readonly title: string; readonly items: readonly LegendItem[] }[] = $derived([
    {
      title: t("Stores"),
      items: [
        ...roles.map((role): LegendItem => ({ term: role, role })),
        { term: "paused", symbol: [["held", circle(6.5)], ["bars", "M-2 -3V3M2 -3V3"]] },
        { term: "election timer", symbol: [["track", circle(6)], ["ring", "M0 -6A6 6 0 1 1 -6 0"]] },
        { term: "disk", symbol: [["track", circle(6.5)], ["drum", "M-3 -2V2.3C-3 4.1 3 4.1 3 2.3V-2C3 -3.8 -3 -3.8 -3 -2C-3 -0.2 3 -0.2 3 -2"]] },
        { term: "count", symbol: [["tint-response", circle(3.8, -4.2)], ["tint-response hollow", circle(2.9, 4.2)]] },
      ],
    },
    {
      title: t("Entries in the logs"),
      items: [
        { term: "entry", symbol: [["cell", cell]] },
        { term: "committed", symbol: [["cell full", cell]] },
        { term: "applied", symbol: [["cell full", cell], ["applied", "M-6 7.2H6"]] },
        { term: "not synced", symbol: [["hatch", "M-5.5 -1L0 -6.5M-5.5 4.5L5.5 -6.5M-0.5 5L5.5 -1"], ["cell", cell]] },
        { term: "compacted", symbol: [["compacted", "M-7 -6h14v11h-14z"]] },
      ],
    },
    {
      title: t("Messages"),
      items: [
        { term: "strong arrow", symbol: [["tint-append", "M-8 -1.5H1V-5L8 0L1 5V1.5H-8Z"]] },
        { term: "dashed arrow", symbol: [["tint-append", "M-8 -0.7h3v1.4h-3ZM-3 -0.7h3v1.4h-3ZM2 -3.5L8 0L2 3.5Z"]] },
        ...[...messageTerms].map(([type, term]) => messageItem(term, type)),
        { term: "refused", symbol: [["bad", `${circle(5)}M-3.2 3.2L3.2 -3.2`]] },
        { term: "lost", symbol: [["bad", "M-4.5 -4.5L4.5 4.5M-4.5 4.5L4.5 -4.5"]] },
        { term: "held", symbol: [["held", circle(6.5)], ["bars", "M-2 -3V3M2 -3V3"]] },
      ],
    },
    {
      title: t("Links"),
      items: [
        { term: "cut", symbol: [["bad thin", "M-8 0H-6.5M6.5 0H8M-5.5 -5V5M5.5 -5V5M-2.5 -3L2.5 3M-2.5 3L2.5 -3"]] },
        { term: "clogged", symbol: [["clog", "M3 -7V7"], ["path", "M-7.5 0H1"]] },
      ],
    },
    { title: t("Other terms"), items: others.map((term): LegendItem => ({ term })) },
  ]);

  let all = $state(false);
  const seen = $derived(seenSymbols(onScreen.cluster, onScreen.eventLog));
  const shown = $derived(
    all ? groups : groups.map((g) => ({ ...g, items: g.items.filter((i) => seen.has(i.term)) })).filter((g) => g.items.length > 0),
  );
</script>

{#each shown as { title, items } (items[0].term)}
  <section>
    <h3>{title}</h3>
    <dl>
      {#each items as { term, symbol, role } (term)}
        <dt>
          {#if role}
            <RoleMark {role} />
          {:else if symbol}
            <svg width="16" height="16" viewBox="-8 -8 16 16" aria-hidden="true">
              {#each symbol as [className, d] (d)}<path class={className} {d} />{/each}
            </svg>
          {/if}
          {termName(term)}
        </dt>
        <dd class="muted">{say(glossary[term])}</dd>
      {/each}
    </dl>
  </section>
{/each}
<button class="btn" type="button" onclick={() => (all = !all)}>{all ? t("Show only what is on the stage") : t("Show all symbols and terms")}</button>

<style>
  h3 {
    margin: 0 0 0.3rem;
    font-size: 1rem;
    font-weight: 600;
  }
  dt {
    display: flex;
    align-items: center;
    gap: 0.5rem;
  }
  dt svg {
    flex: none;
  }
  dd {
    margin: 0 0 0.5rem;
  }
  path {
    fill: var(--tint);
  }
  .hollow {
    fill: none;
    stroke: var(--tint);
    stroke-width: 1.8;
  }
  .bad {
    fill: none;
    stroke: var(--bad);
    stroke-width: 2;
    stroke-linecap: round;
  }
  .thin {
    stroke-width: 1.6;
  }
  .clog,
  .path {
    fill: none;
    stroke: var(--leader);
    stroke-width: 3.5;
    stroke-linecap: round;
  }
  .path {
    stroke: var(--edge);
    stroke-width: 1.5;
  }
  .held {
    fill: var(--text);
  }
  .bars {
    fill: none;
    stroke: var(--bg);
    stroke-width: 1.8;
    stroke-linecap: round;
  }
  .track {
    fill: none;
    stroke: var(--line-strong);
    stroke-width: 2.5;
  }
  .ring {
    fill: none;
    stroke: var(--follower);
    stroke-width: 2.5;
    stroke-linecap: round;
  }
  .drum {
    fill: none;
    stroke: var(--text);
    stroke-width: 1.1;
  }
  .compacted {
    fill: var(--panel);
    stroke: var(--edge);
    stroke-dasharray: 4 2;
  }
  .cell {
    fill: none;
    stroke: var(--t1);
    stroke-width: 1.5;
  }
  .cell.full {
    fill: var(--t1);
  }
  .hatch {
    fill: none;
    stroke: var(--t1);
    stroke-width: 1.2;
  }
  .applied {
    fill: none;
    stroke: var(--good);
    stroke-width: 1.8;
  }
</style>
