//go:build unix

package process

import (
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// CanPause reports whether this system can suspend a node.
const CanPause = true

// group is a process with all that it starts.
type group struct {
	id int
	// guard kills the group when its input closes, which happens however this process ends.
	guard *exec.Cmd
}

func startGroup(command *exec.Cmd) (*group, error) {
	// In sessions of their own, they get no signals from the terminal, and cannot write to it.
	command.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := command.Start(); err != nil {
		return nil, err
	}
	g := &group{id: command.Process.Pid}
	g.guard = exec.Command("/bin/sh", "-c", `read _; kill -9 "-$1"`, "raftplay-guard", strconv.Itoa(g.id))
	g.guard.SysProcAttr = command.SysProcAttr
	if _, err := g.guard.StdinPipe(); err != nil || g.guard.Start() != nil {
		g.guard = nil // A container may have no shell.
	}
	return g, nil
}

// reap follows kill and the end of the first process. It waits for the others, if this process has adopted them.
func (g *group) reap() {
	for err := error(nil); err == nil || err == syscall.EINTR; {
		_, err = syscall.Wait4(-g.id, nil, 0, nil)
	}
}

// kill must be the last signal.
func (g *group) kill() {
	_ = syscall.Kill(-g.id, syscall.SIGKILL)
	if g.guard != nil {
		_ = g.guard.Process.Kill()
		_ = g.guard.Wait()
	}
}

func (g *group) pause()  { _ = syscall.Kill(-g.id, syscall.SIGSTOP) }
func (g *group) resume() { _ = syscall.Kill(-g.id, syscall.SIGCONT) }

// unreadBytes returns how much waits at the reading end of a pipe.
func unreadBytes(pipe *os.File) int {
	n, _ := unix.IoctlGetInt(int(pipe.Fd()), fionread)
	return n
}

func describeExit(state *os.ProcessState) string {
	if status, ok := state.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return fmt.Sprintf("was ended by the signal %s (%v)", unix.SignalName(status.Signal()), status.Signal())
	}
	return fmt.Sprint("exited with code ", state.ExitCode())
}
