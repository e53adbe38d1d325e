/** Writes the configuration of a run as a scene. It is the inverse of scene.ts. */
import { create, equals } from "@bufbuild/protobuf";
import { msg, say, t, type Message } from "../../i18n";
import * as build from "../../model/actions/builders";
import { changesARule } from "../../model/decisions/ruleId";
import { givenServers } from "../../model/givenLogs/givenConfig";
import { writeLogs } from "../../model/givenLogs/logText";
import { bugDescriptions } from "../../model/words/describe/plantedBugs";
import { DiskSchema, NetworkSchema, type Bug, type Network } from "../../pb/sessionpb/v1/fault_pb";
import { RaftOptionsSchema, type Action, type Config, type RaftOptions } from "../../pb/sessionpb/v1/run_pb";
import type { Mistake } from "../lesson";
import type { MarkdownLine } from "../markdown";
import { sceneConfig } from "../scene";
import { addSceneLogs } from "../sceneLogs";
import { writeDuration } from "./durations";

export interface WrittenScene {
  readonly settings: readonly string[];
  /** The lines of the logs block; empty if there is none. */
  readonly logs: readonly string[];
  /** What these lines start. */
  readonly config: Config;
  /** Actions at time 0, for the settings that only commands can give. */
  readonly setup: readonly Action[];
  readonly leftOut: readonly string[];
}

export async function writeScene(wanted: Config, defaults: Config): Promise<WrittenScene> {
  const leftOut: string[] = [];
  const logs = writeGivenLogs(wanted);
  const read = logs.length > 0 ? await addSceneLogs(defaults, { line: 0, lines: numbered(logs) }) : { config: defaults };
  if (read.mistake) {
    const reason = read.mistake.sentence;
    leftOut.push(t("The lesson starts with empty logs instead of the given ones: {reason}", { reason }));
  }

  const settings = [`revision ${wanted.revision}`];
  let config = { ...read.config, revision: wanted.revision };
  for (const write of settingWriters) {
    for (const setting of [write(wanted, config) || []].flat()) {
      const mistakes: Mistake[] = [];
      config = sceneConfig(numbered([setting]), config, (mistake) => mistakes.push(mistake));
      if (mistakes.length === 0) settings.push(setting);
      else leftOut.push(t("A lesson cannot have “{setting}”, so it uses the default.", { setting }));
    }
  }
  for (const setting of nameDifferences(wanted, config)) {
    leftOut.push(t("A lesson cannot set {setting}, so it uses the default.", { setting }));
  }
  const setup = setupActions(wanted, config);
  return { settings, logs: read.mistake ? [] : logs, config, setup, leftOut };
}

function numbered(lines: readonly string[]): MarkdownLine[] {
  return lines.map((text, line) => ({ line, text }));
}

/** has: what the lines so far would start. */
type SettingWriter = (wanted: Config, has: Config) => string | readonly string[] | false;

const ticks = (count: number): string => `${count} ${count === 1 ? "tick" : "ticks"}`;

function option<Key extends keyof RaftOptions>(name: string, key: Key, write: (value: RaftOptions[Key]) => string): SettingWriter {
  return (wanted, has) => wanted.raft![key] !== has.raft![key] && `${name} ${write(wanted.raft![key])}`;
}

const onOrOff = (isOn: boolean): string => (isOn ? "on" : "off");

/** In the order of their lines: some settings change others. */
const settingWriters: readonly SettingWriter[] = [
  ({ seed }) => `seed ${seed}`,
  ({ stores }, has) => stores !== has.stores && `stores ${stores}`,
  ({ members }) => members > 0 && `members ${members}`,
  ({ raft }) => raft!.answerOldTerms && "as in the paper",
  option("pre-vote", "preVote", onOrOff),
  option("quorum check", "checkQuorum", onOrOff),
  option("lease reads", "leaseReads", onOrOff),
  option("election timeout", "electionTicksMin", ticks),
  option("heartbeat", "heartbeatTicks", ticks),
  option("one entry per append", "oneEntryPerAppend", onOrOff),
  ({ network }, has) => writeLatency(network!) !== writeLatency(has.network!) && writeLatency(network!),
  ({ clientTimeoutMicros }, has) => {
    const timeout = writeDuration(Number(clientTimeoutMicros));
    return clientTimeoutMicros !== has.clientTimeoutMicros && `client timeout ${timeout}`;
  },
  ({ bugs }) => bugs.map(writeBug),
];

function writeLatency({ latencyMicros, jitterMicros }: Network): string {
  const jitter = jitterMicros > 0n ? ` ± ${writeDuration(Number(jitterMicros))}` : "";
  return `latency ${writeDuration(Number(latencyMicros))}${jitter}`;
}

function writeBug(bug: Bug): string {
  return `${changesARule(bug) ? "change rule" : "bug"} ${bugDescriptions[bug].englishName}`;
}

function writeGivenLogs(config: Config): string[] {
  return config.givenLogs.length > 0 ? writeLogs(givenServers(config)).split("\n") : [];
}

const optionNames: Partial<Record<keyof RaftOptions, Message>> = {
  baseTickMicros: msg("the length of a tick"),
  regionBytesMax: msg("the size at which a region splits"),
  logEntriesMax: msg("when logs are compacted"),
  logEntriesKept: msg("when logs are compacted"),
  snapshotChunkBytesMax: msg("the size of a snapshot's chunks"),
  hibernateTicks: msg("when regions hibernate"),
};

/** Options that have a setting are reported with their line, if that is refused. */
const optionsWithSetting: readonly string[] = ["electionTicksMin", "heartbeatTicks"];
const otherOptions = msg("the optimizations and limits of the stores");

/** The settings that neither a scene nor a command can give. */
function nameDifferences(wanted: Config, has: Config): Set<string> {
  const names = new Set<string>();
  for (const { localName } of RaftOptionsSchema.fields) {
    const key = localName as keyof RaftOptions;
    const isSame = equals(RaftOptionsSchema, has.raft!, { ...has.raft!, [key]: wanted.raft![key] });
    if (!isSame && !optionsWithSetting.includes(key)) names.add(say(optionNames[key] ?? otherOptions));
  }
  const disk = wanted.disk ?? create(DiskSchema);
  if (!equals(DiskSchema, disk, has.disk!)) names.add(t("the speed of all disks"));
  return names;
}

function setupActions(wanted: Config, has: Config): Action[] {
  const { network, links, filters, disks, clocks, workloads } = wanted;
  return [
    ...(equals(NetworkSchema, network!, has.network!) ? [] : [build.setNetwork(network!)]),
    ...(links.length > 0 ? [build.setLinks(links)] : []),
    ...(filters.length > 0 ? [build.setFilters(filters)] : []),
    ...disks.map(({ storeId, disk }) => build.setDisk(disk, Number(storeId))),
    ...clocks.map(({ storeId, clock }) => build.setClock(Number(storeId), clock ?? {})),
    ...(workloads.length > 0 ? [build.setWorkloads(workloads)] : []),
  ];
}
