package etcdlog

import (
	"bytes"

	"raftplay/core/internal/logline"
)

// zapWordings are those of etcd 3.5 and newer, and of 3.4 with --logger=zap. Their error is in the field "error", and the member that
// writes them in "local-member-id".
var zapWordings = []wording{
	{text: "Running: ", kind: launched, weak: true},
	{text: "starting an etcd server", fields: "name=name,list=initial-cluster,timeout=election-timeout,heartbeat=heartbeat-interval", kind: started},
	{text: "published local member to cluster through raft", fields: "name=local-member-attributes"},
	{text: "added member", fields: "peer=added-peer-id,list=added-peer-peer-urls", kind: located, weak: true},
	{text: "recovered/added member from store", fields: "peer=recovered-remote-peer-id,list=recovered-remote-peer-urls", kind: located},
	{text: "started as single-node; fast-forwarding election ticks", kind: alone},
	{text: "received signal; shutting down", fields: "subject=signal", kind: signaled},
	{text: "closing etcd server", fields: "name=name", kind: closed},
	{text: "closed etcd server", fields: "name=name", kind: closed},
	{text: "skipped leadership transfer for single ", kind: alone},
	{text: "leadership transfer starting", fields: "peer=transferee-member-id", kind: transferring},
	{text: "leadership transfer finished", fields: "peer=new-leader-member-id", trouble: handover},
	{text: "removed member", fields: "peer=removed-remote-peer-id", kind: removed, trouble: removal, weak: true},

	{text: "lost TCP streaming connection with remote peer", fields: "peer=remote-peer-id", kind: disconnected, trouble: unreachablePeer},
	{text: "established TCP streaming connection with remote peer", fields: "peer=remote-peer-id", kind: connected},
	{text: "peer became active", fields: "peer=peer-id", kind: connected},
	{text: "failed to reach the peer URL", fields: "peer=remote-member-id", kind: unreachable, trouble: unreachablePeer},
	{text: "prober detected unhealthy status", fields: "peer=remote-peer-id", kind: unreachable, trouble: unreachablePeer},
	{text: "peer became inactive (message send to peer failed)", fields: "peer=peer-id", trouble: unreachablePeer},
	{text: "failed to get version", fields: "peer=remote-member-id", trouble: unreachablePeer, weak: true},
	{text: "failed to get cluster response", fields: "subject=address", trouble: unreachablePeer},
	{text: "failed hash kv request", fields: "subject=remote-peer-endpoint", trouble: unreachablePeer},
	{text: "prober found high clock drift", fields: "peer=remote-peer-id,took=clock-drift", trouble: clockDifference},
	{text: "dropped internal Raft message since receiving", fields: "peer=from", trouble: droppedMessages},
	{text: "dropped Raft message since receiving", fields: "peer=from", trouble: droppedMessages},
	{text: "dropped internal Raft message since ", fields: "peer=remote-peer-id,vote=remote-peer-active", trouble: droppedMessages},
	{text: "dropped Raft message since ", fields: "peer=remote-peer-id,vote=remote-peer-active", trouble: droppedMessages},
	{text: "rejected connection", fields: "subject=remote-addr", trouble: rejectedConnections},
	{text: "failed to send database snapshot", fields: "peer=remote-peer-id", trouble: failedSnapshots},
	{text: "failed to save incoming database snapshot", fields: "peer=remote-snapshot-sender-id", trouble: failedSnapshots},

	{text: "leader failed to send out heartbeat on time", fields: "peer=to,took=exceeded-duration", kind: lateBeat, trouble: lateHeartbeats},
	{text: "slow fdatasync", fields: "took=took", kind: slowSync, trouble: slowDisk},
	{text: "apply request took too long", fields: "took=took", trouble: slowRequests},
	{text: "request stats", fields: "took=time spent", trouble: slowRequests},
	{text: "waiting for ReadIndex response took too long", trouble: slowReads},
	{text: "timed out waiting for read index response", trouble: slowReads},
	{text: "ignored out-of-date read index response", trouble: slowReads},
	{text: "timed out sending read state", trouble: slowReads},
	{text: "failed to revoke lease", trouble: failedRequests},
	{text: "failed to apply request", trouble: failedRequests},
	{text: "serving /health false; no leader", trouble: noLeader},
	{text: "serving /health false due to an alarm", fields: "error=alarm", trouble: failedRequests},
	{text: "serving /health false; ", trouble: failedRequests},
	{text: "/health error; no leader", trouble: noLeader},
	{text: "/health error{error}", fields: "error=output", trouble: failedRequests},
	{text: "Health check error", fields: "error=reason", trouble: failedRequests, weak: true},
	{text: "failed to publish local member to cluster through raft", fields: "name=local-member-attributes", trouble: notJoined},
	{text: "finished defragmenting directory", fields: "took=took", trouble: defragmented},

	{text: "message exceeded backend quota; raising alarm", trouble: noSpace},
	{text: "alarm raised", fields: "error=alarm", trouble: otherWarnings},
	{text: "alarm disarmed", fields: "subject=alarm", trouble: alarmDisarmed},
	{text: "found different hash values from remote peer", trouble: corruption},
	{text: "found hash mismatch", trouble: corruption},
	{text: "Detected compaction hash mismatch", trouble: corruption},
	{text: "same compact revision then hashes must match", trouble: corruption},
	{text: "request cluster ID mismatch", fields: "peer=remote-peer-server-name", trouble: wrongCluster},
	{text: "request sent was ignored by remote peer due to cluster ID mismatch", fields: "peer=remote-peer-id", trouble: wrongCluster},
	{text: "request sent was ignored due to cluster ID mismatch", fields: "peer=remote-peer-id", trouble: wrongCluster},
	{text: "request sent was ignored by remote peer due to server version", fields: "peer=remote-peer-id", trouble: wrongVersion},
	{text: "cluster version of remote member is not compatible", fields: "peer=remote-member-id", trouble: wrongVersion},
	{text: "rejected stream from remote peer because it was removed", fields: "peer=remote-peer-id-from", trouble: removedPeer},
	{text: "rejected Raft message from removed member", fields: "peer=removed-member-id", trouble: removedPeer},
	{text: "data-dir used by this member must be removed", trouble: removedMember},
	{text: "failed to find remote peer in cluster", fields: "subject=remote-peer-id-from", trouble: unknownPeer},
	{text: "ignored streaming request; ID mismatch", fields: "subject=remote-peer-id-from", trouble: unknownPeer},
	{text: "rejecting member ", trouble: refusedChange},
	{text: "rejecting promote learner: learner is not ready", trouble: learnerBehind},
	{text: "stopping remote peer", fields: "peer=remote-peer-id", trouble: stoppedPeers},
	{text: "failed to preallocate space when creating a new WAL", trouble: diskError},
	{text: "80% of file descriptors are used", trouble: fileLimit},
	{text: "db file is flocked by another process", trouble: dataLocked},
	{text: "failed to find [SNAPSHOT-INDEX].snap.db", trouble: damagedData},
	{text: "failed to recover v3 backend from snapshot", kind: crashed, trouble: damagedData},
	{text: "discovery failed", kind: crashed, trouble: crash},
	{text: "failed to start etcd", kind: crashed, trouble: crash},
	{text: "failed to verify flags", kind: crashed, trouble: crash},
	{text: "tocommit({}) is out of range [lastIndex(", kind: crashed, trouble: logLost},
	{text: "retrying of unary invoker failed", trouble: clientErrors},
	{text: "mvcc: database space exceeded", trouble: noSpace},
}

