package cluster

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"

	"raftplay/core/region"
	"raftplay/internal/testing/loopback"
	"raftplay/server/client"
	"raftplay/server/internal/live/health"
)

// machines are stores in this process, each with a disk in memory.
type machines struct {
	t      *testing.T
	peers  StoreAddresses // of the initial stores
	disks  map[uint64]*vfs.MemFS
	stores map[uint64]*Store
}

func newMachines(t *testing.T, stores int) *machines {
	m := &machines{t: t, peers: StoreAddresses{}, disks: map[uint64]*vfs.MemFS{}, stores: map[uint64]*Store{}}
	for id := uint64(1); id <= uint64(stores); id++ {
		m.peers[id] = loopback.Addresses(t, 1)[0]
	}
	t.Cleanup(func() {
		for _, s := range m.stores {
			s.Kill()
		}
	})
	return m
}

// start starts stores. change may change their configuration.
func (m *machines) start(change func(*Config), ids ...uint64) {
	m.t.Helper()
	for _, id := range ids {
		if m.disks[id] == nil {
			m.disks[id] = vfs.NewCrashableMem()
		}
		config := Config{StoreID: id, Peers: m.peers, DataDir: "/store", FS: m.disks[id], Timing: quick}
		if change != nil {
			change(&config)
		}
		s, err := Open(config)
		if err != nil {
			m.t.Fatalf("S%d: %v", id, err)
		}
		m.stores[id] = s
	}
}

func (m *machines) kill(ids ...uint64) {
	for _, id := range ids {
		m.stores[id].Kill()
	}
}

// wipe replaces the disk of a store that is down by an empty one.
func (m *machines) wipe(ids ...uint64) {
	for _, id := range ids {
		m.disks[id] = nil
	}
}

func (m *machines) mustServe(ids ...uint64) {
	m.t.Helper()
	for _, id := range ids {
		if err := m.stores[id].AwaitOpen(within(m.t), nil); err != nil {
			m.t.Fatalf("S%d does not serve: %v", id, err)
		}
	}
}

// mustBeRefused waits until a store has stopped because it is not admitted, and checks the reason.
func (m *machines) mustBeRefused(id uint64, want string) {
	m.t.Helper()
	err := m.stores[id].AwaitOpen(within(m.t), nil)
	if !errors.Is(err, ErrNotAdmitted) || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n") {
		m.t.Fatalf("S%d: %v; want %q", id, err, want)
	}
	m.kill(id)
}

// mustWait checks that a store waits for another one.
func (m *machines) mustWait(id uint64, want string) {
	m.t.Helper()
	m.eventually(fmt.Sprintf("S%d says that it waits: %s", id, want), func() bool {
		err := m.stores[id].Ready()
		return err != nil && strings.Contains(err.Error(), want)
	})
	if m.stores[id].isOpen() {
		m.t.Fatalf("S%d serves", id)
	}
}

func (m *machines) eventually(what string, holds func() bool) {
	m.t.Helper()
	eventually(m.t, what, holds)
}

func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for ctx := within(t); !holds(); time.Sleep(time.Millisecond) {
		if ctx.Err() != nil {
			t.Fatalf("timed out waiting until %s", what)
		}
	}
}

// client returns a client that knows the addresses of some stores.
func (m *machines) client(ids ...uint64) *client.Client {
	m.t.Helper()
	var endpoints []string
	for _, id := range ids {
		endpoints = append(endpoints, m.stores[id].Address())
	}
	c, err := client.Open(client.Config{Endpoints: endpoints, AttemptTimeout: 5 * time.Second, BackoffMax: 50 * time.Millisecond})
	if err != nil {
		m.t.Fatal(err)
	}
	m.t.Cleanup(func() { _ = c.Close() })
	return c
}

// describe waits until a store is among those that answer in time, and returns all stores.
func describe(t *testing.T, c *client.Client, id uint64) (stores []client.StoreInfo) {
	t.Helper()
	eventually(t, fmt.Sprintf("S%d describes itself", id), func() bool {
		stores, _ = c.Stores(t.Context())
		return slices.ContainsFunc(stores, func(s client.StoreInfo) bool { return s.ID == id && s.Err == nil })
	})
	return stores
}

