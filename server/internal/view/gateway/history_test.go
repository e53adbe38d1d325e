package gateway

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	journalpb "raftplay/core/pb/journalpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/wait"
	"raftplay/server/client"
)

// awaitHistory returns the first frame's part of the history.
func (w *testViewer) awaitHistory() *journalpb.Past {
	w.t.Helper()
	for end := time.Now().Add(time.Minute); time.Now().Before(end); {
		if encoded := w.request().GetPast(); len(encoded) > 0 {
			past := &journalpb.Past{}
			if err := proto.Unmarshal(encoded, past); err != nil {
				w.t.Fatal(err)
			}
			return past
		}
	}
	w.t.Fatal("no frame has a history")
	return nil
}

// keepPutting writes until the test ends.
func keepPutting(t *testing.T, cl *client.Client, pause time.Duration) {
	ctx, cancel := context.WithCancel(t.Context())
	var putting sync.WaitGroup
	putting.Go(func() {
		for i := 0; wait.Sleep(ctx, pause); i++ {
			_ = cl.Put(ctx, fmt.Appendf(nil, "load-%d", i%50), []byte("v")) // Only the load matters.
		}
	})
	t.Cleanup(func() {
		cancel()
		putting.Wait()
	})
}

func TestAViewerWhoComesLateGetsEveryTransferAndExactCounts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startLiveStores(t)
		_, cl := c.open()
		const puts, transfers = 40, 5
		applied := func(i int) {
			if err := cl.Put(t.Context(), []byte("k"), fmt.Append(nil, i)); err != nil {
				t.Fatal(err)
			}
			time.Sleep(100 * time.Millisecond)
		}
		applied(0)
		regions, err := cl.Regions(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		var want []string
		for from := regions[0].Leader.GetStoreId(); len(want) < transfers; from = from%3 + 1 {
			if _, err := cl.TransferLeader(t.Context(), 1, from%3+1); err != nil {
				t.Fatal(err)
			}
			want = append(want, fmt.Sprintf("S%d handed the leadership to S%d, as a command had asked", from, from%3+1))
			time.Sleep(time.Second)
		}
		applied(0)
		time.Sleep(2 * time.Second)
		quiet := time.Now()
		for i := range puts {
			applied(i)
		}
		time.Sleep(2 * time.Second)

		g, _ := c.openWith(Config{Remembers: true})
		past := attach(t, g, viewer, nil).awaitHistory()
		var got []string
		for _, e := range past.GetEntries()[1:] {
			got = append(got, e.GetSentences()[0].GetText())
		}
		if !slices.Equal(got, want) {
			t.Errorf("the history has %q, want %q", got, want)
		}
		var answered, failed, elected uint64
		for _, p := range past.GetMetrics() {
			if elected += p.GetLeaderChanges(); g.wallMicros(p.GetTimeMicros()) >= quiet.UnixMicro() {
				answered, failed = answered+p.GetAnswered(), failed+p.GetFailed()
			}
		}
		if answered != puts || failed != 0 || elected != 1+transfers {
			t.Errorf("the points count %d answers, %d errors and %d leaders", answered, failed, elected)
		}
	})
}

func TestAViewersOwnCommandIsShownWholeWhileOthersAreSampled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startLiveStores(t)
		g, cl := c.openWith(Config{Remembers: true, Limits: Limits{EventsPerSecondMax: 200}})
		keepPutting(t, cl, 10*time.Millisecond)
		v := attach(t, g, operator, nil)
		v.until("events are left out", func() bool { return v.status.GetLive().GetIsSampled() })
		for id := uint64(1); id <= 4; id++ {
			// The commands meet different parts of a window.
			v.requestFor(1_270 * time.Millisecond)
			var events []*sessionpb.Event
			events = append(events, v.request(actCommand(id, putAction())).GetEvents()...)
			for end := time.Now().Add(time.Second); time.Now().Before(end); {
				events = append(events, v.request().GetEvents()...)
			}
			if got, want := stagesOfOwnPut(events), "started, written by 3, appended by 2, applied by 3, ended"; got != want {
				t.Errorf("command %d was shown as %q, want %q", id, got, want)
			}
		}
	})
}

// stagesOfOwnPut describes what some events show of putAction. Like the page, it takes messages off the stage at a gap.
func stagesOfOwnPut(events []*sessionpb.Event) string {
	var stages []string
	var operationID, index uint64
	var writers, appenders, appliers int
	flying := map[uint64]*sessionpb.Message{}
	var arrived []*sessionpb.Message
	for _, e := range events {
		switch b := e.GetBody().(type) {
		case *sessionpb.Event_OperationStarted:
			if op := b.OperationStarted.GetOperation(); op.GetWorkloadClient() == 0 {
				operationID, stages = op.GetId(), []string{"started"}
			}
		case *sessionpb.Event_MessageSent:
			flying[b.MessageSent.GetMessage().GetId()] = b.MessageSent.GetMessage()
		case *sessionpb.Event_StoreStateReported:
			for id, m := range flying {
				if b.StoreStateReported.GetEventsLeftOut() > 0 && m.GetToStore() == e.GetStoreId() && !m.GetIsWatched() {
					delete(flying, id)
				}
			}
		case *sessionpb.Event_MessageDelivered:
			arrived = append(arrived, flying[b.MessageDelivered.GetId()])
		case *sessionpb.Event_Applied:
			if changes := b.Applied.GetChanges(); len(changes) == 1 && string(changes[0].GetKey()) == "k" {
				index, appliers = b.Applied.GetIndex(), appliers+1
			}
		}
	}
	for _, e := range events {
		for _, part := range e.GetWriteStarted().GetPeers() {
			if slices.ContainsFunc(part.GetEntries(), func(entry *sessionpb.LogEntry) bool { return entry.GetIndex() == index }) {
				writers++
			}
		}
	}
	for _, m := range arrived {
		if m.GetIndex() < index && index <= m.GetIndex()+uint64(len(m.GetEntryTerms())) {
			appenders++
		}
	}
	stages = append(stages, fmt.Sprint("written by ", writers), fmt.Sprint("appended by ", appenders), fmt.Sprint("applied by ", appliers))
	if slices.ContainsFunc(events, func(e *sessionpb.Event) bool { return operationID != 0 && e.GetOperationEnded().GetId() == operationID }) {
		stages = append(stages, "ended")
	}
	return strings.Join(stages, ", ")
}

func TestWithoutJournalsTheGatewayRemembersWhatItHasSeenWithoutAViewer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFakeCluster(1, 2, 3)
		c.heartbeat(t)
		g, err := Open(Config{Cluster: c, Remembers: true})
		if err != nil {
			t.Fatal(err)
		}
		defer g.Close()
		time.Sleep(time.Minute)
		c.fail(1, errDown)
		time.Sleep(20 * time.Second)
		c.repair(1)
		time.Sleep(5 * time.Minute)

		past := attach(t, g, viewer, nil).awaitHistory()
		entries, notes := past.GetEntries(), past.GetNotes()
		if len(entries) != 1 || entries[0].GetSentences()[0].GetText() != "S1 stopped answering this server" || entries[0].GetIsOngoing() {
			t.Errorf("the history is %v", entries)
		}
		if len(notes) != 1 || !strings.HasPrefix(notes[0].GetText(), "There is no journal on S1, S2 and S3") {
			t.Errorf("the notes are %v", notes)
		}
	})
}
