// Package store is a multi-raft store modelled on TiKV's raftserver. What raft's RawNode is to one raft group, a Store is to
// all regions of which it has a peer.
//
// Its inputs are Step (a message from another store), Tick, Propose (a command and its callback) and Stop. Ready returns the
// driver's work: a batch to write, whether it must be synced, the messages that may be sent at once, and those that must wait
// until the batch is durable. Advance confirms that the work is done:
//
//	for {
//		// inputs: s.Step(m), s.Tick(), s.Propose(request, callback)
//		rd, ok := s.Ready()
//		if !ok { continue }
//		send(rd.Messages)            // a leader's appends and heartbeats do not wait for its own disk
//		engine.Write(rd.Batch)
//		if rd.MustSync { engine.Sync() }
//		send(rd.MessagesAfterSync)   // acknowledgements and votes promise durability
//		s.Advance()
//	}
//
// Between Ready and Advance, the Store accepts further inputs, and a driver with a slow disk may call Respond; Ready returns
// nothing until Advance. If writing or syncing fails, the driver must drop the Store and open a new one from the engine.
//
// A command passes through propose.go, peer.go (the peer's part in a Ready) and apply.go; reads through read.go. Regions are
// changed in conf_change.go and split.go, and peers are created and destroyed in peer_lifecycle.go. The reasons for the
// design are in docs/decisions.
//
// No call does much work, whatever the size of a region, because all regions wait for it; see docs/decisions/bounded-work.md.
//
// The Store reads its engine and never writes it. It has no clock except Config.Now, starts no goroutines, and is not safe
// for concurrent use.
package store

import (
	"errors"
	"fmt"

	"github.com/tidwall/btree"
	"go.etcd.io/raft/v3"
	"google.golang.org/protobuf/proto"

	"raftplay/core/engine"
	errorpb "raftplay/core/pb/errorpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	"raftplay/core/region"
)

// Store holds one peer of each of its regions and drives them together. See the package documentation.
type Store struct {
	cfg       Config
	peers     map[uint64]*peer
	regionIDs []uint64 // ascending
	// peersByStartKey indexes the initialized peers by the start keys of their regions, which never overlap.
	peersByStartKey btree.Map[string, *peer]
	// overlay is the engine as it will be once the outstanding batch is written.
	overlay *engine.Overlay

	dirty            []*peer // may have something for the next Ready
	readyPeers       []*peer // contributed to the outstanding Ready
	readyOutstanding bool
	mustSync         bool // of the last Ready
	readsServed      bool // by Respond, since the last Ready
	// buildingReady is set inside Ready, while peers may be partly updated.
	buildingReady bool
	// The parts of the last Ready, whose memory the next one reuses.
	batch               engine.Batch
	messages, afterSync []Message
	writes              []PeerWrite

	// Messages of the stores themselves, not raft's, for the next Ready: to be sent at once, and once its batch is durable.
	storeMessages, storeMessagesAfterSync []Message

	outgoingSnapshots []*snapshotSender // in the order in which they began
	lastSnapshotID    uint64
	hibernation       hibernation
	scanBudget        scanBudget
	// memberStores are the stores with members of any region, in ascending order, if this tick has needed them.
	memberStores []uint64

	pendingCallbacks []pendingCallback // called by the next Advance, Respond or Stop
	stopped          bool

	commandsApplied uint64
}

// Open starts a store from the state in its engine. It fails if the engine is empty, belongs to another store, has an
// unknown format or is inconsistent, and if the raft library no longer has the fields that control the election timer.
func Open(cfg Config) (*Store, error) {
	if err := cfg.validate(); err != nil {
		return nil, fmt.Errorf("store configuration: %w", err)
	}
	if err := timerSelfTest(); err != nil {
		return nil, err
	}
	ident := &raftserverpb.StoreIdent{}
	if err := load(cfg.Engine, identKey, ident); err != nil {
		return nil, fmt.Errorf("open store %d: %w", cfg.StoreID, err)
	}
	if ident.GetStoreId() != cfg.StoreID {
		return nil, fmt.Errorf("open store %d: the engine belongs to store %d", cfg.StoreID, ident.GetStoreId())
	}
	if ident.GetFormatVersion() != formatVersion {
		return nil, fmt.Errorf("open store %d: the engine's format is %d, this store knows %d",
			cfg.StoreID, ident.GetFormatVersion(), formatVersion)
	}
	s := &Store{cfg: cfg, peers: map[uint64]*peer{}, overlay: engine.NewOverlay(cfg.Engine), scanBudget: scanBudgetFull}
	s.lastSnapshotID = cfg.Incarnation * snapshotIDsPerIncarnation
	var broken error
	err := cfg.Engine.Ascend(regionKey(0), []byte{localPrefix, regionSpace + 1}, func(_, value []byte) bool {
		broken = s.openRegion(value)
		return broken == nil
	})
	if err := errors.Join(err, broken); err != nil {
		return nil, fmt.Errorf("open store %d: %w", cfg.StoreID, err)
	}
	return s, nil
}

