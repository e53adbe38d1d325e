package sim

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/random"
	"raftplay/core/region"
	"raftplay/core/store"
)

// recoveryElectionTimeouts is how many of the longest election timeouts a cluster may take to recover. Elections may fail,
// logs have to catch up, and snapshots have to arrive before every region responds.
const recoveryElectionTimeouts = 40

// Recovery checks whether a cluster can serve again after faults, like the liveness mode of TigerBeetle's simulator: it
// heals a quorum of stores, and then every region must accept a write within a time limit.
type Recovery struct {
	w               *World
	seed            uint64
	began, deadline int64
	healed          []uint64 // empty if the cluster is checked as it is
	regions         []*metapb.Region
	nextRefresh     int64
	probes          map[uint64]*probe
	campaigns       map[candidate]*campaign
}

// candidate is a store's peer of a region.
type candidate struct{ regionID, storeID uint64 }

// campaign counts the elections that a candidate has started since the recovery began, as far as observed.
type campaign struct {
	term      uint64
	elections int
	lastAt    int64 // when it started the last one
}

// StartRecovery starts the check. Unless asItIs is set, it heals a quorum of stores; all other faults remain. The quorum is
// random, or with seed 0 one that needs few repairs. If a change of members then takes effect and more stores are needed, they
// are healed as well, and the time limit starts again. The check changes the world: use a copy to leave the original alone.
func (w *World) StartRecovery(seed uint64, asItIs bool) (*Recovery, error) {
	r := &Recovery{w: w, seed: seed, began: w.now, probes: map[uint64]*probe{}, campaigns: map[candidate]*campaign{}}
	r.refresh()
	r.setDeadline()
	if asItIs {
		return r, nil
	}
	return r, r.heal()
}

// CrashUnhealed crashes all stores that were not healed, and checks every region once more. The healed stores must be able
// to serve without the others' interference.
func (r *Recovery) CrashUnhealed() error {
	for _, m := range r.w.machines {
		if m.store == nil || slices.Contains(r.healed, m.id) {
			continue
		}
		if _, err := r.w.Act(NewAction(&sessionpb.CrashStore{StoreId: m.id})); err != nil {
			return err
		}
	}
	clear(r.probes)
	r.refresh()
	r.setDeadline()
	return r.heal()
}

func (r *Recovery) setDeadline() { r.deadline = r.w.now + r.w.recoveryMicros() }

func (w *World) recoveryMicros() int64 {
	options := w.config.Raft
	return recoveryElectionTimeouts * 2 * int64(options.ElectionTicksMin) * options.BaseTickMicros
}

// refresh updates the list of regions and counts elections.
func (r *Recovery) refresh() {
	r.regions = r.w.newestRegions()
	r.nextRefresh = r.w.now + r.w.config.Raft.BaseTickMicros
	for _, m := range r.w.machines {
		if m.store == nil {
			continue
		}
		for _, id := range m.store.RegionIDs() {
			key := candidate{id, m.id}
			view, _ := m.store.PeerStatus(id)
			switch seen := r.campaigns[key]; {
			case seen == nil:
				r.campaigns[key] = &campaign{term: view.Term}
			case view.Term > seen.term && view.Vote == view.PeerID:
				seen.term, seen.lastAt = view.Term, r.w.now
				seen.elections++
			}
		}
	}
}

// heal heals a quorum of every region, unless the healed stores already are one.
func (r *Recovery) heal() error {
	if len(r.healed) > 0 && r.w.canServeWith(r.regions, r.healed) {
		return nil
	}
	r.healed = r.w.drawQuorum(r.seed, r.regions, r.healed)
	r.setDeadline()
	_, err := r.w.Act(NewAction(&sessionpb.Heal{StoreIds: r.healed}))
	return err
}

// Next does one step. It returns false when every region has accepted a write or the time is up.
func (r *Recovery) Next() (more bool, err error) {
	served := r.allServe()
	if served || r.w.now >= r.nextRefresh {
		if r.refresh(); len(r.healed) > 0 {
			if err := r.heal(); err != nil {
				return false, err
			}
		}
		served = r.allServe()
	}
	due, ok := r.w.NextDue()
	return !served && ok && due <= r.deadline && r.w.Step(), nil
}

// Progress returns how much of the time limit has passed, in microseconds.
func (r *Recovery) Progress() (done, total uint64) {
	return uint64(r.w.now - r.began), uint64(r.deadline - r.began)
}

// probe is a write to a region that is retried until it succeeds.
type probe struct {
	operation   *operation
	retryAt     int64
	servedAfter int64 // from the start of the recovery until the write succeeded, or 0
}

