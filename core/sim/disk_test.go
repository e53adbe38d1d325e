package sim_test

import (
	"bytes"
	"fmt"
	"testing"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/generate"
)

func TestCrashLosesExactlyWhatWasNotSynced(t *testing.T) {
	for _, c := range []struct {
		when        string
		until       func(*sessionpb.Event) bool // nil: crash immediately
		batchesLost uint32
		kept        bool
	}{
		{"before the write", nil, 1, false},
		{"between write and sync", isWritten, 1, false},
		{"after the sync", isSynced, 0, true},
	} {
		var seen recording
		w, leader := newWorldWithIdleLeader(t, &seen)
		// The engine may still hold unsynced writes that do not need a sync, such as a new commit index.
		act(t, w, put(leader, "settle", "down"))
		stepTo(t, w, &seen, leader, isSynced)
		w.RunUntil(w.Now() + 1)
		before := lastIndex(w, leader)

		act(t, w, put(leader, "city", "Nara"))
		if got := lastIndex(w, leader); got != before {
			// The disk was idle, so the entry was written immediately.
			before = got - 1
		}
		if c.until != nil {
			stepTo(t, w, &seen, leader, c.until)
		}
		from := len(seen)
		act(t, w, crash(leader))
		crashed := seen[from].GetStoreCrashed()
		if crashed == nil {
			t.Fatalf("%s: no StoreCrashed but %v", c.when, seen[from])
		}
		if crashed.BatchesLost != c.batchesLost || crashed.BytesLost > 0 != (c.batchesLost > 0) {
			t.Errorf("%s: the crash lost %d batches, %d bytes; want %d batches", c.when, crashed.BatchesLost, crashed.BytesLost, c.batchesLost)
		}
		want := before
		if c.kept {
			want++
		}
		if got := lastIndex(w, leader); got != want {
			t.Errorf("%s: the disk's log ends at %d, want %d", c.when, got, want)
		}
		act(t, w, restart(leader))
		started := seen[len(seen)-1].GetStoreStarted().GetStore()
		if p := started.GetPeers()[0]; !started.GetUp() || p.LastIndex != want || p.SyncedIndex != want {
			t.Errorf("%s: it starts with %v, want a log that ends, and is synced, at %d", c.when, p, want)
		}
	}
}

func TestWritesAndSyncsTakeTheConfiguredTime(t *testing.T) {
	var seen recording
	w, leader := newWorldWithIdleLeader(t, &seen)
	from := len(seen)
	act(t, w, put(leader, "city", "Nara"))
	w.RunUntil(w.Now() + 100_000)
	started := map[uint64]*sessionpb.Event{}
	writes, syncs := 0, 0
	for _, e := range seen[from:] {
		switch {
		case e.GetWriteStarted() != nil:
			started[e.GetWriteStarted().WriteId] = e
		case isWritten(e):
			s := started[e.GetWritten().WriteId]
			if e.TimeMicros != s.TimeMicros+1_000 || e.TimeMicros != s.GetWriteStarted().WrittenDueMicros {
				t.Errorf("written %d µs after it started, want 1000", e.TimeMicros-s.TimeMicros)
			}
			writes++
		case isSynced(e):
			s := started[e.GetSynced().WriteId]
			if e.TimeMicros != s.TimeMicros+5_000 || e.TimeMicros != s.GetWriteStarted().SyncedDueMicros {
				t.Errorf("synced %d µs after it started, want 5000", e.TimeMicros-s.TimeMicros)
			}
			if !s.GetWriteStarted().MustSync {
				t.Error("synced what needed no sync")
			}
			syncs++
		}
	}
	if writes < 6 || syncs < 5 || syncs >= writes {
		t.Errorf("%d writes, %d syncs; want a synced one on every store, and commits that need no sync", writes, syncs)
	}
}

