//go:build race
// +build race

package probe

import "runtime"

// The race detector takes an atomic operation or a write to a file for synchronization, and would miss the student's races across it.
func hideFromRaceDetector() { runtime.RaceDisable() }
func showToRaceDetector()   { runtime.RaceEnable() }