// allServe continues the probes, and reports whether every region has accepted its write.
func (r *Recovery) allServe() bool {
	all := true
	for _, region := range r.regions {
		p := r.probes[region.GetId()]
		if p == nil {
			p = &probe{}
			r.probes[region.GetId()] = p
		}
		if p.servedAfter == 0 {
			r.tryWrite(region, p)
		}
		all = all && p.servedAfter > 0
	}
	return all
}

func (r *Recovery) tryWrite(region *metapb.Region, p *probe) {
	if op := p.operation; op != nil {
		if !op.ended {
			return
		}
		if op.response.GetHeader().GetError() == nil {
			p.servedAfter = max(op.endedAt-r.began, 1)
			return
		}
		p.operation, p.retryAt = nil, r.w.now+r.w.config.Raft.BaseTickMicros
	}
	if r.w.now < p.retryAt {
		return
	}
	key := r.w.probeKey(region)
	if len(key) == 0 {
		p.servedAfter = 1 // The region ends at the very first key, so there is nothing to serve.
		return
	}
	id, err := r.w.Act(NewAction(&sessionpb.Propose{Request: NewCommand(Put(key, nil))}))
	p.retryAt = r.w.now + r.w.config.Raft.BaseTickMicros
	if err == nil {
		p.operation = r.w.clients.find(id)
	}
}

// probeKey returns a key that no workload writes, or else the first one of the region.
func (w *World) probeKey(r *metapb.Region) []byte {
	start := r.GetStartKey()
	next := region.KeyAfter(start)
	if len(next) > w.limits().KeyBytesMax || !region.Contains(r, next) {
		return start
	}
	return next
}

// Result returns the outcome after Next has returned false.
func (r *Recovery) Result() *sessionpb.RecoveryResult {
	result := &sessionpb.RecoveryResult{Recovers: true, StoreIds: r.healed}
	var last int64
	for _, region := range r.w.newestRegions() {
		p := r.probes[region.GetId()]
		recovery := &sessionpb.RegionRecovery{RegionId: region.GetId(), LeaderStore: r.w.LeaderOf(region.GetId())}
		if recovery.Serves = p != nil && p.servedAfter > 0; recovery.Serves {
			recovery.AfterMicros = p.servedAfter
			last = max(last, p.servedAfter)
		} else {
			recovery.Reason = r.unservedReason(region)
			if result.Recovers {
				result.Message = fmt.Sprintf("region %d: %s", region.GetId(), recovery.Reason)
			}
			result.Recovers = false
		}
		result.Regions = append(result.Regions, recovery)
	}
	switch {
	case len(result.Regions) == 0:
		result.Recovers, result.Message = false, "no store has data of any region"
	case result.Recovers:
		result.Message = "every region serves after " + millis(last)
	default:
		result.Message += " (waited " + millis(r.deadline-r.began) + ")"
	}
	return result
}

// newestRegions returns all regions at the newest epoch that any store knows, running or not, ordered by key.
func (w *World) newestRegions() []*metapb.Region {
	var all []*metapb.Region
	for _, m := range w.machines {
		s, err := m.openReadOnly()
		if err != nil {
			continue
		}
		for _, id := range s.RegionIDs() {
			if view, ok := s.PeerStatus(id); !ok || view.Uninitialized {
				continue
			}
			i := slices.IndexFunc(all, func(r *metapb.Region) bool { return r.GetId() == id })
			switch {
			case i < 0:
				all = append(all, s.Region(id))
			case region.CompareEpochs(all[i], s.Region(id)) < 0:
				all[i] = s.Region(id)
			}
		}
	}
	slices.SortFunc(all, func(a, b *metapb.Region) int {
		return cmp.Or(bytes.Compare(a.GetStartKey(), b.GetStartKey()), cmp.Compare(a.GetId(), b.GetId()))
	})
	return all
}

// canServeWith reports whether some stores suffice for regions to serve. They must be a quorum of each region, and also of
// the region as each of these stores that could become its leader knows it: a store that has not applied a change of members
// needs votes from the old members, unless one of the others can tell it. And at least one of them must have the region's data,
// or have yet to apply the split that creates the region.
func (w *World) canServeWith(regions []*metapb.Region, stores []uint64) bool {
	in := func(id uint64) bool { return slices.Contains(stores, id) }
	for _, r := range regions {
		// Once all stores are healed, the region must serve, whatever they know.
		votes := func(id uint64) bool { return in(id) && (len(stores) == len(w.machines) || !w.hasLeft(id, r)) }
		if !region.HasQuorum(r, votes) {
			return false
		}
		hasData := false
		for _, id := range stores {
			s, err := w.machines[id-1].openReadOnly()
			if err != nil {
				continue
			}
			hasData = hasData || s.RegionForKey(r.GetStartKey()) != nil
			own := s.Region(r.GetId())
			if own == nil || !w.canElect(s, own, r) {
				continue
			}
			if !region.HasQuorum(own, in) && !w.canBeTold(s, r, stores) {
				return false
			}
		}
		if !hasData {
			return false
		}
	}
	return true
}

