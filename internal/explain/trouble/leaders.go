package trouble

func leaderlessGuide() Guide {
	return Guide{general: "Check that a majority of the members run and reach each other.", pd: pdStatus, etcdPage: recoveryPage,
		etcd: "`etcdctl --endpoints A,B,C endpoint status -w table` shows who answers. Start those that are down, and delete no data.",
		tikv: "`pd-ctl store` shows which stores are down, and `pd-ctl region ID` whether this peer still belongs to its region."}
}

// NoLeader is what a server says when it needs one, apart from any election.
var NoLeader = declare(Trouble{Kind: "no_leader", Severity: Blocking, Passes: UntilLeaderFound, Causes: delays + "lease_lost ", IsUndecided: true,
	Repeats: "no_leader member_without_leader leader_lost election ", RaftLines: []Pattern{"no leader at term {term}; dropping "},
	EtcdLines: []Pattern{"serving /health false; no leader", "/health error; no leader"}, PDLines: []Pattern{"no etcd leader, check "},
	Errors: []Pattern{"RAFT NO LEADER", "etcdserver: no leader", "etcd leader not found", "no Raft leader"},
	Says:   "{member} had no leader{inRegions}, and failed requests or health checks for that reason{often}.", Brief: "{members} had no leader",
	Guide: leaderlessGuide()})

var _ = declare(Trouble{Kind: "no_leader", Severity: Serious, TiKVLines: []Pattern{"leader missing longer than "}, Guide: leaderlessGuide(),
	Says: "{member} has not heard of a leader for a long time{inRegions}{often}.", Brief: "{members} had no leader"})

var _ = declare(Trouble{Kind: "leader_changed", Severity: Symptom, Repeats: "leader_changed leader_changes leader_lost stopped restart_loop ",
	EtcdLines: []Pattern{"leadership transfer finished|peer=new-leader-member-id"},
	RaftLines: []Pattern{"finished leadership transfer from {} to {peer}"},
	Says:      "{member} handed over its leadership{toPeers}{often}. It had been asked to, or was told to stop."})

const pdMachine = "Look at the disk and the CPU of that machine, and at the round trips between the members of PD."

// PD has a leader of its own, which holds a lease in PD's etcd and hands out timestamps (TSO).

var _ = declare(Trouble{Kind: "pd_lease_expired", Severity: Serious, Causes: pdOutage + failures,
	PDLines: []Pattern{"no longer a leader because lease has expired"}, Guide: Guide{general: pdMachine, tikvPage: troublesPage},
	Says:  "{member} stopped being PD's leader{often}, because its lease in PD's etcd had ended.",
	Brief: "{members} lost the lease as PD's leader"})

var _ = declare(Trouble{Kind: "pd_clock_behind", Severity: Serious, Causes: "pd_timestamps_failed ",
	PDLines: []Pattern{"system time may be incorrect", "system time jumps backward"},
	Says:    "The clock of {members} was behind a time that PD had already used or reserved{often}. Timestamps still only rise.",
	Guide:   Guide{general: "Right after a change of PD's leader, that is normal. Otherwise, compare `chronyc tracking` on PD's machines."}})

var _ = declare(Trouble{Kind: "pd_slow_lease", Severity: Symptom, Causes: pdOutage + failures, Repeats: "pd_lease_expired ",
	PDLines:   []Pattern{"keep alive lease too slow", "lease keep alive failed", "lease grants too slow", "the interval between keeping alive lease"},
	WeakLines: []Pattern{"lease timeout"},
	Says:      "{member} was late in renewing its lease in PD's etcd{often}. If the lease expires, PD's leader steps down.",
	Brief:     "PD's lease was renewed late", Guide: Guide{general: pdMachine, tikvPage: troublesPage}})

var _ = declare(Trouble{Kind: "pd_no_leader", Severity: Symptom, Causes: pdOutage + failures, IsUndecided: true,
	PDLines: []Pattern{"campaign {}leader meets error due to etcd error", "getting pd leader meets error", "redirect but server is not leader",
		"the pd leader is lost for a long time", "failed to pass pre-check, check pd leader later", "campaign leader err "},
	Says:  "{member} could not find PD's leader, or become it{often}. Without one, PD hands out no timestamps, and transactions wait.",
	Brief: "{members} found no leader of PD", Guide: Guide{general: pdStatus, tikvPage: troublesPage}})

var _ = declare(Trouble{Kind: "pd_timestamps_failed", Severity: Symptom, Causes: failures + "pd_leader_changed ",
	PDLines: []Pattern{"save timestamp failed", "update timestamp failed", "failed to update allocator's timestamp", "failed to update timestamp",
		"try to update the tso but failed", "failed to initialize the {}allocator", "logical part outside of max logical interval"},
	Errors: []Pattern{"generate timestamp failed"}, WeakLines: []Pattern{"invalid timestamp"},
	Guide: Guide{general: pdStatus, tikvPage: troublesPage},
	Says:  "{member} could not advance or hand out timestamps (TSO){often}. No transaction can begin without one.", Brief: "timestamps (TSO) failed"})

var _ = declare(Trouble{Kind: "pd_timestamps_late", Severity: Symptom, HarmlessMillis: 500,
	PDLines: []Pattern{"clock offset|took=jet-lag", "clock offset: {took},"},
	Says:    "{member} advanced its timestamps (TSO) late{byWorst}{often}. It may have stalled, or its clock may have jumped ahead.",
	Brief:   "timestamps (TSO) were late", Guide: Guide{general: pdMachine}})

var _ = declare(Trouble{Kind: "pd_leader_changed", Severity: Minor, Causes: "pd_leader ",
	PDLines: []Pattern{"etcd leader changed, {}resigns ", "pd leader has changed, try to re-campaign", "PD leader has changed, try to re-campaign"},
	Says:    "PD's own leader changed, as {members} reported{often}. That is another role than the leader of PD's etcd.",
	Brief:   "PD's own leader changed"})

var _ = declare(Trouble{Kind: "pd_leader", Severity: Minor, PDLines: []Pattern{"PD {}leader {}is ready to serve"},
	Says: "{member} became PD's leader{often}.", Brief: "{members} became PD's leader"})
