//go:build !windows

package oserr

import "syscall"

const (
	addressInUse  = syscall.EADDRINUSE
	addressDenied = syscall.EACCES
)

var diskFull = []error{syscall.ENOSPC, syscall.EDQUOT}

func unixWords() map[string]string { return nil }