func TestNothingIsAcknowledgedBeforeItIsSynced(t *testing.T) {
	var seen recording
	if _, err := sim.Play(generate.Busy.Run(12), &seen); err != nil {
		t.Fatal(err)
	}
	synced := map[uint64]uint64{}
	pending := map[uint64]*sessionpb.WriteStarted{}
	for _, e := range seen {
		switch b := e.Body.(type) {
		case *sessionpb.Event_WriteStarted:
			pending[e.StoreId] = b.WriteStarted
			for _, p := range b.WriteStarted.Peers {
				if len(p.Entries) > 0 {
					synced[e.StoreId] = min(synced[e.StoreId], p.FirstIndex-1)
				}
			}
		case *sessionpb.Event_Synced:
			for _, p := range pending[e.StoreId].Peers {
				synced[e.StoreId] = p.LastIndex
			}
		case *sessionpb.Event_StoreStarted:
			synced[e.StoreId] = b.StoreStarted.Store.Peers[0].LastIndex
		case *sessionpb.Event_MessageSent:
			m := b.MessageSent.Message
			if m.Type == sessionpb.MessageType_MESSAGE_TYPE_APPEND_RESPONSE && !m.Reject && m.Index > synced[m.FromStore] {
				t.Fatalf("event %d: S%d acknowledges entry %d, synced up to %d", e.Seq, m.FromStore, m.Index, synced[m.FromStore])
			}
		}
	}
}

func TestStoreThatCrashedDuringAWriteCatchesUp(t *testing.T) {
	var seen recording
	w, leader := newWorldWithIdleLeader(t, &seen)
	act(t, w, put(leader, "city", "Nara"))
	stepTo(t, w, &seen, leader, isWritten)
	act(t, w, crash(leader))
	if s := w.Keyframe().Stores[leader-1]; len(s.Writes) > 0 || len(s.WrittenIds) > 0 {
		t.Errorf("the disk of a store that is down works on %v", s.Writes)
	}
	act(t, w, restart(leader))
	act(t, w, put(elect(t, w), "city", "Osaka"))
	w.RunUntil(w.Now() + 3_000_000)
	stores := w.Keyframe().Stores
	for _, s := range stores {
		if p, first := s.Peers[0], stores[0].Peers[0]; p.Applied != first.Applied || string(p.Keys[0].Value) != "Osaka" {
			t.Errorf("S%d has applied %d and holds %v, S1 has applied %d", s.Id, p.Applied, p.Keys, first.Applied)
		}
	}
}

func TestCrashMayKeepTheFirstUnsyncedBatches(t *testing.T) {
	kept, lost := 0, 0
	for seed := uint64(1); seed <= 12; seed++ {
		for _, until := range []func(*sessionpb.Event) bool{nil, isWritten} {
			var seen recording
			w, leader := newWorldWithSyncedLeader(t, seed, &seen)
			before := lastIndex(w, leader)
			act(t, w, put(leader, "city", "Nara"))
			if until != nil {
				stepTo(t, w, &seen, leader, until)
			}
			act(t, w, crashKeeping(leader, keepsSome))
			crashed := seen.last(isCrashed).GetStoreCrashed()
			if crashed.Durability != keepsSome || crashed.BatchesKept+crashed.BatchesLost == 0 || crashed.BytesLost > 0 != (crashed.BatchesLost > 0) {
				t.Fatalf("seed %d: %v", seed, crashed)
			}
			want := before + 1
			if crashed.BatchesLost > 0 {
				want = before
				lost++
			} else {
				kept++
			}
			if got := lastIndex(w, leader); got != want {
				t.Errorf("seed %d: %d batches kept and %d lost, the log ends at %d, want %d",
					seed, crashed.BatchesKept, crashed.BatchesLost, got, want)
			}
			act(t, w, restart(leader))
			act(t, w, crash(leader))
			if got := lastIndex(w, leader); got != want {
				t.Errorf("seed %d: what the crash kept is not durable: the log ends at %d, want %d", seed, got, want)
			}
			act(t, w, restart(leader))
			act(t, w, put(elect(t, w), "city", "Osaka"))
			wantValueOnEveryStore(t, w, "city", "Osaka")
		}
	}
	if kept == 0 || lost == 0 {
		t.Errorf("%d crashes kept the last batch and %d lost it: this should be random", kept, lost)
	}
}

