package journal

import (
	"slices"

	journalpb "raftplay/core/pb/journalpb/v1"
	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/region"
)

// KeyBytesMax is more than a sentence shows of a key.
const KeyBytesMax = 64

// TransferAsked is the text of a transfer that a client has asked for. Other texts are a store's own reasons.
const TransferAsked = "a command has asked for it"

// Recorder turns the rare ones among a store's events into records. A store has one for itself, and a gateway one for each store that keeps
// no journal.
type Recorder struct {
	// Region returns a region as the store knows it, or nil.
	Region func(regionID uint64) *metapb.Region
	// Add takes a record without a number and a time.
	Add func(*journalpb.Record)
}

// Event records an event, if it is a rare one. Messages are recorded by Sent and Received.
func (r Recorder) Event(e *sessionpb.Event) {
	if record := r.recordOf(e); record != nil {
		r.Add(record)
	}
}

func (r Recorder) recordOf(e *sessionpb.Event) *journalpb.Record {
	switch b := e.GetBody().(type) {
	case *sessionpb.Event_RoleChanged:
		return r.roleRecord(b.RoleChanged)
	case *sessionpb.Event_RegionChanged:
		return regionRecord(b.RegionChanged)
	case *sessionpb.Event_SnapshotProgress:
		return snapshotRecord(b.SnapshotProgress)
	case *sessionpb.Event_TransferStarted:
		started := b.TransferStarted
		return &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_TRANSFER, RegionId: started.GetRegionId(), OtherStore: started.GetToStore()}
	case *sessionpb.Event_PeerCreated:
		created := b.PeerCreated
		if created.GetOrigin() == sessionpb.PeerOrigin_PEER_ORIGIN_REPAIR {
			return repairRecord(created)
		}
		if created.GetOrigin() != sessionpb.PeerOrigin_PEER_ORIGIN_SPLIT {
			return nil // Its first role follows.
		}
		return &journalpb.Record{
			Kind: journalpb.RecordKind_RECORD_KIND_SPLIT, RegionId: created.GetParentRegionId(),
			NewRegionId: created.GetPeer().GetRegion().GetId(), Region: outline(r.Region(created.GetParentRegionId())),
			RegionBefore: beforeSplit(r.Region(created.GetParentRegionId()), created.GetPeer().GetRegion()),
		}
	case *sessionpb.Event_SnapshotRestored:
		peer := b.SnapshotRestored.GetPeer()
		return &journalpb.Record{
			Kind: journalpb.RecordKind_RECORD_KIND_SNAPSHOT_RESTORED, RegionId: peer.GetRegion().GetId(),
			Region: outline(peer.GetRegion()), Index: peer.GetApplied(),
		}
	case *sessionpb.Event_PeerDestroyed:
		destroyed := b.PeerDestroyed
		return &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_PEER_DESTROYED, RegionId: destroyed.GetRegionId(), Text: destroyed.GetReason()}
	}
	return nil
}

func repairRecord(created *sessionpb.PeerCreated) *journalpb.Record {
	peer := created.GetPeer()
	record := &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_REPAIR, RegionId: peer.GetRegion().GetId(), Region: outline(peer.GetRegion())}
	if created.GetParentRegionId() != 0 {
		record.Index = peer.GetApplied()
	}
	return record
}

func (r Recorder) roleRecord(c *sessionpb.RoleChanged) *journalpb.Record {
	of := r.Region(c.GetRegionId())
	storeOf := func(peerID uint64) uint64 { return region.Peer(of, peerID).GetStoreId() }
	change := &journalpb.RoleChange{
		Role: c.GetRole(), RoleBefore: c.GetRoleBefore(), TermBefore: c.GetTermBefore(),
		VoteStore: storeOf(c.GetVote()), LeaderStore: storeOf(c.GetLeader()),
	}
	for _, peerID := range c.GetVotes() {
		change.VoteStores = append(change.VoteStores, storeOf(peerID))
	}
	slices.Sort(change.VoteStores)
	record := &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_ROLE, RegionId: c.GetRegionId(), Term: c.GetTerm(), Role: change}
	// A replay needs the members from each journal, because the others may be missing.
	beginsCampaign := c.GetRoleBefore() == sessionpb.Role_ROLE_FOLLOWER && c.GetRole() != sessionpb.Role_ROLE_FOLLOWER
	if beginsCampaign || change.LeaderStore != 0 {
		record.Region = outline(of)
	}
	return record
}

// regionRecord returns nil for a split, which is recorded when the new region is known.
func regionRecord(c *sessionpb.RegionChanged) *journalpb.Record {
	if c.GetReason() == sessionpb.RegionChangeReason_REGION_CHANGE_REASON_SPLIT {
		return nil
	}
	return &journalpb.Record{
		Kind: journalpb.RecordKind_RECORD_KIND_MEMBERS, RegionId: c.GetRegion().GetId(), Index: c.GetIndex(),
		Region: outline(c.GetRegion()), RegionBefore: outline(c.GetRegionBefore()),
	}
}

