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
}

// timerSelfTest runs testTimer once per process.
var timerSelfTest = sync.OnceValue(testTimer)

func openRaftInternals(rn *raft.RawNode) (view raftInternals, err error) {
	field := reflect.ValueOf(rn).Elem().FieldByName("raft")
	if !field.IsValid() || field.Kind() != reflect.Pointer || field.Elem().Kind() != reflect.Struct {
		return view, errors.New("raft.RawNode has no field raft")
	}
	r := field.Elem()
	find := func(name string, want reflect.Type) unsafe.Pointer {
		f := r.FieldByName(name)
		if !f.IsValid() || f.Type() != want {
			err = fmt.Errorf("raft's field %s is missing or not of type %s", name, want)
			return nil
		}
		return unsafe.Pointer(f.UnsafeAddr())
	}
	view = raftInternals{
		term:    (*uint64)(find("Term", reflect.TypeFor[uint64]())),
		vote:    (*uint64)(find("Vote", reflect.TypeFor[uint64]())),
		lead:    (*uint64)(find("lead", reflect.TypeFor[uint64]())),
		state:   (*raft.StateType)(find("state", reflect.TypeFor[raft.StateType]())),
		elapsed: (*int)(find("electionElapsed", reflect.TypeFor[int]())),
		timeout: (*int)(find("randomizedElectionTimeout", reflect.TypeFor[int]())),

		progress: (*tracker.ProgressTracker)(find("trk", reflect.TypeFor[tracker.ProgressTracker]())),
	}
	return view, err
}

// raftLogInternals points to unexported fields of a raft's own log. Only changed_rules.go needs them.
type raftLogInternals struct {
	committed *uint64
	// unstable has the entries that raft has appended, and whose Ready has not been advanced yet.
	unstable *[]*raftpb.Entry
}

// openRaftLogInternals panics if a future version of raft has changed a field. The tests of the changed rules then fail.
func openRaftLogInternals(rn *raft.RawNode) raftLogInternals {
	log := reflect.ValueOf(rn).Elem().FieldByName("raft").Elem().FieldByName("raftLog").Elem()
	return raftLogInternals{
		committed: addressOf[uint64](log.FieldByName("committed")),
		unstable:  addressOf[[]*raftpb.Entry](log.FieldByName("unstable").FieldByName("entries")),
	}
}

func addressOf[T any](field reflect.Value) *T {
	if field.Type() != reflect.TypeFor[T]() {
		panic(fmt.Sprintf("a field of raft has the type %s, not %s", field.Type(), reflect.TypeFor[T]()))
	}
	return (*T)(unsafe.Pointer(field.UnsafeAddr()))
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
