package rpc

import (
	"cmp"
	"fmt"
)

// oldestMinor makes 0.4 the oldest release whose stores this one works with. ui/src/source/live/oldServer.ts has the same rule.
const oldestMinor = 4

// TooOldError is the refusal of a store whose version is older than the oldest one that this version works with.
type TooOldError struct {
	// Store is an id such as S2, or an address. Version is empty if it is not known.
	Store, Version string
}

func (e *TooOldError) Error() string {
	return fmt.Sprintf("%s runs raftplay %s, which is too old: upgrade the cluster to 0.%d first, or stop all its stores and upgrade them together",
		e.Store, cmp.Or(e.Version, "of an unknown version"), oldestMinor)
}

// CheckVersion returns a *TooOldError, or nil. It accepts what is not a version of raftplay, because other programs serve the same calls.
func CheckVersion(store, version string) error {
	var minor int
	if _, err := fmt.Sscanf(version, "0.%d", &minor); err == nil && minor < oldestMinor {
		return &TooOldError{Store: store, Version: version}
	}
	return nil
}
