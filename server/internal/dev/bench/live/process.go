package main

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"time"
)

const startTimeout = 30 * time.Second

// process is a running program.
type process struct {
	command *exec.Cmd
	stderr  bytes.Buffer
	lines   chan string // of standard output
	ended   chan error
}

func start(name string, args ...string) (*process, error) {
	p := &process{command: exec.Command(name, args...), lines: make(chan string, 64), ended: make(chan error, 1)}
	p.command.Stderr = &p.stderr
	p.command.SysProcAttr = attributes()
	out, err := p.command.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := p.command.Start(); err != nil {
		return nil, err
	}
	go func() {
		for lines := bufio.NewScanner(out); lines.Scan(); {
			select {
			case p.lines <- lines.Text():
			default:
			}
		}
		p.ended <- p.command.Wait()
	}()
	return p, nil
}

// waitForLine waits for a line with the given prefix and returns the rest of it.
func (p *process) waitForLine(prefix string) (string, error) {
	timeout := time.After(startTimeout)
	for {
		select {
		case line := <-p.lines:
			if rest, is := strings.CutPrefix(line, prefix); is {
				return rest, nil
			}
		case err := <-p.ended:
			return "", p.reportEnd(err)
		case <-timeout:
			return "", fmt.Errorf("%s did not print %q in time: %s", p.command.Path, prefix, p.stderr.String())
		}
	}
}

// reportEnd describes what the caller has received from ended, and puts it back for stop.
func (p *process) reportEnd(err error) error {
	p.ended <- err
	return fmt.Errorf("%s ended: %v: %s", p.command.Path, err, p.stderr.String())
}

// stop sends SIGTERM and waits for the process to end.
func (p *process) stop() {
	_ = p.command.Process.Signal(syscall.SIGTERM)
	select {
	case <-p.ended:
	case <-time.After(startTimeout):
		_ = p.command.Process.Kill()
		<-p.ended
	}
}

// memoryKiB returns the resident memory of the process: VmRSS is the present one, and VmHWM its peak.
func (p *process) memoryKiB(kind string) (int, error) {
	select {
	case err := <-p.ended:
		return 0, p.reportEnd(err)
	default:
	}
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.command.Process.Pid))
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(string(status)) {
		var kib int
		if n, _ := fmt.Sscanf(line, kind+": %d kB", &kib); n == 1 {
			return kib, nil
		}
	}
	return 0, errors.New("the system does not report the memory of processes")
}

// cpuTime returns the CPU time of the process, or 0 if the system does not provide it.
func (p *process) cpuTime() time.Duration { return cpuTimeOf(fmt.Sprint(p.command.Process.Pid)) }

// clockTick is the unit of CPU times in /proc.
const clockTick = 10 * time.Millisecond

func cpuTimeOf(pid string) time.Duration {
	stat, err := os.ReadFile("/proc/" + pid + "/stat")
	if err != nil {
		return 0
	}
	// The name of the program is in parentheses and may contain any characters.
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	if len(fields) < 13 {
		return 0
	}
	user, _ := strconv.Atoi(fields[11])
	system, _ := strconv.Atoi(fields[12])
	return time.Duration(user+system) * clockTick
}
