package cluster

import (
	"strings"
	"testing"
)

func TestADisplacedLeaderStepsDown(t *testing.T) {
	t.Parallel()
	m := newMachines(t, 3)
	m.start(nil, 1, 2, 3)
	m.mustServe(1, 2, 3)
	c := m.client(1, 2, 3)
	mustPut(t, c, "city", "Oslo")
	id, reason := leaderOf(t, c), copyOf("elsewhere")
	s := m.stores[id]
	s.standing.mu.Lock()
	s.displace(&reason, true)
	s.standing.mu.Unlock()
	mustPut(t, c, "city", "Kyoto")
	m.eventually("it neither leads nor follows", func() bool {
		regions := s.node.Describe(0).GetRegions()
		return len(regions) == 1 && regions[0].GetLeader() == nil
	})
}

func TestClientsAreNotLedToAStrangerAtTheAddressOfAMember(t *testing.T) {
	t.Parallel()
	m := newMachines(t, 3)
	m.start(nil, 1, 2, 3)
	m.mustServe(1, 2, 3)
	m.kill(1, 2, 3)
	other := m.disks[3]
	m.wipe(1, 2, 3)
	m.start(nil, 1, 2, 3)
	m.mustServe(1, 2, 3)
	swap := func() {
		m.kill(3)
		m.disks[3], other = other, m.disks[3]
		m.start(nil, 3)
	}
	swap()
	m.eventually("only the stranger is refused, and its address is left out", func() bool {
		return m.stores[1].Addresses()[3]+m.stores[2].Addresses()[3] == "" &&
			m.stores[3].refused() != nil && m.stores[1].Ready() == nil && m.stores[2].Ready() == nil
	})
	mustPut(t, m.client(1), "city", "Oslo")
	swap()
	m.eventually("the address is back", func() bool { return m.stores[1].Addresses()[3] == m.peers[3] })
	awaitValue(t, m.client(3), "city", "Oslo", 3)
}

func TestACopyThatLacksEntriesIsRefusedAfterAllStoresHaveStopped(t *testing.T) {
	t.Parallel()
	m := newMachines(t, 2)
	m.start(nil, 1, 2)
	m.mustServe(1, 2)
	c := m.client(1, 2)
	mustPut(t, c, "city", "Oslo")
	awaitValue(t, c, "city", "Oslo", 1, 2)
	old := m.copyDisk(2)
	mustPut(t, c, "city", "Kyoto")
	awaitValue(t, c, "city", "Kyoto", 1, 2)
	m.kill(2)
	if err := m.stores[1].Stop(within(t)); err != nil {
		t.Fatal(err)
	}
	m.disks[2], old = old, m.disks[2]
	m.start(nil, 1, 2)
	m.eventually("the copy is refused", func() bool {
		err := m.stores[2].Ready()
		return err != nil && strings.Contains(err.Error(), "an old copy")
	})
	m.kill(2)
	m.disks[2] = old
	m.start(nil, 2)
	mustHold(t, c, "city", "Kyoto")
}
