// Package oracle tests the reader of logs against the simulator, which runs the same raft library and knows what has happened. It cuts
// raft's own lines from swarm runs into excerpts, and checks every statement of each answer:
//
//	go test ./internal/explain/oracle -run Simulated -v -timeout 0 -excerpts 1000000 -seed 5000
//
// A new sentence about raft's lines needs a row in predicates_test.go.
package oracle

import (
	"cmp"
	"flag"
	"fmt"
	"io"
	"maps"
	"math"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	etcdpb "raftplay/core/pb/etcdpb/v1"
	"raftplay/internal/explain"
	"raftplay/internal/explain/account"
	"raftplay/internal/explain/cause"
	"raftplay/internal/explain/fact"
	"raftplay/internal/explain/finding"
	"raftplay/internal/explain/lists"
	"raftplay/internal/explain/logtime"
	"raftplay/internal/explain/prose"
	"raftplay/internal/explain/report"
	"raftplay/internal/testing/skip"
)

var (
	excerptCount = flag.Int("excerpts", 0, "how many excerpts to check (default: a few seconds' worth)")
	firstSeed    = flag.Uint64("seed", 1, "the seed of the first run; each run gives 250 excerpts")
	onlyExcerpt  = flag.Int("only", 0, "check only the excerpt with this number, of the first run")
	shownText    = flag.String("show", "", "show examples only for the failures whose heading has this text")
)

const excerptsPerRun, wordsMax = 250, 100

// answer is what the reader says about an excerpt: as callers get it, and with its sentences as data.
type answer struct {
	*excerpt
	changes  []explain.Change
	findings []explain.Finding
	report   string

	innerChanges []*cause.Change
	// paragraphs has the findings, those that --all adds, and the notes.
	paragraphs []finding.Finding
	troubles   int
}

func answerTo(t *testing.T, e *excerpt) *answer {
	defer func() {
		if problem := recover(); problem != nil {
			panic(fmt.Sprintf("%v\n%s", problem, e.replay()))
		}
	}()
	var logs explain.Logs
	var files fact.Files
	for i, text := range e.files {
		for _, file := range []io.WriteCloser{logs.File(fileName(i)), files.File(fileName(i))} {
			if _, err := file.Write(text); cmp.Or(err, file.Close()) != nil {
				t.Fatalf("%s cannot be read: %s", fileName(i), e.replay())
			}
		}
	}
	known := account.New(&files)
	a := &answer{excerpt: e, changes: logs.Changes(), innerChanges: cause.Changes(known)}
	a.findings, a.paragraphs = logs.Findings(a.changes), finding.Find(known, a.innerChanges, false)
	var text strings.Builder
	if err := logs.WriteFindings(&text, a.findings); err != nil {
		t.Fatal(err)
	}
	a.report, a.troubles = text.String(), len(finding.Paragraphs(a.paragraphs))
	for _, note := range report.Notes(known, a.paragraphs) {
		a.paragraphs = append(a.paragraphs, finding.Finding{Words: note})
	}
	if len(a.changes) > finding.ListedChangesMax || len(known.Clusters) > finding.ListedChangesMax {
		a.paragraphs = append(a.paragraphs, finding.Find(known, a.innerChanges, true)...)
	}
	return a
}

func fileName(i int) string { return fmt.Sprintf("%c.log", 'a'+i) }

func (e *excerpt) replay() string {
	return fmt.Sprintf("go test ./internal/explain/oracle -run Simulated -seed %d -only %d", e.seed, e.number)
}

func (a *answer) paragraphOf(f finding.Finding) *paragraph {
	return &paragraph{excerpt: a.excerpt, change: f.Change, changes: a.innerChanges}
}

