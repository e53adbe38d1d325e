/** A recording as an activity, from its file or from logs. The file of a run leads to the playground. */
import { fromCore, msg, noWords, sayError, t, tc, type Message, type Wording } from "../../i18n";
import { withUnseenSimulation } from "../../lesson/unseenSimulation";
import { joinSentences, showClockTimes, toSentence } from "../../model/words/format";
import { applyHistory } from "../../model/history/knownHistory";
import { latestRevision } from "../../model/runs/revision";
import { cutText } from "../../model/state/bytes";
import type { Route } from "../../model/navigation/route";
import type { Answer } from "../../pb/etcdpb/v1/etcdpb_pb";
import type { Recording } from "../../pb/sessionpb/v1/session_pb";
import { pastedName } from "../../source/files/chosenFiles";
import { addFiles, filesGone, findFiles, keepFiles } from "../../source/files/keptFiles";
import { describeProblem, FileProblem } from "../../source/files/fileProblem";
import { readSavedFile, runText, type SavedFile } from "../../source/files/savedFile";
import { binaryProblem } from "../../source/files/savedText";
import { LogsTooLargeError, readLogs, readRange, type ReadLogs } from "../../source/logs/readLogs";
import { describeUnused, someNames } from "../../source/logs/unusedFiles";
import { recordedArchive } from "../../source/historyArchive";
import { answerOf, parseRecording, historyOf, RecordingError, RecordingSource, reportOf } from "../../source/recording/recording";
import { Replays } from "../../source/recording/replays";
import { namedRevision, parseRun } from "../../source/runs/runFile";
import { KeptRun } from "../../source/work/keptRun";
import { StateViewer } from "../../source/stateViewer";
import type { Place } from "../session/navigation/router.svelte";
import { panels } from "../session/panels.svelte";
import { findPlayground, playground } from "../playground/playground.svelte";
import type { Activity } from "../session/activity";
import { dialogs } from "../session/dialogs.svelte";
import { notices } from "../session/notices.svelte";
import { playback } from "../session/playback";
import LeaderChanges from "../tools/logs/LeaderChanges.svelte";
import { realCluster, realClusterWords, shownTraffic } from "./liveActivity";
import { liveConnection } from "./connection/liveConnection.svelte";
import LogAnswer from "../tools/logs/LogAnswer.svelte";
import { historyParts } from "./history/historyParts";
import ReplayCard from "./history/ReplayCard.svelte";
import { shownHistory } from "./history/shownHistory.svelte";
import { hasEvents, openedRecording, type Opened } from "../session/openedRecording.svelte";
import RecordingBadge from "./RecordingBadge.svelte";

type Found = Pick<Opened, "clusters" | "unused" | "readRange">;

export async function findRecording(route: Route & { kind: "recording" }, signal: AbortSignal): Promise<Place | Wording> {
  if (route.file === "served") return findServed(signal);
  let { opened } = openedRecording;
  if (opened?.id !== route.file) {
    const files = await findFiles(route.file);
    if (!files) return filesGone;
    const found = await read(files, signal);
    if (typeof found === "function" || "route" in found) return found;
    opened = { ...found, id: route.file, files, answers: found.clusters.map(answerOf) };
  }
  const cluster = Math.min(route.cluster, opened.clusters.length - 1);
  const activity = recordingActivity(opened, opened.clusters[cluster]);
  const report = reportOf(opened.clusters[cluster]);
  return {
    route: { ...route, cluster },
    activity: report ? (await import("../tools/ownRaft/testActivity")).testActivity(activity, report) : activity,
  };
}

/** The recording of `raftplay test --open` becomes a file like any other, so it outlasts its server. */
async function findServed(signal: AbortSignal): Promise<Place | Wording> {
  const response = await fetch("api/recording", { signal }).catch(() => null);
  if (!response?.ok) return () => t("No recording is served at this address. Drop the file that the test has saved on this page.");
  const file = addFiles([new File([await response.blob()], "test.raftplay")]);
  return findRecording({ kind: "recording", file, cluster: 0 }, signal);
}

