// Package raftwatch lets a program on go.etcd.io/raft show itself on raftplay's page: roles, log and messages, as they happen. It works
// with a Node and with a RawNode, and costs next to nothing while nobody watches. docs/raftwatch.md shows how to use it.
package raftwatch

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"raftplay/core/event"
	"raftplay/core/event/record"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/store"
	"raftplay/internal/text/usertext"
	"raftplay/server/internal/live/api"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// Config describes a node of a raft group.
type Config struct {
	// ID is the node's own, and Addresses has a host:port for each node of the group. The node can be watched at its own. Everybody
	// who can connect there sees its messages and its log.
	ID        uint64
	Addresses map[uint64]string
	// Status is the method of the program's Node or RawNode, and Storage what raft reads its log from.
	Status  func() raft.Status
	Storage raft.Storage
	// Describe returns what the data of a log entry says, in a few words. Without it, the page shows only the size. It may return
	// any bytes. Only Saving and Saved call it.
	Describe func(data []byte) string
}

const (
	clusterID = 1
	regionID  = 1
	// idMax is the highest ID that the page can show.
	idMax = 1<<53 - 1
	// textBytesMax is where the program's texts are cut.
	textBytesMax = 256
)

// Watched is a node that can be watched. Saving and Saved are called from the loop that handles Ready, Received from any goroutine.
type Watched struct {
	cfg         Config
	incarnation uint64
	server      *grpc.Server
	api         *api.Server

	mu         sync.Mutex
	watchers   []*watcher
	remembered remembered
	// missedSaving says that nobody watched when the last Ready began to be saved.
	missedSaving bool
	// undescribed says that watchers have got entries without their descriptions.
	undescribed bool
	// cluster has the state of this node as its events describe it, while somebody watches.
	cluster                  event.Cluster
	entries                  record.EntryCache
	messages, writes         uint64
	events, applied, elected uint64
}

// New makes a node watchable until Close.
func New(cfg Config) (*Watched, error) {
	for id := range cfg.Addresses {
		if id == 0 || id > idMax {
			return nil, fmt.Errorf("raftwatch: the ID of a node must be from 1 to 2^53-1, not %d", id)
		}
	}
	if cfg.Addresses[cfg.ID] == "" || cfg.Status == nil || cfg.Storage == nil {
		return nil, errors.New("raftwatch: the node's own address, Status and Storage are needed")
	}
	w := &Watched{cfg: cfg, incarnation: uint64(time.Now().UnixMicro()), server: grpc.NewServer()}
	var err error
	if w.api, err = api.New(api.Config{Store: served{w}}); err != nil {
		return nil, err
	}
	w.api.Register(w.server)
	listener, err := net.Listen("tcp", cfg.Addresses[cfg.ID])
	if err != nil {
		return nil, fmt.Errorf("raftwatch: %w", err)
	}
	go func() { _ = w.server.Serve(listener) }() // It ends with Close.
	return w, nil
}

// Close ends all connections.
func (w *Watched) Close() {
	w.api.Close()
	w.server.Stop()
}

// Saving is called with each Ready before it is saved.
func (w *Watched) Saving(rd raft.Ready) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.remembered.status == nil {
		w.remembered.load(&w.cfg)
		if len(w.watchers) > 0 {
			w.reportState("raft has started")
		}
	}
	if w.missedSaving = len(w.watchers) == 0; w.missedSaving {
		w.cluster = event.Cluster{}
		return
	}
	if w.undescribed {
		w.reportState("")
	}
	status := w.cfg.Status()
	w.followMembers(&status)
	w.followRole(&status)
	if !raft.IsEmptySnap(rd.Snapshot) {
		w.restore(rd.Snapshot)
	}
	if len(rd.Entries) == 0 && raft.IsEmptyHardState(rd.HardState) {
		return
	}
	w.writes++
	write := &sessionpb.PeerWrite{RegionId: regionID, Term: status.GetTerm(), Vote: status.GetVote(), Commit: status.GetCommit(), LastIndex: w.peer().GetLastIndex()}
	if n := len(rd.Entries); n > 0 {
		write.Entries, write.FirstIndex, write.LastIndex = w.describe(rd.Entries, w.cfg.Describe), rd.Entries[0].GetIndex(), rd.Entries[n-1].GetIndex()
	}
	w.add(&sessionpb.Event{Body: &sessionpb.Event_WriteStarted{WriteStarted: &sessionpb.WriteStarted{
		WriteId: w.writes, MustSync: true, Peers: []*sessionpb.PeerWrite{write},
	}}})
}

