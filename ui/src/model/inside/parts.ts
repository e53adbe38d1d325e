/** The parts of a store's loop: what each does, and what it is called here and in TiKV. docs/inside.md has the same names. */
import { lazyTexts, t, tc } from "../../i18n";

/** In the order of the loop. network sends messages before the write, and held those that had to wait for it. */
export const partNames = ["inputs", "peers", "ready", "apply", "network", "disk", "held", "advance", "callbacks"] as const;
export type PartName = (typeof partNames)[number];

export interface PartDescription {
  readonly title: string;
  readonly sentence: string;
  /** The functions that do it, and the files of these. */
  readonly here: readonly string[];
  readonly files: readonly string[];
  /** In TiKV's first raftserver, of February 2016. */
  readonly first: readonly string[];
  readonly today: readonly string[];
}

export const partDescriptions: Readonly<Record<PartName, PartDescription>> = {
  inputs: lazyTexts({
    title: () => tc("part of a store", "Inputs"),
    sentence: () => t("A store does nothing until an input wakes it: a base tick, a raft message, a command with its callback, or a stop."),
    here: ["Store.Tick", "Store.Step", "Store.Propose", "Store.Stop"],
    files: ["core/store/store.go"],
    first: ["RaftBaseTick", "RaftMessage", "RaftCommand", "Quit"],
    today: ["PeerTick::Raft", "PeerMsg::RaftMessage", "PeerMsg::RaftCommand", "RaftBatchSystem::shutdown"],
  }),
  peers: lazyTexts({
    title: () => tc("part of a store", "Peers"),
    sentence: () =>
      t("Each region has a peer with a Raft of its own. A message or a command goes to one peer, and a tick to all that are awake."),
    here: ["peer.step", "peer.propose"],
    files: ["core/store/peer.go", "core/store/propose.go"],
    first: ["Store::handle_raft_message", "Store::propose_raft_command"],
    today: ["PeerFsmDelegate::on_raft_message", "PeerFsmDelegate::propose_raft_command"],
  }),
  ready: lazyTexts({
    title: () => tc("part of a store", "Ready"),
    sentence: () =>
      t("Ready collects the work of all peers: one batch for the disk, messages that leave at once, and messages that wait for the sync."),
    here: ["Store.Ready"],
    files: ["core/store/ready.go"],
    first: ["Store::handle_raft_ready"],
    today: ["Peer::handle_raft_ready_append"],
  }),
  network: lazyTexts({
    title: () => tc("part of a store", "Send at once"),
    sentence: () =>
      t("A leader's appends and heartbeats promise nothing about its disk, so they do not wait for it, unless the batch begins a split."),
    here: ["peer.queueMessages"],
    files: ["core/store/ready.go"],
    first: ["Peer::send_raft_message"],
    today: ["Peer::send_raft_messages"],
  }),
  disk: lazyTexts({
    title: () => tc("part of a store", "Disk"),
    sentence: () =>
      t(
        "The batch is written as a whole, and synced if it has entries, a snapshot, or a new term or vote. Until then, a crash can lose it.",
      ),
    here: ["machine.startWrite", "machine.syncDone"],
    files: ["core/sim/disk.go"],
    first: ["Peer::handle_raft_ready_in_storage"],
    today: ["Worker::write_to_db"],
  }),
  apply: lazyTexts({
    title: () => tc("part of a store", "Apply"),
    sentence: () =>
      t("Committed entries are applied to the keys in the order of the log, on every store. The changes go into the same batch."),
    here: ["peer.apply"],
    files: ["core/store/apply.go"],
    first: ["Peer::handle_raft_commit_entries"],
    today: ["ApplyDelegate::handle_raft_committed_entries"],
  }),
  held: lazyTexts({
    title: () => tc("part of a store", "Send the rest"),
    sentence: () => t("Responses and vote requests promise what the batch holds, so they wait until the disk is done."),
    here: ["machine.finishWrite"],
    files: ["core/sim/disk.go"],
    first: ["Peer::send_raft_message"],
    today: ["Peer::send_raft_messages"],
  }),
  advance: lazyTexts({
    title: () => tc("part of a store", "Advance"),
    sentence: () =>
      t(
        "Advance tells the peers that the batch is saved. Only now does a leader count its own copy, and only now can there be another Ready.",
      ),
    here: ["Store.Advance"],
    files: ["core/store/ready.go"],
    first: ["RawNode::advance"],
    today: ["RawNode::advance_append"],
  }),
  callbacks: lazyTexts({
    title: () => tc("part of a store", "Callbacks"),
    sentence: () =>
      t(
        "A callback gets its answer when the entry with its index and term is applied, or an error when its peer stops leading. Advance calls it.",
      ),
    here: ["peer.completeProposals", "peer.failPending", "peer.serveReads"],
    files: ["core/store/callback.go", "core/store/read.go"],
    first: ["Peer::pending_cmds"],
    today: ["ApplyDelegate::find_pending"],
  }),
};
