package lab

import (
	"cmp"
	"fmt"
	"math"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"raftplay/internal/ownraft/diagnosis"
	"raftplay/internal/ownraft/lab/checkout"
	"raftplay/internal/ownraft/lab/journal"
	"raftplay/internal/ownraft/report"
	"raftplay/internal/ownraft/trace"
)

// The names of the findings on a mutex for which a call waits.
const (
	lockHeld       = "lock-held"
	lockCandidates = "lock-candidates"
)

const blockedMax, candidatesMax = 8, 4

// goroutine is one that runs a function of the student's.
type goroutine struct {
	// waitsIn is Go's word for its state, or "Call".
	waitsIn string
	// frames are those of the student's functions, the innermost first.
	frames []frame
	// called is set for a handler, or a call from the test.
	called bool
	// own is set if it certainly belongs to the server that is stuck, and foreign if it certainly does not.
	own, foreign bool
	// wants is the student's mutex for which it waits, or "".
	wants string
}

type frame struct {
	report.Place
	holds checkout.Holds
}

var (
	statePattern  = regexp.MustCompile(`^goroutine \d+ [^\[]*\[([^,\]]+)`)
	calledPattern = regexp.MustCompile(`\)\.dispatch\(|raftplayprobe\.|\.Make\(`)
	framePattern  = regexp.MustCompile(`(?m)^.*?\.(?:\(.*?\)\.)?([^/()\n]+)\([^()\n]*\)\n\t(.+):(\d+)`)
	// raftPattern matches the receiver of a method. Go puts a question mark after one that may be wrong.
	raftPattern = regexp.MustCompile(`\(\*Raft\)\.\w+\((0x[0-9a-f]+)[,)]`)
)

// pathEnd returns the folder and the name of a file, which is what a stack has even with -trimpath.
func pathEnd(file string) string {
	return filepath.Join(filepath.Base(filepath.Dir(file)), filepath.Base(file))
}

// goroutines returns those of a server's process. Until 2025, all servers share a process.
func (a *Analysis) goroutines(stacks journal.Stacks) (found []*goroutine) {
	files := map[string]string{}
	for _, f := range a.Lab.Functions {
		files[pathEnd(f.File)] = f.File
	}
	for stack := range strings.SplitSeq(stacks.Text, "\n\n") {
		g := a.parseGoroutine(stack, files)
		if g == nil {
			continue
		}
		g.own = stacks.Alone
		if receiver := raftPattern.FindStringSubmatch(stack); receiver != nil && stacks.Raft != 0 {
			g.own = receiver[1] == fmt.Sprintf("%#x", stacks.Raft)
			g.foreign = !g.own
		}
		found = append(found, g)
	}
	return found
}

// parseGoroutine returns nil if the stack has none of the files.
func (a *Analysis) parseGoroutine(stack string, files map[string]string) *goroutine {
	state := statePattern.FindStringSubmatch(stack)
	if state == nil {
		return nil
	}
	g := &goroutine{waitsIn: state[1], called: calledPattern.MatchString(stack)}
	if strings.Contains(stack, "ClientEnd).Call(") {
		g.waitsIn = "Call"
	}
	for _, match := range framePattern.FindAllStringSubmatch(stack, -1) {
		at := checkout.Position{File: files[pathEnd(match[2])]}
		if at.File == "" || strings.Contains(match[1], "gowrap") {
			continue
		}
		at.Line, _ = strconv.Atoi(match[3])
		if g.frames == nil && g.waitsForMutex() {
			g.wants = a.Lab.Locks.Takes[at]
		}
		g.frames = append(g.frames, frame{report.Place{Name: match[1], File: shortPath(at.File), Line: at.Line}, a.Lab.Locks.At[at]})
	}
	if g.frames == nil {
		return nil
	}
	if strings.Contains(stack, "sync.(*Cond).Wait(") {
		// Wait has unlocked, even if it is locking again.
		for i := range g.frames {
			g.frames[i].holds = checkout.Holds{}
		}
	}
	return g
}

