//go:build linux || darwin

package disk

import "syscall"

func systemInodes(dir string) inodeCount {
	var stat syscall.Statfs_t
	if err := syscall.Statfs(dir, &stat); err != nil {
		return inodeCount{}
	}
	return inodeCount{free: stat.Ffree, total: stat.Files}
}