// textWordings are those of etcd 3.4 and older.
var textWordings = []wording{
	{text: "etcd Version: ", kind: started},
	{text: "name = {name}", weak: true},
	{text: "election = {timeout}", weak: true},
	{text: "heartbeat = {heartbeat}", weak: true},
	{text: "initial cluster = {list}", kind: listed},
	{text: "published {name} ClientURLs"},
	{text: "restarting member {member} in cluster "},
	{text: "starting member {member} in cluster "},
	{text: "received {subject} signal, shutting down", kind: signaled},

	{text: "lost the TCP streaming connection with peer {peer} (stream {} reader)", kind: disconnected},
	{text: "lost the TCP streaming connection with peer "},
	{text: "established a TCP streaming connection with peer {peer}", kind: connected},
	{text: "peer {peer} became active", kind: connected},
	{text: "failed to read {peer} on stream {} ({error}", kind: disconnected, trouble: unreachablePeer},
	{text: "failed to dial {peer} on stream {} ({error}", trouble: unreachablePeer},
	{text: "failed to write {peer} on {} ({error}", trouble: unreachablePeer},
	{text: "failed to heartbeat {peer} on stream {} ({error}", trouble: unreachablePeer},
	{text: "health check for peer {peer} could not connect: {error}", kind: unreachable, trouble: unreachablePeer},
	{text: "health check for peer {peer} ", kind: unreachable, trouble: unreachablePeer},
	{text: "the connection to peer {peer} is unhealthy", kind: unreachable, trouble: unreachablePeer},
	{text: "failed to reach the peerURL({}) of member {peer} ({error}", kind: unreachable, trouble: unreachablePeer},
	{text: "cannot get the version of member {peer} ({error}", trouble: unreachablePeer},
	{text: "could not get cluster response from {subject}: {error}", trouble: unreachablePeer},
	{text: "the clock difference against peer {peer} is too high [{took} >", trouble: clockDifference},
	{text: "dropped internal raft message {} {peer} since ", trouble: droppedMessages},
	{text: "dropped Msg{} {} {peer} since ", trouble: droppedMessages},
	{text: "database snapshot [index: {}, to: {peer}] failed to be sent out ({error}", trouble: failedSnapshots},

	{text: "failed to send out heartbeat on time (exceeded the {} timeout for {took}, to {peer}", kind: lateBeat, trouble: lateHeartbeats},
	{text: "failed to send out heartbeat on time (exceeded the {} timeout for {took})", kind: lateBeat, trouble: lateHeartbeats},
	{text: "failed to send out heartbeat on time (deadline exceeded for {took})", kind: lateBeat, trouble: lateHeartbeats},
	{text: "sync duration of {took}, expected less than ", kind: slowSync, trouble: slowDisk},
	{text: "read-only range request {} took too long ({took})", trouble: slowRequests},
	{text: "request \"{} took too long ({took})", trouble: slowRequests},
	{text: "apply entries took too long [{took} for ", trouble: slowRequests},
	{text: "failed to revoke {} ({error}", trouble: failedRequests},
	{text: "got unexpected response error ({error}", trouble: failedRequests},
	{text: "publish error: etcdserver: ", trouble: notJoined},

	{text: "applying raft message exceeded backend quota", trouble: noSpace},
	{text: "alarm {error} raised by peer ", trouble: otherWarnings},
	{text: "mismatched hashes {} for revision ", trouble: corruption},
	{text: "request sent was ignored (cluster ID mismatch: {}[{peer}]", trouble: wrongCluster},
	{text: "request version incompatibility", trouble: wrongVersion},
	{text: "rejected the stream from peer {peer} since it was removed", trouble: removedPeer},
	{text: "reject message from removed member {peer}", trouble: removedPeer},
	{text: "the member has been permanently removed from the cluster", trouble: removedMember},
	{text: "the data-dir used by this member must be removed", trouble: removedMember},
	{text: "failed to find member {subject} in cluster ", trouble: unknownPeer},
	{text: "streaming request ignored (ID mismatch", trouble: unknownPeer},
	{text: "not healthy for reconfigure, rejecting member add", trouble: refusedChange},
	{text: "not enough started members, rejecting ", trouble: refusedChange},
	{text: "reconfigure breaks active quorum, rejecting ", trouble: refusedChange},
	{text: "80% of the file descriptor limit is used", trouble: fileLimit},
	{text: "stopping peer {peer}...", trouble: stoppedPeers},
	{text: "failed to allocate space when creating {} ({error}", trouble: diskError},
	{text: "another etcd process is ", trouble: dataLocked},
	{text: "member {} has already been bootstrapped", kind: crashed, trouble: alreadyBootstrapped},
	{text: "error verifying flags, {error}", kind: crashed, trouble: crash},
}