// A torn batch is dropped because its checksum is wrong. A store that ignores checksums keeps a part of it.
func TestTornBatchIsDroppedUnlessChecksumsAreIgnored(t *testing.T) {
	for _, bugs := range [][]sessionpb.Bug{nil, {sessionpb.Bug_BUG_TORN_WRITE_KEPT}} {
		for _, until := range []func(*sessionpb.Event) bool{nil, isWritten} {
			var seen recording
			w, leader := newWorldWithSyncedLeader(t, 3, &seen, bugs...)
			before, engines := lastIndex(w, leader), engineContents(t, w)
			act(t, w, put(leader, "city", "Nara"))
			if until != nil {
				stepTo(t, w, &seen, leader, until)
			}
			act(t, w, crashKeeping(leader, keepsTorn))
			crashed := seen.last(isCrashed).GetStoreCrashed()
			if crashed.BatchesLost != 1 || crashed.BytesLost == 0 || crashed.Durability != keepsTorn {
				t.Fatalf("the crash %v", crashed)
			}
			if same := engines == engineContents(t, w); same != (bugs == nil) {
				t.Errorf("bugs %v: a part of the torn batch is on the disk: %v", bugs, !same)
			}
			if got := lastIndex(w, leader); bugs == nil && got != before {
				t.Errorf("the log ends at %d, want %d", got, before)
			}
			act(t, w, restart(leader)) // with a part of a batch, it may start or stop, but must not panic
			w.RunUntil(w.Now() + 10_000_000)
			if w.Leader() == 0 {
				t.Errorf("bugs %v: there is no leader any more", bugs)
			}
		}
	}
}

func TestPendingCrashHappensBetweenWriteAndSync(t *testing.T) {
	var seen recording
	w, leader := newWorldWithSyncedLeader(t, 1, &seen)
	follower := leader%5 + 1
	before := lastIndex(w, follower)
	act(t, w, crashBeforeSync(follower, keepsNone))
	if s := state(w, follower); s.CrashMoment != sessionpb.CrashMoment_CRASH_MOMENT_BEFORE_SYNC || !s.Up {
		t.Fatalf("armed, S%d is %v", follower, s)
	}
	if e := seen[len(seen)-1]; e.GetFaultScheduled().GetCrashMoment() != sessionpb.CrashMoment_CRASH_MOMENT_BEFORE_SYNC || e.StoreId != follower {
		t.Fatalf("the last event is %v, want FaultScheduled", e)
	}
	id := act(t, w, put(leader, "city", "Nara"))
	e := stepTo(t, w, &seen, follower, isCrashed)
	written := seen.last(func(e *sessionpb.Event) bool { return e.StoreId == follower && isWritten(e) })
	if written.Step != e.Step || e.GetStoreCrashed().BatchesLost == 0 {
		t.Errorf("written in step %d, crashed in step %d: %v", written.Step, e.Step, e.GetStoreCrashed())
	}
	if last := seen[len(seen)-1].GetFaultScheduled(); last == nil || last.CrashMoment != 0 {
		t.Errorf("after the crash comes %v, want that no fault is pending", seen[len(seen)-1])
	}
	if s := state(w, follower); s.CrashMoment != 0 || s.Up || lastIndex(w, follower) != before {
		t.Errorf("S%d is %v, its log ended at %d", follower, s, before)
	}
	w.RunUntil(w.Now() + 1_000_000)
	if answer := seen.ended(id); answer.GetHeader().GetError() != nil || answer == nil {
		t.Errorf("with one of five down the write gets the response %v", answer)
	}
	act(t, w, restart(follower))
	wantValueOnEveryStore(t, w, "city", "Nara")
}

func TestImmediateCrashCancelsThePendingOne(t *testing.T) {
	w, leader := newWorldWithSyncedLeader(t, 1, &recording{})
	act(t, w, crashBeforeSync(leader, keepsTorn))
	act(t, w, crash(leader))
	act(t, w, restart(leader))
	w.RunUntil(w.Now() + 5_000_000)
	if s := state(w, leader); !s.Up || s.CrashMoment != 0 || s.CrashDurability != 0 {
		t.Errorf("S%d is %v", leader, s)
	}
}

