package condition

import (
	"bytes"
	"math/bits"

	"google.golang.org/protobuf/proto"

	"raftplay/core/event"
	errorpb "raftplay/core/pb/errorpb/v1"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

const (
	// firstRegion is the region that conditions are about, unless they speak of regions or replicas.
	firstRegion = 1
	storesMax   = 9
	typesMax    = 32
)

// Values of a store, and totals of the cluster. phrase.compare has one rule for each group.
const (
	// 1 if true.
	leading = 1 + iota
	campaigning
	up
	down
	paused
	// Stores.
	leader
	vote
	// Choices.
	role
	membership
	// Indexes.
	synced
	committed
	applied
	lastEntry
	// The terms of a store, and of its vote.
	term
	voteTerm
	// The last event of a kind.
	crashed
	crashedBeforeSync
	lostLeadership
	steppedDown
	restoredSnapshot
	compacted
	replacedEntry
	values

	// Totals.
	terms = iota
	termsWithLeader
	leaderCrashes
	messagesLost
	snapshotsBegun
	violations
	refusals // of the store with the longest log
	timeouts
	successes // of commands, puts, gets and deletes
	puts
	gets
	deletes
	linksCut
	totalsEnd
)

// State is what conditions are evaluated on: the cluster, and what has happened to it. It begins with an event that starts a run, or
// with a keyframe.
type State struct {
	event.Cluster
	seq    uint64
	micros int64
	// of are the values of each store.
	of     [storesMax + 1][values]uint64
	totals [totalsEnd]int
	// sent has the last event of each type of message, by sender and receiver.
	sent [storesMax + 1][storesMax + 1][typesMax]uint64
	// leaderSince is the first entry that each store has appended as the leader.
	leaderSince [storesMax + 1]uint64
	candidacies []candidacy
	replaced    []replacedLogEntry
	operations  []*operation
	// hasWorkloads is set once a client other than the user has begun an operation.
	hasWorkloads bool
	// answered is the operation that has ended last.
	answered *operation
	// disagreements are pairs of reads.
	disagreements []disagreement
	balance       sessionpb.BalanceStage
}

type candidacy struct {
	term, seq uint64
	won       bool
}

// replacedLogEntry is an entry that was on some disks before a store replaced it.
type replacedLogEntry struct {
	logEntry
	seq   uint64
	disks storeSet
}

type logEntry struct{ index, term uint64 }

// operation is a command of the user.
type operation struct {
	*sessionpb.Operation
	// started and ended are events. ended is 0 while the client waits.
	started, ended uint64
	endedMicros    int64
	ok, outdated   bool
	// key is the first key that it has written or read, and value what it has read; "" if there was nothing.
	isRead     bool
	key, value string
	err        *errorpb.Error
	// regionID and index are where the response says that it was applied or read.
	regionID, index uint64
	// repeated is set if an earlier attempt was applied, possibly long before this one began.
	repeated bool
	// entries are where the command is in logs.
	entries []logEntry
}

// disagreement is the time between two reads that returned different values, and the event that ended the first one.
type disagreement struct {
	micros int64
	seq    uint64
}

// mark is a moment that conditions look back to.
type mark struct {
	seq     uint64
	micros  int64
	totals  [totalsEnd]int
	leaders storeSet
}

// storeSet has a bit for each store.
type storeSet uint16

func (s storeSet) size() int { return bits.OnesCount16(uint16(s)) }

func (s *State) mark() *mark {
	m := &mark{seq: s.seq, micros: s.micros, totals: s.totals, leaders: s.storesWith(leading)}
	m.totals[linksCut] = 0
	return m
}

// storesWith returns the stores for which a value is not 0.
func (s *State) storesWith(value int) (found storeSet) {
	for id := range s.of {
		if s.of[id][value] != 0 {
			found |= 1 << id
		}
	}
	return found
}

// Seq is the sequence number of the last event.
func (s *State) Seq() uint64 { return s.seq }

// Now returns the time in microseconds.
func (s *State) Now() int64 { return s.micros }

// AdvanceTo sets the time, while nothing happens.
func (s *State) AdvanceTo(micros int64) { s.micros = micros }

// NewState returns the state at a keyframe.
func NewState(k *sessionpb.Keyframe) *State {
	s := &State{seq: k.GetSeq(), micros: k.GetTimeMicros(), balance: k.GetBalance().GetStage()}
	s.begin(k.GetStores(), k.GetConfig())
	for _, op := range k.GetOperations() {
		s.startOperation(op)
		if op.GetResponse() != nil {
			s.endOperation(op.GetId(), op.GetResponse(), op.GetEndedMicros())
		}
	}
	for _, of := range s.Stores {
		s.findCommands(peer(of).Entries)
	}
	return s
}

func (s *State) begin(stores []*sessionpb.StoreState, config *sessionpb.Config) {
	s.setLinks(config.GetLinks())
	for _, of := range stores {
		s.SetStore(of)
	}
	for _, of := range s.Stores {
		s.refresh(of)
		p := peer(of)
		for _, e := range p.Entries {
			if s.of[of.Id][leading] != 0 && e.Term == p.Term {
				s.leaderSince[of.Id] = e.Index
				break
			}
		}
	}
}

func (s *State) setLinks(links []*sessionpb.Link) {
	s.Links = links
	s.totals[linksCut] = 0
	for _, l := range links {
		if l.Cut {
			s.totals[linksCut]++
		}
	}
}

var noPeer sessionpb.PeerState

// peer returns a store's peer of the first region. It is empty if there is none.
func peer(s *sessionpb.StoreState) *sessionpb.PeerState {
	if p := event.Peer(s, firstRegion); p != nil {
		return p
	}
	return &noPeer
}

// refresh computes the values of a store that has changed.
func (s *State) refresh(of *sessionpb.StoreState) {
	v, p := &s.of[of.Id], peer(of)
	v[up], v[down], v[paused], v[leading], v[campaigning], v[role] = 1, 0, 0, 0, 0, uint64(p.Role)
	switch {
	case !of.Up:
		v[up], v[down], v[role] = 0, 1, 0
	case p.Role == sessionpb.Role_ROLE_LEADER:
		v[leading] = 1
	case p.Role != sessionpb.Role_ROLE_FOLLOWER:
		v[campaigning] = uint64(p.Role)
	}
	if of.Paused {
		v[paused] = 1
	}
	v[leader], v[vote], v[voteTerm] = 0, 0, 0
	for _, other := range s.Stores {
		id := peer(other).PeerId
		if id != 0 && id == p.Leader && p.Role == sessionpb.Role_ROLE_FOLLOWER {
			v[leader] = other.Id
		}
		if id != 0 && id == p.Vote {
			v[vote], v[voteTerm] = other.Id, p.Term
		}
	}
	v[synced], v[committed], v[applied], v[lastEntry], v[term] = p.SyncedIndex, p.Commit, p.Applied, p.LastIndex, p.Term
	v[steppedDown] = v[lostLeadership] * v[up] * (1 - v[leading])
	s.totals[terms] = max(s.totals[terms], int(p.Term))
}

// Event applies the next event.
func (s *State) Event(e *sessionpb.Event) {
	s.seq, s.micros = e.Seq, e.TimeMicros
	of := s.Store(e.StoreId)
	v := &s.of[e.StoreId%(storesMax+1)]
	switch b := e.Body.(type) {
	case *sessionpb.Event_RunStarted:
		s.begin(b.RunStarted.Stores, b.RunStarted.Config)
	case *sessionpb.Event_SettingsChanged:
		s.setLinks(b.SettingsChanged.Links)
	case *sessionpb.Event_RoleChanged:
		if b.RoleChanged.RegionId == firstRegion {
			s.changeRole(e.StoreId, b.RoleChanged)
		}
	case *sessionpb.Event_StoreCrashed:
		v[crashed] = s.seq
		if len(of.WrittenIds) > 0 {
			v[crashedBeforeSync] = s.seq
		}
		if v[leading] != 0 {
			s.totals[leaderCrashes]++
			v[lostLeadership] = s.seq
		}
	case *sessionpb.Event_StoreStarted:
		if b.StoreStarted.Wiped {
			s.replace(e.StoreId, peer(of), 1, nil)
		}
	case *sessionpb.Event_StorePaused:
		of.Paused = true
	case *sessionpb.Event_StoreResumed:
		of.Paused = false
	case *sessionpb.Event_WriteStarted:
		for _, w := range b.WriteStarted.Peers {
			if w.RegionId == firstRegion && len(w.Entries) > 0 {
				s.replace(e.StoreId, peer(of), w.FirstIndex, w.Entries)
				s.findCommands(w.Entries)
			}
		}
	case *sessionpb.Event_MessageSent:
		s.send(b.MessageSent.Message)
		return
	case *sessionpb.Event_MessageLost:
		s.totals[messagesLost]++
		return
	case *sessionpb.Event_MessageDelivered, *sessionpb.Event_Ticked:
		// Most events are ticks and messages, which change nothing in a store that a condition can ask for.
		return
	case *sessionpb.Event_SnapshotProgress:
		if b.SnapshotProgress.RegionId == firstRegion && b.SnapshotProgress.Stage == sessionpb.SnapshotStage_SNAPSHOT_STAGE_STARTED {
			s.totals[snapshotsBegun]++
		}
	case *sessionpb.Event_SnapshotRestored:
		if b.SnapshotRestored.Peer.Region.Id == firstRegion {
			v[restoredSnapshot] = s.seq
		}
	case *sessionpb.Event_LogCompacted:
		if b.LogCompacted.RegionId == firstRegion {
			v[compacted] = s.seq
		}
	case *sessionpb.Event_BalanceProgress:
		s.balance = b.BalanceProgress.Stage
	case *sessionpb.Event_Violation:
		s.totals[violations]++
	case *sessionpb.Event_OperationStarted:
		s.startOperation(b.OperationStarted.Operation)
	case *sessionpb.Event_OperationEnded:
		s.endOperation(b.OperationEnded.Id, b.OperationEnded.Response, s.micros)
	}
	s.Apply(e)
	// A store names its leader and its vote by peers, so it is also affected when another one loses its peer.
	losesPeer := e.GetPeerDestroyed() != nil || e.GetStoreStarted().GetWiped()
	for _, of := range s.Stores {
		if of.Id == e.StoreId || losesPeer {
			s.refresh(of)
		}
	}
}

func (s *State) changeRole(id uint64, c *sessionpb.RoleChanged) {
	if c.Role == c.RoleBefore && c.Term == c.TermBefore {
		return
	}
	if c.RoleBefore == sessionpb.Role_ROLE_LEADER {
		s.of[id][lostLeadership] = s.seq
	}
	switch c.Role {
	case sessionpb.Role_ROLE_CANDIDATE:
		s.candidacies = append(s.candidacies, candidacy{term: c.Term, seq: s.seq})
	case sessionpb.Role_ROLE_LEADER:
		s.leaderSince[id] = s.of[id][lastEntry] + 1
		first := 1
		for i := range s.candidacies {
			if of := &s.candidacies[i]; of.term == c.Term {
				if of.won {
					first = 0
				}
				of.won = true
			}
		}
		s.totals[termsWithLeader] += first
	}
}

// replace remembers which entries of a store's log are replaced from an index on.
func (s *State) replace(id uint64, p *sessionpb.PeerState, from uint64, with []*sessionpb.LogEntry) {
	for index := from; index <= p.LastIndex; index++ {
		old := logEntry{index: index, term: termAt(p, index)}
		if i := index - from; i < uint64(len(with)) && old.term != 0 {
			if with[i].Term == old.term {
				continue
			}
			s.of[id][replacedEntry] = s.seq
		}
		if old.term != 0 {
			s.replaced = append(s.replaced, replacedLogEntry{logEntry: old, seq: s.seq, disks: s.disksWith(old)})
		}
	}
}

func (s *State) send(m *sessionpb.Message) {
	s.sent[m.FromStore][m.ToStore][m.Type%typesMax] = s.seq
	isVote := m.Type == sessionpb.MessageType_MESSAGE_TYPE_VOTE_RESPONSE || m.Type == sessionpb.MessageType_MESSAGE_TYPE_PRE_VOTE_RESPONSE
	if longest := s.of[m.ToStore][lastEntry]; isVote && m.Reject && m.RegionId == firstRegion && s.of[m.FromStore][lastEntry] < longest {
		for id := range s.of {
			if s.of[id][lastEntry] > longest {
				return
			}
		}
		s.totals[refusals]++
	}
}

func (s *State) startOperation(op *sessionpb.Operation) {
	if op.WorkloadClient == 0 {
		s.operations = append(s.operations, &operation{Operation: op, started: s.seq})
	} else {
		s.hasWorkloads = true
	}
}

func (s *State) endOperation(id uint64, response *raftcmdpb.RaftCommandResponse, micros int64) {
	for _, op := range s.operations {
		if op.Id != id {
			continue
		}
		h := response.GetHeader()
		op.ended, op.endedMicros, op.err, op.regionID, op.index = s.seq, micros, h.GetError(), h.GetRegionId(), h.GetIndex()
		op.repeated = h.GetRepeatedResponse()
		op.ok = op.err == nil && response.CompareFailed == nil
		s.answered = op
		if op.err.GetTimeout() != nil {
			s.totals[timeouts]++
		}
		if op.ok {
			s.totals[successes]++
			s.succeed(op, response.Responses)
		}
	}
}

// succeed considers the first request of a command.
func (s *State) succeed(op *operation, responses []*raftcmdpb.Response) {
	if len(op.Request.Requests) == 0 {
		return
	}
	switch r := op.Request.Requests[0].Request.(type) {
	case *raftcmdpb.Request_Put:
		s.totals[puts]++
		op.key = string(r.Put.Key)
	case *raftcmdpb.Request_Delete:
		s.totals[deletes]++
		op.key = string(r.Delete.Key)
	case *raftcmdpb.Request_Get:
		s.totals[gets]++
		op.isRead, op.key = true, string(r.Get.Key)
		if len(responses) > 0 {
			op.value = string(responses[0].GetGet().GetValue())
			op.outdated = s.missesWrite(op, content{responses[0].GetGet().GetFound(), op.value})
		}
		s.compareReads(op)
	}
}

// compareReads finds out which earlier reads had another result, although no write was confirmed in between.
func (s *State) compareReads(last *operation) {
	written := uint64(0)
	for _, op := range s.operations {
		if op.ok && !op.isRead && op.key == last.key {
			written = max(written, op.ended)
		}
	}
	for _, op := range s.operations {
		if op.isRead && op.key == last.key && op.value != last.value && op.ended >= written {
			s.disagreements = append(s.disagreements, disagreement{micros: last.endedMicros - op.endedMicros, seq: op.ended})
		}
	}
}

// findCommands finds the user's commands among entries, by their request ids.
func (s *State) findCommands(entries []*sessionpb.LogEntry) {
	for _, op := range s.operations {
		h := op.Request.Header
		if op.ok || h.Client == 0 {
			continue
		}
		// The two fields follow each other in the encoded command.
		id, _ := proto.Marshal(&raftcmdpb.RequestHeader{Client: h.Client, Sequence: h.Sequence})
		for _, e := range entries {
			if bytes.Contains(e.Command, id) {
				op.entries = append(op.entries, logEntry{index: e.Index, term: e.Term})
			}
		}
	}
}

// termAt returns the term of an entry, or 0 if the log does not have it.
func termAt(p *sessionpb.PeerState, index uint64) uint64 {
	if len(p.Entries) == 0 || index < p.Entries[0].Index || index > p.LastIndex {
		return 0
	}
	return p.Entries[index-p.Entries[0].Index].Term
}

// disksWith returns the disks that have an entry.
func (s *State) disksWith(e logEntry) (found storeSet) {
	for _, of := range s.Stores {
		if p := peer(of); p.SyncedIndex >= e.index && termAt(p, e.index) == e.term {
			found |= 1 << of.Id
		}
	}
	return found
}

// isGone reports whether an entry is on no disk. Until a store has written other entries in its place, its disk has it.
func (s *State) isGone(e logEntry) bool {
	for _, of := range s.Stores {
		for _, w := range of.Writes {
			for _, p := range w.Peers {
				if p.RegionId == firstRegion && len(p.Entries) > 0 && p.FirstIndex <= e.index {
					return false
				}
			}
		}
	}
	return s.disksWith(e) == 0
}

// region returns the first region as the member with the newest configuration knows it.
func (s *State) region() (newest *metapb.Region) {
	for _, of := range s.Stores {
		if r := peer(of).Region; newest == nil || r.GetRegionEpoch().GetConfVer() > newest.GetRegionEpoch().GetConfVer() {
			newest = r
		}
	}
	return newest
}

func leads(s *sessionpb.StoreState, p *sessionpb.PeerState) bool {
	return s.Up && p.Role == sessionpb.Role_ROLE_LEADER
}

// regions returns for each region's id whether it has a leader.
func (s *State) regions() map[uint64]bool {
	hasLeader := map[uint64]bool{}
	for _, of := range s.Stores {
		for _, p := range of.Peers {
			id := p.Region.GetId()
			hasLeader[id] = hasLeader[id] || leads(of, p)
		}
	}
	return hasLeader
}

// members returns the stores with a voter or a learner of the first region.
func (s *State) members() (voters, learners storeSet) {
	for _, p := range s.region().GetPeers() {
		if p.Role == metapb.PeerRole_PEER_ROLE_LEARNER {
			learners |= 1 << p.StoreId
		} else {
			voters |= 1 << p.StoreId
		}
	}
	return voters, learners
}
