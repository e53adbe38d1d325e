package oracle

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"testing"

	"raftplay/internal/ownraft/diagnosis"
	"raftplay/internal/ownraft/testraft"
	"raftplay/internal/ownraft/trace"
	"raftplay/internal/testing/skip"
)

var (
	firstSeed = flag.Uint64("seed", 1, "the first seed")
	runs      = flag.Uint64("runs", 3, "the number of seeds for each mistake")
)

// planted is where a mistake truly is. names are the candidates that describe it, of which a report must list one. handlers are the
// kinds of request in whose handlers its code lies.
type planted struct {
	names    []string
	handlers []trace.Kind
}

func in(handlers []trace.Kind, names ...string) planted { return planted{names, handlers} }

var (
	elsewhere []trace.Kind
	vote      = []trace.Kind{trace.Vote}
	appends   = []trace.Kind{trace.Append}
	snapshot  = []trace.Kind{trace.Snapshot}
	handlers  = []trace.Kind{trace.Vote, trace.Append, trace.Snapshot}
)

var truths = map[testraft.Mistake]planted{
	testraft.IgnoresVote:         in(vote, "ignores-vote"),
	testraft.ClearsVote:          in([]trace.Kind{trace.Append, trace.Snapshot}, "clears-vote"),
	testraft.YieldsToRival:       in(vote, "clears-vote"),
	testraft.YieldsOnRefusal:     in(elsewhere, "clears-vote"),
	testraft.KeepsVote:           in(handlers, "keeps-vote"),
	testraft.ForgetsOwnVote:      in(elsewhere, "forgets-own-vote"),
	testraft.NoLogComparison:     in(vote, "compares-logs-wrongly"),
	testraft.ComparesIndexOnly:   in(vote, "compares-logs-wrongly"),
	testraft.ComparesTermOnly:    in(vote, "compares-logs-wrongly"),
	testraft.AcceptsOldTerm:      in(handlers, "accepts-old-term"),
	testraft.GrantsOldTerm:       in(vote, "accepts-old-term"),
	testraft.TakesAnyTerm:        in(appends, "accepts-old-term"),
	testraft.KeepsOldTerm:        in(appends, "keeps-old-term"),
	testraft.LowersTerm:          in(elsewhere, "takes-term-of-old-reply"),
	testraft.UncheckedHeartbeats: in(appends, "skips-check"),
	testraft.AcceptsHeartbeats:   in(appends, "skips-check", "ignores-commit"),
	testraft.AlwaysTruncates:     in(appends, "truncates"),
	testraft.StoresTwice:         in(appends, "stores-twice"),
	testraft.KeepsConflicts:      in(appends, "keeps-conflicts"),
	testraft.MatchFromOwnLog:     in(elsewhere, "match-from-own-log"),
	testraft.CommitsOldTerm:      in(elsewhere, "commits-old-term"),
	testraft.CountsLateVotes:     in(elsewhere, "counts-late-votes"),
	testraft.CountsLateAcks:      in(elsewhere, "counts-late-acks"),
	testraft.KeepsMatch:          in(elsewhere, "keeps-match"),
	testraft.RewritesEntry:       in(elsewhere, "rewrites-entry"),
	testraft.ReadsFromMemory:     in(elsewhere, "reads-from-memory"),
	testraft.NeverRetries:        in(elsewhere, "timer-never-fires"),
	testraft.ResetsOnAnyVote:     in(vote, "resets-timer-on-refusal"),
	testraft.ResetsOnRefusal:     in(vote, "resets-timer-on-refusal"),
	testraft.ResetsOnAnyAppend:   in(appends, "resets-timer-on-refusal"),
	testraft.IgnoresHeartbeats:   in(appends, "ignores-heartbeats"),
	testraft.DeadlocksOnStepDown: in(elsewhere, "blocks"),
	testraft.NeverReplicates:     in(elsewhere, "never-replicates"),
	testraft.NeverCommits:        in(elsewhere, "never-commits"),
	testraft.NeverAnswers:        in(elsewhere, "never-answers"),
	testraft.AnswersByIndex:      in(elsewhere, "answers-other-request"),
	testraft.NeverApplies:        in(elsewhere, "never-applies"),
	testraft.PersistsNothing:     in(elsewhere, "incomplete-state"),
	testraft.UnsavedTerm:         in(handlers, "unsaved-change"),
	testraft.UnsavedVote:         in(vote, "unsaved-change"),
	testraft.UnsavedCampaign:     in(elsewhere, "unsaved-change"),
	testraft.UnsavedEntries:      in(appends, "unsaved-change"),
	testraft.UnsavedProposal:     in(elsewhere, "unsaved-change"),
	testraft.ForgetsTerm:         in(elsewhere, "incomplete-state"),
	testraft.ForgetsVote:         in(elsewhere, "incomplete-state"),
	testraft.ForgetsLog:          in(elsewhere, "incomplete-state"),
	testraft.ForgetsSnapshot:     in(elsewhere, "incomplete-state"),
	testraft.RestoresOldSnapshot: in(snapshot, "restores-old-snapshot", "snapshot-drops-entries"),
	testraft.SnapshotClearsLog:   in(snapshot, "snapshot-drops-entries"),
	testraft.WithholdsSnapshot:   in(snapshot, "withholds-snapshot"),
	testraft.AppliesTwice:        in(appends, "lowers-commit"),
	testraft.ResumesApplying:     in(elsewhere, "resumes-applying"),
	testraft.AppliesOnReceipt:    in(appends, "commits-too-far"),
	testraft.AppliesOnProposal:   in(elsewhere, "miscounts-copies", "applies-uncommitted"),
	testraft.TrustsCommit:        in(appends, "commits-too-far"),
	testraft.AppliesLastEntry:    in(elsewhere, "applies-wrong-entry"),
	testraft.MisnamesPrevious:    in(elsewhere, "describes-log-wrongly"),
	testraft.OverstatesLog:       in(elsewhere, "describes-log-wrongly"),
	testraft.UnderstatesLog:      in(elsewhere, "describes-log-wrongly"),
	testraft.KeepsLeading:        in(elsewhere, "keeps-leading"),
	testraft.NeedsAllCopies:      in(elsewhere, "miscounts-copies"),
	testraft.AppliesAsLeader:     in(elsewhere, "skips-applying"),
	testraft.MissesZero:          in(elsewhere, "executes-wrongly"),
	testraft.OmitsZero:           in(elsewhere, "omits-zero"),
	testraft.ExecutesTwice:       in(elsewhere, "answers-twice", "executes-wrongly"),
	testraft.RefusesButProposes:  in(elsewhere, "answers-twice"),
	testraft.NeedsLongerLog:      in(vote, "compares-logs-wrongly"),
}

