package swarm_test

import (
	"bytes"
	"testing"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/swarm"
)

// Few seeds reach the situations below. A change to the store can lead a saved run elsewhere, so each
// test also asserts that its run still gets there.

type runEvents []*sessionpb.Event

func (r *runEvents) Event(e *sessionpb.Event) { *r = append(*r, e) }

// passRun requires that a saved run passes the swarm's checks, and returns its world at the end.
func passRun(t *testing.T, name string, observers ...sim.Observer) *sim.World {
	t.Helper()
	run := readRun(t, "testdata/"+name+".json")
	if failures := swarm.RunOne(t.Context(), run).Failures; len(failures) > 0 {
		t.Error(failures)
	}
	w, err := sim.Play(run, observers...)
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// settleMicros lets the last commands of a run finish.
const settleMicros = 3_000_000

// The run's last command is the retry of a scan and a put. The leader answers it with the entry of the first attempt.
func TestARetryMayScanWhatItsFirstAttemptSaw(t *testing.T) {
	var events runEvents
	w := passRun(t, "retry-joins-its-entry", &events)
	w.RunUntil(w.Now() + settleMicros)

	var retry *sessionpb.Operation
	var before runEvents
	responses := map[uint64]*raftcmdpb.RaftCommandResponse{}
	for i, e := range events {
		if started := e.GetOperationStarted(); started != nil {
			retry, before = started.GetOperation(), events[:i]
		}
		if ended := e.GetOperationEnded(); ended != nil {
			responses[ended.GetId()] = ended.GetResponse()
		}
	}
	put := retry.GetRequest().GetRequests()[1].GetPut()
	if !before.hasApplied(put.GetValue()) {
		t.Error("no store has applied the put before its retry")
	}
	results := responses[retry.GetId()].GetResponses()
	if len(results) == 0 || len(results[0].GetScan().GetPairs()) == 0 {
		t.Fatalf("the retry gets no pairs: %v", responses[retry.GetId()])
	}
	if first := results[0].GetScan().GetPairs()[0]; !bytes.Equal(first.GetKey(), put.GetKey()) || bytes.Equal(first.GetValue(), put.GetValue()) {
		t.Errorf("the scan begins with %v, want the value from before the put", first)
	}
}

func (r *runEvents) hasApplied(value []byte) bool {
	for _, e := range *r {
		for _, change := range e.GetApplied().GetChanges() {
			if bytes.Equal(change.GetValue(), value) {
				return true
			}
		}
	}
	return false
}

// S1 allocates the id 6 for a split at "azzzzz" while it is cut off, and a command names 6 for a split at "a".
func TestASplitDoesNotTakeTheIDOfASilentStore(t *testing.T) {
	var events runEvents
	w := passRun(t, "named-id-of-silent-store", &events)
	w.RunUntil(w.Now() + settleMicros)

	idByStart := map[string]uint64{}
	for _, e := range events {
		if r := e.GetPeerCreated().GetPeer().GetRegion(); r != nil {
			idByStart[string(r.GetStartKey())] = r.GetId()
		}
	}
	if allocated, named := idByStart["azzzzz"], idByStart["a"]; allocated != 6 || named <= 6 {
		t.Errorf("S1's split has the id %d and the other one %d; want 6 and a later one", allocated, named)
	}
}

// S1 removes S3, tells it so, and forgets that in a crash. S2 and S3 only look like a quorum.
func TestAStoreThatAloneKnowsOfItsRemovalIsNoPartOfAQuorum(t *testing.T) {
	w := passRun(t, "removal-known-to-tombstone")
	if _, err := w.Act(sim.NewAction(&sessionpb.RestartStore{StoreId: 1})); err != nil {
		t.Fatal(err)
	}
	removedAt := w.Store(3).RemovedAt(sim.FirstRegionID)
	for _, id := range []uint64{1, 2} {
		if known := w.Store(id).Region(sim.FirstRegionID).GetRegionEpoch().GetConfVer(); known >= removedAt {
			t.Errorf("S%d has conf_ver %d, and the tombstone of S3 has %d", id, known, removedAt)
		}
	}
}

// The links to S1 stay clogged while the check of recovery waits in vain, and then release all their messages at once.
func TestWhatPilesUpBehindACloggedLinkIsNoFlood(t *testing.T) {
	var events runEvents
	w := passRun(t, "long-clogged-link", &events)
	if _, _, err := swarm.RecoverFully(w, w.Config().GetSeed()); err != nil {
		t.Fatal(err)
	}
	inFlight, most := 0, 0
	for _, e := range events {
		switch e.GetBody().(type) {
		case *sessionpb.Event_MessageSent:
			inFlight++
		case *sessionpb.Event_MessageDelivered, *sessionpb.Event_MessageLost:
			inFlight--
		}
		most = max(most, inFlight)
	}
	const floodMessages = 4_000
	if most <= floodMessages {
		t.Errorf("only %d messages pile up", most)
	}
}
