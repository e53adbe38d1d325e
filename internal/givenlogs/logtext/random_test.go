package logtext_test

import (
	"errors"
	"flag"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"raftplay/core/givenlogs"
	"raftplay/core/phrase"
	"raftplay/core/random"
	"raftplay/internal/givenlogs/logtext"
)

var (
	firstSeed = flag.Uint64("seed", 0, "first seed of the random notations")
	seeds     = flag.Uint64("seeds", 3000, "number of random notations")
)

const shortSeedsMax = 200

// writer puts a state into words in a way that it has drawn once.
type writer struct {
	draws *random.Stream
}

func (w writer) pick(choices ...string) string { return choices[w.draws.Below(uint64(len(choices)))] }

func (w writer) state() []givenlogs.Server {
	size := givenlogs.Size{Servers: int(w.draws.Between(2, 7)), Entries: int(w.draws.Between(2, 14)), Terms: int(w.draws.Between(2, 9))}
	servers := givenlogs.Random(w.draws, size)
	name := w.pick("S%d", "s%d", "Server %d", "node-%d", "n%d", "节点%d", "Follower %d", "peer%d")
	offset := []int{0, 0, 0, -1, 9, 41}[w.draws.Below(6)]
	command := w.pick("", "", "x=%d", "y←%d", "set k %d", "10%d")
	leader := int(w.draws.Below(uint64(2 * len(servers))))
	for i := range servers {
		s := &servers[i]
		s.Name, s.IndexOffset, s.Down = fmt.Sprintf(name, i+1), offset, w.draws.OneIn(6)
		if s.Leads = i == leader && !strings.HasPrefix(name, "Follower"); s.Leads || w.draws.OneIn(5) {
			s.Term = uint64(w.draws.Between(1, 60))
		}
		if len(s.Log) == 0 {
			s.Log = nil
		}
		for at, term := range s.Log {
			if command != "" {
				s.Commands = append(s.Commands, fmt.Sprintf(command, (uint64(at)*7+term)%10))
			}
		}
	}
	return servers
}

// entryForm has T for the term, I for the index and C for the command.
func (w writer) entryForm(command string) string {
	keyed := []string{"{Term:T Index:I Command:C}", `{"term": T, "command": "C"}`, `(term=T, cmd="C")`, `T:"C"`, `Entry { index: I, term: T, op: "C" }`}
	switch {
	case command == "":
		return w.pick("T", "T", "T", "tT", "term T", "[T]", "{Term:T}", "(index I, term T)", "[任期T]", "I:tT", "{index:I,term:T}")
	case strings.HasPrefix(command, "10") || strings.Contains(command, " "):
		return w.pick(keyed...)
	}
	return w.pick(append(keyed, "T:C", "T(C)", "(T, C)", "[T|C]", "{T C}", "C@T", "[tT:C]")...)
}

// countsUp reports whether each entry after the first has the next term.
func countsUp(servers []givenlogs.Server) bool {
	for _, s := range servers {
		for at, term := range s.Log {
			if term != s.Log[0]+uint64(at) {
				return false
			}
		}
	}
	return true
}

func (w writer) text(servers []givenlogs.Server) string {
	command := ""
	for _, s := range servers {
		if len(s.Commands) > 0 {
			command = s.Commands[0]
		}
	}
	form := w.entryForm(command)
	for strings.HasPrefix(form, "[T") && countsUp(servers) {
		// Those may be indexes.
		form = w.entryForm(command)
	}
	between, brackets := w.pick(" ", ", ", "，", " | ", "\t", "  "), w.pick("%s", "[%s]", "[ %s ]")
	colon, markForm := w.pick(": ", "：", " = ", " log: ", ":\n  "), w.pick("N (M)C", "N（M）C", "NC (M)", "NC <- M", "NC // M", "N [M]C")
	var lines []string
	longest := 0
	for _, s := range servers {
		var entries, marks []string
		for at, term := range s.Log {
			parts := strings.NewReplacer("Term", "Term", "Index", "Index", "Command", "Command",
				"T", fmt.Sprint(term), "I", fmt.Sprint(at+1+s.IndexOffset), "C", s.Command(at+1))
			entries = append(entries, parts.Replace(form))
		}
		longest = max(longest, len(entries))
		log := fmt.Sprintf(brackets, strings.Join(entries, between))
		if len(entries) == 0 {
			log = w.pick("-", "[]", "empty", "空")
		}
		if s.Leads {
			marks = append(marks, w.pick("leader", "Leader", "领导者", "is the leader", "state=Leader"))
		}
		if s.Term > 0 {
			marks = append(marks, fmt.Sprintf(w.pick("term %d", "term=%d", "currentTerm: %d", "任期%d", "in term %d"), s.Term))
		}
		if s.Down {
			marks = append(marks, w.pick("down", "crashed", "FAILED", "宕机", "has died"))
		}
		line := s.Name + colon + log
		if len(marks) > 0 {
			line = strings.NewReplacer("N", s.Name, "M", strings.Join(marks, ", "), "C", colon+log).Replace(markForm)
		}
		lines = append(lines, line)
	}
	if first := servers[0].IndexOffset + 1; first != 1 || w.draws.OneIn(3) {
		fact := fmt.Sprintf(w.pick("first index: %d", "Indexes start at %d.", "索引从%d开始"), first)
		if w.draws.OneIn(2) {
			fact = w.pick("index:", "idx", "Log index |", "索引：")
			for at := range longest + 1 {
				fact += fmt.Sprint(" ", first+at)
			}
		}
		at := int(w.draws.Below(uint64(len(lines) + 1)))
		lines = append(lines[:at:at], append([]string{fact}, lines[at:]...)...)
	}
	return w.pick("", "\ufeff", "\n", "```\n") + strings.Join(lines, w.pick("\n", "\r\n", "\n\n", " \n")) + w.pick("", "\n")
}

