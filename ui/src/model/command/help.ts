/** The list of commands with their descriptions, as the page shows it. */
import { t, tc } from "../../i18n";
import { Capability } from "../../pb/sessionpb/v1/session_pb";
import { unsupportedReason, type HasCapability } from "../actions/capabilities";
import { usualExample, type Precondition } from "./examples";

export interface CommandHelp {
  /** The example as it reads without a cluster. */
  readonly usage: string;
  /** For fitExamples. */
  readonly template: string;
  readonly when?: Precondition;
  readonly does: string;
}

export interface CommandHelpGroup {
  readonly title: string;
  readonly commands: readonly CommandHelp[];
}

export interface CommandManual {
  readonly groups: readonly CommandHelpGroup[];
  /** Commands that the source does not support, grouped by reason. */
  readonly refused: readonly { readonly reason: string; readonly usages: readonly string[] }[];
}

interface HelpSection {
  readonly title: string;
  /** The capability that the commands need, unless they name their own. */
  readonly needs: Capability;
  readonly commands: readonly (readonly [template: string, does: string, options?: { needs?: Capability; when?: Precondition }])[];
}

/** The commands that a source with these capabilities supports. */
export function commandManual(can: HasCapability): CommandManual {
  const groups: CommandHelpGroup[] = [];
  const refused = new Map<string, string[]>();
  for (const { title, needs, commands } of helpSections()) {
    const possible: CommandHelp[] = [];
    for (const [template, does, { needs: own = needs, when } = {}] of commands) {
      const usage = usualExample(template);
      const reason = unsupportedReason(own);
      if (can(own)) possible.push({ usage, template, when, does });
      else refused.set(reason, [...(refused.get(reason) ?? []), usage]);
    }
    if (possible.length > 0) groups.push({ title, commands: possible });
  }
  return { groups, refused: [...refused].map(([reason, usages]) => ({ reason, usages })) };
}

