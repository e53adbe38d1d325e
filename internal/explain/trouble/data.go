package trouble

// replacement is for a member whose data seems gone or of no use. No line proves that: it may have been started with the wrong directory.
func replacement(etcdPage string) Guide {
	return Guide{etcdPage: etcdPage, tikvPage: troublesPage,
		general: "Keep a copy of its data. If that is beyond recovery and the others have a majority, " +
			"remove this member, and add it again empty, with a new ID.",
		etcd: "If its data is beyond recovery: `etcdctl member remove ID`, move the data away, `etcdctl member add NAME --peer-urls URL`, " +
			"and start it with the printed settings. If the others have no majority, restore a snapshot instead.",
		k3s: "If its data is beyond recovery, run `kubectl delete node NAME`, move its server/db away, and join again. " +
			"If the others have no majority, restore a snapshot instead.",
		pd: "If its data is beyond recovery and the others have a majority, run `pd-ctl member delete name NAME`, " +
			"move the data away, and start it with `--join`.",
		// PD refuses to delete a store if fewer stores than replicas would remain.
		tikv: "Keep a copy of its data. If it cannot start and the other stores are healthy, " +
			"first add a store at another address, then run `pd-ctl store delete ID`."}
}

// The troubles of the disk come first, because errors about damaged files may quote theirs.
var _ = declare(Trouble{Kind: "disk_full", Severity: Blocking, Causes: downtime + "damaged_data snapshot_failed ",
	TiKVLines: []Pattern{"disk usage {}->AlmostFull", "disk usage {}->AlreadyFull"}, Errors: []Pattern{"o space left on device"},
	Says:  "{member} had little or no disk space left{often}.",
	Guide: Guide{general: "Run `df -h` and `df -i` on its data directory. Enlarge the disk or free space, but delete nothing in that directory."}})

var _ = declare(Trouble{Kind: "disk_error", Severity: Blocking, Causes: downtime + "damaged_data slow_disk ",
	EtcdLines: []Pattern{"failed to preallocate space when creating a new WAL", "failed to allocate space when creating {} ({error}"},
	Errors:    []Pattern{"nput/output error", "structure needs cleaning", "ead-only file system"},
	Says:      "{member} got errors from its disk{often}: reads or writes failed, or the file system has become read-only.",
	Guide:     Guide{general: "Look at `journalctl -k` on that machine, and at the health of the disk or the volume."}})

// LogLost is a raft log that is shorter than it was.
var LogLost = declare(Trouble{Kind: "log_lost", Severity: Blocking, Causes: downtime, Proves: EtcdsLibrary,
	Errors: []Pattern{"is out of range [lastIndex(", "is out of range [last_index", "Was the raft log corrupted", "state.commit", "hs.commit ",
		"missing log entry [last", "unexpected raft log index", "log at recorded commit index", "recorded commit index) > last index"},
	Says:    "{member} crashed because its raft log lacks committed entries{often}. Its data was probably deleted, rolled back, or lost by the disk.",
	Details: []Detail{{Regexp: `(?:region_id:|\[region|, region) (\d+)`, Says: "That is the log of region {region}."}},
	Guide:   replacement(membersPage)})

// DamagedData is a file that cannot be read.
var DamagedData = declare(Trouble{Kind: "damaged_data", Severity: Blocking, Causes: downtime, Proves: EtcdsLibrary,
	EtcdLines: []Pattern{"failed to find [SNAPSHOT-INDEX].snap.db|subject=snapshot-file-path", "failed to read a snap file|subject=path"},
	Errors: []Pattern{"crc mismatch", "wal: file not found", "wal: snapshot not found", "wal: max entry size limit exceeded",
		"wal: slice bounds out of range", "failed to read WAL", "cannot be repaired", "snapshot file doesn't exist", "backend from snapshot",
		"of the backend is missing", "does not match with snapshot", "failed to get all reachable pages", "invalid freelist page",
		"invalid page type", "already freed", "Page expected to be", "invalid database", "is unavailable from storage", "Corruption: "},
	Says: "{member} found its data damaged or incomplete{often}.", Brief: "its data is damaged",
	Details: []Detail{
		{Regexp: `kv engine|kvdb`, Says: "The damage is in its KV engine, which is RocksDB.", Only: []Program{TiKV}},
		{Regexp: `raft engine|raftdb`, Says: "The damage is in its raft engine, which holds the raft logs.", Only: []Program{TiKV}},
		{Regexp: `(?:^|[ ="'(])([\w./-]*(?:\w\.(?:wal|snap\.db|snap|sst|raftlog)|snap/db|MANIFEST-\d+))\b`, Says: "It cannot read {file}."},
		// etcd compares its log with its snapshots when it starts, so these errors do not show which of the two is wrong.
		{Regexp: `snapshot not found|does not match with snapshot|backend from snapshot`, Says: "Its files do not fit its last snapshot."},
		{Regexp: `wal(?:pb)?: |WAL`, Says: "The damage is in its raft log, member/wal.", Only: withEtcdsServer},
		{Regexp: `wal(?:pb)?: |WAL`, Says: "The damage is in a write-ahead log."},
		{Regexp: `(?i)\bpages?\b|backend|invalid database`, Says: "The damage is in its database, member/snap/db.", Only: withEtcdsServer}},
	Guide: replacement(recoveryPage)})

