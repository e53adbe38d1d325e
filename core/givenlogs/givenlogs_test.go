package givenlogs_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"raftplay/core/givenlogs"
	"raftplay/core/phrase"
	"raftplay/internal/givenlogs/logtext"
)

const figure7 = `top (down): 1 1 1 4 4 5 5 6 6 6
a: 1 1 1 4 4 5 5 6 6
b: 1 1 1 4
c: 1 1 1 4 4 5 5 6 6 6 6
d: 1 1 1 4 4 5 5 6 6 6 7 7
e: 1 1 1 4 4 4 4
f: 1 1 1 2 2 2 3 3 3 3 3`

func analyze(t *testing.T, text string) ([]givenlogs.Server, givenlogs.Analysis) {
	t.Helper()
	servers, err := logtext.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	a := givenlogs.Analyze(servers)
	checkEvidence(t, servers, a)
	return servers, a
}

// entriesWith lists the entries of a fate, as index.term.
func entriesWith(a givenlogs.Analysis, fate givenlogs.Fate) string {
	var found []string
	for _, e := range a.Entries {
		if e.Fate == fate {
			found = append(found, fmt.Sprintf("%d.%d", e.Index, e.Term))
		}
	}
	return strings.Join(found, " ")
}

func TestQuestionsOfCoursesGetTheirAnswers(t *testing.T) {
	for name, c := range map[string]struct{ logs, winners, safe, doomed string }{
		"Figure 7":      {figure7, "a c d", "1.1 2.1 3.1 4.4 5.4 6.5 7.5 8.6 9.6", "4.2 5.2 6.2 6.4 7.3 7.4 8.3 9.3 10.3 11.3"},
		"Figure 8 (c)":  {"1 2 4; 1 2; 1 2; 1; 1 3", "S1 S2 S3 S5", "1.1", ""},
		"Figure 8 (e)":  {"1 2 4; 1 2 4; 1 2 4; 1; 1 3", "S1 S2 S3", "1.1 2.2 3.4", "2.3"},
		"Ongaro's quiz": {"1 1 2 2 2 2 4; 1 1 1 3; 1 1 2 2 2; 1; 1 1 2 2 2 2", "S1 S2 S5", "1.1 2.1", ""},
		// S2 cannot win now, but it can after S3 has overwritten a 3.
		"a later leader":     {"-; 1 1; 1 2; 3; 3", "S3 S4 S5", "", ""},
		"no majority is up":  {"1 1 down; 1 down; 1", "", "1.1", ""},
		"a single server":    {"1 1 3", "S1", "1.1 2.1 3.3", ""},
		"only empty logs":    {"-; -; -", "S1 S2 S3", "", ""},
		"terms far apart":    {"1 100; 1 50; 1", "S1 S2", "1.1", ""},
		"two of four copies": {"1 1; 1 1; 1; 1", "S1 S2", "1.1 2.1", ""},
	} {
		servers, a := analyze(t, c.logs)
		var winners []string
		for i, candidate := range a.Candidates {
			if candidate.CanWin {
				winners = append(winners, servers[i].Name)
			}
		}
		got := []string{strings.Join(winners, " "), entriesWith(a, givenlogs.Safe), entriesWith(a, givenlogs.Doomed)}
		if want := []string{c.winners, c.safe, c.doomed}; a.Possibility != givenlogs.Possible || !slices.Equal(got, want) {
			t.Errorf("%s: %v with %q, want %q", name, a.Possibility, got, want)
		}
	}
}

