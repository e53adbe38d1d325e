package sim

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/store"
)

// storeBug returns the store's bit for a planted bug, and 0 for any other. The schema and the store list the bugs in the same order.
func storeBug(bug sessionpb.Bug) store.Bugs {
	if !isKnownBug(bug) || IsRuleChange(bug) {
		return 0
	}
	return 1 << (bug - 1)
}

func isKnownBug(bug sessionpb.Bug) bool {
	_, known := sessionpb.Bug_name[int32(bug)]
	return known && bug != sessionpb.Bug_BUG_UNSPECIFIED
}

func validateBugs(bugs []sessionpb.Bug) error {
	for i, bug := range bugs {
		if !isKnownBug(bug) {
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
	if len(m.w.config.Bugs) > 0 {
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
	if len(m.w.config.Bugs) > 0 {
		defer func() {
			if reason := recover(); reason != nil {
				s, err = nil, errors.New(brokenStoreReason(reason))
			}
		}()
	}
	return store.Open(cfg)
}

// brokenStoreReason says why a store has stopped.
func brokenStoreReason(reason any) string {
	if refusal, isRafts := reason.(store.RaftRefusal); isRafts {
		return describeRefusal(refusal)
	}
	return fmt.Sprintf("a planted bug has led to a state in which the store cannot continue: %v", reason)
}

// describeRefusal says what raft would not do.
func describeRefusal(refusal store.RaftRefusal) string {
	var index, limit uint64
	has := func(format string) bool {
		_, err := fmt.Sscanf(string(refusal), format, &index, &limit)
		return err == nil
	}
	commitsMissingEntry, replacesCommittedEntry := refusalFormats()
	switch {
	case has(commitsMissingEntry):
		return fmt.Sprintf("etcd's raft has stopped the store to protect itself: it refuses to commit entry %d, because its log ends at entry %d", index, limit)
	case has(replacesCommittedEntry):
		return fmt.Sprintf("etcd's raft has stopped the store to protect itself: it refuses to replace entry %d, because it has committed entry %d", index, limit)
	}
	return fmt.Sprintf("etcd's raft has stopped the store to protect itself, with the words: %v", refusal)
}

// refusalFormats returns the words of log.go in go.etcd.io/raft/v3.
//
//raftplay:untranslated
func refusalFormats() (commitsMissingEntry, replacesCommittedEntry string) {
	return "tocommit(%d) is out of range [lastIndex(%d)]", "entry %d conflict with committed entry [committed(%d)]"
}