// openRegion opens the peer of a stored RegionLocalState, unless it is a tombstone.
func (s *Store) openRegion(stored []byte) error {
	state := &raftserverpb.RegionLocalState{}
	if err := proto.Unmarshal(stored, state); err != nil {
		return fmt.Errorf("read a region's state: %w", err)
	}
	if state.GetState() == raftserverpb.PeerState_PEER_STATE_TOMBSTONE {
		return nil
	}
	p, err := openPeer(s, state)
	if err != nil {
		return err
	}
	p.delayVotesAfterRestart()
	if other := s.overlapping(p.region); p.initialized && other != nil {
		return fmt.Errorf("regions %d and %d overlap", other.region.GetId(), p.region.GetId())
	}
	s.add(p)
	if p.hasStagedPairs() {
		p.clearStaged = true // left by a snapshot that a restart interrupted
		p.afterStep()
	}
	return nil
}

// SetObserver replaces Config.Observer. Nil removes it.
func (s *Store) SetObserver(o Observer) {
	s.cfg.Observer = o
	for _, id := range s.regionIDs {
		p := s.peers[id]
		p.commit = p.rn.BasicStatus().GetCommit()
	}
}

// Step takes a message from another store and owns it from then on; within one process, pass a Clone. An error says in one
// sentence why the message was refused. A refused message changes nothing, except that it may schedule the removal of a
// peer that was replaced, or a reply: to a sender that was removed from its region, or to a leader that relies on data which
// this store has lost.
func (s *Store) Step(m Message) error {
	if s.stopped {
		return fmt.Errorf("S%d has stopped", s.cfg.StoreID)
	}
	if beat, ok := m.Extra.(*raftserverpb.StoreHeartbeat); ok {
		return s.stepStoreHeartbeat(m, beat)
	}
	p, err := s.routeMessage(m)
	if err != nil {
		return err
	}
	if m.Raft == nil {
		return s.stepStoreMessage(p, m)
	}
	if err := p.validate(m); err != nil {
		if errors.Is(err, errDataMissing) {
			p.requestData(m)
		}
		return err
	}
	s.registerPeer(p)
	p.sendCommitHint(m)
	return p.step(m)
}

// Tick advances the timers of all regions that do not hibernate by one tick.
func (s *Store) Tick() {
	s.tickHibernated()
	s.hibernation.pruneAwake()
	s.scanBudget, s.memberStores = scanBudgetFull, nil
	for _, p := range s.hibernation.awake {
		p.rn.Tick()
		p.tick()
		p.afterStep()
	}
	s.tickSnapshots()
}

// Propose takes a command, which must not be modified from then on. The callback receives the response, exactly once,
// inside a later Advance, Respond or Stop; a stopped Store responds immediately. A command without a region id is routed to
// the region that holds its first key, at that region's current epoch.
func (s *Store) Propose(req *raftcmdpb.RaftCommandRequest, callback Callback) {
	if s.stopped {
		callback(storeStopped(notApplied, s.cfg.StoreID))
		return
	}
	if err := CheckRequest(req, s.cfg.Limits); err != nil {
		s.queueResponse(req, callback, invalidRequest(err))
		return
	}
	if req.GetStatus().GetType() == raftcmdpb.StatusType_STATUS_TYPE_STORE_STATS {
		s.queueResponse(req, callback, s.storeStats())
		return
	}
	req, p := s.routeCommand(req)
	if req.GetStatus().GetType() == raftcmdpb.StatusType_STATUS_TYPE_PEER {
		s.queueResponse(req, callback, s.peerStatus(req.GetHeader().GetRegionId(), p))
		return
	}
	if p == nil {
		s.queueResponse(req, callback, regionNotFound(notApplied, s.cfg.StoreID, req.GetHeader().GetRegionId()))
		return
	}
	if resp := p.propose(req, callback); resp != nil {
		s.queueResponse(req, callback, resp)
	}
}

// Stop stops the store and responds to every pending command. The engine keeps its state.
func (s *Store) Stop() {
	if s.stopped {
		return
	}
	for _, id := range s.regionIDs {
		s.peers[id].failPending(func(outcome errorpb.Outcome) *response {
			return storeStopped(outcome, s.cfg.StoreID)
		})
	}
	s.stopped = true
	for _, o := range s.outgoingSnapshots {
		o.close()
	}
	s.outgoingSnapshots = nil
	s.runCallbacks()
}

// ReportUnreachable notifies the regions led by this store that a message to another store was lost. Raft then sends that
// store's peers one append at a time until they respond (MsgUnreachable). A false report does no harm.
func (s *Store) ReportUnreachable(storeID uint64) {
	if s.stopped {
		return
	}
	for _, id := range s.regionIDs {
		p := s.peers[id]
		if p.state != raft.StateLeader {
			continue
		}
		if member := region.PeerOn(p.region, storeID); member != nil && member.GetId() != p.id {
			p.rn.ReportUnreachable(member.GetId())
			p.afterStep()
		}
	}
}
