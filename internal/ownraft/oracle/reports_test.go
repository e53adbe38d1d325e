package oracle

import (
	"slices"
	"strings"
	"testing"
	"time"

	"raftplay/internal/ownraft/diagnosis"
	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/tester"
	"raftplay/internal/ownraft/testraft"
	"raftplay/internal/ownraft/trace"
)

func (r *run) says(text string) bool {
	return slices.ContainsFunc(r.statements(), func(s statement) bool { return strings.Contains(s.text, text) })
}

func (r *run) suspects(name string) bool {
	return slices.ContainsFunc(r.Candidates, func(c diagnosis.Candidate) bool { return c.Name == name })
}

// firstLab returns the first run of a lab that breaks a rule.
func firstLab(t *testing.T, mistake testraft.Mistake, rule *rules.Rule) *run {
	t.Helper()
	const seedsMax = 200
	for seed := range uint64(seedsMax) {
		if r, _ := runLab(mistake, seed); r.Violation != nil && r.Violation.Rule == rule {
			return r
		}
	}
	t.Fatalf("%s does not break %s", mistake, rule.Name)
	return nil
}

func test(t *testing.T, config tester.Config, options testraft.Options) *run {
	t.Helper()
	if config.Nodes == nil {
		config.Nodes = []string{"n0", "n1", "n2"}
	}
	config.Seed = 1
	options.ElectionTimeout = 150 * time.Millisecond
	r, err := runConfig(config, options, testraft.Dialects[0])
	if err != nil {
		t.Fatal(err)
	}
	if faults := r.untrueStatements(); faults != nil {
		t.Error(faults)
	}
	return r
}

func TestAHandlerIsNamedOnlyIfTheMistakeIsInIt(t *testing.T) {
	for _, c := range []struct {
		mistake testraft.Mistake
		rule    *rules.Rule
		// handler is trace.Unknown for none.
		handler         trace.Kind
		says, candidate string
	}{
		{testraft.AcceptsHeartbeats, rules.ConsistencyCheck, trace.Append, "their logs agree", "skips-check"},
		{testraft.UncheckedHeartbeats, rules.ConsistencyCheck, trace.Append, "their logs agree", "skips-check"},
		{testraft.StoresTwice, rules.ConsistencyCheck, trace.Append, "an entry that had arrived before", "stores-twice"},
		{testraft.StoresTwice, rules.KeepAcknowledged, trace.Append, "an entry that had arrived before", "stores-twice"},
		{testraft.NoLogComparison, rules.ElectionRestriction, trace.Vote, "voted for", "compares-logs-wrongly"},
		{testraft.AcceptsOldTerm, rules.RejectOldTerm, trace.Append, "accepted a request", "accepts-old-term"},
		{testraft.UnsavedVote, rules.PersistFirst, trace.Vote, "voted for", "unsaved-change"},
		{testraft.LowersTerm, rules.TermNeverDecreases, trace.Unknown, "arrives, to a request of term", "takes-term-of-old-reply"},
		{testraft.ClearsVote, rules.OneVote, trace.Unknown, "an append of term", "clears-vote"},
		{testraft.YieldsOnRefusal, rules.OneVote, trace.Unknown, "voted twice", "clears-vote"},
		{testraft.ForgetsOwnVote, rules.OneVote, trace.Unknown, "was last seen right", "forgets-own-vote"},
		{testraft.MatchFromOwnLog, rules.MajorityOfCopies, trace.Unknown, "counts", "match-from-own-log"},
		{testraft.CountsLateVotes, rules.MajorityOfVotes, trace.Unknown, "arrives late", "counts-late-votes"},
	} {
		r := firstLab(t, c.mistake, c.rule)
		if r.messages[r.Culprit].Kind != c.handler || (r.Window == nil) != (r.Culprit != nil) || !r.says(c.says) || !r.suspects(c.candidate) {
			t.Errorf("%s: the handler is of kind %d\n%s", c.mistake, r.messages[r.Culprit].Kind, r.describe())
		}
	}
}

func TestACandidateThatYieldsToARivalIsSuspectedInItsHandlerOfVotes(t *testing.T) {
	r := firstLab(t, testraft.YieldsToRival, rules.OneVote)
	isTrue := func(c diagnosis.Candidate) bool {
		return c.Name == "clears-vote" && r.messages[c.Request].Kind == trace.Vote
	}
	if !slices.ContainsFunc(r.Candidates, isTrue) || r.faults() != nil {
		t.Errorf("%v\n%s", r.faults(), r.describe())
	}
}

