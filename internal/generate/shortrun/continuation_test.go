package shortrun_test

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/generate/shortrun"
	"raftplay/internal/generate/typed"
)

var update = flag.Bool("update", false, "write testdata/typed.jsonl")

// typedLine is a line of testdata/typed.jsonl, which ui/src/model/find/typedLines.test.ts gives to the page's parser.
type typedLine struct {
	Line   string          `json:"line"`
	Stores int             `json:"stores"`
	Config json.RawMessage `json:"config"`
	Action json.RawMessage `json:"action"`
}

// continued returns a run of which all actions come from Continue, and its hash.
func continued(t *testing.T, number uint64) (*sessionpb.Run, string) {
	t.Helper()
	cfg := sim.DefaultConfig()
	cfg.Stores = 3 + uint32(number%3)
	c := shortrun.Continuation{Seed: 1, Number: number, IsOver: func() bool { return false }}
	if number%8 == 0 {
		c.Keys, c.Values = []string{"if", "城市", "a b", "S1"}, []string{"", `"`, "it's\n", "--lease", "a;b", `\x`, "\xff"}
	}
	hasher := sim.NewHasher()
	w, err := sim.New(cfg, hasher)
	if err != nil {
		t.Fatal(err)
	}
	actions := shortrun.Continue(w, c, hasher)
	w.RunUntil(w.Now())
	return &sessionpb.Run{Config: cfg, Actions: actions, ByTime: true, NowMicros: w.Now()}, hasher.Sum(w)
}

func TestAContinuationRepeatsAndViolatesNoAssumption(t *testing.T) {
	for number := range uint64(40) {
		run, hash := continued(t, number)
		hasher := sim.NewHasher()
		w, err := sim.Play(run, hasher)
		if err != nil || hasher.Sum(w) != hash || len(w.ViolatedAssumptions()) > 0 {
			t.Fatalf("continuation %d: %v, or another hash, or a violated assumption", number, err)
		}
		firesTimer := slices.ContainsFunc(run.Actions, func(a *sessionpb.Action) bool { return a.GetTimeOutStore() != nil })
		readsByLease := slices.ContainsFunc(run.Actions, func(a *sessionpb.Action) bool {
			return a.GetPropose().GetRequest().GetHeader().GetReadMode() == raftcmdpb.ReadMode_READ_MODE_LEASE
		})
		if firesTimer && readsByLease {
			t.Errorf("continuation %d fires a timer and reads by lease", number)
		}
	}
}

// details are what lines of one shape differ in.
var details = regexp.MustCompile(`( ?@?S\d)+|#\d+ ?|\d+|\b[A-Z][a-z]+|\b(city|town)\b|split .`)

// shapesOf returns the shapes in a line. Those of a command on keys are its parts, because there are too many combinations.
func shapesOf(line string) []string {
	shape := details.ReplaceAllStringFunc(line, func(detail string) string { return strings.TrimLeft(detail, " ")[:1] })
	if regexp.MustCompile(`\b(put|get|delete|change) `).MatchString(line) {
		return strings.Fields(details.ReplaceAllString(line, ""))
	}
	return []string{regexp.MustCompile(`\d`).ReplaceAllString(shape, "0")}
}

func TestThePageHasALineOfEachShapeToParse(t *testing.T) {
	if testing.Short() {
		t.Skip("the lines do not depend on the platform")
	}
	const file = "testdata/typed.jsonl"
	var lines bytes.Buffer
	seen := map[string]bool{}
	for number := range uint64(600) {
		run, _ := continued(t, number)
		w, _ := sim.New(run.Config)
		for _, action := range run.Actions {
			w.RunUntil(action.AtMicros)
			line := typed.Line(action, w.Config())
			if line == "" {
				t.Fatalf("continuation %d: %v cannot be typed", number, action)
			}
			if shapes := shapesOf(line); slices.ContainsFunc(shapes, func(shape string) bool { return !seen[shape] }) {
				for _, shape := range shapes {
					seen[shape] = true
				}
				fmt.Fprintf(&lines, "%s\n", encodeLine(t, line, action, w))
			}
			if _, err := w.Act(action); err != nil {
				t.Fatalf("continuation %d: %v", number, err)
			}
		}
	}
	if *update {
		if err := os.WriteFile(file, lines.Bytes(), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if stored, err := os.ReadFile(file); err != nil || !bytes.Equal(stored, lines.Bytes()) {
		t.Errorf("%s is out of date (%v): run make golden", file, err)
	}
}

func encodeLine(t *testing.T, line string, action *sessionpb.Action, w *sim.World) []byte {
	encode := func(m proto.Message) []byte {
		text, err := protojson.Marshal(m)
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	cfg := w.Config()
	settings := &sessionpb.Config{Disk: cfg.Disk, Disks: cfg.Disks, Filters: cfg.Filters}
	if action.GetSetLinks() != nil {
		settings.Links = cfg.Links
	}
	// This also removes protojson's white space, which varies.
	text, err := json.Marshal(typedLine{line, w.Stores(), encode(settings), encode(&sessionpb.Action{Action: action.Action})})
	if err != nil {
		t.Fatal(err)
	}
	return text
}