func (g *goroutine) waitsForMutex() bool {
	return g.waitsIn == "semacquire" || strings.HasSuffix(g.waitsIn, "Lock")
}

// hold returns what the goroutine has last done to a mutex, and in which function.
func (g *goroutine) hold(mutex string) (checkout.Hold, report.Place) {
	for _, f := range g.frames {
		if f.holds == nil { // The source does not explain this line.
			return checkout.Unclear, f.Place
		}
		if f.holds[mutex] != checkout.Untouched {
			return f.holds[mutex], f.Place
		}
	}
	return checkout.Untouched, report.Place{}
}

// doing completes a sentence about a goroutine that has taken a mutex in a function.
func (g *goroutine) doing(mutex string, taken report.Place) string {
	text := "waits in " + g.waitsIn
	switch {
	case g.wants == mutex:
		text = "locks it again"
	case g.wants != "":
		text = "waits for " + g.wants
	case g.waitsIn == "running" || g.waitsIn == "runnable":
		text = "keeps running"
	}
	if innermost := g.frames[0].Place; innermost != taken {
		text += " in " + innermost.String()
	}
	return text
}

// stuck is what the stacks show about a call that has never returned.
type stuck struct {
	// culprit is nil unless it is proven. It is never a function that only waits for a mutex.
	culprit  *report.Place
	blocked  []report.Blocked
	findings []diagnosis.Finding
}

// explainStuck takes a request that was Delivered, or a call that is Stuck.
func (a *Analysis) explainStuck(call trace.Event, stacks journal.Stacks) stuck {
	all := a.goroutines(stacks)
	s := stuck{blocked: listBlocked(all)}
	all = slices.DeleteFunc(all, func(g *goroutine) bool { return g.foreign })
	function := a.function(call)
	if function == nil {
		return s
	}
	calls := slices.DeleteFunc(slices.Clone(all), func(g *goroutine) bool { return !g.called || g.frames[len(g.frames)-1].Name != function.Name })
	i := slices.IndexFunc(calls, func(g *goroutine) bool { return g.wants != "" })
	if i < 0 {
		if slices.ContainsFunc(calls, func(g *goroutine) bool { return !g.waitsForMutex() }) {
			s.culprit = function
		}
		return s
	}
	mutex := calls[i].wants
	finding := diagnosis.Finding{Name: lockCandidates, Node: call.Node}
	holder := a.holder(all, mutex)
	if calls[i].frames[0].holds[mutex] == checkout.Held && !isElement(mutex) {
		holder = calls[i]
	}
	if holder == nil {
		finding.What = a.describeCandidates(all, function.Name, mutex)
	} else {
		finding.Name = lockHeld
		finding.What, s.culprit = a.describeHolders(all, holder, function.Name, mutex)
	}
	s.findings = []diagnosis.Finding{finding}
	return s
}

// isElement reports whether a name stands for any mutex of a list.
func isElement(mutex string) bool { return strings.Contains(mutex, "[") }

// holder returns the goroutine that certainly holds the server's mutex, or nil.
func (a *Analysis) holder(all []*goroutine, mutex string) *goroutine {
	// Only a field of Raft is one mutex for each server.
	if isElement(mutex) || mutex != "Raft" && !strings.HasPrefix(mutex, "Raft.") {
		return nil
	}
	var possible []*goroutine
	for _, g := range all {
		if hold, _ := g.hold(mutex); hold == checkout.Held && g.own {
			return g
		} else if hold == checkout.Held || hold == checkout.Unclear {
			possible = append(possible, g)
		}
	}
	// Otherwise, it is whoever is left, provided that no function can have returned without unlocking.
	if len(possible) == 0 || slices.ContainsFunc(a.Lab.Locks.Leaks, func(l checkout.Leak) bool { return l.Mutex == mutex }) {
		return nil
	}
	for _, g := range possible {
		if hold, _ := g.hold(mutex); hold != checkout.Held || g.frames[0].Place != possible[0].frames[0].Place {
			return nil
		}
	}
	return possible[0]
}

