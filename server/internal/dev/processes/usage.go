package processes

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

// MemoryKiB returns the resident memory of the process: VmRSS is the present one, and VmHWM its peak.
func (p *Process) MemoryKiB(kind string) (int, error) {
	if p.HasEnded() {
		return 0, p.describeEnd()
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

// CPUTime returns the CPU time of the process, or 0 if the system does not provide it.
func (p *Process) CPUTime() time.Duration { return CPUTimeOf(fmt.Sprint(p.command.Process.Pid)) }

// clockTick is the unit of CPU times in /proc.
const clockTick = 10 * time.Millisecond

// CPUTimeOf is CPUTime for a name in /proc, such as "self".
func CPUTimeOf(pid string) time.Duration {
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
