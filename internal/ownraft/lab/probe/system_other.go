//go:build !linux
// +build !linux

package probe

import (
	"io"
	"syscall"
)

var mapRecords func() ([]byte, error)

func outputBytes() int64 {
	size, _ := syscall.Seek(output, 0, io.SeekEnd)
	return size
}
