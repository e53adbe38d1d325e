package store

import (
	"errors"
	"fmt"
	"reflect"
	"sync"
	"unsafe"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
)

// raftInternals points to unexported fields of one RawNode's raft. Raft v3.7 draws election timeouts from crypto/rand and
// does not expose the elapsed time; deterministic simulation and observers need both. It also never takes back an
// acknowledgement, not even of a peer that has lost its data. Only this file uses reflection for
// it, and openRaftInternals fails if a future version of raft has changed a field. See docs/decisions/election-timer.md.
type raftInternals struct {
	term    *uint64
	vote    *uint64
	lead    *uint64
	state   *raft.StateType
	elapsed *int
	timeout *int
	// progress is the leader's view of its peers. In a correct store, only peer.replicateAgain modifies it.
	progress *tracker.ProgressTracker

	// committed is modified only for a landmark, and by a changed rule.
	committed *uint64
	// These have what raft has added to its log, and whose Ready has not been advanced yet.
	unstable         *[]*raftpb.Entry
	unstableSnapshot **raftpb.Snapshot
	// These are for takeBackAfter.
	applying, applyingBytes *uint64
	stepsOnAdvance          *[]*raftpb.Message
}

// timerSelfTest runs testTimer once per process.
var timerSelfTest = sync.OnceValue(testTimer)

func openRaftInternals(rn *raft.RawNode) (view raftInternals, err error) {
	node := reflect.ValueOf(rn)
	err = errors.Join(
		point(&view.term, node, "raft", "Term"),
		point(&view.vote, node, "raft", "Vote"),
		point(&view.lead, node, "raft", "lead"),
		point(&view.state, node, "raft", "state"),
		point(&view.elapsed, node, "raft", "electionElapsed"),
		point(&view.timeout, node, "raft", "randomizedElectionTimeout"),
		point(&view.progress, node, "raft", "trk"),
		point(&view.committed, node, "raft", "raftLog", "committed"),
		point(&view.applying, node, "raft", "raftLog", "applying"),
		point(&view.applyingBytes, node, "raft", "raftLog", "applyingEntsSize"),
		point(&view.unstable, node, "raft", "raftLog", "unstable", "entries"),
		point(&view.unstableSnapshot, node, "raft", "raftLog", "unstable", "snapshot"),
		point(&view.stepsOnAdvance, node, "stepsOnAdvance"),
	)
	return view, err
}

// point sets a pointer to the field at the end of a path.
func point[T any](pointer **T, from reflect.Value, path ...string) error {
	address, err := addressOf(reflect.TypeFor[T](), from, path)
	*pointer = (*T)(address)
	return err
}

func addressOf(want reflect.Type, field reflect.Value, path []string) (unsafe.Pointer, error) {
	for _, name := range path {
		owner := reflect.Indirect(field)
		field = reflect.Value{}
		if owner.Kind() == reflect.Struct {
			field = owner.FieldByName(name)
		}
	}
	// Some of raft's numbers have unexported types.
	if field.Kind() != want.Kind() || !field.Type().ConvertibleTo(want) {
		return nil, fmt.Errorf("raft's field %s is missing or not of type %s", path[len(path)-1], want)
	}
	return unsafe.Pointer(field.UnsafeAddr()), nil
}

// takeBackAfter makes it as if the committed entries of the outstanding Ready had ended at an index.
// Raft returns the others again. It must not count them as applied: it could then campaign or accept a
// membership change while one of them is another such change.
func (r *raftInternals) takeBackAfter(index uint64) {
	if index >= *r.applying {
		return
	}
	for _, m := range *r.stepsOnAdvance {
		if m.GetType() == raftpb.MsgStorageApplyResp {
			m.Entries = m.Entries[:index+1-m.Entries[0].GetIndex()]
		}
	}
	*r.applying = index
	*r.applyingBytes = 0
}

// testTimer checks, on a raft group of its own, that a timeout set through raftInternals is the one that fires, and that
// elapsed counts ticks.
func testTimer() error {
	storage := raft.NewMemoryStorage()
	snapshot := &raftpb.Snapshot{Metadata: &raftpb.SnapshotMetadata{
		Index: new(uint64(1)), Term: new(uint64(1)), ConfState: &raftpb.ConfState{Voters: []uint64{1, 2}},
	}}
	if err := storage.ApplySnapshot(snapshot); err != nil {
		return err
	}
	rn, err := raft.NewRawNode(&raft.Config{
		ID: 1, ElectionTick: 10, HeartbeatTick: 1, Storage: storage, MaxSizePerMsg: 1, MaxInflightMsgs: 1, Logger: discardLogger{},
	})
	if err != nil {
		return err
	}
	view, err := openRaftInternals(rn)
	if err != nil {
		return err
	}
	const timeout = 13
	*view.timeout = timeout
	for tick := 1; tick < timeout; tick++ {
		rn.Tick()
		if *view.state != raft.StateFollower || *view.elapsed != tick {
			return fmt.Errorf("election timer self-test: after %d of %d ticks raft is %s with %d elapsed",
				tick, timeout, *view.state, *view.elapsed)
		}
	}
	if rn.Tick(); *view.state != raft.StateCandidate || *view.term != 1 {
		return fmt.Errorf("election timer self-test: after %d ticks raft is %s of term %d, not candidate of term 1",
			timeout, *view.state, *view.term)
	}
	return nil
}

// discardLogger is raft's logger. Observers show what raft would log; fatal errors still panic.
type discardLogger struct{}

func (discardLogger) Debug(...any)            {}
func (discardLogger) Debugf(string, ...any)   {}
func (discardLogger) Error(...any)            {}
func (discardLogger) Errorf(string, ...any)   {}
func (discardLogger) Info(...any)             {}
func (discardLogger) Infof(string, ...any)    {}
func (discardLogger) Warning(...any)          {}
func (discardLogger) Warningf(string, ...any) {}

// RaftRefusal is the value of a panic with which raft stops rather than break one of its invariants. It has raft's own words.
type RaftRefusal string

func (r RaftRefusal) Error() string { return string(r) }

func (discardLogger) Fatal(v ...any)                 { panic(RaftRefusal(fmt.Sprint(v...))) }
func (discardLogger) Fatalf(format string, v ...any) { panic(RaftRefusal(fmt.Sprintf(format, v...))) }
func (discardLogger) Panic(v ...any)                 { panic(RaftRefusal(fmt.Sprint(v...))) }
func (discardLogger) Panicf(format string, v ...any) { panic(RaftRefusal(fmt.Sprintf(format, v...))) }
