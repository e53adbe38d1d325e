package history

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"raftplay/core/event"
	journalpb "raftplay/core/pb/journalpb/v1"
	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/region"
	"raftplay/internal/recording"
	"raftplay/server/internal/live/journal"
)

const (
	// A replay shows its first state for leadMicros, and goes on for tailMicros after the incident, in which the followers learn of it.
	leadMicros = second / 5
	tailMicros = second / 2
	// replayedItemsMax bounds a replay.
	replayedItemsMax = 2_000
)

// Stage is what a replay needs to know beyond the journals.
type Stage struct {
	Config *sessionpb.Config
	// Names has those that stores have in their cluster.
	Names map[uint64]string
}

// replayer turns the records of one region into events. It keeps the state that they lead to.
type replayer struct {
	s        *History
	stage    Stage
	regionID uint64
	span
	// peerIDs has the members of the region during the replay, by store.
	peerIDs map[uint64]uint64
	state   event.Cluster
	steps   []step
	built   *recording.Builder
	// missing has the stores that ran without their journal having the time.
	missing map[uint64]bool
	// cuts counts the losses of each link.
	cuts map[[2]uint64]int
	// messageIDs has the id of each ballot in flight, and requests the last one that a store has received from another.
	messageIDs map[*item]uint64
	requests   map[[2]uint64]*item
	// sentAt has the time of each message, whose id is its index plus one.
	sentAt []int64
}

// step adds the events of one instant.
type step struct {
	at int64
	do func(at int64)
}

// Replay returns an entry as it was in a region, or nil if the history lacks either.
func (s *History) Replay(entryID, regionID uint64, stage Stage) *journalpb.Replay {
	in := s.byID[entryID]
	if in == nil {
		return nil
	}
	r := &replayer{
		s: s, stage: stage, regionID: regionID, span: span{min(in.from, in.replayFrom), in.to + tailMicros},
		peerIDs: map[uint64]uint64{}, missing: map[uint64]bool{}, cuts: map[[2]uint64]int{},
		messageIDs: map[*item]uint64{}, requests: map[[2]uint64]*item{},
	}
	first := s.regionAt(regionID, r.from)
	if first == nil {
		return nil
	}
	items, notes := r.selectItems(in)
	r.begin(first, items)
	r.planFaults()
	for _, it := range items {
		r.plan(it)
	}
	slices.SortStableFunc(r.steps, func(a, b step) int { return cmp.Compare(a.at, b.at) })
	for _, next := range r.steps {
		next.do(next.at)
	}

	for _, id := range slices.Sorted(maps.Keys(r.missing)) {
		notes = append(notes, say(fmt.Sprintf("The journal of S%d is missing for this time, so only what the others know of it is shown", id)))
	}
	sentences, _ := s.sentences(in, regionID)
	return &journalpb.Replay{
		Key: &journalpb.ReplayKey{EntryId: entryID, RegionId: regionID}, WallMicros: r.from - leadMicros, Segment: r.built.Segment,
		Sentences: ToProto(sentences), Notes: ToProto(notes),
	}
}

// selectItems returns the records to replay, and what it leaves out. It ends the replay before the next transfer.
func (r *replayer) selectItems(in *incident) (items []*item, notes []Sentence) {
	all := r.s.ofRegions[r.regionID]
	all = all[firstFrom(all, r.from):firstFrom(all, r.to+1)]
	if next := slices.IndexFunc(all, func(it *item) bool { return it.at > in.to && it.is(journalpb.RecordKind_RECORD_KIND_TRANSFER) }); next >= 0 {
		r.to, all = all[next].at, all[:next]
	}
	byStart := map[*start][]*journalpb.Record{}
	for _, it := range all {
		byStart[it.start] = append(byStart[it.start], it.Record)
	}
	type recordID struct {
		start  *start
		number uint64
	}
	isKept, isFolded := map[recordID]bool{}, false
	for part, records := range byStart {
		for _, record := range journal.Fold(records, func(record *journalpb.Record) bool { return journal.ClassOf(record) == journal.OfVotes }) {
			isKept[recordID{part, record.GetNumber()}] = true
			isFolded = isFolded || record.GetFolded() > 0
		}
	}
	for _, it := range all {
		// An arrival is shown if its sending is.
		decides := it
		if it.is(journalpb.RecordKind_RECORD_KIND_RECEIVED) && it.cause != nil && it.cause.at >= r.from {
			decides = it.cause
		}
		if isKept[recordID{decides.start, decides.GetNumber()}] {
			items = append(items, it)
		}
	}
	if isFolded {
		notes = append(notes, say("Of campaigns that repeat, only the first and the last ones are shown"))
	}
	if len(items) > replayedItemsMax {
		r.to, items = items[replayedItemsMax].at, items[:replayedItemsMax]
		notes = append(notes, sayAt(r.to, fmt.Sprintf("The replay ends at %s, because it would be too long", timeValue(r.to))))
	}
	return items, notes
}

