package etcdlog

// tikvRules are fewer, because TiKV logs less: nothing about heartbeats, and connections only by store.
//
//raftplay:untranslated
var tikvRules = []rule{
	{"the leader handed over its leadership", handedOver, false},
	{"the leader's store has ended", storeEnded, false},
	{"a peer voted without having been asked in advance", votedAtOnce, false},
	{"the leader's store was slow", storeStalled, false},
	{"a response had a higher term", wasDisturbed, false},
	{"the leader ran but heard no majority", heardNoPeer, false},
	{"the leader's store has fallen silent", storeFellSilent, false},
}

func storeEnded(s *situation) *diagnosis {
	if s.from.store == nil {
		return nil
	}
	down := s.first(higherTerm, steppedDown)
	for _, e := range s.since(s.from.store.events, s.old.at) {
		switch {
		case e.kind == slowSync:
		case e.at-e.took.Microseconds() > s.at || down != nil && down.at < e.at:
			return nil
		case e.kind == signaled:
			return &diagnosis{[]Cause{Stopped}, say("was on a store that was told to stop"), []*event{e}, e.at}
		case e.kind == crashed:
			return &diagnosis{[]Cause{Killed}, say("was on a store that had crashed"), []*event{e}, e.at}
		case e.kind == started:
			return &diagnosis{[]Cause{Killed, Stopped}, say("was on a store whose process had ended, and no line shows an orderly stop"), []*event{e}, 0}
		}
	}
	return nil
}

func storeStalled(s *situation) *diagnosis {
	if s.from.store == nil {
		return nil
	}
	at := s.at
	if down := s.first(higherTerm, steppedDown); down != nil {
		at = min(at, down.at)
	}
	for _, e := range s.since(s.from.store.events, at-s.timeout) {
		if e.kind == slowSync && e.took.Microseconds() > s.timeout/2 && e.at-e.took.Microseconds() <= at {
			return &diagnosis{[]Cause{Disk, Frozen}, say("was on a store that had stalled for {duration}: its disk was slow, or it had no CPU", rounded(e.took)), []*event{e}, 0}
		}
	}
	return nil
}

func storeFellSilent(s *situation) *diagnosis {
	if s.noticed == nil || !s.sawTimeout() || s.first(higherTerm, granted, refused, ignored) != nil {
		return nil
	}
	causes := []Cause{Killed, Network, Frozen}
	if t := s.lostStore(); t != nil {
		return &diagnosis{causes, say("was on a store that had gone down or was cut off"), []*event{t.earliest}, 0}
	}
	if s.from.store != nil && s.from.last < s.noticed.at-s.timeout/2 {
		return &diagnosis{append(causes, Unknown), say("was on a store whose log had ended: it had gone down, or lines are missing"), nil, 0}
	}
	return nil
}

// lostStore returns the lines about the one store that the others could not reach before a change, or nil.
func (s *situation) lostStore() *tally {
	var lost *tally
	for _, m := range s.sorted() {
		if m.store == nil || m == s.from || s.next == nil {
			continue
		}
		for _, t := range m.store.lostStores {
			if t.first > s.at || t.last < s.at-3*s.timeout {
				continue
			}
			if lost != nil && lost.subject != t.subject {
				return nil
			}
			lost = t
		}
	}
	if lost != nil && s.from != nil && s.from.store != nil && s.from.store.name != "store "+lost.subject && s.from.last > s.at {
		return nil
	}
	return lost
}

func heardNoPeer(s *situation) *diagnosis {
	if e := s.first(steppedDown); e != nil {
		return &diagnosis{[]Cause{Network, QuorumLost}, say("was running but heard no majority: the other stores were cut off, down or too slow"), []*event{e}, 0}
	}
	return nil
}
