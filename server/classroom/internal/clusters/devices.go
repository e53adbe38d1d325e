package classroom

import (
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// connect attaches a device that has just connected, and gives it its store if it has one.
func (s *clusters) connect(l *link, h *rpcpb.DeviceHello) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	m, before := s.storeOf(h), s.links[h.GetDevice()]
	isStore := m.isOn(h)
	switch {
	case s.ctx.Err() != nil:
		return errEnded
	case !s.invited:
		return errNoClusters
	case before == nil && len(s.links) >= s.devicesMax:
		return errFull
	case isStore && h.GetLastStart() < m.ran:
		return errOtherTab // What it has read from its disk is out of date.
	}
	if before != nil {
		s.drop(before)
		before.end(errOtherTab.Error()) // If it is the same tab, its old connection is gone.
	}
	if m != nil {
		m.asleep = false
	}
	l.device, l.lastStart = h.GetDevice(), h.GetLastStart()
	s.links[l.device] = l
	s.notify()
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

func (m *member) attach(l *link) {
	m.link, l.member, m.student, m.name = l, m, l.student, l.name
}

// rename is told what the class calls students' devices now.
func (s *clusters) rename(names map[string]string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, l := range s.links {
		if name, has := names[l.student]; has {
			l.name = name
		}
	}
	for _, c := range s.all {
		for _, m := range c.stores {
			if name, has := names[m.student]; has {
				m.name = name
			}
		}
	}
	s.notify()
}

// begin lets a device start a store, unless the teacher has crashed that.
func (m *member) begin(l *link) {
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

// stop stops serving the device's store. The caller holds clusters.mu.
func (l *link) stop() {
	if l.running {
		l.running = false
		l.stopServing(l.member.id)
	}
}

// detach tells a device that it has no store any more. The caller holds clusters.mu.
func (l *link) detach() {
	l.stop()
	l.member.link, l.member = nil, nil
	l.instruct(release)
}

// drop forgets a link that has ended.
func (s *clusters) drop(l *link) {
	l.stop()
	if l.member != nil {
		l.member.link, l.member = nil, nil
	}
	if s.links[l.device] == l {
		delete(s.links, l.device)
	}
	s.notify()
}

// storesOf returns how many other stores a student's device has.
func (s *clusters) storesOf(student, device string) (stores int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, l := range s.links {
		if l.student == student && l.device != device {
			stores++
		}
	}
	return stores
}

// remove ends the stores of a device that was removed from the class.
func (s *clusters) remove(student string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, l := range s.links {
		if l.student == student {
			l.end(errRemoved.Error())
		}
	}
}

func (s *clusters) disconnect(l *link) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.drop(l)
}

// receive handles a frame of a device. Frames of a start that is not the store's newest have no effect.
func (s *clusters) receive(l *link, f *rpcpb.DeviceFrame) error {
	switch b := f.GetFrame().(type) {
	case *rpcpb.DeviceFrame_Message:
		s.relay(l, b.Message)
	case *rpcpb.DeviceFrame_Running:
		return s.run(l, b.Running.GetStart())
	case *rpcpb.DeviceFrame_Failed:
		s.mu.Lock()
		defer s.mu.Unlock()
		l.stop()
		s.notify()
	case *rpcpb.DeviceFrame_Asleep:
		s.mu.Lock()
		defer s.mu.Unlock()
		if l.member != nil {
			l.member.asleep = b.Asleep
			s.notify()
		}
	default:
		l.receive(f)
	}
	return nil
}

// run notes that a store has started.
func (s *clusters) run(l *link, start uint64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	m := l.member
	if m == nil || m.start != start || m.crashed || l.running {
		return nil // It crossed another frame on its way.
	}
	m.ran, m.recovers, l.running = start, 0, true
	m.cluster.changeMembers()
	s.notify()
	return l.serve(storeService{l: l, storeID: m.id, clusterID: m.cluster.id, start: start, addresses: &m.cluster.addresses, data: m.cluster.data})
}

// relay passes a message on to another store of the same cluster, or drops it.
func (s *clusters) relay(l *link, message *rpcpb.StoreMessage) {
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