// awaitValue waits until stores have applied a value.
func awaitValue(t *testing.T, c *client.Client, key, value string, ids ...uint64) {
	t.Helper()
	for _, id := range ids {
		eventually(t, fmt.Sprintf("S%d has %s = %s", id, key, value), func() bool {
			response, err := c.DoOnStore(within(t), id, &raftcmdpb.RaftCommandRequest{
				Header:   &raftcmdpb.RequestHeader{RegionId: 1, ReadMode: raftcmdpb.ReadMode_READ_MODE_STALE},
				Requests: []*raftcmdpb.Request{{Request: &raftcmdpb.Request_Get{Get: &raftcmdpb.GetRequest{Key: []byte(key)}}}},
			})
			return err == nil && len(response.GetResponses()) == 1 && string(response.GetResponses()[0].GetGet().GetValue()) == value
		})
	}
}

func TestAStoreThatHasLostItsFolderIsRefusedAfterRestartsOfAllOthers(t *testing.T) {
	t.Parallel()
	m := newMachines(t, 3)
	m.start(nil, 1, 2, 3)
	m.mustServe(1, 2, 3)
	c := m.client(1, 2, 3)
	mustPut(t, c, "city", "Oslo")
	m.kill(2)
	mustPut(t, c, "city", "Kyoto") // S2 lacks this
	m.kill(1, 3)
	m.wipe(3)
	m.start(nil, 2, 3)
	m.mustBeRefused(3, fmt.Sprintf("`raftplay store --id 4 --join %s --listen %s --data-dir /store`", m.peers[2], m.peers[3]))
	m.wipe(3) // twice
	m.start(nil, 3)
	m.mustBeRefused(3, "raftplay ctl replace 3 --with 4")
	m.start(nil, 1)
	mustHold(t, m.client(1, 2), "city", "Kyoto")
	for _, addresses := range [][]string{nil, {m.stores[1].Address()}} {
		m.start(func(c *Config) { c.Join, c.JoinAddresses = true, addresses }, 3)
		m.mustBeRefused(3, "store id 3 already belongs to another data folder, and an id cannot be reused: start this store with an id that was never used, such as --id 4")
	}
	// A new store may have the folder and the address of the lost one, as the first message says.
	m.disks[4] = m.disks[3]
	m.start(func(c *Config) {
		c.Peers, c.Listen, c.Join, c.JoinAddresses = nil, m.peers[3], true, []string{m.peers[1]}
	}, 4)
	m.mustServe(4)
	if stores := describe(t, m.client(1, 2, 4), 4); len(stores) != 4 || stores[2].Err == nil || stores[2].Err.Error() != "S4 uses this address now" {
		t.Errorf("the stores are %+v", stores)
	}
}

func TestAStoreThatHasLostItsFolderWaitsUntilAnotherStoreRuns(t *testing.T) {
	t.Parallel()
	m := newMachines(t, 3)
	m.start(nil, 1, 2, 3)
	m.mustServe(1, 2, 3)
	mustPut(t, m.client(1, 2, 3), "city", "Oslo")
	m.kill(1, 2, 3)
	m.wipe(3)
	m.start(nil, 3)
	m.mustWait(3, fmt.Sprintf("store 1 at %s (connection refused), store 2 at %s (connection refused)", m.peers[1], m.peers[2]))
	m.start(nil, 1)
	m.mustBeRefused(3, "lost its data")
	m.start(nil, 2)
	mustHold(t, m.client(1, 2), "city", "Oslo")
}

func TestAStoreThatHasLostItsFolderIsRefusedByAClusterOfAnEarlierVersion(t *testing.T) {
	t.Parallel()
	m := newMachines(t, 3)
	m.start(nil, 1, 2, 3)
	m.mustServe(1, 2, 3)
	mustPut(t, m.client(1, 2, 3), "city", "Oslo")
	m.kill(1, 2, 3)
	for _, fs := range m.disks {
		if err := errors.Join(fs.Remove("/store/stores.json"), fs.Remove("/store/synced.json")); err != nil { // version 0.1 has neither
			t.Fatal(err)
		}
	}
	kept := m.disks[3]
	m.wipe(3)
	m.start(nil, 1, 3)
	m.mustBeRefused(3, "lost its data")
	m.disks[3] = kept
	m.start(nil, 3)
	mustHold(t, m.client(1, 3), "city", "Oslo")
}

