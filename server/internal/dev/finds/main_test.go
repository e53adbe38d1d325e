package main

import (
	"os"
	"path/filepath"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"

	"raftplay/core"
	"raftplay/core/check"
	"raftplay/core/check/history"
	findpb "raftplay/core/pb/findpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

// harm is an observer that notes the first event at which a check fails or an answer is wrong.
type harm struct {
	answers *history.Collector
	seq     uint64
	words   string
}

func (h *harm) Event(e *sessionpb.Event) {
	h.answers.Event(e)
	if h.seq > 0 {
		return
	}
	if v := e.GetViolation(); v != nil {
		h.seq, h.words = e.Seq, v.Message
	} else if e.GetOperationEnded() != nil {
		if verdict := history.Check(h.answers.History(e.TimeMicros)); verdict.Kind == sessionpb.VerdictKind_VERDICT_KIND_VIOLATED {
			h.seq, h.words = e.Seq, verdict.Message
		}
	}
}

func play(t *testing.T, run *sessionpb.Run) *harm {
	t.Helper()
	var player *sim.Player
	h := &harm{answers: history.NewCollector()}
	player, err := sim.NewPlayer(run, check.New(func(v *sessionpb.Violation) { player.World.Report(v) }), h)
	for more := err == nil; more; {
		more, err = player.Next()
	}
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestEachStoredFindEndsAtTheHarmOfItsBugAndHasNoneWithoutIt(t *testing.T) {
	const folder = "../../../../ui/public/finds"
	if files, _ := os.ReadDir(folder); len(files) != 27 || len(plantedBugs()) != 27 {
		t.Errorf("there are %d finds for %d bugs", len(files), len(plantedBugs()))
	}
	for _, bug := range plantedBugs() {
		t.Run(slug(bug), func(t *testing.T) {
			text, err := os.ReadFile(filepath.Join(folder, slug(bug)+".json"))
			found := &findpb.Find{}
			if err == nil {
				err = protojson.Unmarshal(text, found)
			}
			if err != nil {
				t.Fatal(err)
			}
			run := found.Run
			if cfg := run.Config; cfg.Revision != core.Revision || len(cfg.Bugs) != 1 || cfg.Bugs[0] != bug {
				t.Fatalf("it has revision %d and the bugs %v: run make finds", cfg.Revision, cfg.Bugs)
			}
			if h := play(t, run); h.seq != found.Seq || h.words != found.Violation.GetMessage()+found.WrongAnswer {
				t.Errorf("it ends at event %d, but the first harm is at %d (%s): run make finds", found.Seq, h.seq, h.words)
			}
			const afterwardsMicros = 5_000_000
			run.Config.Bugs = nil
			run.ByTime, run.NowMicros = true, run.NowMicros+afterwardsMicros
			for _, a := range run.Actions {
				a.ByTime = true
			}
			if h := play(t, run); h.seq > 0 {
				t.Errorf("without the bug: %s", h.words)
			}
		})
	}
}