// earlyWordings begin like shorter ones of the other lists, which must not hide them.
var earlyWordings = []wording{
	{text: "added member {peer} [{list}] to cluster ", kind: located},
	{text: "removed member {peer} from cluster ", kind: removed, trouble: removal},
	{text: "rejected connection from \"{subject}\" ({error}", trouble: rejectedConnections},
	{text: "failed to apply request \"{} err is {error}", trouble: failedRequests},
}

// routineWordings show that a log is etcd's, and nothing else. Some are warnings that every healthy member writes, or that only
// repeat the line before them.
var routineWordings = []wording{
	{text: "trace[{}] "}, {text: "compact tree index"}, {text: "finished scheduled compaction"},
	{text: "storing new hash"}, {text: "store.index: compact "}, {text: "triggering snapshot"}, {text: "saved snapshot", weak: true},
	{text: "compacted Raft logs"}, {text: "compacted raft log at "}, {text: "ready to serve client requests"}, {text: "serving client traffic "},
	{text: "serving insecure client requests"}, {text: "peer {} became inactive"},
	{text: "set message encoder"}, {text: "closed TCP streaming connection"}, {text: "closed an existing TCP streaming connection"},
	{text: "closed the TCP streaming connection"}, {text: "stopped TCP streaming connection"}, {text: "stopped streaming with peer"},
	{text: "starting etcd server"}, {text: "restarting local member"}, {text: "starting local member"}, {text: "skipped leadership transfer"},
	{text: "server is likely overloaded"}, {text: "avoid queries with large range/delete range"}, {text: "/health OK"},
	{text: "Running http and grpc server on single port"}, {text: "simple token is not cryptographically signed"},
	{text: "it isn't recommended to use default name"}, {text: "'data-dir' was empty"}, {text: "no data-dir provided"},
	{text: "check file permission", weak: true}, {text: "unrecognized environment variable", weak: true}, {text: "scheme is ", weak: true},
	{text: "The scheme of "}, {text: "WARNING: Deprecated ", weak: true}, {text: "[WARNING] Deprecated ", weak: true},
	{text: "stopping {} grpc server due to error"}, {text: "stopped {} grpc server due to error"}, {text: "setting up serving from embedded etcd failed"},
	{text: "server has stopped"}, {text: "stopped publish because server is"}, {text: "failed to close connection", weak: true},
	{text: "found conflict at index {} [existing term"}, {text: "failed to receive {} request from gRPC stream"},
	{text: "failed to send {} response to gRPC stream"}, {text: "Failed to detect storage schema version"}, {text: "failed to update storage version"},
	{text: "leader found higher-versioned member"}, {text: "grpc service status changed"}, {text: "failed to process Raft message"},
	{text: "failed to process raft message"}, {text: "Failed to detect schema version"}, {text: "skipped attributes update of removed member"},
	{text: "leadership transfer failed"}, {text: "failed to update cluster version"},
}

