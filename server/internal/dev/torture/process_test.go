//go:build unix

package torture

import (
	"bufio"
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

// process is a running `raftplay store`.
type process struct {
	id      uint64
	command *exec.Cmd
	serving chan struct{} // closed when it serves
	ended   chan struct{} // closed when it has ended

	// outputs are the ends of the pipes that this process reads.
	outputs []io.Closer

	mu          sync.Mutex
	endExpected bool
}

// startsWithin is how long a store may take to serve, even on a busy machine.
const startsWithin = time.Minute

// spawn starts a store without waiting until it serves. Its log goes to a file.
func spawn(program string, id uint64, args, env []string, log string) (*process, error) {
	file, err := openLog(log)
	if err != nil {
		return nil, err
	}
	defer file.Close() // the process has its own descriptor
	return spawnWithStderr(program, id, args, env, file)
}

func openLog(name string) (*os.File, error) {
	return os.OpenFile(name, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
}

// spawnWithPipe is spawn for a store whose log goes through a pipe, as it does to a log collector.
func spawnWithPipe(program string, id uint64, args, env []string, log string) (*process, error) {
	file, err := openLog(log)
	if err != nil {
		return nil, err
	}
	reader, writer, err := os.Pipe()
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	defer writer.Close()
	go func() {
		_, _ = io.Copy(file, reader)
		_ = errors.Join(file.Close(), reader.Close())
	}()
	p, err := spawnWithStderr(program, id, args, env, writer)
	if err == nil {
		p.outputs = append(p.outputs, reader)
	}
	return p, err
}

// closeOutputs closes the pipes of the process, as the end of the program that reads them does.
func (p *process) closeOutputs() {
	for _, pipe := range p.outputs {
		_ = pipe.Close() // It may have been closed before.
	}
}

func spawnWithStderr(program string, id uint64, args, env []string, stderr *os.File) (*process, error) {
	group, err := reaper()
	if err != nil {
		return nil, err
	}
	command := exec.Command(program, args...)
	command.Env = append(os.Environ(), env...)
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pgid: group}
	command.Stderr = stderr
	stdout, err := command.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := command.Start(); err != nil {
		return nil, err
	}
	p := &process{id: id, command: command, serving: make(chan struct{}), ended: make(chan struct{}), outputs: []io.Closer{stdout}}
	go p.watch(bufio.NewScanner(stdout))
	return p, nil
}

// watch reads the output of the process until it ends.
func (p *process) watch(stdout *bufio.Scanner) {
	for said := false; stdout.Scan(); {
		if !said && strings.Contains(stdout.Text(), " serves at ") {
			said = true
			close(p.serving)
		}
	}
	_ = p.command.Wait() // ProcessState has the result
	close(p.ended)
}

func (p *process) awaitServing() error {
	select {
	case <-p.serving:
		return nil
	case <-p.ended:
		return fmt.Errorf("S%d ended before it served: %v", p.id, p.command.ProcessState)
	case <-time.After(startsWithin):
		return fmt.Errorf("S%d does not serve within %v", p.id, startsWithin)
	}
}

// signal sends a signal to the process, unless it has ended.
func (p *process) signal(s syscall.Signal) error {
	err := p.command.Process.Signal(s)
	if errors.Is(err, os.ErrProcessDone) {
		return nil
	}
	return err
}

// kill ends the process as kill -9 does.
func (p *process) kill() error {
	p.expectEnd()
	if err := p.signal(syscall.SIGKILL); err != nil {
		return err
	}
	<-p.ended
	return nil
}

// stop stops the process gracefully.
func (p *process) stop() error {
	p.expectEnd()
	if err := p.signal(syscall.SIGTERM); err != nil {
		return err
	}
	select {
	case <-p.ended:
		if code := p.command.ProcessState.ExitCode(); code != 0 {
			return fmt.Errorf("S%d exited with code %d after SIGTERM", p.id, code)
		}
		return nil
	case <-time.After(startsWithin):
		return errors.Join(fmt.Errorf("S%d has not exited within %v after SIGTERM", p.id, startsWithin), p.kill())
	}
}

func (p *process) expectEnd() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.endExpected = true
}

// unexpectedExit returns an error if the process has ended without being told to.
func (p *process) unexpectedExit() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	select {
	case <-p.ended:
		if !p.endExpected {
			return fmt.Errorf("S%d exited unexpectedly: %v", p.id, p.command.ProcessState)
		}
	default:
	}
	return nil
}

var (
	cyclesFlag = flag.Int("cycles", 0, "cycles of faults in the tests that repeat them; 0: a few")
	seedFlag   = flag.Uint64("seed", 1, "seed of the faults and of the clients' commands")
)

// reaperVariable makes the test binary run runReaper.
const reaperVariable = "RAFTPLAY_TORTURE_REAPER"

func TestMain(m *testing.M) {
	if os.Getenv(reaperVariable) == "1" {
		runReaper()
	}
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

// runReaper waits until the test process has ended, in whatever way, and kills all stores, even frozen ones. It never returns.
func runReaper() {
	_, _ = io.Copy(io.Discard, os.Stdin)
	_ = syscall.Kill(0, syscall.SIGKILL)
	select {}
}

// reaper starts the process that leads the stores' process group.
var reaper = sync.OnceValues(func() (pid int, err error) {
	program, err := os.Executable()
	if err != nil {
		return 0, err
	}
	command := exec.Command(program)
	command.Env = append(os.Environ(), reaperVariable+"=1")
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	// Only this process has the other end of the pipe, which closes when the process ends.
	if _, err := command.StdinPipe(); err != nil {
		return 0, err
	}
	if err := command.Start(); err != nil {
		return 0, err
	}
	reaperCommand = command
	return command.Process.Pid, nil
})

// reaperCommand keeps the pipe open.
var reaperCommand *exec.Cmd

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
	command := exec.Command("go", "build", "-trimpath", "-buildvcs=false", "-tags", "with_tla", "-ldflags", "-s -w", "-o", filepath.Join(b.dir, "raftplay"), "raftplay/server/raftplay")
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
