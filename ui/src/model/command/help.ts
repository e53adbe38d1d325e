/** The list of commands with their descriptions, as the page shows it. */
import { t, tc } from "../../i18n";
import { Capability } from "../../pb/sessionpb/v1/session_pb";
import { unsupportedReason, type HasCapability } from "../actions/capabilities";

export interface CommandHelp {
  readonly usage: string;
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
  readonly commands: readonly (readonly [usage: string, does: string, needs?: Capability])[];
}

/** The commands that a source with these capabilities supports. */
export function commandManual(can: HasCapability): CommandManual {
  const groups: CommandHelpGroup[] = [];
  const refused = new Map<string, string[]>();
  for (const { title, needs, commands } of helpSections()) {
    const possible = commands.filter(([, , own = needs]) => can(own));
    if (possible.length > 0) groups.push({ title, commands: possible.map(([usage, does]) => ({ usage, does })) });
    for (const [usage, , own = needs] of commands) {
      if (can(own)) continue;
      const reason = unsupportedReason(own);
      refused.set(reason, [...(refused.get(reason) ?? []), usage]);
    }
  }
  return { groups, refused: [...refused].map(([reason, usages]) => ({ reason, usages })) };
}

const helpSections = (): readonly HelpSection[] => [
  {
    title: tc("group of commands", "Keys"),
    needs: Capability.PROPOSE,
    commands: [
      ["put city Kyoto", t("writes a key")],
      ["get city", t("reads a key, after the leader has confirmed with a quorum that it still leads"), Capability.READ],
      ["get city --log", t("reads through an entry in the log"), Capability.READ],
      ["get city --lease", t("reads from the leader without asking a quorum, while its lease is valid"), Capability.READ],
      ["get city --stale", t("reads what one store has applied, which may be out of date"), Capability.READ],
      ["seek c", t("reads the first key at or after c"), Capability.READ],
      ["scan a z 10", t("reads at most 10 keys from a up to, but not including, z"), Capability.READ],
      ["scan a z 10 --reverse", t("reads backwards from the end"), Capability.READ],
      ["delete city", t("deletes a key")],
      ["put city Oslo if city = Kyoto", t("writes only if the condition holds; another condition: if absent city")],
      ["put a 1; put b 2", t("does all of it or nothing")],
      ["@S2 get city", t("sends the command to S2, once; otherwise, the client finds the leader"), Capability.READ],
      ['put path "C:\\new dir"', t("quotes hold text with spaces; everything between them is stored as it is")],
      [`put quote '“Hi”'`, t("stores the curly quotes; without other quotes around them, they work like straight ones")],
      ["put note $'two\\nlines'", t("stores a line break; also: \\t, \\r, \\\\, \\', and \\xff for a byte")],
    ],
  },
  {
    title: tc("group of commands", "Regions and members"),
    needs: Capability.CHANGE_REGIONS,
    commands: [
      ["split m", t("splits the region: keys from m on move to a new region")],
      ["add learner S6", t("adds S6 as a member without a vote; a new store is created if necessary")],
      ["promote S6", t("makes a learner a voter")],
      ["add S6", t("adds S6 as a voter")],
      ["demote S3", t("makes a voter a learner")],
      ["remove S2", t("removes S2 from the region; with --force even if the other members may lack a quorum")],
      ["change add S6 remove S2", t("makes several changes at once, through a joint configuration")],
      ["change add S6 remove S2 --explicit", t("does the same, but the configuration stays joint until you type leave")],
      ["leave", t("leaves the joint configuration")],
      ["transfer S4", t("transfers leadership to S4")],
      ["compact", t("drops applied entries from the log; compact 40 drops those up to entry 40")],
      ["#2 compact", t("sends the command to region 2; also: region 2 compact")],
    ],
  },
  {
    title: tc("group of commands", "Stores"),
    needs: Capability.CRASH_STORES,
    commands: [
      ["add store", t("adds an empty store"), Capability.ADD_STORES],
      ["replace S3 --with S6", t("moves all regions from S3, which may be down, to S6, one after the other; replace S3 off stops that"), Capability.REPLACE_STORES],
      ["balance", t("spreads replicas and leaders evenly over the stores that are up"), Capability.BALANCE],
      ["balance dry run", t("only shows which moves that would take"), Capability.BALANCE],
      ["balance without S3", t("also empties S3, which then stays empty until you type balance with S3"), Capability.BALANCE],
      ["balance voters 3", t("also adds or removes voters until every region has 3"), Capability.BALANCE],
      ["balance keep", t("goes on after splits and new stores; balance off stops any balance"), Capability.BALANCE],
      ["status S2", t("shows what S2 itself knows about the region"), Capability.READ],
      ["timeout S3", t("makes the election timer of S3 fire now"), Capability.TIME_OUT_STORES],
      ["crash S2", t("crashes S2, which loses all unsynced writes")],
      ["crash S2 --keep some", t("some unsynced writes survive; with --keep torn all do, but the last one is incomplete"), Capability.FAIL_DISKS],
      ["crash S2 before sync", t("crashes S2 after its next batch is written and before it is synced"), Capability.FAIL_DISKS],
      ["restart S2", t("restarts S2 with everything that it had synced")],
      ["restart S2 --wiped", t("restarts S2 with an empty disk, without its log and its vote"), Capability.FAIL_DISKS],
      ["pause S2", t("stops the process of S2, as in a long garbage collection, until you type resume S2"), Capability.PAUSE_STORES],
      ["disk S2 full", t("makes every write fail; also: write-error or sync-error (only the next one fails), slow, ok"), Capability.FAIL_DISKS],
      ["disk S2 slow 200ms", t("makes each sync take 200 ms"), Capability.CHANGE_DISK],
      ["clock S2 2x", t("makes the clock run twice as fast; also: +5s (jump), late 50ms (delayed ticks), ok"), Capability.CHANGE_CLOCKS],
    ],
  },
  {
    title: tc("group of commands", "Network"),
    needs: Capability.CHANGE_LINKS,
    commands: [
      ["cut S1 S2", t("loses all messages between S1 and S2")],
      ["cut S1 > S2", t("loses all messages from S1 to S2")],
      ["clog S1 > S2", t("holds all messages from S1 to S2 until the link is repaired"), Capability.CHANGE_NETWORK],
      ["repair S1 S2", t("repairs the links between S1 and S2; without stores: all links")],
      ["loss 20% S1 > S2", t("loses 20% of the messages; without stores: on all links. Also: latency 50ms 10ms, jitter, duplicates, reorder, tail 1% 2s, bandwidth 64KiB"), Capability.CHANGE_NETWORK],
      ["partition S1 S2 | S3 S4 S5", t("cuts all links between the two sides")],
      ["partition S1 > others", t("loses all messages from S1, which still receives messages")],
      ["ring", t("connects each store only to its two neighbours")],
      ["bridge S3", t("splits the other stores into two halves that are connected only through S3")],
      ["heal", t("repairs all faults; heal S1 S2 S3 repairs only these stores and the links between them")],
    ],
  },
  {
    title: tc("group of commands", "Messages"),
    needs: Capability.CONTROL_MESSAGES,
    commands: [
      ["lose append-response from S2", t("loses all such messages from now on; also: hold, delay … 500ms, duplicate; to S3; #2")],
      ["filters off", t("removes all these filters")],
      ["hold 123", t("stops message 123 where it is until you type release 123")],
      ["delay 123 500ms", t("delays message 123 by 500 ms")],
      ["duplicate 123", t("sends a copy of message 123")],
      ["deliver 123", t("delivers message 123 now; drop 123 loses it")],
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
      ["clients bank off", t("stops the clients of one workload; clients off stops all of them")],
      ["recover", t("checks whether the cluster would recover if a random quorum were repaired"), Capability.CHECK_RECOVERY],
    ],
  },
];
