package platform

import (
	"cmp"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"golang.org/x/sys/windows"
)

func createTemporary(name string) (*os.File, error) {
	return os.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_EXCL|windows.O_FILE_FLAG_DELETE_ON_CLOSE, 0o600)
}

// lock does nothing, because a file that is open cannot be removed.
func lock(*os.File) {}

func removeUnlessHeld(name string, info os.FileInfo) {
	if time.Since(info.ModTime()) >= unheldMax { // Otherwise, it may be about to be renamed.
		_ = os.Remove(name)
	}
}

// renameAndClose closes the file first, because a file that is open cannot be renamed.
func renameAndClose(file *os.File, from, to string) error {
	if err := file.Close(); err != nil {
		return err
	}
	return os.Rename(from, to)
}

func syncFolder(string) error { return nil }

// openShared differs from os.Open by FILE_SHARE_DELETE.
func openShared(name string) (*os.File, error) {
	return open(name, windows.GENERIC_READ, windows.FILE_SHARE_READ|windows.FILE_SHARE_WRITE|windows.FILE_SHARE_DELETE, windows.OPEN_EXISTING)
}

// LockName is a file that is opened without sharing it.
const LockName = "LOCK"

func lockFolder(name string) (*os.File, error) {
	return open(filepath.Join(name, LockName), windows.GENERIC_WRITE, 0, windows.OPEN_ALWAYS)
}

// IsOwn reports true, because each user has a temporary folder of their own.
func IsOwn(os.FileInfo) bool { return true }

func open(name string, access, sharing, disposition uint32) (*os.File, error) {
	wide, err := windows.UTF16PtrFromString(name)
	if err != nil {
		return nil, &os.PathError{Op: "open", Path: name, Err: err}
	}
	handle, err := windows.CreateFile(wide, access, sharing, nil, disposition, windows.FILE_ATTRIBUTE_NORMAL, 0)
	if err != nil {
		return nil, &os.PathError{Op: "open", Path: name, Err: err}
	}
	return os.NewFile(uintptr(handle), name), nil
}

func shell(ctx context.Context, line string) *exec.Cmd {
	command := exec.CommandContext(ctx, cmp.Or(os.Getenv("ComSpec"), "cmd.exe"))
	// cmd.exe does not understand how Go quotes arguments. With /s, it removes the outer quotes and leaves the rest as it is.
	command.SysProcAttr = &syscall.SysProcAttr{CmdLine: `cmd.exe /d /s /c "` + line + `"`}
	return command
}

// CreatePrivate does nothing, because a file gets the permissions of its folder.
func CreatePrivate(string) error { return nil }

// MakePrivate changes nothing. A user's own folders are private already.
func MakePrivate(string) bool { return true }
