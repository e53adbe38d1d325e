// Package store is a multi-raft store modelled on TiKV's raftserver. What raft's RawNode is to one raft group, a Store is to
// all regions of which it has a peer.
//
// Its inputs are Step (a message from another store), Tick, Propose (a command and its callback) and Stop. Ready returns the
// driver's work, and Advance confirms that the work is done:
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
// The Store reads its engine and never writes it. It has no clocks except those of its Config, starts no goroutines, and is not safe
// for concurrent use. No call does much work, whatever the size of a region, because all regions wait for it. Work is bounded in
// pairs and bytes, never in time, so that a simulated run repeats.
//
// # The order in which to read
//
// Each file has one mechanism. A type holds its state, says what is always true of it, and is changed only in that file.
//
//  1. store.go: the inputs of the loop.
//  2. peer.go: one region's replica, which has one field for each mechanism.
//  3. propose.go: how a command gets into the log, or is refused.
//  4. callback.go: where its callback waits, and every way in which it succeeds or fails.
//  5. ready.go: what is written and sent, and in which order.
//  6. apply.go: what a committed entry does; execute.go has the keys, and client_sessions.go the retries.
//  7. read.go: why a read without a log entry is linearizable; lease.go saves its round trip, and rests on promise.go.
//
// The other files can be read in any order:
//
//   - Roles: election.go, transfer_leader.go, peer_activity.go, hibernate.go.
//   - Peers that come and go: peer_lifecycle.go, conf_change.go, quorum_guard.go, members.go, stale_peer.go, landmarks.go.
//   - Many regions: region_index.go, split.go, region_ids.go, region_size.go.
//   - The log: log.go, log_compaction.go, snapshot_send.go, snapshot_slots.go, snapshot_window.go, snapshot_receive.go, snapshot_install.go.
//   - Bounded memory: backlog.go, large_responses.go.
//   - Real networks and disks: outbox.go, quickest_follower.go, log_size.go, write_behind.go.
//   - What comes from outside: message.go, wire_format.go, message_validation.go, request_validation.go, errors.go, config.go.
//   - The engine: storage_format.go, bootstrap.go, export.go, recover.go.
//   - Viewers and lessons: observer.go, status.go, inspect.go, raft_internals.go, planted_bugs.go, changed_rules.go, old_revisions.go.
//
// A safety rule is a short function. If a lesson can break the rule, one line of that function mentions a planted bug. Read the
// correct store by taking has(Bug…) as false, and a function bug… as doing nothing. The same goes for a function old…, which
// repeats a saved run as an earlier release played it.
package store

import (
	"errors"
	"fmt"

	"github.com/tidwall/btree"
	"go.etcd.io/raft/v3"

	"raftplay/core/engine"
	errorpb "raftplay/core/pb/errorpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	"raftplay/core/region"
)

// Store holds one peer of each of its regions and drives them together. See the package documentation.
type Store struct {
	cfg Config
	// observers has those of cfg.
	observers []RareObserver
	// peers has every peer that is not destroyed, by the id of its region, and regionIDs has these ids in ascending order.
	peers     map[uint64]*peer
	regionIDs []uint64
	// peersByStartKey indexes the initialized peers by the start keys of their regions, which never overlap.
	peersByStartKey btree.Map[string, *peer]
	// overlay is the engine as it will be once the outstanding batch is written.
	overlay *engine.Overlay

	round       readyRound
	responses   []dueResponse // for the next Advance, Respond or Stop, in the order in which they became known
	readBytes   int           // of the reads among them
	backlog     backlog
	recent      recentResponses
	promises    storedPromises
	snapshots   snapshotSenders
	receivers   snapshotReceivers
	hibernation hibernation
	scanBudget  scanBudget
	// memberStores are the stores with members of any region, in ascending order, if this tick has needed them.
	memberStores []uint64
	// lostReplicasIn02 is set by Open.
	lostReplicasIn02 bool

	stopping        bool // from PrepareStop on
	stopped         bool
	commandsApplied uint64
}

// Open starts a store from the state in its engine. It fails if the engine is empty, belongs to another store, has an
// unknown format or is inconsistent, and if the raft library no longer has the fields that control the election timer.
func Open(cfg Config) (*Store, error) {
	cfg.Limits.fillDefaults()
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
	cfg.resolveRevision()
	s := &Store{cfg: cfg, peers: map[uint64]*peer{}, overlay: engine.NewOverlay(cfg.Engine)}
	s.refillScanBudget()
	s.observers = cfg.listObservers()
	s.snapshots = newSnapshotSenders(cfg.Incarnation)
	if err := s.openPeers(); err != nil {
		return nil, fmt.Errorf("open store %d: %w", cfg.StoreID, err)
	}
	return s, nil
}

