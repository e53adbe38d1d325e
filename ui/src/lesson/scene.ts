/** The settings with which a lesson starts its cluster: "seed 68", "pre-vote off", "bug Forget the vote". */
import { clone, create } from "@bufbuild/protobuf";
import { t } from "../i18n";
import { findBug } from "../model/words/describe/plantedBugs";
import { paperOptions } from "../model/state/paperSettings";
import { Bug } from "../pb/sessionpb/v1/fault_pb";
import { ConfigSchema, type Config } from "../pb/sessionpb/v1/run_pb";
import type { MarkdownLine } from "./markdown";
import type { Mistake, NamedRevision } from "./lesson";
import { revisionOfVersion } from "./migrateLesson";
import { duration } from "./script";

type Apply = (config: Config, value: string) => void;

const settings: Readonly<Record<string, Apply>> = {
  seed: (config, value) => (config.seed = BigInt(wholeNumber(value, 0, Number.MAX_SAFE_INTEGER))),
  stores: (config, value) => (config.stores = wholeNumber(value, 1, 9)),
  members: (config, value) => (config.members = wholeNumber(value, 1, 9)),
  "pre-vote": (config, value) => (config.raft!.preVote = isOn(value)),
  "quorum check": (config, value) => {
    config.raft!.checkQuorum = isOn(value);
    // Leases are not safe without it.
    config.raft!.leaseReads &&= config.raft!.checkQuorum;
  },
  "lease reads": (config, value) => (config.raft!.leaseReads = isOn(value)),
  "election timeout": (config, value) => (config.raft!.electionTicksMin = wholeNumber(value.replace(/ ticks?$/i, ""), 1, 1000)),
  heartbeat: (config, value) => (config.raft!.heartbeatTicks = wholeNumber(value.replace(/ ticks?$/i, ""), 1, 1000)),
  latency: (config, value) => {
    const [latency, jitter = "0ms"] = value.split("±");
    Object.assign(config.network!, { latencyMicros: BigInt(duration(latency)), jitterMicros: BigInt(duration(jitter)) });
  },
  "client timeout": (config, value) => (config.clientTimeoutMicros = BigInt(duration(value))),
  "as in the paper": (config, value) => {
    if (value) throw new Error(t("nothing may follow it, but {text} does", { text: value }));
    Object.assign(config.raft!, paperOptions);
  },
  "one entry per append": (config, value) => (config.raft!.oneEntryPerAppend = isOn(value)),
  bug: (config, value) => addBug(config, findBug(value), t('there is no planted bug "{name}"; "New run" lists them', { name: value })),
  "change rule": (config, value) => addBug(config, findBug(value), t('there is no rule change "{name}"; "Rules" lists them', { name: value })),
};

/** "latency 50ms S1 S2" is a command that changes links, and "latency 50 ms" a setting. */
export function isSetting(line: string): boolean {
  return settingOf(line) !== null && !/\bs\d\b/i.test(line);
}

/** The configuration of a scene. Settings with a mistake are left out. */
export function sceneConfig(lines: readonly MarkdownLine[], defaults: Config, report: (mistake: Mistake) => void): Config {
  const config = clone(ConfigSchema, defaults);
  for (const { line, text } of lines) {
    const setting = settingOf(text)!;
    try {
      settings[setting.name](config, setting.value);
    } catch (error) {
      report({ line, sentence: t("{setting}: {mistake}", { setting: setting.name, mistake: error instanceof Error ? error.message : String(error) }) });
    }
  }
  return create(ConfigSchema, config);
}

/** Reads what follows the word "revision". */
export function parseRevision(text: string): NamedRevision["value"] {
  if (/^latest$/i.test(text)) return "latest";
  if (revisionOfVersion(text) >= 0) return revisionOfVersion(text);
  if (!/^\d{1,9}$/.test(text)) throw new Error(t("After revision, write latest or a whole number"));
  return Number(text);
}

function settingOf(line: string): { name: string; value: string } | null {
  const name = Object.keys(settings).find((n) => line.toLowerCase().startsWith(`${n} `) || (n === "as in the paper" && line.toLowerCase() === n));
  return name ? { name, value: line.slice(name.length).trim() } : null;
}

function wholeNumber(text: string, min: number, max: number): number {
  const value = /^\d{1,16}$/.test(text.trim()) ? Number(text) : NaN;
  if (!(value >= min && value <= max)) throw new Error(t("write a whole number from {min} to {max}, not {text}", { min, max, text }));
  return value;
}

function isOn(text: string): boolean {
  if (!/^(on|off)$/i.test(text)) throw new Error(t("write on or off, not {text}", { text }));
  return text.toLowerCase() === "on";
}

/** "None" removes all. */
function addBug(config: Config, bug: Bug | undefined, mistake: string): void {
  if (bug === undefined) throw new Error(mistake);
  config.bugs = bug === Bug.UNSPECIFIED ? [] : [...config.bugs, bug];
}
