package trouble

// RemovedMember is logged by the member that was removed.
var RemovedMember = declare(Trouble{Kind: "member_removed", Severity: Blocking, Causes: downtime + "removed_peer ", Explains: Removed,
	EtcdLines: []Pattern{"data-dir used by this member must be removed", "the data-dir used by this member must be removed",
		"the member has been permanently removed from the cluster"},
	Errors: []Pattern{"permanently removed from the cluster"}, Proves: EtcdsServer,
	Says: "{member} learned that it has been removed from the cluster, and stopped{often}. It cannot run with its old data any more.",
	Guide: Guide{general: "If it should be a member, move its data away, and let it join as a new one.", etcdPage: membersPage,
		etcd: "If it should be a member, move its data away, run `etcdctl member add NAME --peer-urls URL`, and start it with the printed settings.",
		k3s:  "If it should be a member, restart the service: it moves its old data away, and joins again."}})

var _ = declare(Trouble{Kind: "member_removed", Severity: Blocking, Causes: downtime, Repeats: "member_removed removed ", Proves: EtcdsServer,
	Errors: []Pattern{"failed to find local ID"},
	Says:   "{member} did not find its own ID among the members that it knows{often}. It may have been removed.",
	Guide:  Guide{general: "Look for its ID in the list of members that the others have.", etcdPage: membersPage}})

// AlreadyBootstrapped is a known member that starts as a new one.
var AlreadyBootstrapped = declare(Trouble{Kind: "already_bootstrapped", Severity: Blocking, Causes: downtime, Proves: EtcdsServer,
	Errors: []Pattern{"has already been bootstrapped", "missing data or join a duplicated pd", "duplicate node name found"},
	Says: "{member} refused to start{often}: it is new or empty, but the cluster already has a member of its name. " +
		"Its data may be lost or elsewhere, or the name may be used twice.",
	Guide: replacement(membersPage)})

var _ = declare(Trouble{Kind: "cluster_id_mismatch", Severity: Blocking, Causes: isolation + "crash restart_loop ", Proves: EtcdsServer,
	EtcdLines: []Pattern{"request cluster ID mismatch|peer=remote-peer-server-name", "request sent was ignored (cluster ID mismatch: {}[{peer}]",
		"request sent was ignored {}due to cluster ID mismatch|peer=remote-peer-id"},
	Errors: []Pattern{"cluster ID mismatch"},
	Says:   "Members are in different clusters: {members} reported a cluster ID mismatch{withPeers}{often}.{outsider}",
	Guide: Guide{general: joinAgain, k3s: joinAgain, etcdPage: faqPage, tikvPage: "pd-recover/",
		etcd: "`etcdctl --endpoints A,B,C endpoint status -w json` shows each cluster_id. If the odd one out belongs here: " +
			"`etcdctl member remove ID`, move its data away, `etcdctl member add NAME --peer-urls URL`.",
		tikv: recoverPD}})

// This error is about a client of PD, so no member of PD needs to be replaced.
var _ = declare(Trouble{Kind: "cluster_id_mismatch", Severity: Blocking, Causes: isolation + "crash restart_loop ", Proves: EtcdsServer,
	Errors: []Pattern{"mismatch cluster id"},
	Says:   "A request to PD had another cluster ID than PD, as {members} reported{often}.",
	Guide:  Guide{general: "Check that its sender is meant to use this PD, and whether PD has lost its data.", tikv: recoverPD, tikvPage: "pd-recover/"}})

var _ = declare(Trouble{Kind: "wrong_members", Severity: Blocking, Causes: downtime, Proves: EtcdsServer,
	Errors: []Pattern{"error validating peerURLs", "couldn't find local name", "--initial-cluster has", "--initial-cluster must include"},
	Says:   "{member} refused to start{often}: it could not match its initial cluster with its own name and peer URL, or with the cluster's members.",
	Guide: Guide{general: "Compare its name and peer URL with the members that the cluster has.", etcdPage: membersPage,
		etcd: "Compare its name, peer URL and initial cluster with `etcdctl member list`. A new member must be added there first."}})