// Saved is called with each Ready once it is saved, before its messages are sent. It marks them, so that their arrival can be recognized.
func (w *Watched) Saved(rd raft.Ready) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.remembered.status == nil {
		return
	}
	w.remembered.saved(&rd, &w.cfg)
	if len(w.cluster.Stores) == 0 {
		return
	}
	if w.missedSaving {
		w.missedSaving = false
		w.reportState("")
	}
	if len(w.cluster.Stores[0].Writes) > 0 {
		w.add(&sessionpb.Event{Body: &sessionpb.Event_Synced{Synced: &sessionpb.Synced{WriteId: w.writes}}})
	}
	for _, m := range rd.Messages {
		if m.GetTo() == 0 || m.GetTo() > idMax || m.GetTo() == w.cfg.ID {
			continue // for the program's own storage threads
		}
		w.messages++
		mark(m, w.messages, w.incarnation)
		e := record.MessageSent(&store.Message{RegionID: regionID, FromStore: w.cfg.ID, ToStore: m.GetTo(), Raft: m})
		e.GetMessageSent().Message.Id = w.messages
		w.add(e)
	}
	if before := w.peer().GetCommit(); rd.HardState.GetCommit() > before {
		w.add(&sessionpb.Event{Body: &sessionpb.Event_Committed{Committed: &sessionpb.Committed{RegionId: regionID, Index: rd.HardState.GetCommit(), IndexBefore: before}}})
	}
	for _, e := range w.describe(rd.CommittedEntries, w.cfg.Describe) {
		w.applied++
		w.add(&sessionpb.Event{Body: &sessionpb.Event_Applied{Applied: &sessionpb.Applied{RegionId: regionID, Index: e.Index, Term: e.Term, Type: e.Type, Digest: e.Digest}}})
	}
	status := w.cfg.Status()
	w.followProgress(&status)
}

// Received is called with each message of another node before it is passed to Step.
func (w *Watched) Received(m *raftpb.Message) {
	id, incarnation := markOf(m)
	w.mu.Lock()
	defer w.mu.Unlock()
	if id != 0 && len(w.cluster.Stores) > 0 {
		w.observe(&rpcpb.ObservedEvent{Event: record.MessageDelivered(id, false), FromStore: m.GetFrom(), FromIncarnation: incarnation})
	}
}

// Messages carry their IDs in fields that raft does not know, and that every protobuf encoding keeps.
const (
	idField          = 5001
	incarnationField = 5002
)

func mark(m *raftpb.Message, id, incarnation uint64) {
	b := protowire.AppendVarint(protowire.AppendTag(nil, idField, protowire.VarintType), id)
	m.ProtoReflect().SetUnknown(protowire.AppendVarint(protowire.AppendTag(b, incarnationField, protowire.VarintType), incarnation))
}

func markOf(m *raftpb.Message) (id, incarnation uint64) {
	for b := m.ProtoReflect().GetUnknown(); len(b) > 0; {
		number, kind, n := protowire.ConsumeField(b)
		if n < 0 {
			return 0, 0
		}
		if kind == protowire.VarintType {
			_, _, tag := protowire.ConsumeTag(b)
			value, _ := protowire.ConsumeVarint(b[tag:])
			switch number {
			case idField:
				id = value
			case incarnationField:
				incarnation = value
			}
		}
		b = b[n:]
	}
	return id, incarnation
}

// The caller of all functions below holds the mutex.

func (w *Watched) peer() *sessionpb.PeerState { return w.cluster.Stores[0].Peers[0] }