// describeHolders follows a holder that waits for another mutex to the holder of that, and returns the last as the culprit.
func (a *Analysis) describeHolders(all []*goroutine, holder *goroutine, waiter, mutex string) (what string, culprit *report.Place) {
	what = fmt.Sprintf("A call of %s waits for the mutex %s.", waiter, mutex)
	for seen := map[*goroutine]bool{}; holder != nil && !seen[holder]; holder = a.holder(all, mutex) {
		seen[holder] = true
		_, taken := holder.hold(mutex)
		culprit = &taken
		what += fmt.Sprintf(" %s holds %s, and %s.", culprit, mutex, holder.doing(mutex, taken))
		mutex = holder.wants
	}
	return what, culprit
}

func (a *Analysis) describeCandidates(all []*goroutine, waiter, mutex string) string {
	var candidates []string
	add := func(text string) {
		if !slices.Contains(candidates, text) && len(candidates) < candidatesMax {
			candidates = append(candidates, text)
		}
	}
	addLeaks := func(hold checkout.Hold) {
		for _, l := range a.Lab.Locks.Leaks {
			if l.Mutex == mutex && l.Hold == hold {
				add(fmt.Sprintf("%s, which may return without unlocking", &report.Place{Name: l.Function, File: shortPath(l.File), Line: l.Line}))
			}
		}
	}
	addLeaks(checkout.Held)
	for _, g := range all {
		if hold, taken := g.hold(mutex); hold == checkout.Held || hold == checkout.Unclear {
			add(fmt.Sprintf("%s, which may hold it while it %s", &taken, g.doing(mutex, taken)))
		}
	}
	if candidates == nil {
		addLeaks(checkout.Unclear)
	}
	what := fmt.Sprintf("A call of %s waits for the mutex %s, and the stacks do not prove who holds it.", waiter, mutex)
	if candidates != nil {
		what += fmt.Sprintf(" These are only candidates: %s.", strings.Join(candidates, "; "))
	}
	return what
}

// suspicion returns how likely a goroutine is to hold up the others. That is 0 for a usual wait, as for a timer.
func (g *goroutine) suspicion() int {
	holds := slices.ContainsFunc(g.frames, func(f frame) bool {
		for mutex := range f.holds {
			if hold, _ := g.hold(mutex); hold == checkout.Held {
				return true
			}
		}
		return false
	})
	switch {
	case holds && !g.foreign:
		return math.MaxInt
	case g.waitsForMutex():
		return 1 + len(g.frames) // Any of them may have taken it before.
	case g.waitsIn == "Call":
		return 1
	case strings.HasPrefix(g.waitsIn, "chan send") || g.called:
		return math.MaxInt - 1
	}
	return 0
}

// listBlocked returns the student's lines at which goroutines wait, the most suspicious first.
func listBlocked(all []*goroutine) (lines []report.Blocked) {
	ranks := map[report.Place]int{}
	for _, g := range all {
		at, rank := g.frames[0].Place, g.suspicion()
		if rank == 0 {
			continue
		}
		if ranks[at] == 0 {
			lines = append(lines, report.Blocked{Place: at, State: g.waitsIn})
		}
		ranks[at] = max(ranks[at], rank)
		lines[slices.IndexFunc(lines, func(b report.Blocked) bool { return b.Place == at })].Goroutines++
	}
	slices.SortStableFunc(lines, func(a, b report.Blocked) int {
		return cmp.Or(cmp.Compare(ranks[b.Place], ranks[a.Place]), cmp.Compare(a.Goroutines, b.Goroutines))
	})
	return lines[:min(len(lines), blockedMax)]
}