var _ = declare(Trouble{Kind: "address_changed", Severity: Blocking, Causes: isolation, ReachesClients: true,
	Errors:  []Pattern{"not a member of the etcd cluster"},
	Says:    "{member} did not find its own name and address among etcd's members{often}. Usually the machine's address has changed.",
	Details: []Detail{{Regexp: `expect: \[?([^\s"\]]+)`, Says: "It looked for {address}."}},
	Guide: Guide{general: "If the machine's address has changed, give it the old one, or let it join anew.",
		k3s: "If the machine's address has changed, give it the old one, or let it join anew. A single server can be started with `--cluster-reset`."}})

var _ = declare(Trouble{Kind: "cannot_join", Severity: Blocking, Causes: downtime, Proves: EtcdsServer,
	Errors: []Pattern{"cannot fetch cluster info from peer urls"}, Brief: "{members} could not join",
	Says:  "{member} could not join the cluster{often}: none of the peer URLs in its initial cluster gave it the list of members.",
	Guide: Guide{general: "Check that the others run, and that this machine reaches their peer URLs.", etcdPage: "latest/op-guide/clustering/"}})

var _ = declare(Trouble{Kind: "version_mismatch", Severity: Blocking, Causes: downtime,
	EtcdLines: []Pattern{"request sent was ignored by remote peer due to server version|peer=remote-peer-id", "request version incompatibility",
		"cluster version of remote member is not compatible|peer=remote-member-id"},
	Errors: []Pattern{"server version is not allowed to join when downgrade"}, Proves: EtcdsServer,
	Says:  "{member} reported versions of etcd that cannot work together{often}.",
	Guide: Guide{general: "Compare the versions of the members. etcd changes one minor version at a time.", etcdPage: upgradesPage}})

// etcd also reports this if no other member has answered.
var _ = declare(Trouble{Kind: "version_mismatch", Severity: Blocking, Causes: downtime, Proves: EtcdsServer,
	Errors: []Pattern{"incompatible with current running cluster"},
	Says:   "{member} could not join the cluster{often}: its version does not fit the cluster's, or no other member told it that version.",
	Guide:  Guide{general: "Compare the versions of the members, and check that this machine reaches their peer URLs.", etcdPage: upgradesPage}})

var _ = declare(Trouble{Kind: "version_mismatch", Severity: Blocking, Causes: downtime, Proves: EtcdsServer,
	EtcdLines: []Pattern{"invalid downgrade; server version is lower than determined|subject=determined-cluster-version",
		"cluster cannot be downgraded|subject=determined-cluster-version"},
	Errors:  []Pattern{"is lower than determined cluster version", "cluster cannot be downgraded"},
	Says:    "{member} refused to run{often}, because this etcd is older than its data.",
	Details: []Detail{{Regexp: `determined.cluster.version(?:=|: )(\d+\.\d+)`, Says: "The data is of cluster version {version}."}},
	Guide: Guide{general: "Keep the data, and start a release whose etcd is at least as new. Replacing the program does not downgrade a cluster.",
		etcdPage: upgradesPage}})

var _ = declare(Trouble{Kind: "duplicate_store", Severity: Blocking, Causes: downtime, Errors: []Pattern{"duplicated store address"},
	Says:  "A store was refused, as {members} reported{often}: PD knows another store at its address. This one may have lost its data.",
	Guide: Guide{tikv: anotherPort, pd: anotherPort}})

// RemovedPeer is logged by those that the removed member still calls.
var RemovedPeer = declare(Trouble{Kind: "removed_peer", Severity: Serious, Explains: Removed, Causes: "votes_in_vain ",
	EtcdLines: []Pattern{"rejected stream from remote peer because|peer=remote-peer-id-from", "reject message from removed member {peer}",
		"rejected Raft message from removed member|peer=removed-member-id", "rejected the stream from peer {peer} since it was removed"},
	Says:  "A member that has been removed was still running: {members} refused connections{fromPeers}{often}.",
	Guide: Guide{general: "Stop it. It can only join again as a new member, with an empty data directory.", etcdPage: membersPage}})

