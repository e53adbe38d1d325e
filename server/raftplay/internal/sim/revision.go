package sim

import (
	"fmt"
	"strconv"
	"strings"

	"raftplay/core"
	"raftplay/core/sim"
)

// parseRevision returns the revision that --revision names, or nil if the flag is empty.
func parseRevision(text string) (*uint32, error) {
	name := strings.ToLower(strings.TrimSpace(text))
	switch name {
	case "":
		return nil, nil
	case "latest":
		return new(core.LatestRevision), nil
	case "0.2": // People know this revision by its version, because its runs do not name it.
		return new(core.Revision02), nil
	}
	number, err := strconv.ParseUint(name, 10, 64)
	if err != nil {
		return nil, fmt.Errorf("--revision must be latest, or a number from 0 (version 0.2) to %d, not %q", core.LatestRevision, text)
	}
	return new(uint32(number)), sim.ValidateRevision(number)
}

func describeRevision(revision uint32) string {
	if revision == core.LatestRevision {
		return fmt.Sprintf("%d, the latest", revision)
	}
	return fmt.Sprintf("%d, an older one: --revision latest repeats the run with today's store", revision)
}
