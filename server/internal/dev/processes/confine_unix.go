//go:build unix

package processes

import (
	"os/exec"
	"sync"
	"syscall"
)

// Confine makes a command's process end when this program does, in whatever way, even if that process is suspended.
func Confine(command *exec.Cmd) error {
	leader, err := reaper()
	if err == nil {
		command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pgid: leader.Process.Pid}
	}
	return err
}

// reaper leads a process group, and kills it when its input ends. Only this program has the other end of that pipe, which the returned
// command keeps open.
var reaper = sync.OnceValues(func() (*exec.Cmd, error) {
	command := exec.Command("/bin/sh", "-c", `trap '' HUP; read -r line; kill -9 0`)
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if _, err := command.StdinPipe(); err != nil {
		return nil, err
	}
	return command, command.Start()
})
