//go:build !windows

package platform

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// CreatePrivate creates an empty file that only one account can read, whatever the umask, unless the name exists. That account is the
// caller's. Only root gives the file to the owner of its folder, so that a command under sudo does not lock a service out of its data.
func CreatePrivate(name string) error {
	file, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if os.Geteuid() == 0 {
		if folder, err := os.Stat(filepath.Dir(name)); err == nil && !IsOwn(folder) {
			_ = file.Chown(int(folder.Sys().(*syscall.Stat_t).Uid), -1) // Not every file system has owners.
		}
	}
	return file.Close()
}

// MakePrivate takes all permissions for a file or folder from other accounts, and reports whether they now have none. It changes only what
// belongs to the caller, and does not follow a link.
func MakePrivate(name string) bool {
	file, err := os.OpenFile(name, os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
	if err != nil {
		return false
	}
	defer file.Close()
	info, err := file.Stat()
	const others = 0o077
	return err == nil && (info.Mode()&others == 0 || IsOwn(info) && file.Chmod(info.Mode()&^others) == nil)
}