// hasLeft reports whether a store was removed after the newest epoch that any member has. The leader has told it, and has then lost
// that epoch in a crash.
func (w *World) hasLeft(storeID uint64, newest *metapb.Region) bool {
	s, err := w.machines[storeID-1].openReadOnly()
	return err == nil && s.RemovedAt(newest.GetId()) > newest.GetRegionEpoch().GetConfVer()
}

// canBeTold reports whether a store's log has a region's newest members, and a member that it knows among some stores has applied them.
func (w *World) canBeTold(s *store.Store, newest *metapb.Region, stores []uint64) bool {
	regionID := newest.GetId()
	lastIndex, lastTerm := s.LogEnd(regionID)
	return slices.ContainsFunc(stores, func(id uint64) bool {
		other, err := w.machines[id-1].openReadOnly()
		if err != nil || region.CompareEpochs(other.Region(regionID), newest) != 0 {
			return false
		}
		status, _ := other.PeerStatus(regionID)
		_, othersTerm := other.LogEnd(regionID)
		isKnown := region.Peer(s.Region(regionID), status.PeerID) != nil
		return isKnown && !status.Uninitialized && othersTerm == lastTerm && status.Applied <= lastIndex
	})
}

// canElect reports whether a store's peer may start an election, and is still a member at the newest epoch.
func (w *World) canElect(s *store.Store, own, newest *metapb.Region) bool {
	view, _ := s.PeerStatus(own.GetId())
	isPeer := func(p *metapb.Peer) bool { return p.GetId() == view.PeerID }
	i := slices.IndexFunc(own.GetPeers(), isPeer)
	return !view.Uninitialized && i >= 0 && own.GetPeers()[i].GetRole() != metapb.PeerRole_PEER_ROLE_LEARNER &&
		slices.ContainsFunc(newest.GetPeers(), isPeer)
}

// drawQuorum returns a minimal set of stores that includes the given ones and can serve all regions. It is random, or with
// seed 0 one that needs few repairs.
func (w *World) drawQuorum(seed uint64, regions []*metapb.Region, given []uint64) []uint64 {
	chosen := make([]uint64, len(w.machines))
	for i := range chosen {
		chosen[i] = uint64(i) + 1
	}
	order := slices.Clone(chosen)
	if seed == 0 {
		// Stores without faults are removed last.
		order = order[:0]
		for _, healthy := range []bool{false, true} {
			for _, m := range w.machines {
				if healthy == (len(m.healingActions()) == 0) {
					order = append(order, m.id)
				}
			}
		}
	} else {
		draw := random.New(seed, "quorum")
		for i := len(order) - 1; i > 0; i-- {
			j := draw.Below(uint64(i) + 1)
			order[i], order[j] = order[j], order[i]
		}
		if IsShortRun(w.config) {
			order = w.downStoresFirst(order)
		}
	}
	for _, id := range order {
		rest := slices.DeleteFunc(slices.Clone(chosen), func(other uint64) bool { return other == id })
		if len(rest) > 0 && !slices.Contains(given, id) && w.canServeWith(regions, rest) {
			chosen = rest
		}
	}
	return chosen
}

// downStoresFirst lets the quorum do without the stores that are down. It is for the swarm's short runs, which end when the others seem
// stuck. A store that returns may know what they lack, and hide that.
func (w *World) downStoresFirst(order []uint64) []uint64 {
	var down, up []uint64
	for _, id := range order {
		if w.Store(id) == nil {
			down = append(down, id)
		} else {
			up = append(up, id)
		}
	}
	return append(down, up...)
}

