package sim

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/store"
)

// storeBug returns the store's bit for a bug, or 0 if there is no such bug. The schema and the store list the bugs in the same order.
func storeBug(bug sessionpb.Bug) store.Bugs {
	if _, known := sessionpb.Bug_name[int32(bug)]; !known || bug == sessionpb.Bug_BUG_UNSPECIFIED {
		return 0
	}
	return 1 << (bug - 1)
}

func validateBugs(bugs []sessionpb.Bug) error {
	for i, bug := range bugs {
		if storeBug(bug) == 0 {
			return fmt.Errorf("unknown planted bug %d", bug)
		}
		if slices.Contains(bugs[:i], bug) {
			return fmt.Errorf("the bug %s is listed twice", bugName(bug))
		}
	}
	return nil
}

// bugName returns a bug's name in words: "wrong quorum".
func bugName(bug sessionpb.Bug) string {
	return strings.ToLower(strings.ReplaceAll(strings.TrimPrefix(bug.String(), "BUG_"), "_", " "))
}

// bugsOf returns the bugs that a configuration plants in its stores.
func bugsOf(cfg *sessionpb.Config) store.Bugs {
	all := store.Bugs(0)
	for _, bug := range cfg.GetBugs() {
		all |= storeBug(bug)
	}
	return all
}

// runGuarded calls a function that uses the store. A store with a planted bug may reach a state in which it, or raft,
// panics; then the store stops with that reason. A panic of a store without planted bugs is a real bug and is not caught.
func (m *machine) runGuarded(do func()) {
	if m.bugs != 0 {
		defer func() {
			if reason := recover(); reason != nil {
				m.stopWithReason(brokenStoreReason(reason))
			}
		}()
	}
	do()
}

// open is store.Open; like runGuarded, it catches panics caused by planted bugs.
func (m *machine) open(cfg store.Config) (s *store.Store, err error) {
	if m.bugs != 0 {
		defer func() {
			if reason := recover(); reason != nil {
				s, err = nil, errors.New(brokenStoreReason(reason))
			}
		}()
	}
	return store.Open(cfg)
}

func brokenStoreReason(reason any) string {
	return fmt.Sprintf("a planted bug has led to a state in which the store cannot continue: %v", reason)
}
