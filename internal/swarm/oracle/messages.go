package oracle

import (
	"fmt"
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/store"
)

// Messages checks that a message claims nothing untrue about the members. Its receiver relies on
// that, but is harmed only in a rare state:
//
//   - A request goes to a member of the epoch that it names. Otherwise the receiving store takes its
//     own peer for an earlier one, and deletes it.
//   - A removed peer acknowledges only entries that it has written or applied.
//
// It needs the events and the messages of a simulation.
type Messages struct {
	members map[configurationID][]*metapb.Peer
	// held has the last entry that a store has written or applied.
	held map[replicaID]uint64
	// removed has the peer that a store has destroyed last, unless a split or a crash has brought it back.
	removed map[replicaID]uint64
}

type configurationID struct{ regionID, confVer uint64 }

// NewMessages returns the check for a run.
func NewMessages() *Messages {
	return &Messages{members: map[configurationID][]*metapb.Peer{}, held: map[replicaID]uint64{}, removed: map[replicaID]uint64{}}
}

// Sending returns an error for a request to a peer that is no member.
func (c *Messages) Sending(m *store.Message) error {
	switch m.Raft.GetType() {
	case raftpb.MsgApp, raftpb.MsgHeartbeat, raftpb.MsgVote, raftpb.MsgPreVote:
	default:
		return nil
	}
	members, known := c.members[configurationID{m.RegionID, m.ConfVer}]
	if !known || slices.ContainsFunc(members, func(p *metapb.Peer) bool { return p.GetId() == m.ToPeer }) {
		return nil
	}
	return fmt.Errorf("S%d addresses peer %d as a member of region %d at conf_ver %d, which it is not",
		m.FromStore, m.ToPeer, m.RegionID, m.ConfVer)
}

// Event returns an error for an acknowledgement of entries that a removed peer has never held.
func (c *Messages) Event(e *sessionpb.Event) error {
	hold := func(regionID, index uint64) {
		id := replicaID{e.GetStoreId(), regionID}
		c.held[id] = max(c.held[id], index)
	}
	switch b := e.GetBody().(type) {
	case *sessionpb.Event_RegionChanged:
		r := b.RegionChanged.GetRegion()
		c.members[configurationID{r.GetId(), r.GetRegionEpoch().GetConfVer()}] = r.GetPeers()
	case *sessionpb.Event_WriteStarted:
		for _, w := range b.WriteStarted.GetPeers() {
			hold(w.GetRegionId(), w.GetLastIndex())
		}
	case *sessionpb.Event_Applied:
		hold(b.Applied.GetRegionId(), b.Applied.GetIndex())
	case *sessionpb.Event_PeerDestroyed:
		c.removed[replicaID{e.GetStoreId(), b.PeerDestroyed.GetRegionId()}] = b.PeerDestroyed.GetPeerId()
	case *sessionpb.Event_PeerCreated:
		delete(c.removed, replicaID{e.GetStoreId(), b.PeerCreated.GetPeer().GetRegion().GetId()})
	case *sessionpb.Event_StoreStarted:
		for _, peer := range b.StoreStarted.GetStore().GetPeers() {
			delete(c.removed, replicaID{e.GetStoreId(), peer.GetRegion().GetId()})
		}
	case *sessionpb.Event_MessageSent:
		return c.checkAcknowledgement(b.MessageSent.GetMessage())
	}
	return nil
}

func (c *Messages) checkAcknowledgement(m *sessionpb.Message) error {
	if m.GetType() != sessionpb.MessageType_MESSAGE_TYPE_APPEND_RESPONSE || m.GetReject() || m.GetCopyOf() != 0 {
		return nil
	}
	id := replicaID{m.GetFromStore(), m.GetRegionId()}
	if c.removed[id] != m.GetFromPeer() || m.GetIndex() <= c.held[id] {
		return nil
	}
	return fmt.Errorf("S%d acknowledges entry %d of region %d, but has deleted its replica without ever writing that entry",
		id.storeID, m.GetIndex(), id.regionID)
}
