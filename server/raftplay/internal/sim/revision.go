package sim

import (
	"fmt"
	"regexp"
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
	if name == "0.4" { // Scripts may name revision 2 by the version that introduced it.
		name = "2"
	}
	isThisVersion := strings.Contains(name, ".") && strings.HasPrefix(core.Version, name+".")
	if name == "" || name == "latest" || isThisVersion {
		return nil
	}
	if !revisionPattern.MatchString(name) {
		return fmt.Errorf("--revision must be latest or a number, not %q", text)
	}
	if number, err := strconv.ParseUint(name, 10, 32); err == nil && number == uint64(core.Revision) {
		return nil
	}
	return fmt.Errorf("--revision %s: this raftplay plays only revision %d of the simulation. "+
		"Use a raftplay that has that revision, or --revision latest, with which a run may go differently", name, core.Revision)
}

// revisionPattern matches the number of a revision or of a version.
var revisionPattern = regexp.MustCompile(`^\d+(\.\d+)?$`)
