// Package clusters makes live clusters of the devices of a class. The stores run on the devices (server/internal/classroom/device). The server
// relays their messages and decides who is who (devices.go), serves each store like any other (link.go), and shows each cluster
// through a gateway (operator.go). A device that has gone is a store that has crashed: it stays a member.
package clusters

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	metapb "raftplay/core/pb/metapb/v1"
	"raftplay/internal/wait"
	"raftplay/server/client"
	"raftplay/server/internal/live/auth"
	"raftplay/server/internal/view/gateway"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

const (
	clusterStoresMin, clusterStoresMax = 3, 7
	// replacedMax is how often a device gets a new store after it has lost its disk. Then the teacher decides.
	replacedMax = 3
	// firstRegionID and the ids of its peers, which are those of their stores, are below all ids that stores allocate.
	firstRegionID = 1
	// stateInterval is the shortest time between two messages about the clusters to everybody in the room. Each store adds statePerStore.
	stateInterval, statePerStore = 250 * time.Millisecond, time.Millisecond
)

// raftTiming is that of any live cluster by default. A lease would be wrong on a laptop, whose clock stops while the lid is closed.
var raftTiming = &rpcpb.RaftTiming{BaseTickMicros: 100_000, HeartbeatTicks: 3, ElectionTicksMin: 15, PreVote: true, CheckQuorum: true}

var (
	// ErrEnded and ErrFull refuse a page as well as its store.
	ErrEnded = errors.New("the class has ended")
	ErrFull  = errors.New("this class is full")
	// ErrNoClusters refuses a store while the teacher has not asked for any.
	ErrNoClusters = errors.New("this class has no clusters at present")

	errOtherTab      = errors.New("this store has been opened in another tab or window: continue there, or reload this page")
	errRemoved       = errors.New("this device was removed from the class")
	errNoSuchStore   = errors.New("the class has no such store or cluster")
	errNoLiveHandler = errors.New("this server has no clusters for classes")
	errNoRoom        = fmt.Errorf("the cluster has %d stores already", clusterStoresMax)
	errLastStore     = errors.New("the last store of a cluster cannot leave it")
)

// LiveHandler serves the sessions of one cluster at any path.
type LiveHandler interface {
	http.Handler
	Close(context.Context) error
}

// CloseHandler ends the sessions of a handler. It closes the connections of those that do not end within a second.
func CloseHandler(live LiveHandler) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_ = live.Close(ctx)
}

// Request is a teacher's request about the clusters of the class.
type Request struct {
	// Invite asks devices to offer themselves. Divide makes clusters of at least so many of those that have no store.
	Invite bool `json:"invite"`
	Divide int  `json:"divide"`
	// Add adds a store that runs on the server to a cluster.
	Add string `json:"add"`
	// Recover lets a cluster that has lost its majority for good go on with what one store has.
	Recover *storeName `json:"recover"`
	// Move lets a device leave its cluster and join the cluster To, or none if that is empty.
	Move *storeName `json:"move"`
	To   string     `json:"to"`
	End  bool       `json:"end"`
	// Restore has the clusters that the teacher's page knows. It has no effect unless the server was restarted.
	Restore []clusterState `json:"restore"`
}

type storeName struct {
	Cluster string `json:"cluster"`
	Store   uint64 `json:"store"`
}

// State is what everybody in the room knows about the clusters.
type State struct {
	// Ready is the number of devices that have no store yet.
	Ready    int            `json:"ready"`
	Clusters []clusterState `json:"clusters"`
	// Problem is why the teacher's last request was refused, or "".
	Problem string `json:"problem"`
}

type clusterState struct {
	ID string `json:"id"`
	// LastStore is the highest ID that a store has had, so that no other store gets the same.
	LastStore uint64       `json:"lastStore"`
	Stores    []storeState `json:"stores"`
}

type storeState struct {
	ID uint64 `json:"id"`
	// Name is what the class calls the device. It is empty for a store on the server.
	Name string `json:"name"`
	// Connected is false for a store that has crashed, or whose device cannot be reached.
	Connected bool `json:"connected"`
	Asleep    bool `json:"asleep"`
	// Server means that the store runs on the server.
	Server bool `json:"server"`
	// Joins means that the store is not yet a voter of all regions.
	Joins bool `json:"joins,omitempty"`
	// AwaitsDevice means that the store is not running, and that only its device can start it.
	AwaitsDevice bool `json:"awaitsDevice,omitempty"`
}