// check returns what is wrong with an answer, and the templates that it uses.
func (a *answer) check() (wrong, said []string) {
	for _, f := range a.paragraphs {
		p := a.paragraphOf(f)
		untrue := p.firstUntrue(prose.Encode(f.Words))
		for words, holds := range premises {
			isAboutOne := p.candidate != nil || p.former != nil
			if untrue == "" && isAboutOne && strings.Contains(strings.Join(f.Advice, " "), words) && !holds(claim{paragraph: p}) {
				untrue = "advice: " + words
			}
		}
		wrong, said = append(wrong, untrue), append(said, p.said...)
	}
	for i, change := range a.changes {
		wrong = append(wrong, a.checkChange(change, a.innerChanges[i]))
	}
	for _, f := range a.findings {
		wrong = append(wrong, a.checkFinding(f))
	}
	unquoted := filter(strings.Split(a.report, "\n"), func(line string) bool { return !strings.HasPrefix(line, "  ") })
	if a.troubles == 1 && len(strings.Fields(strings.Join(unquoted, " "))) > wordsMax {
		wrong = append(wrong, "more than 100 words for one trouble")
	}
	return lists.Distinct(wrong), said
}

// checkChange returns the first field that is untrue, or "".
func (e *excerpt) checkChange(c explain.Change, inner *cause.Change) string {
	in, end, term := e.peerCalled(cmp.Or(c.To, c.From)).region, e.whole.last, uint64(math.MaxUint64)
	if c.To != "" {
		won := e.peerCalled(c.To).leadershipOf(c.Term)
		if won == nil {
			return "Change.To, Change.Term"
		}
		if at := e.instant(c.At, e.precision); c.At != 0 && won.won.at > at.last { // The sentence says whether it may have been earlier.
			return "Change.At"
		}
		end, term = won.won.at, c.Term
	}
	if c.From != "" {
		former := filter(e.leadershipsBefore(inner, e.peerCalled(c.From)), func(l *leadership) bool { return l.lostAt() <= e.whole.last })
		if len(former) == 0 {
			return "Change.From"
		}
		if !slices.Contains(c.Causes, explain.Unknown) && !some(former, func(l *leadership) bool { return l.endedBy(c.Causes) }) {
			return fmt.Sprint("Change.Causes ", c.Causes)
		}
	}
	if c.Region != 0 && c.Region != in.id {
		return "Change.Region"
	}
	return e.checkWithoutLeader(c, end-in.servedUntil(end, term))
}

// checkWithoutLeader allows an error of an election timeout, as the manual does, and half of one for the time between heartbeats.
func (e *excerpt) checkWithoutLeader(c explain.Change, micros int64) string {
	switch stated, tolerance := c.WithoutLeader.Microseconds()/e.program.slowness(), timeout*3/2+e.precision; {
	case stated > micros+tolerance:
		return "Change.WithoutLeader is too long"
	case stated != 0 && stated < micros-tolerance:
		return "Change.WithoutLeader is too short"
	}
	return ""
}

// checkFinding returns the first field that is untrue, or "". The sentences have the same counts and durations.
func (e *excerpt) checkFinding(f explain.Finding) string {
	isInExcerpt := func(at int64) bool { return at == 0 || e.instant(at, e.precision).overlaps(e.whole) }
	isQuoted := func(quote explain.Evidence) bool {
		writer := e.peerCalled(quote.Member)
		return some(e.lines, func(l *line) bool {
			return (l.peer == writer || writer.id == 0) && (e.precision == 0 || e.instant(quote.At, e.precision).has(l.at))
		})
	}
	switch {
	case f.First > f.Last || !isInExcerpt(f.First) || !isInExcerpt(f.Last):
		return "Finding.First, Finding.Last"
	case !every(f.Evidence, isQuoted):
		return "Finding.Evidence"
	case e.program != tikv && !every(f.Members, func(name string) bool { return e.lastLineOf(e.peerCalled(name)) != nil }):
		return "Finding.Members"
	case !every(f.Regions, func(id uint64) bool { return some(e.lines, func(l *line) bool { return l.peer.region.id == id }) }):
		return "Finding.Regions"
	}
	return ""
}