func TestStoreStopsWhenItsDiskFails(t *testing.T) {
	for fault, reason := range map[sessionpb.DiskFault]string{
		writeError: "the disk failed to write",
		syncError:  "the disk failed to sync, and writes that were not yet durable are lost",
		diskFull:   "the disk is full",
	} {
		var seen recording
		w, leader := newWorldWithSyncedLeader(t, 2, &seen)
		before := lastIndex(w, leader)
		act(t, w, failDisk(leader, fault))
		if s := state(w, leader); s.DiskFault != fault || !s.Up {
			t.Fatalf("%v: armed, S%d is %v", fault, leader, s)
		}
		id := act(t, w, put(leader, "city", "Nara"))
		stopped := stepTo(t, w, &seen, leader, isStopped).GetStoreStopped()
		if stopped.Reason != reason || lastIndex(w, leader) != before {
			t.Errorf("%v: it stops because %q, its log ends at %d, want %d", fault, stopped.Reason, lastIndex(w, leader), before)
		}
		if s := state(w, leader); (s.DiskFault == diskFull) != (fault == diskFull) || s.DiskFault != 0 && fault != diskFull {
			t.Errorf("%v: afterwards %v is armed", fault, s.DiskFault)
		}
		act(t, w, restart(leader))
		if fault == diskFull {
			if again := stepTo(t, w, &seen, leader, isStopped).GetStoreStopped(); again.Reason != reason {
				t.Errorf("it starts on a full disk and stops because %q", again.Reason)
			}
			act(t, w, failDisk(leader, noFault))
			act(t, w, restart(leader))
		}
		w.RunUntil(w.Now() + 6_000_000)
		if answer := seen.ended(id); answer.GetHeader().GetError() == nil {
			t.Errorf("%v: the write gets the response %v", fault, answer)
		}
		act(t, w, put(elect(t, w), "city", "Osaka"))
		wantValueOnEveryStore(t, w, "city", "Osaka")
		wantValueOnEveryStore(t, w, "settle", "down")
	}
}

func TestAcknowledgedWritesSurviveFullDisks(t *testing.T) {
	var seen recording
	w, leader := newWorldWithSyncedLeader(t, 5, &seen)
	acknowledged := map[string]string{}
	for i := range 40 {
		if store := uint64(1 + i/10%5); i%10 == 5 && state(w, store).Up {
			act(t, w, failDisk(store, diskFull))
		}
		key, value := fmt.Sprintf("key-%d", i), fmt.Sprintf("value-%d", i)
		if w.Leader() == 0 || w.Store(w.Leader()) == nil {
			w.RunUntil(w.Now() + 1_000_000)
			continue
		}
		id, err := w.Act(put(0, key, value))
		w.RunUntil(w.Now() + 300_000)
		if answer := seen.ended(id); err == nil && answer != nil && answer.GetHeader().GetError() == nil {
			acknowledged[key] = value
		}
	}
	if len(acknowledged) < 5 || len(acknowledged) == 40 {
		t.Fatalf("%d writes were acknowledged, S%d led at first", len(acknowledged), leader)
	}
	for store := uint64(1); store <= 5; store++ {
		if state(w, store).DiskFault == diskFull {
			act(t, w, failDisk(store, noFault))
		}
		if !state(w, store).Up {
			act(t, w, restart(store))
		}
	}
	elect(t, w)
	for key, value := range acknowledged {
		wantValueOnEveryStore(t, w, key, value)
	}
}

func TestWipedStoreStartsWithoutPeers(t *testing.T) {
	var seen recording
	w, leader := newWorldWithSyncedLeader(t, 1, &seen)
	follower := leader%5 + 1
	if _, err := w.Act(restartWiped(follower)); err == nil || err.Error() != fmt.Sprintf("S%d is already up", follower) {
		t.Errorf("a store that is up is wiped: %v", err)
	}
	act(t, w, crash(follower))
	act(t, w, restartWiped(follower))
	started := seen.last(func(e *sessionpb.Event) bool { return e.GetStoreStarted() != nil }).GetStoreStarted()
	if !started.Wiped || !started.Store.Up || len(started.Store.Peers) != 0 {
		t.Errorf("it starts with %v", started)
	}
	if left := w.Keyframe().ViolatedAssumptions; len(left) != 1 || seen[len(seen)-1].GetAssumptionViolated().GetReason() != left[0] {
		t.Errorf("violated assumptions %q, the event is %v", left, seen[len(seen)-1])
	}
	w.RunUntil(w.Now() + 5_000_000)
	if s := state(w, follower); !s.Up || len(s.Peers) != 1 {
		t.Errorf("after 5 s it is %v", s)
	}
}

