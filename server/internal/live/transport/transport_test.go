package transport

import (
	"strings"
	"testing"
	"time"

	"raftplay/internal/testing/leaktest"
)

func TestSendReturnsWhyAMessageWasNotQueued(t *testing.T) {
	limits := fastRetries()
	limits.MessageBytesMax = 1_000
	two := newTestStore(t, 2, setup{})
	one := newTestStore(t, 1, setup{known: map[uint64]string{2: two.address}, limits: limits})
	one.awaitConnected(2)
	one.transport.Cut(2, true)
	for _, c := range []struct {
		to    uint64
		bytes int
		want  string
	}{
		{3, 0, "the address of S3 is unknown"},
		{2, 2_000, "the message has 2033 bytes; the limit is 1000"},
		{2, 0, "the link to S2 is cut"},
	} {
		if err := one.transport.Send(c.to, message(1, c.to, 1, c.bytes)); err == nil || err.Error() != c.want {
			t.Errorf("to S%d: %v, not %s", c.to, err, c.want)
		}
	}
	one.transport.Close()
	one.transport.Close()
	if err := one.transport.Send(2, message(1, 2, 1, 0)); err == nil || err.Error() != "the transport is closed" {
		t.Errorf("after Close: %v", err)
	}
}

func TestNothingIsSentOnACutLink(t *testing.T) {
	two := newTestStore(t, 2, setup{})
	one := newTestStore(t, 1, setup{known: map[uint64]string{2: two.address}, limits: shortQueues()})
	one.awaitConnected(2)
	open := two.inbox.block(t, false)
	for id := uint64(1); one.transport.Send(2, message(1, 2, id, 256<<10)) == nil; id++ {
	}
	one.transport.Cut(2, true)
	if state := one.status(2); !state.Cut || state.Connected || state.Waiting != 0 {
		t.Errorf("the status is %+v", state)
	}
	eventually(t, "the connection is closed", func() bool { return two.server.Stats().Streams <= 1 }) // one waits in the inbox
	open()
	eventually(t, "all streams have ended", func() bool { return two.server.Stats().Streams == 0 })
	if err := one.transport.Send(2, message(1, 2, 100_000, 0)); err == nil || err.Error() != "the link to S2 is cut" {
		t.Errorf("on a cut link: %v", err)
	}
	one.transport.Cut(2, false)
	one.awaitConnected(2)
	must(t, one.transport.Send(2, message(1, 2, 100_001, 0)))
	eventually(t, "the message has arrived", func() bool { return two.inbox.has(1, 100_001) })
	if two.inbox.has(1, 100_000) {
		t.Error("a message arrived that was refused")
	}
}

func TestACutAffectsOnlyOneDirection(t *testing.T) {
	two := newTestStore(t, 2, setup{})
	one := newTestStore(t, 1, setup{known: map[uint64]string{2: two.address}, limits: fastRetries()})
	two.awaitConnected(1) // it learned of S1
	one.transport.Cut(2, true)
	must(t, two.transport.Send(1, message(2, 1, 1, 0)))
	eventually(t, "the message has arrived", func() bool { return one.inbox.has(2, 1) })
}

func TestALinkMayBeCutBeforeItsStoreIsKnown(t *testing.T) {
	one, two := newTestStore(t, 1, setup{}), newTestStore(t, 2, setup{})
	one.transport.Cut(2, true)
	one.transport.SetAddress(2, two.address)
	if err := one.transport.Send(2, message(1, 2, 1, 0)); err == nil || err.Error() != "the link to S2 is cut" {
		t.Errorf("a link that was cut before: %v", err)
	}
	one.transport.Cut(2, false)
	one.awaitConnected(2)
}

func TestAStoreThatJoinsBecomesKnownToTheOthers(t *testing.T) {
	one := newTestStore(t, 1, setup{limits: fastRetries()})
	three := newTestStore(t, 3, setup{known: map[uint64]string{1: one.address}, limits: fastRetries()})
	one.awaitConnected(3)
	must(t, one.transport.Send(3, message(1, 3, 1, 0)))
	eventually(t, "the message has arrived", func() bool { return three.inbox.has(1, 1) })
}

func TestAStoreWithANewAddressIsReconnected(t *testing.T) {
	two := newTestStore(t, 2, setup{})
	one := newTestStore(t, 1, setup{known: map[uint64]string{2: two.address}, limits: fastRetries()})
	one.awaitConnected(2)
	moved := newTestStore(t, 2, setup{incarnation: 2, known: map[uint64]string{1: one.address}})
	eventually(t, "it is connected at the new address", func() bool {
		state := one.status(2)
		return state.Connected && state.Address == moved.address
	})
}

