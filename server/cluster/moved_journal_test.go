package cluster

import (
	"context"
	"sync"
	"testing"

	journalpb "raftplay/core/pb/journalpb/v1"
	"raftplay/server/loopback"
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
