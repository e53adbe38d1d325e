package explain

import (
	"bytes"
	"cmp"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftplay/internal/explain/finding"
	"raftplay/internal/explain/lists"
	"raftplay/internal/explain/logline/loglinetest"
	"raftplay/internal/explain/logtime"
	"raftplay/internal/testing/skip"
)

var (
	seed       = flag.Uint64("seed", 1, "of the excerpts")
	everything = flag.Bool("everything", false, "wrap the logs of all incidents")
	rounds     = flag.Int("rounds", 25, "how many excerpts of each incident")
)

// firstKinds are the findings that the answers about the incidents in testdata/troubles begin with, and the others that may be true.
var firstKinds = map[string]string{
	"certificate-expired":           "certificate_expired",
	"certificate-expired-no-leader": "certificate_expired no_leader",
	"certificate-unknown-authority": "certificate_untrusted",
	"cluster-id-mismatch":           "cluster_id_mismatch single_member",
	"cluster-id-mismatch-at-start":  "cluster_id_mismatch",
	"data-wiped":                    "log_lost restart_loop",
	"data-wiped-bootstrapped":       "already_bootstrapped restart_loop crash",
	"leader-killed":                 "leader_changed",
	"leader-sigterm":                "leader_changed",
	"majority-lost":                 "no_leader",
	"majority-lost-with-leader":     "no_leader",
	"member-removed":                "member_removed restart_loop crash",
	"nospace":                       "no_space",
	"restart-loop":                  "restart_loop",
	"restart-loop-sigterm":          "restart_loop",
	"single-member-restarts":        "single_member restart_loop",
}

func allFolders(t *testing.T) []string {
	t.Helper()
	folders, _ := filepath.Glob("testdata/*/*/truth.json")
	for i := range folders {
		folders[i] = filepath.Dir(folders[i])
	}
	if len(folders) < 60 {
		t.Fatal(folders)
	}
	if testing.Short() {
		return slices.DeleteFunc(folders, func(folder string) bool { return len(folder)%8 != 0 })
	}
	return folders
}

func TestTroublesOfRealClusters(t *testing.T) {
	for _, folder := range allFolders(t) {
		if !strings.Contains(folder, "troubles") {
			continue
		}
		truth, logs := readFolder(t, folder)
		a := answerAbout(logs)
		want, _, _ := strings.Cut(firstKinds[truth.Incident], " ")
		first := a.findings[0]
		isLeaderless := slices.ContainsFunc(a.findings, func(f Finding) bool { return strings.HasPrefix(f.Text, "When the logs end, there is no leader") })
		if first.Kind != want || len(first.Evidence) == 0 || len(first.Advice) == 0 || want != "no_leader" && !strings.Contains(first.Text, truth.Members[0]) ||
			isLeaderless != truth.EndsWithoutLeader {
			t.Errorf("%s: want %s:\n%s", folder, want, a.report)
		}
		checkTruth(t, folder, truth, a)
	}
}

// checkTruth checks that an answer about any part of an incident says nothing that is wrong.
func checkTruth(t *testing.T, what string, truth incident, a answer) {
	t.Helper()
	wrong := func(format string, args ...any) {
		t.Helper()
		t.Errorf("%s: %s\n%s", what, fmt.Sprintf(format, args...), a.report)
	}
	is := func(name, member string) bool { return name == member || name == truth.MemberIDs[member] }
	hasTwoClusters := strings.HasPrefix(truth.Incident, "cluster-id-mismatch")
	at := func(i int) int64 { return parseRFC3339(t, truth.Leaders[i].At).UnixMicro() }
	for _, c := range a.changes {
		i := -1
		for j, l := range truth.Leaders {
			if l.Term == c.Term {
				i = j
			}
		}
		switch want := expectedCauses[truth.Incident]; {
		case hasTwoClusters:
		case c.To == "":
			if !slices.ContainsFunc(truth.Leaders, func(l leaderInLogs) bool { return is(c.From, l.Leader) }) {
				wrong("%s has never led", c.From)
			}
		case i < 0 || !is(c.To, truth.Leaders[i].Leader):
			wrong("%s has not led in term %d", c.To, c.Term)
		case c.inner.IsDirect && (i == 0 || !is(c.From, truth.Leaders[i-1].Leader)):
			wrong("%s has not led before term %d", c.From, c.Term)
		// A member that has been cut off may get the requests for votes as late as the news of the winner.
		case c.At < at(i)-logtime.Second || c.At > at(i)+2*logtime.Second && !c.inner.IsSeenLater && (c.From != "" || truth.Incident != "leader-cut-off"):
			wrong("term %d began at %s", c.Term, truth.Leaders[i].At)
		case i > 0 && len(want) >= i && is(c.From, truth.Leaders[i-1].Leader) && !slices.Contains(c.Causes, want[i-1]) && !slices.Contains(c.Causes, Unknown):
			wrong("the cause was %s, not %v", want[i-1], c.Causes)
		}
	}
	for _, f := range a.findings {
		for i := 1; i < len(truth.Leaders) && f.Kind == "no_change" && !hasTwoClusters; i++ {
			if at(i) > f.First+logtime.Second && at(i) < f.Last {
				wrong("the leader changed at %s", truth.Leaders[i].At)
			}
		}
		if strings.Contains(f.Text, "there is no leader") && !truth.EndsWithoutLeader && !hasTwoClusters {
			if last := len(truth.Leaders) - 1; f.inner.Cluster.Last() > at(last)+2*logtime.Second {
				wrong("there was a leader")
			}
		}
		isGrave := f.inner.Rank == finding.BlockingRank || f.Kind == "restart_loop" || f.Kind == "single_member"
		if isGrave && !strings.Contains(firstKinds[truth.Incident], f.Kind) && (truth.Incident != "leader-removed" || f.Kind != "member_removed") &&
			(f.Kind != "certificate_refused" || !strings.HasPrefix(truth.Incident, "certificate")) {
			wrong("there was no %s", f.Kind)
		}
	}
}