func TestEachRefusalHasTheComparisonThatDecidesIt(t *testing.T) {
	_, analysis := analyze(t, figure7)
	a := analysis.Candidates[1]
	got := []string{a.Text.String(), a.Refusals[0].Text.String(), a.Refusals[1].Text.String(), analysis.Candidates[5].Text.String()}
	want := []string{
		"a can win, with the votes of a, b, e and f.",
		"c refuses: both logs end in term 6, and that of c is longer, 11 entries against 9.",
		"d refuses: its log ends in a later term, 7 against 6.",
		"e cannot win: it needs 4 votes, and gets only those of b, e and f.",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestImpossibleLogsGetTheirReasonAndNoOtherAnswer(t *testing.T) {
	for logs, c := range map[string]struct{ reason, marked string }{
		"1 1 3 2 2":                       {"Entry 4 of S1 has term 2, but the entry before it has term 3.", "[{0 3} {0 4}]"},
		"1 1 3 3 3 5; 1 1 2 2 3; ?; ?; ?": {"S1 and S2 both have entry 5 of term 3, but they differ in entry 4.", "[{0 4} {0 5} {1 4} {1 5}]"},
		"1 2; 2; -":                       {"Term 2 begins with entry 2 on S1, but with entry 1 on S2.", "[{0 2} {1 1}]"},
		"1; 2; 3": {
			"Nobody can have won term 3. The winner's log would have been empty. " +
				"It needed 2 of 3 votes, but 2 servers must have had a newer log by then.",
			"[{2 1} {0 1} {1 1}]",
		},
	} {
		_, a := analyze(t, logs)
		reason := phrase.Paragraph(a.Reason...).String()
		if a.Possibility != givenlogs.Impossible || !strings.HasPrefix(reason, c.reason) || fmt.Sprint(a.Marked) != c.marked {
			t.Errorf("%s: %v, %s %v", logs, a.Possibility, reason, a.Marked)
		}
		if a.Candidates != nil || a.Entries != nil {
			t.Errorf("%s: has other answers", logs)
		}
	}
}

func TestWithAnUnknownLogOnlyTheFirstQuestionIsAnswered(t *testing.T) {
	_, a := analyze(t, "1 1 3 3 3 5; 1 1 6 6 6 6 6; ?; ?; ?")
	if a.Possibility != givenlogs.Possible || a.Candidates != nil || a.Entries != nil {
		t.Errorf("got %+v", a)
	}
}

func TestAHistoryMayNeedAnEntryThatHasVanished(t *testing.T) {
	for _, logs := range []string{
		"2 4 8; 3; 6; 2 2; 2 4 4 7 7; 2 2; 2 4 8",
		"?; 4 5; 4 4; 2; 1; 1",
		// Only some of the servers can have been the carrier.
		"7 7 7 7 8 9 9; 3; 7 7 7 7 7 7; 4 4; 3; 4 6; 4",
		"5; 3 8 8; 3 8 9 9; 3 3; 3 3; 5; 3 8 9 9; 4; 3 7 7",
	} {
		servers, a := analyze(t, logs)
		hasVanished := func(step givenlogs.Step) bool {
			return step.Appended > 0 && !slices.ContainsFunc(servers, func(s givenlogs.Server) bool { return slices.Contains(s.Log, step.Term) })
		}
		if a.Possibility != givenlogs.Possible || !slices.ContainsFunc(a.History, hasVanished) {
			t.Errorf("%s: got %v: %+v", logs, a.Possibility, a.History)
		}
	}
}

func TestWideGapsBetweenTermsDoNotExhaustTheSearch(t *testing.T) {
	if _, a := analyze(t, "1000 4000 6000; 7000; 5000 5000; 7000; 8000; 3000; 3000; 2000; 8000"); a.Possibility != givenlogs.Impossible {
		t.Errorf("got %v", a.Possibility)
	}
}

func TestAHistoryOfTooManyElectionsIsUndecided(t *testing.T) {
	// Three servers take turns, each with the votes of the others, whose logs are empty.
	for entries, want := range map[int]givenlogs.Possibility{160: givenlogs.Possible, 170: givenlogs.Undecided} {
		servers := serversOf(make([]string, 7))
		for at := range 3 * entries {
			servers[at%3].Log = append(servers[at%3].Log, uint64(at+1))
		}
		if a := givenlogs.Explain(servers); a.Possibility != want {
			t.Errorf("%d entries each: %v", entries, a.Possibility)
		}
	}
}

func TestTheHistoryOfFigure8IsThePapers(t *testing.T) {
	_, a := analyze(t, "1 2 4; 1 2; 1 2; 1; 1 3")
	var got []string
	for _, step := range a.History {
		got = append(got, phrase.Paragraph(step.Text...).String())
	}
	want := []string{
		"Term 1: S1 wins with S2 and S3, and appends one entry. It sends its whole log to S2, S3, S4 and S5.",
		"Term 2: S1 wins with S2 and S5, and appends one entry. It sends its whole log to S2.",
		"Term 3: S5 wins with S3 and S4, and appends one entry. It sends nothing to the others.",
		"Term 4: S1 wins with S2 and S3, and appends one entry. It sends its log up to entry 2 to S3.",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestAForecastAllowsForEntriesOnTheirWay(t *testing.T) {
	old, newer := givenlogs.Log{1, 1}, givenlogs.Log{1, 2}
	voters := []givenlogs.Voter{{Log: old}, {Log: old}, {Log: givenlogs.Log{1}}}
	if fate := givenlogs.Predict(voters, 2).Fate(2, 1); fate != givenlogs.Safe {
		t.Errorf("without messages, the entry is %s", fate)
	}
	voters[2].Incoming = []givenlogs.Log{newer}
	forecast := givenlogs.Predict(voters, 2)
	if got := []givenlogs.Fate{forecast.Fate(1, 1), forecast.Fate(2, 1), forecast.Fate(2, 2)}; fmt.Sprint(got) != "[safe open open]" {
		t.Errorf("with a message, the entries are %s", got)
	}
}

func TestExercisesDifferAndHaveEveryFate(t *testing.T) {
	seen := map[string]bool{}
	for seed := range uint64(30) {
		servers := givenlogs.Exercise(seed)
		seen[show(servers)] = true
		a := givenlogs.Analyze(servers)
		for _, fate := range []givenlogs.Fate{givenlogs.Safe, givenlogs.Open, givenlogs.Doomed} {
			if a.Possibility != givenlogs.Possible || entriesWith(a, fate) == "" {
				t.Errorf("seed %d: %s has no %s entry", seed, show(servers), fate)
			}
		}
	}
	if len(seen) < 28 {
		t.Errorf("only %d of 30 exercises differ", len(seen))
	}
}

func TestStoresKeepTheirNamesUnlessThoseLookLikeOtherNumbers(t *testing.T) {
	for text, want := range map[string]string{
		"top: 1 1; S2: 1":   "top: [1 1]; S2: [1] false",
		"S2: 1 1; s1: 1":    "s1: [1]; S2: [1 1] false",
		"S0: 1 1; S1: 1":    "S1: [1 1]; S2: [1] true",
		"a: 1 1; 1: 1 down": "S1: [1 1]; S2: [1] (down) true",
	} {
		servers, _ := analyze(t, text)
		if stores, renamed := givenlogs.AsStores(servers); fmt.Sprint(show(stores), " ", renamed) != want {
			t.Errorf("%s: %s, %t", text, show(stores), renamed)
		}
	}
}

func TestLeadersTermsAndCommandsCanMakeLogsImpossible(t *testing.T) {
	for logs, want := range map[string]string{
		"S1 (leader, term 3): 1; S2: 1 2; S3: 1 2":     "S1 cannot have won term 3. The winner's log would have ended with entry 1 of term 1.",
		"S1 (leader): 1; S2: 1 1; S3: 1 1":             "No other term fits S1 either.",
		"S1: 1 3; S2 (term 1): 1; S3 (term 2): 1":      "The winner needed 2 of 3 votes, but S2 and S3 never reached that term.",
		"S1 (term 0): 1; S2: 1":                        "S1 is in term 0, but its entry 1 has term 1.",
		"S1: 1; S2, S3 (term 0): -":                    "S2 and S3 never reached that term.",
		"S1 (leader, term 0): -":                       "S1 cannot lead term 0",
		"first index: 5; S1 (term 0): -; S2: 1":        "S1 is in term 0, so it cannot have the entries before index 5.",
		"S1 (term 2): 1 3; S2: 1":                      "S1 is in term 2, but its entry 2 has term 3.",
		"S1 (leader, term 2): 1 2; S2: 1 2 2":          "S1 leads term 2, but lacks entry 3 of that term, which S2 has.",
		"S1, S2 (term 2): 1; S1 leads; S2 leads":       "S1 and S2 both lead the same term.",
		"first index: 7; S1: 1:x=1 1:x=2; S2: 1 1:x=3": "S1 and S2 both have entry 8 of term 1, but with different commands.",
		"first index: 0; S1: 1 2 1":                    "Entry 2 of S1 has term 1",
		"first index: 10; 1; 2; 3":                     "The winner's log would have ended with entry 9.",
	} {
		if _, a := analyze(t, logs); a.Possibility != givenlogs.Impossible || !strings.Contains(phrase.Paragraph(a.Reason...).String(), want) {
			t.Errorf("%s: %v, %s", logs, a.Possibility, phrase.Paragraph(a.Reason...).String())
		}
	}
}

func TestImpossibleLogsNameTheSmallestClusterInWhichTheyArise(t *testing.T) {
	for logs, want := range map[string]int{"1 2 2; 1 3 3": 3, "1; 2; 3": 5, "1; 2; 3; 4": 7, "1 2; 2": 0, "1; 2; 3; 4; 5; 6": 0} {
		if _, a := analyze(t, logs); a.Possibility != givenlogs.Impossible || a.ServersNeeded != want {
			t.Errorf("%s: %v, with %d servers", logs, a.Possibility, a.ServersNeeded)
		}
	}
}

func TestALeaderWithoutATermIsTheLatestOneIfItCanBe(t *testing.T) {
	for logs, want := range map[string]struct{ term, asOldLeader uint64 }{
		strings.Replace(figure7, "(down)", "(leader)", 1): {8, 0},
		"S1 (leader): 1 2; S2: 1; S3: 1":                  {2, 0},
		"Leader: 1 1; A: 1 2; B: 1 2":                     {1, 0},
		"S1 (leader): -; S2: -":                           {1, 0},
		"S1 (leader): 1 1; S2: 1 2; S3: 1":                {3, 1},
		"S1 (leader): 1 2; S2 (term 5): 1; S3: 1":         {5, 2},
	} {
		_, a := analyze(t, logs)
		old := cmp.Or(a.OldLeader, new(givenlogs.Leadership))
		namesOld := strings.Contains(phrase.Paragraph(a.Summary...).String(), fmt.Sprintf("old leader that still leads term %d.", old.Term))
		if a.Possibility != givenlogs.Possible || a.Servers[0].Term != want.term || old.Term != want.asOldLeader || namesOld != (old.Term > 0) {
			t.Errorf("%s: %v, %s", logs, a.Possibility, phrase.Paragraph(a.Summary...).String())
		}
	}
}

func TestNoLeaderOrTermIsBlamedForLogsThatAreImpossibleAnyway(t *testing.T) {
	for logs, marks := range map[string][]string{
		"S1: 1; S2: 2; S3: 3":       {"(leader)", "(leader, term 4)", "(term 1)"},
		"S1: 1; S2, S3 (term 0): -": {"(leader)"},
		"S1: 1 2; S2: 2 2":          {"(leader, term 1)"},
	} {
		_, plain := analyze(t, logs)
		for _, mark := range marks {
			_, a := analyze(t, strings.Replace(logs, "S1", "S1 "+mark, 1))
			if got := phrase.Paragraph(a.Reason...).String(); got != phrase.Paragraph(plain.Reason...).String() || !slices.Equal(a.Marked, plain.Marked) {
				t.Errorf("%s with %s: %s %v", logs, mark, got, a.Marked)
			}
		}
	}
}

func TestTheStageSaysThatItCannotKeepAServerInTermZero(t *testing.T) {
	for logs, want := range map[string]string{
		"S1: 2; S2: 2; S3 (term 0): -":   "On the stage, the term of S3 is 2, and not 0.",
		"S1 (term 0): -; S2 (term 0): -": "",
	} {
		if servers, _ := analyze(t, logs); phrase.Paragraph(givenlogs.StartDifferences(servers)...).String() != want {
			t.Errorf("%s: %s", logs, givenlogs.StartDifferences(servers))
		}
	}
}

func TestAnOldLeaderCanStillLoseAnEntryThatAMajorityHas(t *testing.T) {
	const followers = "; S2 (term 4): 1 2; S3 (term 4): 1 2"
	for first, want := range map[string]string{"S1 (term 3): 1": "1.1 2.2", "S1 (leader, term 3): 1": "1.1"} {
		if _, a := analyze(t, first+followers); entriesWith(a, givenlogs.Safe) != want {
			t.Errorf("%s: safe are %s", first, entriesWith(a, givenlogs.Safe))
		}
	}
}
