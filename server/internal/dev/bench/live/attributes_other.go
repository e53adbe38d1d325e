//go:build !linux

package main

import "syscall"

// attributes is nil, because other systems cannot tie a process to this program.
func attributes() *syscall.SysProcAttr { return nil }