func TestEachPlantedMistakeHasItsTruth(t *testing.T) {
	for _, mistake := range slices.Concat(testraft.Mistakes, testraft.LabMistakes) {
		if truths[mistake].names == nil {
			t.Errorf("truths lacks %s", mistake)
		}
	}
}

func TestEveryStatementOfATestIsTrue(t *testing.T) {
	skip.Long(t)
	others := []testraft.Mistake{
		testraft.ResetsOnRefusal, testraft.LowersTerm, testraft.AnswersByIndex, testraft.MisnamesPrevious, testraft.OverstatesLog,
		testraft.UnderstatesLog, testraft.KeepsLeading, testraft.NeedsAllCopies, testraft.NeedsLongerLog, testraft.AppliesAsLeader, testraft.MissesZero,
		testraft.OmitsZero, testraft.ExecutesTwice, testraft.RefusesButProposes, testraft.YieldsToRival, testraft.YieldsOnRefusal,
	}
	checkAll(t, runTest, slices.Concat(testraft.Mistakes, others), *runs)
}

func TestEveryStatementOfALabIsTrue(t *testing.T) {
	skip.Long(t)
	// A lab is far shorter than a test, and less likely to find anything.
	const timesAsMany = 5
	checkAll(t, runLab, slices.Sorted(maps.Keys(truths)), timesAsMany**runs)
}

// checkAll also runs correct variants, as the empty mistake.
func checkAll(t *testing.T, runOne func(testraft.Mistake, uint64) (*run, error), mistakes []testraft.Mistake, seeds uint64) {
	for _, mistake := range append(mistakes, "") {
		name := string(mistake)
		if name == "" {
			name = "correct"
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var found, named, candidates, hints int
			for seed := *firstSeed; seed < *firstSeed+seeds; seed++ {
				r, err := runOne(mistake, seed)
				if err != nil {
					t.Fatalf("seed %d: %v", seed, err)
				}
				for _, fault := range r.faults() {
					t.Errorf("%s\n%s\nreplay: go test ./internal/ownraft/oracle -run '%s$' -seed %d -runs 1", fault, r.describe(), t.Name(), seed)
				}
				if r.failed() {
					found, candidates = found+1, candidates+len(r.Candidates)
				}
				if r.Culprit != nil {
					named++
				}
				hints += len(r.Hints)
			}
			t.Logf("%d runs, %d failed, %d with a named handler, %d candidates in all, %d hints", seeds, found, named, candidates, hints)
		})
	}
}

func (r *run) failed() bool { return r.Violation != nil || r.Findings != nil }

// faults returns all that is wrong with the diagnosis.
func (r *run) faults() []string {
	truth, faults := truths[r.options.Mistake], r.untrueStatements()
	isTrue := func(m *diagnosis.Mistake) bool { return slices.Contains(truth.names, m.Name) }
	if r.options.Mistake == "" && r.Violation != nil {
		faults = append(faults, "a correct Raft is accused")
	}
	if r.Culprit != nil && !slices.Contains(truth.handlers, r.messages[r.Culprit].Kind) {
		faults = append(faults, "a correct handler is named")
	}
	// A correct variant can be too slow for a lab, too.
	if r.options.Mistake != "" && r.failed() && !slices.ContainsFunc(r.Candidates, func(c diagnosis.Candidate) bool { return isTrue(c.Mistake) }) {
		faults = append(faults, "the true mistake is no candidate")
	}
	for _, hint := range r.Hints {
		if !slices.ContainsFunc(hint.Mistakes, isTrue) {
			faults = append(faults, "a hint is false: "+hint.What)
		}
	}
	if r.Violation != nil && r.Culprit == nil && r.Window == nil && r.Violation.Rule.Section != "§8" && r.Violation.Rule.Name != "progress" {
		faults = append(faults, "there is neither a handler nor a window")
	}
	return faults
}

func (r *run) describe() (text string) {
	for _, s := range r.statements() {
		text += fmt.Sprintf("  %d: %s\n", s.seq, s.text)
	}
	for _, c := range r.Candidates {
		text += " " + c.Name
	}
	return fmt.Sprintf("%s\n  %+v", text, r.options)
}