// begin makes the keyframe.
func (r *replayer) begin(first *metapb.Region, items []*item) {
	regions := []*metapb.Region{first}
	for _, it := range items {
		regions = append(regions, it.GetRegion())
	}
	own := r.ownRegions(first, items)
	for _, id := range slices.Sorted(maps.Keys(own)) {
		regions = append(regions, own[id])
	}
	for _, of := range regions {
		for _, peer := range of.GetPeers() {
			r.peerIDs[peer.GetStoreId()] = cmp.Or(r.peerIDs[peer.GetStoreId()], peer.GetId())
		}
	}
	for _, id := range slices.Sorted(maps.Keys(r.peerIDs)) {
		state := &sessionpb.StoreState{Id: id, Name: r.stage.Names[id], Up: true}
		o := r.s.outageAt(id, r.from-1)
		switch {
		case o != nil && o.kind == paused:
			state.Paused = true
		case o != nil || r.s.hasNotStartedYet(id, r.from):
			state.Up, state.SilentSinceMicros = false, new(int64(0))
		default:
			state.JournalMissing = r.checkJournal(id, r.from-1)
		}
		if known := cmp.Or(own[id], first); region.PeerOn(known, id) != nil {
			state.Peers = append(state.Peers, r.firstPeer(state, r.withPeerIDs(known), items))
		}
		r.state.SetStore(state)
	}
	for _, l := range r.s.cuts {
		if l.from < r.from && l.to >= r.from {
			r.cuts[l.link()]++
		}
	}
	config := cmp.Or(proto.CloneOf(r.stage.Config), &sessionpb.Config{})
	config.Stores, config.Links = uint32(len(r.peerIDs)), r.cutLinks()
	r.built = recording.NewBuilder(&sessionpb.Keyframe{Config: config, Stores: r.state.CopyStores()}, r.from-leadMicros)
}

// ownRegions returns the region as each of its members, and each store that acts in the replay, has last recorded it before. One that was
// away may be behind the others.
func (r *replayer) ownRegions(first *metapb.Region, items []*item) map[uint64]*metapb.Region {
	own := map[uint64]*metapb.Region{}
	all := r.s.ofRegions[r.regionID]
	for _, it := range all[:firstFrom(all, r.from)] {
		if len(it.GetRegion().GetPeers()) > 0 {
			own[it.store] = it.GetRegion()
		} else if it.is(journalpb.RecordKind_RECORD_KIND_PEER_DESTROYED) {
			delete(own, it.store)
		}
	}
	maps.DeleteFunc(own, func(id uint64, _ *metapb.Region) bool {
		return region.PeerOn(first, id) == nil && !slices.ContainsFunc(items, func(it *item) bool { return it.store == id })
	})
	return own
}

// withPeerIDs gives each store one peer for the whole replay, because records name stores, which may have left and joined again.
func (r *replayer) withPeerIDs(recorded *metapb.Region) *metapb.Region {
	shown := proto.CloneOf(recorded)
	for _, peer := range shown.GetPeers() {
		peer.Id = cmp.Or(r.peerIDs[peer.GetStoreId()], peer.GetId())
	}
	return shown
}

