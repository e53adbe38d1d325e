/** A recording as an activity, from its file or from logs of etcd. The file of a run leads to the playground. */
import { formatList, showClockTimes } from "../../model/format";
import type { Route } from "../../model/route";
import type { Recording } from "../../pb/sessionpb/v1/session_pb";
import { filesGone, findFiles, keepFiles } from "../../source/files/keptFiles";
import { FileProblem } from "../../source/files/packedFile";
import { readSavedFile, runText, type SavedFile } from "../../source/files/savedFile";
import { binaryProblem } from "../../source/files/savedText";
import { readLogs, type ReadLogs } from "../../source/logs/readLogs";
import { parseRecording, RecordingError, RecordingSource } from "../../source/recording/recording";
import { parseRun } from "../../source/runs/runFile";
import { StateViewer } from "../../source/stateViewer";
import { router, type Place } from "../navigation/router.svelte";
import { findPlayground } from "../playground/playground";
import type { Activity } from "../session/activity";
import { dialogs } from "../session/dialogs.svelte";
import { session } from "../session/session.svelte";
import LeaderChanges from "./LeaderChanges.svelte";
import { realCluster } from "./liveActivity";
import { liveConnection } from "./liveConnection.svelte";
import { openedRecording, type Opened } from "./openedRecording.svelte";
import RecordingBar from "./RecordingBar.svelte";

type Found = Pick<Opened, "clusters" | "problems">;

export async function findRecording(route: Route & { kind: "recording" }, signal: AbortSignal): Promise<Place | string> {
  let { opened } = openedRecording;
  if (opened?.id !== route.file) {
    const files = await findFiles(route.file);
    if (!files) return filesGone;
    const found = await read(files, signal);
    if (typeof found === "string" || "route" in found) return found;
    opened = { ...found, id: route.file, files };
  }
  const cluster = Math.min(route.cluster, opened.clusters.length - 1);
  return { route: { ...route, cluster }, activity: recordingActivity(opened, opened.clusters[cluster]) };
}

async function read(files: readonly File[], signal: AbortSignal): Promise<Found | Place | string> {
  if (files.length !== 1) return openLogs(files, signal);
  const { name } = files[0];
  const mayBeLog = !name.endsWith(".raftplay");
  const saved = await readSavedFile(files[0], mayBeLog ? ["run", "recording"] : ["run", "recording", "unknown"]);
  // Logs are read as far as possible, so the problem counts only if they are none.
  if (saved.kind === "unknown" && mayBeLog) return openLogs(files, signal, saved.problem === binaryProblem ? "" : saved.problem);
  if (saved.kind === "backup") return `${name} is a backup of a cluster's keys, which “raftplay ctl import” reads.`;
  if (saved.kind === "run") return openRun(name, saved);
  try {
    return { clusters: [parseRecording(name, saved)], problems: "" };
  } catch (error) {
    if (error instanceof RecordingError) return error.message;
    throw error;
  }
}

async function openRun(name: string, { problem, content }: SavedFile): Promise<Place | string> {
  if (problem) return `${name} ${problem}.`;
  try {
    const run = parseRun(runText(content));
    if (!run.config) throw new Error("it has no configuration");
    const place = await findPlayground(router.playground.link);
    return typeof place === "string"
      ? place
      : { ...place, arrived: () => void session.reset(run, { restorePosition: true, keepPrevious: true }) };
  } catch (error) {
    if (error instanceof FileProblem) return `${name} ${error.message}.`;
    return `${name} is not an exported run (${(error instanceof Error ? error.message : String(error)).slice(0, 200)}).`;
  }
}

async function openLogs(files: readonly File[], signal: AbortSignal, problem = ""): Promise<Found | string> {
  if (signal.aborted) return "";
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
    if (problem) return `${files[0].name} ${problem}.`;
    if (error instanceof RangeError) return `${error.message}.`;
    return `The logs could not be read (${error instanceof Error ? error.message : String(error)}). Try again.`;
  } finally {
    if (!signal.aborted) end();
  }
  const { recordings, unrecognized, damaged } = result;
  if (recordings.length === 0) {
    if (unrecognized.length < files.length)
      return "These logs have lines of etcd, but none that shows a member or a leader. Add logs from before the change.";
    if (problem) return `${files[0].name} ${problem}.`;
    return `${formatList(unrecognized)} ${unrecognized.length === 1 ? "is neither a recording nor a log" : "are neither recordings nor logs"} of etcd.`;
  }
  const problems = [
    ...(unrecognized.length > 0 ? [`There are no lines of etcd in ${formatList(unrecognized)}.`] : []),
    ...(damaged.length > 0 ? [`${formatList(damaged)} could only be read in part.`] : []),
  ];
  return { clusters: recordings, problems: problems.join(" ") };
}

function recordingActivity(opened: Opened, recording: Recording): Activity {
  const viewer = new StateViewer();
  const source = new RecordingSource(recording, viewer, { positionChanged: () => {}, eventsSkipped: () => {} });
  const isFromLogs = recording.notes.length > 0;
  return {
    ...realCluster,
    words: { ...realCluster.words, inPast: "paused in the past", noCommands: "You cannot send commands to a recording." },
    title: formatList(opened.files.map((file) => file.name)),
    source,
    viewer,
    bar: RecordingBar,
    explanation: isFromLogs ? LeaderChanges : undefined,
    operations: [],
    enter(signal) {
      Object.assign(openedRecording, { opened, shown: recording, saved: () => source.saved });
      liveConnection.metrics = recording.metrics;
      signal.addEventListener("abort", () => {
        source.stop();
        openedRecording.opened = openedRecording.shown = null;
        liveConnection.metrics = [];
        showClockTimes(0);
      });
      void keepFiles(opened.id);
      source.start();
      if (opened.problems) session.notice = { tone: "info", sentence: opened.problems };
      if (!isFromLogs) return;
      // It begins with the newest change of leader.
      showClockTimes(Number(recording.wallMicros));
      const events = source.events!;
      const last = events
        .eventsBetween(events.startSeq, events.lastSeq)
        .findLast((e) => e.body.case === "foundInLog" && e.body.value.leaderChange.length > 0);
      session.pause();
      void session.seek(last ? Number(last.seq) : events.lastSeq);
    },
  };
}
