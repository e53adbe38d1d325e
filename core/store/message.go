package store

import (
	"errors"
	"fmt"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	metapb "raftplay/core/pb/metapb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

// Message is a message between two peers of a region or between two stores: the decoded form of raftserverpb.RaftMessage.
type Message struct {
	RegionID  uint64
	FromStore uint64
	ToStore   uint64
	ConfVer   uint64
	Version   uint64
	// FromPeer and ToPeer are peer ids; they equal Raft's if there is one.
	FromPeer, ToPeer uint64
	Raft             *raftpb.Message
	// Extra is set instead of Raft for messages that raft does not know: a raftserverpb PeerGone, PeerRemoved, CheckPeer,
	// SnapshotChunk, SnapshotAck, Hibernate, StoreHeartbeat, ReserveRegionId or RegionIdReply. Read only.
	Extra proto.Message
	// PromiseMicros is for how long the sender of a heartbeat's response votes for nobody; see promise.go.
	PromiseMicros int64
}

// Clone returns a message that shares nothing mutable with m, because raft's Step keeps and modifies its argument. The data
// of entries is shared; it is never modified.
func (m Message) Clone() Message {
	if m.Raft == nil {
		return m
	}
	src := m.Raft
	dst := &raftpb.Message{
		Type: src.Type, To: src.To, From: src.From, Term: src.Term, LogTerm: src.LogTerm, Index: src.Index,
		Commit: src.Commit, Vote: src.Vote, Reject: src.Reject, RejectHint: src.RejectHint, Context: src.Context,
	}
	if len(src.Entries) == 1 {
		// An append usually carries one entry: allocate it together with the slice.
		one := &struct {
			list  [1]*raftpb.Entry
			entry raftpb.Entry
		}{}
		one.list[0], dst.Entries = &one.entry, one.list[:]
		copyEntry(&one.entry, src.Entries[0])
	} else if len(src.Entries) > 1 {
		entries := make([]raftpb.Entry, len(src.Entries))
		dst.Entries = make([]*raftpb.Entry, len(src.Entries))
		for i, e := range src.Entries {
			dst.Entries[i] = &entries[i]
			copyEntry(&entries[i], e)
		}
	}
	if src.Snapshot != nil {
		dst.Snapshot = proto.Clone(src.Snapshot).(*raftpb.Snapshot)
	}
	m.Raft = dst
	return m
}

func copyEntry(dst, src *raftpb.Entry) {
	dst.Type, dst.Term, dst.Index, dst.Data = src.Type, src.Term, src.Index, src.Data
}

// Encode returns the message as it is sent between processes.
func (m Message) Encode() (*raftserverpb.RaftMessage, error) {
	all := &struct { // one allocation
		message  raftserverpb.RaftMessage
		from, to metapb.Peer
		epoch    metapb.RegionEpoch
	}{
		from:  metapb.Peer{Id: m.FromPeer, StoreId: m.FromStore},
		to:    metapb.Peer{Id: m.ToPeer, StoreId: m.ToStore},
		epoch: metapb.RegionEpoch{ConfVer: m.ConfVer, Version: m.Version},
	}
	rm := &all.message
	rm.RegionId, rm.FromPeer, rm.ToPeer, rm.RegionEpoch = m.RegionID, &all.from, &all.to, &all.epoch
	rm.PromiseMicros = m.PromiseMicros
	switch extra := m.Extra.(type) {
	case nil:
		data, err := proto.Marshal(m.Raft)
		if err != nil {
			return nil, fmt.Errorf("encode raft message: %w", err)
		}
		rm.Message = data
	case *raftserverpb.PeerGone:
		rm.Extra = &raftserverpb.RaftMessage_PeerGone{PeerGone: extra}
	case *raftserverpb.CheckPeer:
		rm.Extra = &raftserverpb.RaftMessage_CheckPeer{CheckPeer: extra}
	case *raftserverpb.SnapshotChunk:
		rm.Extra = &raftserverpb.RaftMessage_SnapshotChunk{SnapshotChunk: extra}
	case *raftserverpb.SnapshotAck:
		rm.Extra = &raftserverpb.RaftMessage_SnapshotAck{SnapshotAck: extra}
	case *raftserverpb.Hibernate:
		rm.Extra = &raftserverpb.RaftMessage_Hibernate{Hibernate: extra}
	case *raftserverpb.PeerRemoved:
		rm.Extra = &raftserverpb.RaftMessage_PeerRemoved{PeerRemoved: extra}
	case *raftserverpb.StoreHeartbeat:
		rm.Extra = &raftserverpb.RaftMessage_StoreHeartbeat{StoreHeartbeat: extra}
	case *raftserverpb.ReserveRegionId:
		rm.Extra = &raftserverpb.RaftMessage_ReserveRegionId{ReserveRegionId: extra}
	case *raftserverpb.RegionIdReply:
		rm.Extra = &raftserverpb.RaftMessage_RegionIdReply{RegionIdReply: extra}
	default:
		return nil, fmt.Errorf("cannot encode a %T", extra)
	}
	return rm, nil
}

// decodeExtra returns the payload that is not raft's, or nil.
func decodeExtra(rm *raftserverpb.RaftMessage) proto.Message {
	switch extra := rm.GetExtra().(type) {
	case *raftserverpb.RaftMessage_PeerGone:
		return extra.PeerGone
	case *raftserverpb.RaftMessage_CheckPeer:
		return extra.CheckPeer
	case *raftserverpb.RaftMessage_SnapshotChunk:
		return extra.SnapshotChunk
	case *raftserverpb.RaftMessage_SnapshotAck:
		return extra.SnapshotAck
	case *raftserverpb.RaftMessage_Hibernate:
		return extra.Hibernate
	case *raftserverpb.RaftMessage_PeerRemoved:
		return extra.PeerRemoved
	case *raftserverpb.RaftMessage_StoreHeartbeat:
		return extra.StoreHeartbeat
	case *raftserverpb.RaftMessage_ReserveRegionId:
		return extra.ReserveRegionId
	case *raftserverpb.RaftMessage_RegionIdReply:
		return extra.RegionIdReply
	}
	return nil
}

// Decode converts a message received from another process. It checks only that the message parses; Step validates the rest.
func Decode(rm *raftserverpb.RaftMessage) (Message, error) {
	m := Message{
		RegionID:  rm.GetRegionId(),
		FromStore: rm.GetFromPeer().GetStoreId(),
		ToStore:   rm.GetToPeer().GetStoreId(),
		FromPeer:  rm.GetFromPeer().GetId(),
		ToPeer:    rm.GetToPeer().GetId(),
		ConfVer:   rm.GetRegionEpoch().GetConfVer(),
		Version:   rm.GetRegionEpoch().GetVersion(),
		Extra:     decodeExtra(rm),

		PromiseMicros: rm.GetPromiseMicros(),
	}
	if m.Extra != nil && len(rm.GetMessage()) == 0 {
		return m, nil
	}
	var err error
	if m.Raft, err = decodeRaftMessage(rm.GetMessage()); err != nil {
		return Message{}, fmt.Errorf("the raft message cannot be parsed: %w", err)
	}
	return m, nil
}

// routeMessage returns the peer that a message is for, or an error. The message may require a new peer; registerPeer adds
// that peer to the store once the message has been validated.
func (s *Store) routeMessage(m Message) (*peer, error) {
	if err := s.backlog.checkMessage(m); err != nil {
		return nil, err
	}
	switch {
	case (m.Raft == nil) == (m.Extra == nil):
		return nil, errors.New("the message must contain either a raft message or one of the store's own")
	case m.ToStore != s.cfg.StoreID:
		return nil, fmt.Errorf("the message is for S%d, but this is S%d", m.ToStore, s.cfg.StoreID)
	case m.Raft != nil && (m.Raft.GetFrom() != m.FromPeer || m.Raft.GetTo() != m.ToPeer):
		return nil, fmt.Errorf("the message is from peer %d to %d, but the raft message in it is from %d to %d",
			m.FromPeer, m.ToPeer, m.Raft.GetFrom(), m.Raft.GetTo())
	case m.FromPeer == m.ToPeer && m.FromPeer != 0:
		return nil, errors.New("the message has the same peer as sender and receiver")
	}
	p := s.peers.get(m.RegionID)
	if p == nil {
		return s.maybeCreatePeer(m)
	}
	if _, checks := m.Extra.(*raftserverpb.CheckPeer); checks && m.ToPeer == 0 {
		return p, nil
	}
	if m.ToPeer != p.id {
		if canCreatePeer(m) && isNewerPeer(m, p.id, p.confVer()+1) {
			p.stale.makeWayForSuccessor(m)
			return nil, fmt.Errorf("the message is for peer %d, which cannot be created before peer %d is destroyed", m.ToPeer, p.id)
		}
		return nil, fmt.Errorf("the message is for peer %d, but this is peer %d", m.ToPeer, p.id)
	}
	return p, checkSender(p, m)
}

// checkSender accepts a message from a member of the region, and from a peer that may have become a member in an epoch that
// the receiver does not know yet. A sender that was removed is notified.
func checkSender(p *peer, m Message) error {
	from := p.member(m.FromPeer)
	named := m.FromPeer != 0 && m.FromStore != 0
	switch {
	case from != nil && from.GetStoreId() == m.FromStore:
		return nil
	case from == nil && named && (!p.initialized() || m.ConfVer > p.confVer()):
		return nil
	case from == nil:
		p.stale.replyToNonMember(m)
	}
	return fmt.Errorf("peer %d on S%d is not a member of region %d", m.FromPeer, m.FromStore, m.RegionID)
}

// newMessage returns a message between two peers of a region, without content.
func (s *Store) newMessage(region *metapb.Region, from, to, toStore uint64) Message {
	return Message{
		RegionID: region.GetId(), FromStore: s.cfg.StoreID, ToStore: toStore, FromPeer: from, ToPeer: to,
		ConfVer: region.GetRegionEpoch().GetConfVer(), Version: region.GetRegionEpoch().GetVersion(),
	}
}

// stepStoreMessage passes a message that is not raft's to its mechanism.
func (s *Store) stepStoreMessage(m Message) error {
	// These are for the store as a whole.
	switch extra := m.Extra.(type) {
	case *raftserverpb.StoreHeartbeat:
		return s.hibernation.stepHeartbeat(m, extra)
	case *raftserverpb.ReserveRegionId:
		return s.reservedIDs.stepRequest(m, extra)
	case *raftserverpb.RegionIdReply:
		return s.reservedIDs.stepReply(m, extra)
	}
	p, err := s.routeMessage(m)
	if err != nil {
		return err
	}
	switch extra := m.Extra.(type) {
	case *raftserverpb.SnapshotChunk:
		return p.receiver.stepChunk(m, extra)
	case *raftserverpb.SnapshotAck:
		if extra.GetSnapshotId() == 0 { // see reportLostData
			replicateAgain(p, m.FromPeer)
		} else {
			s.senders.stepAck(p, m, extra)
		}
	case *raftserverpb.CheckPeer:
		p.stale.stepCheckPeer(m)
	case *raftserverpb.PeerGone:
		return p.stale.stepPeerGone(m, extra)
	case *commitHint:
		return p.repair.stepCommitHint(m, extra)
	case *raftserverpb.Hibernate:
		p.idle.stepHibernate(m, extra)
	default:
		return errors.New("this store does not know the message's type")
	}
	return nil
}
