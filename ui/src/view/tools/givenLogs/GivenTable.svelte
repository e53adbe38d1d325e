<!-- The log table of the editor: terms and commands, with the fate of each entry. Arrow keys move between its buttons. -->
<script lang="ts">
  import { t, tc } from "../../../i18n";
  import { joinFacts } from "../../../model/words/format";
  import { indexAt, type Fate, type Place, type Server } from "../../../model/givenLogs/analysis";
  import type { WalkFrame } from "../../../model/givenLogs/walk";
  import "../../pictures/logTable/entryLooks.css";
  import { termColour } from "../../widgets/termColour";
  import { describeMarks } from "../../../model/givenLogs/marks";
  import { fateName } from "./fateName";
  import "./fateLooks.css";

  interface Props {
    servers: readonly Server[];
    /** It is shown in place of the servers' own logs, which then cannot be changed. */
    frame?: WalkFrame;
    /** At least this many. */
    columnsMin: number;
    fateOf: (index: number, term: number) => Fate | undefined;
    isMarked: (place: Place, term: number) => boolean;
    /** Index 0 is the server itself. */
    selected: Place | null;
    /** Also for the place after a log's end. */
    onchoose: (place: Place) => void;
    /** A digit was typed on an entry, or on the place after a log's end. */
    ontype: (place: Place, term: number) => void;
  }
  const { servers, frame, columnsMin, fateOf, isMarked, selected, onchoose, ontype }: Props = $props();

  const logs = $derived(frame?.logs ?? servers.map(({ log }) => log));
  const columns = $derived(Math.max(columnsMin, ...logs.map((log) => log.length + (frame ? 0 : 1))));
  const hasCommands = $derived(servers.some(({ commands }) => commands.some(Boolean)));
  let table: HTMLTableElement;
  let focused = $state.raw<Place>({ server: 0, index: 0 });
  const tabStop = $derived(nearest(focused));
  const isAt = (place: Place | null, server: number, index: number): boolean => place?.server === server && place.index === index;

  function nearest({ server, index }: Place): Place {
    const row = Math.max(0, Math.min(server, logs.length - 1));
    return { server: row, index: Math.max(0, Math.min(index, (logs[row]?.length ?? 0) + (frame ? 0 : 1))) };
  }

  function status(server: number): string {
    if (!frame?.step) return describeMarks(servers[server]);
    return frame.step.leader === server ? t("leader") : frame.step.voters.includes(server) ? tc("for a leader", "votes") : "";
  }

  /** In a history or a future, an entry may be on another server than now. */
  function commandOf(server: number, at: number, term: number): string {
    const owner = frame ? servers.find(({ log, commands }) => log[at] === term && commands[at]) : servers[server];
    return owner?.commands[at] ?? "";
  }

  // Long logs scroll to the entries that a step or a reason is about.
  $effect(() => {
    void [frame, servers];
    const cell = table.querySelector<HTMLElement>(".marked") ?? table.querySelector<HTMLElement>(".new");
    if (!cell || selected) return;
    const box = table.parentElement!;
    box.scrollLeft += cell.getBoundingClientRect().left - box.getBoundingClientRect().left - box.clientWidth / 2;
  });

  const moves: Readonly<Partial<Record<string, readonly [rows: number, columns: number]>>> = {
    ArrowLeft: [0, -1],
    ArrowRight: [0, 1],
    ArrowUp: [-1, 0],
    ArrowDown: [1, 0],
    Home: [0, -Infinity],
    End: [0, Infinity],
  };

  function onkeydown(event: KeyboardEvent): void {
    if (/^[1-9]$/.test(event.key) && !frame && tabStop.index > 0 && !event.ctrlKey && !event.metaKey && !event.altKey) {
      ontype(tabStop, Number(event.key));
    }
    const move = moves[event.key];
    if (!move) return;
    event.preventDefault();
    const { server, index } = nearest({ server: tabStop.server + move[0], index: tabStop.index + move[1] });
    table.rows[server + 1].cells[index].querySelector("button")?.focus();
  }

  /** The table handles the events of all its buttons. */
  function placeOf({ target }: Event): Place | null {
    const cell = target instanceof Element ? target.closest("button")?.closest<HTMLTableCellElement>("td, th") : null;
    return cell ? { server: Number(cell.parentElement!.dataset.server), index: cell.cellIndex } : null;
  }

  function onclick(event: MouseEvent): void {
    const place = placeOf(event);
    if (place && !frame) onchoose(place);
  }

  const tabIndex = (server: number, index: number): number => (isAt(tabStop, server, index) ? 0 : -1);
</script>

