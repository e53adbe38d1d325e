// Package check checks the invariants of Raft and of regions after every event of a run:
//
//	election safety                    election_safety.go
//	one vote per term                  election_safety.go
//	log matching                       log_matching.go; covers leader append-only
//	leader completeness                leader_completeness.go
//	durable commit                     durable_commit.go
//	state machine safety               state_machine_safety.go
//	durability                         store_restart.go
//	monotonic state                    store_restart.go
//	sync before response               sync_before_send.go
//	region consistency                 region_consistency.go
//	one membership change at a time    region_consistency.go
//	key coverage                       region_consistency.go
//	replica retention                  replica_integrity.go
//	snapshot integrity                 replica_integrity.go
//
// What clients observed is checked by the package history.
//
// A Checker knows only what events show, so it works on simulations, recordings and live clusters alike. It reports
// nothing that the events leave in doubt: if it starts in the middle of a run, it does not know what happened before.
//
// Everything it knows has the sequence number of the event that revealed it, so Rewind can go back exactly.
package check

import (
	"fmt"
	"slices"
	"strings"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// Limits of what a Checker remembers. It forgets what is older, and Rewind cannot go back there.
const (
	// indexesMax limits the log indexes of a region.
	indexesMax = 1 << 17
	// chunksMax limits the chunks of each undo log: 7 MB, for about 100,000 events of a busy cluster.
	chunksMax = 1 << 3
	// violationsMax limits the reports of each check: after the first violation of a run, many others follow.
	violationsMax = 20
)

// Checker checks one run. It is an observer, and not safe for concurrent use.
type Checker struct {
	report func(*sessionpb.Violation)

	seq     uint64 // of the current event
	micros  int64  // likewise
	stores  map[uint64][]*peer
	regions map[uint64]*region

	peerUndos undoLog[peerUndo]
	factUndos undoLog[factUndo]
	// floor is the earliest event that Rewind can return to.
	floor    uint64
	reported []reportedViolation
	// runStartedSeq is 0 if the event RunStarted was not seen. Otherwise all stores are known.
	runStartedSeq uint64
	// writesBehind is set if the stores' batches may lack the results of the latest commands.
	writesBehind bool
	// cases counts how often each case occurred. Rewind does not change it.
	cases [casesEnd]uint64

	indexesMax, chunksMax int
	// forwardOnly means that the undo logs stay empty.
	forwardOnly bool
}

// New returns a Checker that has seen nothing. It calls report once for each violation, during Event.
func New(report func(*sessionpb.Violation)) *Checker {
	c := &Checker{report: report, indexesMax: indexesMax, chunksMax: chunksMax}
	c.forget()
	return c
}

// DisableRewind saves the time and memory of remembering how to go back. Rewind then forgets everything.
func (c *Checker) DisableRewind() { c.forwardOnly = true }

func (c *Checker) forget() {
	c.stores, c.regions = map[uint64][]*peer{}, map[uint64]*region{}
	c.peerUndos, c.factUndos, c.floor = undoLog[peerUndo]{}, undoLog[factUndo]{}, 0
	c.reported, c.runStartedSeq = nil, 0
}

// Event checks one event. Events come in the order of their sequence numbers; the first one can be any.
func (c *Checker) Event(e *sessionpb.Event) {
	c.seq, c.micros = e.GetSeq(), e.GetTimeMicros()
	switch b := e.GetBody().(type) {
	case *sessionpb.Event_RunStarted:
		c.forget()
		config := b.RunStarted.GetConfig()
		c.runStartedSeq = c.seq
		c.writesBehind = config.GetRaft().Uses(sessionpb.Optimization_OPTIMIZATION_WRITE_BEHIND)
		for _, s := range b.RunStarted.GetStores() {
			c.storeStarted(s, false)
		}
	case *sessionpb.Event_StoreCrashed:
		c.storeCrashed(e.GetStoreId(), b.StoreCrashed.GetStore())
	case *sessionpb.Event_StoreStopped:
		c.storeStopped(e.GetStoreId())
	case *sessionpb.Event_StoreStarted:
		c.storeStarted(b.StoreStarted.GetStore(), b.StoreStarted.GetWiped())
	case *sessionpb.Event_StoreAdded:
		c.storeStarted(b.StoreAdded.GetStore(), false)
	case *sessionpb.Event_MessageSent:
		c.messageSent(b.MessageSent.GetMessage())
	case *sessionpb.Event_PeerCreated:
		c.peerCreated(e.GetStoreId(), b.PeerCreated.GetPeer())
	case *sessionpb.Event_PeerDestroyed:
		c.checkNoMemberDestroyed(e.GetStoreId(), b.PeerDestroyed)
		c.peerDestroyed(e.GetStoreId(), b.PeerDestroyed)
	case *sessionpb.Event_SnapshotProgress:
		c.recordSnapshotSource(e.GetStoreId(), b.SnapshotProgress, e.GetStateDigest())
	case *sessionpb.Event_SnapshotRestored:
		c.checkSnapshotEqualsSource(e.GetStoreId(), b.SnapshotRestored.GetPeer(), e.GetStateDigest())
		c.snapshotRestored(e.GetStoreId(), b.SnapshotRestored.GetPeer())
	case *sessionpb.Event_RegionChanged:
		c.regionChanged(e.GetStoreId(), b.RegionChanged)
	case *sessionpb.Event_LogCompacted:
		c.logCompacted(e.GetStoreId(), b.LogCompacted)
	case *sessionpb.Event_RoleChanged:
		c.roleChanged(e.GetStoreId(), b.RoleChanged)
	case *sessionpb.Event_WriteStarted:
		for _, w := range b.WriteStarted.GetPeers() {
			c.writeStarted(e.GetStoreId(), w)
		}
		c.onWriteHandedOver(e.GetStoreId())
	case *sessionpb.Event_Written:
		c.written(e.GetStoreId())
	case *sessionpb.Event_Synced:
		c.synced(e.GetStoreId())
	case *sessionpb.Event_Committed:
		c.committed(e.GetStoreId(), b.Committed)
	case *sessionpb.Event_Applied:
		c.applied(e.GetStoreId(), b.Applied)
		c.checkSplitKeepsKeys(e.GetStoreId(), b.Applied)
	}
	c.floor = max(c.floor, c.peerUndos.trim(c.chunksMax), c.factUndos.trim(c.chunksMax))
}

// Rewind forgets exactly what was learned from the events after seq. It returns false if the checker no longer remembers
// that far back: then it has forgotten everything, and the caller must feed it the run from the start.
func (c *Checker) Rewind(seq uint64) bool {
	if seq < c.floor || c.forwardOnly {
		c.forget()
		return seq == 0
	}
	c.seq = seq
	c.peerUndos.rewind(seq)
	c.factUndos.rewind(seq)
	if c.runStartedSeq > seq {
		c.runStartedSeq = 0
	}
	for len(c.reported) > 0 && c.reported[len(c.reported)-1].seq > seq {
		c.reported = c.reported[:len(c.reported)-1]
	}
	return true
}

func (c *Checker) peer(storeID, regionID uint64) *peer {
	// A store has few regions, so a search is cheaper than a second map.
	for _, p := range c.stores[storeID] {
		if p.region.id == regionID {
			return p
		}
	}
	p := &peer{storeID: storeID, region: c.region(regionID)}
	c.stores[storeID] = append(c.stores[storeID], p)
	p.region.peers = append(p.region.peers, p)
	return p
}

func (c *Checker) region(id uint64) *region {
	r := c.regions[id]
	if r == nil {
		r = &region{
			id: id, leaders: map[uint64]leader{}, regionByVersion: map[uint64]*regionMeta{}, regionByEpoch: map[epochKey]*regionMeta{},
			votes: map[voteKey]*recordedVote{}, snapshots: map[uint64]*snapshotSource{},
		}
		c.regions[id] = r
	}
	return r
}

// reportedViolation identifies a violation that was reported, so that it is not reported again.
type reportedViolation struct {
	seq     uint64
	check   string
	subject [4]uint64
}

// reportViolation reports a violation, unless the same check has already reported the same subject. The evidence can be
// in any order and contain zeros for unknown events; the current event is added to it.
func (c *Checker) reportViolation(v *sessionpb.Violation) {
	reported := reportedViolation{seq: c.seq, check: v.Check, subject: [4]uint64{v.RegionId, v.Term, v.Index}}
	if v.Check == syncBeforeSend {
		reported.subject = [4]uint64{v.RegionId} // a store that does it once does it all the time
	}
	for _, store := range v.StoreIds {
		reported.subject[3] = reported.subject[3]<<16 | store
	}
	n := 0
	for i := range c.reported {
		before := &c.reported[i]
		if before.check != v.Check {
			continue
		}
		if n++; before.subject == reported.subject || n == violationsMax {
			return
		}
	}
	c.reported = append(c.reported, reported)
	v.StoreIds = slices.Compact(v.StoreIds)
	v.EvidenceSeqs = append(v.EvidenceSeqs, c.seq)
	slices.Sort(v.EvidenceSeqs)
	v.EvidenceSeqs = slices.DeleteFunc(slices.Compact(v.EvidenceSeqs), func(seq uint64) bool { return seq == 0 })
	c.report(v)
}

// memberName returns the store of a peer as users know it, or the peer ID if the store is unknown.
func (r *region) memberName(peerID uint64) string {
	for _, p := range r.peers {
		if p.state.peerID == peerID {
			return fmt.Sprintf("S%d", p.storeID)
		}
	}
	return fmt.Sprintf("peer %d", peerID)
}

// storeNames lists stores as in a sentence.
func storeNames(ids []uint64) string {
	ids = slices.Clone(ids)
	slices.Sort(ids)
	names := make([]string, len(ids))
	for i, id := range ids {
		names[i] = fmt.Sprintf("S%d", id)
	}
	if len(names) < 2 {
		return strings.Join(names, "")
	}
	last := len(names) - 1
	return strings.Join(names[:last], ", ") + " and " + names[last]
}

// describeStores names the two stores that differ, or the two times if a store differs from itself.
func describeStores(first, second uint64) (there, here string) {
	if first == second {
		return fmt.Sprintf("S%d earlier", first), fmt.Sprintf("S%d now", second)
	}
	return fmt.Sprintf("S%d", first), fmt.Sprintf("S%d", second)
}

// Case is a situation that a check is for, and how often it occurred.
type Case struct {
	Check, Name string
	Count       uint64
}

// Cases returns how often each case occurred since New, always in the same order. Rewind does not change the counts.
func (c *Checker) Cases() []Case {
	cases := caseNames
	for i := range cases {
		cases[i].Count = c.cases[i]
	}
	return cases[:]
}

// Situations in which a check can find something. A check that never met its situation has proved nothing.
const (
	caseLeaderAlive = iota
	caseLeaderBesideLeader
	caseEntryOnTwo
	caseTailCut
	caseLeaderAfterApplied
	caseAppliedOnTwo
	caseVoteHeld
	caseRestartWithVote
	caseRestartCompared
	caseLogCompared
	caseNeighbours
	caseEpochAgain
	caseQuorumWithoutOne
	caseAnswered
	caseChangeAfterChange
	caseDestroyedOnNotice
	caseSnapshotCompared
	caseSplitApplied
	casesEnd
)

//raftplay:untranslated
var caseNames = [casesEnd]Case{
	caseLeaderAlive:        {Check: electionSafety, Name: "a term got its leader while the store that led before was up"},
	caseLeaderBesideLeader: {Check: electionSafety, Name: "a term got its leader while another store still led an earlier one"},
	caseEntryOnTwo:         {Check: logMatching, Name: "an entry was seen on one more store"},
	caseTailCut:            {Check: logMatching, Name: "the tail of a log was cut off"},
	caseLeaderAfterApplied: {Check: leaderCompleteness, Name: "a leader was elected after entries of an earlier term had been applied"},
	caseAppliedOnTwo:       {Check: stateMachineSafety, Name: "an entry was applied on one more store"},
	caseVoteHeld:           {Check: oneVotePerTerm, Name: "a vote was compared with a later event of the same term"},
	caseRestartWithVote:    {Check: oneVotePerTerm, Name: "a store with a synced vote was compared after a crash"},
	caseRestartCompared:    {Check: monotonicState, Name: "a store's term and indexes were compared after a crash with what it had synced"},
	caseLogCompared:        {Check: durability, Name: "a log was compared after a crash with what had been synced of it"},
	caseNeighbours:         {Check: regionConsistency, Name: "two regions on one store were compared"},
	caseEpochAgain:         {Check: regionConsistency, Name: "an epoch was seen again on another store"},
	caseQuorumWithoutOne:   {Check: durableCommit, Name: "a quorum held an entry that another voter had not synced"},
	caseAnswered:           {Check: syncBeforeSend, Name: "a store promised something that had to be synced"},
	caseChangeAfterChange:  {Check: oneConfChange, Name: "a leader changed members after it had seen another change of them"},
	caseDestroyedOnNotice:  {Check: replicaRetention, Name: "a peer was destroyed that had not applied its own removal"},
	caseSnapshotCompared:   {Check: snapshotIntegrity, Name: "an installed snapshot was compared with its source"},
	caseSplitApplied:       {Check: keyCoverage, Name: "a split was applied for the first time"},
}
