package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gorilla/websocket"
	"google.golang.org/protobuf/proto"

	"raftplay/core/event"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/wait"
	"raftplay/server/client"
	"raftplay/server/internal/dev/processes"
)

const (
	transfersPerRound = 5
	// transferPause lets the transfers meet different parts of a second.
	transferPause  = 1_370 * time.Millisecond
	leaderDelayMax = 300 * time.Millisecond

	journalRegions = 1_000
	// fullJournalBytes is what a journal has at least once it has been trimmed.
	fullJournalBytes = 2 << 20
	openingDelayMax  = time.Second
)

func measureHistory(ctx context.Context, p plan) error {
	if err := measureLeaderDelay(ctx, p); err != nil {
		return err
	}
	return measureOpening(ctx, p)
}

// liveViewer has the state that its frames lead to.
type liveViewer struct {
	page    *processes.Process
	conn    *websocket.Conn
	state   *event.Cluster
	hasPast bool
	// reply is the newest one.
	reply *sessionpb.Reply
}

// openViewer starts `raftplay serve`, and connects to it.
func openViewer(ctx context.Context, p plan, s *stores) (*liveViewer, error) {
	page, address, err := s.attachServer(p)
	if err != nil {
		return nil, err
	}
	v := &liveViewer{page: page}
	dialer := websocket.Dialer{Subprotocols: []string{"raftplay.v1"}}
	v.conn, _, err = dialer.DialContext(ctx, strings.Replace(address, "http", "ws", 1)+"api/live", nil)
	if err == nil {
		err = v.request(&sessionpb.Request{Attach: &sessionpb.Attach{ProtocolVersion: sessionpb.ProtocolVersion}})
	}
	if err != nil {
		page.Stop()
		return nil, err
	}
	return v, nil
}

func (v *liveViewer) close() {
	_ = v.conn.Close()
	v.page.Stop()
}

func (v *liveViewer) request(r *sessionpb.Request) error {
	r.ShownRegionId = 1
	encoded, err := proto.Marshal(r)
	if err != nil {
		return err
	}
	if err := v.conn.WriteMessage(websocket.BinaryMessage, encoded); err != nil {
		return err
	}
	if _, encoded, err = v.conn.ReadMessage(); err != nil {
		return err
	}
	frame := &sessionpb.Frame{}
	if err := proto.Unmarshal(encoded, frame); err != nil {
		return err
	}
	if frame.Keyframe != nil {
		v.state = &event.Cluster{}
		for _, store := range frame.GetKeyframe().GetStores() {
			v.state.SetStore(store)
		}
	}
	for _, e := range frame.GetEvents() {
		v.state.Apply(e)
	}
	for _, reply := range frame.GetReplies() {
		v.reply = reply
	}
	v.hasPast = v.hasPast || len(frame.GetPast()) > 0
	return nil
}

func (v *liveViewer) until(what string, holds func() bool) error {
	for began := time.Now(); v.state == nil || !holds(); {
		if time.Since(began) > processes.StartsWithin {
			return fmt.Errorf("the viewer has waited in vain for %s", what)
		}
		if err := v.request(&sessionpb.Request{}); err != nil {
			return err
		}
	}
	return nil
}

// leader returns the store that leads the newest term of the first region, or 0.
func (v *liveViewer) leader() (storeID uint64) {
	var term uint64
	for _, store := range v.state.Stores {
		if peer := event.Peer(store, 1); peer.GetRole() == sessionpb.Role_ROLE_LEADER && peer.GetTerm() > term {
			storeID, term = store.GetId(), peer.GetTerm()
		}
	}
	return storeID
}

