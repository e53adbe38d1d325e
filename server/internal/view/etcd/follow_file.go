package etcd

import (
	"bufio"
	"context"
	"io"
	"os"
	"time"

	"raftplay/internal/files/platform"
	"raftplay/internal/wait"
)

// followInterval is how often a log file is checked for new lines. It is shorter than quietMin, so that the lines of one election do not
// seem to have pauses between them.
const followInterval = 25 * time.Millisecond

// followFile copies the last lines of a file to out, at most pastBytes of them, and then what is added, like `tail -F`. If the file is
// truncated, or another one gets its name, it continues at the beginning of that. It returns when ctx ends or the file cannot be read.
func followFile(ctx context.Context, name string, pastBytes int64, out io.Writer) error {
	for {
		file, err := platform.OpenShared(name)
		if err != nil {
			return err
		}
		stop := context.AfterFunc(ctx, func() { _ = file.Close() }) // Reading from a pipe blocks.
		err = copyUntilRotated(ctx, file, pastBytes, out)
		stop()
		_ = file.Close()
		if err != nil {
			return err
		}
	}
}

// copyUntilRotated returns nil if the file has to be opened again.
func copyUntilRotated(ctx context.Context, file *os.File, pastBytes int64, out io.Writer) error {
	opened, err := file.Stat()
	if err != nil {
		return err
	}
	lines := bufio.NewReader(file)
	if opened.Size() > pastBytes {
		if _, err := file.Seek(opened.Size()-pastBytes-1, io.SeekStart); err != nil {
			return err
		}
		_, _ = lines.ReadBytes('\n') // the rest of a line; an error will come again
	}
	for rotated := false; ; {
		if _, err := io.Copy(out, lines); err != nil || rotated {
			return err
		}
		if !wait.Sleep(ctx, followInterval) {
			return ctx.Err()
		}
		// While no file has the name, the writer may still add to the old one.
		if named, err := os.Stat(file.Name()); err == nil && opened.Mode().IsRegular() {
			offset, err := file.Seek(0, io.SeekCurrent)
			if err != nil {
				return err
			}
			rotated = !os.SameFile(opened, named) || named.Size() < offset
		}
	}
}
