package clusters

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"

	"google.golang.org/protobuf/proto"

	ondevice "raftplay/server/internal/classroom/device"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// Connect attaches a device that has just connected, and gives it its store if it has one. Unless it fails, Disconnect must follow.
func (s *Set) Connect(l *Link, h *rpcpb.DeviceHello) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	m, before := s.storeOf(h), s.links[h.GetDevice()]
	isStore := m.isOn(h)
	switch {
	case s.ctx.Err() != nil:
		return ErrEnded
	case !s.invited:
		return ErrNoClusters
	case before == nil && len(s.links) >= s.cfg.DevicesMax:
		return ErrFull
	case isStore && h.GetLastStart() < m.ran:
		return errOtherTab // What it has read from its disk is out of date.
	}
	if before != nil {
		s.drop(before)
		before.End(errOtherTab) // If it is the same tab, its old connection is gone.
	}
	if m != nil {
		m.asleep = false
	}
	l.device, l.lastStart = h.GetDevice(), h.GetLastStart()
	s.links[l.device] = l
	s.changed.Notify()
	switch {
	case m == nil:
		l.instruct(release)
	case isStore && h.GetRunning() && h.GetLastStart() == m.start && !m.crashed:
		m.attach(l)
		l.instruct(m.welcome())
	case !isStore && m.ran != 0:
		m.replace().begin(l)
	default:
		m.begin(l)
	}
	return nil
}

// replace returns a new store for a device that has lost its disk. The old one can never come back: it may have voted, and acknowledged
// entries that the device does not have any more.
func (m *member) replace() *member {
	next := m.cluster.add(m.device, true)
	next.replaced = m.replaced + 1
	for _, other := range m.cluster.stores {
		if other == m || other.next == m {
			other.leaves, other.next = true, next
		}
	}
	m.device = ""
	return next
}

func (m *member) attach(l *Link) {
	m.link, l.member, m.student, m.name = l, m, l.Student, l.Name
}

// Rename is told what the class calls students' devices now.
func (s *Set) Rename(names map[string]string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, l := range s.links {
		if name, has := names[l.Student]; has {
			l.Name = name
		}
	}
	for _, c := range s.all {
		for _, m := range c.stores {
			if name, has := names[m.student]; has {
				m.name = name
			}
		}
	}
	s.changed.Notify()
}

// begin lets a device start a store, unless the teacher has crashed that.
func (m *member) begin(l *Link) {
	m.attach(l)
	if m.crashed {
		l.instruct(release)
		return
	}
	m.start = max(m.start, l.lastStart) + 1
	l.lastStart = m.start
	l.instruct(m.welcome())
}

func (m *member) welcome() *rpcpb.ServerFrame {
	w := &rpcpb.DeviceWelcome{
		ClusterId: m.cluster.id, StoreId: m.id, Start: m.start, Timing: raftTiming, RecoversClusterId: m.recovers,
		Proof: m.cluster.of.prove(m.device, m.cluster.id, m.id),
	}
	for _, peer := range m.cluster.first.GetPeers() {
		if peer.GetStoreId() == m.id && m.ran == 0 {
			w.FirstRegion = m.cluster.first
		}
	}
	return &rpcpb.ServerFrame{Frame: &rpcpb.ServerFrame_Welcome{Welcome: w}}
}

var release = &rpcpb.ServerFrame{Frame: &rpcpb.ServerFrame_Release{Release: &rpcpb.DeviceRelease{}}}

// stop stops serving the device's store. The caller holds Set.mu.
func (l *Link) stop() {
	if l.running {
		l.running = false
		l.stopServing(l.member.id)
	}
}

// detach tells a device that it has no store any more. The caller holds Set.mu.
func (l *Link) detach() {
	l.stop()
	l.member.link, l.member = nil, nil
	l.instruct(release)
}

// drop forgets a link that has ended.
func (s *Set) drop(l *Link) {
	l.stop()
	if l.member != nil {
		l.member.link, l.member = nil, nil
	}
	if s.links[l.device] == l {
		delete(s.links, l.device)
	}
	s.changed.Notify()
}

