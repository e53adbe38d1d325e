/**
 * The playground. Opening a run adds it to the user's runs, and never replaces one: each has its own entry in the browser's history, and is
 * saved as the user goes. The run on the stage waits, paused, while the page is elsewhere. See docs/decisions/your-work.md.
 */
import { create } from "@bufbuild/protobuf";
import { t, type Wording } from "../../i18n";
import { joinSentences, toSentence } from "../../model/words/format";
import { needsMigration } from "../../model/runs/revision";
import { ownRun, teachersRun, type PlaygroundRoute } from "../../model/navigation/route";
import { RunSchema, type Run } from "../../pb/sessionpb/v1/run_pb";
import { keepFiles } from "../../source/files/keptFiles";
import { decodeShareLink, ShareLinkError } from "../../source/runs/shareLink";
import { Simulation } from "../../source/simulation/simulation";
import { StateViewer } from "../../source/stateViewer";
import { hasTabHadRun, tabStorage } from "../../source/storage";
import { KeptRun } from "../../source/work/keptRun";
import { onLeaving } from "../../source/work/work";
import { presenting } from "../session/navigation/presenting.svelte";
import { router, type Place } from "../session/navigation/router.svelte";
import type { Activity, OpenOptions } from "../session/activity";
import { PauseConditions } from "../session/pauseConditions.svelte";
import { contributions } from "../session/contributions.svelte";
import { extensions } from "../session/extensions";
import { notices, type NoticeAction } from "../session/notices.svelte";
import { onScreen } from "../session/onScreen.svelte";
import { playback } from "../session/playback";
import { runs } from "../session/runs";
import { openComparison } from "./compare/openComparison";

/** The id of the tab's last run that has no link. An address that names no run leads there. */
const ownRunKey = "raftplay.ownRun";

class Playground implements Activity {
  readonly ownsRun = true;
  readonly viewer = new StateViewer(() => queueMicrotask(() => this.kept?.update()));
  readonly source = new Simulation(this.viewer);
  readonly pauseConditions = new PauseConditions();
  /** Resolves when the run that was asked for last is on the stage, or has failed. */
  begun: Promise<void> | undefined;
  /** The run on the stage; null while another one is being opened. */
  kept = $state.raw<KeptRun | null>(null);
  isFromFile = $state(false);
  /** The link that was found last, and its run. */
  sent: { readonly link: string; readonly run: Run } | null = null;
  #played = false;
  /** How many runs wait for their turn, or are being opened. */
  #opening = $state(0);
  /** The id of the run that was opened last. The one on the stage may be its migrated copy. */
  #openedId = "";
  /** The runs that an earlier version has left in this tab, by their links. */
  #migrated: Promise<Map<string, string>> | null = null;

  get title(): string {
    const { link } = router.playground;
    return link === teachersRun.link ? t("Your teacher’s run") : link && t("Shared run");
  }

  get isOpening(): boolean {
    return this.#opening > 0;
  }

