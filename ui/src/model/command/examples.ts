/**
 * Fits the examples of the help to the cluster that is shown. An example names its stores by what they must be, as in `promote {learner}`,
 * and may have a precondition. It is only offered if the cluster has all that.
 */
import { t } from "../../i18n";
import { CrashMoment, DiskFault } from "../../pb/sessionpb/v1/fault_pb";
import { changeRefusal, compactRefusal, leaveRefusal } from "../actions/membershipActions";
import { formatBytes } from "../state/bytes";
import { learners, memberOn, voters } from "../state/members";
import { messageFate } from "../state/messageFate";
import { findLeader, listRegions, messagesOfRegion } from "../state/regions";
import type { Cluster, Peer, Region } from "../state/state";
import { storeWord } from "./limits";

export interface ExampleSituation {
  readonly cluster: Cluster;
  readonly regionId: number;
  /** The id that a new store would get; 0 if none can be added. */
  readonly nextStoreId: number;
  /** Time stands still, so a message stays in flight until the example is sent. */
  readonly isPaused: boolean;
}

/** line: what would be sent. obstacle: why the example is not possible at present; "" if it is. */
export interface Example {
  readonly line: string;
  readonly obstacle: string;
}

interface Facts extends ExampleSituation {
  readonly region: Region | undefined;
  readonly leader: Peer | undefined;
  /** The stores that are up and not paused, and are not about to crash. */
  readonly running: readonly number[];
}

interface Placeholder {
  /** What the manual shows, and what is chosen if it fits. */
  readonly usual: string;
  choices(facts: Facts): readonly string[];
  lacking(): string;
}

const names = (ids: readonly number[]): string[] => ids.map((id) => `S${id}`);
const allStores = ({ cluster }: Facts): string[] => names(cluster.stores.map(({ id }) => id));
const isMember = ({ region }: Facts, id: number): boolean => region !== undefined && memberOn(region, id) !== undefined;
const tooFewStores = (): string => t("there are too few stores");

const placeholders: Readonly<Record<string, Placeholder>> = {
  first: { usual: "S1", choices: allStores, lacking: tooFewStores },
  second: { usual: "S2", choices: (facts) => allStores(facts).slice(1), lacking: tooFewStores },
  third: { usual: "S3", choices: (facts) => allStores(facts).slice(2), lacking: tooFewStores },
  sides: {
    usual: "S1 S2 | S3 S4 S5",
    choices(facts) {
      const all = allStores(facts);
      const half = Math.floor(all.length / 2);
      return half > 0 ? [[...all.slice(0, half), "|", ...all.slice(half)].join(" ")] : [];
    },
    lacking: tooFewStores,
  },
  running: { usual: "S2", choices: ({ running }) => names(running), lacking: () => t("no store is running") },
  member: {
    usual: "S2",
    choices: (facts) => names(facts.running.filter((id) => isMember(facts, id))),
    lacking: () => t("no member is running"),
  },
  follower: {
    usual: "S3",
    choices: ({ running, region, leader }) =>
      names(running.filter((id) => region && voters(region).includes(id) && id !== leader?.storeId)),
    lacking: () => t("no follower is running"),
  },
  learner: {
    usual: "S6",
    choices: ({ running, region }) => names(running.filter((id) => region && learners(region).includes(id))),
    lacking: () => t("no learner is running"),
  },
  down: {
    usual: "S2",
    choices: ({ cluster }) => names(cluster.stores.flatMap(({ id, up }) => (up ? [] : id))),
    lacking: () => t("no store is down"),
  },
  badDisk: {
    usual: "S2",
    choices({ cluster: { stores, config } }) {
      const isSlow = (id: number): boolean => config?.disks.some(({ storeId }) => Number(storeId) === id) ?? false;
      return names(stores.flatMap(({ id, diskFault }) => (diskFault !== DiskFault.UNSPECIFIED || isSlow(id) ? id : [])));
    },
    lacking: () => t("no disk has a fault"),
  },
  outsider: {
    usual: "S6",
    choices: (facts) => names([...facts.running.filter((id) => !isMember(facts, id)), facts.nextStoreId].filter((id) => id > 0)),
    lacking: () => t("it needs a store that is not a member yet"),
  },
  message: {
    usual: "123",
    choices({ cluster, regionId, isPaused }) {
      const flying = messagesOfRegion(cluster, regionId).filter((message) => messageFate(cluster, message) === "arrives");
      return isPaused ? flying.map(({ id }) => String(id)) : [];
    },
    lacking: () => t("pause while a message is in flight"),
  },
  region: { usual: "2", choices: ({ regionId }) => [String(regionId)], lacking: () => "" },
  splitKey: {
    usual: "m",
    choices({ cluster }) {
      const taken = new Set(listRegions(cluster).map(({ region }) => formatBytes(region.start)));
      return [..."mtfpwj"].filter((key) => !taken.has(key));
    },
    lacking: () => t("choose a key at which no region begins"),
  },
};

