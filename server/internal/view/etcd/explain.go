package etcd

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	etcdpb "raftplay/core/pb/etcdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/explain"
)

// explainAfter is how long after a change of leader its explanation waits for what the members report about it.
const explainAfter = 2 * time.Second

// explainWithin is how long it waits for the metrics of the old leader, which are late if that is overloaded.
var explainWithin = 3 * measureInterval

// slowSyncMicros is how long a sync must have taken to explain a change: half of etcd's default election timeout.
const slowSyncMicros = 500_000

// stallMin is how late an answer must be to explain a change: etcd's default election timeout.
const stallMin = time.Second

// sighting is what is known about a member from its answers.
type sighting struct {
	// status is its last answer while it answers, and err is why it does not. reached says that it has ever answered.
	status  *raftStatus
	err     error
	reached bool
	// lost is when it last stopped answering, and back when it last began to answer again.
	lost, back time.Time
	// stalled is when it last answered after a silence of at least stallMin.
	stalled time.Time
	// measured are the newest measurements, oldest first.
	measured []*measurement
	// transferee is to whom it was last seen to transfer its leadership of a term.
	transferee, transferTerm uint64
}

// measurementsMax of them cover the time in which a leader may have had trouble.
const measurementsMax = 4

func (s *sighting) add(m *measurement) {
	if s.measured = append(s.measured, m); len(s.measured) > measurementsMax {
		s.measured = append(s.measured[:0:0], s.measured[1:]...)
	}
}

// newest returns the last measurement, which is empty if there is none.
func (s *sighting) newest() *measurement {
	if len(s.measured) == 0 {
		return &measurement{}
	}
	return s.measured[len(s.measured)-1]
}

// owesMetrics reports whether the member answers, and has reported metrics, but none since a time.
func (s *sighting) owesMetrics(since time.Time) (owes bool) {
	for _, m := range s.measured {
		if m.hasMetrics {
			owes = m.at.Before(since)
		}
	}
	return owes && s.status != nil
}

// leadership is the latest one that any member knows.
type leadership struct {
	id, term uint64
	// from is the leader before, of fromTerm, and at is when this one was seen. They are set until the change is explained.
	from, fromTerm uint64
	at             time.Time
	// told says that the change was explained while the old leader did not answer, and that its log may still tell more.
	told bool
}

// sawLeader records who leads a term. The caller holds the mutex.
func (c *Cluster) sawLeader(id, term uint64, now time.Time) {
	if id == 0 || term <= c.leader.term {
		return
	}
	before := c.leader
	c.leader = leadership{id: id, term: term}
	if before.id != 0 {
		c.leader.from, c.leader.fromTerm, c.leader.at = before.id, before.term, now
	}
}

// wantsMeasurement reports whether a change of leader waits for metrics that are newer than a member's last ones.
func (c *Cluster) wantsMeasurement(now, last time.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	after := c.leader.at.Add(aftermath)
	return c.leader.from != 0 && last.Before(after) && now.After(after)
}

// explanation returns an event that explains a change of leader.
func explanation(sentence string, change *etcdpb.LeaderChange) *sessionpb.Event {
	encoded, err := proto.Marshal(change)
	if err != nil {
		encoded = nil // a file's name is not UTF-8; the sentence remains
	}
	return &sessionpb.Event{Body: &sessionpb.Event_FoundInLog{FoundInLog: &sessionpb.FoundInLog{Text: sentence, LeaderChange: encoded}}}
}