var _ = declare(Trouble{Kind: "unknown_peer", Severity: Serious, Passes: AtStartOrStop,
	EtcdLines: []Pattern{"failed to find remote peer in cluster|subject=remote-peer-id-from", "failed to find member {subject} in cluster ",
		"ignored streaming request; ID mismatch|subject=remote-peer-id-from", "streaming request ignored (ID mismatch"},
	Says: "{member} got connections from a member that it does not know, or that took it for another one{often}. " +
		"That is harmless while it shuts down, or just after a member has been added.",
	Guide: Guide{general: "If it goes on, look for a member that was started with an empty data directory, or at the address of another.",
		etcdPage: membersPage}})

// Removal is logged by each member that applies it.
var Removal = declare(Trouble{Kind: "member_removed", Severity: Serious, Passes: AtReplay, Repeats: "member_removed removed ", Causes: absence,
	Says: "The cluster removed {others}{often}.", Guide: Guide{general: "Check that the removal was intended.", etcdPage: membersPage}})

// Addition is logged by each member that applies it. It matters if the leader is lost just after it.
var Addition = declare(Trouble{Severity: Hidden,
	Guide: Guide{etcdPage: recoveryPage, general: "Start the new member at the peer URL with which it was added. " +
		"Without a majority, only disaster recovery can remove it."}})

var _ = declare(Trouble{Kind: "learner_behind", Severity: Serious, Causes: failures, ReachesClients: true,
	EtcdLines: []Pattern{"rejecting promote learner: learner is not ready"}, K3sLines: []Pattern{"Learner {} stalled at RaftAppliedIndex"},
	Errors: []Pattern{"can only promote a learner member which is in sync"}, Brief: "a learner has not caught up",
	Says: "A new member is still a learner, because it has not caught up with the leader{often}. " +
		"Until it has, it cannot be promoted, and by default no other learner can be added. For a short time, that is normal.",
	Guide: learnerGuide()})

var _ = declare(Trouble{Kind: "learner_behind", Severity: Serious, Causes: failures, ReachesClients: true,
	Errors: []Pattern{"too many learner members"}, Brief: "a learner could not be added", Guide: learnerGuide(),
	Says: "A learner could not be added{often}, because an earlier one has not been promoted or removed yet."})

func learnerGuide() Guide {
	return Guide{general: "Read the learner's log, and check that the leader reaches it.", etcdPage: membersPage,
		etcd: "`etcdctl member list` shows its peer URL. Check that the leader reaches it. If it will not start, run `etcdctl member remove ID`."}
}

// NotJoined is a member that has not got its first proposal committed.
var NotJoined = declare(Trouble{Kind: "not_joined", Severity: Symptom, Passes: UntilLeaderFound, Causes: failures + "slow_start ", IsUndecided: true,
	Repeats: "no_leader member_without_leader leader_lost election member_removed ", Brief: "{members} could not join",
	EtcdLines: []Pattern{"failed to publish local member to cluster through raft|name=local-member-attributes", "publish error: etcdserver: "},
	Says:      "{member} could not announce itself to the cluster{often}, so it serves no clients. That takes a leader and a majority.",
	Guide:     Guide{general: "Check that a majority of the members run and reach each other.", etcdPage: "latest/op-guide/clustering/"}})

var _ = declare(Trouble{Kind: "change_refused", Severity: Symptom, Causes: failures, ReachesClients: true,
	EtcdLines: []Pattern{"rejecting member ", "not healthy for reconfigure, rejecting member add", "not enough started members, rejecting ",
		"reconfigure breaks active quorum, rejecting "},
	Errors: []Pattern{"etcdserver: unhealthy cluster", "due to not enough started members"}, Brief: "a change of members was refused",
	Says: "A change of members was refused, as {members} reported{often}, because the cluster might have lost its majority.",
	Guide: Guide{general: "If a member has failed, remove it before you add its replacement. The others must have been connected for 5 s.",
		etcdPage: faqPage}})

const (
	joinAgain   = "Find the member with the other cluster ID. If it belongs here, remove it, move its data away, and let it join again."
	recoverPD   = "Check `--pd-endpoints`. If PD has lost its data, keep the store's, and give PD the old cluster ID with pd-recover."
	anotherPort = "If the old store's data is gone, start this one on another port. " +
		"Then `pd-ctl store delete ID` removes the old one, if as many stores as replicas remain."
)
