package etcdlog

import (
	"slices"
	"strconv"
	"strings"

	etcdpb "raftplay/core/pb/etcdpb/v1"
)

// listedMax is how many names a sentence has.
const listedMax = 5

// list is "a, b and c".
func list(names []phrase) phrase {
	return joined(etcdpb.ListKind_LIST_KIND_ALL, ", ", " and ", fewer(names))
}

// alternatives is "a, b or c".
func alternatives(names []phrase) phrase {
	return joined(etcdpb.ListKind_LIST_KIND_ANY, ", ", " or ", fewer(names))
}

func fewer(names []phrase) []phrase {
	if len(names) > listedMax {
		return append(slices.Clone(names[:listedMax-1]), plural{"one other", "{count} others"}.of(len(names)-listedMax+1))
	}
	return names
}

func listOfNames(names []string) phrase {
	items := make([]phrase, len(names))
	for i, name := range names {
		items[i] = verbatim(name)
	}
	return list(items)
}

// distinctPhrases returns each phrase once, sorted by its English.
func distinctPhrases(all []phrase) []phrase {
	slices.SortFunc(all, func(a, b phrase) int { return strings.Compare(a.String(), b.String()) })
	return slices.CompactFunc(all, func(a, b phrase) bool { return a.String() == b.String() })
}

// numeral writes small numbers as words, and large ones with commas.
func numeral(n int) string {
	if words := [...]string{"no", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine"}; n < len(words) {
		return words[n]
	}
	text := strconv.Itoa(n)
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}

var (
	someLines   = plural{"one line", "{count} lines"}
	someRegions = plural{"one region", "{count} regions"}
	someChanges = plural{"one change of leader", "{count} changes of leader"}
)

func times(n int) phrase {
	if n == 2 {
		return say("twice")
	}
	return plural{"once", "{count} times"}.of(n)
}

// distinct returns the names that are not empty, each once, sorted.
func distinct(names []string) []string {
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return name == "" })
}

func oneIf(condition bool) int {
	if condition {
		return 1
	}
	return 0
}