// unservedReason describes why a region does not serve.
func (r *Recovery) unservedReason(unserved *metapb.Region) string {
	w := r.w
	for i, voters := range region.Voters(unserved) {
		majority := len(voters)/2 + 1
		of := fmt.Sprintf("of %s voters", numberWord(len(voters)))
		if unserved.GetJoint() {
			of = fmt.Sprintf("of the %s %s voters", numberWord(len(voters)), [...]string{"new", "old"}[i])
		}
		for _, problem := range []struct {
			description string
			affects     func(m *machine) bool
		}{
			{"down", func(m *machine) bool { return m.store == nil }},
			{"down or paused", func(m *machine) bool { return m.store == nil || m.paused }},
			{"down, paused, or without the region's data", func(m *machine) bool {
				return m.store == nil || m.paused || m.initializedRegion(unserved.GetId()) == nil
			}},
		} {
			var affected []string
			for _, id := range voters {
				if problem.affects(w.machines[id-1]) {
					affected = append(affected, fmt.Sprintf("S%d", id))
				}
			}
			if n := len(affected); len(voters)-n < majority {
				isOrAre := "are"
				if n == 1 {
					isOrAre = "is"
				}
				return fmt.Sprintf("%s %s %s %s (%s)", numberWord(n), of, isOrAre, problem.description, strings.Join(affected, ", "))
			}
		}
		if !slices.ContainsFunc(voters, func(id uint64) bool {
			reachable := slices.DeleteFunc(slices.Clone(voters), func(other uint64) bool { return !w.canReach(id, other) })
			return len(reachable) >= majority
		}) {
			return fmt.Sprintf("no store can exchange messages with %s %s: links are cut", numberWord(majority), of)
		}
	}
	leader := w.LeaderOf(unserved.GetId())
	switch by := r.DisturbedBy(unserved.GetId()); {
	case by == 0 && leader == 0:
		return "no leader was elected"
	case by == 0:
		return fmt.Sprintf("S%d is the leader but commits nothing", leader)
	case by == leader:
		return fmt.Sprintf("S%d, which was not healed, is the leader: its heartbeats arrive, but it commits nothing", by)
	case leader != 0:
		return fmt.Sprintf("no leader lasts: S%d, which was not healed, keeps campaigning, and without PreVote this deposes the leaders of the others", by)
	default:
		return fmt.Sprintf("no leader was elected: S%d, which was not healed, keeps campaigning, and without PreVote this interrupts the elections of the others", by)
	}
}

// DisturbedBy returns a store that was not healed and can keep a region from serving in a way that Raft permits, or 0.
//
// The store may be the region's leader, if its heartbeats arrive but its entries do not; or if, without CheckQuorum, it does
// not notice missing responses; or if the healed stores cannot win an election because its followers have longer logs. Or it
// keeps starting elections that a healed store may receive: without PreVote, each new term interrupts the others' elections,
// and stores that have not heard of the new term request votes for an old one. Healed stores may lead briefly in between, so
// the campaigning store is blamed unless the current leader has lasted for half the time limit.
func (r *Recovery) DisturbedBy(regionID uint64) (storeID uint64) {
	w := r.w
	if len(r.healed) == 0 {
		return 0
	}
	if leader := w.LeaderOf(regionID); leader != 0 {
		if !slices.Contains(r.healed, leader) {
			return leader
		}
		if won := r.campaigns[candidate{regionID, leader}]; won == nil || won.lastAt <= r.deadline-w.recoveryMicros()/2 {
			return 0
		}
	}
	if w.config.Raft.PreVote {
		return 0
	}
	elections := 0
	for _, m := range w.machines {
		seen := r.campaigns[candidate{regionID, m.id}]
		if seen == nil || seen.elections <= elections || m.store == nil || slices.Contains(r.healed, m.id) {
			continue
		}
		if slices.ContainsFunc(r.healed, func(id uint64) bool { return !w.blocked(m.id, id) }) {
			elections, storeID = seen.elections, m.id
		}
	}
	return storeID
}

// WaitsForSplit reports whether a healed member cannot get a region, because it has missed the split, and the old region's leader was not
// healed. That leader may serve with other followers, so nobody replaces it.
func (r *Recovery) WaitsForSplit(regionID uint64) bool {
	wanted := r.w.newestRegion(func(known *metapb.Region) bool { return known.GetId() == regionID })
	return slices.ContainsFunc(r.healed, func(id uint64) bool {
		s := r.w.Store(id)
		if s == nil || region.PeerOn(wanted, id) == nil {
			return false
		}
		old := s.RegionForKey(wanted.GetStartKey()).GetId()
		leader := r.w.LeaderOf(old)
		return old != regionID && leader != 0 && !slices.Contains(r.healed, leader)
	})
}

// canReach reports whether two running stores can exchange messages.
func (w *World) canReach(a, b uint64) bool {
	up := func(id uint64) bool { m := w.machines[id-1]; return m.store != nil && !m.paused }
	return up(a) && up(b) && (a == b || !w.blocked(a, b) && !w.blocked(b, a))
}

// blocked reports whether a link delivers nothing.
func (w *World) blocked(from, to uint64) bool {
	l := w.network.link(from, to)
	return l.cut || l.clogged
}