// beforeSplit returns the region that two were made of.
func beforeSplit(left, right *metapb.Region) *metapb.Region {
	whole := outline(left)
	if whole != nil {
		whole.EndKey = outline(right).GetEndKey()
		whole.RegionEpoch = &metapb.RegionEpoch{ConfVer: left.GetRegionEpoch().GetConfVer(), Version: left.GetRegionEpoch().GetVersion() - 1}
	}
	return whole
}

var snapshotKinds = map[sessionpb.SnapshotStage]journalpb.RecordKind{
	sessionpb.SnapshotStage_SNAPSHOT_STAGE_STARTED: journalpb.RecordKind_RECORD_KIND_SNAPSHOT_STARTED,
	sessionpb.SnapshotStage_SNAPSHOT_STAGE_DONE:    journalpb.RecordKind_RECORD_KIND_SNAPSHOT_DONE,
	sessionpb.SnapshotStage_SNAPSHOT_STAGE_FAILED:  journalpb.RecordKind_RECORD_KIND_SNAPSHOT_FAILED,
}

func snapshotRecord(p *sessionpb.SnapshotProgress) *journalpb.Record {
	kind, isRare := snapshotKinds[p.GetStage()]
	if !isRare {
		return nil
	}
	return &journalpb.Record{
		Kind: kind, RegionId: p.GetRegionId(), OtherStore: p.GetToStore(), Index: p.GetIndex(), SizeBytes: p.GetBytesTotal(), Text: p.GetReason(),
	}
}

// Found records the state of a peer whose changes an observer may have missed. termBefore is 0 if it has not seen the peer before.
func (r Recorder) Found(of *metapb.Region, role sessionpb.Role, term, termBefore, leaderStore uint64) {
	r.Add(&journalpb.Record{
		Kind: journalpb.RecordKind_RECORD_KIND_ROLE, RegionId: of.GetId(), Term: term, Region: outline(of),
		Role: &journalpb.RoleChange{Role: role, RoleBefore: role, TermBefore: termBefore, LeaderStore: leaderStore, IsFound: true},
	})
}

// outline returns a region with only the beginnings of its keys.
func outline(r *metapb.Region) *metapb.Region {
	if r == nil {
		return nil
	}
	cut := func(key []byte) []byte { return key[:min(len(key), KeyBytesMax)] }
	return &metapb.Region{
		Id: r.GetId(), StartKey: cut(r.GetStartKey()), EndKey: cut(r.GetEndKey()), RegionEpoch: r.GetRegionEpoch(), Peers: r.GetPeers(), Joint: r.GetJoint(),
	}
}

// IsBallot reports whether messages of a type belong to an election: a request for a vote or a pre-vote, its response, or TimeoutNow.
func IsBallot(t sessionpb.MessageType) bool {
	switch t {
	case sessionpb.MessageType_MESSAGE_TYPE_PRE_VOTE, sessionpb.MessageType_MESSAGE_TYPE_PRE_VOTE_RESPONSE,
		sessionpb.MessageType_MESSAGE_TYPE_VOTE, sessionpb.MessageType_MESSAGE_TYPE_VOTE_RESPONSE, sessionpb.MessageType_MESSAGE_TYPE_TIMEOUT_NOW:
		return true
	default:
		return false
	}
}

// IsVoteRequest reports whether messages of a type ask for a vote or a pre-vote.
func IsVoteRequest(t sessionpb.MessageType) bool {
	return t == sessionpb.MessageType_MESSAGE_TYPE_VOTE || t == sessionpb.MessageType_MESSAGE_TYPE_PRE_VOTE
}

// Sent records a ballot that the store has sent, or has had no connection for.
func (r Recorder) Sent(m *sessionpb.Message, isUnsent bool) {
	record := ballotRecord(journalpb.RecordKind_RECORD_KIND_SENT, m, m.GetToStore())
	record.Ballot.IsUnsent = isUnsent
	r.Add(record)
}

// Received records a ballot before the store handles it. The store's own log ends at an entry with this index and term.
func (r Recorder) Received(m *sessionpb.Message, fromIncarnation, index, logTerm uint64) {
	record := ballotRecord(journalpb.RecordKind_RECORD_KIND_RECEIVED, m, m.GetFromStore())
	record.OtherIncarnation = fromIncarnation
	if IsVoteRequest(m.GetType()) {
		record.Ballot.ReceiverIndex, record.Ballot.ReceiverLogTerm = index, logTerm
	}
	r.Add(record)
}

func ballotRecord(kind journalpb.RecordKind, m *sessionpb.Message, otherStore uint64) *journalpb.Record {
	return &journalpb.Record{
		Kind: kind, RegionId: m.GetRegionId(), OtherStore: otherStore, Term: m.GetTerm(),
		Ballot: &journalpb.Ballot{Id: m.GetId(), Type: m.GetType(), Reject: m.GetReject(), Index: m.GetIndex(), LogTerm: m.GetLogTerm()},
	}
}
