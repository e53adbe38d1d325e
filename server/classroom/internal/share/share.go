package classroom

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/nats-io/nats.go"
)

const (
	subject = "raftplay.classes"
	// alivePerSilence is how often a server is heard in Limits.ServerSilentMax.
	alivePerSilence = 4
)

// servers are the others that share the rooms, over NATS.
type servers struct {
	conn *nats.Conn
	log  *slog.Logger
	id   string
	wake chan struct{} // has an element if there may be something to tell
	stop chan struct{}

	// Rooms.mu guards these.

	// missed means that the others have to send everything.
	missed bool
	heard  map[string]time.Time // by server
	// ended has the rooms that their teachers have ended, by secret, and endings those of which the others have yet to be told.
	ended   map[string]time.Time
	endings []*roomUpdate
}

// serverUpdate is a message to the other servers.
type serverUpdate struct {
	Server string `json:"server"`
	// Missed asks for everything.
	Missed bool        `json:"missed,omitempty"`
	Room   *roomUpdate `json:"room,omitempty"`
}

func (o *servers) notify() {
	select {
	case o.wake <- struct{}{}:
	default:
	}
}

// Share shares the rooms with all servers that use the same NATS, whose URLs are separated by commas. It must be called before there are any
// rooms. NATS may be away, at first or later: until it is back, each server goes on alone.
func (s *Rooms) Share(urls string, log *slog.Logger) error {
	o := &servers{
		log: log, id: rand.Text(), wake: make(chan struct{}, 1), stop: make(chan struct{}), missed: true,
		heard: map[string]time.Time{}, ended: map[string]time.Time{},
	}
	s.mu.Lock()
	s.servers = o
	s.mu.Unlock()
	conn, err := connectNATS(urls, s.limits.ServerSilentMax, log, s.catchUp)
	if err != nil {
		return err
	}
	o.conn = conn
	subscription, err := conn.Subscribe(subject, func(m *nats.Msg) {
		u := &serverUpdate{}
		if err := json.Unmarshal(m.Data, u); err != nil {
			log.Warn("a message on NATS was not understood", "reason", err)
			return
		}
		s.receive(u)
	})
	if err == nil {
		err = subscription.SetPendingLimits(-1, -1) // Nothing is lost while the connection lasts.
	}
	if err == nil {
		_, err = conn.Subscribe(fileSubject, s.sendPiece)
	}
	if err != nil {
		conn.Close()
		return fmt.Errorf("NATS cannot be used: %w", err)
	}
	s.running.Go(s.tellServers)
	return nil
}

// tellServers sends what is new until the rooms are closed.
func (s *Rooms) tellServers() {
	o := s.servers
	defer o.conn.Close()
	alive := time.NewTicker(s.limits.ServerSilentMax / alivePerSilence)
	defer alive.Stop()
	for {
		for _, u := range s.serverUpdates() {
			o.send(u)
		}
		select {
		case <-o.wake:
		case <-alive.C:
			s.forgetSilent()
			o.send(&serverUpdate{})
		case <-o.stop:
			return
		}
	}
}

func (o *servers) send(u *serverUpdate) {
	u.Server = o.id
	// Without a connection, nothing has to be kept: everything is sent when there is one again.
	if err := o.conn.Publish(subject, encode(u)); err != nil && !errors.Is(err, nats.ErrReconnectBufExceeded) {
		o.log.Warn("the other servers were not told about a class", "reason", withoutAddresses(err))
	}
}

func (s *Rooms) serverUpdates() (list []*serverUpdate) {
	s.mu.Lock()
	defer s.mu.Unlock()
	o := s.servers
	if s.closed {
		return nil // The others are not to hear that its clusters have ended: they continue elsewhere.
	}
	if o.missed {
		list = append(list, &serverUpdate{Missed: true})
	}
	for _, u := range o.endings {
		list = append(list, &serverUpdate{Room: u})
	}
	o.missed, o.endings = false, nil
	for _, r := range s.rooms {
		for u := r.nextUpdate(); u != nil; u = r.nextUpdate() {
			list = append(list, &serverUpdate{Room: u})
		}
	}
	return list
}

// catchUp is called when messages may have been lost, in both directions.
func (s *Rooms) catchUp() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.servers.missed = true
	s.tellEverything()
}

func (s *Rooms) tellEverything() {
	for _, r := range s.rooms {
		r.tellEverything()
	}
	s.servers.notify()
}