func TestCorruptDiskChangesOneByteOfOneValue(t *testing.T) {
	if _, err := newWorld(t).Act(corruptDisk(2)); err == nil || err.Error() != "S2's disk holds no value that could be corrupted" {
		t.Fatalf("an empty disk is corrupted: %v", err)
	}
	var seen recording
	w, _ := newWorldWithSyncedLeader(t, 1, &seen)
	// The second write has synced the first.
	w.RunUntil(w.Now() + 2_000_000)
	for _, down := range []bool{false, true} {
		if down {
			act(t, w, crash(3))
		}
		before := state(w, 3).Peers[0].Keys
		act(t, w, corruptDisk(3))
		told := seen.last(func(e *sessionpb.Event) bool { return e.GetDiskCorrupted() != nil })
		differ := 0
		for i, k := range state(w, 3).Peers[0].Keys {
			for at := range k.Value {
				if k.Value[at] != before[i].Value[at] {
					differ++
					if c := told.GetDiskCorrupted(); told.StoreId != 3 || !bytes.Equal(c.Key, k.Key) || !bytes.Equal(c.Value, k.Value) {
						t.Errorf("down %v: %q became %q, and the event is %v", down, before[i].Value, k.Value, told)
					}
				}
			}
		}
		if differ != 1 {
			t.Errorf("down %v: %d bytes changed", down, differ)
		}
	}
	if left := w.Keyframe().ViolatedAssumptions; len(left) != 1 {
		t.Errorf("one reason twice: %q", left)
	}
	engines := engineContents(t, w)
	act(t, w, restart(3))
	if engines != engineContents(t, w) {
		t.Error("a restart changes the disk")
	}
}

func TestStoreCanHaveItsOwnDiskSettings(t *testing.T) {
	var seen recording
	w, leader := newWorldWithSyncedLeader(t, 1, &seen)
	follower := leader%5 + 1
	slow := &sessionpb.Disk{WriteMicros: 10_000, FsyncMicros: 40_000, JitterMicros: 5_000}
	write := func(value string) map[uint64]int64 {
		from := len(seen)
		act(t, w, put(leader, "city", value))
		w.RunUntil(w.Now() + 1_000_000)
		took := map[uint64]int64{}
		for _, e := range seen[from:] {
			if started := e.GetWriteStarted(); started.GetMustSync() {
				took[e.StoreId] = started.SyncedDueMicros - e.TimeMicros
			}
		}
		return took
	}
	act(t, w, setDisk(follower, slow))
	for store, took := range write("Nara") {
		if store == follower && (took < 50_000 || took > 60_000 || took == 50_000) || store != follower && took != 5_000 {
			t.Errorf("S%d takes %d µs", store, took)
		}
	}
	if disks := w.Config().Disks; len(disks) != 1 || disks[0].StoreId != follower {
		t.Errorf("disks of their own: %v", disks)
	}
	act(t, w, setDisk(follower, nil))
	if took := write("Osaka")[follower]; took != 5_000 {
		t.Errorf("like the others again, it takes %d µs", took)
	}
	act(t, w, setDisk(follower, slow))
	act(t, w, setDisk(0, &sessionpb.Disk{WriteMicros: 2_000, FsyncMicros: 1_000}))
	for store, took := range write("Kobe") {
		if took != 3_000 {
			t.Errorf("all disks changed, S%d's takes %d µs", store, took)
		}
	}
	changed := seen.last(func(e *sessionpb.Event) bool { return e.GetSettingsChanged() != nil }).GetSettingsChanged()
	if len(changed.Disks) != 0 || changed.Disk.WriteMicros != 2_000 {
		t.Errorf("the event is %v", changed)
	}
}
