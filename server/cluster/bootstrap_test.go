package cluster

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	rpcpb "raftplay/server/rpc/rpcpb/v1"

	"raftplay/server/internal/live/disk"
)

// modelStore is a store of the model: a folder, and a process unless it is down.
type modelStore struct {
	folder disk.Roster
	// process is the number of the running process, or 0. Only a process of a store that is not a member has a bootstrap.
	process   int
	bootstrap *bootstrap
	registry  *registry
}

// modelMessage is a request, or the response to one.
type modelMessage struct {
	from, to       uint64
	process, round int // of the store that asked
	identity       *rpcpb.StoreIdentity
	response       *rpcpb.IdentifyResponse
}

// model runs the protocol with which stores start a cluster. Messages may be lost and delayed for any time, and folders may be lost at any
// step.
type model struct {
	stores    map[uint64]*modelStore
	initial   []uint64
	messages  []modelMessage
	processes int
	disks     uint64
	// committed has the disks of stores that may have acknowledged a write, by store.
	committed map[uint64]uint64
	log       []string
	seen      map[string]int
}

const modelCluster = 7

func newModel(stores uint64) *model {
	m := &model{stores: map[uint64]*modelStore{}, committed: map[uint64]uint64{}, seen: map[string]int{}}
	for id := uint64(1); id <= stores; id++ {
		m.initial = append(m.initial, id)
		m.stores[id] = &modelStore{}
		m.wipe(id)
	}
	return m
}

func (m *model) note(format string, args ...any) { m.log = append(m.log, fmt.Sprintf(format, args...)) }

func (m *model) wipe(id uint64) {
	m.disks++
	m.stores[id].folder = disk.Roster{StoreID: id, DiskID: m.disks}
	m.note("S%d has an empty folder: disk %d", id, m.disks)
}

func (m *model) start(id uint64) {
	s := m.stores[id]
	m.processes++
	s.process = m.processes
	m.note("S%d starts", id)
	s.registry = &registry{
		write:  func(r disk.Roster) error { s.folder = r; return nil },
		roster: roster{clusterID: modelCluster, self: s.folder, stores: map[uint64]disk.KnownStore{}},
	}
	for _, known := range s.folder.Stores {
		s.registry.roster.stores[known.StoreID] = known
	}
	if !s.folder.Member {
		s.bootstrap = newBootstrap(modelCluster, id, s.folder.DiskID, m.initial)
		m.ask(id)
	}
}

func (m *model) stop(id uint64) {
	m.note("S%d stops", id)
	m.stores[id].process, m.stores[id].bootstrap = 0, nil
}

// ask begins a round.
func (m *model) ask(id uint64) {
	s := m.stores[id]
	round := s.bootstrap.beginRound()
	for _, to := range m.initial {
		if to != id {
			identity := proto.CloneOf(s.bootstrap.identity())
			m.messages = append(m.messages, modelMessage{from: id, to: to, process: s.process, round: round, identity: identity})
		}
	}
}

// deliver delivers a message, if its receiver runs.
func (m *model) deliver(message modelMessage) error {
	if message.response != nil {
		return m.receive(message)
	}
	callee := m.stores[message.to]
	if callee.process == 0 {
		return nil
	}
	if callee.bootstrap != nil {
		callee.bootstrap.hear(message.identity)
		message.response = &rpcpb.IdentifyResponse{Callee: callee.bootstrap.identity()}
	} else {
		var err error
		if message.response, _, err = callee.registry.respond(message.identity, true); err != nil {
			return err
		}
	}
	message.response = proto.CloneOf(message.response)
	m.messages = append(m.messages, message)
	return nil
}

// receive handles a response as startCluster does.
func (m *model) receive(message modelMessage) error {
	s := m.stores[message.from]
	if s.process != message.process || s.bootstrap == nil || s.bootstrap.round != message.round {
		return nil
	}
	if message.response.GetRefusal() != rpcpb.Refusal_REFUSAL_UNSPECIFIED {
		m.seen["refused"]++
		m.note("S%d refuses S%d", message.to, message.from)
		m.stop(message.from)
		return nil
	}
	stores := s.bootstrap.answer(message.response)
	if stores == nil {
		if s.bootstrap.complete() {
			m.ask(message.from)
		}
		return nil
	}
	kind := "started a cluster"
	if message.response.GetCallee().GetMember() {
		kind = "was admitted"
	}
	m.seen[kind]++
	m.note("S%d (disk %d) %s: %v", message.from, s.folder.DiskID, kind, stores)
	s.bootstrap = nil
	if _, err := s.registry.update(func(r *roster) bool {
		r.self.Member = true
		for _, known := range stores {
			r.learn(known)
		}
		return true
	}); err != nil {
		return err
	}
	if old := m.committed[message.from]; old != 0 && old != s.folder.DiskID {
		return fmt.Errorf("S%d votes with the new disk %d, but may have acknowledged a write with disk %d", message.from, s.folder.DiskID, old)
	}
	return nil
}

// accepts reports whether a store accepts the messages of another.
func (m *model) accepts(id, sender uint64) bool {
	return m.stores[id].registry.roster.stores[sender].DiskID == m.stores[sender].folder.DiskID
}

