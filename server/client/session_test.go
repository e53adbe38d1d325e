package client

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/server/internal/dev/clienttest"
)

// withSameID runs a test with two new sessions that have drawn the same client id.
func withSameID(t *testing.T, test func(t *testing.T, cluster *clienttest.Cluster, a, b *Session)) {
	synctest.Test(t, func(t *testing.T) {
		cluster := clienttest.Start(t, clienttest.Options{Stores: 1, InMemory: true})
		c, err := Open(Config{Endpoints: cluster.Endpoints(), Dial: cluster.Dial})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		a, b := c.NewSession(), c.NewSession()
		b.id = a.id
		test(t, cluster, a, b)
	})
}

// writeIn returns the error of a put, and whether the store has applied it.
func writeIn(t *testing.T, cluster *clienttest.Cluster, s *Session, value string) (bool, error) {
	requests := []*raftcmdpb.Request{put([]byte("k"), []byte(value))}
	_, err := s.Do(t.Context(), &raftcmdpb.RaftCommandRequest{Requests: requests})
	return cluster.Data(1, 1)["k"] == value, err
}

func TestAWriteWithAnotherClientsRequestIDIsApplied(t *testing.T) {
	for _, sequence := range []uint64{4, 5, 6} {
		withSameID(t, func(t *testing.T, cluster *clienttest.Cluster, a, b *Session) {
			a.sequence = 5
			b.sequence = sequence
			for i, s := range []*Session{a, b, a, b} {
				if applied, err := writeIn(t, cluster, s, string(rune('a'+i))); !applied || err != nil {
					t.Errorf("from sequence %d, write %d: applied: %v, error: %v", sequence, i, applied, err)
				}
			}
		})
	}
}

func TestARetryDoesNotGetTheResponseOfAClientWithTheSameID(t *testing.T) {
	for _, retriesWithHigher := range []bool{false, true} {
		withSameID(t, func(t *testing.T, cluster *clienttest.Cluster, a, b *Session) {
			if (b.sequence > a.sequence) != retriesWithHigher {
				a, b = b, a
			}
			if _, err := writeIn(t, cluster, a, "first"); err != nil {
				t.Fatal(err)
			}
			cluster.Pause(1, true)
			time.AfterFunc(2*b.c.cfg.AttemptTimeout, func() { cluster.Pause(1, false) })
			applied, err := writeIn(t, cluster, b, "second")
			if retriesWithHigher && (!applied || err != nil) {
				t.Errorf("the higher sequence: applied: %v, error: %v", applied, err)
			}
			if !retriesWithHigher && !errors.As(err, new(*UnknownOutcome)) {
				t.Errorf("the lower sequence: applied: %v, error: %v", applied, err)
			}
		})
	}
}