var _ = declare(Trouble{Kind: "corruption", Severity: Blocking, Causes: failures + "restart_loop crash ", Alarm: "CORRUPT",
	Proves: EtcdsServer, ReachesClients: true, RaftLines: []Pattern{"found data inconsistency with peers"},
	EtcdLines: []Pattern{"found different hash values from remote peer", "found hash mismatch", "Detected compaction hash mismatch",
		"same compact revision then hashes must match", "mismatched hashes {} for revision "},
	Errors: []Pattern{"CORRUPT", "corrupt cluster", "found data inconsistency"},
	Says: "The members do not have the same data: {members} reported a hash mismatch or the CORRUPT alarm{often}. " +
		"While the alarm is on, etcd refuses reads and writes.",
	Guide: Guide{general: "Keep a copy of all data, and replace the member that differs.", etcdPage: "v3.5/op-guide/data_corruption/",
		etcd: "`etcdctl --endpoints A,B,C endpoint hashkv --rev REVISION` shows whose hash differs. Replace that member, " +
			"and run `etcdctl alarm disarm`."}})

var _ = declare(Trouble{Kind: "no_space", Severity: Blocking, Causes: failures + pdOutage + "lease_lost ", Alarm: "NOSPACE", ReachesClients: true,
	EtcdLines: []Pattern{"message exceeded backend quota", "applying raft message exceeded backend quota", "mvcc: database space exceeded"},
	Errors:    []Pattern{"database space exceeded", "etcdserver: no space", "NOSPACE"},
	Says:      "The database is full: it has reached its quota (NOSPACE), as {members} reported{often}. While this alarm is on, writes are refused.",
	Guide: Guide{general: "Raise quota-backend-bytes, or compact and defragment the embedded etcd. Then disarm its alarm.",
		etcd: "`etcdctl endpoint status -w json` shows the revision. Run `etcdctl compact --physical REVISION`, `etcdctl defrag --cluster` and " +
			"`etcdctl alarm disarm`. If it fills again, set auto-compaction-retention or raise quota-backend-bytes.",
		etcdPage: "latest/op-guide/maintenance/"}})

// AlarmDisarmed ends the trouble with that Alarm.
var AlarmDisarmed = declare(Trouble{Severity: Hidden, EtcdLines: []Pattern{"alarm disarmed|subject=alarm"}})

var _ = declare(Trouble{Kind: "snapshot_failed", Severity: Symptom, Causes: "learner_behind ", TiKVLines: []Pattern{"failed to send snap"},
	EtcdLines: []Pattern{"failed to send database snapshot|peer=remote-peer-id", "database snapshot [{}, to: {peer}] failed to be sent out ({error}",
		"failed to save incoming database snapshot|peer=remote-snapshot-sender-id"},
	Says: "{member} could not transfer a snapshot{withPeers}{often}. The member that needs it cannot catch up without it.", Brief: "snapshots failed",
	Guide: Guide{general: "Look at the size of the database, and at the network and the disk of the member that receives it."}})

var _ = declare(Trouble{Kind: "defragmented", Severity: Minor, EtcdLines: []Pattern{"finished defragmenting directory|took=took"},
	Says: "{member} was defragmented{often}{lasting}. A member answers no requests during that time.", Brief: "a database was defragmented"})