/** A leader refuses a change after which too few voters are running and up to date. A new voter is not, but a single one may get a second. */
function voterChangeRefusal({ leader, region, running }: Facts, added: number, removed: number): string {
  const all = region ? voters(region) : [];
  const working = all.filter((id) => running.includes(id)).length - removed;
  const keepsQuorum = all.length === 1 || 2 * working > all.length + added - removed;
  return changeRefusal(leader) || (keepsQuorum ? "" : t("too few voters would be left running"));
}

/** Each returns why it is not met, or "". */
const preconditions = {
  hasLeader: ({ leader }: Facts): string => (leader ? "" : t("there is no leader")),
  mayChangeMembers: ({ leader }: Facts): string => changeRefusal(leader),
  mayAddVoter: (facts: Facts): string => voterChangeRefusal(facts, 1, 0),
  mayRemoveVoter: (facts: Facts): string => voterChangeRefusal(facts, 0, 1),
  maySwapVoters: (facts: Facts): string => voterChangeRefusal(facts, 1, 1),
  mayLeave: ({ leader }: Facts): string => leaveRefusal(leader),
  mayCompact: ({ leader }: Facts): string => compactRefusal(leader),
  mayAddStore: ({ nextStoreId }: Facts): string => (nextStoreId > 0 ? "" : t("the cluster has as many stores as it can have")),
  hasThreeStores: ({ running }: Facts): string => (running.length >= 3 ? "" : tooFewStores()),
  hasFourStores: ({ cluster }: Facts): string => (cluster.stores.length >= 4 ? "" : tooFewStores()),
  hasSpareStore({ cluster, running }: Facts): string {
    const needed = Math.max(...listRegions(cluster).map(({ region }) => region.members.length));
    return running.length > needed ? "" : t("add a store first");
  },
};

export type Precondition = keyof typeof preconditions;

const placeholder = /\{(\w+)\}/g;

/** The example as it reads without a cluster. */
export function usualExample(template: string): string {
  return template.replace(placeholder, (_, name: string) => placeholders[name].usual);
}

export function fitExamples(situation: ExampleSituation): (template: string, precondition?: Precondition) => Example {
  const { cluster, regionId } = situation;
  const facts: Facts = {
    ...situation,
    region: listRegions(cluster).find(({ id }) => id === regionId)?.region,
    leader: findLeader(cluster, regionId),
    running: cluster.stores.flatMap(({ id, up, paused, crashMoment }) =>
      up && !paused && crashMoment === CrashMoment.UNSPECIFIED ? id : [],
    ),
  };
  return (template, precondition) => {
    let obstacle = precondition ? preconditions[precondition](facts) : "";
    const line = template.replace(placeholder, (_, name: string) => {
      const { usual, choices, lacking } = placeholders[name];
      const possible = choices(facts);
      if (possible.length === 0) obstacle ||= lacking();
      return possible.includes(usual) ? usual : (possible[0] ?? usual);
    });
    const named = line.replace(/\bS(\d+)\b/g, (_, id: string) => storeWord(Number(id), cluster));
    return { line: named, obstacle };
  };
}
