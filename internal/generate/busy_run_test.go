package generate_test

import (
	"runtime"
	"testing"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/generate"
)

// busyTally counts what a busy run must contain.
type busyTally struct {
	crashes, restarts, messagesLost, writesAcknowledged int
	terms                                               map[uint64]bool
	writes                                              map[uint64]bool
}

func newBusyTally() *busyTally {
	return &busyTally{terms: map[uint64]bool{}, writes: map[uint64]bool{}}
}

func (c *busyTally) Event(e *sessionpb.Event) {
	switch b := e.Body.(type) {
	case *sessionpb.Event_StoreCrashed:
		c.crashes++
	case *sessionpb.Event_StoreStarted:
		c.restarts++
	case *sessionpb.Event_MessageLost:
		c.messagesLost++
	case *sessionpb.Event_RoleChanged:
		if b.RoleChanged.Role == sessionpb.Role_ROLE_LEADER {
			c.terms[b.RoleChanged.Term] = true
		}
	case *sessionpb.Event_OperationStarted:
		op := b.OperationStarted.Operation
		c.writes[op.Id] = op.Request.Header.Sequence > 0
	case *sessionpb.Event_OperationEnded:
		if c.writes[b.OperationEnded.Id] && b.OperationEnded.Response.GetHeader().GetError() == nil {
			c.writesAcknowledged++
		}
	}
}

func TestEveryBusyRunHasCrashesLossesElectionsAndWrites(t *testing.T) {
	seeds := uint64(100)
	if runtime.GOOS == "js" {
		seeds = 20 // the hashes are compared for a hundred; see make hash
	}
	for seed := range seeds {
		c := newBusyTally()
		if _, err := sim.Play(generate.Busy.Run(seed), c); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if c.crashes < 1 || c.restarts < 1 || c.messagesLost < 1 || len(c.terms) < 2 || c.writesAcknowledged < 20 {
			t.Errorf("seed %d: %d crashes, %d restarts, %d messages lost, leaders in %d terms, %d writes acknowledged; "+
				"want 1, 1, 1, 2, 20 at least", seed, c.crashes, c.restarts, c.messagesLost, len(c.terms), c.writesAcknowledged)
		}
	}
}

func TestABusyRunDependsOnItsSeedAlone(t *testing.T) {
	hash := func(seed uint64) string {
		h := sim.NewHasher()
		w, err := sim.Play(generate.Busy.Run(seed), h)
		if err != nil {
			t.Fatal(err)
		}
		return h.Sum(w)
	}
	if a, b := hash(7), hash(7); a != b {
		t.Errorf("seed 7 gives %s and then %s", a, b)
	}
	if a, b := hash(7), hash(8); a == b {
		t.Errorf("seeds 7 and 8 both give %s", a)
	}
}
