package sim

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"raftplay/core"
	"raftplay/core/sim"
)

// releasedVersions has the version that has introduced each released revision. People know a
// revision by that.
var releasedVersions = []string{core.Revision02: "0.2", core.Revision03: "0.3"}

// revisionChoices says what --revision accepts.
func revisionChoices() string {
	versions := strings.Join(releasedVersions, ", ")
	return fmt.Sprintf("latest, a number from 0 to %d, or a version (%s)", core.LatestRevision, versions)
}

// parseRevision returns the revision that --revision names, or nil if the flag is empty.
func parseRevision(text string) (*uint32, error) {
	name := strings.ToLower(strings.TrimSpace(text))
	switch name {
	case "":
		return nil, nil
	case "latest":
		return new(core.LatestRevision), nil
	}
	if revision := slices.Index(releasedVersions, name); revision >= 0 {
		return new(uint32(revision)), nil
	}
	number, err := strconv.ParseUint(name, 10, 64)
	if err != nil {
		return nil, fmt.Errorf("--revision must be %s, not %q", revisionChoices(), text)
	}
	return new(uint32(number)), sim.ValidateRevision(number)
}

func describeRevision(revision uint32) string {
	if revision == core.LatestRevision {
		return fmt.Sprintf("%d, the latest", revision)
	}
	const advice = "--revision latest repeats the run with today's store"
	return fmt.Sprintf("%d, that of version %s: %s", revision, releasedVersions[revision], advice)
}
