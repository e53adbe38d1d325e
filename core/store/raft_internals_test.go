package store

import (
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/rafttest"
)

// Each case stands for a version of raft that still has a field, but no longer uses it.
func TestOpenNoticesEachPrivateFieldThatRaftDoesNotUse(t *testing.T) {
	must(t, checkRaft(newRaftNode))
	cases := map[string]func(*privateFields){
		"term":             func(f *privateFields) { detach(&f.term) },
		"vote":             func(f *privateFields) { detach(&f.vote) },
		"lead":             func(f *privateFields) { detach(&f.lead) },
		"role":             func(f *privateFields) { detach(&f.role) },
		"elapsed":          func(f *privateFields) { detach(&f.elapsed) },
		"timeout":          func(f *privateFields) { detach(&f.timeout) },
		"tracker":          func(f *privateFields) { detach(&f.tracker) },
		"committed":        func(f *privateFields) { detach(&f.committed) },
		"unstable":         func(f *privateFields) { detach(&f.unstable) },
		"unstableSnapshot": func(f *privateFields) { detach(&f.unstableSnapshot) },
		"applying":         func(f *privateFields) { detach(&f.applying) },
		"applyingBytes":    func(f *privateFields) { detach(&f.applyingBytes) },
		"stepsOnAdvance":   func(f *privateFields) { detach(&f.stepsOnAdvance) },
	}
	for field := range reflect.TypeFor[privateFields]().Fields() {
		err := checkRaft(func(cfg *raft.Config) (raftNode, error) {
			node, err := newRaftNode(cfg)
			if change := cases[field.Name]; change != nil {
				change(&node.private)
			}
			return node, err
		})
		if err == nil || !strings.Contains(err.Error(), "this version of go.etcd.io/raft/v3") {
			t.Errorf("%s: %v", field.Name, err)
		}
	}
}

func detach[T any](field **T) { *field = new(T) }

func TestTheElectionTimerFiresAtItsTimeout(t *testing.T) {
	c := newCluster(t, 3)
	for id, ticks := range map[uint64]int{1: 20, 2: 17, 3: 25} {
		must(t, c.stores[id].SetElectionTimeout(1, ticks))
	}
	c.tick(16)
	wantEqual(t, "elapsed", c.stores[2].ElectionTimer(1), ElectionTimer{Elapsed: 16, Timeout: 17})
	status, _ := c.stores[2].PeerStatus(1)
	wantEqual(t, "role before", status.Role, raft.StateFollower)
	c.tick(1)
	status, _ = c.stores[2].PeerStatus(1)
	wantEqual(t, "role after", status.Role, raft.StateLeader)
	wantEqual(t, "term", status.Term, uint64(1))
}

func TestElectionTimeoutIsDrawnExactlyWhenRaftDrawsIt(t *testing.T) {
	c := newCluster(t, 3)
	draws := map[uint64]int{}
	for id := uint64(1); id <= 3; id++ {
		inner := c.stores[id].cfg.DrawElectionTicks
		c.stores[id].cfg.DrawElectionTicks = func(region uint64) int {
			draws[id]++
			return inner(region)
		}
	}
	c.elect(1)
	// S1 became candidate and leader, S2 and S3 followers in term 1.
	wantEqual(t, "draws of S1", draws[1], 2)
	wantEqual(t, "draws of S2", draws[2], 1)
	for id := uint64(1); id <= 3; id++ {
		wantEqual(t, "timeout is ours", c.stores[id].ElectionTimer(1).Timeout, c.ticks[id])
	}
	must(t, c.stores[2].SetElectionTimeout(1, 29))
	c.tick(30)
	wantEqual(t, "heartbeats do not draw", draws[2], 1)
	wantEqual(t, "timeout set by hand stays", c.stores[2].ElectionTimer(1).Timeout, 29)
}