func TestStoresThatLoseTheirFoldersBeforeTheClusterStartsCount(t *testing.T) {
	t.Parallel()
	m := newMachines(t, 3)
	m.start(nil, 1, 2)
	m.mustWait(1, "store 3 at ")
	m.mustWait(2, "store 3 at ")
	m.kill(1, 2)
	m.wipe(1, 2)
	m.start(nil, 1, 3, 2)
	m.mustServe(1, 2, 3)
	mustPut(t, m.client(1, 2, 3), "city", "Oslo")
}

func TestAWaitingStoreStopsWithoutTheOthers(t *testing.T) {
	t.Parallel()
	m := newMachines(t, 2)
	m.start(nil, 1)
	m.mustWait(1, "store 2 at ")
	ctx := within(t)
	if err := m.stores[1].Stop(ctx); err != nil || ctx.Err() != nil || m.stores[1].Err() != nil {
		t.Errorf("stopped with %v, %v, %v", err, ctx.Err(), m.stores[1].Err())
	}
	mustBeFree(t, m.peers[1])
	m.start(nil, 1, 2)
	m.mustServe(1, 2)
}

func TestStoresThatWereStartedDifferentlySaySo(t *testing.T) {
	t.Parallel()
	m := newMachines(t, 2)
	m.start(nil, 1)
	m.start(func(c *Config) {
		c.Peers = StoreAddresses{1: m.peers[1], 2: m.peers[2], 3: loopback.Addresses(t, 1)[0]}
	}, 2)
	m.mustWait(1, "store 2 at "+m.peers[2]+" (it was started with other --peers")
	m.kill(2)
	m.start(func(c *Config) { c.Join, c.JoinAddresses = true, []string{m.peers[1]} }, 2)
	m.mustWait(1, "(it was started with --join")
	m.mustWait(2, "the store at "+m.peers[1]+" (it does not belong to a cluster yet)")
	m.kill(2)
	m.start(nil, 2)
	m.mustServe(1, 2)
	// Now the cluster runs.
	m.start(func(c *Config) {
		c.Peers = StoreAddresses{1: m.peers[1], 2: m.peers[2], 3: loopback.Addresses(t, 1)[0]}
	}, 3)
	m.mustBeRefused(3, "start it with `--id 3 --join 127.")
	m.start(func(c *Config) {
		c.ClusterID, c.Peers = m.stores[1].ClusterID(), StoreAddresses{1: m.peers[1], 3: loopback.Addresses(t, 1)[0]}
	}, 3)
	m.mustBeRefused(3, "a running cluster without a store 3")
	other := newMachines(t, 1)
	other.start(nil, 1)
	for _, through := range [][]string{{m.peers[1], other.peers[1]}, {other.peers[1]}} {
		m.start(func(c *Config) {
			c.Peers, c.Join, c.Listen, c.JoinAddresses = nil, true, loopback.Addresses(t, 1)[0], through
			if len(through) == 1 {
				c.ClusterID = m.stores[1].ClusterID()
			}
		}, 3)
		m.mustBeRefused(3, "check the addresses and --cluster-id")
	}
	itself := loopback.Addresses(t, 1)[0]
	m.start(func(c *Config) { c.Peers, c.Join, c.Listen, c.JoinAddresses = nil, true, itself, []string{itself} }, 3)
	if err := m.stores[3].AwaitOpen(within(t), nil); !errors.Is(err, ErrConfig) || !strings.Contains(err.Error(), "is the address of this store itself") {
		t.Errorf("joining through itself: %v", err)
	}
}

// mustHaveChanged checks the result of an admin command for the first region. If the leader has changed meanwhile, the outcome is unknown,
// and only the region can show it.
func mustHaveChanged(t *testing.T, c *client.Client, err error, hasChanged func(*metapb.Region) bool) {
	t.Helper()
	if err != nil && !errors.As(err, new(*client.UnknownOutcome)) {
		t.Fatal(err)
	}
	eventually(t, fmt.Sprintf("the region shows the change (error: %v)", err), func() bool {
		status, err := c.Status(within(t), firstRegionID)
		return err == nil && hasChanged(status.GetDetail().GetRegion())
	})
}

