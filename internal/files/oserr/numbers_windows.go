package oserr

import (
	"syscall"

	"golang.org/x/sys/windows"
)

const (
	addressInUse  = windows.WSAEADDRINUSE
	addressDenied = windows.WSAEACCES
)

var (
	addressMissing = []error{windows.WSAEADDRNOTAVAIL}
	diskFull       = []error{windows.ERROR_DISK_FULL, windows.ERROR_HANDLE_DISK_FULL, windows.ERROR_DISK_QUOTA_EXCEEDED, syscall.ENOSPC}
	lockHeld       = []error{windows.ERROR_SHARING_VIOLATION, windows.ERROR_LOCK_VIOLATION, syscall.EAGAIN}
)

// unixWords asks the system for its texts, which depend on its language.
func unixWords() map[string]string {
	return map[string]string{
		"connectex: " + windows.WSAECONNREFUSED.Error():          "connect: connection refused",
		"connectex: " + windows.ERROR_CONNECTION_REFUSED.Error(): "connect: connection refused",
		"wsasend: " + windows.WSAECONNRESET.Error():              "write: broken pipe",
		"wsasend: " + windows.WSAECONNABORTED.Error():            "write: broken pipe",
	}
}