// StoresOf returns how many other stores a student's device has.
func (s *Set) StoresOf(student, device string) (stores int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, l := range s.links {
		if l.Student == student && l.device != device {
			stores++
		}
	}
	return stores
}

// Remove ends the stores of a device that was removed from the class.
func (s *Set) Remove(student string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, l := range s.links {
		if l.Student == student {
			l.End(errRemoved)
		}
	}
}

// Disconnect forgets a device that has gone. Its store stays a member.
func (s *Set) Disconnect(l *Link) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.drop(l)
}

// Receive handles a frame of a device. Frames of a start that is not the store's newest have no effect.
func (s *Set) Receive(l *Link, f *rpcpb.DeviceFrame) error {
	switch b := f.GetFrame().(type) {
	case *rpcpb.DeviceFrame_Message:
		s.relay(l, b.Message)
	case *rpcpb.DeviceFrame_Running:
		return s.run(l, b.Running.GetStart())
	case *rpcpb.DeviceFrame_Failed:
		s.mu.Lock()
		defer s.mu.Unlock()
		l.stop()
		s.changed.Notify()
	case *rpcpb.DeviceFrame_Asleep:
		s.mu.Lock()
		defer s.mu.Unlock()
		if l.member != nil {
			l.member.asleep = b.Asleep
			s.changed.Notify()
		}
	default:
		l.receive(f)
	}
	return nil
}

// run notes that a store has started.
func (s *Set) run(l *Link, start uint64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	m := l.member
	if m == nil || m.start != start || m.crashed || l.running {
		return nil // It crossed another frame on its way.
	}
	m.ran, m.recovers, l.running = start, 0, true
	m.cluster.wake.Notify()
	s.changed.Notify()
	return l.serve(storeService{l: l, storeID: m.id, clusterID: m.cluster.id, start: start, addresses: &m.cluster.addresses, data: m.cluster.Data})
}

// relay passes a message on to another store of the same cluster, or drops it.
func (s *Set) relay(l *Link, message *rpcpb.StoreMessage) {
	s.mu.Lock()
	defer s.mu.Unlock()
	from := l.member
	if from == nil || !l.running || message.GetEnvelope().GetMessage().GetFromPeer().GetStoreId() != from.id {
		return
	}
	to := from.cluster.stores[message.GetStoreId()]
	if to == nil || !to.connected() || from.cluster.cut[[2]uint64{from.id, to.id}] ||
		!to.link.pass(&rpcpb.StoreMessage{StoreId: from.id, Incarnation: from.start, Envelope: message.GetEnvelope()}) {
		l.lost(message.GetStoreId())
	}
}

// startOnServer runs a store in this process. It keeps its data in memory. The caller holds Set.mu.
func (c *Cluster) startOnServer(m *member) error {
	s := c.of
	d, err := ondevice.Open(ondevice.Config{Room: s.cfg.Code, ID: m.device, Disk: ondevice.NewMemory()})
	if err != nil {
		return fmt.Errorf("no store can start on the server: %w", err)
	}
	l := NewLink()
	l.onServer = true
	s.work.Go(func() {
		l.Run(d.Receive, nil, nil, nil)
		s.Disconnect(l)
		d.Close()
	})
	return d.Connect(func(frame []byte) error {
		f := &rpcpb.DeviceFrame{}
		err := proto.Unmarshal(frame, f)
		if hello := f.GetHello(); err == nil && hello != nil {
			err = s.Connect(l, hello)
		} else if err == nil {
			err = s.Receive(l, f)
		}
		if err != nil {
			l.End(err)
		}
		return err
	})
}

// NewDeviceID returns 16 random bytes in hexadecimal.
func NewDeviceID() string {
	random := make([]byte, 16)
	_, _ = rand.Read(random) // It never fails.
	return hex.EncodeToString(random)
}
