package probe

import (
	"io"
	"syscall"
)

var mapRecords = func() ([]byte, error) {
	return syscall.Mmap(records, 0, mappedBytes, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
}

// outputBytes bypasses Go's scheduler, which would cost more than the call.
func outputBytes() int64 {
	size, _, _ := syscall.RawSyscall(syscall.SYS_LSEEK, uintptr(output), 0, io.SeekEnd)
	return int64(size)
}
