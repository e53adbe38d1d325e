package trouble

import "raftplay/core/phrase"

func slowDiskGuide() Guide {
	return Guide{general: "Look with `iostat -x 1` at the disk's latency, and at what else writes to it.", etcdPage: faqPage, tikvPage: troublesPage,
		etcd: "If etcd_disk_wal_fsync_duration_seconds often exceeds 10 ms, give etcd a faster disk, or one of its own.",
		tikv: `In Grafana, TiKV-Details, look at "Append log duration" and at the CPU of the raftstore threads at that time.`}
}

// SlowDisk is a sync of etcd's log that took more than a second.
var SlowDisk = declare(Trouble{Kind: "slow_disk", Severity: Serious, Causes: stalls, Explains: Disk, Guide: slowDiskGuide(),
	Says: "{members} had {counted} to disk{when}{lasting}{againstTimeout}.", Counts: phrase.Plural{"one slow sync", "{count} slow syncs"},
	Brief: "{members} had {counted}"})

// SlowStore is a round of TiKV's raft thread that took too long.
var SlowStore = declare(Trouble{Kind: "slow_store", Severity: Serious, Causes: stalls, Explains: Disk, Guide: slowDiskGuide(),
	Says:  "{member} stalled{forWorst} with the writes and messages of raft{often}. Its regions wait during that time.",
	Brief: "{members} stalled{forWorst}"})

var _ = declare(Trouble{Kind: "missed_ticks", Severity: Serious, Causes: stalls, Explains: Frozen,
	RaftLines: []Pattern{"A tick missed to fire. Node blocks too long"}, Brief: "ticks were missed",
	Says:  "{member} missed ticks of raft{often}: its raft was blocked, and these lines do not show by what.",
	Guide: Guide{general: "Look at the latency of the disk and at CPU throttling at that time."}})

// LateHeartbeats do not show whether the disk or the CPU was slow.
var LateHeartbeats = declare(Trouble{Kind: "late_heartbeats", Severity: Serious, Causes: delays, Repeats: "frozen disk ", HarmlessMillis: 500,
	Says: "As leader, {members} sent {counted} late{byWorst}{when}{againstTimeout}.", Brief: "heartbeats were late",
	Counts: phrase.Plural{"one heartbeat", "{count} heartbeats"},
	Guide:  Guide{general: "Look for a slow disk (etcd_disk_wal_fsync_duration_seconds), then for a lack of CPU.", etcdPage: faqPage}})

var _ = declare(Trouble{Kind: "clock_difference", Severity: Serious,
	EtcdLines: []Pattern{"prober found high clock drift|peer=remote-peer-id,took=clock-drift",
		"the clock difference against peer {peer} is too high [{took} >"},
	Says: "The clocks seem to differ: {members} measured a difference{ofWorst}{againstPeers}{often}. " +
		"Raft does not depend on clocks, but certificates, tokens and logs do. A slow network can look the same.",
	Guide: Guide{general: "Compare `timedatectl` or `chronyc tracking` on the machines, and let all of them follow the same time servers."}})

var _ = declare(Trouble{Kind: "store_busy", Severity: Symptom, Errors: []Pattern{"server_is_busy", "ServerIsBusy"},
	Says: "{member} refused requests because it was too busy{often}.", Brief: "requests failed",
	Guide: Guide{general: "In Grafana, TiKV-Details, Errors says which part is busy.", tikvPage: troublesPage}})

var _ = declare(Trouble{Kind: "slow_reads", Severity: Symptom, Causes: delays + "lease_lost ",
	EtcdLines: []Pattern{"waiting for ReadIndex response took too long", "timed out waiting for read index response",
		"ignored out-of-date read index response", "timed out sending read state"},
	WeakLines: []Pattern{"Read index context timed out"},
	Says:      "{member} waited too long for the leader to confirm reads{often}. The leader may have been slow, gone or out of reach.",
	Brief:     "reads waited",
	Guide:     Guide{general: "Look at the leader's log and its disk at that time, and at the round trips between the members."}})

// These are by far the most frequent lines.
var _ = declare(Trouble{Kind: "slow_requests", Severity: Symptom, Causes: failures + pdOutage + "lease_lost ", HarmlessMillis: 500,
	EtcdLines: []Pattern{"apply request took too long|took=took", "request stats|took=time spent", "apply entries took too long [{took} for ",
		"read-only range request {} took too long ({took})", `request "{} took too long ({took})`},
	PDLines: []Pattern{"kv gets too slow|took=cost", "txn runs too slow|took=cost"},
	Says:    "Requests took too long on {members}{often}{lasting}.", Brief: "requests waited{forWorst}",
	Guide: Guide{general: "Look for a slow disk (etcd_disk_backend_commit_duration_seconds), a lack of CPU, and requests for very many keys.",
		etcdPage: faqPage}})

var _ = declare(Trouble{Kind: "failed_requests", Severity: Symptom, Causes: failures + "lease_lost ", IsUndecided: true,
	EtcdLines: []Pattern{"failed to revoke lease", "failed to revoke {} ({error}", "failed to apply request",
		`failed to apply request "{} err is {error}`, "serving /health false due to an alarm|error=alarm", "serving /health false; ",
		"/health error{error}|error=output", "got unexpected response error ({error}"},
	PDLines: []Pattern{"load from etcd meet error", "save to etcd meet error"}, WeakLines: []Pattern{"Health check error|error=reason"},
	Says: "Requests or health checks failed on {members}{often}.", Brief: "requests failed",
	Details: []Detail{{Regexp: `timed out|deadline exceeded`, Says: "The error is a timeout, and does not say what was slow."}},
	Guide:   Guide{etcd: etcdStatus, pd: pdStatus}})
