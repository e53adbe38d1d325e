//go:build !windows

package platform

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"syscall"
	"time"
)

func createTemporary(name string) (*os.File, error) {
	file, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	if err := os.Remove(name); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

// lock holds a file until it is closed. Where that fails, so does removeUnlessHeld.
func lock(file *os.File) { _ = syscall.Flock(int(file.Fd()), syscall.LOCK_EX) }

func removeUnlessHeld(name string, info os.FileInfo) {
	if info.Size() == 0 && time.Since(info.ModTime()) < unheldMax { // It may be about to be locked.
		return
	}
	if file, err := openLocked(name, os.O_RDWR|syscall.O_NOFOLLOW|syscall.O_NONBLOCK); err == nil {
		_ = os.Remove(name)
		_ = file.Close()
	}
}

// LockName is empty, because the folder itself is locked. That also keeps systemd-tmpfiles from removing old files in it.
const LockName = ""

func lockFolder(name string) (*os.File, error) { return openLocked(name, os.O_RDONLY) }

// openLocked fails if another lock on the file is held.
func openLocked(name string, flag int) (*os.File, error) {
	file, err := os.OpenFile(name, flag, 0)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

// IsOwn reports whether something in the temporary folder belongs to this user.
func IsOwn(info os.FileInfo) bool { return int(info.Sys().(*syscall.Stat_t).Uid) == os.Geteuid() }

// renameAndClose holds the file for as long as it has its temporary name.
func renameAndClose(file *os.File, from, to string) error {
	return errors.Join(os.Rename(from, to), file.Close())
}

func syncFolder(name string) error {
	folder, err := os.Open(name)
	if err != nil {
		return err
	}
	return errors.Join(folder.Sync(), folder.Close())
}

func openShared(name string) (*os.File, error) {
	return os.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
}

func shell(ctx context.Context, line string) *exec.Cmd {
	return exec.CommandContext(ctx, "/bin/sh", "-c", line)
}