// describe converts entries. Their data is the program's own.
func (w *Watched) describe(entries []*raftpb.Entry, describe func([]byte) string) []*sessionpb.LogEntry {
	converted := slices.Clone(w.entries.All(regionID, entries))
	for i, e := range converted {
		if e.Type == sessionpb.EntryType_ENTRY_TYPE_EMPTY {
			continue
		}
		converted[i] = &sessionpb.LogEntry{Index: e.Index, Term: e.Term, Type: e.Type, SizeBytes: e.SizeBytes, Digest: e.Digest}
		if e.Type == sessionpb.EntryType_ENTRY_TYPE_CONF_CHANGE {
			converted[i].Text = describeChange(entries[i])
		} else if describe != nil {
			converted[i].Text = printable(describe(entries[i].GetData()))
		}
	}
	return converted
}

// printable returns the beginning of a program's text as valid UTF-8, which protobuf requires.
func printable(text string) string {
	// The first cut saves work on a long text, and the second is for the room that escapes take.
	return usertext.Shorten(usertext.Terminal(usertext.Shorten(text, 2*textBytesMax)), textBytesMax)
}

var changeVerbs = map[raftpb.ConfChangeType]string{
	raftpb.ConfChangeAddNode: "add", raftpb.ConfChangeAddLearnerNode: "add learner", raftpb.ConfChangeRemoveNode: "remove", raftpb.ConfChangeUpdateNode: "update",
}

// describeChange returns what a change of members does, or "" if it leaves a joint configuration.
func describeChange(e *raftpb.Entry) string {
	change := &raftpb.ConfChangeV2{}
	if e.GetType() == raftpb.EntryConfChange {
		old := &raftpb.ConfChange{}
		_ = proto.Unmarshal(e.GetData(), old) // Raft itself has read it.
		change = old.AsV2()
	} else {
		_ = proto.Unmarshal(e.GetData(), change)
	}
	var changes []string
	for _, c := range change.GetChanges() {
		changes = append(changes, fmt.Sprintf("%s S%d", changeVerbs[c.GetType()], c.GetNodeId()))
	}
	return strings.Join(changes, ", ")
}

// reportState replaces the state by what is remembered. Only the program's loop may call it.
func (w *Watched) reportState(reason string) {
	reported := &sessionpb.StoreStateReported{Store: w.rememberedState(w.cfg.Describe), Reason: reason}
	w.add(&sessionpb.Event{Body: &sessionpb.Event_StoreStateReported{StoreStateReported: reported}})
}

func (w *Watched) restore(snapshot *raftpb.Snapshot) {
	index := snapshot.GetMetadata().GetIndex()
	p := event.ShallowCopy(w.peer())
	p.Entries, p.FirstIndex, p.LastIndex, p.SyncedIndex, p.Commit, p.Applied = nil, index+1, index, index, index, index
	w.add(&sessionpb.Event{Body: &sessionpb.Event_SnapshotRestored{SnapshotRestored: &sessionpb.SnapshotRestored{Peer: p}}})
}

// followMembers reports changes of the members, and of where the log begins.
func (w *Watched) followMembers(status *raft.Status) {
	p := w.peer()
	if now := regionOf(status, p.Region); now != p.Region {
		w.add(&sessionpb.Event{Body: &sessionpb.Event_RegionChanged{RegionChanged: &sessionpb.RegionChanged{
			Region: now, RegionBefore: p.Region, Reason: sessionpb.RegionChangeReason_REGION_CHANGE_REASON_CONF_CHANGE, Index: status.Applied,
		}}})
	}
	if first, err := w.cfg.Storage.FirstIndex(); err == nil && first > p.FirstIndex {
		w.add(&sessionpb.Event{Body: &sessionpb.Event_LogCompacted{LogCompacted: &sessionpb.LogCompacted{RegionId: regionID, FirstIndex: first, FirstIndexBefore: p.FirstIndex}}})
	}
}

