//go:build !race
// +build !race

package probe

func hideFromRaceDetector() {}
func showToRaceDetector()   {}
