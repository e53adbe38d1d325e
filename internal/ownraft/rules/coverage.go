package rules

import (
	"cmp"
	"slices"
)

// Coverage says how much a run without a violation proves.
type Coverage struct {
	Checked   []*Rule
	Unchecked []Unchecked
	// Arose and NeverArose list the situations in which mistakes show.
	Arose, NeverArose []Situation
}

// Unchecked is a rule that was off, and why.
type Unchecked struct {
	Rule   *Rule
	Reason string
}

// Unclear reports whether the rule was off because messages do not say enough, rather than for lack of an occasion.
func (u Unchecked) Unclear() bool {
	return slices.Contains([]string{messagesUnclear, answersUnclear, entriesUnclear, acksUnclear, commitUnclear, votesWithoutLog}, u.Reason)
}

// Situation is a phrase such as "two candidates in one term".
type Situation string

// The situations.
const (
	SecondCandidate     Situation = "a second candidate in one term"
	CandidateBehind     Situation = "a candidate whose log is behind"
	LateVote            Situation = "a vote that arrives in a later term"
	OldRequest          Situation = "a request of an old term"
	HeartbeatAhead      Situation = "a heartbeat that follows a missing entry"
	OvertakenAppend     Situation = "an append that was overtaken"
	LogGrew             Situation = "a log that grows before the reply arrives"
	LateAcknowledgement Situation = "an acknowledgement that arrives in a later term"
	Figure8             Situation = "an uncommitted entry of an old term on a majority (Figure 8)"
	OldLeaderRead       Situation = "a read at a deposed leader"
	Restart             Situation = "a restart"
	OldSnapshot         Situation = "a snapshot that ends before what its receiver has"
)

var situations = []Situation{
	SecondCandidate, CandidateBehind, LateVote, OldRequest, HeartbeatAhead, OvertakenAppend, LogGrew, LateAcknowledgement, Figure8, OldLeaderRead, Restart,
	OldSnapshot,
}

// Ignored is why a rule was off that the user has named.
const Ignored = "you have asked to ignore it"

// Why else a rule was off.
const (
	sentAfterKill      = "a crashed node kept sending, so the rest of the run was not checked"
	noMessages         = "no message was seen to which it applies"
	messagesUnclear    = "some messages were not understood"
	answersUnclear     = "the replies were not understood"
	termsUnclear       = "the replies do not show their term and their request"
	entriesUnclear     = "the entries, or messages that may carry some, were not understood"
	acksUnclear        = "no reply shows which entries it acknowledges"
	votesWithoutLog    = "requests for votes do not show the candidate's last entry"
	commitUnclear      = "no append shows that an entry is committed"
	noVoterWithEntries = "no node voted that was known to have entries"
	nothingApplied     = "no node has applied an entry"
	noCommit           = "no earlier leader has shown a committed entry"
)

// noOccasion says why a rule that needs more than messages has never applied.
var noOccasion = map[*Rule]string{
	PersistFirst:       "no node has saved anything",
	SurviveRestart:     "no node has restarted",
	SnapshotForward:    "no node has installed a snapshot",
	ApplyInOrder:       nothingApplied,
	ApplyCommitted:     nothingApplied,
	StateMachineSafety: "no index was applied twice",
}

type coverage struct {
	checked map[*Rule]bool
	reasons map[*Rule]string
	arose   map[Situation]bool
}

func newCoverage() coverage {
	return coverage{map[*Rule]bool{}, map[*Rule]string{}, map[Situation]bool{}}
}

// can records and returns whether enough is known to check a rule on a message.
func (c *coverage) can(rule *Rule, known bool, otherwise string) bool {
	if known {
		c.checked[rule] = true
	} else {
		c.reasons[rule] = otherwise
	}
	return known
}

// whyOff returns why a rule is not reported whatever happens, or "".
func (c *Checker) whyOff(rule *Rule) string {
	switch {
	case slices.Contains(c.ignored, rule):
		return Ignored
	case c.twoInstances && rule != ApplyInOrder:
		return sentAfterKill
	}
	return ""
}

// Arose reports whether a situation has arisen.
func (c *Checker) Arose(s Situation) bool { return c.arose[s] }

// Coverage returns what was checked on the events. Add adds the rules on clients, which a lab does not have.
func (c *Checker) Coverage() (result Coverage) {
	applicable, foreign := onMessages, OldSnapshot
	if c.lab {
		applicable, foreign = Lab, OldLeaderRead
	} else if c.arose[Restart] {
		applicable = slices.Concat(applicable, []*Rule{SurviveRestart})
	}
	for _, rule := range applicable {
		switch reason := c.reasons[rule]; {
		case c.whyOff(rule) != "":
			result.Add(rule, c.whyOff(rule))
		// These two reasons hold for the rest of a run.
		case c.checked[rule] && reason != messagesUnclear && (reason != entriesUnclear || c.seesEntries()):
			result.Add(rule, "")
		case (rule == MajorityOfCopies || rule == CommitOwnTerm) && reason == "" && len(c.logs.commands) > 0:
			result.Add(rule, commitUnclear)
		case c.opaque && (noOccasion[rule] == "" || rule == PersistFirst && c.persists):
			result.Add(rule, cmp.Or(reason, messagesUnclear))
		default:
			result.Add(rule, cmp.Or(reason, noOccasion[rule], noMessages))
		}
	}
	for _, s := range situations {
		if s == foreign {
			continue
		}
		if c.arose[s] {
			result.Arose = append(result.Arose, s)
		} else {
			result.NeverArose = append(result.NeverArose, s)
		}
	}
	return result
}

// Add adds a rule, with the reason why it was off, or "" if it was checked.
func (c *Coverage) Add(rule *Rule, reason string) {
	if reason == "" {
		c.Checked = append(c.Checked, rule)
	} else {
		c.Unchecked = append(c.Unchecked, Unchecked{rule, reason})
	}
}