// Config is what the clusters know of their class. It does not change.
type Config struct {
	Code, Secret string
	DevicesMax   int
	// NewHandler may be nil, and then no cluster can be made.
	NewHandler func(gateway.Opener, *auth.Tokens) (LiveHandler, error)
	// Show tells everybody in the class the State. It is called without any lock.
	Show func(*State)
}

// Set is the clusters of one class.
type Set struct {
	cfg Config

	ctx     context.Context
	cancel  context.CancelFunc
	work    sync.WaitGroup
	changed wait.Signal // the state may have changed

	mu      sync.Mutex
	invited bool
	began   bool // invited has been set before
	problem string
	links   map[string]*Link   // the newest of each device
	members map[string]*member // by device
	all     []*Cluster
}

// Cluster is one cluster. Set.mu guards its fields that change.
type Cluster struct {
	of        *Set
	id        uint64
	stores    map[uint64]*member
	lastID    uint64 // of a store
	restored  bool   // the server was restarted, and has not yet heard from the cluster's leader
	cut       map[[2]uint64]bool
	Data      *Data
	addresses atomic.Pointer[[]*rpcpb.StoreAddress]
	first     *metapb.Region

	// Client sends commands to the cluster, and Live serves its sessions. Neither changes.
	Client  *client.Client
	Live    LiveHandler
	gateway *gateway.Gateway
	cancel  context.CancelFunc
	wake    wait.Signal // makes keepMembers compare the members of the regions with the stores that the cluster is to have
}

// member is a store of a cluster.
type member struct {
	cluster *Cluster
	id      uint64
	device  string // "" if it is not known, or has another store now
	// student is the ID of the device in the room, and name what the class calls it.
	student, name string
	// lost means that the store was in the memory of the server, which was restarted.
	lost bool
	// start is the newest start, and ran the last one that has written to the disk; 0: the store has never run, and has never voted.
	start, ran uint64
	// asleep means that the device has said so, and has not connected again.
	asleep bool
	// crashed is set by the teacher, until the store is restarted.
	crashed bool
	// joins means that the regions have yet to add this store, and leaves that they have yet to remove it.
	joins, leaves bool
	// replaced is how often the device has lost the disk of a store in this cluster.
	replaced int
	// next is the store that takes the place of one that leaves, and moveTo the cluster that its device joins afterwards. Both may be nil.
	next   *member
	moveTo *Cluster
	link   *Link // nil while the device is not connected
	// recovers is the ID of the cluster whose only rest this store is, until it has run.
	recovers uint64
}

func (m *member) connected() bool { return m.link != nil && m.link.running }

// New returns a set without clusters. It must be closed.
func New(cfg Config) *Set {
	s := &Set{cfg: cfg, changed: wait.NewSignal(), links: map[string]*Link{}, members: map[string]*member{}}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.work.Go(s.showChanges)
	return s
}

// Go runs work that Wait waits for. It must not be called after Close.
func (s *Set) Go(work func()) { s.work.Go(work) }

// Wait returns when everything has ended after Close.
func (s *Set) Wait() { s.work.Wait() }

// Close ends all clusters. It does not wait. Devices are told the reason and do not connect again, unless it is nil.
func (s *Set) Close(reason error) {
	s.cancel()
	s.work.Go(func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.endAll(reason)
	})
}

// endAll ends all clusters, and the connections to all devices. The caller holds mu.
func (s *Set) endAll(reason error) {
	s.invited = false
	for _, c := range slices.Clone(s.all) {
		s.endCluster(c)
	}
	for _, l := range s.links {
		l.End(reason)
	}
}

// showChanges tells the room about changes, but not too often.
func (s *Set) showChanges() {
	for pause := time.Duration(0); wait.Sleep(s.ctx, pause); {
		select {
		case <-s.changed:
		case <-s.ctx.Done():
			return
		}
		s.mu.Lock()
		pause = stateInterval + time.Duration(len(s.links))*statePerStore
		s.mu.Unlock()
		s.cfg.Show(s.State())
	}
}

