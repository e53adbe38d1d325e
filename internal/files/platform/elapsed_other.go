//go:build !linux && !darwin

package platform

import "time"

var started = time.Now()

// Elapsed reads a clock that is never set.
func Elapsed() time.Duration { return time.Since(started) }
