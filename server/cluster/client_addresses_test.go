package cluster

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	journalpb "raftplay/core/pb/journalpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/internal/testing/loopback"
	"raftplay/server/client"
)

// A client that only reads journals sends no command, so no failed command makes it look for the store.
func TestAReaderOfJournalsFindsAStoreThatHasMoved(t *testing.T) {
	t.Parallel()
	m := newMachines(t, 3)
	m.start(nil, 1, 2, 3)
	m.mustServe(1, 2, 3)
	c := m.client(1, 2, 3)
	describe(t, c, 1)
	describe(t, c, 2)
	ctx, cancel := context.WithCancel(t.Context())
	var readers sync.WaitGroup
	defer readers.Wait()
	defer cancel()
	readers.Go(func() { _ = c.ReadJournal(ctx, 1, &journalpb.ReadRequest{}, func(*journalpb.ReadResponse) {}) })

	m.kill(2)
	moved := loopback.Addresses(t, 1)[0]
	m.start(func(c *Config) { c.Peers = StoreAddresses{1: m.peers[1], 2: moved, 3: m.peers[3]} }, 2)
	m.eventually("the journal of S2 is read at its new address", func() (isRead bool) {
		reading, stop := context.WithCancel(ctx)
		defer stop()
		_ = c.ReadJournal(reading, 2, &journalpb.ReadRequest{}, func(*journalpb.ReadResponse) {
			isRead = true
			stop()
		})
		return isRead
	})
}

// openOutside returns a client that has reached S1 at an address of its own. Only the addresses for
// which works is true lead there.
func openOutside(m *machines, works func(isOutside bool) bool) *client.Client {
	const outside = "outside.invalid:1"
	dial := func(ctx context.Context, address string) (net.Conn, error) {
		if !works(address == outside) {
			return nil, errors.New("no route")
		}
		return (&net.Dialer{}).DialContext(ctx, "tcp", m.peers[1])
	}
	c, err := client.Open(client.Config{Endpoints: []string{outside}, Dial: dial, BackoffMax: 50 * time.Millisecond})
	if err != nil {
		m.t.Fatal(err)
	}
	m.t.Cleanup(func() { _ = c.Close() })
	describe(m.t, c, 1)
	return c
}

// DoOnStore starts no discovery, which would ask all addresses.
func TestAfterARestartAClientUsesTheAddressThatWorks(t *testing.T) {
	t.Parallel()
	for _, outsideStillWorks := range []bool{true, false} {
		m := newMachines(t, 1)
		m.start(nil, 1)
		m.mustServe(1)
		var outsideWorks atomic.Bool
		outsideWorks.Store(true)
		c := openOutside(m, func(isOutside bool) bool { return isOutside == outsideWorks.Load() })
		responds := func() bool {
			_, err := c.DoOnStore(t.Context(), 1, &raftcmdpb.RaftCommandRequest{Header: &raftcmdpb.RequestHeader{RegionId: 1}})
			return err == nil
		}
		m.kill(1)
		outsideWorks.Store(outsideStillWorks)
		if responds() {
			t.Fatal("a store that is down responds")
		}
		m.start(nil, 1)
		m.eventually("S1 responds again", responds)
	}
}