async function read(files: readonly File[], signal: AbortSignal): Promise<Found | Place | Wording> {
  if (files.length !== 1 || files[0].name.includes("/")) return openLogs(files, signal);
  const { name } = files[0];
  const mayBeLog = !name.endsWith(".raftplay");
  const saved = await readSavedFile(files[0], mayBeLog ? ["run", "work", "recording"] : ["run", "work", "recording", "unknown"]);
  // Logs are read as far as possible, so the problem counts only if they are none.
  if (saved.kind === "unknown" && mayBeLog) return openLogs(files, signal, saved.problem === binaryProblem ? null : saved.problem);
  if (saved.kind === "backup") return () => t("{name} is a backup of a cluster's keys, which “raftplay ctl import” reads.", { name });
  if (saved.kind === "work") return (await import("../playground/restoreWork")).restoreWork(name, saved, signal);
  if (saved.kind === "run") return openRun(name, saved, signal);
  try {
    return { clusters: [parseRecording(name, saved)] };
  } catch (error) {
    if (error instanceof RecordingError) return error.wording;
    throw error;
  }
}

async function openRun(name: string, { problem, content }: SavedFile, signal: AbortSignal): Promise<Place | Wording> {
  if (problem) return () => describeProblem(name, problem);
  let text = "";
  try {
    text = runText(content);
    const run = parseRun(text);
    if (!run.config) return () => t("{file} is not an exported run (it has no configuration).", { file: name });
    return findPlayground(playground.routeTo(new KeptRun({ run, seq: 0n, playing: false }, { origin: name, isFromFile: true })));
  } catch (error) {
    if (error instanceof FileProblem) return () => describeProblem(name, error.problem);
    const refusal = await refuseRevision(namedRevision(text), signal);
    if (refusal()) return refusal;
    return () =>
      // Translators: {reason} comes from the browser or a library that reads JSON, and is in English.
      t("{file} is not an exported run ({reason}).", {
        file: name,
        reason: cutText(error instanceof Error ? error.message : String(error), 200),
      });
  }
}

/** A newer raftplay may write fields that this one cannot read. The page may show no simulation, so another core is asked. */
async function refuseRevision(revision: number, signal: AbortSignal): Promise<Wording> {
  if (revision === 0) return noWords;
  const hello = await withUnseenSimulation(({ state }) => Promise.resolve(state.hello), signal);
  if (revision <= latestRevision(hello)) return noWords;
  return () =>
    t("The run needs a newer raftplay: it has revision {revision}, with settings or actions that this one does not know.", { revision });
}

async function openLogs(files: readonly File[], signal: AbortSignal, problem: Message | null = null): Promise<Found | Wording> {
  if (signal.aborted) return noWords;
  // The dialog shows the progress of files that were dropped on the page, unless they are read at once.
  const wasOpen = dialogs.files;
  const slow = setTimeout(() => (dialogs.files = true), 400);
  const end = (): void => {
    clearTimeout(slow);
    signal.removeEventListener("abort", end);
    openedRecording.reading = null;
    dialogs.files &&= wasOpen;
  };
  signal.addEventListener("abort", end);
  openedRecording.reading = 0;
  let result: ReadLogs;
  try {
    result = await readLogs(files, (share) => (openedRecording.reading = share), signal);
  } catch (error) {
    if (error instanceof LogsTooLargeError) return error.wording;
    if (problem) return () => describeProblem(files[0].name, problem);
    return () => t("The logs could not be read ({reason}). Try again.", { reason: sayError(error) });
  } finally {
    if (!signal.aborted) end();
  }
  const { recordings, plain, ignored, failures, hasLines, unsupported } = result;
  if (recordings.length > 0)
    return {
      clusters: recordings,
      unused: { ignored, failures },
      readRange: (...range) => readRange(files, plain, ...range),
    };
  if (hasLines) return () => t("These logs have no line that shows a member or a leader. Add logs from before the change.");
  if (unsupported) return () => toSentence(fromCore(unsupported));
  if (await areHandIns(files))
    return () => t("Students have handed this in. Open your own lesson, or its grading under Learn, and drop it there.");
  const { name } = files[0];
  if (name === pastedName && files.length === 1) return () => t("There are no lines of etcd or TiKV in the text that you pasted.");
  // Of a single file, more is known than that it has no lines.
  const isSingle = files.length === 1 && failures.length === 0 && ignored.length <= 1;
  if (isSingle) return () => describeProblem(name, problem ?? msg("{file} is neither a recording nor a log of etcd or TiKV."));
  return () => {
    const unused = describeUnused({ ignored, failures });
    return (
      joinSentences([unused.problems, unused.ignored]) || t("There are no lines of etcd or TiKV in {files}.", { files: titleOf(files) })
    );
  };
}