// State returns nil while there is nothing to know.
func (s *Set) State() *State {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.invited {
		return nil
	}
	state := &State{Clusters: []clusterState{}, Problem: s.problem}
	state.Ready = len(s.ready())
	for _, c := range s.all {
		of := clusterState{ID: c.name(), LastStore: c.lastID}
		for _, m := range c.sorted() {
			of.Stores = append(of.Stores, storeState{
				ID: m.id, Name: m.name, Connected: m.connected(), Asleep: m.asleep, Server: m.lost || m.link != nil && m.link.onServer, Joins: m.joins,
				AwaitsDevice: m.link == nil || !m.connected() && !m.crashed,
			})
		}
		state.Clusters = append(state.Clusters, of)
	}
	return state
}

// ready returns the devices that have no store.
func (s *Set) ready() (devices []string) {
	for device, l := range s.links {
		if s.members[device] == nil && !l.onServer {
			devices = append(devices, device)
		}
	}
	return devices
}

func (c *Cluster) name() string { return strconv.FormatUint(c.id, 10) }

func (c *Cluster) sorted() []*member {
	return slices.SortedFunc(maps.Values(c.stores), func(a, b *member) int { return cmp.Compare(a.id, b.id) })
}

// Find returns a cluster by the ID that State has for it, or nil.
func (s *Set) Find(name string) *Cluster {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.find(name)
}

func (s *Set) find(name string) *Cluster {
	for _, c := range s.all {
		if c.name() == name {
			return c
		}
	}
	return nil
}

func (s *Set) member(name *storeName) *member {
	if c := s.find(name.Cluster); c != nil {
		return c.stores[name.Store]
	}
	return nil
}

// Teach carries out a request of the teacher.
func (s *Set) Teach(r *Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	defer s.changed.Notify()
	var err error
	restores := r.Restore != nil && !s.began
	s.invited = s.invited || r.Invite || restores
	s.began = s.began || s.invited
	switch {
	case s.ctx.Err() != nil || !s.invited:
		return
	case restores:
		err = s.restore(r.Restore)
	case r.End:
		s.endAll(ErrNoClusters)
	case r.Divide != 0:
		err = s.divide(min(max(r.Divide, clusterStoresMin), clusterStoresMax))
	case r.Add != "":
		to := s.find(r.Add)
		if err = to.hasRoom(); err == nil {
			err = to.startOnServer(to.add(NewDeviceID(), true))
		}
	case r.Recover != nil:
		err = s.recover(s.member(r.Recover))
	case r.Move != nil:
		to := s.find(r.To)
		if r.To != "" {
			err = to.hasRoom()
		}
		if err == nil {
			err = s.leave(s.member(r.Move), to)
		}
	}
	if s.problem = ""; err != nil {
		s.problem = err.Error()
	}
}

// hasRoom returns why a cluster cannot have another store, or nil.
func (c *Cluster) hasRoom() error {
	switch {
	case c == nil:
		return errNoSuchStore
	case c.restored:
		return errReturning
	case len(c.stores) >= clusterStoresMax:
		return errNoRoom
	}
	return nil
}

// leave lets a store leave its cluster. Its device then joins the cluster to, if that is not nil.
func (s *Set) leave(m *member, to *Cluster) error {
	switch {
	case m == nil || m.cluster == to:
		return errNoSuchStore
	case len(m.cluster.stores) == 1:
		return errLastStore
	}
	m.leaves, m.moveTo = true, to
	m.cluster.wake.Notify()
	return nil
}

// divide makes clusters of the devices that have no store. If there are not enough for one, stores on the server take part.
func (s *Set) divide(size int) error {
	devices := s.ready()
	for len(devices) < clusterStoresMin && len(s.all) > 0 {
		smallest := slices.MinFunc(s.all, func(a, b *Cluster) int { return cmp.Compare(len(a.stores), len(b.stores)) })
		if len(devices) == 0 {
			return nil
		}
		if smallest.restored {
			return errReturning
		}
		if smallest.hasRoom() != nil {
			break
		}
		s.join(smallest, devices[0])
		devices = devices[1:]
	}
	rand.Shuffle(len(devices), func(i, j int) { devices[i], devices[j] = devices[j], devices[i] })
	number := max(1, len(devices)/size, (len(devices)+clusterStoresMax-1)/clusterStoresMax)
	for i := range number {
		if err := s.form(devices[i*len(devices)/number : (i+1)*len(devices)/number]); err != nil {
			return err
		}
	}
	return nil
}