func TestNoExcerptGetsAWrongAnswer(t *testing.T) {
	skip.Long(t)
	for i, folder := range allFolders(t) {
		truth, logs := readFolder(t, folder)
		random := rand.New(rand.NewPCG(*seed, uint64(i)))
		for round := 0; round < *rounds; round++ {
			what, some := excerpt(random, logs)
			what = fmt.Sprintf("%s, %s (go test ./internal/explain -run NoExcerpt -seed %d -rounds %d)", folder, what, *seed, *rounds)
			names := slices.Sorted(maps.Keys(some))
			a := answerInOrder(some, names)
			checkTruth(t, what, truth, a)
			for _, r := range a.logs.Recordings(a.changes) {
				checkRecording(t, what, some, r)
			}
			random.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
			if len(names) > 1 && answerInOrder(some, names).report != a.report {
				t.Errorf("%s: the answer depends on the order of the files", what)
			}
		}
	}
}

// excerpt takes some lines of some members, most often a few of one.
func excerpt(random *rand.Rand, logs map[string][]byte) (what string, some map[string][]byte) {
	names := slices.Sorted(maps.Keys(logs))
	random.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	some = map[string][]byte{}
	for _, name := range names[:1+random.IntN(len(names))*random.IntN(2)] {
		lines := slices.Collect(bytes.Lines(logs[name]))
		from := random.IntN(len(lines))
		to := min(from+1+random.IntN([]int{10, 50, len(lines)}[random.IntN(3)]), len(lines))
		if random.IntN(4) == 0 {
			from = 0
		}
		some[name], what = bytes.Join(lines[from:to], nil), what+fmt.Sprintf("%s:%d-%d ", name, from+1, to)
	}
	return what, some
}

var place = regexp.MustCompile(`(?m)^  \S+:\d+ +`)

func TestAnyWrappingGivesTheSameAnswer(t *testing.T) {
	skip.Long(t)
	folders := []string{
		"incidents/leader-frozen", "incidents/leader-killed@3.4.23", "incidents/quorum-lost", "troubles/nospace@3.3.15", "troubles/data-wiped",
		"troubles/majority-lost",
	}
	if *everything {
		folders = allFolders(t)
	}
	plain := map[string]map[string][]byte{"TiKV": {
		"m1.log": []byte(tikvElection(1, 10, 11, 12, 7) + tikvCampaign(2, 20, 21, 9)), "m2.log": []byte(tikvPreVote(1, 10, 12, 11, 7) + tikvVote(1, 10, 12, 11, 7)),
	}}
	for _, folder := range folders[:cmp.Or(lists.OneIf(testing.Short()), len(folders))] {
		_, plain[folder] = readFolder(t, filepath.Join("testdata", strings.TrimPrefix(folder, "testdata")))
	}
	for folder, logs := range plain {
		want := answerAbout(logs)
		for _, w := range loglinetest.Wrappings {
			wrapped := map[string][]byte{}
			for name, log := range logs {
				wrapped[name] = []byte(w.Wrap(strings.TrimSuffix(name, ".log"), string(log)))
			}
			if got := answerAbout(wrapped); place.ReplaceAllString(got.report, "") != place.ReplaceAllString(want.report, "") {
				t.Errorf("%s, %s: %s", folder, w.Name, firstDifference(place.ReplaceAllString(want.report, ""), place.ReplaceAllString(got.report, "")))
			}
		}
	}
}

func firstDifference(want, got string) string {
	wanted, lines := strings.Split(want+"\nthe end", "\n"), strings.Split(got+"\nthe end", "\n")
	i := 0
	for wanted[i] == lines[i] {
		i++
	}
	return fmt.Sprintf("\n got %s\nwant %s", lines[i], wanted[i])
}
