package process

import (
	"context"
	"os/exec"
	"time"
)

// RunCommand runs a command until it ends or ctx is done, and then kills all that it has started. exit says how it has failed, as in
// "exited with code 1", and is empty if it has not. An error is the cause of ctx, or means that the command has not started.
func RunCommand(ctx context.Context, command *exec.Cmd) (exit string, err error) {
	if ctx.Err() != nil {
		return "", context.Cause(ctx)
	}
	defer adoptOrphans()()
	command.WaitDelay = time.Second // What it has started may keep a pipe open.
	g, err := startGroup(command)
	if err != nil {
		return "", err
	}
	ended := make(chan struct{})
	go func() { _ = command.Wait(); close(ended) }()
	select {
	case <-ended:
	case <-ctx.Done():
		err = context.Cause(ctx)
	}
	g.kill()
	<-ended
	if g.reap(); !command.ProcessState.Success() {
		exit = describeExit(command.ProcessState)
	}
	return exit, err
}