// addVoter adds a voter to the first region, once enough of its members are up to date.
func addVoter(t *testing.T, c *client.Client, storeID uint64) {
	t.Helper()
	var err error
	eventually(t, "the leader finds a quorum up to date", func() bool {
		_, err = c.ChangePeers(within(t), firstRegionID, &raftcmdpb.ChangePeersRequest{
			Changes: []*raftcmdpb.PeerChange{{Type: raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_VOTER, Peer: &metapb.Peer{StoreId: storeID}}}})
		refused, isRefused := errors.AsType[*client.NotApplied](err)
		return !isRefused || refused.StoreError.GetQuorumAtRisk() == nil
	})
	mustHaveChanged(t, c, err, func(r *metapb.Region) bool { return region.PeerOn(r, storeID) != nil })
}

func TestStoresThatJoinThroughOneAddressFindEachOther(t *testing.T) {
	t.Parallel()
	m := newMachines(t, 3)
	m.start(nil, 1, 2, 3)
	m.mustServe(1, 2, 3)
	join := func(through uint64) func(*Config) {
		return func(c *Config) {
			c.Peers, c.Listen, c.Join, c.JoinAddresses = nil, loopback.Addresses(t, 1)[0], true, []string{m.peers[through]}
		}
	}
	m.start(join(1), 4)
	m.start(join(2), 5)
	m.mustServe(4, 5)
	c := m.client(1, 2, 3)
	for id := uint64(4); id <= 5; id++ {
		addVoter(t, c, id)
	}
	m.eventually("S4 leads", func() bool {
		// An earlier attempt may have succeeded after all; then this one is refused.
		_, _ = c.TransferLeader(within(t), 1, 4)
		return leaderOf(t, c) == 4
	})
	mustPut(t, c, "city", "Oslo")
	awaitValue(t, m.client(3, 5), "city", "Oslo", 3, 5)
	m.kill(1, 2) // S4 needs S5 for a quorum
	mustPut(t, c, "city", "Kyoto")
	m.kill(3, 4, 5)
	// They find each other again without any address but their own, because they have saved the others.
	alone := func(c *Config) { c.Peers, c.Listen, c.Join = nil, m.stores[c.StoreID].Address(), true }
	m.start(alone, 3, 4, 5)
	mustHold(t, m.client(4), "city", "Kyoto")
}

func TestStoresFindAStoreThatHasMovedWhileTheyWereDown(t *testing.T) {
	t.Parallel()
	m := newMachines(t, 3)
	m.start(nil, 1, 2, 3)
	m.mustServe(1, 2, 3)
	mustPut(t, m.client(1, 2, 3), "city", "Oslo")
	m.kill(2, 3)
	moved := loopback.Addresses(t, 1)[0]
	m.start(func(c *Config) { c.Peers = StoreAddresses{1: m.peers[1], 2: moved, 3: m.peers[3]} }, 2)
	m.eventually("S1 knows the new address", func() bool { return m.stores[1].Addresses()[2] == moved })
	m.start(nil, 3)
	m.eventually("S3 knows the new address", func() bool { return m.stores[3].Addresses()[2] == moved })
	m.kill(1)
	mustPut(t, m.client(2, 3), "city", "Kyoto") // S2 and S3 are connected
	// All addresses change at once, and only the settings have the new ones.
	m.kill(2, 3)
	for id := range m.peers {
		m.peers[id] = loopback.Addresses(t, 1)[0]
	}
	m.start(nil, 1, 2, 3)
	mustHold(t, m.client(1, 2, 3), "city", "Kyoto")
}