func numberWord(n int) string {
	words := [...]string{"none", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine"}
	if n < len(words) {
		return words[n]
	}
	return fmt.Sprint(n)
}

// heal ends all faults of some stores and of the links between them, or, if ids is empty, of all. It consists of the same
// actions that a user could take one by one.
func (w *World) heal(ids []uint64) error {
	if err := validateStores(ids, w.Stores()); err != nil {
		return err
	}
	w.healNetwork(ids)
	for _, m := range w.machines {
		if len(ids) > 0 && !slices.Contains(ids, m.id) {
			continue
		}
		m.pending.crashMoment, m.pending.crashDurability = sessionpb.CrashMoment_CRASH_MOMENT_UNSPECIFIED, sessionpb.CrashDurability_CRASH_DURABILITY_UNSPECIFIED
		m.emitPendingFaults()
		for _, a := range m.healingActions() {
			if _, err := w.apply(a); err != nil {
				return fmt.Errorf("healing stopped: %w", err)
			}
		}
	}
	return nil
}

// healingActions returns the actions that end a store's faults.
func (m *machine) healingActions() (actions []*sessionpb.Action) {
	add := func(a *sessionpb.Action) { actions = append(actions, a) }
	if m.pending.disk != sessionpb.DiskFault_DISK_FAULT_UNSPECIFIED {
		add(NewAction(&sessionpb.FailDisk{StoreId: m.id}))
	}
	if slices.ContainsFunc(m.w.config.Disks, func(own *sessionpb.StoreDisk) bool { return own.GetStoreId() == m.id }) {
		add(NewAction(&sessionpb.SetDisk{StoreId: m.id}))
	}
	if m.clock.ratePPM != clockRateNormalPPM || m.clock.tickJitterMicros != 0 {
		add(NewAction(&sessionpb.SetClock{StoreId: m.id, Clock: &sessionpb.Clock{}}))
	}
	switch {
	case m.store == nil:
		add(NewAction(&sessionpb.RestartStore{StoreId: m.id}))
	case m.paused:
		add(NewAction(&sessionpb.ResumeStore{StoreId: m.id}))
	}
	return actions
}

// healNetwork restores the links between some stores, or all links: only latency and jitter remain of their settings,
// filters no longer apply, and held messages are released.
func (w *World) healNetwork(ids []uint64) {
	all := len(ids) == 0
	healed := func(from, to uint64) bool { return all || slices.Contains(ids, from) && slices.Contains(ids, to) }
	w.configure(func(next *sessionpb.Config) {
		n := next.Network
		faultless := &sessionpb.Network{LatencyMicros: n.LatencyMicros, JitterMicros: n.JitterMicros}
		if all {
			next.Network, next.Links, next.Filters = faultless, nil, nil
			return
		}
		if n.LossPpm|n.SlowPpm|n.DuplicatePpm|n.ReorderPpm == 0 && n.BytesPerSecond == 0 {
			faultless = nil // the links need no settings of their own
		}
		var replaced []*sessionpb.Link
		w.eachLink(func(from, to uint64) {
			if healed(from, to) {
				replaced = append(replaced, &sessionpb.Link{FromStore: from, ToStore: to, Network: faultless})
			}
		})
		next.Links = mergeLinks(next.Links, replaced)
		next.Filters = w.filtersOutside(next.Filters, healed)
	})
	onHealedLink := func(f *inFlightMessage) bool { return healed(f.message.FromStore, f.message.ToStore) }
	w.releaseHeld(sessionpb.HoldReason_HOLD_REASON_FILTER, onHealedLink)
	w.releaseHeld(sessionpb.HoldReason_HOLD_REASON_USER, onHealedLink)
}

// filtersOutside returns filters that have the same effect on the links that are not healed, and none on those that are. A
// filter that matches both is replaced by one for each remaining link.
func (w *World) filtersOutside(filters []*sessionpb.Filter, healed func(from, to uint64) bool) []*sessionpb.Filter {
	var outside []*sessionpb.Filter
	for _, f := range filters {
		var perLink []*sessionpb.Filter
		matchesHealed := false
		w.eachLink(func(from, to uint64) {
			if f.FromStore != 0 && f.FromStore != from || f.ToStore != 0 && f.ToStore != to {
				return
			}
			if healed(from, to) {
				matchesHealed = true
				return
			}
			perLink = append(perLink, &sessionpb.Filter{
				FromStore: from, ToStore: to, Type: f.Type, RegionId: f.RegionId, Action: f.Action, DelayMicros: f.DelayMicros})
		})
		if !matchesHealed {
			perLink = []*sessionpb.Filter{f}
		}
		outside = append(outside, perLink...)
	}
	return outside
}
