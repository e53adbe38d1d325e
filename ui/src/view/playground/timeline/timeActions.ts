/** What moves through time. The playback controls and the search both offer these. */
import { t, tc } from "../../../i18n";
import { Capability } from "../../../pb/sessionpb/v1/session_pb";
import { contributions } from "../../session/contributions.svelte";
import { dialogs } from "../../session/dialogs.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import { playback } from "../../session/playback";
import { runs } from "../../session/runs";
import { reportMissingPart } from "../../session/shell/controls.svelte";
import { canPressStep, pressStep } from "../../session/shell/pressStep";
import { stepping } from "../../session/stepping.svelte";

export interface TimeAction {
  name(): string;
  detail(): string;
  isPossible(): boolean;
  run(): unknown;
}

/** A step plays in several legs, and pauses between them. */
export const isMoving = (): boolean => onScreen.playing || stepping.isMoving;

const canStep = (): boolean => onScreen.can(Capability.STEP);
const canGoBack = (): boolean => onScreen.can(Capability.GO_BACK);
const hasPast = (): boolean => canGoBack() && onScreen.seq > 1;

export const timeActions = {
  play: {
    name: () => (isMoving() ? t("Pause") : t("Play")),
    detail: () => (isMoving() ? t("Pause (Space)") : t("Play (Space)")),
    isPossible: () => onScreen.can(Capability.PLAY),
    run: () => playback.toggle(),
  },
  step: {
    name: () => tc("button that goes to the next moment", "Step"),
    detail: () => t("Go to the next moment that matters (S)"),
    isPossible: () => canPressStep("forward"),
    run: () => pressStep("forward").catch(reportMissingPart),
  },
  back: {
    name: () => tc("button that goes to the previous moment", "Back"),
    detail: () => t("Back to the previous moment (B)"),
    isPossible: () => canPressStep("back"),
    run: () => pressStep("back").catch(reportMissingPart),
  },
  tick: {
    name: () => tc("button that runs to the next tick", "Tick"),
    detail: () => t("Advance every running store by one tick; hold to repeat (T)"),
    isPossible: () => canStep() && !onScreen.isInferred,
    run: () => playback.tick(),
  },
  nextMessage: {
    name: () => t("Next message"),
    detail: () => t("Run until a message is delivered or lost (M)"),
    isPossible: canStep,
    run: () => playback.nextMessage(),
  },
  nextEvent: { name: () => t("Next event"), detail: () => t("Next event (→)"), isPossible: canStep, run: () => playback.nextEvent() },
  previousEvent: {
    name: () => t("Previous event"),
    detail: () => t("Previous event (←)"),
    isPossible: hasPast,
    run: () => playback.previousEvent(),
  },
  first: { name: () => t("First event"), detail: () => t("rewind to the start"), isPossible: hasPast, run: () => playback.seek(1) },
  newest: {
    name: () => t("Newest event"),
    detail: () => t("return from the past to now, the latest instant"),
    isPossible: () => canGoBack() && onScreen.seq < onScreen.headSeq,
    run: () => playback.newest(),
  },
  reset: {
    name: () => t("Reset"),
    detail: () => t("Reset: restart with the same seed"),
    isPossible: () => !onScreen.lacks(Capability.RESET) && !["loading", "replaying"].includes(onScreen.condition.kind),
    run: () => runs.restartRun(),
  },
  branches: {
    name: () => t("Branches"),
    detail: () => t("the futures that you have left by acting in the past"),
    isPossible: () => canGoBack() && contributions.activity.ownsRun === true,
    run: () => (dialogs.branches = true),
  },
} satisfies Record<string, TimeAction>;
