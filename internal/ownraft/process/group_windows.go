package process

import (
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"unsafe"

	"golang.org/x/sys/windows"
)

// CanPause reports whether this system can suspend a node.
const CanPause = false

// group is a process with all that it starts. Windows kills them when the job is closed, which happens however this process ends.
type group struct{ job windows.Handle }

// resumeProcess stands in for ResumeThread, because package os closes the handle of the first thread.
var resumeProcess = windows.NewLazySystemDLL("ntdll.dll").NewProc("NtResumeProcess")

func startGroup(command *exec.Cmd) (*group, error) {
	job, err := windows.CreateJobObject(nil, nil)
	if err != nil {
		return nil, err
	}
	g := &group{job}
	// It must not start anything before it is in the job, nor get the console's Ctrl-C.
	command.SysProcAttr = &syscall.SysProcAttr{CreationFlags: windows.CREATE_SUSPENDED | windows.CREATE_NEW_PROCESS_GROUP}
	if err = command.Start(); err == nil {
		if err = g.admit(command.Process.Pid); err == nil {
			return g, nil
		}
		_ = command.Process.Kill()
		_ = command.Wait()
	}
	g.kill()
	return nil, err
}

// jobLimits is not on a stack, which could move while its address is a number.
var jobLimits = windows.JOBOBJECT_EXTENDED_LIMIT_INFORMATION{
	BasicLimitInformation: windows.JOBOBJECT_BASIC_LIMIT_INFORMATION{LimitFlags: windows.JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE},
}

func (g *group) admit(pid int) error {
	_, err := windows.SetInformationJobObject(g.job, windows.JobObjectExtendedLimitInformation, uintptr(unsafe.Pointer(&jobLimits)), uint32(unsafe.Sizeof(jobLimits)))
	if err != nil {
		return err
	}
	process, err := windows.OpenProcess(windows.PROCESS_SET_QUOTA|windows.PROCESS_TERMINATE|windows.PROCESS_SUSPEND_RESUME, false, uint32(pid))
	if err != nil {
		return err
	}
	defer windows.CloseHandle(process)
	if err := windows.AssignProcessToJobObject(g.job, process); err != nil {
		return err
	}
	if status, _, _ := resumeProcess.Call(uintptr(process)); status != 0 {
		return windows.NTStatus(status)
	}
	return nil
}

// kill must be the last call.
func (g *group) kill() {
	_ = windows.TerminateJobObject(g.job, 1)
	_ = windows.CloseHandle(g.job)
}

func (g *group) reap()   {}
func (g *group) pause()  {}
func (g *group) resume() {}

// unreadBytes does not ask, which would wait for a read in progress. Pipes are so small here that writing soon blocks instead.
func unreadBytes(*os.File) int { return 0 }

func describeExit(state *os.ProcessState) string {
	return fmt.Sprint("exited with code ", state.ExitCode())
}
