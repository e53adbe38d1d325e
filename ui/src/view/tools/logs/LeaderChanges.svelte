<!-- Each change of leader that the logs of a cluster show: a sentence, the lines that prove it, and what to do next. -->
<script lang="ts">
  import { fromCore, t, tc } from "../../../i18n";
  import { storeName } from "../../../model/words/describe";
  import { formatDate, formatSeconds } from "../../../model/words/format";
  import type { Evidence } from "../../../pb/etcdpb/v1/etcdpb_pb";
  import { onScreen } from "../../session/onScreen.svelte";
  import { playback } from "../../session/playback";
  import { leaderChanges } from "./elections";
  import FindingDetails from "./FindingDetails.svelte";
  import { openedRecording } from "../../session/openedRecording.svelte";

  /** inAnswer: the answer around it has the title and the notes. */
  const { inAnswer = false }: { inAnswer?: boolean } = $props();

  const changes = $derived(leaderChanges());
  let chosenSeq = $state(0);
  const chosen = $derived(changes.find((c) => c.seq === chosenSeq) ?? changes.at(-1));
  const notes = $derived(inAnswer ? [] : (openedRecording.shown?.notes ?? []));
  const severalDays = $derived(
    changes.length > 1 && formatDate(changes[0].timeMicros) !== formatDate(changes[changes.length - 1].timeMicros),
  );

  const seqOf = (line: Evidence): number => chosen!.seq + Number(line.eventsAfter);

  function timeOf(line: Evidence): string {
    if (line.eventsAfter === 0n || !openedRecording.hasTimes) return ""; // The logs of a running cluster do not say which event shows the line.
    const [event] = onScreen.run.events?.eventsBetween(seqOf(line) - 1, seqOf(line)) ?? [];
    return event ? formatSeconds(Number(event.timeMicros)) : "";
  }

  function causeLabel(cause: string): string {
    const labels = new Map([
      ["killed", tc("why a leader was lost", "killed")],
      ["stopped", tc("why a leader was lost", "stopped")],
      ["transferred", tc("why a leader was lost", "transferred")],
      ["removed", tc("why a leader was lost", "removed")],
      ["frozen", tc("why a leader was lost", "frozen")],
      ["disk", tc("why a leader was lost", "disk")],
      ["network", tc("why a leader was lost", "network")],
      ["quorum_lost", tc("why a leader was lost", "quorum lost")],
      ["disturbed", tc("why a leader was lost", "disturbed")],
      ["unknown", tc("why a leader was lost", "unknown")],
    ]);
    return labels.get(cause) ?? cause;
  }

  function choose(seq: number): void {
    chosenSeq = seq;
    void playback.seek(seq);
  }
</script>

<section class="column" aria-labelledby={inAnswer ? undefined : "changes-title"}>
  {#if !inAnswer}<h2 id="changes-title">{t("Why the leader changed")}</h2>{/if}
  {#if changes.length > 1}
    <ol class="changes choice-list" aria-label={t("Changes of leader")}>
      {#each changes as change (change.seq)}
        <li>
          <button type="button" aria-pressed={change === chosen} onclick={() => choose(change.seq)}>
            {#if openedRecording.hasTimes}<span class="mono">
                {severalDays ? `${formatDate(change.timeMicros).slice(5)} ` : ""}{formatSeconds(change.timeMicros, 0)}
              </span>{/if}
            <span>
              {change.fromStore ? storeName(Number(change.fromStore)) : "?"} → {change.toStore
                ? storeName(Number(change.toStore))
                : tc("as the new leader", "nobody")}
            </span>
            <span class="muted">{causeLabel(change.causes[0])}</span>
          </button>
        </li>
      {/each}
    </ol>
  {/if}
  {#if chosen}
    <p class="sentence">{chosen.sentence}</p>
    <FindingDetails change={chosen} evidence={chosen.evidence} advice={chosen.advice} {seqOf} {timeOf} />
  {/if}
  {#each notes as note (note)}<p class="muted">{fromCore(note)}</p>{/each}
</section>

<style>
  h2 {
    margin: 0;
  }

  .sentence {
    font-size: 1.1rem;
    line-height: 1.5;
  }

  .changes {
    max-height: 11rem;
    overflow: auto;
  }

  li button[aria-pressed="true"] {
    background: var(--raised);
  }
</style>