func TestAHalfFinishedRaftLearnsHowFarItGets(t *testing.T) {
	for mistake, want := range map[testraft.Mistake]diagnosis.Step{
		testraft.NeverReplicates: diagnosis.Elected, testraft.NeverCommits: diagnosis.Replicated, testraft.NeverAnswers: diagnosis.Committed, "": diagnosis.Answered,
	} {
		r := test(t, tester.Config{TimeLimit: time.Second}, testraft.Options{Mistake: mistake})
		if r.Progress == nil || r.Progress.Reached != want || r.faults() != nil {
			t.Errorf("a test of %q: %v\n%s", mistake, r.faults(), r.describe())
		}
	}
	for mistake, want := range map[testraft.Mistake]diagnosis.Step{
		testraft.KeepsVote: diagnosis.NoStep, testraft.NeverReplicates: diagnosis.Elected, testraft.NeverCommits: diagnosis.Replicated,
		testraft.NeverApplies: diagnosis.Committed, "": diagnosis.Applied,
	} {
		if r, _ := runLab(mistake, 0); r.Progress == nil || r.Progress.Reached != want || r.faults() != nil {
			t.Errorf("a lab of %q: %v\n%s", mistake, r.faults(), r.describe())
		}
	}
}

func TestTheFirstCandidateForAWrongAnswerFitsHowItWasGiven(t *testing.T) {
	for _, mistake := range []testraft.Mistake{testraft.ReadsFromMemory, testraft.AnswersByIndex, testraft.MissesZero} {
		r := test(t, tester.Config{Faults: tester.DefaultFaults}, testraft.Options{Mistake: mistake})
		if r.Candidates == nil || r.Candidates[0].Name != truths[mistake].names[0] {
			t.Errorf("%s:\n%s", mistake, r.describe())
		}
	}
}

func TestAVoteThatIsNeverClearedIsFoundWithAndWithoutClients(t *testing.T) {
	for _, noClients := range []bool{false, true} {
		r := test(t, tester.Config{Faults: tester.DefaultFaults, NoClients: noClients}, testraft.Options{Mistake: testraft.KeepsVote})
		if !r.says("as if a vote were never cleared") || !r.says("The only leader of the whole test was") || (r.Violation == nil) != noClients {
			t.Error(r.describe())
		}
	}
	if r := test(t, tester.Config{Faults: tester.DefaultFaults, NoClients: true}, testraft.Options{}); r.failed() || !r.says("leaders were elected") {
		t.Error(r.describe())
	}
}

func TestNothingFollowsFromTheSilenceOfASingleNode(t *testing.T) {
	config := tester.Config{Nodes: []string{"n0"}, NoClients: true}
	if r := test(t, config, testraft.Options{}); r.failed() {
		t.Errorf("a correct node without clients:\n%s", r.describe())
	}
	config.NoClients = false
	r := test(t, config, testraft.Options{Mistake: testraft.NeverAnswers})
	if !r.says("n0 is the only node") || !r.says("gets no answer in time") || r.says("campaigned") || r.Progress != nil || !r.suspects("never-answers") {
		t.Errorf("a node that never answers:\n%s", r.describe())
	}
}

func TestATestWithoutClientsEndsSoonAfterItsTimeLimit(t *testing.T) {
	const limit = 3 * time.Second
	for _, mistake := range []testraft.Mistake{"", testraft.KeepsVote, testraft.NeverRetries} {
		r := test(t, tester.Config{Faults: tester.DefaultFaults, NoClients: true, TimeLimit: limit}, testraft.Options{Mistake: mistake})
		if took := r.Events[len(r.Events)-1].At; took > 3*limit {
			t.Errorf("%q took %v", mistake, took)
		}
	}
}

func TestAnIgnoredRuleLetsATestGoOn(t *testing.T) {
	for mistake, rule := range map[testraft.Mistake]*rules.Rule{
		testraft.GrantsOldTerm: rules.RejectOldTerm, testraft.ReadsFromMemory: rules.Linearizability, testraft.NeverCommits: rules.Progress,
	} {
		config, options := tester.Config{Faults: tester.DefaultFaults}, testraft.Options{Mistake: mistake}
		if r := test(t, config, options); r.Violation == nil || r.Violation.Rule != rule {
			t.Errorf("%s:\n%s", mistake, r.describe())
		}
		config.Ignored = []*rules.Rule{rule}
		if r := test(t, config, options); r.Violation != nil || r.Events[len(r.Events)-1].At > 2*tester.UsualTime {
			t.Errorf("%s, ignored:\n%s", mistake, r.describe())
		}
	}
}

func TestATimerThatRefusalsResetGetsAHint(t *testing.T) {
	const seeds = 12
	for mistake, want := range map[testraft.Mistake]bool{testraft.ResetsOnRefusal: true, testraft.ResetsOnAnyVote: true, "": false} {
		hinted := false
		for seed := range uint64(seeds) {
			r, _ := runLab(mistake, 2*seed)
			hinted = hinted || r.Hints != nil
		}
		if hinted != want {
			t.Errorf("%q: hinted is %v", mistake, hinted)
		}
	}
}