func TestLeaderHasNoElectionTimer(t *testing.T) {
	c := newCluster(t, 3)
	c.elect(1)
	if c.stores[1].Campaign(1) == nil || c.stores[1].SetElectionTimeout(1, 20) == nil {
		t.Fatal("a leader's timer was set")
	}
	if c.stores[2].SetElectionTimeout(1, 0) == nil || c.stores[2].Campaign(9) == nil {
		t.Fatal("invalid arguments were accepted")
	}
}

// scriptsMin is the number of interaction tests in raft v3.7.0.
const scriptsMin = 28

// Raft's interaction tests set election timeouts from inside raft's test package. Here the same tests run with timeouts set
// through raftNode, and must produce the transcripts that raft's authors expect. After every command, raftNode
// must agree with the node's own status.
func TestRaftsInteractionTestsPassWithOverriddenTimeouts(t *testing.T) {
	scripts, err := filepath.Glob(filepath.Join(scriptsFolder(), "*.txt"))
	if err != nil || len(scripts) == 0 {
		t.Skipf("raft's sources, with the scripts, are out of reach at %s: %v", scriptsFolder(), err)
	}
	if len(scripts) < scriptsMin {
		t.Errorf("%d scripts at %s; raft v3.7.0 has %d", len(scripts), scriptsFolder(), scriptsMin)
	}
	for _, script := range scripts {
		t.Run(filepath.Base(script), func(t *testing.T) {
			set := 0
			env := rafttest.NewInteractionEnv(&rafttest.InteractionOpts{
				SetRandomizedElectionTimeout: func(rn *raft.RawNode, ticks int) { mustWrap(t, rn).setElectionTimeout(ticks) },
			})
			datadriven.RunTest(t, script, func(t *testing.T, d *datadriven.TestData) string {
				output := env.Handle(t, *d)
				for i, node := range env.Nodes {
					if i >= set { // raft has drawn a timeout for a new node; any other of the range must do as well
						mustWrap(t, node.RawNode).setElectionTimeout(node.Config.ElectionTick + i%node.Config.ElectionTick)
						set++
					}
					wantInternals(t, d.Pos, node.RawNode)
				}
				return output
			})
		})
	}
}

func mustWrap(t *testing.T, rn *raft.RawNode) *raftNode {
	t.Helper()
	private, err := findPrivateFields(rn)
	must(t, err)
	return &raftNode{RawNode: rn, private: private}
}

// wantInternals checks that raftNode agrees with the node's own status.
func wantInternals(t *testing.T, position string, rn *raft.RawNode) {
	t.Helper()
	node, status := mustWrap(t, rn), rn.BasicStatus()
	want := electionState{term: status.GetTerm(), role: status.RaftState, vote: status.GetVote(), lead: status.Lead}
	if node.electionState() != want || node.commitIndex() != status.GetCommit() {
		t.Errorf("%s: node %d has %v and the commit index %d; its status: %v", position, status.ID, node.electionState(), node.commitIndex(), status)
	}
}

// scriptsFolder returns the folder of raft's interaction tests, from the path of raft's sources at compile time: the test
// package that they belong to cannot be imported.
func scriptsFolder() string {
	file := ""
	env := rafttest.NewInteractionEnv(&rafttest.InteractionOpts{
		OnConfig: func(*raft.Config) { _, file, _, _ = runtime.Caller(1) },
	})
	_ = env.AddNodes(1, raft.Config{ElectionTick: 2, HeartbeatTick: 1, MaxInflightMsgs: 1}, nil)
	if folder := filepath.Join(filepath.Dir(file), "..", "testdata"); filepath.IsAbs(folder) {
		return folder
	}
	// Built with -trimpath, the name is module@version/….
	cache := os.Getenv("GOMODCACHE")
	if cache == "" {
		cache = filepath.Join(os.Getenv("HOME"), "go", "pkg", "mod")
	}
	return filepath.Join(cache, filepath.Dir(file), "..", "testdata")
}