func (s *Rooms) receive(u *serverUpdate) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return
	}
	_, known := s.servers.heard[u.Server]
	s.servers.heard[u.Server] = time.Now()
	if u.Missed || !known {
		s.tellEverything()
	}
	if u.Room != nil {
		s.receiveRoom(u.Server, u.Room)
	}
	if !known {
		s.presencesChanged()
	}
}

func (s *Rooms) receiveRoom(server string, u *roomUpdate) {
	o, r := s.servers, s.rooms[u.Code]
	if _, ended := o.ended[u.Secret]; ended && !u.Ended {
		o.tellEnded(u.Code, u.Secret)
		return
	}
	if r != nil && r.secret != u.Secret {
		if u.Ended || r.shared.opened <= u.Opened {
			return
		}
		for _, c := range r.teachers {
			c.end(errSameCode)
		}
		s.end(r)
		r = nil
	}
	if u.Ended {
		o.ended[u.Secret] = time.Now()
		if r != nil {
			s.end(r)
		}
		return
	}
	if r == nil {
		r = s.add(u.Code, u.Secret)
	}
	before := s.elsewhere(r)
	r.shared.elsewhere[server] = u.Presence
	r.merge(u)
	s.presenceChanged(r)
	if before.Clusters != s.elsewhere(r).Clusters {
		r.informAll()
	}
	inform(r.teachers...)
}

// endEverywhere carries out a teacher's request to end the class.
func (s *Rooms) endEverywhere(r *room) {
	if s.servers != nil {
		s.servers.ended[r.secret] = time.Now()
		s.servers.tellEnded(r.code, r.secret)
	}
	s.end(r)
}

func (o *servers) tellEnded(code, secret string) {
	o.endings = append(o.endings, &roomUpdate{Code: code, Secret: secret, Ended: true})
	o.notify()
}

// forgetSilent no longer counts what was connected to servers that are gone.
func (s *Rooms) forgetSilent() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return
	}
	o, before := s.servers, len(s.servers.heard)
	for id, at := range o.heard {
		if time.Since(at) > s.limits.ServerSilentMax {
			delete(o.heard, id)
		}
	}
	if len(o.heard) < before {
		s.presencesChanged()
	}
	for secret, at := range o.ended {
		if time.Since(at) > s.limits.TeacherAwayMax { // By then, no server has the room any more.
			delete(o.ended, secret)
		}
	}
}

func (s *Rooms) presencesChanged() {
	for _, r := range s.rooms {
		s.presenceChanged(r)
		r.informAll()
	}
}

// presenceChanged is called when other devices or teachers are connected to the other servers, or when a teacher has left this one. Only the
// teacher's server can have clusters or let the class watch its own, because nobody else could end that.
func (s *Rooms) presenceChanged(r *room) {
	s.awaitTeacher(r)
	if len(r.teachers) > 0 || !s.elsewhere(r).Teacher {
		return
	}
	s.letWatch(r, nil)
	if r.hasClusters() {
		r.clusters.work.Go(func() { r.clusters.teach(&clusterRequest{End: true}) })
	}
}

// haveEndedElsewhere is called when a teacher's page that comes from another server wants to restore the clusters. If that server is gone, they
// continue here. Otherwise, it ends them, because the teacher is here. It takes a while to find out.
func (s *Rooms) haveEndedElsewhere(c *connection) bool {
	server := s.serverOfClusters(c.room)
	if server == "" {
		return false
	}
	check := time.NewTicker(s.limits.ServerSilentMax / alivePerSilence)
	defer check.Stop()
	for range 3 * alivePerSilence {
		select {
		case <-check.C:
			c.heartbeat.beat() // Pongs are not read meanwhile.
		case <-c.ended:
			return true
		}
		s.mu.Lock()
		_, alive := s.servers.heard[server]
		ended := !c.room.shared.elsewhere[server].Clusters
		s.mu.Unlock()
		if !alive || ended {
			return ended
		}
	}
	return true // Another page of the teacher is still there.
}

// serverOfClusters returns another server that has clusters of the room, or "".
func (s *Rooms) serverOfClusters(r *room) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if r.shared != nil {
		for id, p := range r.shared.elsewhere {
			if _, alive := s.servers.heard[id]; alive && p.Clusters {
				return id
			}
		}
	}
	return ""
}

// elsewhere returns what is connected to the other servers.
func (s *Rooms) elsewhere(r *room) (total presence) {
	if r.shared == nil {
		return total
	}
	for id, p := range r.shared.elsewhere {
		if _, alive := s.servers.heard[id]; alive {
			total.Devices += p.Devices
			total.Teacher = total.Teacher || p.Teacher
			total.Clusters = total.Clusters || p.Clusters
		}
	}
	return total
}