// join lets a device without a store start one in a running cluster.
func (s *Set) join(c *Cluster, device string) {
	m := c.add(device, true)
	if l := s.links[device]; l != nil {
		m.begin(l)
	}
}

func newClusterID() uint64 { return rand.Uint64()>>1 | 1 }

// newCluster returns a cluster that has no stores yet. firstStores are those that its client asks first.
func (s *Set) newCluster(id uint64, firstStores ...uint64) (*Cluster, error) {
	if s.cfg.NewHandler == nil {
		return nil, errNoLiveHandler
	}
	c := &Cluster{of: s, id: id, stores: map[uint64]*member{}, cut: map[[2]uint64]bool{}, Data: &Data{pairs: map[string]int{}}, wake: wait.NewSignal()}
	var endpoints []string
	for _, id := range firstStores {
		endpoints = append(endpoints, address(id))
	}
	c.updateAddresses()
	var err error
	c.Client, err = client.Open(client.Config{Endpoints: endpoints, Dial: c.dial})
	if err != nil {
		return nil, err
	}
	c.gateway, err = gateway.Open(gateway.Config{
		Cluster: classCluster{gateway.NewClientCluster(c.Client), c}, Operator: c,
	})
	if err == nil {
		c.Live, err = s.cfg.NewHandler(c.gateway, auth.Fixed("", s.cfg.Secret))
	}
	if err != nil {
		return nil, errors.Join(err, c.Client.Close())
	}
	ctx, cancel := context.WithCancel(s.ctx)
	c.cancel = cancel
	s.all = append(s.all, c)
	s.work.Go(func() { c.keepMembers(ctx) })
	return c, nil
}

// form starts a cluster.
func (s *Set) form(devices []string) error {
	c, err := s.newCluster(newClusterID(), 1, 2, 3)
	if err != nil {
		return err
	}
	c.first = &metapb.Region{Id: firstRegionID, RegionEpoch: &metapb.RegionEpoch{ConfVer: 1, Version: 1}}
	var onServer []*member
	for i := range max(len(devices), clusterStoresMin) {
		var m *member
		if i < len(devices) {
			m = c.add(devices[i], false)
		} else {
			m = c.add(NewDeviceID(), false)
			onServer = append(onServer, m)
		}
		c.first.Peers = append(c.first.Peers, &metapb.Peer{Id: m.id, StoreId: m.id, Role: metapb.PeerRole_PEER_ROLE_VOTER})
	}
	for _, id := range devices {
		s.members[id].begin(s.links[id])
	}
	for _, m := range onServer {
		if err := c.startOnServer(m); err != nil {
			return err
		}
	}
	return nil
}

// add adds a store on a device, which does not run yet. joins is false for the first stores of a cluster.
func (c *Cluster) add(device string, joins bool) *member {
	c.lastID++
	m := &member{cluster: c, id: c.lastID, device: device, joins: joins}
	c.stores[m.id], c.of.members[device] = m, m
	c.updateAddresses()
	return m
}

func (c *Cluster) updateAddresses() {
	list := []*rpcpb.StoreAddress{}
	for _, m := range c.sorted() {
		list = append(list, &rpcpb.StoreAddress{StoreId: m.id, Address: address(m.id)})
	}
	c.addresses.Store(&list)
}

// endCluster ends a cluster. Its devices have no store afterwards. The caller holds mu.
func (s *Set) endCluster(c *Cluster) {
	c.cancel()
	s.all = slices.DeleteFunc(s.all, func(other *Cluster) bool { return other == c })
	for _, m := range c.stores {
		if s.members[m.device] == m {
			delete(s.members, m.device)
		}
		if m.link != nil {
			m.link.detach()
		}
	}
	s.work.Go(func() {
		CloseHandler(c.Live)
		_ = c.gateway.Close()
		_ = c.Client.Close()
	})
}
