// Package event turns the events of the session protocol into the state that they describe.
package event

import (
	"bytes"
	"cmp"
	"slices"
	"sort"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// How much of a peer is kept: as much as a keyframe has of it.
const (
	entriesMax = 1_000
	keysMax    = 1_000
)

// Cluster is the state of a cluster's stores as events describe it. Events may be missing: what the others say is then applied
// as far as possible, until an event brings a store's whole state.
type Cluster struct {
	// Stores are ordered by id. Apply changes them.
	Stores []*sessionpb.StoreState
	Links  []*sessionpb.Link
	// Unmatched counts what events said about peers and writes that the state does not have. It is 0 if no event is missing.
	Unmatched int
}

// These are like functions of package slices, but the compiler shares their code among all types of messages. The page loads it.

// find returns where the element with an id is in an ordered list, or would be.
func find[E any](list []E, id uint64, idOf func(E) uint64) (position int, found bool) {
	position = sort.Search(len(list), func(i int) bool { return idOf(list[i]) >= id })
	return position, position < len(list) && idOf(list[position]) == id
}

func insert[E any](list []E, position int, e E) []E {
	list = append(list, e)
	copy(list[position+1:], list[position:])
	list[position] = e
	return list
}

func remove[E any](list []E, position int) []E {
	copy(list[position:], list[position+1:])
	clear(list[len(list)-1:])
	return list[:len(list)-1]
}

func (c *Cluster) index(storeID uint64) (int, bool) {
	return find(c.Stores, storeID, (*sessionpb.StoreState).GetId)
}

// Store returns a store, or nil.
func (c *Cluster) Store(storeID uint64) *sessionpb.StoreState {
	if i, found := c.index(storeID); found {
		return c.Stores[i]
	}
	return nil
}

// SetStore adds or replaces a store. The state stays the caller's.
func (c *Cluster) SetStore(state *sessionpb.StoreState) {
	i, found := c.index(state.GetId())
	if !found {
		c.Stores = insert(c.Stores, i, nil)
	}
	c.Stores[i] = CopyStore(state)
}

// CopyStores returns copies of all stores.
func (c *Cluster) CopyStores() []*sessionpb.StoreState {
	stores := make([]*sessionpb.StoreState, 0, len(c.Stores))
	for _, s := range c.Stores {
		stores = append(stores, CopyStore(s))
	}
	return stores
}

// CopyStore returns a copy that shares with the original only what Apply never changes.
func CopyStore(from *sessionpb.StoreState) *sessionpb.StoreState {
	s := ShallowCopy(from)
	s.Writes, s.WrittenIds, s.Snapshots = slices.Clone(s.Writes), slices.Clone(s.WrittenIds), slices.Clone(s.Snapshots)
	s.Peers = slices.Clone(s.Peers)
	for i, p := range s.Peers {
		s.Peers[i] = copyPeer(p)
	}
	return s
}

func copyPeer(from *sessionpb.PeerState) *sessionpb.PeerState {
	p := ShallowCopy(from)
	p.Entries, p.Keys, p.Progress = slices.Clone(p.Entries), slices.Clone(p.Keys), slices.Clone(p.Progress)
	return p
}

// ShallowCopy returns a copy of a message that shares its lists and the messages in it.
func ShallowCopy[M proto.Message](from M) M {
	to := from.ProtoReflect().New()
	from.ProtoReflect().Range(func(field protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		to.Set(field, v)
		return true
	})
	return to.Interface().(M)
}

// Apply changes the state as an event says. The event stays the caller's.
func (c *Cluster) Apply(e *sessionpb.Event) {
	switch b := e.GetBody().(type) {
	case *sessionpb.Event_StoreStateReported:
		c.SetStore(b.StoreStateReported.GetStore())
	case *sessionpb.Event_StoreAdded:
		c.SetStore(b.StoreAdded.GetStore())
	case *sessionpb.Event_SettingsChanged:
		c.Links = b.SettingsChanged.GetLinks()
	case *sessionpb.Event_StoreStarted:
		c.restartStore(e.GetStoreId(), b.StoreStarted.GetStore(), true)
	case *sessionpb.Event_StoreCrashed:
		c.restartStore(e.GetStoreId(), b.StoreCrashed.GetStore(), false)
	case *sessionpb.Event_StoreStopped:
		c.restartStore(e.GetStoreId(), b.StoreStopped.GetStore(), false)
		if s := c.Store(e.GetStoreId()); s != nil {
			s.StoppedReason = cmp.Or(s.StoppedReason, b.StoreStopped.GetReason())
		}
	default:
		if s := c.Store(e.GetStoreId()); s != nil {
			c.applyToStore(s, e)
		}
	}
}

// restartStore applies that a store starts or ends. A live cluster's events do not include its state.
func (c *Cluster) restartStore(storeID uint64, state *sessionpb.StoreState, up bool) {
	if state != nil {
		c.SetStore(state)
	} else if s := c.Store(storeID); s != nil {
		s.Up, s.Paused, s.Writes, s.WrittenIds, s.Snapshots = up, false, nil, nil, nil
	}
}

func (c *Cluster) applyToStore(s *sessionpb.StoreState, e *sessionpb.Event) {
	switch b := e.GetBody().(type) {
	case *sessionpb.Event_Ticked:
		for _, timer := range b.Ticked.GetTimers() {
			c.peer(s, timer.GetRegionId()).Timer = timer
		}
	case *sessionpb.Event_ElectionTimeoutSet:
		c.peer(s, b.ElectionTimeoutSet.GetTimer().GetRegionId()).Timer = b.ElectionTimeoutSet.GetTimer()
	case *sessionpb.Event_RoleChanged:
		applyRole(c.peer(s, b.RoleChanged.GetRegionId()), b.RoleChanged)
	case *sessionpb.Event_ProgressChanged:
		applyProgress(c.peer(s, b.ProgressChanged.GetRegionId()), b.ProgressChanged.GetProgress())
	case *sessionpb.Event_WriteStarted:
		s.Writes = append(s.Writes, b.WriteStarted)
		for _, w := range b.WriteStarted.GetPeers() {
			appendEntries(c.peer(s, w.GetRegionId()), w)
		}
	case *sessionpb.Event_Written:
		c.finishWrite(s, b.Written.GetWriteId(), false)
	case *sessionpb.Event_Synced:
		c.finishWrite(s, b.Synced.GetWriteId(), true)
	case *sessionpb.Event_Committed:
		c.peer(s, b.Committed.GetRegionId()).Commit = b.Committed.GetIndex()
	case *sessionpb.Event_Applied:
		applyChanges(c.peer(s, b.Applied.GetRegionId()), b.Applied)
	case *sessionpb.Event_PeerCreated:
		setPeer(s, b.PeerCreated.GetPeer())
	case *sessionpb.Event_SnapshotRestored:
		setPeer(s, b.SnapshotRestored.GetPeer())
	case *sessionpb.Event_PeerDestroyed:
		// No write includes the peer: a store destroys peers only between two writes.
		if i, found := peerIndex(s, b.PeerDestroyed.GetRegionId()); found {
			s.Peers = remove(s.Peers, i)
		} else {
			c.Unmatched++
		}
	case *sessionpb.Event_RegionChanged:
		applyRegion(c.peer(s, b.RegionChanged.GetRegion().GetId()), b.RegionChanged.GetRegion())
	case *sessionpb.Event_LogCompacted:
		p, first := c.peer(s, b.LogCompacted.GetRegionId()), b.LogCompacted.GetFirstIndex()
		p.Entries, p.FirstIndex = p.Entries[entryIndex(p.Entries, first):], first
		p.SnapshotTerm = b.LogCompacted.GetSnapshotTerm()
	case *sessionpb.Event_SnapshotProgress:
		applySnapshotProgress(s, b.SnapshotProgress)
	}
}

func peerIndex(s *sessionpb.StoreState, regionID uint64) (int, bool) {
	return find(s.GetPeers(), regionID, func(p *sessionpb.PeerState) uint64 { return p.GetRegion().GetId() })
}

// Peer returns a store's peer of a region, or nil.
func Peer(s *sessionpb.StoreState, regionID uint64) *sessionpb.PeerState {
	if i, found := peerIndex(s, regionID); found {
		return s.Peers[i]
	}
	return nil
}

// peer returns the peer to change: one that belongs to no store if the store has none.
func (c *Cluster) peer(s *sessionpb.StoreState, regionID uint64) *sessionpb.PeerState {
	if p := Peer(s, regionID); p != nil {
		return p
	}
	c.Unmatched++
	return &sessionpb.PeerState{}
}

func setPeer(s *sessionpb.StoreState, p *sessionpb.PeerState) {
	if p == nil {
		return
	}
	i, found := peerIndex(s, p.GetRegion().GetId())
	if !found {
		s.Peers = insert(s.Peers, i, nil)
	}
	s.Peers[i] = copyPeer(p)
}

func applyRole(p *sessionpb.PeerState, c *sessionpb.RoleChanged) {
	p.Role, p.Term, p.Vote, p.Leader, p.Votes = c.GetRole(), c.GetTerm(), c.GetVote(), c.GetLeader(), c.GetVotes()
	if c.GetTimer() != nil {
		p.Timer = c.GetTimer()
	}
	if p.Role != sessionpb.Role_ROLE_LEADER {
		p.Progress, p.LeaseUntilMicros = nil, 0
	}
}

func applyProgress(p *sessionpb.PeerState, changed []*raftcmdpb.PeerProgress) {
	for _, of := range changed {
		i, found := find(p.Progress, of.GetPeerId(), (*raftcmdpb.PeerProgress).GetPeerId)
		if found {
			p.Progress[i] = of
		} else {
			p.Progress = insert(p.Progress, i, of)
		}
	}
}

// entryIndex returns where the log's entry at index is, or would be.
func entryIndex(entries []*sessionpb.LogEntry, index uint64) int {
	i, _ := find(entries, index, (*sessionpb.LogEntry).GetIndex)
	return i
}

// appendEntries replaces the log from the write's first entry on.
func appendEntries(p *sessionpb.PeerState, w *sessionpb.PeerWrite) {
	if len(w.GetEntries()) == 0 {
		return
	}
	p.Entries = p.Entries[:entryIndex(p.Entries, w.GetFirstIndex())]
	// The log may have been compacted beyond the first entries of the same write.
	p.Entries = append(p.Entries, w.GetEntries()[entryIndex(w.GetEntries(), p.GetFirstIndex()):]...)
	p.Entries = p.Entries[max(0, len(p.Entries)-entriesMax):]
	p.LastIndex, p.SyncedIndex = w.GetLastIndex(), min(p.GetSyncedIndex(), w.GetFirstIndex()-1)
}

// finishWrite applies that a batch was written, or synced, which ends a write that must be.
func (c *Cluster) finishWrite(s *sessionpb.StoreState, writeID uint64, synced bool) {
	i, found := find(s.Writes, writeID, (*sessionpb.WriteStarted).GetWriteId)
	if !found {
		c.Unmatched++
		return
	}
	if s.Writes[i].GetMustSync() && !synced {
		s.WrittenIds = append(s.WrittenIds, writeID)
		return
	}
	if synced {
		for _, w := range s.Writes[i].GetPeers() {
			c.peer(s, w.GetRegionId()).SyncedIndex = w.GetLastIndex()
		}
	}
	s.Writes = remove(s.Writes, i)
	if i := slices.Index(s.WrittenIds, writeID); i >= 0 {
		s.WrittenIds = remove(s.WrittenIds, i)
	}
}

func keyIndex(keys []*sessionpb.KeyChange, key []byte) (int, bool) {
	i := sort.Search(len(keys), func(i int) bool { return bytes.Compare(keys[i].GetKey(), key) >= 0 })
	return i, i < len(keys) && bytes.Equal(keys[i].GetKey(), key)
}

func applyChanges(p *sessionpb.PeerState, a *sessionpb.Applied) {
	p.Applied = a.GetIndex()
	for _, change := range a.GetChanges() {
		i, found := keyIndex(p.Keys, change.GetKey())
		switch {
		case found && change.GetDeleted():
			p.Keys = remove(p.Keys, i)
			p.KeysTotal--
		case found:
			p.Keys[i] = change
		case i == len(p.Keys) && p.KeysTotal > uint64(i):
			// The state holds only the first keys. This one comes after them, and may or may not be new.
		case !change.GetDeleted():
			p.Keys = insert(p.Keys, i, change)
			p.KeysTotal++
		}
	}
	p.Keys = p.Keys[:min(len(p.Keys), keysMax)]
}

func applyRegion(p *sessionpb.PeerState, region *metapb.Region) {
	p.Region = region
	if end := region.GetEndKey(); len(end) > 0 {
		// If all keys held are in the region, how many of the others still are is not known.
		if i, _ := keyIndex(p.Keys, end); i < len(p.Keys) || uint64(len(p.Keys)) == p.KeysTotal {
			p.Keys, p.KeysTotal = p.Keys[:i], uint64(i)
		}
	}
	members := p.Progress[:0]
	for _, of := range p.Progress {
		for _, member := range region.GetPeers() {
			if member.GetId() == of.GetPeerId() {
				members = append(members, of)
			}
		}
	}
	p.Progress = members
}

// applySnapshotProgress keeps the snapshots under way, ordered by id.
func applySnapshotProgress(s *sessionpb.StoreState, p *sessionpb.SnapshotProgress) {
	i, found := find(s.Snapshots, p.GetSnapshotId(), (*sessionpb.SnapshotProgress).GetSnapshotId)
	if found {
		s.Snapshots = remove(s.Snapshots, i)
	}
	if p.GetStage() < sessionpb.SnapshotStage_SNAPSHOT_STAGE_DONE {
		s.Snapshots = insert(s.Snapshots, i, p)
	}
}

// WithoutUnreportedState returns a copy of a store without what events do not report, or only in part: timers, votes, leases and
// sizes. Tests compare what events say with what the store is.
func WithoutUnreportedState(s *sessionpb.StoreState) *sessionpb.StoreState {
	s = proto.Clone(s).(*sessionpb.StoreState)
	for _, p := range s.Peers {
		p.Timer, p.Votes, p.LeaseUntilMicros, p.SizeBytes = nil, nil, 0, 0
	}
	return s
}
