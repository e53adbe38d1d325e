// Package trouble is the catalogue of what can be wrong, and of what to do about it. A trouble is one call of declare in the file of its
// family: that is all it takes for its lines to be read, counted and explained.
package trouble

import (
	"bytes"
	"slices"
	"strings"

	"raftplay/core/phrase"
	"raftplay/internal/explain/lists"
)

// Trouble is something other than an election that lines show.
type Trouble struct {
	// Kind names its findings. docs/logs.md lists all kinds.
	// As is its name in Kinds, if it has other causes than the rest of its kind.
	Kind, As string
	Severity Severity
	// Causes are the findings that it explains. Repeats are those that say the same better, and Explains is the cause of a change of leader
	// that it is the evidence for. All three only count at the same time and in the same cluster.
	Causes, Repeats Kinds
	Explains        Cause
	// Passes says when it is harmless, and Alarm is the name of etcd's alarm for it.
	Passes Passing
	Alarm  string
	// HarmlessMillis is the duration below which a few lines are minor.
	HarmlessMillis int64
	// IsTLS: it blocks the cluster if it is between members. IsUndecided: its cause is in other lines.
	// IsFallback: it is only a finding if there is no other.
	IsTLS, IsUndecided, IsFallback bool
	// ReachesClients: a client's log shows it, too.
	ReachesClients bool
	// Proves is what a crash with one of its errors shows of the program.
	Proves Proof

	// Its lines, by who writes them, as "text" or "text|fields"; see wording.Wording. RaftLines follow a member's ID. Unrelated programs
	// write WeakLines, too. Lines that also matter for elections are in package wording.
	EtcdLines, PDLines, K3sLines, TiKVLines, RaftLines, WeakLines []Pattern
	// Errors show it in whichever line they occur, and FatalErrors only in one with which the process ends.
	Errors, FatalErrors []Pattern

	// Says is its text, and Brief the clause for it in the text of its cause. finding.placeholders has their values.
	Says, Brief phrase.Template
	// Counts words the number of its lines, as {counted}.
	Counts phrase.Plural
	// Of the Details, the first one that fits a line continues the text.
	Details []Detail
	Guide
}

// Pattern is text to look for in a log. It is never translated.
type Pattern string

// Detail is a sentence about lines that match a regular expression, whose group, if any, is its value.
type Detail struct {
	Regexp Pattern
	Says   phrase.Template
	// Only has the programs for which it is true. It is nil for all.
	Only []Program
}

// Fits reports whether the sentence may be said about a program.
func (d Detail) Fits(p Program) bool { return d.Only == nil || slices.Contains(d.Only, p) }

// Proof is whose code has an error.
type Proof uint8

// The proofs. Other programs use etcd's libraries for raft, for its log and for the database, too.
const (
	EtcdsLibrary Proof = iota + 1
	EtcdsServer
)

// EndsProcess reports whether a member may stop running because of the trouble.
func (t *Trouble) EndsProcess() bool { return t.Causes.Has("restarted") }

// Severity orders the findings about troubles.
type Severity uint8

// The severities.
const (
	Blocking Severity = iota // It keeps a member from running, or the cluster from working.
	Serious                  // It may be the cause of other findings.
	Symptom                  // Something else is its cause.
	Minor                    // It is of little interest beside any other finding.
	Hidden                   // It is no finding of its own.
)

// Passing says when healthy members log a trouble for a moment.
type Passing uint8

// The occasions.
const (
	UntilConnected Passing = iota + 1
	UntilLeaderFound
	AtReplay // A member that starts applies old entries again.
	AtStartOrStop
)

// Kinds are kinds of findings, or causes of changes of leader, each followed by a space.
type Kinds string

// Has reports whether a kind is among them.
func (all Kinds) Has(kind string) bool { return strings.Contains(" "+string(all), " "+kind+" ") }

// Consequences that many causes have in common.
const (
	// Exits are about one process, so only a trouble of the same member causes them.
	Exits      Kinds = "restart_loop restarted stopped killed crash "
	leaderless Kinds = "no_leader member_without_leader election leader_lost lost_contact votes_in_vain "
	failures   Kinds = "failed_requests client_errors other_warnings "
	delays           = failures + "slow_requests slow_reads store_busy not_joined " + pdOutage
	pdOutage   Kinds = "pd_slow_lease pd_lease_expired pd_no_leader pd_leader_changed pd_leader pd_timestamps_late pd_timestamps_failed "
	absence    Kinds = "unreachable dropped_messages rejected_connections unknown_peer "
	isolation        = leaderless + absence + delays + "cannot_join "
	downtime         = Exits + isolation
	stalls           = leaderless + delays + "late_heartbeats missed_ticks dropped_messages lease_lost unknown "
	outage           = delays + absence + "leader_ignored votes_in_vain lost_contact late_heartbeats lease_lost "
)

// Consequences says what the findings cause that are about leaders and processes, and not about a trouble.
var Consequences = map[string]Kinds{
	"no_leader": outage + "slow_start ", "member_without_leader": outage + "slow_start ",
	"leader_lost": outage, "leader_changed": outage, "leader_changes": outage,
	"election": delays + "leader_ignored ", "leader_ignored": "leader_ignored ", "lost_contact": delays + absence,
	"restart_loop": absence + delays, "stopped": absence + failures, "restarted": absence + failures,
}

// All has the troubles by severity, and otherwise in the order of their declarations.
var All []*Trouble

func declare(t Trouble) *Trouble {
	after, _ := slices.BinarySearchFunc(All, t.Severity+1, func(old *Trouble, s Severity) int { return int(old.Severity) - int(s) })
	All = slices.Insert(All, after, &t)
	return &t
}

// OfError returns the most severe trouble that an error shows, or else nil and how a connection has failed.
func OfError(text []byte) (*Trouble, Failure) {
	// What follows the name of the proxy is about the proxy, even if it is about a certificate.
	if hasAny(text, failureTable[ProxyFailed].errors) {
		if hasAny(text, failureTable[ProxyRefused].errors) && hasAny(text, []Pattern{"dial tcp"}) {
			return nil, ProxyRefused
		}
		return nil, ProxyFailed
	}
	if i := slices.IndexFunc(All, func(t *Trouble) bool { return hasAny(text, t.Errors) }); i >= 0 {
		return All[i], OtherFailure
	}
	for _, f := range [...]Failure{NoName, EndedAbruptly, EndedInOrder, WasReset, ConnectRefused, NoRoute, TimedOut, LocalStop} {
		if hasAny(text, failureTable[f].errors) {
			return nil, f
		}
	}
	return nil, OtherFailure
}

// OfFatalError returns the trouble that an error shows only because the process has ended with it, or nil.
func OfFatalError(text []byte) *Trouble {
	return lists.Find(All, func(t *Trouble) bool { return hasAny(text, t.FatalErrors) })
}

// hasAny reports whether one of the patterns occurs in an error. A part of a setting's name, as in ETCD_CORRUPT_CHECK_TIME, does not count.
func hasAny(text []byte, patterns []Pattern) bool {
	const bytesMax = 1000
	text = text[:min(len(text), bytesMax)]
	for _, p := range patterns {
		if i := bytes.Index(text, []byte(p)); i >= 0 && lists.At(text, i-1) != '_' {
			return true
		}
	}
	return false
}