// String shows the excerpt, the answer and the truth.
func (a *answer) String() string {
	var text strings.Builder
	clock := func(at int64) string {
		if at == never {
			return "the end"
		}
		return start.Add(logtime.Duration(at * a.program.slowness())).Format("15:04:05.000")
	}
	for i, file := range a.files {
		fmt.Fprintf(&text, "%s:\n%s", fileName(i), file)
	}
	fmt.Fprintf(&text, "Answer:\n%s", a.report)
	for _, c := range a.changes {
		fmt.Fprintf(&text, "Change from %q to %q, term %d, %v without a leader, %v\n", c.From, c.To, c.Term, c.WithoutLeader, c.Causes)
	}
	fmt.Fprintf(&text, "Truth (CheckQuorum %t):\n", a.checkQuorum)
	for _, id := range slices.Sorted(maps.Keys(a.regions)) {
		for _, l := range a.regions[id].leaderships {
			if some(a.lines, func(seen *line) bool {
				return seen.peer.region.id == id && l.term+1 >= cmp.Or(seen.before.term, seen.after.term) && l.term <= seen.after.term
			}) {
				fmt.Fprintf(&text, "  %d led term %d from %s to %s, served until %s, committed: %t, ended by %v\n",
					l.leader.id, l.term, clock(l.won.at), clock(l.end.at), clock(slices.Max(l.served)), l.hasCommitted, l.causes())
			}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(a.peers)) {
		if own := filter(a.lines, func(l *line) bool { return l.peer.id == id }); len(own) > 0 {
			fmt.Fprintf(&text, "  %d was %v, with the voters %v\n", id, own[0].before, own[0].voters)
			for _, s := range filter(a.peers[id].steps[own[0].index:own[len(own)-1].index+1], func(s *step) bool { return s.before != s.after }) {
				fmt.Fprintf(&text, "    %s %v\n", clock(s.at), s.after)
			}
		}
	}
	return text.String() + "Replay: " + a.replay()
}

// share counts how many of some excerpts have a property.
type share struct{ some, all int }

func (s *share) add(counts, has bool) {
	s.all, s.some = s.all+lists.OneIf(counts), s.some+lists.OneIf(counts && has)
}

func (s share) String() string {
	permille := 1000 * s.some / max(s.all, 1)
	return fmt.Sprintf("%d of %d (%d.%d %%)", s.some, s.all, permille/10, permille%10)
}

// usefulness counts the answers that name a cause, since one that says nothing is never untrue.
type usefulness struct{ elections, changes, decided, failures share }

func (u *usefulness) add(a *answer, said []string) {
	uses := func(table map[string]predicate) bool {
		return some(said, func(template string) bool { return table[template] != nil })
	}
	hasChange := some(a.lines, func(l *line) bool {
		return l.says("became leader", "elected leader", "changed leader") && l.after.term > l.peer.region.leaderships[0].term &&
			a.whole.has(a.peers[l.after.leader].leadershipOf(l.after.term).won.at)
	})
	hasFailure := some(a.lines, func(l *line) bool {
		return l.did == campaigned && l.before.campaigns() && a.lastLineOf(l.peer).after.hasNoLeader()
	})
	u.elections.add(some(a.lines, (*line).showsElection), uses(reasons) || uses(obstacles))
	u.changes.add(hasChange, uses(reasons))
	u.decided.add(hasChange, some(a.changes, func(c explain.Change) bool { return !slices.Contains(c.Causes, explain.Unknown) }))
	u.failures.add(hasFailure, uses(obstacles))
}

func TestStatementsAboutSimulatedLogsAreTrue(t *testing.T) {
	skip.Long(t)
	count := 20 * excerptsPerRun
	if testing.Short() {
		count = 3 * excerptsPerRun
	}
	defer debug.SetGCPercent(debug.SetGCPercent(800))
	var untrue share
	var useful usefulness
	counts, shortest := map[string]int{}, map[string]*answer{}
	for seed, left := *firstSeed, cmp.Or(*onlyExcerpt, *excerptCount, count); left > 0; seed, left = seed+1, left-excerptsPerRun {
		for _, e := range simulate(t, seed).excerpts(min(left, excerptsPerRun))[max(*onlyExcerpt-1, 0):] {
			a := answerTo(t, e)
			wrong, said := a.check()
			untrue.add(true, len(wrong) > 0)
			useful.add(a, said)
			for _, what := range wrong {
				if counts[what]++; shortest[what] == nil || len(e.lines) < len(shortest[what].lines) {
					shortest[what] = a
				}
			}
		}
	}
	for _, what := range slices.SortedFunc(maps.Keys(counts), func(a, b string) int { return cmp.Or(counts[b]-counts[a], cmp.Compare(a, b)) }) {
		if t.Errorf("WRONG in %d: %s", counts[what], what); strings.Contains(what, *shownText) {
			t.Logf("the shortest:\n%v", shortest[what])
		}
	}
	t.Logf("excerpts with a wrong answer: %v", untrue)
	t.Logf("with a line of an election, the answer says why one began or failed: %v", useful.elections)
	t.Logf("with a new leader, it says why an election began: %v; and no other cause is left open: %v", useful.changes, useful.decided)
	t.Logf("with a member that campaigns repeatedly and ends without a leader, it says what the obstacle is: %v", useful.failures)
}

// falsifications each change what a sentence or clause says, and report whether they apply to it.
var falsifications = map[string]func(claim) bool{
	"a stranger":   func(c claim) bool { return replace(c.value("member", "members", "former"), "999") },
	"another term": func(c claim) bool { return replace(c.value("term"), fmt.Sprint(c.number("term")+1000)) },
	"another time": func(c claim) bool { return replace(c.part("opening", "often").value("time", "first"), "09:59:00") },
	"more campaigns": func(c claim) bool {
		times := c.part("often").part("times").template
		if times != nil {
			times.English, times.Count = "once", 1000
		}
		return times != nil
	},
	"the leaders swapped": func(c claim) bool {
		member, former := c.value("member"), c.value("former")
		if !strings.Contains(c.template.GetEnglish(), "took over") {
			return false
		}
		member.Form, former.Form = former.Form, member.Form
		return true
	},
	"unknown words": func(c claim) bool {
		c.template.English += " and so on"
		return true
	},
}

func replace(value *etcdpb.Phrase, text string) bool {
	if value != nil {
		value.Form = &etcdpb.Phrase_Verbatim{Verbatim: text}
	}
	return value != nil
}

func templatesIn(words *etcdpb.Phrase) (all []*etcdpb.Template) {
	if t := words.GetTemplate(); t.GetEnglish() != "" {
		all = append(all, t)
	}
	for _, part := range partsOf(words) {
		all = append(all, templatesIn(part)...)
	}
	return all
}

func TestFalsifiedStatementsAreCaught(t *testing.T) {
	var answers []*answer
	for seed := range uint64(4) {
		for _, e := range simulate(t, *firstSeed+seed).excerpts(50) {
			answers = append(answers, answerTo(t, e))
		}
	}
	for name, falsify := range falsifications {
		tried := 0
		for _, a := range answers {
			for _, f := range filter(a.paragraphs, func(f finding.Finding) bool { return f.Kind != "" && f.Kind != "leader_changes" }) {
				for i := range templatesIn(prose.Encode(f.Words)) {
					words := prose.Encode(f.Words)
					if template := templatesIn(words)[i]; falsify(claim{template: template}) {
						if tried++; a.paragraphOf(f).firstUntrue(words) == "" {
							t.Errorf("%q passes with %s: %s", template.GetEnglish(), name, a.replay())
						}
					}
				}
			}
		}
		if tried == 0 {
			t.Errorf("no statement was tried with %s", name)
		}
	}
}

func TestFalsifiedChangesAreCaught(t *testing.T) {
	tried := 0
	for _, e := range simulate(t, *firstSeed).excerpts(100) {
		a := answerTo(t, e)
		for i, c := range a.changes {
			if c.From == "" || c.At == 0 || c.From == c.To {
				continue
			}
			tried++
			wrong := slices.Repeat([]explain.Change{c}, 5)
			wrong[0].To, wrong[1].From, wrong[2].At, wrong[3].WithoutLeader = c.From, "999", start.UnixMicro()-2*second, time.Hour
			wrong[4].Causes = []explain.Cause{explain.Stopped}
			if j := slices.IndexFunc(wrong, func(c explain.Change) bool { return e.checkChange(c, a.innerChanges[i]) == "" }); j >= 0 {
				t.Errorf("%+v passes: %s", wrong[j], e.replay())
			}
		}
	}
	if tried == 0 {
		t.Error("no excerpt has a change of leader")
	}
}
