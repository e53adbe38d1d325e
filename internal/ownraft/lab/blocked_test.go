package lab

import (
	"fmt"
	"strings"
	"testing"

	"raftplay/internal/ownraft/lab/standin"
	"raftplay/internal/testing/skip"
)

// lockingMethods leave Raft.mu locked in one way each, and say so on a channel. A stuck Start then waits for it.
const lockingMethods = `
var locked = make(chan bool)

func (rf *Raft) block(way string) {
	switch way {
	case "Send":
		go rf.applier()
	case "Closure":
		go func() {
			rf.mu.Lock()
			defer rf.mu.Unlock()
			locked <- true
			rf.deliver() // in a closure
		}()
	case "Twice":
		go rf.ticker()
	case "Chain":
		go rf.compact()
	case "Leak":
		go rf.vote(true)
	}
	<-locked
}

func (rf *Raft) deliver() {
	rf.unread <- true
}

func (rf *Raft) applier() {
	rf.mu.Lock()
	locked <- true
	rf.unread <- true // under the lock
	rf.mu.Unlock()
}

func (rf *Raft) ticker() {
	rf.mu.Lock()
	locked <- true
	rf.term() // locks again
	rf.mu.Unlock()
}

func (rf *Raft) term() {
	rf.mu.Lock()
	defer rf.mu.Unlock()
}

func (rf *Raft) compact() {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	go rf.write()
	<-rf.unread
	rf.diskMu.Lock()
	defer rf.diskMu.Unlock()
}

func (rf *Raft) write() {
	rf.diskMu.Lock()
	rf.unread <- true
	locked <- true
	rf.unread <- true // under the second lock
	rf.diskMu.Unlock()
}

func (rf *Raft) vote(stale bool) {
	rf.mu.Lock()
	locked <- true
	if stale {
		%s
	}
	rf.mu.Unlock()
}

func (rf *Raft) Start(interface{}) (int, int, bool) {
	if rf.me == 1 {
		rf.block("Send") // This server is not the one that is stuck.
		return 0, 1, false
	}
	rf.block(rf.mistake)
	rf.mu.Lock()
	defer rf.mu.Unlock()
`

// stuckTest fails once the goroutines have been recorded.
const stuckTest = `func TestStuck%[1]s(t *testing.T) {
	c := begin(t, %[1]q)
	if %[1]q == "Twice" {
		c.propose(1, 101)
	}
	go c.propose(0, 101)
	records, _ := os.Open(os.Getenv("RAFTPLAY_LAB_JOURNAL") + "/records")
	for journal := make([]byte, 1<<20); !bytes.Contains(journal, []byte("(*Raft).Start(")); time.Sleep(50 * time.Millisecond) {
		records.ReadAt(journal, 0)
	}
	time.Sleep(time.Second) // A call counts as stuck after this long.
	t.Fatal("no agreement")
}

`

func buildLocking(t *testing.T, year int, whenStale string) *Analysis {
	var tests string
	for _, way := range []string{"Send", "Closure", "Twice", "Chain", "Leak"} {
		tests += fmt.Sprintf(stuckTest, way)
	}
	return build(t, must(standin.Write(t.TempDir(), year,
		"func (rf *Raft) Start(interface{}) (int, int, bool) {\n", fmt.Sprintf(lockingMethods, whenStale),
		"type Raft struct {", "type Raft struct {\nmu, diskMu sync.Mutex\nunread chan bool",
		"&Raft{", "&Raft{unread: make(chan bool), ",
		"func TestCommands3A(", tests+"func TestCommands3A(")), false)
}

func TestTheHolderOfAMutexIsNamedAndNeverACallThatWaitsForIt(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	shared, leaky := buildLocking(t, 2024, ""), buildLocking(t, 2026, "return // leaks")
	for _, c := range []struct {
		lab                      *Analysis
		way, culprit, line, says string
	}{
		{shared, "Send", "applier", "// under the lock", "holds Raft.mu, and waits in chan send."},
		{shared, "Closure", "func1", "// in a closure", "waits in chan send in deliver"},
		{shared, "Twice", "ticker", "// locks again", "locks it again in term"},
		{shared, "Chain", "write", "// under the second lock", "and waits for Raft.diskMu."},
		{leaky, "Closure", "func1", "// in a closure", "holds Raft.mu"},
		{leaky, "Leak", "", "// leaks", "only candidates: vote"},
	} {
		t.Run(c.way, func(t *testing.T) {
			t.Parallel()
			r, line := run(t, c.lab, "TestStuck"+c.way).Report, lineOf(c.lab, "raft.go", c.line)
			if len(r.Findings) < 2 || !strings.Contains(r.Findings[1].What, c.says) || !strings.Contains(r.Findings[1].What, fmt.Sprintf("raft.go:%d)", line)) {
				t.Fatal(r.Text())
			}
			if h := r.Handler; (h == nil) != (c.culprit == "") || h != nil && (!strings.HasSuffix(h.Name, c.culprit) || h.Line != line) {
				t.Error(r.Text())
			}
		})
	}
}
