package etcdlog

import (
	"bytes"
)

// errorWordings say what an error means, whichever line it is in. The first one that occurs in it counts.
var errorWordings = []struct {
	text    string
	trouble trouble
	failure failure
}{
	{text: "certificate has expired", trouble: certificateExpired},
	{text: "tls: expired certificate", trouble: certificateExpired},
	{text: "signed by unknown authority", trouble: certificateUntrusted},
	{text: "tls: unknown certificate authority", trouble: certificateUntrusted},
	{text: "certificate is valid for", trouble: certificateName},
	{text: "certificate is not valid for any names", trouble: certificateName},
	{text: "contain any IP SANs", trouble: certificateName},
	{text: "does not match any of DNSNames", trouble: certificateName},
	{text: "incompatible key usage", trouble: certificateUsage},
	{text: "provide a certificate", trouble: certificateMissing},
	{text: "tls: certificate required", trouble: certificateMissing},
	{text: "tls: bad certificate", trouble: certificateRefused},
	{text: "does not look like a TLS handshake", trouble: notTLS},
	{text: "gave HTTP response to HTTPS client", trouble: notTLS},
	{text: "tls: oversized record received", trouble: notTLS},
	{text: "malformed HTTP response", trouble: notTLS},
	{text: "database space exceeded", trouble: noSpace},
	{text: "etcdserver: no space", trouble: noSpace},
	{text: "NOSPACE", trouble: noSpace},
	{text: "CORRUPT", trouble: corruption},
	{text: "corrupt cluster", trouble: corruption},
	{text: "found data inconsistency", trouble: corruption},
	{text: "o space left on device", trouble: diskFull},
	{text: "nput/output error", trouble: diskError},
	{text: "structure needs cleaning", trouble: diskError},
	{text: "ead-only file system", trouble: diskError},
	{text: "oo many open files", trouble: fileLimit},
	{text: "out of memory", trouble: outOfMemory},
	{text: "cannot allocate memory", trouble: outOfMemory},
	{text: "cluster ID mismatch", trouble: wrongCluster},
	{text: "permanently removed from the cluster", trouble: removedMember},
	{text: "failed to find local ID", trouble: removedMember},
	{text: "has already been bootstrapped", trouble: alreadyBootstrapped},
	{text: "error validating peerURLs", trouble: wrongMembers},
	{text: "couldn't find local name", trouble: wrongMembers},
	{text: "--initial-cluster has", trouble: wrongMembers},
	{text: "--initial-cluster must include", trouble: wrongMembers},
	{text: "cannot fetch cluster info from peer urls", trouble: cannotJoin},
	{text: "incompatible with current running cluster", trouble: wrongVersion},
	{text: "cluster cannot be downgraded", trouble: wrongVersion},
	{text: "invalid downgrade", trouble: wrongVersion},
	{text: "ddress already in use", trouble: cannotListen},
	{text: "bind: cannot assign requested address", trouble: cannotListen},
	{text: "file already locked", trouble: dataLocked},
	{text: "cannot access data directory", trouble: noPermission},
	{text: "is out of range [lastIndex(", trouble: logLost},
	{text: "is out of range [last_index", trouble: logLost},
	{text: "crc mismatch", trouble: damagedData},
	{text: "wal: file not found", trouble: damagedData},
	{text: "wal: snapshot not found", trouble: damagedData},
	{text: "wal: max entry size limit exceeded", trouble: damagedData},
	{text: "wal: slice bounds out of range", trouble: damagedData},
	{text: "failed to read WAL", trouble: damagedData},
	{text: "cannot be repaired", trouble: damagedData},
	{text: "snapshot file doesn't exist", trouble: damagedData},
	{text: "backend from snapshot", trouble: damagedData},
	{text: "of the backend is missing", trouble: damagedData},
	{text: "does not match with snapshot", trouble: damagedData},
	{text: "state.commit", trouble: damagedData},
	{text: "failed to get all reachable pages", trouble: damagedData},
	{text: "invalid freelist page", trouble: damagedData},
	{text: "invalid page type", trouble: damagedData},
	{text: "already freed", trouble: damagedData},
	{text: "Page expected to be", trouble: damagedData},
	{text: "invalid database", trouble: damagedData},
	{text: "unexpected raft log index", trouble: damagedData},
	{text: "is unavailable from storage", trouble: damagedData},
	{text: "Corruption: ", trouble: damagedData},
	{text: "duplicated store address", trouble: duplicateStore},
	{text: "server_is_busy", trouble: storeBusy},
	{text: "ServerIsBusy", trouble: storeBusy},
	{text: "can only promote a learner member", trouble: learnerBehind},
	{text: "too many learner members", trouble: learnerBehind},
	{text: "RAFT NO LEADER", trouble: noLeader},
	{text: "etcdserver: no leader", trouble: noLeader},

	{text: "no such host", failure: noName},
	{text: ": lookup ", failure: noName},
	{text: "unexpected EOF", failure: endedAbruptly},
	{text: "EOF", failure: endedInOrder},
	{text: "reset by peer", failure: wasReset},
	{text: "refused", failure: connectRefused},
	{text: "no route", failure: noRoute},
	{text: "network is unreachable", failure: noRoute},
	{text: "timeout", failure: timedOut},
	{text: "timed out", failure: timedOut},
	{text: "deadline exceeded", failure: timedOut},
	{text: "canceled", failure: localStop},
	{text: "closed network", failure: localStop},
}

// understandError returns the trouble that an error shows, or else how a connection has failed.
func understandError(text []byte) (trouble, failure) {
	const bytesMax = 1000
	text = text[:min(len(text), bytesMax)]
	for i := 0; i < len(errorWordings) && len(text) > 0; i++ {
		if w := &errorWordings[i]; bytes.Contains(text, []byte(w.text)) {
			return w.trouble, w.failure
		}
	}
	return 0, otherFailure
}
