package store

import (
	"go.etcd.io/raft/v3/raftpb"

	"raftplay/core/engine"
	metapb "raftplay/core/pb/metapb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	"raftplay/core/region"
)

// BootstrapStore returns the initial content of the engine of a store without regions.
func BootstrapStore(storeID, clusterID uint64) *engine.Batch {
	b := &engine.Batch{}
	b.Put(identKey, encode(&raftserverpb.StoreIdent{ClusterId: clusterID, StoreId: storeID, FormatVersion: formatVersion}))
	return b
}

// BootstrapWithRegion returns the initial content of the engine of a store with one region, at term 0 with an empty log. Every member
// writes and syncs its own.
func BootstrapWithRegion(storeID, clusterID uint64, r *metapb.Region) *engine.Batch {
	b := BootstrapStore(storeID, clusterID)
	putNewRegion(b, storeID, r)
	return b
}

// InitialState is that of a peer which starts in the middle of a history.
type InitialState struct {
	// Vote is a peer's id, or 0.
	Term, Vote uint64
	// The entries up to TruncatedIndex are applied and compacted. They have changed no key.
	TruncatedIndex, TruncatedTerm uint64
	// EntryTerms are those of the entries after that, which have no commands.
	EntryTerms []uint64
}

// BootstrapWithState is BootstrapWithRegion for a store that starts in a given state.
func BootstrapWithState(storeID, clusterID uint64, r *metapb.Region, initial InitialState) *engine.Batch {
	b := BootstrapWithRegion(storeID, clusterID, r)
	index := initial.TruncatedIndex
	for _, term := range initial.EntryTerms {
		index++
		b.Put(encodeLogEntry(r.GetId(), &raftpb.Entry{Index: new(index), Term: new(term)}))
	}
	state := &raftserverpb.RaftLocalState{Term: initial.Term, Vote: initial.Vote, Commit: initial.TruncatedIndex, LastIndex: index}
	b.Put(raftKey(r.GetId(), raftSuffix), encodeRaftState(state))
	b.Put(raftKey(r.GetId(), applySuffix), encode(newApplyState(newConfState(r), initial.TruncatedIndex, initial.TruncatedTerm)))
	return b
}

// AssumeElected makes a region's peer the leader of its next term, without asking anybody. It is for a
// simulation that starts after an election: raft keeps no role on disk, so a leader cannot be bootstrapped.
// It is only safe if no other peer can win that term.
func AssumeElected(s *Store, regionID uint64) {
	p := s.peers.get(regionID)
	term := p.term + 1
	_ = p.raft.Campaign()
	for _, reply := range []raftpb.MessageType{raftpb.MsgPreVoteResp, raftpb.MsgVoteResp} {
		for _, voter := range p.region.GetPeers() {
			// Raft ignores a reply that it does not wait for.
			_ = p.raft.Step(&raftpb.Message{Type: reply.Enum(), From: new(voter.GetId()), To: new(p.id), Term: new(term)})
		}
	}
	p.afterStep()
}

func putNewRegion(b *engine.Batch, storeID uint64, r *metapb.Region) {
	b.Put(regionKey(r.GetId()), encode(normalState(r, region.PeerOn(r, storeID).GetId())))
	b.Put(raftKey(r.GetId(), raftSuffix), encodeRaftState(&raftserverpb.RaftLocalState{}))
	b.Put(raftKey(r.GetId(), applySuffix), encode(newApplyState(newConfState(r), 0, 0)))
}

// Identity returns the store and the cluster that an engine belongs to, or nil if the engine was never bootstrapped.
func Identity(reader engine.Reader) (*raftserverpb.StoreIdent, error) {
	if _, found, err := reader.Get(identKey); err != nil || !found {
		return nil, err
	}
	ident := &raftserverpb.StoreIdent{}
	return ident, load(reader, identKey, ident)
}

func normalState(region *metapb.Region, peerID uint64) *raftserverpb.RegionLocalState {
	return &raftserverpb.RegionLocalState{
		State: raftserverpb.PeerState_PEER_STATE_NORMAL, Region: region, PeerId: peerID}
}

// newApplyState returns an apply state in which nothing is applied except the truncated entries.
func newApplyState(conf *raftpb.ConfState, truncated, truncatedTerm uint64) *raftserverpb.RaftApplyState {
	return &raftserverpb.RaftApplyState{
		AppliedIndex: truncated, TruncatedIndex: truncated, TruncatedTerm: truncatedTerm,
		Voters: conf.GetVoters(), Learners: conf.GetLearners(), VotersOutgoing: conf.GetVotersOutgoing(),
		LearnersNext: conf.GetLearnersNext(), AutoLeave: conf.GetAutoLeave(),
	}
}