// hasNotStartedYet reports whether a store is known not to have had its first start before a time.
func (s *History) hasNotStartedYet(storeID uint64, at int64) bool {
	return slices.ContainsFunc(s.outagesOf[storeID], func(o *outage) bool {
		return o.kind == started && o.anchor.GetIncarnation() == 1 && o.to >= at
	})
}

// checkJournal reports whether that of a running store is missing at a time.
func (r *replayer) checkJournal(storeID uint64, at int64) (isMissing bool) {
	if r.s.coverageOf(storeID).hasVotes(at) {
		return false
	}
	r.missing[storeID] = true
	return true
}

// firstPeer returns a store's peer before the replay. Its role is unspecified if no journal knows it.
func (r *replayer) firstPeer(of *sessionpb.StoreState, first *metapb.Region, items []*item) *sessionpb.PeerState {
	peer := &sessionpb.PeerState{Region: first, PeerId: r.peerIDs[of.GetId()]}
	if !r.s.coverageOf(of.GetId()).hasVotes(r.from-1) && of.GetUp() {
		elections := r.s.elections[r.regionID]
		next, _ := slices.BinarySearchFunc(elections, r.from, func(e *election, at int64) int { return cmp.Compare(e.first.at, at) })
		if next > 0 && elections[next-1].store == of.GetId() && r.s.stillLeads(elections[next-1], r.from) {
			peer.Role, peer.Term = sessionpb.Role_ROLE_LEADER, elections[next-1].term
			peer.Vote, peer.Leader = peer.PeerId, peer.PeerId
		}
		return peer
	}
	isOwnRole := func(it *item) bool { return it.store == of.GetId() && it.GetRole() != nil }
	all := r.s.ofRegions[r.regionID]
	for _, it := range slices.Backward(all[:firstFrom(all, r.from)]) {
		if !isOwnRole(it) {
			continue
		}
		peer.Role, peer.Term, peer.Vote = sessionpb.Role_ROLE_FOLLOWER, it.GetTerm(), r.peerIDs[it.GetRole().GetVoteStore()]
		if !r.s.hasRestarted(of.GetId(), span{it.at, r.from - 1}) {
			peer.Role, peer.Leader = it.GetRole().GetRole(), r.peerIDs[it.GetRole().GetLeaderStore()]
		}
		return peer
	}
	if i := slices.IndexFunc(items, isOwnRole); i >= 0 && !items[i].GetRole().GetIsFound() {
		peer.Role, peer.Term = items[i].GetRole().GetRoleBefore(), items[i].GetRole().GetTermBefore()
	} else if of.GetUp() {
		// Its journal has no role up to this time: it may have had no peer yet, or its records have made room.
		of.JournalMissing, r.missing[of.GetId()] = true, true
	}
	return peer
}

// hasRestarted reports whether a store's process is known to have ended during a time.
func (s *History) hasRestarted(storeID uint64, during span) bool {
	return slices.ContainsFunc(s.outagesOf[storeID], func(o *outage) bool { return o.isRestart() && during.has(o.downAt) })
}

// stillLeads reports whether nothing is known to have ended a leadership before a time, which is before the next election.
func (s *History) stillLeads(e *election, at int64) bool {
	hasEnded := func(o *outage) bool { return e.first.at <= o.downAt && o.downAt < at }
	return (e.endedAt == 0 || e.endedAt >= at) && !slices.ContainsFunc(s.outagesOf[e.store], hasEnded)
}

func (r *replayer) at(at int64, do func(at int64)) { r.steps = append(r.steps, step{at, do}) }

func (r *replayer) emit(at int64, storeID uint64, description string, body proto.Message) {
	e := recording.Event(storeID, description, body)
	r.built.AdvanceTo(at)
	r.built.Add(e)
	r.state.Apply(e)
}

