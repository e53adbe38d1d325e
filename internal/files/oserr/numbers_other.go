//go:build !windows

package oserr

import "syscall"

const (
	addressInUse  = syscall.EADDRINUSE
	addressDenied = syscall.EACCES
)

var (
	addressMissing = []error{syscall.EADDRNOTAVAIL, syscall.ENODEV}
	diskFull       = []error{syscall.ENOSPC, syscall.EDQUOT}
	lockHeld       = []error{syscall.EAGAIN, syscall.EACCES} // POSIX allows both
)

func unixWords() map[string]string { return nil }
