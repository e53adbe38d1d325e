// Package store is a multi-raft store modelled on TiKV's raftserver. The keys are divided into ranges called regions. Each region is
// a raft group, and its replica on a store is called a peer. What raft's RawNode is to one group, a Store is to all of its peers.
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
// keys and bytes, never in time, so that a simulated run repeats.
//
// # Where to start
//
// Read store.go and peer.go, and then follow one of these. The first file of each begins with the whole path.
//
//   - A put: propose.go, callback.go, ready.go, apply.go, state_machine.go. write_behind.go and batch.go say when its key is written.
//   - A read: read.go, and reading.go for seeks and scans. A lease saves its round trip (lease.go), and rests on the followers' promise.go.
//   - An election: election.go.
//   - A split: split.go.
//   - A snapshot: snapshot_send.go, snapshot_receive.go, snapshot_install.go.
//
// State belongs to mechanisms: types with a field each in peer or Store, which alone change it. So a line such as p.compaction.tick()
// names its subject, and you can pass over it while you follow another one. These files are not on the paths above:
//
//   - Retries: client_sessions.go, session_expiry.go, large_responses.go.
//   - Leaders and idle regions: transfer_leader.go, peer_activity.go, hibernate.go.
//   - Members: conf_change.go, members.go, quorum_guard.go, peer_lifecycle.go.
//   - Peers that have missed a change: stale_peer.go, election_repair.go, admin_history.go.
//   - Many regions: peer_index.go, region_ids.go, region_size.go.
//   - The log: log.go, entry_cache.go, log_compaction.go, log_size.go, replication.go.
//   - Real networks and disks: backlog.go, snapshot_window.go, snapshot_slots.go, outbox.go, quickest_follower.go.
//   - What comes from outside: message.go, wire_format.go, message_validation.go, request_validation.go, errors.go, config.go.
//   - The engine: storage_format.go, migrations.go, bootstrap.go, export.go.
//   - After a majority is lost for good: rebuild.go, recover.go.
//   - Raft's private fields: raft_internals.go, raft_assumptions.go.
//   - Viewers and lessons: observer.go, status.go, inspect.go, planted_bugs.go, changed_rules.go.
//
// A safety rule is a short function. If a lesson can break the rule, one line of that function mentions a planted bug. Read the
// correct store by taking Bugs.Has(Bug…) as false, and a function bug… as doing nothing. It then returns false or nil, or the log,
// entries or ranges that it was given.
package store

import (
	"errors"
	"fmt"

	"go.etcd.io/raft/v3/raftpb"

	"raftplay/core/engine"
	errorpb "raftplay/core/pb/errorpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	"raftplay/core/region"
)

// Store holds one peer of each of its regions and drives them together. See the package documentation.
type Store struct {
	cfg   Config
	peers peerIndex
	loop  readyLoop
	// overlay is the engine as it will be once the outstanding batch is written. Peers read through it.
	overlay *engine.Overlay
	// responses wait for the next Advance, Respond or Stop, in the order in which they became known.
	responses []dueResponse

	// These mechanisms are shared by all peers.
	backlog       backlog
	numbers       storedNumbers
	promiseLength promiseLength
	reservedIDs   reservedIDs
	senders       snapshotSenders
	receiverTurns receiverTurns
	hibernation   hibernation
	recent        recentResponses
	sweeper       sessionSweeper
	longReads     longReads
	scanBudgets   scanBudgets
	rebuilder     rebuilder
	migrations    migrations

	// observers has those of cfg.
	observers       []RareObserver
	commandsApplied uint64
	stopping        bool // from PrepareStop on
	stopped         bool
}

