//go:build unix

package torture

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
)

var (
	cyclesFlag = flag.Int("cycles", 0, "cycles of faults in the tests that repeat them; 0: a few")
	seedFlag   = flag.Uint64("seed", 1, "seed of the faults and of the clients' commands")
)

func TestMain(m *testing.M) {
	flag.Parse()
	// The tests mostly wait for elections, so by default more of them run in parallel than there are processors.
	if parallel := flag.Lookup("test.parallel"); parallel.Value.String() == parallel.DefValue {
		_ = parallel.Value.Set("4")
	}
	// Clients learn the outside addresses of linkProxy from the stores, and must not ask this machine's proxy for them.
	_ = os.Setenv("NO_PROXY", outsideHost+","+cmp.Or(os.Getenv("NO_PROXY"), os.Getenv("no_proxy")))
	code := m.Run()
	built.remove()
	os.Exit(code)
}

// binary is the raftplay program, built once for all tests.
type binary struct {
	once sync.Once
	dir  string
	err  error
}

var built binary

// programVariable may have the absolute path of a program that is built already.
const programVariable = "RAFTPLAY_TORTURE_PROGRAM"

// raftplay returns the path of the program.
func raftplay(t testing.TB) string {
	t.Helper()
	if path := os.Getenv(programVariable); path != "" {
		_, err := os.Stat(path) // It also tells Go's cache of test results about the file.
		must(t, err)
		return path
	}
	built.once.Do(built.build)
	if built.err != nil {
		t.Fatal(built.err)
	}
	return filepath.Join(built.dir, "raftplay")
}

func (b *binary) build() {
	if b.dir, b.err = os.MkdirTemp("", "raftplay-torture-bin-"); b.err != nil {
		return
	}
	command := exec.Command("go", "build", "-trimpath", "-buildvcs=false", "-tags", "with_tla,grpcnotrace", "-ldflags", "-s -w", "-o", filepath.Join(b.dir, "raftplay"), "raftplay/server/raftplay")
	if said, err := command.CombinedOutput(); err != nil {
		b.err = fmt.Errorf("raftplay is not built: %w\n%s", err, said)
	}
}

func (b *binary) remove() {
	if b.dir != "" {
		_ = os.RemoveAll(b.dir)
	}
}

// repository is the root of the checkout.
const repository = "../../../.."
