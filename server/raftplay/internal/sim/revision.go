package sim

import (
	"fmt"
	"strconv"
	"strings"

	"raftplay/core"
)

// revisionUsage describes the flag --revision.
const revisionUsage = "fail unless this program plays that `revision` of the simulation: a number, or latest, which always passes"

// requireRevision returns an error unless this program plays the revision that --revision names. A script that compares hashes
// then stops with the reason, instead of seeing other hashes.
func requireRevision(text string) error {
	name := strings.ToLower(strings.TrimSpace(text))
	if name == "" || name == "latest" {
		return nil
	}
	revision, err := strconv.ParseUint(name, 10, 32)
	if err != nil {
		return fmt.Errorf("--revision must be latest or a number, not %q: this raftplay plays only revision %d", text, core.Revision)
	}
	if revision != uint64(core.Revision) {
		return fmt.Errorf("this raftplay plays only revision %d of the simulation, not revision %d: "+
			"use a raftplay that has it, or --revision latest, with which runs may go differently", core.Revision, revision)
	}
	return nil
}