// Open starts a store from the state in its engine. It fails if the engine is empty, belongs to another store, has an
// unknown format or is inconsistent, and if the program is built with a version of raft that works differently inside.
func Open(cfg Config) (*Store, error) {
	cfg.Limits.fillDefaults()
	if err := cfg.validate(); err != nil {
		return nil, fmt.Errorf("store configuration: %w", err)
	}
	if err := checkRaftOnce(); err != nil {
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
	s := newStore(cfg)
	if err := s.openPeers(); err != nil {
		return nil, fmt.Errorf("open store %d: %w", cfg.StoreID, err)
	}
	return s, nil
}

func newStore(cfg Config) *Store {
	s := &Store{cfg: cfg, overlay: engine.NewOverlay(cfg.Engine), observers: cfg.listObservers()}
	s.peers = peerIndex{byRegion: map[uint64]*peer{}}
	s.backlog = backlog{cfg: &s.cfg}
	s.numbers = storedNumbers{s: s}
	s.promiseLength = promiseLength{s: s}
	s.reservedIDs = reservedIDs{s: s}
	s.senders = newSnapshotSenders(s)
	s.receiverTurns = receiverTurns{limits: &s.cfg.Limits}
	s.hibernation = hibernation{s: s}
	s.recent = recentResponses{cfg: &s.cfg}
	s.rebuilder = rebuilder{s: s}
	s.sweeper = sessionSweeper{s: s}
	s.scanBudgets.refill(&s.cfg.Limits)
	s.longReads = longReads{s: s, budget: cfg.Limits.touchBudget()}
	return s
}

// openPeers opens all stored peers, except for tombstones.
func (s *Store) openPeers() error {
	states, err := regionStates(s.cfg.Engine)
	if err != nil {
		return err
	}
	if err := s.promiseLength.open(); err != nil {
		return err
	}
	for _, state := range states {
		if state.GetState() == raftserverpb.PeerState_PEER_STATE_TOMBSTONE {
			s.migrations.noteTombstone(state, s.cfg.StoreID)
			continue
		}
		p, err := openPeer(s, state)
		if err != nil {
			return err
		}
		if other := s.peers.overlapping(p.region); p.initialized() && other != nil {
			return fmt.Errorf("regions %d and %d overlap", other.region.GetId(), p.region.GetId())
		}
		s.addPeer(p)
		p.promise.assumeAfterRestart(p.term)
		p.receiver.discardInterrupted()
	}
	return nil
}

// Step takes a message from another store and owns it from then on; within one process, pass a Clone. An error says in one
// sentence why the message was refused. Raft never sees a refused message, but the store may still learn from it that one side is
// outdated: it may reply to a sender that was removed, remove a peer that was replaced, or commit a split that it has missed.
func (s *Store) Step(m Message) error {
	if s.stopped {
		return fmt.Errorf("S%d has stopped", s.cfg.StoreID)
	}
	if m.Extra != nil {
		return s.stepStoreMessage(m)
	}
	p, err := s.admit(m)
	if err != nil {
		return err
	}
	return p.step(m)
}

// admit returns the peer whose raft must get a message, or the reason why none may.
func (s *Store) admit(m Message) (*peer, error) {
	// Find the receiver. For the first message of a region, this is a new peer that is not in the store yet.
	p, err := s.routeMessage(m)
	if err != nil {
		return nil, err
	}
	// Refuse what raft must not see. Nothing has changed so far, so a bad message leaves no peer behind.
	if err := validateMessage(p, m.Raft); err != nil {
		if errors.Is(err, errDataMissing) {
			reportLostData(p, m)
		}
		return nil, err
	}
	// Keep the promise on which a leader's lease rests.
	if kind := m.Raft.GetType(); kind == raftpb.MsgVote || kind == raftpb.MsgPreVote {
		if err := p.promise.checkVote(m.Raft, p.raftWithholdsVote()); err != nil {
			return nil, err
		}
	}
	// Accept the message. Its epoch, which raft never sees, may show that one of the two peers has missed a membership change.
	s.registerPeer(p)
	p.repair.inspect(m)
	return p, nil
}

// Tick advances the timers of all regions that do not hibernate by one tick.
func (s *Store) Tick() {
	s.hibernation.tick() // first, because it may wake peers
	s.scanBudgets.refillForTick(&s.cfg.Limits)
	s.longReads.refill()
	s.peers.forgetMemberStores()
	for _, p := range s.hibernation.awakePeers() {
		p.tick()
	}
	s.scanBudgets.tick()
	s.senders.tick()
	s.recent.tick()
	s.sweeper.tick()
	s.promiseLength.tick()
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
	for p := range s.peers.all {
		p.data.flushSoon()
	}
}

// Stop stops the store and responds to every pending command. The engine keeps its state.
func (s *Store) Stop() {
	if s.stopped {
		return
	}
	for p := range s.peers.all {
		p.failPending(func(outcome errorpb.Outcome) *response { return storeStopped(outcome, s.cfg.StoreID) })
	}
	s.longReads.failAll(storeStopped(notApplied, s.cfg.StoreID))
	s.stopped = true
	s.senders.close()
	s.runCallbacks()
}

// ReportUnreachable notifies the regions led by this store that a message to another store was lost. Raft then sends that
// store's peers one append at a time until they respond (MsgUnreachable). A false report does no harm.
func (s *Store) ReportUnreachable(storeID uint64) {
	if s.stopped {
		return
	}
	for p := range s.peers.all {
		if !p.isLeader() {
			continue
		}
		if member := region.PeerOn(p.region, storeID); member != nil && member.GetId() != p.id {
			p.raft.ReportUnreachable(member.GetId())
			p.afterStep()
		}
	}
}