async function areHandIns(files: readonly File[]): Promise<boolean> {
  const part = await import("../../lesson/homework/findHandIns").catch(() => null);
  return (await part?.findHandIns(files))?.some(({ link }) => link) ?? false;
}

/** Names a folder instead of its files. */
const titleOf = (files: readonly File[]): string => someNames([...new Set(files.map(({ name }) => name.split("/")[0]))]);

/** The finding that the user has asked for, or else the most important one. In the other recordings, it is the first that they show. */
function firstFinding({ findings, recording }: Answer, opened: Opened): number {
  const { wantedFinding } = openedRecording;
  openedRecording.wantedFinding = null;
  if (opened.answers[0]?.recording === recording) return wantedFinding ?? 0;
  return (
    wantedFinding ??
    Math.max(
      0,
      findings.findIndex((finding) => finding.recording === recording && finding.seq > 0n),
    )
  );
}

function recordingActivity(opened: Opened, recording: Recording): Activity {
  const viewer = new StateViewer();
  const source = new RecordingSource(recording, viewer, { positionChanged: () => {} });
  const replays = new Replays(source, viewer);
  const history = historyOf(recording);
  const { answer } = source;
  const isFromLogs = answer !== null || recording.notes.length > 0;
  const isAlone = answer !== null && !hasEvents(recording);
  return {
    ...realCluster,
    get words() {
      return { ...realClusterWords(), inPast: t("paused in the past"), noCommands: t("You cannot send commands to a recording.") };
    },
    get title() {
      return titleOf(opened.files);
    },
    source: replays,
    viewer: replays.viewer,
    badge: RecordingBadge,
    get explanation() {
      return shownHistory.replay ? ReplayCard : answer ? LogAnswer : isFromLogs ? LeaderChanges : undefined;
    },
    history: history ? historyParts : undefined,
    get traffic() {
      return recording.metrics.length > 0 ? shownTraffic() : undefined;
    },
    card: isAlone
      ? {
          component: LogAnswer,
          get label() {
            return tc("about logs", "Answer");
          },
          layout: "alone",
        }
      : undefined,
    guided: isAlone,
    operations: [],
    enter(signal) {
      Object.assign(openedRecording, { opened, shown: recording, answer, saved: () => source.saved });
      if (answer) openedRecording.finding = firstFinding(answer, opened);
      liveConnection.metrics = recording.metrics;
      signal.addEventListener("abort", () => {
        replays.stop();
        openedRecording.opened = openedRecording.shown = openedRecording.answer = null;
        liveConnection.metrics = [];
        showClockTimes(0);
      });
      if (history) {
        shownHistory.enter(replays, recordedArchive(history), signal);
        shownHistory.known = applyHistory(null, history);
        shownHistory.setZero(Number(recording.wallMicros));
      }
      void keepFiles(opened.id);
      source.start();
      const { unused } = opened;
      const problems = unused ? () => describeUnused(unused).problems : noWords;
      if (problems()) notices.inform(problems);
      if (!isFromLogs) return;
      // Such logs do not list their entries, and the answer needs the room.
      panels.logs = "folded";
      if (openedRecording.hasTimes) showClockTimes(Number(recording.wallMicros));
      // It begins with the finding that is open, or else with the newest change of leader.
      const finding = answer?.findings.at(openedRecording.finding);
      const found = finding?.recording === answer?.recording ? Number(finding?.seq ?? 0) : 0;
      const events = source.events!;
      const last = events
        .eventsBetween(events.startSeq, events.lastSeq)
        .findLast((e) => e.body.case === "foundInLog" && e.body.value.leaderChange.length > 0);
      playback.pause();
      void playback.seek(found || (last ? Number(last.seq) : events.lastSeq));
    },
  };
}
