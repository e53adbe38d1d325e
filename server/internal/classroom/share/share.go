// Package share lets several servers share their classes, over NATS.
//
// Servers that share their rooms all have every room. Each one serves its own devices and tells the others what has changed, so it can go
// on alone if they fail. Of each thing, the newest state wins. So updates may arrive in any order, or twice, and a server that may have
// missed some is sent everything.
//
// Clusters of devices are not shared: they run on the teacher's server, with the devices that are connected there.
//
// All work for a class goes through a queue of its own (Servers.enqueue), so its updates stay in order, and a busy class delays no other.
package share

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"golang.org/x/sync/singleflight"

	"raftplay/internal/wait"
	"raftplay/server/internal/classroom/room"
)

const (
	subject = "raftplay.classes"
	// alivePerSilence is how often a server is heard in Limits.ServerSilentMax.
	alivePerSilence = 4
)

// Servers is this server's connection to the others. It implements room.Servers.
type Servers struct {
	// These do not change after Connect.
	limits room.Limits
	log    *slog.Logger
	id     string
	rooms  *room.Registry
	conn   *nats.Conn

	missed  wait.Signal // messages may have been lost, in both directions
	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup
	fetches singleflight.Group

	// mu guards the maps. Nothing waits for another lock while it is held.
	mu    sync.Mutex
	heard map[string]time.Time // by server
	// ended has the rooms that their teachers have ended, by secret.
	ended map[string]time.Time
	// queues has the work that waits for each class, by code. A class has an entry as long as a goroutine works for it.
	queues map[string][]func()
}

// serverUpdate is a message to the other servers.
type serverUpdate struct {
	Server string `json:"server"`
	// Missed asks for everything.
	Missed bool         `json:"missed,omitempty"`
	Room   *room.Update `json:"room,omitempty"`
}

// New returns Servers that are not connected yet.
func New(limits room.Limits, log *slog.Logger) *Servers {
	s := &Servers{
		limits: limits, log: log, id: rand.Text(), missed: wait.NewSignal(),
		heard: map[string]time.Time{}, ended: map[string]time.Time{}, queues: map[string][]func(){},
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	return s
}

// Connect begins to share the rooms of a registry that has none yet.
func (s *Servers) Connect(urls string, rooms *room.Registry) (err error) {
	s.rooms = rooms
	if s.conn, err = connectNATS(urls, s.limits.ServerSilentMax, s.log, s.missed.Notify); err != nil {
		return err
	}
	subscription, err := s.conn.Subscribe(subject, s.receive)
	if err == nil {
		err = subscription.SetPendingLimits(-1, -1) // Nothing is lost while the connection lasts.
	}
	if err == nil {
		_, err = s.conn.Subscribe(fileSubject, s.sendPiece)
	}
	if err != nil {
		s.conn.Close()
		return fmt.Errorf("NATS cannot be used: %w", err)
	}
	s.missed.Notify()
	s.running.Go(s.stayInTouch)
	return nil
}

// Close must come before the rooms end. The others are not to hear that their clusters have ended: they continue elsewhere.
func (s *Servers) Close() {
	s.mu.Lock()
	s.cancel()
	s.mu.Unlock()
	s.running.Wait()
	s.conn.Close()
}

// enqueue runs work after all earlier work for a class, and then tells the other servers what is new in it. It never waits.
func (s *Servers) enqueue(code string, work func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ctx.Err() != nil {
		return
	}
	queue, isServed := s.queues[code]
	if s.queues[code] = append(queue, work); !isServed {
		s.running.Go(func() { s.serve(code) })
	}
}

func (s *Servers) serve(code string) {
	for queue := s.dequeue(code); queue != nil; queue = s.dequeue(code) {
		for _, work := range queue {
			work()
		}
		if r := s.rooms.Find(code); r != nil {
			for _, u := range r.Updates() {
				s.send(&serverUpdate{Room: u})
			}
		}
	}
}

// dequeue takes all work for a class. If there is none, the caller no longer works for it.
func (s *Servers) dequeue(code string) []func() {
	s.mu.Lock()
	defer s.mu.Unlock()
	queue := s.queues[code]
	if s.queues[code] = nil; queue == nil {
		delete(s.queues, code)
	}
	return queue
}

// forEachRoom enqueues work for all classes.
func (s *Servers) forEachRoom(work func(*room.Room)) {
	for _, code := range s.rooms.Codes() {
		s.enqueue(code, func() {
			if r := s.rooms.Find(code); r != nil {
				work(r)
			}
		})
	}
}

// Changed implements room.Servers.
func (s *Servers) Changed(code string) { s.enqueue(code, func() {}) }

// Ended implements room.Servers. It also ends the room again, in case an update that was under way has brought it back.
func (s *Servers) Ended(code, secret string) {
	u := &room.Update{Code: code, Secret: secret, Ended: true}
	s.enqueue(code, func() {
		s.receiveRoom(s.id, u)
		s.send(&serverUpdate{Room: u})
	})
}

// Alive implements room.Servers.
func (s *Servers) Alive(server string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, alive := s.heard[server]
	return alive
}

// stayInTouch catches up after lost messages, says that this server is alive, and notices those that are not.
func (s *Servers) stayInTouch() {
	alive := time.NewTicker(s.limits.ServerSilentMax / alivePerSilence)
	defer alive.Stop()
	for {
		select {
		case <-s.missed:
			s.send(&serverUpdate{Missed: true})
			s.forEachRoom((*room.Room).TellEverything)
		case <-alive.C:
			if s.forgetSilent() {
				s.forEachRoom((*room.Room).ServersChanged)
			}
			s.send(&serverUpdate{})
			s.forEachRoom(func(*room.Room) {}) // Rooms do not report each device that comes or goes.
		case <-s.ctx.Done():
			return
		}
	}
}

// forgetSilent reports whether a server is gone.
func (s *Servers) forgetSilent() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	// After TeacherAwayMax, no server has the room any more.
	maps.DeleteFunc(s.ended, func(_ string, at time.Time) bool { return time.Since(at) > s.limits.TeacherAwayMax })
	before := len(s.heard)
	maps.DeleteFunc(s.heard, func(_ string, at time.Time) bool { return time.Since(at) > s.limits.ServerSilentMax })
	return len(s.heard) < before
}