// openPeers opens all stored peers, except for tombstones.
func (s *Store) openPeers() error {
	states, err := regionStates(s.cfg.Engine)
	if err != nil {
		return err
	}
	if err := s.openPromises(); err != nil {
		return err
	}
	for _, state := range states {
		if state.GetState() == raftserverpb.PeerState_PEER_STATE_TOMBSTONE {
			s.lostReplicasIn02 = s.lostReplicasIn02 || isTombstoneOf02(state, s.cfg.StoreID)
			continue
		}
		p, err := openPeer(s, state)
		if err != nil {
			return err
		}
		p.assumePromiseAfterRestart()
		if other := s.overlapping(p.region); p.initialized() && other != nil {
			return fmt.Errorf("regions %d and %d overlap", other.region.GetId(), p.region.GetId())
		}
		s.add(p)
		p.discardInterruptedSnapshot()
	}
	return nil
}

// Step takes a message from another store and owns it from then on; within one process, pass a Clone. An error says in one
// sentence why the message was refused. A refused message changes nothing, except that it may schedule the removal of a
// peer that was replaced, or a reply: to a sender that was removed from its region, or to a leader that relies on data which
// this store has lost.
func (s *Store) Step(m Message) error {
	p, err := s.admit(m)
	if p == nil {
		return err
	}
	return p.step(m)
}

// admit returns the peer whose raft must get a message. It returns nil if the message is refused, or was for the store itself.
func (s *Store) admit(m Message) (*peer, error) {
	if s.stopped {
		return nil, fmt.Errorf("S%d has stopped", s.cfg.StoreID)
	}
	switch extra := m.Extra.(type) {
	case *raftserverpb.StoreHeartbeat:
		return nil, s.stepStoreHeartbeat(m, extra)
	case *raftserverpb.ReserveRegionId:
		return nil, s.stepReserveRegionID(m, extra)
	case *raftserverpb.RegionIdReply:
		return nil, s.stepRegionIDReply(m, extra)
	}
	if err := s.checkRoomFor(m); err != nil {
		return nil, err
	}
	p, err := s.routeMessage(m)
	if err != nil {
		return nil, err
	}
	if m.Raft == nil {
		return nil, s.stepStoreMessage(p, m)
	}
	if err := p.validate(m); err != nil {
		if errors.Is(err, errDataMissing) {
			p.requestData(m)
		}
		return nil, err
	}
	s.registerPeer(p)
	p.sendCommitHint(m)
	p.yieldToNewerVoter(m)
	p.answerOldLeaderAsLearner(m)
	return p, nil
}

// Tick advances the timers of all regions that do not hibernate by one tick.
func (s *Store) Tick() {
	s.tickHibernated()
	s.refillScanBudget()
	s.memberStores = nil
	for _, p := range s.hibernation.awakePeers() {
		p.tick()
	}
	s.tickSnapshots()
	s.tickRecentResponses()
	s.tickPromises()
}

// Propose takes a command, which must not be modified from then on. The callback receives the response, exactly once,
// inside a later Advance, Respond or Stop; a stopped Store responds immediately. A command without a region id is routed to
// the region that holds its first key, at that region's current epoch.
func (s *Store) Propose(req *raftcmdpb.RaftCommandRequest, callback Callback) {
	if s.stopped {
		callback(storeStopped(notApplied, s.cfg.StoreID))
		return
	}
	cmd := command{request: req, callback: callback, bytes: raftcmdpb.CommandBytes(req)}
	s.backlog.hold(cmd)
	if resp := s.propose(&cmd); resp != nil {
		s.queueResponse(cmd, resp)
	}
}

// PrepareStop lets each Ready from now on write all that is applied, so that the next start has nothing to apply again. Calling it is
// optional.
func (s *Store) PrepareStop() {
	s.stopping = true
	for _, id := range s.regionIDs {
		s.peers[id].flushSoon()
	}
}

// Stop stops the store and responds to every pending command. The engine keeps its state.
func (s *Store) Stop() {
	if s.stopped {
		return
	}
	for _, id := range s.regionIDs {
		s.peers[id].failPending(func(outcome errorpb.Outcome) *response { return storeStopped(outcome, s.cfg.StoreID) })
	}
	s.stopped = true
	s.snapshots.close()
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
		if p.role != raft.StateLeader {
			continue
		}
		if member := region.PeerOn(p.region, storeID); member != nil && member.GetId() != p.id {
			p.rn.ReportUnreachable(member.GetId())
			p.afterStep()
		}
	}
}

// SetObserver replaces Config.Observer. Nil removes it.
func (s *Store) SetObserver(o Observer) {
	s.cfg.Observer = o
	s.observers = s.cfg.listObservers()
	for _, id := range s.regionIDs {
		s.peers[id].observeCommitsFromHere()
	}
}
