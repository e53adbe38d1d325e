package gateway

import (
	"context"
	"errors"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"raftplay/core/event"
	journalpb "raftplay/core/pb/journalpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/wait"
	"raftplay/server/internal/view/history"
)

const (
	// readPatience is how long after the start of a watch its history waits for a journal that has not been read. One that is told without it
	// would change a moment later.
	readPatience = time.Second
	// tellInterval is the least time between two histories, and tellRest how many times as long as one took the next one waits, if that is longer.
	tellInterval = 50 * time.Millisecond
	tellRest     = 3
	// tellPauseMax keeps a stall of the machine, which looks like a slow history, from delaying the next.
	tellPauseMax = 3 * time.Second
	// retellInterval is when a provisional history is told again.
	retellInterval = 500 * time.Millisecond
)

// toldHistory is the history as viewers get it. It never changes.
type toldHistory struct {
	whole *history.History
	// number counts the versions of the history. Each entry, and the points, have the number of the version that last changed them.
	number       uint64
	entries      []toldEntry
	points       []*sessionpb.MetricsPoint
	pointsNumber uint64
}

type toldEntry struct {
	*journalpb.Entry
	number uint64
}

// keepTelling tells the history again whenever the journals have news, as long as there are viewers.
func (w *watch) keepTelling() {
	m := w.g.memory
	for deadline := time.Now().Add(readPatience); !w.hasAllJournals() && time.Now().Before(deadline) && wait.Sleep(w.ctx, advanceInterval); {
		continue
	}
	for pause := time.Duration(0); wait.Sleep(w.ctx, pause); {
		w.mu.Lock()
		w.observer.updateStores()
		w.mu.Unlock()
		var retell <-chan time.Time
		pause = tellInterval
		if w.g.Viewers() > 0 {
			began := time.Now()
			if w.tell().whole.IsProvisional {
				retell = time.After(retellInterval)
			}
			pause = min(max(pause, tellRest*time.Since(began))-time.Since(began), tellPauseMax)
		}
		select {
		case <-m.News:
			w.mu.Lock()
			w.window.hasNews = true
			w.mu.Unlock()
		case <-w.wantsHistory:
		case <-retell:
		case <-w.ctx.Done():
		}
	}
}

func (w *watch) hasAllJournals() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.discovered && w.g.memory.IsComplete()
}

func (w *watch) tell() *toldHistory {
	copies := w.g.memory.Copies()
	told := &toldHistory{whole: history.Tell(copies, 0, w.g.cfg.Now().UnixMicro())}
	w.mu.Lock()
	before, countedUntil := w.history, w.metrics.firstMicros()
	w.mu.Unlock()
	if before == nil {
		before = &toldHistory{}
	}
	told.number = before.number + 1

	known := map[uint64]toldEntry{}
	for _, e := range before.entries {
		known[e.GetId()] = e
	}
	for _, e := range told.whole.Listed() {
		entry := known[e.GetId()]
		if !proto.Equal(entry.Entry, e) {
			entry = toldEntry{e, told.number}
		}
		told.entries = append(told.entries, entry)
	}
	told.points, told.pointsNumber = w.g.historyPoints(copies, told.whole, countedUntil), told.number
	if !hasMoreCounts(told.points, before.points) {
		told.points, told.pointsNumber = before.points, before.pointsNumber
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	w.history = told
	w.dateSilences(told.whole)
	w.notifyAll()
	return told
}

// dateSilences tells viewers since when stores have been silent that this watch has never reached.
func (w *watch) dateSilences(s *history.History) {
	for id, c := range w.connections {
		state, since := w.merger.state.Store(id), s.SilentSince(id)
		if c.failure == "" || c.silentSince != 0 || since == 0 || state.GetUp() {
			continue
		}
		c.silentSince = since
		state = event.CopyStore(state)
		state.SilentSinceMicros = &since
		w.emitOwnEvent(id, &sessionpb.Event{Body: &sessionpb.Event_StoreStateReported{StoreStateReported: &sessionpb.StoreStateReported{Store: state}}})
	}
}

// historyPosition is what a viewer has of the history.
type historyPosition struct {
	number, regionID uint64
}

// lacksHistory reports whether the viewer's next frame has a history. The caller holds the watch's mutex, as for the next function.
func (s *Session) lacksHistory() bool {
	return s.w.history != nil && s.history != historyPosition{s.w.history.number, s.shownRegionID}
}

// nextHistory returns what the viewer lacks of the history, encoded, or nil.
func (s *Session) nextHistory() []byte {
	if !s.lacksHistory() {
		return nil
	}
	told := s.w.history
	past := &journalpb.Past{Notes: history.ToProto(told.whole.Notes), Leaderships: told.whole.Leaderships(max(s.shownRegionID, 1))}
	for _, e := range told.entries {
		past.EntryIds = append(past.EntryIds, e.GetId())
		if e.number > s.history.number {
			past.Entries = append(past.Entries, e.Entry)
		}
	}
	if told.pointsNumber > s.history.number {
		past.Metrics = told.points
	}
	s.history = historyPosition{told.number, s.shownRegionID}
	if len(past.EntryIds) == 0 && len(past.Notes) == 0 {
		past.Notes = history.ToProto([]history.Sentence{{Text: "The journals have no events yet"}}) // An empty message would not be sent.
	}
	return appendProto(nil, past)
}

// getPast answers a GetPast.
func (s *Session) getPast(id uint64, request *sessionpb.GetPast) {
	s.w.mu.Lock()
	told, regionID := s.w.history, max(s.shownRegionID, 1)
	stage := history.Stage{Config: s.w.hello.GetConfigDefault(), Names: map[uint64]string{}}
	for _, store := range s.w.merger.state.Stores {
		stage.Names[store.GetId()] = store.GetName()
	}
	s.w.mu.Unlock()
	if told == nil {
		s.refuse(id, "the history of this cluster is not known")
		return
	}
	entryID, first := request.GetEntryId(), int(request.GetFirstEvent())
	isReplay, replayedID := request.RegionId != nil, request.GetRegionId()
	s.replyAsync(id, func(context.Context) (*sessionpb.Reply, error) {
		past := &journalpb.Past{}
		switch {
		case entryID == 0:
			past = s.g.recordHistory(told.whole, stage, regionID)
		case isReplay:
			past.Replays = append(past.Replays, told.whole.Replay(entryID, replayedID, stage))
		default:
			past.Details = append(past.Details, told.whole.Details(entryID, first))
		}
		if slices.Contains(past.Replays, nil) || slices.Contains(past.Details, nil) {
			return nil, errors.New("the history has changed, and no longer has this entry")
		}
		return &sessionpb.Reply{Past: appendProto(nil, past)}, nil
	})
}

// recordHistory makes one recorded history at a time, because each takes up to a second and some megabytes.
func (g *Gateway) recordHistory(s *history.History, stage history.Stage, regionID uint64) *journalpb.Past {
	g.recording.Lock()
	defer g.recording.Unlock()
	return s.Recorded(stage, regionID)
}