// planFaults plans the outages of the members, and the cuts between them.
func (r *replayer) planFaults() {
	for _, id := range slices.Sorted(maps.Keys(r.peerIDs)) {
		for _, o := range r.s.outagesOf[id] {
			if r.has(o.downAt) && o.kind != started {
				r.at(o.downAt, func(at int64) { r.stop(at, o) })
			}
			if r.has(o.to) {
				r.at(o.to, func(at int64) { r.resume(at, id) })
			}
		}
	}
	for _, l := range r.s.cuts {
		if r.peerIDs[l.observer] == 0 || r.peerIDs[l.other] == 0 {
			continue
		}
		if r.has(l.from) {
			r.at(l.from, func(at int64) { r.changeCut(at, l, 1) })
		}
		if r.has(l.to) && l.hasEnded {
			r.at(l.to, func(at int64) { r.changeCut(at, l, -1) })
		}
	}
}

func (r *replayer) stop(at int64, o *outage) {
	state := event.CopyStore(r.state.Store(o.store))
	var text string
	switch o.kind {
	case paused:
		r.emit(at, o.store, fmt.Sprintf("S%d stops running, as if it were suspended", o.store), &sessionpb.StorePaused{})
		return
	case stopped:
		text = fmt.Sprintf("S%d is stopped", o.store)
	case failed:
		text = fmt.Sprintf("S%d stops because of an error: %s", o.store, o.anchor.GetText())
	default:
		text = fmt.Sprintf("S%d stops answering", o.store)
	}
	state.Up, state.SilentSinceMicros = false, &at
	r.emit(at, o.store, text, &sessionpb.StoreStopped{Store: state})
}

// resume shows that a store works again, unless it does.
func (r *replayer) resume(at int64, storeID uint64) {
	before := r.state.Store(storeID)
	if before.GetUp() {
		if o := r.s.outageAt(storeID, at-1); o != nil && o.kind == paused {
			r.emit(at, storeID, fmt.Sprintf("S%d runs again", storeID), &sessionpb.StoreResumed{})
		}
		return
	}
	state := &sessionpb.StoreState{Id: storeID, Name: before.GetName(), Up: true, JournalMissing: r.checkJournal(storeID, at+1)}
	text := fmt.Sprintf("S%d starts", storeID)
	isStart := r.s.coverageOf(storeID).covers(at + 1)
	if !isStart {
		text = fmt.Sprintf("S%d answers again", storeID)
	}
	for _, peer := range before.GetPeers() {
		now := &sessionpb.PeerState{Region: peer.GetRegion(), PeerId: peer.GetPeerId()}
		if isStart {
			now.Role, now.Term, now.Vote = sessionpb.Role_ROLE_FOLLOWER, peer.GetTerm(), peer.GetVote()
		}
		state.Peers = append(state.Peers, now)
	}
	r.emit(at, storeID, text, &sessionpb.StoreStarted{Store: state})
}

// link returns the direction in which messages did not get through.
func (l *loss) link() [2]uint64 {
	if l.isOfLink() {
		return [2]uint64{l.observer, l.other}
	}
	return [2]uint64{l.other, l.observer}
}

func (r *replayer) changeCut(at int64, l *loss, change int) {
	link := l.link()
	r.cuts[link] += change
	text := fmt.Sprintf("Nothing from S%d reaches S%d any more", link[0], link[1])
	switch {
	case r.cuts[link] == 0:
		text = fmt.Sprintf("S%d reaches S%d again", link[0], link[1])
	case change < 0 || r.cuts[link] > 1:
		return
	}
	settings := &sessionpb.SettingsChanged{Network: &sessionpb.Network{}, Disk: &sessionpb.Disk{}, Links: r.cutLinks()}
	r.emit(at, 0, text, settings)
}

func (r *replayer) cutLinks() (links []*sessionpb.Link) {
	for _, link := range slices.SortedFunc(maps.Keys(r.cuts), func(a, b [2]uint64) int { return slices.Compare(a[:], b[:]) }) {
		if r.cuts[link] > 0 && r.peerIDs[link[0]] != 0 && r.peerIDs[link[1]] != 0 {
			links = append(links, &sessionpb.Link{FromStore: link[0], ToStore: link[1], Cut: true})
		}
	}
	return links
}