func (s *Servers) send(u *serverUpdate) {
	u.Server = s.id
	message, err := json.Marshal(u)
	if err == nil {
		err = s.conn.Publish(subject, message)
	}
	// Without a connection, nothing has to be kept: everything is sent when there is one again.
	if err != nil && !errors.Is(err, nats.ErrReconnectBufExceeded) {
		s.log.Warn("the other servers were not told about a class", "reason", withoutAddresses(err))
	}
}

func (s *Servers) receive(m *nats.Msg) {
	u := &serverUpdate{}
	if err := json.Unmarshal(m.Data, u); err != nil {
		s.log.Warn("a message on NATS was not understood", "reason", err)
		return
	}
	s.mu.Lock()
	_, known := s.heard[u.Server]
	s.heard[u.Server] = time.Now()
	s.mu.Unlock()
	if u.Missed || !known {
		s.forEachRoom((*room.Room).TellEverything)
	}
	if u.Room != nil {
		s.enqueue(u.Room.Code, func() { s.receiveRoom(u.Server, u.Room) })
	}
	if !known {
		s.forEachRoom((*room.Room).ServersChanged)
	}
}

// receiveRoom applies an update, unless its server has missed that the class has ended.
func (s *Servers) receiveRoom(server string, u *room.Update) {
	s.mu.Lock()
	_, ended := s.ended[u.Secret]
	if u.Ended {
		s.ended[u.Secret] = time.Now()
	}
	s.mu.Unlock()
	if ended && !u.Ended {
		s.send(&serverUpdate{Room: &room.Update{Code: u.Code, Secret: u.Secret, Ended: true}})
	} else {
		s.rooms.Receive(server, u)
	}
}

// HaveClustersEnded is called when a teacher's page that comes from another server wants to restore the clusters. If that server is gone,
// they continue here. Otherwise, it ends them, because the teacher is here. It takes a while to find out, in which waiting is notified.
func (s *Servers) HaveClustersEnded(ctx context.Context, r *room.Room, waiting wait.Signal) bool {
	servers := r.ServersWithClusters()
	i := slices.IndexFunc(servers, s.Alive)
	if i < 0 {
		return false
	}
	for range 3 * alivePerSilence {
		if !wait.Sleep(ctx, s.limits.ServerSilentMax/alivePerSilence) {
			return true
		}
		waiting.Notify()
		if ended := !slices.Contains(r.ServersWithClusters(), servers[i]); ended || !s.Alive(servers[i]) {
			return ended
		}
	}
	return true // Another page of the teacher is still there.
}
