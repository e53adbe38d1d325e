/**
 * The playground: the user's own run, or that of a share link or a teacher. These runs belong to the tab. They wait, paused, while the page is
 * elsewhere, and continue after a reload.
 */
import { create } from "@bufbuild/protobuf";
import { fromCore, msg, noWords, say, t, type Message, type Wording } from "../../i18n";
import { joinSentences, toSentence } from "../../model/words/format";
import { isUntouched, latestRevision, needsMigration } from "../../model/runs/revision";
import { ownRun, teachersRun } from "../../model/navigation/route";
import { RunSchema, type Run } from "../../pb/sessionpb/v1/run_pb";
import type { Hello } from "../../pb/sessionpb/v1/session_pb";
import { noteOf, withNote } from "../../source/runs/runNote";
import { decodeShareLink, ShareLinkError } from "../../source/runs/shareLink";
import { keepOriginals, runsOfBranches } from "../../source/simulation/originalRuns";
import type { RunKeeper, UnmigratedRun } from "../../source/simulation/runStore";
import { hasStoredRun, saveRun, takeSavedRun, type RunAtExit } from "../../source/simulation/savedRun";
import { Simulation } from "../../source/simulation/simulation";
import { StateViewer } from "../../source/stateViewer";
import { router, type Place } from "../session/navigation/router.svelte";
import type { Activity } from "../session/activity";
import { PauseConditions } from "../session/pauseConditions.svelte";
import { contributions } from "../session/contributions.svelte";
import { notices, type Notice, type NoticeAction, type NoticeInit } from "../session/notices.svelte";
import { onScreen } from "../session/onScreen.svelte";
import { playback } from "../session/playback";
import { runs } from "../session/runs";

const storeAfterMillis = 3_000;
/** The links whose playgrounds the user has left since the page was loaded. */
const left = new Set<string>();

/** Without a network, runs are not stored. */
const loadRunStore = (): Promise<typeof import("../../source/simulation/runStore") | null> =>
  import("../../source/simulation/runStore").catch(() => null);

class Playground implements Activity {
  readonly ownsRun = true;
  readonly viewer = new StateViewer();
  readonly source = new Simulation(this.viewer);
  readonly pauseConditions = new PauseConditions();
  readonly link: string;
  begun: Promise<void> | undefined;
  readonly #sent: Run | null;
  /** Where the run was before the reload, until it is there again. */
  #atExit: RunAtExit | null = null;
  /** A stored run whose migration was stopped. It is offered whenever the user returns. */
  #unmigrated: UnmigratedRun | null = null;
  #keeper: RunKeeper | undefined;
  #played = false;
  #waitingNotices: readonly Notice[] = [];
  #ended = false;
  #entered = (): void => {};

  /** sent: the run in the link. */
  constructor(link: string, sent: Run | null) {
    this.link = link;
    this.#sent = sent;
  }

  get title(): string {
    return this.#sent ? t("Shared run") : this.link && t("Your teacher’s run");
  }