func TestAStoreStaysReachableAfterAWrongAddress(t *testing.T) {
	two := newTestStore(t, 2, setup{ignoresAddresses: true}) // or it would correct the address itself
	one := newTestStore(t, 1, setup{known: map[uint64]string{2: two.address}, limits: fastRetries()})
	one.awaitConnected(2)
	gone := newTestStore(t, 9, setup{})
	gone.stop()
	one.transport.SetAddress(2, gone.address)
	eventually(t, "it is connected at the old address again", func() bool {
		state := one.status(2)
		return state.Connected && state.Connects == 2 && state.Address == two.address
	})
	for _, address := range []string{"", "nonsense", "0.0.0.0:1", "[::]:1", ":1", "host:0", strings.Repeat("a", 400) + ":1"} {
		one.transport.SetAddress(2, address)
		one.transport.SetAddress(4, address)
	}
	one.transport.SetAddress(1, two.address)
	if all := one.transport.Status(); len(all) != 1 || !all[0].Connected || all[0].Connects != 2 {
		t.Errorf("the statuses are %+v", all)
	}
}

func TestAStoreThatConnectsIsReconnectedWithoutBackoff(t *testing.T) {
	two := newTestStore(t, 2, setup{})
	limits := Limits{BackoffMin: time.Hour, BackoffMax: time.Hour}
	address := two.address
	two.stop()
	one := newTestStore(t, 1, setup{known: map[uint64]string{2: address}, limits: limits})
	eventually(t, "an attempt has failed", func() bool { return one.status(2).LastError != "" })
	newTestStore(t, 2, setup{incarnation: 2, listen: address, known: map[uint64]string{1: one.address}})
	one.awaitConnected(2)
}

func TestATransportConnectsToALimitedNumberOfStores(t *testing.T) {
	two := newTestStore(t, 2, setup{})
	one := newTestStore(t, 1, setup{known: map[uint64]string{2: two.address}, limits: Limits{StoresMax: 1}})
	one.transport.SetAddress(3, two.address)
	if all := one.transport.Status(); len(all) != 1 {
		t.Errorf("the statuses are %+v", all)
	}
}

func TestAnInvalidConfigurationIsRefused(t *testing.T) {
	good := func() Config { return Config{ClusterID: 7, StoreID: 1, Incarnation: 1} }
	for want, spoil := range map[string]func(*Config){
		"a transport needs the ids of its cluster and its store": func(c *Config) { c.ClusterID = 0 },
		"a transport needs its store's incarnation, from 1":      func(c *Config) { c.Incarnation = 0 },
		"store 1 is in its own list of other stores":             func(c *Config) { c.Addresses = map[uint64]string{1: "a:1"} },
		"store id must not be 0":                                 func(c *Config) { c.Addresses = map[uint64]string{0: "a:1"} },
		`store 2 cannot be reached: "a" is not host:port`:        func(c *Config) { c.Addresses = map[uint64]string{2: "a"} },
		"2 other stores; the limit is 1": func(c *Config) {
			c.Limits.StoresMax, c.Addresses = 1, map[uint64]string{2: "a:1", 3: "a:2"}
		},
		"limit SnapshotChunksMax must be at least 1, not -1":      func(c *Config) { c.Limits.SnapshotChunksMax = -1 },
		"limit BatchMessagesMax must be at most 4096, not 5000":   func(c *Config) { c.Limits.BatchMessagesMax = 5_000 },
		"limit BackoffMin (1m0s) must not exceed BackoffMax (3s)": func(c *Config) { c.Limits.BackoffMin = time.Minute },
		"the address of store 1 is longer than 300 bytes":         func(c *Config) { c.Address = strings.Repeat("a", 301) },
		"store 2 cannot be reached: its address is longer than 300 bytes": func(c *Config) {
			c.Addresses = map[uint64]string{2: strings.Repeat("a", 301)}
		},
	} {
		c := good()
		spoil(&c)
		transport, err := Open(c)
		if err == nil {
			transport.Close()
		}
		if err == nil || err.Error() != want {
			t.Errorf("%v, not %s", err, want)
		}
	}
}

func TestCloseLeavesNoGoroutine(t *testing.T) {
	two := newTestStore(t, 2, setup{})
	gone := newTestStore(t, 3, setup{})
	gone.stop()
	gone.transport.Close()
	one := newTestStore(t, 1, setup{known: map[uint64]string{2: two.address, 3: gone.address}, limits: fastRetries()})
	one.awaitConnected(2)
	two.inbox.block(t, false)()
	for id := range uint64(10) {
		must(t, one.transport.Send(2, message(1, 2, id+1, 0)))
		must(t, one.transport.Send(2, chunk(1, 2, id+1, 0)))
	}
	two.awaitConnected(1)
	one.transport.Close()
	two.transport.Close()
	one.stop()
	two.stop()
	leaktest.Check(t)
}
