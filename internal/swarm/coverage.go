package swarm

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"raftplay/core/check"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

// Coverage counts, by name, how often each kind of fault, each change, and each case of the checks occurred.
type Coverage map[string]uint64

func (c Coverage) add(other map[string]uint64) {
	for name, n := range other {
		c[name] += n
	}
}

// Line is a name with its count.
type Line struct {
	Name  string `json:"name"`
	Count uint64 `json:"count"`
}

// Lines returns all names that a swarm is expected to cover, with their counts: those that never occurred first, then by
// name.
func (c Coverage) Lines(unsafe bool) []Line {
	var lines []Line
	names := expectedNames(unsafe)
	if c[balanceName] > 0 {
		names = slices.DeleteFunc(names, func(name string) bool { return name == oldDuplicatesName }) // only aimed runs have them
		names = slices.AppendSeq(append(names, balanceName), maps.Values(moveNames))
		slices.Sort(names)
	}
	if c[shortRunName] > 0 {
		names = slices.DeleteFunc(names, func(name string) bool { return c[name] == 0 && isOfLongRuns(name) })
	}
	for _, name := range names {
		lines = append(lines, Line{name, c[name]})
	}
	slices.SortStableFunc(lines, func(a, b Line) int { return cmp.Compare(min(a.Count, 1), min(b.Count, 1)) })
	return lines
}

const (
	shortRunName  = "short run"
	forgottenName = "client forgotten"
	wildIDName    = "client id too high"
)

// isOfLongRuns reports whether short runs do something in other ways, or not at all. A swarm that has short runs may have few long ones,
// or none.
func isOfLongRuns(name string) bool {
	return slices.ContainsFunc([]string{
		"partition", "network", "link slow", "filter that holds", "filter that duplicates", "message held by a filter", "store added",
		"operation tried again",
	}, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

// countEvent counts what actually happened, as opposed to what was requested.
func (c Coverage) countEvent(e *sessionpb.Event) {
	switch b := e.GetBody().(type) {
	case *sessionpb.Event_RunStarted:
		if sim.IsShortRun(b.RunStarted.GetConfig()) {
			c[shortRunName]++
		}
	case *sessionpb.Event_MessageSent:
		if b.MessageSent.GetMessage().GetCopyOf() != 0 {
			c["message sent twice"]++
		}
		// Filters hold messages when they are sent, without a MessageHeld event.
		if reason := b.MessageSent.GetMessage().GetHeld(); reason != 0 {
			c[holdNames[reason]]++
		}
	case *sessionpb.Event_MessageLost:
		c[lossNames[b.MessageLost.GetReason()]]++
	case *sessionpb.Event_MessageHeld:
		c[holdNames[b.MessageHeld.GetReason()]]++
	case *sessionpb.Event_StoreCrashed:
		if b.StoreCrashed.GetBatchesLost() > 0 {
			c["crash that loses a batch"]++
		}
		if b.StoreCrashed.GetBatchesKept() > 0 {
			c["crash that keeps a batch that was not synced"]++
		}
	case *sessionpb.Event_BalanceProgress:
		if name, counts := moveNames[b.BalanceProgress.GetMoved().GetKind()]; counts {
			c[name]++
		}
	case *sessionpb.Event_StoreStopped:
		c["store stops for a reason of its own"]++
	case *sessionpb.Event_SnapshotRestored:
		c["snapshot restored"]++
	case *sessionpb.Event_PeerDestroyed:
		c["peer destroyed"]++
	case *sessionpb.Event_LogCompacted:
		c["log compacted"]++
	case *sessionpb.Event_RegionChanged:
		c[regionChangeNames[b.RegionChanged.GetReason()]]++
	case *sessionpb.Event_OperationEnded:
		if refusal := b.OperationEnded.GetResponse().GetHeader().GetError().GetClientForgotten(); refusal.GetCeiling() != 0 {
			c[wildIDName]++
		} else if refusal != nil {
			c[forgottenName]++
		}
	case *sessionpb.Event_OperationStarted:
		if b.OperationStarted.GetOperation().GetRetryOf() != 0 {
			c["operation tried again"]++
		}
	}
}

var lossNames = map[sessionpb.LossReason]string{
	sessionpb.LossReason_LOSS_REASON_NETWORK:    "message lost by the network",
	sessionpb.LossReason_LOSS_REASON_STORE_DOWN: "message for a store that is down",
	sessionpb.LossReason_LOSS_REASON_REFUSED:    "message refused by its store",
	sessionpb.LossReason_LOSS_REASON_CUT:        "message lost on a cut link",
	sessionpb.LossReason_LOSS_REASON_FILTER:     "message lost by a filter",
}

var holdNames = map[sessionpb.HoldReason]string{
	sessionpb.HoldReason_HOLD_REASON_FILTER:  "message held by a filter",
	sessionpb.HoldReason_HOLD_REASON_CLOGGED: "message held on a clogged link",
	sessionpb.HoldReason_HOLD_REASON_PAUSED:  "message at the door of a paused store",
}

var regionChangeNames = map[sessionpb.RegionChangeReason]string{
	sessionpb.RegionChangeReason_REGION_CHANGE_REASON_CONF_CHANGE: "members changed",
	sessionpb.RegionChangeReason_REGION_CHANGE_REASON_SPLIT:       "region split",
}

// sampleRuns are enough runs to contain every kind of action that a swarm may generate.
const sampleRuns = 200

// expectedNames returns the names that a swarm must cover, in order.
func expectedNames(unsafe bool) []string {
	names := []string{
		"message sent twice", "crash that loses a batch", "crash that keeps a batch that was not synced",
		"store stops for a reason of its own", "snapshot restored", "peer destroyed", "log compacted", "operation tried again",
	}
	names = slices.AppendSeq(names, maps.Values(lossNames))
	names = slices.AppendSeq(names, maps.Values(holdNames))
	names = slices.AppendSeq(names, maps.Values(regionChangeNames))
	for seed := uint64(1); seed <= sampleRuns; seed++ {
		for _, a := range (&Options{Unsafe: unsafe, Long: true}).Plan(seed).GetActions() {
			if name, _ := actionName(a); name != "" {
				names = append(names, name)
			}
		}
	}
	for _, c := range check.New(nil).Cases() {
		names = append(names, c.Name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}