// explainChange explains the last change of leader once, or returns nil. The caller holds the mutex.
func (c *Cluster) explainChange(now time.Time) *sessionpb.Event {
	if c.leader.from == 0 || now.Sub(c.leader.at) < explainAfter {
		return nil
	}
	from, to := c.byID(c.leader.from), c.byID(c.leader.id)
	if from != nil && from.last.owesMetrics(c.leader.at) && now.Sub(c.leader.at) < explainWithin {
		return nil
	}
	c.leader.from = 0
	if from == nil || to == nil {
		return nil
	}
	causes, reason := c.reasonOf(from, to)
	if silent := from.last.reached && from.last.err != nil && !errors.Is(from.last.err, errRefused); c.logs != nil && silent {
		// It writes why only when it runs again.
		c.leader.from = from.id
		if c.leader.told {
			return nil
		}
		c.leader.told = true
	} else if c.logs != nil && c.leader.told && now.Sub(from.last.back) < explainAfter {
		c.leader.from = from.id
		return nil
	} else if c.logs != nil {
		// The logs know more. Reading them takes the time of one answer, and does not need the mutex.
		c.mu.Unlock()
		explained := c.logs.explain(from.storeID, to.storeID)
		c.mu.Lock()
		if explained != nil || c.leader.told {
			return explained
		}
	}
	sentence := fmt.Sprintf("%s took over from %s, which %s.", to.name, from.name, reason)
	if from == to {
		sentence = fmt.Sprintf("%s was elected again. Before, it %s.", to.name, reason)
	}
	change := &etcdpb.LeaderChange{FromStore: from.storeID, ToStore: to.storeID, Advice: explain.Advice(causes[0])}
	for _, cause := range causes {
		change.Causes = append(change.Causes, string(cause))
	}
	return explanation(sentence, change)
}

// reasonOf returns what the metrics allow to say about why a leader lost its leadership.
func (c *Cluster) reasonOf(from, to *member) ([]explain.Cause, string) {
	var before, after *measurement
	if read := slices.DeleteFunc(slices.Clone(from.last.measured), func(m *measurement) bool { return !m.hasMetrics }); len(read) > 0 {
		before, after = read[0], read[len(read)-1]
	}
	connected, known := c.isConnected(from)
	stalled, stallReason := from.last.stalled.After(c.leader.at), "did not answer here for a second or more at that time: it may have been paused, or had no CPU"
	stallCauses := []explain.Cause{explain.Frozen, explain.Network, explain.Disk, explain.Transferred}
	switch {
	case !c.isMember(from):
		return []explain.Cause{explain.Removed}, "is no longer a member"
	case from.last.err != nil && connected:
		return []explain.Cause{explain.Unknown}, "cannot be reached from here, but is connected to other members"
	case from.last.err != nil && !from.last.reached && known:
		return []explain.Cause{explain.Killed, explain.Stopped, explain.Network, explain.Frozen},
			"cannot be reached from here, nor from the members that answer"
	case from.last.err != nil && !from.last.reached:
		return []explain.Cause{explain.Unknown}, "cannot be reached from here"
	case errors.Is(from.last.err, errRefused):
		return []explain.Cause{explain.Killed, explain.Stopped}, "is not running any more"
	case from.last.err != nil:
		return []explain.Cause{explain.Frozen, explain.Network}, fmt.Sprintf("cannot be reached from here either: %v", from.last.err)
	case from.last.transferee == to.id && from.last.transferTerm == c.leader.fromTerm:
		return []explain.Cause{explain.Transferred}, "handed over its leadership and still runs"
	case stalled && after == before:
		return stallCauses, stallReason
	case after == nil:
		return []explain.Cause{explain.Unknown}, "is running. Its metrics may say why, but could not be read: name their URL with --etcd-metrics"
	case after == before || after.at.Before(c.leader.at):
		return []explain.Cause{explain.Unknown}, "still runs"
	case after.started != before.started:
		return []explain.Cause{explain.Killed, explain.Stopped}, "has been restarted"
	}
	// Each of etcd's buckets is twice as wide as the one before.
	if took := percentile(before.syncs, after.syncs, 100) / 2; took >= slowSyncMicros {
		return []explain.Cause{explain.Disk, explain.Frozen},
			fmt.Sprintf("needed more than %v to sync its log to disk", (time.Duration(took) * time.Microsecond).Truncate(500*time.Millisecond))
	}
	if n := after.lateBeats - before.lateBeats; after.lateBeats > before.lateBeats {
		return []explain.Cause{explain.Frozen, explain.Disk}, fmt.Sprintf("had sent %d heartbeats late: its process had no CPU, or its disk was slow", n)
	}
	if n := after.disconnected - before.disconnected; after.disconnected > before.disconnected {
		return []explain.Cause{explain.Network, explain.Frozen}, fmt.Sprintf("had lost its connections to other members %d times", n)
	}
	if stalled {
		return stallCauses, stallReason
	}
	return []explain.Cause{explain.Transferred, explain.Network, explain.Frozen, explain.Disk},
		"still runs, and whose metrics show no trouble: it may have handed over its leadership"
}
