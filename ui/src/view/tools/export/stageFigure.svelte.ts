/** Draws the stage for pictures, in a size and theme of its own, next to the one on the page. */
import { flushSync, mount, unmount } from "svelte";
import { extendEventLog, startEventLog, type EventLog } from "../../../model/eventLog/eventLog";
import { changedEntries, recentEvents, type EntryRange } from "../../../model/eventLog/recent";
import { storeName } from "../../../model/words/describe/names";
import { describeCluster } from "../../../model/words/describe/summary";
import { joinSentences, withDetail, withFullStop } from "../../../model/words/format";
import { noSelection, type Selection, type Trace } from "../../../model/navigation/selection";
import { listRegions } from "../../../model/state/regions";
import { noCluster, type Cluster } from "../../../model/state/state";
import type Stage from "../../pictures/stage/Stage.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import { canvasTheme } from "../../widgets/canvasTheme.svelte";
import { contributions } from "../../session/contributions.svelte";
import type { Theme } from "../../session/preferences.svelte";
import type { Figure } from "./picture";
import { copyElements } from "./standaloneSvg";

const stageSize = { width: 720, height: 600 };

/** It is passed in: an import from a part that is loaded later would split the first load into more files. */
export type StageComponent = typeof Stage;

interface Shown {
  readonly cluster: Cluster;
  readonly nowMicros: number;
  readonly regionId: number;
  readonly selection?: Selection;
  readonly trace?: Trace | null;
}

/** The stage, or what takes its place in a picture. */
export interface MainFigure extends Figure {
  /** The entries that its last step has changed. */
  readonly changed?: readonly EntryRange[];
}

export class StageFigure {
  readonly #host = document.createElement("div");
  readonly #stage: ReturnType<StageComponent>;
  readonly #animated: boolean;
  #shown = $state.raw<Shown>({ cluster: noCluster, nowMicros: 0, regionId: 1 });

  /** animated: messages that were just lost fade, as on the page. */
  constructor(component: StageComponent, theme: Theme, animated = false) {
    this.#animated = animated;
    const host = this.#host;
    host.dataset.theme = theme;
    host.inert = true;
    host.translate = false;
    host.ariaHidden = "true";
    const { width, height } = stageSize;
    Object.assign(host.style, { position: "fixed", left: "-9999px", top: "0", width: `${width * canvasTheme.zoom}px`, height: `${height * canvasTheme.zoom}px` });
    document.body.append(host);
    const shown = () => this.#shown;
    const nothing = () => {};
    this.#stage = mount(component, {
      target: host,
      props: {
        get cluster() {
          return shown().cluster;
        },
        get region() {
          return listRegions(shown().cluster).find((r) => r.id === shown().regionId);
        },
        get regionId() {
          return shown().regionId;
        },
        get nowMicros() {
          return shown().nowMicros;
        },
        get selection() {
          return shown().selection ?? noSelection;
        },
        get trace() {
          return shown().trace ?? null;
        },
        get eventLog() {
          return eventLogBefore(shown().cluster);
        },
        isAsking: contributions.isAsking,
        isGuided: contributions.activity.guided,
        isSampled: contributions.activity.isSampled,
        owners: contributions.of("owners"),
        hovered: noSelection,
        playing: animated,
        can: () => false,
        onselect: nothing,
        onhover: nothing,
        onaction: nothing,
        onchoose: nothing,
      },
    });
  }

  /** elapsedMillis: since the previous figure, for animations. */
  draw(shown: Shown, elapsedMillis = 0): MainFigure {
    this.#shown = shown;
    flushSync();
    for (const animation of this.#host.getAnimations({ subtree: true })) {
      // Without its animation, a message that was just lost is visible.
      if (!this.#animated || elapsedMillis === 0) animation.cancel();
      else advance(animation, elapsedMillis);
    }
    const style = getComputedStyle(this.#host);
    const read = (name: string) => style.getPropertyValue(name).trim();
    const told = this.#stage.told();
    const facts = [told.lastStep, ...[...told.storeFacts].map(([storeId, fact]) => withDetail(storeName(storeId), fact))];
    const description = joinSentences([describeCluster(shown.cluster, shown.regionId), ...facts.filter(Boolean).map(withFullStop)]);
    return { ...stageSize, content: copyElements(this.#host.querySelectorAll(".stage > svg, .stage > .messages")), background: read("--bg"), colour: read("--text"), font: read("--font"), description, changed: changedEntries(told) };
  }

  remove(): void {
    void unmount(this.#stage);
    this.#host.remove();
  }
}

/** Draws one instant. */
export function drawStage(component: StageComponent, theme: Theme, shown: Shown): MainFigure {
  const stage = new StageFigure(component, theme);
  const figure = stage.draw(shown);
  stage.remove();
  return figure;
}

/** The events that explain an instant, which may be older than the page's event log. */
function eventLogBefore({ seq }: Cluster): EventLog | null {
  const events = onScreen.knownEvents;
  if (!events || seq <= events.startSeq || seq > events.lastSeq) return null;
  const from = Math.max(events.startSeq, seq - recentEvents);
  return extendEventLog(startEventLog(events.clusterAt(from)), events.eventsBetween(from, seq));
}

/** Animations follow the frames, however long each takes to draw. */
function advance(animation: Animation, elapsedMillis: number): void {
  const end = Number(animation.effect?.getComputedTiming().endTime ?? 0);
  const millis = Number(animation.currentTime ?? 0) + elapsedMillis;
  animation.pause();
  if (millis < end) animation.currentTime = millis;
  else animation.finish();
}