func measureLeaderDelay(ctx context.Context, p plan) error {
	s, err := openStores(ctx, p.raftplay)
	if err != nil {
		return err
	}
	defer s.close()
	v, err := openViewer(ctx, p, s)
	if err != nil {
		return err
	}
	defer v.close()
	load, err := startPuts(ctx, s.Endpoints(), p.rate)
	if err != nil {
		return err
	}
	defer load.stop()
	c, err := client.Open(client.Config{Endpoints: s.Endpoints()})
	if err != nil {
		return err
	}
	defer c.Close()

	var delays []time.Duration
	for range transfersPerRound * p.rounds {
		next := time.Now().Add(transferPause)
		if err := v.until("a leader", func() bool { return time.Now().After(next) && v.leader() != 0 }); err != nil {
			return err
		}
		to, began := v.leader()%3+1, time.Now()
		transferred := make(chan error, 1)
		go func() {
			_, err := c.TransferLeader(ctx, 1, to)
			transferred <- err
		}()
		if err := v.until("the new leader", func() bool { return v.leader() == to }); err != nil {
			return err
		}
		delays = append(delays, time.Since(began))
		if err := <-transferred; err != nil {
			return err
		}
	}
	fmt.Printf("\nFrom asking for a transfer until a viewer has the new leader, under puts from %d clients; %d transfers.\n\n", putClients, len(delays))
	longest := slices.Max(delays)
	fmt.Printf("median %.2f s, longest %.2f s; target at most %v%s\n",
		median(delays, time.Duration.Seconds), longest.Seconds(), leaderDelayMax, unless(longest <= leaderDelayMax))
	return nil
}

func measureOpening(ctx context.Context, p plan) error {
	s, err := openStores(ctx, p.raftplay)
	if err != nil {
		return err
	}
	defer s.close()
	if err := splitEvenly(ctx, s.Endpoints(), journalRegions); err != nil {
		return err
	}
	// Each restart adds an election for every region.
	for isFull := false; !isFull; isFull = s.smallestJournal() >= fullJournalBytes {
		if err := s.restart(ctx, false); err != nil {
			return err
		}
	}
	fullBytes := s.smallestJournal()
	full, err := timeOpening(ctx, p, s)
	if err != nil {
		return err
	}
	if err := s.restart(ctx, true); err != nil {
		return err
	}
	fresh, err := timeOpening(ctx, p, s)
	if err != nil {
		return err
	}
	fmt.Printf("\nFrom the start of `serve --attach` until a viewer has the state and the history of %d regions; medians of %d runs.\n\n", journalRegions, p.rounds)
	fmt.Printf("new journals, with only the first elections (%d KiB): %.2f s\n", s.smallestJournal()>>10, fresh)
	fmt.Printf("full journals (%d KiB): %.2f s; target at most %v more%s\n", fullBytes>>10, full, openingDelayMax, unless(full-fresh <= openingDelayMax.Seconds()))
	return nil
}

func timeOpening(ctx context.Context, p plan, s *stores) (seconds float64, err error) {
	var times []time.Duration
	for range p.rounds {
		began := time.Now()
		v, err := openViewer(ctx, p, s)
		if err != nil {
			return 0, err
		}
		err = v.until("the history", func() bool { return v.hasPast })
		times = append(times, time.Since(began))
		v.close()
		if err != nil {
			return 0, err
		}
	}
	return median(times, time.Duration.Seconds), nil
}

func (s *stores) journalPath(index int) string {
	return filepath.Join(s.DataDir(uint64(index+1)), "journal")
}

func (s *stores) smallestJournal() (bytes int64) {
	var sizes []int64
	for i := range s.Stores() {
		info, err := os.Stat(s.journalPath(i))
		if err != nil {
			return 0
		}
		sizes = append(sizes, info.Size())
	}
	return slices.Min(sizes)
}

// electionsTime is enough for all regions to elect their leaders, and for the journals to be written.
const electionsTime = 5 * time.Second

func (s *stores) restart(ctx context.Context, deletesJournals bool) error {
	for i, store := range s.Stores() {
		if err := store.Stop(); err != nil {
			return err
		}
		if deletesJournals {
			if err := os.Remove(s.journalPath(i)); err != nil {
				return err
			}
		}
	}
	if err := s.Each(s.Peers.IDs(), s.Start); err != nil {
		return err
	}
	wait.Sleep(ctx, electionsTime)
	return s.ready(ctx)
}
