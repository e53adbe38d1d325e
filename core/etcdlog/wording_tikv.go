package etcdlog

import (
	"bytes"

	"raftplay/core/internal/logline"
)

// tikvWordings are those of raft-rs since 2019, as far as they differ from raftWordings, and those of TiKV's store. The region is in
// the field "region_id", the peer that writes them in "raft_id" or "peer_id", and the error in "err".
var tikvWordings = []wording{
	{text: "newRaft", fields: "term=term,ownindex=last index", kind: restored},
	{text: "switched to configuration", fields: "list=config", kind: configured},
	{text: "starting a new election", fields: "term=term", kind: campaigned},
	{text: "broadcasting vote request", fields: "list=to,type=type,term=term,logterm=log_term,index=log_index", kind: requested},
	{text: "[logterm: {logterm}, index: {index}] sent request to {peer}", fields: "type=msg,term=term", kind: requested},
	{text: ownVote + "cast vote for " + candidate + " at term {term}", fields: "type=msg type", kind: granted},
	{text: ownVote + "rejected vote from " + candidate + " at term {term}", fields: "type=msg type", kind: refused},
	{text: ownVote + "ignored vote from " + candidate + ": lease is not expired", fields: "type=msg type,term=term", kind: ignored},
	{
		text: "[log_term: {ownlogterm}, index: {ownindex}, vote: {}] rejected {type} from {peer} [log_term: {logterm}, index: {index}] at term {term}",
		kind: refused,
	},
	{text: "received votes response", fields: "peer=from,vote=vote,type=type,term=term", kind: answered},
	{text: "received from {peer}", fields: "type=msg type,term=term", kind: answered},
	{text: "received a message with higher term from {peer}", fields: "type=msg type,ownterm=term,term=message_term", kind: higherTerm},
	{text: "received a message with higher term", fields: "peer=from,type=msg type,ownterm=term,term=message_term", kind: higherTerm},
	{text: "received rejection from {peer}", fields: "type=msg type,term=term", kind: answered},
	{text: "starts destroy", kind: closed},
	{text: "leader missing longer than ", trouble: leaderMissing},

	{text: "Welcome to TiKV", kind: started},
	{text: "receive signal {subject}, stopping server", kind: signaled},
	{text: "receive signal", kind: signaled},
	{text: "start raft store thread", fields: "name=store_id"},
	{text: "start store", fields: "name=store_id"},
	{text: "replicate peer", fields: "name=store_id"},
	{text: "[store {name}] handle {} pending peers {} [takes {took}]", kind: slowSync, trouble: slowStore},
	{text: "[store {name}] handle {} pending peers", fields: "took=takes", kind: slowSync, trouble: slowStore},
	{text: "[store {name}] async write too slow", fields: "took=takes", kind: slowSync, trouble: slowStore},
	{text: "connection abort", fields: "subject=store_id,error=receiver_err", trouble: unreachableStore},
	{text: "wait connect timeout", fields: "subject=store_id", trouble: unreachableStore},
	{text: "resolve store address failed", fields: "subject=store_id", trouble: unreachableStore},
	{text: "send raftmessage to {subject} failed", trouble: unreachableStore},
	{text: "send raft msg err", trouble: unreachableStore},
	{text: "batch_raft/raft RPC finally fail", fields: "subject=to_addr", trouble: unreachableStore},
	{text: "connect failed", fields: "subject=endpoints", trouble: unreachablePD},
	{text: "PD failed to respond", fields: "subject=endpoints", trouble: unreachablePD},
	{text: "failed to send heartbeat", trouble: unreachablePD},
	{text: "failed to send snap", trouble: failedSnapshots},
	{text: "disk usage {}->AlmostFull", trouble: diskFull},
	{text: "disk usage {}->AlreadyFull", trouble: diskFull},
	{text: "slog-async: logger dropped messages", trouble: droppedLines},
}

var tikvTable = newTable(tikvWordings)

// isTiKV reports whether a line is from a program in Rust with TiKV's logger, or has the fields of its peers.
func isTiKV(line *logline.Line) bool {
	switch line.Format {
	case logline.OldTiKV:
		return true
	case logline.Bracketed:
		return !bytes.Contains(line.Caller, []byte(".go:")) && (bytes.Contains(line.Caller, []byte(".rs")) ||
			bytes.HasPrefix(line.Caller, []byte("<unknown>")) || line.Field("region_id") != nil)
	case logline.JSON:
		return bytes.Contains(line.Caller, []byte(".rs:")) || len(line.Caller) == 0 && line.Field("raft_id") != nil
	}
	return false
}

// understandTiKV reads a message of TiKV. Until 2019, those of a peer began with "[region 10] 11".
func understandTiKV(message []byte, line *logline.Line, f *fact) bool {
	if rest, ok := bytes.CutPrefix(message, []byte("[region ")); ok {
		f.region, message = number(rest), after(rest, "] ")
	}
	var peer []byte
	if end := digits(message, false); end > 0 && end < len(message) && message[end] == ' ' {
		peer, message = message[:end], message[end+1:]
	}
	if !raftTable.match(bytes.TrimPrefix(message, []byte("newRaft ")), f) || string(f.values[typeSlot]) == "vote" {
		if f.wording, f.values = nil, [slotCount][]byte{}; !tikvTable.match(message, f) {
			return false
		}
	}
	for name, value := range line.Fields() {
		switch string(name) {
		case "raft_id", "peer_id":
			if peer == nil {
				peer = value
			}
		case "region_id":
			f.region = number(value)
		}
		for _, p := range f.fieldParts {
			if p.name == string(name) {
				f.setField(p, value)
			}
		}
	}
	f.values[memberSlot] = peer
	return true
}
