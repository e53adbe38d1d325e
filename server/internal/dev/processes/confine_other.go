//go:build !unix

package processes

import "os/exec"

// Confine does nothing on a system without process groups.
func Confine(*exec.Cmd) error { return nil }