// check finds out which stores could acknowledge a write now, and checks that all members agree on the disks.
func (m *model) check() error {
	var members, running []uint64
	for _, id := range m.initial {
		if s := m.stores[id]; s.folder.Member {
			members = append(members, id)
			if s.process != 0 {
				running = append(running, id)
			}
		}
	}
	if len(members) == 0 {
		clear(m.committed) // everything was deleted, and a new cluster may start
	}
	for _, a := range members {
		for _, b := range members {
			if theirs, ours := diskIDs(m.stores[a].folder), diskIDs(m.stores[b].folder); !maps.Equal(theirs, ours) {
				return fmt.Errorf("S%d knows the disks %v, and S%d %v", a, theirs, b, ours)
			}
		}
	}
	for _, leader := range running {
		var quorum []uint64
		for _, id := range running {
			if m.accepts(leader, id) && m.accepts(id, leader) {
				quorum = append(quorum, id)
			}
		}
		if len(quorum) <= len(m.initial)/2 {
			continue
		}
		m.seen["quorum"]++
		for _, id := range quorum {
			m.committed[id] = m.stores[id].folder.DiskID
		}
	}
	return nil
}

func diskIDs(r disk.Roster) map[uint64]uint64 {
	ids := map[uint64]uint64{}
	for _, s := range r.Stores {
		ids[s.StoreID] = s.DiskID
	}
	return ids
}

// step does something at random.
func (m *model) step(draw *rand.Rand) error {
	id := m.initial[draw.IntN(len(m.initial))]
	s := m.stores[id]
	switch chance := draw.IntN(100); {
	case chance < 75 && len(m.messages) > 0:
		i := draw.IntN(len(m.messages))
		if draw.IntN(3) > 0 {
			i = len(m.messages) - 1 // mostly without delay, so that something is achieved
		}
		message := m.messages[i]
		m.messages = slices.Delete(m.messages, i, i+1)
		if err := m.deliver(message); err != nil {
			return err
		}
	case s.process == 0:
		if chance%3 == 0 {
			m.wipe(id)
		}
		m.start(id)
	case s.bootstrap != nil && chance < 95:
		m.ask(id) // after a timeout
	case chance >= 95:
		m.stop(id)
	}
	return m.check()
}

func TestAStoreThatHasLostItsFolderNeverVotesAgain(t *testing.T) {
	runs, steps := 20_000, 60
	if testing.Short() {
		runs = 2_000
	}
	seen := map[string]int{}
	for seed := range runs {
		draw := rand.New(rand.NewPCG(uint64(seed), 0))
		m := newModel(uint64(2 + draw.IntN(3)))
		for range steps {
			if err := m.step(draw); err != nil {
				t.Fatalf("seed %d: %v\n%s", seed, err, strings.Join(m.log, "\n"))
			}
		}
		for kind, n := range m.seen {
			seen[kind] += n
		}
	}
	t.Logf("%v", seen)
	for _, kind := range []string{"started a cluster", "was admitted", "refused", "quorum"} {
		if seen[kind] < runs/10 {
			t.Errorf("in %d runs, this happened only %d times: %s", runs, seen[kind], kind)
		}
	}
}

func TestTwoFoldersThatHaveJoinedWithOneIDAreBothRefused(t *testing.T) {
	var members []*registry
	for id := uint64(1); id <= 2; id++ {
		members = append(members, &registry{
			write:  func(disk.Roster) error { return nil },
			roster: roster{clusterID: modelCluster, self: disk.Roster{StoreID: id, DiskID: 10*id + 1}, stores: map[uint64]disk.KnownStore{}},
		})
	}
	joined := func(disk uint64) *rpcpb.StoreIdentity {
		return &rpcpb.StoreIdentity{ClusterId: modelCluster, StoreId: 4, DiskId: disk, Member: true}
	}
	refusal := func(g *registry, caller *rpcpb.StoreIdentity) rpcpb.Refusal {
		response, _, err := g.respond(caller, false)
		if err != nil {
			t.Fatal(err)
		}
		return response.GetRefusal()
	}
	for i, disk := range []uint64{41, 43} { // each has reached only one member
		if r := refusal(members[i], joined(disk)); r != rpcpb.Refusal_REFUSAL_UNSPECIFIED {
			t.Errorf("S%d refuses disk %d: %v", i+1, disk, r)
		}
	}
	for range 2 {
		if _, err := members[0].update(func(r *roster) bool { return r.learnOthers(members[1].roster.identity().GetStores()) }); err != nil {
			t.Fatal(err)
		}
		members[0], members[1] = members[1], members[0]
	}
	for _, member := range members {
		for _, disk := range []uint64{41, 43} {
			if r := refusal(member, joined(disk)); r != rpcpb.Refusal_REFUSAL_OTHER_DISK {
				t.Errorf("disk %d: %v", disk, r)
			}
		}
	}
}

func TestAStoreIgnoresResponsesThatAreOlderThanWhatItHears(t *testing.T) {
	b := newBootstrap(modelCluster, 2, 20, []uint64{1, 2})
	round := b.beginRound()
	// The response of S1, a member, is on its way. Meanwhile S1 loses its folder, and is about to start a new cluster.
	b.hear(&rpcpb.StoreIdentity{ClusterId: modelCluster, StoreId: 1, DiskId: 11, Stores: []*rpcpb.KnownStore{{StoreId: 1, DiskId: 11}, {StoreId: 2, DiskId: 20}}})
	if b.round == round {
		t.Error("a response that S1 has sent before it lost its folder would be used")
	}
}
