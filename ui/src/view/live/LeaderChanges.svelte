<!-- Why the leader of an etcd cluster changed, from its logs: a sentence, the lines that prove it, and what to do next. -->
<script module lang="ts">
  /** An event stays the same, and so does what it explains. */
  const explanations = new WeakMap<Event, LeaderChange>();

  function explanationOf(event: Event): (LeaderChange & { readonly sentence: string }) | null {
    if (event.body.case !== "foundInLog" || event.body.value.leaderChange.length === 0) return null;
    const { leaderChange, text } = event.body.value;
    const change = explanations.get(event) ?? fromBinary(LeaderChangeSchema, leaderChange);
    explanations.set(event, change);
    return { ...change, sentence: text };
  }
</script>

<script lang="ts">
  import { fromBinary } from "@bufbuild/protobuf";
  import { untrack } from "svelte";
  import { storeName } from "../../model/describe";
  import { incidentRun } from "../../model/actions/incidentRun";
  import { formatDate, formatSeconds } from "../../model/format";
  import { LeaderChangeSchema, type Evidence, type LeaderChange } from "../../pb/etcdpb/v1/etcdpb_pb";
  import { Role, type Event } from "../../pb/sessionpb/v1/event_pb";
  import { readExcerpt, shortLine, type LogExcerpt } from "../../source/logs/logExcerpt";
  import { router } from "../navigation/router.svelte";
  import { session } from "../session/session.svelte";
  import { sharedSelection } from "../session/sharedSelection.svelte";
  import { spanMicrosDefault, spanMicrosMin } from "../timeline/chart/followPlayhead";
  import { timelineWindow } from "../timeline/chart/timeWindow.svelte";
  import { openedRecording } from "./openedRecording.svelte";

  const changes = $derived(
    (session.run.events?.summary.marks ?? []).flatMap((mark) => {
      const change = explanationOf(mark.event);
      return change ? [{ seq: mark.seq, timeMicros: mark.timeMicros, ...change }] : [];
    }),
  );
  let chosenSeq = $state(0);
  const chosen = $derived(changes.find((c) => c.seq === chosenSeq) ?? changes.at(-1));
  const notes = $derived(openedRecording.shown?.notes ?? []);
  const severalDays = $derived(changes.length > 1 && formatDate(changes[0].timeMicros) !== formatDate(changes[changes.length - 1].timeMicros));

  const explainedAfterMicros = 4e6;
  const electionEventsMax = 200;

  // An election takes a few milliseconds. The diagram shows all of it, vote by vote.
  const shownSeq = $derived(openedRecording.shown ? chosen?.seq : undefined);
  $effect(() => {
    if (!shownSeq) return;
    const span = untrack(() => Math.max(spanMicrosMin, 1.8 * electionMicros(shownSeq, chosen!)));
    timelineWindow.span = span;
    timelineWindow.end = untrack(() => chosen!.timeMicros) + 0.35 * span;
    return () => (timelineWindow.span = spanMicrosDefault);
  });

  /** How long the winner's campaign took. */
  function electionMicros(seq: number, { timeMicros, toStore }: { readonly timeMicros: number; readonly toStore: bigint }): number {
    const before = session.run.events?.eventsBetween(Math.max(0, seq - electionEventsMax), seq) ?? [];
    const began = before.findLast(({ storeId, body }) => storeId === toStore && body.case === "roleChanged" && body.value.roleBefore === Role.FOLLOWER && body.value.role !== Role.FOLLOWER);
    return began ? timeMicros - Number(began.timeMicros) : spanMicrosDefault / 2;
  }

  /** The line whose place in its log is shown. */
  let opened = $state.raw<{ readonly line: Evidence; readonly excerpt: LogExcerpt | null } | null>(null);

  const seqOf = (line: Evidence): number => chosen!.seq + Number(line.eventsAfter);

  async function open(line: Evidence): Promise<void> {
    const seq = seqOf(line);
    void session.seek(seq);
    sharedSelection.select({ kind: "event", seq });
    if (opened?.line === line) {
      opened = null;
      return;
    }
    opened = { line, excerpt: null };
    const file = openedRecording.opened?.files.find(({ name }) => name === line.file);
    const excerpt = file ? await readExcerpt(file, Number(line.line), Number(line.offset)).catch(() => null) : null;
    if (opened?.line === line) opened = { line, excerpt };
  }

  function timeOf(line: Evidence): string {
    if (line.eventsAfter === 0n) return ""; // The logs of a running cluster do not say which event shows the line.
    const [event] = session.run.events?.eventsBetween(seqOf(line) - 1, seqOf(line)) ?? [];
    return event ? formatSeconds(Number(event.timeMicros)) : "";
  }

  function choose(seq: number): void {
    chosenSeq = seq;
    opened = null;
    void session.seek(seq);
  }

  /** Plays the election from the first line that shows that something is wrong. */
  async function replay(): Promise<void> {
    const { evidence, seq, timeMicros, withoutLeaderMicros } = chosen!;
    // In a running cluster, the explanation follows a few seconds after the election.
    const began = timeMicros - Number(withoutLeaderMicros) - explainedAfterMicros;
    const election = evidence.some((line) => line.eventsAfter !== 0n) ? undefined : session.run.events?.summary.marks.find((mark) => mark.timeMicros >= began);
    const first = election?.seq ?? Math.min(...evidence.map(seqOf), seq);
    await session.seek(Math.max(1, first - 1));
    session.play();
  }

  async function simulate(): Promise<void> {
    const change = chosen!;
    const logged = { raft: session.config?.raft, stores: session.cluster.stores.length };
    const names = session.cluster.stores.map((s) => `S${s.id} is ${storeName(s.id)}`);
    await router.navigate(router.playground);
    const { signal, activity } = session;
    await session.loaded();
    if (signal.aborted || !activity.ownsRun) return;
    const { configDefault, limits } = session.hello!;
    const run = incidentRun(change, configDefault!, logged, limits!.storesMax);
    if (!run) {
      session.notice = { tone: "bad", sentence: "The simulation cannot show this: the logs do not tell the cause, or the cluster is too large." };
      return;
    }
    const sentence = `This simulated cluster is about to lose its leader for the same reason: ${names.join(", ")}. Press Play to see it. Then open “seed”, and try the same run with pre-vote, longer timeouts or more stores.`;
    await session.reset(run, { restorePosition: true, keepPrevious: true, sentence });
  }

  /** Splits text into commands, addresses and words. */
  function parts(text: string): readonly string[] {
    return text.split(/(`[^`]+`|https:\/\/\S+)/);
  }
</script>

<section aria-labelledby="changes-title">
  <h2 id="changes-title">Why the leader changed</h2>
  {#if changes.length > 1}
    <ol class="changes" aria-label="Changes of leader">
      {#each changes as change (change.seq)}
        <li>
          <button type="button" aria-pressed={change === chosen} onclick={() => choose(change.seq)}>
            <span class="mono">{severalDays ? `${formatDate(change.timeMicros).slice(5)} ` : ""}{formatSeconds(change.timeMicros, 0)}</span>
            <span>{change.fromStore ? storeName(Number(change.fromStore)) : "?"} → {change.toStore ? storeName(Number(change.toStore)) : "nobody"}</span>
            <span class="muted">{change.causes[0].replaceAll("_", " ")}</span>
          </button>
        </li>
      {/each}
    </ol>
  {/if}
  {#if chosen}
    <p class="sentence">{chosen.sentence}</p>
    <div class="button-row">
      <button class="btn primary" type="button" onclick={() => void replay()}>Play the election</button>
      {#if chosen.causes[0] !== "unknown" && chosen.fromStore}
        <button class="btn" type="button" title="Opens a simulated cluster shortly before the same fault, to try what would have helped" onclick={() => void simulate()}>What if?</button>
      {/if}
    </div>
    {#if chosen.evidence.length > 0}
      <h3>Evidence</h3>
      <ol class="evidence" aria-label="Evidence">
        {#each chosen.evidence as line, at (at)}
          {@const isOpen = opened?.line === line}
          <li>
            <button type="button" aria-expanded={isOpen} title={line.line > 0n ? "Go to this moment, and show the line in its log" : undefined} onclick={() => void open(line)}>
              <span>{line.text}</span>
              <span class="muted mono">{timeOf(line)} {line.file}{line.line > 0n ? `:${line.line}` : ""}</span>
            </button>
            {#if isOpen && opened?.excerpt}
              <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
              <div class="log mono" role="region" aria-label="{line.file}, around line {line.line}" tabindex="0">
                {#each opened.excerpt.lines as text, at (at)}
                  {@const number = opened.excerpt.first + at}
                  <div class:here={number === Number(line.line)} title={text}><span class="muted">{number}</span> {shortLine(text)}</div>
                {/each}
              </div>
            {/if}
          </li>
        {/each}
      </ol>
    {/if}
    {#if chosen.advice.length > 0}
      <h3>What to do next</h3>
      {#each chosen.advice as advice (advice)}
        <p>
          {#each parts(advice) as part, at (at)}
            {#if part.startsWith("`")}<code>{part.slice(1, -1)}</code>{:else if part.startsWith("https://")}<a class="as-link" href={part} target="_blank" rel="noreferrer">{part}</a>{:else}{part}{/if}
          {/each}
        </p>
      {/each}
    {/if}
  {/if}
  {#each notes as note (note)}<p class="muted">{note}</p>{/each}
</section>

<style>
  section {
    display: flex;
    flex-direction: column;
    gap: 0.6rem;
  }

  h2,
  h3,
  p {
    margin: 0;
  }

  h3 {
    margin-top: 0.4rem;
    font-size: 1rem;
  }

  .sentence {
    font-size: 1.1rem;
    line-height: 1.5;
  }

  ol {
    margin: 0 -0.45rem;
    padding: 0;
    list-style: none;
  }

  .changes {
    max-height: 11rem;
    overflow: auto;
  }

  li button {
    display: flex;
    flex-wrap: wrap;
    gap: 0.1rem 0.7rem;
    width: 100%;
    padding: 0.25rem 0.45rem;
    border: 0;
    border-radius: 0.4rem;
    background: none;
    text-align: left;
    overflow-wrap: anywhere;
    cursor: pointer;
  }

  li button:hover {
    background: var(--hover);
  }

  li button:is([aria-pressed="true"], [aria-expanded="true"]) {
    background: var(--raised);
  }

  .log {
    margin: 0.2rem 0.45rem 0.5rem;
    padding: 0.4rem 0;
    overflow: auto;
    border: 1px solid var(--line);
    border-radius: 0.4rem;
    font-size: 0.85rem;
    white-space: pre;
  }

  .log div {
    width: max-content;
    min-width: 100%;
    padding: 0 0.5rem;
  }

  .here {
    background: var(--raised);
  }

  code {
    font: 0.925rem/1.4 var(--mono);
  }
</style>