  enter(signal: AbortSignal): void {
    if (this.link) keepLinked(this);
    if (!this.begun) this.source.start();
    else if (this.#sent && (this.viewer.state.status?.actions ?? 0) > this.#sent.actions.length) this.#greet(create(RunSchema), this.#sent);
    this.begun ??= this.#begin();
    this.#entered();
    this.#offerUnmigrated();
    for (const notice of this.#waitingNotices) notices.showAgain(notice);
    if (this.#played) playback.play();
    this.#played = false;
    signal.addEventListener("abort", () => {
      left.add(this.link);
      this.#waitingNotices = notices.waiting;
      // A request to play may still be on its way.
      this.viewer.changed = () => {
        if (this.#played || !this.viewer.state.status?.playing) return;
        this.#played = true;
        void this.source.send({ case: "pause", value: {} });
      };
      this.viewer.changed({});
    });
  }

  /** Saves the run for a reload. Returns false if the user's actions would be lost. */
  save(): boolean {
    const position = this.#atExit ?? this.source.toRunAtExit();
    if (!position || this.viewer.lastCondition.kind === "failed") return true;
    return saveRun({ ...position, playing: position.playing || this.#played }, this.link) || !this.viewer.state.status?.actions;
  }

  end(): void {
    this.save();
    this.#ended = true;
    this.#keeper?.stop();
    this.source.stop();
  }

  /** Resolves when the page shows this playground, and its core is there. */
  async #shown(): Promise<void> {
    while (contributions.activity !== this || !onScreen.hello) {
      await (contributions.activity === this ? onScreen.loaded() : new Promise<void>((resolve) => (this.#entered = resolve)));
    }
  }

  async #loadKeeper(): Promise<RunKeeper | undefined> {
    const part = await loadRunStore();
    if (part && !this.#ended) this.#keeper ??= new part.RunKeeper(this.source, this.viewer.state.hello!, this.link);
    return this.#keeper;
  }

  async #begin(): Promise<void> {
    await this.#shown();
    const hello = onScreen.hello!;
    const sent = this.#sent;
    const { configDefault } = hello;
    const first = this.#sent ?? create(RunSchema, { config: configDefault });
    let atExit = (this.#atExit = takeSavedRun(this.link));
    const stored = hasStoredRun(this.link) ? await (await this.#loadKeeper())?.load() : null;
    if (stored) atExit = this.#atExit = this.#keeper!.toMigrate(stored, atExit) ?? atExit;
    // If its events were stored in time, the run is resumed at once. Otherwise, the core repeats it.
    const resumed = stored && (await this.#keeper!.continue(stored, atExit));
    const isDefault = !this.link && atExit !== null && !hasWork(atExit, hello);
    const toRepeat = resumed || isDefault ? null : atExit;
    const saveOriginal = toRepeat && needsMigration(toRepeat.run, hello) ? await keepToSave(toRepeat) : undefined;
    await this.#shown();
    // A shared moment starts paused.
    const { run, playing } = resumed ?? toRepeat ?? { run: first, playing: !this.link };
    const reply = resumed ? null : await runs.replaceRun(run, run !== first || !playing, playing, toRepeat?.branches?.list, saveOriginal);
    if (toRepeat && !reply?.failure) {
      // Another revision numbers its events differently.
      await this.source.completeRestore(needsMigration(run, hello) ? { ...toRepeat, seq: 0n } : toRepeat, stored?.run);
    }
    if (reply?.failure && stored && needsMigration(run, hello)) this.#keeper!.abandon();
    this.#atExit = null;
    await this.#shown();
    if (this.link === teachersRun.link) return;
    if (resumed) void runs.checkGivenLogs(run);
    if (resumed?.playing) playback.play();
    if (reply?.failure && sent && sent.config!.revision > latestRevision(hello))
      return this.#refuse(() => toSentence(fromCore(reply.failure)));
    if (reply?.failure) {
      await runs.replaceRun(create(RunSchema, { config: configDefault }), false, true);
      await this.#shown();
      notices.takeRefusal();
      const unmigrated = (this.#unmigrated = needsMigration(run, hello) ? toRepeat : null);
      const again = unmigrated ? { label: () => t("Try again"), run: () => void this.#migrate(unmigrated) } : undefined;
      notices.error(() => joinSentences([toSentence(fromCore(reply.failure)), t("The default run was started instead.")]), again);
    } else this.#greet(run, first);
    // A stored run must stay current, or a crash would bring back an old one. A first visit has other files to load first.
    void this.#keeper?.keep();
    setTimeout(() => void this.#keep(), storeAfterMillis);
  }

  /** Leaves a link that only a newer raftplay can play, before anything is stored in its name. */
  async #refuse(sentence: Wording): Promise<void> {
    await router.navigate(ownRun, { led: true });
    if (linked === this) keepLinked(null);
    await own.begun;
    notices.error(sentence);
  }

  #greet(run: Run, first: Run): void {
    const { link } = this;
    // The core does not know the sender's note, so a run that has been there has lost it.
    const opened = runs.describeOpened(withNote(run, noteOf(first)));
    const again = (): unknown => runs.reset(first, { restorePosition: link !== "", play: !link, keepPrevious: true });
    const continues = left.has(link) ? msg("This run continues where you left it.") : msg("Your run continues after the reload.");
    if (run !== first) notices.show(offer(continues, link ? msg("Open it as it was sent") : msg("Start a new run"), again, opened));
    else if (link && own.begun)
      notices.show(offer(msg("This is the run from the link."), msg("Restore the previous run"), () => router.navigate(ownRun), opened));
    else if (link && opened()) notices.inform(opened);
  }

  /** Stores the run from now on. If the user's last tab was closed with a run in it, that one can be continued. */
  async #keep(): Promise<void> {
    const keeper = await this.#loadKeeper();
    void keeper?.keep();
    if (this.link) return;
    await keeper?.offerAbandoned((adopt) => {
      if (notices.current || contributions.activity !== this) return false;
      this.#offerStored(async () => {
        const adopted = await adopt();
        if (adopted === true) runs.forgetRun();
        else if (adopted) await this.#migrate(adopted);
        else notices.error(() => t("That run cannot be continued here: another tab has it, or it is damaged."));
      });
      return true;
    });
  }

  #offerStored(open: () => Promise<void>): void {
    notices.show(offer(msg("The run from your last visit is still there."), msg("Continue it"), open));
  }

  #offerUnmigrated(): void {
    const stored = this.#unmigrated;
    if (stored && contributions.activity === this) this.#offerStored(() => this.#migrate(stored));
  }

  /** Opens a stored run of another revision. Leaving the playground stops that. */
  async #migrate(stored: UnmigratedRun): Promise<void> {
    const { run, branches, markMigrated } = stored;
    const { signal } = onScreen;
    this.#unmigrated = null;
    const saveOriginal = await keepToSave(stored);
    const shown = this.source.toRunAtExit();
    const work = shown && hasWork(shown, this.viewer.state.hello!) ? shown : null;
    const wayBack = work && { keepPrevious: true, sentence: () => t("The run is restored.") };
    // A reload returns to the user's newer work, or else migrates again. An old savedMillis would lose against this tab's database.
    this.#atExit = work ?? { ...stored, savedMillis: undefined };
    const stop = (): void => void this.source.send({ case: "pause", value: {} });
    signal.addEventListener("abort", stop);
    const isOpen = !signal.aborted && (await runs.reset(run, { restorePosition: true, branches, saveOriginal, ...wayBack }));
    signal.removeEventListener("abort", stop);
    this.#atExit = null;
    if (isOpen) return markMigrated?.();
    this.#unmigrated = stored;
    this.#offerUnmigrated();
  }
}

/** Reports whether a run is more than the default run, which the user has only watched. */
const hasWork = ({ run, branches }: RunAtExit, hello: Hello): boolean => branches !== undefined || !isUntouched(run, hello);

const own = new Playground("", null);
/** That of the last link. */
let linked: Playground | null = null;

function keepLinked(playground: Playground | null): void {
  if (linked !== playground) linked?.end();
  linked = playground;
}

export const hasOwnActions = (): boolean => (own.viewer.state.status?.actions ?? 0) > 0;

export async function findPlayground(link: string): Promise<Place | Wording> {
  try {
    const activity = !link ? own : linked?.link === link ? linked : new Playground(link, await decodeShareLink(link));
    return { route: { kind: "playground", link }, activity, begun: () => activity.begun };
  } catch (error) {
    if (!(error instanceof ShareLinkError)) throw error;
    const { problem, advice } = error;
    const { ownsRun, title } = contributions.activity;
    if (!ownsRun && !title && !hasStoredRun("")) return error.wording;
    return () => joinSentences([toSentence(problem()), ownsRun && t("Your current run continues."), advice()]);
  }
}

const saveRuns = (): boolean => [own, linked].every((playground) => playground?.save() ?? true);
// The browser asks the user.
addEventListener("beforeunload", (event) => saveRuns() || event.preventDefault());
// On a phone, a page in the background may end without further notice.
document.addEventListener("visibilitychange", () => document.hidden && saveRuns());
// The stored runs wait for this tab, wherever it has been reloaded.
for (const link of ["", teachersRun.link].filter(hasStoredRun))
  loadRunStore()
    .then((part) => part?.holdStore(link))
    .catch(() => {});

/** Keeps the original of a stored run that is about to be migrated, and returns the button that saves it. */
async function keepToSave({ run, branches }: RunAtExit): Promise<NoticeAction> {
  const originals = runsOfBranches(run, branches);
  const isKept = await keepOriginals(originals);
  const save = async (): Promise<void> => (await import("../widgets/saveRunFile")).saveOriginalFiles(originals);
  const label = (): string => (isKept ? t("Save the original") : t("Save the original now: this browser cannot keep it"));
  return { label, run: () => void save() };
}

/** A notice with a button. */
function offer(sentence: Message, label: Message, run: () => unknown, more = noWords): NoticeInit {
  return {
    tone: "info",
    sentence: () => joinSentences([say(sentence), more()]),
    action: { label: () => say(label), run },
  };
}