func endOfSeeds() uint64 {
	if testing.Short() {
		return *firstSeed + min(*seeds, shortSeedsMax)
	}
	return *firstSeed + *seeds
}

func TestRandomStatesInRandomNotationsAreReadBackExactly(t *testing.T) {
	for seed := *firstSeed; seed < endOfSeeds(); seed++ {
		draws := random.New(seed, "notation")
		w := writer{&draws}
		servers := w.state()
		for _, text := range []string{w.text(servers), logtext.Write(servers)} {
			reading, err := logtext.Read(text)
			if err != nil || len(reading.Ignored) > 0 || !reflect.DeepEqual(reading.Servers, servers) {
				t.Fatalf("go test ./internal/givenlogs/logtext -run RandomNotations -seed %d -seeds 1\n%s\n got %s (error %v, ignored %v)\nwant %s",
					seed, text, written(reading.Servers), err, reading.Ignored, written(servers))
			}
		}
	}
}

// The editor writes the text after each click, and must not then ask what it means.
func TestServersWithNamesOfMixedKindsAreWrittenWithOneReading(t *testing.T) {
	names := []string{
		"S1", "S2", "S7", "a", "b", "(c)", "i", "top", "alice", "bob", "Leader", "New leader", "Old leader", "Follower", "Follower 1",
		"Follower 2", "Candidate", "Server 1", "Server 2", "node-4", "Rack 7", "Answer", "slow one", "3", "db:2379", "甲", "节点1", "领导者",
	}
	for seed := *firstSeed; seed < endOfSeeds(); seed++ {
		draws := random.New(seed, "names")
		servers := writer{&draws}.state()
		left := slices.Clone(names)
		for i := range servers {
			at := int(draws.Below(uint64(len(left))))
			servers[i].Name = left[at]
			left = slices.Delete(left, at, at+1)
			if draws.OneIn(8) {
				servers[i].Log, servers[i].Commands, servers[i].Unknown = nil, nil, true
			}
		}
		reading, err := logtext.Read(logtext.Write(servers))
		if err != nil || len(reading.Ignored) > 0 || !reflect.DeepEqual(reading.Servers, servers) {
			t.Errorf("go test ./internal/givenlogs/logtext -run MixedKinds -seed %d -seeds 1\n got %s (error %v, ignored %v)\nwant %s",
				seed, written(reading.Servers), err, reading.Ignored, written(servers))
		}
	}
}

func TestAWordThatIsAddedAnywhereIsNeverSwallowed(t *testing.T) {
	for seed := *firstSeed; seed < endOfSeeds(); seed++ {
		draws := random.New(seed, "notation")
		w := writer{&draws}
		servers := w.state()
		words := strings.Split(w.text(servers), " ")
		at := 1 + int(draws.Below(uint64(len(words))))
		text := strings.Join(slices.Insert(words, at, w.pick("slow", "77", "慢", "(slow)")), " ")
		reading, err := logtext.Read(text)
		if err == nil && len(reading.Ignored) == 0 && reflect.DeepEqual(reading.Servers, servers) {
			t.Errorf("go test ./internal/givenlogs/logtext -run Swallowed -seed %d -seeds 1\n%s", seed, text)
		}
	}
}

func FuzzWhatIsReadCanBeAnalyzed(f *testing.F) {
	f.Add("| | 1 | 2 |\n|-|-|-|\n| a (down) | 1 | 2 |\nb: ?; [1, 3]")
	f.Add("index,S1,S2\n1,1.1,1:x=5\n2,2\n5 servers. Followers: 234")
	f.Add(`{"logs": [{"id": 1, "state": "leader", "log": [{"term": 0}, {"term": 1}]}]}`)
	f.Add("Node Term Log\nS1-S3 3 [{1 101}] <- crashed\nleader: 2\n- name: S4\n  log:\n    - term: 1")
	for seed := range uint64(20) {
		draws := random.New(seed, "notation")
		w := writer{&draws}
		f.Add(w.text(w.state()))
	}
	f.Fuzz(func(t *testing.T, text string) {
		reading, err := logtext.Read(text)
		if problem := new(logtext.ParseError); errors.As(err, &problem) {
			if !givenlogs.CanBeShown(problem.Error()) {
				t.Errorf("%q is refused with %q", text, problem)
			}
			return
		}
		a := givenlogs.Analyze(reading.Servers)
		if a.Possibility != givenlogs.Possible && len(a.Reason) == 0 {
			t.Errorf("%q has no reason", text)
		}
		if shown := written(reading.Servers) + phrase.Paragraph(reading.Remarks()...).String(); !givenlogs.CanBeShown(shown) {
			t.Errorf("%q is read as %q", text, shown)
		}
	})
}
