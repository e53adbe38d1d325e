package sim

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

// The flags --bug and --change-rule list different names, but each takes those of both.

const paperUsage = "follow the Raft paper: no pre-vote, check quorum or leases, and a request of an old term gets a reply"

func changeUsage() string {
	return "change a `rule` of the paper in every store; can be repeated: " + strings.Join(bugNames(true), ", ")
}

// bugName returns a bug as the flags accept it, such as "no-fsync".
func bugName(bug sessionpb.Bug) string {
	return strings.ToLower(strings.ReplaceAll(strings.TrimPrefix(bug.String(), "BUG_"), "_", "-"))
}

func allBugs() (bugs []sessionpb.Bug) {
	for number := range sessionpb.Bug_name {
		if number != 0 {
			bugs = append(bugs, sessionpb.Bug(number))
		}
	}
	return bugs
}

// bugNames returns those of the changed rules, or those of the planted bugs.
func bugNames(ofRuleChanges bool) (names []string) {
	for _, bug := range allBugs() {
		if sim.IsRuleChange(bug) == ofRuleChanges {
			names = append(names, bugName(bug))
		}
	}
	slices.Sort(names)
	return names
}

// findBug compares only letters, so that it also finds a name as the page writes it: "Raise matchIndex".
func findBug(name string) (bug sessionpb.Bug, found bool) {
	letters := func(text string) string {
		return strings.ToLower(strings.Join(strings.FieldsFunc(text, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }), ""))
	}
	for _, bug := range allBugs() {
		if letters(bugName(bug)) == letters(name) {
			return bug, true
		}
	}
	return 0, false
}

func parseBugs(planted, changes []string) ([]sessionpb.Bug, error) {
	var bugs []sessionpb.Bug
	for at, name := range slices.Concat(planted, changes) {
		bug, found := findBug(name)
		switch {
		case !found && at < len(planted):
			return nil, fmt.Errorf("there is no bug %q: `raftplay sim swarm --help` lists them", name)
		case !found:
			return nil, fmt.Errorf("there is no rule change %q: choose from %s", name, strings.Join(bugNames(true), ", "))
		case !slices.Contains(bugs, bug):
			bugs = append(bugs, bug)
		}
	}
	return bugs, nil
}