const helpSections = (): readonly HelpSection[] => [
  {
    title: tc("group of commands", "Keys"),
    needs: Capability.PROPOSE,
    commands: [
      ["put city Kyoto", t("writes a key")],
      ["get city", t("reads a key, after the leader has confirmed with a quorum that it still leads"), { needs: Capability.READ }],
      ["get city --log", t("reads through an entry in the log"), { needs: Capability.READ }],
      ["get city --lease", t("reads from the leader without asking a quorum, while its lease is valid"), { needs: Capability.READ }],
      ["get city --stale", t("reads what one store has applied, which may be out of date"), { needs: Capability.READ }],
      ["seek c", t("reads the first key at or after c"), { needs: Capability.READ }],
      ["scan a z 10", t("reads at most 10 keys from a up to, but not including, z"), { needs: Capability.READ }],
      ["scan a z 10 --reverse", t("reads backwards from the end"), { needs: Capability.READ }],
      ["delete city", t("deletes a key")],
      ["put city Oslo if city = Kyoto", t("writes only if the condition holds; another condition: if absent city")],
      ["put a 1; put b 2", t("does all of it or nothing")],
      ["@{member} get city", t("sends the command to that store, once; otherwise, the client finds the leader"), { needs: Capability.READ }],
      ['put path "C:\\new dir"', t("quotes hold text with spaces; everything between them is stored as it is")],
      [`put quote '“Hi”'`, t("stores the curly quotes; without other quotes around them, they work like straight ones")],
      ["put note $'two\\nlines'", t("stores a line break; also: \\t, \\r, \\\\, \\', and \\xff for a byte")],
    ],
  },
  {
    title: tc("group of commands", "Regions and members"),
    needs: Capability.CHANGE_REGIONS,
    commands: [
      ["split {splitKey}", t("splits the region: keys from this one on move to a new region"), { when: "mayChangeMembers" }],
      ["add learner {outsider}", t("adds a member without a vote"), { when: "mayChangeMembers" }],
      ["promote {learner}", t("makes a learner a voter"), { when: "mayChangeMembers" }],
      ["add {outsider}", t("adds a voter"), { when: "mayAddVoter" }],
      ["demote {follower}", t("makes a voter a learner"), { when: "mayRemoveVoter" }],
      ["remove {follower}", t("removes a member from the region; with --force even if the other members may lack a quorum"), { when: "mayRemoveVoter" }],
      ["change add {outsider} remove {follower}", t("makes several changes at once, through a joint configuration"), { when: "maySwapVoters" }],
      ["change add {outsider} remove {follower} --explicit", t("does the same, but the configuration stays joint until you type leave"), { when: "maySwapVoters" }],
      ["leave", t("leaves the joint configuration"), { when: "mayLeave" }],
      ["transfer {follower}", t("transfers leadership to that store"), { when: "hasLeader" }],
      ["compact", t("drops applied entries from the log; compact 40 drops those up to entry 40"), { when: "mayCompact" }],
      ["#{region} compact", t("sends the command to that region; also: region 2 compact"), { when: "mayCompact" }],
    ],
  },
  {
    title: tc("group of commands", "Stores"),
    needs: Capability.CRASH_STORES,
    commands: [
      ["add store", t("adds an empty store"), { needs: Capability.ADD_STORES, when: "mayAddStore" }],
      ["replace {follower} --with {outsider}", t("moves all regions from the first store, which may be down, to the second, one after the other; replace S3 off stops that"), { needs: Capability.REPLACE_STORES }],
      ["balance", t("spreads replicas and leaders evenly over the stores that are up"), { needs: Capability.BALANCE }],
      ["balance dry run", t("only shows which moves that would take"), { needs: Capability.BALANCE }],
      ["balance without {follower}", t("also empties that store, which then stays empty until you name it again, as in balance with S3"), { needs: Capability.BALANCE, when: "hasSpareStore" }],
      ["balance voters 3", t("also adds or removes voters until every region has 3"), { needs: Capability.BALANCE, when: "hasThreeStores" }],
      ["balance keep", t("goes on after splits and new stores; balance off stops any balance"), { needs: Capability.BALANCE }],
      ["status {member}", t("shows what the store itself knows about the region"), { needs: Capability.READ }],
      ["timeout {follower}", t("makes its election timer fire now"), { needs: Capability.TIME_OUT_STORES }],
      ["crash {running}", t("crashes the store, which loses all unsynced writes")],
      ["crash {running} --keep some", t("some unsynced writes survive; with --keep torn all do, but the last one is incomplete"), { needs: Capability.FAIL_DISKS }],
      ["crash {running} before sync", t("crashes the store after its next batch is written and before it is synced"), { needs: Capability.FAIL_DISKS }],
      ["restart {down}", t("restarts the store with everything that it had synced")],
      ["restart {down} --wiped", t("restarts the store with an empty disk, without its log and its vote"), { needs: Capability.FAIL_DISKS }],
      ["pause {running}", t("stops its process, as in a long garbage collection, until you resume it, as in resume S2"), { needs: Capability.PAUSE_STORES }],
      ["disk {running} full", t("makes every write fail; also: write-error or sync-error (only the next one fails)"), { needs: Capability.FAIL_DISKS }],
      ["disk {running} slow 200ms", t("makes each sync take 200 ms"), { needs: Capability.CHANGE_DISK }],
      ["disk {badDisk} ok", t("ends the faults of its disk"), { needs: Capability.CHANGE_DISK }],
      ["clock {running} 2x", t("makes the clock run twice as fast; also: +5s (jump), late 50ms (delayed ticks), ok"), { needs: Capability.CHANGE_CLOCKS }],
    ],
  },
  {
    title: tc("group of commands", "Network"),
    needs: Capability.CHANGE_LINKS,
    commands: [
      ["cut {first} {second}", t("loses all messages between the two stores")],
      ["cut {first} > {second}", t("loses all messages in that direction")],
      ["clog {first} > {second}", t("holds all messages in that direction until the link is repaired"), { needs: Capability.CHANGE_NETWORK }],
      ["repair {first} {second}", t("repairs the links between the two stores; without stores: all links")],
      ["latency 100ms {first} > {second}", t("makes each message take 100 ms; without stores: on all links"), { needs: Capability.SLOW_LINKS }],
      ["loss 20% {first} > {second}", t("loses 20% of the messages; without stores: on all links. Also: jitter, duplicates, reorder, tail 1% 2s, bandwidth 64KiB"), { needs: Capability.CHANGE_NETWORK }],
      ["partition {sides}", t("cuts all links between the two sides")],
      ["partition {second} > others", t("loses all messages from that store, which still receives messages")],
      ["ring", t("connects each store only to its two neighbours"), { when: "hasFourStores" }],
      ["bridge {third}", t("splits the other stores into two halves that are connected only through that one")],
      ["heal", t("repairs all faults; heal S1 S2 S3 repairs only these stores and the links between them")],
    ],
  },
  {
    title: tc("group of commands", "Messages"),
    needs: Capability.CONTROL_MESSAGES,
    commands: [
      ["lose append-response from {running}", t("loses all such messages from now on; also: hold, delay … 500ms, duplicate; to S3; #2")],
      ["filters off", t("removes all these filters")],
      ["hold {message}", t("stops the message with that number where it is until you release it, as in release 123")],
      ["delay {message} 500ms", t("delays the message by 500 ms")],
      ["duplicate {message}", t("sends a copy of the message")],
      ["deliver {message}", t("delivers the message now")],
      ["drop {message}", t("loses the message")],
    ],
  },
  {
    title: tc("group of commands", "Time"),
    needs: Capability.WATCH,
    commands: [
      ["until two stores lead", t("plays until this is true; the conditions are listed below")],
      ["pause when a store has crashed", t("pauses whenever this happens, until you remove it above the events")],
    ],
  },
  {
    title: tc("group of commands", "Workloads and checks"),
    needs: Capability.WORKLOADS,
    commands: [
      ["clients registers 4", t("starts four clients that read and write single keys; also: sets, counters, bank")],
      ["clients registers 4 200/s", t("does the same, with 200 commands a second from all clients together")],
      ["clients bank off", t("stops the clients of one workload; clients off stops all of them")],
      ["change rule commit-needs-all", t("repeats the run with a changed rule of the paper; Rules lists the changes, and change rule none undoes them"), { needs: Capability.RESET }],
      ["recover", t("checks whether the cluster would recover if a random quorum were repaired"), { needs: Capability.CHECK_RECOVERY }],
    ],
  },
];
