//go:build unix

package torture

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"raftplay/internal/testing/skip"
)

// jumpOnSignal is added to the program. SIGUSR1 sets its time of day ahead by a year, and SIGUSR2 back by two.
const jumpOnSignal = `package main

import (
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"
)

func init() {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGUSR1, syscall.SIGUSR2)
	go func() {
		for s := range signals {
			time.JumpSeconds.Add(map[os.Signal]int64{syscall.SIGUSR1: 1, syscall.SIGUSR2: -2}[s] * 365 * 24 * 3600)
			log.Print("the clock has jumped")
		}
	}()
}
`

// raftplayWithJumpingClock builds the program with a time.Now whose time of day can be set, for our code and all libraries alike.
func raftplayWithJumpingClock(t *testing.T) string {
	root, err := exec.Command("go", "env", "GOROOT").Output()
	must(t, err)
	timeFolder := filepath.Join(strings.TrimSpace(string(root)), "src", "time")
	source, err := os.ReadFile(filepath.Join(timeFolder, "time.go"))
	must(t, err)
	const reading = "\tsec, nsec, mono := runtimeNow()\n"
	if strings.Count(string(source), reading) != 1 {
		t.Fatal("time.Now reads the clock in another way in this version of Go")
	}
	command, err := filepath.Abs("../../../raftplay")
	must(t, err)
	dir, replaced := t.TempDir(), map[string]string{}
	for name, text := range map[string]string{
		filepath.Join(timeFolder, "time.go"): strings.Replace(string(source), reading, reading+"\tsec += JumpSeconds.Load()\n", 1),
		filepath.Join(timeFolder, "jump.go"): "package time\nimport \"sync/atomic\"\nvar JumpSeconds atomic.Int64\n",
		filepath.Join(command, "signals.go"): jumpOnSignal,
	} {
		replaced[name] = filepath.Join(dir, filepath.Base(name))
		must(t, os.WriteFile(replaced[name], []byte(text), 0o600))
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replaced})
	must(t, err)
	must(t, os.WriteFile(filepath.Join(dir, "overlay.json"), overlay, 0o600))
	program := filepath.Join(dir, "raftplay")
	if said, err := exec.Command("go", "build", "-overlay", filepath.Join(dir, "overlay.json"), "-o", program, command).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, said)
	}
	return program
}

func TestStoresServeWhileTheirClocksJump(t *testing.T) {
	skip.Long(t)
	if testing.Short() {
		t.Skip("it compiles the program and all its libraries again; make torture runs it")
	}
	g := newProcessCluster(t, 3)
	g.Program = raftplayWithJumpingClock(t)
	g.startAll()
	l := startLoad(t, g.Endpoints(), *seedFlag)
	watch, err := open(t, g.Endpoints()).Watch(t.Context(), 1, 0)
	must(t, err)
	nextTime := func() (micros int64) {
		for micros == 0 {
			response, err := watch.Recv()
			must(t, err)
			micros = response.GetMetrics().GetWallMicros()
		}
		return micros
	}
	jumps, last := map[uint64]int{}, nextTime()
	// Each jump waits for the metrics of the next second, so the clocks stay behind for two rounds of gRPC's keepalive.
	for _, signal := range []syscall.Signal{syscall.SIGUSR1, syscall.SIGUSR2, syscall.SIGUSR2, syscall.SIGUSR1, syscall.SIGUSR2, syscall.SIGUSR1, syscall.SIGUSR1} {
		for _, id := range g.Peers.IDs() {
			must(t, g.Store(id).Signal(signal))
			jumps[id]++
			eventually(t, fmt.Sprintf("the clock of S%d jumps", id), func() bool {
				log, _ := os.ReadFile(g.Log(id))
				return strings.Count(string(log), "the clock has jumped") == jumps[id]
			})
			must(t, l.awaitWrite(t))
			now := nextTime()
			if now <= last || now-last > time.Hour.Microseconds() {
				t.Fatalf("the time that viewers get from S1 went from %v to %v", time.UnixMicro(last), time.UnixMicro(now))
			}
			last = now
		}
	}
	must(t, g.UnexpectedExits())
	for _, id := range g.Peers.IDs() {
		if g.hasLogged(id, "the connection broke") {
			t.Errorf("S%d has lost a connection: %s", id, g.LogTail(id))
		}
	}
	// After a restart, the clock of this store is two years ahead of what it was, and of the others.
	must(t, g.stop(2))
	must(t, g.Start(2))
	must(t, l.awaitWrite(t))
	l.stop()
	must(t, l.readBack(t))
	l.h.mustBeLinearizable(t, g.Dir)
}
