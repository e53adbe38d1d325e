/** Decides how much the stage says at an instant, and keeps what has not changed, so that playback draws as little as possible. */
import { isRoutine } from "../../../model/decisions/routine";
import type { EventLog } from "../../../model/eventLog/eventLog";
import type { Reaction } from "../../../model/eventLog/reaction";
import { followsGap, nothingRecent, readRecent, type Recent } from "../../../model/eventLog/recent";
import type { Message } from "../../../model/state/state";
import { joinFacts } from "../../../model/words/format";
import { labelText } from "../../../model/words/labels/label";
import { canvasTheme } from "../../widgets/canvasTheme.svelte";
import { labelFontSize } from "./labels/placeLabels";
import type { TypesetLabel } from "./labels/typeset";
import { isHeldByUser, listMessageLabels, type MessageContext, type MessageLabel } from "./messages/labelledMessages";
import { isSlow, travellingLabels } from "./messages/travellingLabels";
import type { StageGeometry } from "./stageGeometry";
import { describeLastStep, placeStageLabels, type StageLabels, type WantedLabels } from "./stageLabels";
import { listStoreLabels, type StoreContext } from "./stores/storeLabels";

export interface Instant
  extends
    Omit<StoreContext, "recent" | "showsReplication" | "hasMessages" | "isSmall" | "isTight">,
    Omit<MessageContext, "recent">,
    Pick<WantedLabels, "hasValues" | "clientStores" | "violatingStores" | "queues"> {
  readonly geometry: StageGeometry;
  readonly eventLog: EventLog | null;
  /** Those that are drawn. */
  readonly messages: readonly Message[];
  readonly shareOf: (message: Message) => number;
  readonly playing: boolean;
  readonly speedPpm: number;
  /** Entries come and go too quickly to be read while it plays. */
  readonly isFast: boolean;
  readonly reducedMotion: boolean;
  readonly isSampled: boolean;
  /** A lesson's text says what the picture is about, which a heartbeat would distract from. */
  readonly isGuided: boolean;
}

export interface Labelling {
  readonly labels: StageLabels;
  readonly travelling: ReadonlyMap<number, TypesetLabel>;
  readonly steps: Recent["steps"];
  /** For screen readers, whether it has room on the stage or not: the last step, and the labels of stores and of messages, by id. */
  readonly lastStep: string;
  readonly storeFacts: ReadonlyMap<number, string>;
  readonly messageFacts: ReadonlyMap<number, string>;
}

/** More labels of messages would fill the ring of a phone or a slide. */
const tightLabelsMax = 4;
const noFacts: ReadonlyMap<number, string> = new Map();

export class Labeller {
  #placed?: Pick<Labelling, "labels" | "storeFacts"> & { readonly madeOf: readonly unknown[] };
  #travelling: Labelling["travelling"] = new Map();

  label(instant: Instant): Labelling {
    const { cluster, geometry, playing, isAsking, hasValues, clientStores, violatingStores, queues } = instant;
    const isSampled = instant.isSampled || followsGap(cluster);
    const { layout, curves } = geometry;
    const { isTight } = layout;
    const isFast = playing && (instant.isFast || Boolean(cluster.config?.workloads.length));
    const readable = instant.messages.filter((message) => !playing || isHeldByUser(message) || isSlow(message, instant.speedPpm));
    const recent = isFast ? nothingRecent : recentOf(instant, readable);
    const showsReplication = !isFast && !isAsking && !isSampled && !cluster.stores.at(0)?.inferred;
    const wanted = listMessageLabels(readable, { ...instant, recent }).slice(0, isTight ? tightLabelsMax : undefined);
    const hasMessages = wanted.length > 0 || recent.steps.some((step) => step.message && !isRoutineStep(step));
    const stores = listStoreLabels({ ...instant, recent, showsReplication, hasMessages, isTight, isSmall: layout.mode === "small" });

    const travels = ({ message }: MessageLabel): boolean => playing && !instant.reducedMotion && !isHeldByUser(message);
    const lengthOf = ({ from, to }: Message): number => curves.between(from, to).length;
    this.#travelling = travellingLabels(wanted.filter(travels), this.#travelling, labelFontSize(layout), lengthOf);
    const shareOf = (message: Message): number => (playing && !isHeldByUser(message) ? 0.5 : instant.shareOf(message));
    const messages = wanted.filter((label) => !travels(label)).map((label) => ({ ...label, share: shareOf(label.message) }));

    const contents = { stores, messages, hasValues, clientStores, violatingStores, queues };
    // The palette changes with the language, and with that the fonts.
    const madeOf = [geometry, canvasTheme.palette, recent.steps.at(0), JSON.stringify(contents)];
    if (!this.#placed?.madeOf.every((part, at) => part === madeOf[at])) {
      const labels = placeStageLabels(geometry, { ...contents, recent });
      const told = stores.filter(({ fact }) => fact);
      const factsOf = (id: number): string => joinFacts(told.map(({ storeId, fact }) => storeId === id && fact));
      this.#placed = { madeOf, labels, storeFacts: new Map(told.map(({ storeId }) => [storeId, factsOf(storeId)])) };
    }
    const messageFacts = playing ? noFacts : new Map(wanted.map(({ message, wordings }) => [message.id, labelText(wordings[0])]));
    return { ...this.#placed, travelling: this.#travelling, steps: recent.steps, lastStep: describeLastStep(recent), messageFacts };
  }
}

const isRoutineStep = ({ message, before }: Reaction): boolean => message !== undefined && isRoutine(before, message);

function recentOf({ eventLog, cluster, regionId, playing, isAsking, isSampled, isGuided }: Instant, messages: readonly Message[]): Recent {
  // Between sampled events, causes are not known.
  if (isAsking || isSampled) return nothingRecent;
  // A held message would make each update read the recent events again, for as long as it is held.
  const needsCause = (message: Message): boolean => (message.reject || message.readContext) && !isHeldByUser(message);
  if (playing && !messages.some(needsCause)) return nothingRecent;
  const recent = readRecent(eventLog, cluster, regionId);
  const distracts = isGuided && recent.steps.some(isRoutineStep);
  return playing || distracts ? { ...recent, steps: nothingRecent.steps } : recent;
}
