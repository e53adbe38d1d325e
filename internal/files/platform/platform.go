// Package platform does what Windows does differently from Unix, with files and with commands.
package platform

import (
	"context"
	"os"
	"os/exec"
)

// TempFile returns a new file that disappears when it is closed, or when the process ends in whatever way. Without a folder, it is in the
// one for temporary files.
func TempFile(folder string) (*os.File, error) {
	if folder == "" {
		folder = os.TempDir()
	}
	return createTemporary(temporaryName(folder))
}

// SyncFolder makes the names in a folder durable. Windows has no call for that, and does nothing.
func SyncFolder(name string) error { return syncFolder(name) }

// OpenShared opens a file for reading while another program may write, rename or delete it. It does not wait for the writer of a pipe.
func OpenShared(name string) (*os.File, error) { return openShared(name) }

// LockFolder holds a lock on a folder until the result is closed or the process ends. It fails if another lock is held, even by this process.
// The lock may be a file in the folder, whose name is LockName.
func LockFolder(name string) (*os.File, error) { return lockFolder(name) }

// Shell returns a command that runs a line as the user would type it: with sh, or with cmd.exe on Windows.
func Shell(ctx context.Context, line string) *exec.Cmd { return shell(ctx, line) }