func TestAStoreWhoseIDBelongsToAnotherFolderIsNotReady(t *testing.T) {
	t.Parallel()
	m := newMachines(t, 3)
	m.start(nil, 1, 2, 3)
	m.mustServe(1, 2, 3)
	mustPut(t, m.client(1, 2, 3), "city", "Oslo")
	m.kill(3)
	if err := errors.Join(m.disks[3].Remove("/store/stores.json"), m.disks[3].Remove("/store/synced.json")); err != nil { // it gets a new disk id
		t.Fatal(err)
	}
	m.start(nil, 3)
	m.eventually("S3 says why it is not ready", func() bool {
		err := m.stores[3].Ready()
		return err != nil && strings.Contains(err.Error(), "store id 3 belongs to another data folder")
	})
	mustPut(t, m.client(1, 2), "city", "Kyoto")
	c := m.client(1, 2, 3)
	want := health.Problem{State: health.Degraded, Text: "S3: the other stores refuse this one: store id 3 belongs to another data folder"}
	m.eventually("the cluster's health has the problem "+want.Text, func() bool { // It leaves out a store that is slow to answer.
		h, err := c.Health(t.Context())
		return err == nil && slices.Contains(h.Problems, want)
	})
}

func TestTheOnlyInitialStoreExecutesNothingAfterItHasLostItsFolder(t *testing.T) {
	t.Parallel()
	m := newMachines(t, 1)
	m.start(nil, 1)
	mustPut(t, m.client(1), "city", "Oslo")
	for id := uint64(2); id <= 3; id++ {
		m.start(func(c *Config) {
			c.Peers, c.Listen, c.Join, c.JoinAddresses = nil, loopback.Addresses(t, 1)[0], true, []string{m.peers[1]}
		}, id)
		m.mustServe(id)
		addVoter(t, m.client(1), id)
	}
	awaitValue(t, m.client(2, 3), "city", "Oslo", 2, 3)
	m.kill(1)
	m.wipe(1)
	m.start(nil, 1) // it is the only store that it knows
	m.eventually("S1 says why it is not ready", func() bool {
		err := m.stores[1].Ready()
		return err != nil && strings.Contains(err.Error(), "store id 1 belongs to another data folder")
	})
	response, err := m.client(1).DoOnStore(within(t), 1, &raftcmdpb.RaftCommandRequest{
		Header:   &raftcmdpb.RequestHeader{RegionId: 1, RegionEpoch: &metapb.RegionEpoch{ConfVer: 1, Version: 1}},
		Requests: []*raftcmdpb.Request{{Request: &raftcmdpb.Request_Put{Put: &raftcmdpb.PutRequest{Key: []byte("city"), Value: []byte("Rome")}}}},
	})
	if err == nil && response.GetHeader().GetError() == nil {
		t.Errorf("S1 has executed a command: %v", response)
	}
	mustHold(t, m.client(2, 3), "city", "Oslo")
}

// copyDisk returns a copy of a store's disk.
func (m *machines) copyDisk(id uint64) *vfs.MemFS {
	return m.disks[id].CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: rand.New(rand.NewPCG(0, 0))})
}

func TestAStoreWithAnOldCopyOfItsFolderIsRefused(t *testing.T) {
	t.Parallel()
	m := newMachines(t, 3)
	m.start(nil, 1, 2)
	m.start(nil, 3)
	m.mustServe(1, 2, 3)
	c := m.client(1, 2, 3)
	mustPut(t, c, "city", "Oslo")
	m.kill(3)
	old := m.copyDisk(3)
	m.start(nil, 3)
	m.mustServe(3)
	mustPut(t, c, "city", "Kyoto")
	m.eventually("the others know the second start", func() bool {
		known := true
		for id := uint64(1); id <= 2; id++ {
			m.stores[id].registry.view(func(r *roster) { known = known && r.stores[3].Incarnation == 2 })
		}
		return known
	})
	m.kill(3)
	latest := m.disks[3]
	m.disks[3] = old
	for range 2 { // a restart does not help
		m.start(nil, 3)
		m.eventually("S3 says why it is not ready", func() bool {
			err := m.stores[3].Ready()
			return err != nil && strings.Contains(err.Error(), "its data folder is an old copy")
		})
		m.kill(3)
	}
	m.disks[3] = latest
	m.start(nil, 3)
	m.eventually("S3 is ready with the latest folder", func() bool { return m.stores[3].Ready() == nil })
	mustHold(t, c, "city", "Kyoto")
}