<div class="given-table">
  <!-- svelte-ignore a11y_no_noninteractive_element_interactions -->
  <table
    bind:this={table}
    {onclick}
    {onkeydown}
    onfocusin={(event) => (focused = placeOf(event) ?? focused)}
    aria-label={t("Given logs")}
    class={{ commands: hasCommands }}
    style:--columns={columns}
  >
    <thead>
      <tr>
        <th scope="col" class="corner">{t("Index")}</th>
        {#each { length: columns }, at (at)}<th scope="col">{indexAt(servers, at + 1)}</th>{/each}
      </tr>
    </thead>
    <tbody>
      {#each servers as { name, unknown }, server (server)}
        {const log = $derived(logs[server])}
        <tr data-server={server}>
          <th scope="row" class={{ leads: frame?.step?.leader === server }}>
            <button
              type="button"
              tabindex={tabIndex(server, 0)}
              aria-disabled={frame !== undefined}
              aria-pressed={isAt(selected, server, 0)}
            >
              <b class="ellipsis" translate="no" title={name}>{name}</b>
              <span>{status(server)}</span>
            </button>
          </th>
          {#each { length: Math.max(columns, log.length) }, at (at)}
            {const [index, term] = $derived([at + 1, log[at]])}
            <td>
              {#if at < log.length}
                {const fate = $derived(fateOf(index, term))}
                {const command = $derived(commandOf(server, at, term))}
                {const marked = $derived(isMarked({ server, index }, term))}
                <button
                  type="button"
                  tabindex={tabIndex(server, index)}
                  aria-disabled={frame !== undefined}
                  class={["log-box entry", fate ? `fate-${fate}` : "", { marked, new: frame?.before && frame.before[server][at] !== term }]}
                  style:--tint={termColour(term)}
                  aria-pressed={isAt(selected, server, index)}
                  aria-label={joinFacts([
                    t("Entry {index} of {server}, term {term}", { index: indexAt(servers, index), server: name, term }),
                    command,
                    fate && fateName(fate),
                    marked && tc("entry", "marked"),
                  ])}
                >
                  {term}
                  {#if command}<small class="ellipsis" translate="no" title={command}>{command}</small>{/if}
                </button>
              {:else if at === log.length && !frame}
                {const label = $derived(t("Add an entry to {server}", { server: name }))}
                <button
                  type="button"
                  tabindex={tabIndex(server, index)}
                  aria-disabled={frame !== undefined}
                  class="log-box add"
                  aria-label={label}
                  title={label}
                >
                  {unknown ? "?" : "+"}
                </button>
              {/if}
            </td>
          {/each}
        </tr>
      {/each}
    </tbody>
  </table>
</div>

<style>
  .given-table {
    overflow-x: auto;
  }

  table {
    width: auto;
    border-collapse: separate;
    border-spacing: 0;
    font-size: 1rem;
  }

  th,
  td {
    padding: 2px;
    border: 0;
    text-align: center;
    vertical-align: middle;
    overflow-wrap: normal;
  }

  thead th {
    min-width: calc(2rem + 4px);
    font-size: 0.925rem;
  }

  .corner,
  tbody th {
    position: sticky;
    left: 0;
    z-index: 1;
    background: var(--panel);
    text-align: left;
  }

  tbody th button {
    display: flex;
    align-items: center;
    gap: 0.4rem;
    width: 100%;
    min-height: 1.9rem;
    padding: 0 0.3rem 0 0;
    border-radius: 4px;
  }

  b {
    min-width: 1.2rem;
    max-width: 7rem;
    color: var(--text);
    text-align: left;
    unicode-bidi: isolate;
  }

  /* A role that comes or goes moves no column. */
  span {
    min-width: 3.2rem;
    text-align: left;
    white-space: nowrap;
  }

  .leads span {
    color: var(--leader);
    font-weight: 600;
  }

  td .log-box {
    width: 100%;
    min-width: 2rem;
    height: 1.9rem;
    padding: 0 0.2rem;
    font-weight: 600;
    text-align: center;
  }

  .commands td .log-box {
    height: 2.6rem;
    line-height: 1.15;
  }

  small {
    display: block;
    max-width: 6rem;
    margin-inline: auto;
    font-size: 0.8rem;
    font-weight: 400;
    unicode-bidi: isolate;
  }

  .add:hover {
    border-color: var(--edge);
  }

  [aria-disabled="true"] {
    cursor: default;
  }

  td .log-box.new {
    background-color: color-mix(in srgb, var(--tint) 35%, var(--panel));
  }

  .marked {
    box-shadow: 0 0 0 2px var(--marked, var(--bad));
  }

  [aria-pressed="true"],
  button:focus-visible {
    outline: 2px solid var(--focus);
    outline-offset: 0;
  }

  /* On a phone, seeing all logs at once counts for more than large cells. The text above edits them, too. */
  @media (max-width: 520px) {
    th,
    td {
      padding: 1px;
    }

    thead th,
    td .log-box,
    span,
    tbody th button {
      min-width: 0 !important;
      min-height: 0 !important;
    }

    table {
      width: min(100%, 6rem + var(--columns) * 2.6rem);
    }

    thead th {
      width: calc(100% / var(--columns));
      font-size: 0.85rem;
    }

    td .log-box {
      min-width: 1.3rem !important;
      height: 2.2rem;
      padding: 0;
    }

    tbody th button {
      flex-direction: column;
      align-items: start;
      justify-content: center;
      gap: 0;
      min-width: 3rem !important;
      height: 2.2rem;
      font-size: 0.85rem;
      line-height: 1.1;
    }
  }
</style>
