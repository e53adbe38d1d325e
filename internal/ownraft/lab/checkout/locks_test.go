package checkout

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// lockingRaft says in comments what each line has done to Raft.mu.
const lockingRaft = `package raft

func (r *Raft) lock()   { r.mu.Lock() }
func (r *Raft) unlock() { r.mu.Unlock() }

func (rf *Raft) applier() {
	for !rf.killed() { // untouched
		rf.lock()
		if rf.idle { // held
			rf.unlock()
			continue
		}
		rf.applyCh <- m // held
		go func() {
			rf.applyCh <- m // untouched
		}()
		func() {
			rf.applyCh <- m // untouched
		}() // held
		rf.tell() // held
		rf.mu.Unlock()
		time.Sleep(1) // untouched
	}
}

func (rf *Raft) tell() {
	rf.mu.Unlock()
	rf.applyCh <- m // released
	rf.mu.Lock()
}

func (rf *Raft) ask() bool {
	if rf.leads {
		rf.mu.RLock()
		defer rf.mu.RUnlock()
		return rf.peers[0].Call() // held
	}
	return false // untouched
}

func (rf *Raft) signal() {
	defer rf.wake()
	rf.mu.Lock()
	defer rf.mu.Unlock()
} // unclear

func (rf *Raft) ticker() {
	rf.ask()
outer:
	for {
		rf.mu.Lock()
		select { // held
		case <-rf.done:
			break outer
		case <-rf.timer.C:
			switch rf.role {
			case 1:
				log.Fatal()
			default:
				rf.mu.Unlock()
			}
		}
		rf.sleep() // untouched
	}
	rf.sleep() // held
	rf.mu.Unlock()
}

func (rf *Raft) RequestVote() {
	rf.mu.Lock()
	if rf.stale {
		return // leaks
	}
	rf.mu.Unlock()
}

func Make() {
	rf := &Raft{}
	if rf.safe {
		rf.mu.Lock()
	}
	rf.applyCh <- m // unclear
	select {}
}
`

func TestTheSourceShowsWhereAMutexIsHeldOrLeaked(t *testing.T) {
	path := filepath.Join(t.TempDir(), "raft.go")
	if err := os.WriteFile(path, []byte(lockingRaft), 0o600); err != nil {
		t.Fatal(err)
	}
	locks := readLocks(parsePackage(filepath.Dir(path), false))
	var leaks []Leak
	for i, line := range strings.Split(lockingRaft, "\n") {
		at := Position{path, i + 1}
		_, want, _ := strings.Cut(line, "// ")
		got := [...]string{Untouched: "untouched", Held: "held", Released: "released", Unclear: "unclear"}[locks.At[at]["Raft.mu"]]
		if want == "leaks" {
			leaks = append(leaks, Leak{at, "RequestVote", "Raft.mu", Held})
		} else if want != "" && (got != want || locks.At[at] == nil) {
			t.Errorf("line %d: %s: %v", at.Line, line, locks.At[at])
		}
	}
	if !slices.Equal(locks.Leaks, leaks) {
		t.Error(locks.Leaks)
	}
}