  enter(signal: AbortSignal): void {
    if (!this.begun) {
      this.source.start();
      // Another tab may have stored its own position in the same run.
      onLeaving(() => void this.kept?.save());
    }
    const route = router.playground;
    void this.#inTurn(signal, () => this.#arrive(route, signal));
    signal.addEventListener("abort", () => {
      const pause = (): void => void this.source.send({ case: "pause", value: {} });
      // That also ends the replay of a run that is being opened.
      if (!this.kept && this.viewer.state.hello) pause();
      // A request to play may still be on its way.
      this.viewer.changed = () => {
        if (this.#played || !this.viewer.state.status?.playing) return;
        this.#played = true;
        pause();
      };
      this.viewer.changed({});
    });
  }

  /** Opens a run beside the others. Reports whether it is on the stage. */
  async open(run: Run, options: OpenOptions = {}): Promise<boolean> {
    const { play = false, branches, about, isWork = false, isLed = false, sentence } = options;
    if (!isLed && extensions.isHeld()) return false;
    const kept = new KeptRun({ run, seq: 0n, playing: play, branches }, about);
    if (isWork) void kept.save(true);
    if (!isLed) extensions.handler("userMoved")?.();
    const { signal } = onScreen;
    const route = { ...ownRun, link: isLed ? router.playground.link : "" };
    await this.#inTurn(signal, () => this.#show(kept, route, isLed ? "replace" : "push", signal));
    if (this.#openedId !== kept.id || contributions.activity !== this) return false;
    const opened = runs.describeOpened(run);
    // In Present, a notice would take the place of the slide's caption.
    if ((sentence || opened()) && !presenting.isOn) notices.inform(() => joinSentences([sentence?.(), opened()]));
    return true;
  }

  /** An action waits for the run that is being opened. The one that makes way could no longer save it. */
  readonly beforeAct = (): Promise<void> | undefined => (this.isOpening ? this.begun : undefined);

  /** The route to a run that has not been saved yet. */
  routeTo(kept: KeptRun): PlaygroundRoute {
    void kept.save();
    return { ...ownRun, run: kept.id };
  }

  /** One run is opened at a time. A later one stops the replay of an earlier one. */
  #inTurn(signal: AbortSignal, open: () => Promise<void>): Promise<void> {
    runs.stopOpening();
    const next = async (): Promise<void> => {
      if (!signal.aborted) await runs.readyForRun();
      if (!signal.aborted) await open();
    };
    this.#opening++;
    return (this.begun = (this.begun ?? Promise.resolve()).then(next, next).finally(() => this.#opening--));
  }

  async #arrive(route: PlaygroundRoute, signal: AbortSignal): Promise<void> {
    const kept = await this.#find(route);
    if (signal.aborted) return;
    const played = this.#played;
    this.#played = false;
    if (kept !== this.kept) {
      await this.#show(kept, route, "replace", signal);
      // The core does not know a sender's note, so a run that has been there has lost it.
      const opened = runs.describeOpened(this.sent?.link === route.link ? this.sent.run : kept.whole.run);
      if (this.#openedId === kept.id && !signal.aborted && opened()) notices.inform(opened);
      return;
    }
    if (played) playback.play();
    await this.#settle(kept, route, "replace", signal);
  }

  /** The run that a route leads to. If this browser no longer has it, that is the run of its link, the one on the stage, or the default run. */
  async #find({ link, run }: PlaygroundRoute): Promise<KeptRun> {
    const migrated = await (this.#migrated ??= migrateRuns());
    const id = run ?? migrated.get(link) ?? (link ? "" : tabStorage.get(ownRunKey));
    migrated.delete(link);
    if (this.kept?.id === id) return this.kept;
    const sayDamaged = (): undefined => void notices.error(() => t("That run cannot be opened, because it is damaged."));
    const stored = id ? await KeptRun.open(id).catch(sayDamaged) : null;
    // A shared moment starts paused.
    if (!stored && this.sent?.link === link)
      return new KeptRun({ run: this.sent.run, seq: 0n, playing: false }, { origin: t("Shared run") });
    if (run && !link && stored === null) notices.inform(() => t("This browser no longer has that run."));
    if (run && !stored && this.kept) return this.kept;
    return stored ?? new KeptRun({ run: create(RunSchema, { config: this.viewer.state.hello!.configDefault }), seq: 0n, playing: !link });
  }

  /** Puts a run on the stage. If that fails, the previous one comes back. */
  async #show(wanted: KeptRun, route: PlaygroundRoute, how: "push" | "replace", signal: AbortSignal, isFallback = false): Promise<void> {
    // The core migrates a run of another revision. The original stays as it is.
    const isMigrated = needsMigration(wanted.whole.run, this.viewer.state.hello);
    const kept = isMigrated ? wanted.copy() : wanted;
    const whole = isMigrated ? { ...kept.whole, seq: 0n } : kept.whole;
    const cached = isMigrated || !kept.cache ? null : await loadEvents(kept.cache);
    const previous = this.kept;
    // With its reply, the actions that were on their way have arrived.
    if (previous && !signal.aborted) await runs.exportRun();
    if (signal.aborted) return;
    extensions.handler("beforeOpen")?.();
    previous?.follow(null);
    [this.kept, this.#played, this.#openedId] = [null, false, ""];
    this.isFromFile ||= wanted.about.isFromFile;
    const isOpen = await runs.restore(whole, cached, isMigrated && wanted.isWork ? saveOriginal(wanted) : undefined);
    if (signal.aborted) return;
    if (isOpen) {
      this.#openedId = wanted.id;
      const isNew = !wanted.isWork && !wanted.cache;
      if (isNew && previous?.isWork && !presenting.isOn)
        notices.show({ tone: "info", sentence: () => t("Your previous run is under “Your runs”."), isPassing: true });
      void kept.save();
      return this.#settle(kept, route, how, signal);
    }
    if (isFallback) return;
    const fallback = previous ?? (await this.#find({ ...ownRun, run: route.link ? undefined : "" }));
    if (how === "replace" && !previous && fallback.whole.seq === 0n) sayDefaultInstead();
    await this.#show(fallback, how === "push" ? router.playground : ownRun, "replace", signal, true);
  }

  /** Gives the run on the stage its address, and its other run. */
  async #settle(kept: KeptRun, route: PlaygroundRoute, how: "push" | "replace", signal: AbortSignal): Promise<void> {
    const showAddress = (how: "push" | "replace"): void => {
      if (!route.link) tabStorage.set(ownRunKey, kept.id);
      if (contributions.activity === this) router.update({ ...route, run: kept.id }, how);
      else router.playground = { ...route, run: kept.id };
    };
    [this.kept, this.isFromFile] = [kept, kept.about.isFromFile];
    kept.follow(this.source);
    showAddress(how);
    kept.item.moved = () => this.kept === kept && showAddress("replace");
    if (!kept.other) return;
    const comparison = await openComparison();
    if (!signal.aborted) await comparison?.restore(kept.other);
  }
}

export const playground = new Playground();

/** Without a network, the parts that these two load are missing, and the page does without them. */
const loadEvents = (name: string): ReturnType<typeof import("../../source/work/eventCache").loadEvents> =>
  import("../../source/work/eventCache").then((part) => part.loadEvents(name)).catch(() => null);

function migrateRuns(): Promise<Map<string, string>> {
  void keepFiles();
  const migrated = import("../../source/work/migrateRuns").then((part) => part.migrateRuns(playground.viewer.state.hello!));
  const none = new Map<string, string>();
  const ofTab = migrated.catch(() => none);
  // Only a tab of an earlier version waits for that.
  return tabStorage.keys().some((key) => /^raftplay\.(run|tab)/.test(key)) ? ofTab : Promise.resolve(none);
}

function sayDefaultInstead(): void {
  const refusal = notices.takeRefusal();
  if (refusal) notices.error(() => joinSentences([refusal.sentence, t("The default run was started instead.")]));
}

function saveOriginal({ whole }: KeptRun): NoticeAction {
  const save = async (): Promise<void> => (await import("../widgets/saveRunFile")).saveOriginalFiles(whole);
  return { label: () => t("Save the original"), run: () => void save() };
}

export async function findPlayground(route: PlaygroundRoute): Promise<Place | Wording> {
  try {
    const run = playground.sent?.link === route.link ? null : await decodeShareLink(route.link);
    if (run) playground.sent = { link: route.link, run };
    return { route, activity: playground, begun: () => playground.begun };
  } catch (error) {
    if (!(error instanceof ShareLinkError)) throw error;
    const { problem, advice } = error;
    const { ownsRun, title } = contributions.activity;
    if (!ownsRun && !title && !hasTabHadRun()) return error.wording;
    return () => joinSentences([toSentence(problem()), ownsRun && t("Your current run continues."), advice()]);
  }
}
