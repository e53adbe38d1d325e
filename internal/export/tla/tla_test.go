package tla_test

import (
	"bytes"
	"encoding/json"
	"io"
	"strings"
	"testing"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/export/tla"
	"raftplay/internal/testing/skip"
)

// event is a transition of raft as the specification reads it.
type event struct {
	Name  string
	Nid   string
	Role  string
	Log   int
	Conf  [2][]string
	State struct {
		Term, Commit int
		Vote         string
	}
}

func TestTraceHasOneInitStateForEachStart(t *testing.T) {
	if !tla.Available {
		skip.Missing(t, "raft reports nothing in this build: run the test with -tags with_tla")
	}
	config := sim.DefaultConfig()
	config.Stores, config.Raft.PreVote, config.Raft.CheckQuorum, config.Raft.LeaseReads = 3, false, false, false
	at := func(millis int64, a *sessionpb.Action) *sessionpb.Action {
		a.AtMicros, a.ByTime = millis*1000, true
		return a
	}
	put := &raftcmdpb.RaftCommandRequest{Requests: []*raftcmdpb.Request{{
		Request: &raftcmdpb.Request_Put{Put: &raftcmdpb.PutRequest{Key: []byte("city"), Value: []byte("Oslo")}}}}}
	run := &sessionpb.Run{Config: config, NowMicros: 7_000_000, ByTime: true, Actions: []*sessionpb.Action{
		at(4_000, &sessionpb.Action{Action: &sessionpb.Action_Propose{Propose: &sessionpb.Propose{Request: put, Retry: true}}}),
		at(5_000, &sessionpb.Action{Action: &sessionpb.Action_CrashStore{CrashStore: &sessionpb.CrashStore{StoreId: 2}}}),
		at(6_000, &sessionpb.Action{Action: &sessionpb.Action_RestartStore{RestartStore: &sessionpb.RestartStore{StoreId: 2}}}),
	}}
	var out bytes.Buffer
	tracer := tla.New(func(regionID uint64) (io.Writer, error) {
		if regionID != 1 {
			t.Errorf("a trace of region %d", regionID)
		}
		return &out, nil
	})
	if _, err := sim.Play(run, tracer); err != nil {
		t.Fatal(err)
	}
	if err := tracer.Close(); err != nil {
		t.Fatal(err)
	}
	names, last, before := map[string]int{}, "", event{}
	for text := range strings.Lines(out.String()) {
		var line struct {
			Tag, TS string
			Event   event
		}
		if err := json.Unmarshal([]byte(text), &line); err != nil || line.Tag != "trace" {
			t.Fatalf("error %v in %s", err, text)
		}
		// validate.sh sorts by the third field between colons.
		if key := strings.SplitN(text, ":", 4)[2]; key <= last {
			t.Fatalf("%s comes after %s", key, last)
		} else {
			last = key
		}
		e := line.Event
		if e.Nid != "102" {
			continue
		}
		if names[e.Name]++; e.Name == "InitState" && names[e.Name] == 2 {
			// It says what was read from the disk.
			if e.Role != "StateFollower" || e.Log != before.Log || e.Log < 2 || e.State.Term != before.State.Term || len(e.Conf[0]) != 3 {
				t.Errorf("restarted with %+v after %+v", e, before)
			}
		}
		before = e
	}
	if names["InitState"] != 2 || names["ApplyConfChange"] != 1 || names["Ready"] == 0 {
		t.Errorf("S2 reported %v", names)
	}
}