// surroundingWordings are from the programs around etcd: PD, which embeds it, systemd and Linux.
var surroundingWordings = []wording{
	{text: "Welcome to Placement Driver", kind: launched},
	{text: "got signal to exit", fields: "subject=signal", kind: signaled, weak: true},
	{text: "Got signal to exit", fields: "subject=signal", kind: signaled, weak: true},
	{text: "no longer a leader because lease has expired", trouble: pdLeaseExpired},
	{text: "etcd leader changed, resigns ", trouble: pdLeaderChanged},
	{text: "pd leader has changed, try to re-campaign", trouble: pdLeaderChanged},
	{text: "PD leader has changed, try to re-campaign", trouble: pdLeaderChanged},
	{text: "PD leader is ready to serve"},
	{text: "PD cluster leader is ready to serve"},
	{text: "etcd.service: Main process exited, code=killed, status=9", trouble: killed},
	{text: "etcd.service: main process exited, code=killed, status=9", trouble: killed},
	{text: "etcd.service: A process of this unit has been killed by the OOM killer", trouble: outOfMemory},
	{text: "Out of memory: Kill{} (etcd)", trouble: outOfMemory},
	{text: "Memory cgroup out of memory: Kill{} (etcd)", trouble: outOfMemory},
}

// clientError is any line of another program that passes on an error of etcd.
var clientError = wording{text: "etcdserver: ", trouble: clientErrors}

var etcdTable = newTable(earlyWordings, zapWordings, textWordings, routineWordings, surroundingWordings)

// etcdPackages are the loggers of etcd and the folders of its source. Those with names that many programs have are not among them.
var etcdPackages = map[string]bool{
	"etcdserver": true, "etcdmain": true, "etcdhttp": true, "rafthttp": true, "embed": true, "mvcc": true, "membership": true, "v3rpc": true,
	"wal": true, "traceutil": true, "v3compactor": true, "osutil": true, "etcd-client": true,
}

// isEtcd reports whether etcd has written a line whose wording is not known.
func isEtcd(line *logline.Line) bool {
	folder, _, _ := bytes.Cut(line.Caller, []byte("/"))
	logger, _, _ := bytes.Cut(line.Logger, []byte("/"))
	return etcdPackages[string(folder)] || etcdPackages[string(logger)] || line.Format == logline.Standard ||
		line.Format == logline.Capnslog && string(logger) == "raft" || line.Level == logline.Fatal && isEtcdsCrash(line)
}

// isEtcdsCrash reports whether the stack or the error of a crash is etcd's.
func isEtcdsCrash(line *logline.Line) bool {
	for _, text := range [...][]byte{line.Message, line.Field("error")} {
		if t, _ := understandError(text); t == logLost || t == corruption || t == damagedData || t >= removedMember && t <= cannotJoin {
			return true
		}
	}
	return bytes.HasPrefix(line.Caller, []byte("go.etcd.io/")) || bytes.Contains(line.Caller, []byte("/etcd/"))
}