// regionOf returns the members of the group, or before if they are the same.
func regionOf(status *raft.Status, before *metapb.Region) *metapb.Region {
	members := map[uint64]metapb.PeerRole{}
	voters, old := status.Config.Voters[0], status.Config.Voters[1]
	for id := range old {
		members[id] = metapb.PeerRole_PEER_ROLE_LEAVING_VOTER
	}
	for id := range status.Config.Learners {
		members[id] = metapb.PeerRole_PEER_ROLE_LEARNER
	}
	for id := range status.Config.LearnersNext {
		members[id] = metapb.PeerRole_PEER_ROLE_DEMOTING_VOTER
	}
	for id := range voters {
		members[id] = metapb.PeerRole_PEER_ROLE_VOTER
		if _, was := old[id]; len(old) > 0 && !was {
			members[id] = metapb.PeerRole_PEER_ROLE_INCOMING_VOTER
		}
	}
	region := &metapb.Region{Id: regionID, RegionEpoch: &metapb.RegionEpoch{ConfVer: before.GetRegionEpoch().GetConfVer() + 1, Version: 1}, Joint: len(old) > 0}
	for id, role := range members {
		region.Peers = append(region.Peers, &metapb.Peer{Id: id, StoreId: id, Role: role})
	}
	slices.SortFunc(region.Peers, func(a, b *metapb.Peer) int { return int(a.GetId()) - int(b.GetId()) })
	if before != nil && before.Joint == region.Joint && slices.EqualFunc(before.Peers, region.Peers, func(a, b *metapb.Peer) bool {
		return a.GetId() == b.GetId() && a.GetRole() == b.GetRole()
	}) {
		return before
	}
	return region
}

var roles = map[raft.StateType]sessionpb.Role{
	raft.StateFollower: sessionpb.Role_ROLE_FOLLOWER, raft.StatePreCandidate: sessionpb.Role_ROLE_PRE_CANDIDATE,
	raft.StateCandidate: sessionpb.Role_ROLE_CANDIDATE, raft.StateLeader: sessionpb.Role_ROLE_LEADER,
}

func (w *Watched) followRole(status *raft.Status) {
	p, role := w.peer(), roles[status.RaftState]
	if p.Role == role && p.Term == status.GetTerm() && p.Vote == status.GetVote() && p.Leader == status.Lead {
		return
	}
	if role == sessionpb.Role_ROLE_LEADER && p.Role != role {
		w.elected++
	}
	w.add(&sessionpb.Event{Body: &sessionpb.Event_RoleChanged{RoleChanged: &sessionpb.RoleChanged{
		RegionId: regionID, Role: role, RoleBefore: p.Role, Term: status.GetTerm(), TermBefore: p.Term, Vote: status.GetVote(), Leader: status.Lead,
	}}})
}

// followProgress reports how far the others are, if the node leads.
func (w *Watched) followProgress(status *raft.Status) {
	known := map[uint64]*raftcmdpb.PeerProgress{}
	for _, p := range w.peer().Progress {
		known[p.GetPeerId()] = p
	}
	var changed []*raftcmdpb.PeerProgress
	for id, p := range status.Progress {
		now := store.PeerProgress{PeerID: id, Match: p.Match, Next: p.Next, State: p.State, RecentActive: p.RecentActive, Learner: p.IsLearner, PendingSnapshot: p.PendingSnapshot}
		if converted := now.ToProto(&raftcmdpb.PeerProgress{}); !proto.Equal(known[id], converted) {
			changed = append(changed, converted)
		}
	}
	if len(changed) > 0 {
		slices.SortFunc(changed, func(a, b *raftcmdpb.PeerProgress) int { return int(a.GetPeerId()) - int(b.GetPeerId()) })
		w.add(&sessionpb.Event{Body: &sessionpb.Event_ProgressChanged{ProgressChanged: &sessionpb.ProgressChanged{RegionId: regionID, Progress: changed}}})
	}
}

func (w *Watched) add(e *sessionpb.Event) { w.observe(&rpcpb.ObservedEvent{Event: e}) }

// observe applies an event to the state and passes it on.
func (w *Watched) observe(o *rpcpb.ObservedEvent) {
	now := time.Now()
	o.Event.TimeMicros, o.Event.StoreId = now.UnixMicro(), w.cfg.ID
	w.cluster.Apply(o.Event)
	w.events++
	for _, each := range w.watchers {
		each.add(o, now)
	}
}
