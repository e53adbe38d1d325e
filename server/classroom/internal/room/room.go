// Package classroom relays what a teacher's page shows to the pages of a class, and collects their votes.
//
// Rooms are only in memory. A room keeps the newest state of each kind and sends a device what has changed since its last message,
// so a device that joins late, reconnects or reads slowly gets the present at once, and nothing has to be queued for it.
//
// # Memory
//
// A room has at most 160 KB of state, and each connected device takes less than 100 KB, most of which is the kernel's buffer for its socket.
// Devices that need the same message share it. So a full room takes less than 100 MB, and up to 30 MB for its votes (questions.go).
// Its file is on the disk (files.go).
//
// A device that runs a store takes about 150 KB more, and up to 256 KB for frames that it does not read (link.go).
package classroom

import (
	"crypto/rand"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"raftplay/server/auth"
	"raftplay/server/gateway"
)

// Limits bound what devices can make the server store and do. They count devices and not addresses, because a school may share one.
type Limits struct {
	RoomsMax, DevicesMax int
	// ConnectionsPerDeviceMax allows for a tab that was duplicated, and for a connection whose end has not been noticed yet.
	ConnectionsPerDeviceMax int
	// TeacherAwayMax is how long a room waits for its teacher.
	TeacherAwayMax time.Duration
	// WrongCodeDelay is how long a connection waits for the response to a wrong code.
	WrongCodeDelay time.Duration
	// WriteTimeout is how long a device may take to receive a message.
	WriteTimeout time.Duration
	// ServerSilentMax is how long the devices of another server still count if that is not heard.
	ServerSilentMax time.Duration
	// FileBytesMax bounds a file that a teacher shows.
	FileBytesMax int
}

// DefaultLimits are for one server.
var DefaultLimits = Limits{
	RoomsMax: 64, DevicesMax: 1000, ConnectionsPerDeviceMax: 4,
	TeacherAwayMax: 10 * time.Minute, WrongCodeDelay: time.Second, WriteTimeout: 10 * time.Second,
	ServerSilentMax: 4 * time.Second, FileBytesMax: 32 << 20,
}

const (
	// codeLetters has no letters that look or sound like others.
	codeLetters = "ACDEFHJKMNPRTUWXY"
	codeLength  = 5
	// moreMax bounds what a teacher's page adds to a run before it sends the whole run again.
	moreMax = 100
	// crowdMin is how many devices with one address are suspicious where most others, and at least as many, have one of their own.
	crowdMin     = 4
	timerMax     = time.Hour
	ownNameRunes = 24
)

// Reasons to end a connection. The page shows them as sentences.
var (
	errWrongCode   = errors.New("there is no class with this code: check it with your teacher")
	errFull        = errors.New("this class is full")
	errClosed      = errors.New("your teacher lets nobody else join: ask to be let in")
	errSingle      = errors.New("your teacher allows only one device here: close the other tabs")
	errManyRooms   = errors.New("this server has too many classes: try again later")
	errManyTabs    = errors.New("this device has joined too often: close its other tabs")
	errEnded       = errors.New("the class has ended")
	errNotYourRoom = errors.New("another teacher has this class")
	errMessage     = errors.New("a message was not understood: reload the page")
	errRate        = errors.New("too many messages: reload the page")
)

// Rooms holds all rooms of a server. It is an http.Handler for their websockets.
type Rooms struct {
	limits    Limits
	addresses []string
	// NewLiveHandler serves the sessions of a class's cluster to those who have a token. Without it, classes have no clusters.
	NewLiveHandler func(*gateway.Gateway, *auth.Tokens) (LiveHandler, error)
	// ServerCluster is what classes can watch if their teachers may. It may be nil.
	ServerCluster *ServerCluster

	// mu guards everything below, including all fields of rooms and connections that are not constant.
	mu      sync.Mutex
	rooms   map[string]*room
	all     map[*connection]struct{}
	closed  bool
	running sync.WaitGroup
	servers *servers // nil unless other servers share the rooms
	fetches singleflight.Group
}

// New returns a server without rooms. addresses are those at which devices can reach the page, the most likely one first.
func New(addresses []string, limits Limits) *Rooms {
	return &Rooms{limits: limits, addresses: addresses, rooms: map[string]*room{}, all: map[*connection]struct{}{}}
}

type room struct {
	code, secret string
	// devices are those that are connected, and some that were. The teacher is not one of them.
	devices  map[string]*device
	teachers []*connection
	parts    [partsTotal]part
	// more continues the run that is shown.
	more      []part
	moreBytes int
	// revision increases with each change of a part.
	revision uint64
	// last is the last message about parts. Most devices need the same.
	last struct {
		from, to uint64
		message  []byte
	}
	// polls are the questions that have been asked, by key, with a total of ballots. poll is the one that is asked now, or nil.
	polls   map[string]*poll
	poll    *poll
	ballots int
	// latest is the latest time that the room has seen.
	latest    int64
	rules     rules
	timerEnds time.Time
	// single has the addresses that only one device may have.
	single   map[string]bool
	awayEnds *time.Timer
	clusters *clusters
	shared   *sharedRoom              // nil unless other servers have the room, too
	file     *file                    // nil unless the teacher has shown one
	upload   *http.ResponseController // nil unless a file is being sent
	watching *watching                // nil unless the class may watch the server's live cluster
}

// rules are what a teacher decides about the devices.
type rules struct {
	// Locked devices cannot leave what the teacher shows.
	Locked bool `json:"locked"`
	// Closed rooms admit only devices that were there before.
	Closed   bool `json:"closed"`
	OwnNames bool `json:"ownNames"`
	// Back increases whenever everybody has to return to the class.
	Back int `json:"back"`
}

// part is one kind of state that all devices are told. The teacher's page knows what it shows.
type part struct {
	revision uint64
	value    json.RawMessage
}

const (
	partShown = iota
	partPosition
	partQuestion
	partRules
	partClusters
	partsTotal
)

var partNames = [partsTotal]string{"shown", "position", "question", "rules", "clusters"}

func (r *room) set(kind int, value json.RawMessage) {
	r.revision++
	r.parts[kind] = part{revision: r.revision, value: value}
	r.share(kind)
	r.notify()
}

// notify wakes the writers of all connections.
func (r *room) notify() {
	for _, d := range r.devices {
		for _, c := range d.connections {
			c.notify()
		}
	}
	for _, c := range r.teachers {
		c.notify()
	}
}

// inform makes the room tell devices again what concerns only them.
func inform(connections ...*connection) {
	for _, c := range connections {
		c.informed = false
		c.notify()
	}
}

func (r *room) informAll() {
	for _, d := range r.devices {
		inform(d.connections...)
	}
	inform(r.teachers...)
}

// open makes c the teacher of a room. With the code and secret of a room that this server does not know, because it was restarted, the
// room continues.
func (s *Rooms) open(c *connection, code, secret string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.rooms[code]
	switch {
	case s.closed:
		return errEnded
	case r != nil && subtle.ConstantTimeCompare([]byte(r.secret), []byte(secret)) != 1:
		return errNotYourRoom
	case r != nil && len(r.teachers) >= s.limits.ConnectionsPerDeviceMax:
		return errManyTabs
	case r == nil && len(s.rooms) >= s.limits.RoomsMax:
		return errManyRooms
	case r == nil:
		if !isCode(code) || len(secret) < len(rand.Text()) {
			code, secret = s.newCode(), rand.Text()
		}
		r = s.add(code, secret)
	}
	c.room, c.teacher = r, true
	r.teachers = append(r.teachers, c)
	s.awaitTeacher(r)
	c.notify()
	return nil
}

func (s *Rooms) add(code, secret string) *room {
	r := &room{code: code, secret: secret, devices: map[string]*device{}, single: map[string]bool{}, polls: map[string]*poll{}}
	r.clusters = s.newClusters(r)
	if s.servers != nil {
		r.shared = newSharedRoom(s.servers.notify, r.now())
	}
	s.rooms[code] = r
	return r
}

// awaitTeacher ends a room some time after its teacher has left.
func (s *Rooms) awaitTeacher(r *room) {
	taught := len(r.teachers) > 0 || s.elsewhere(r).Teacher
	switch {
	case taught && r.awayEnds != nil:
		r.awayEnds.Stop()
		r.awayEnds = nil
	case !taught && r.awayEnds == nil && s.rooms[r.code] == r && !s.closed:
		r.awayEnds = time.AfterFunc(s.limits.TeacherAwayMax, func() {
			s.mu.Lock()
			defer s.mu.Unlock()
			if len(r.teachers) == 0 && !s.elsewhere(r).Teacher {
				s.end(r)
			}
		})
	}
}

func (s *Rooms) leave(c *connection) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.all, c)
	r := c.room
	if r == nil {
		return
	}
	isThis := func(other *connection) bool { return other == c }
	if !c.teacher {
		c.device.connections = slices.DeleteFunc(c.device.connections, isThis)
		inform(r.teachers...)
		return
	}
	r.teachers = slices.DeleteFunc(r.teachers, isThis)
	s.presenceChanged(r)
}

// end tells everybody in a room that the class has ended.
func (s *Rooms) end(r *room) {
	if s.rooms[r.code] != r {
		return
	}
	delete(s.rooms, r.code)
	r.dropFile()
	s.letWatch(r, nil)
	r.clusters.close(errEnded.Error())
	for _, d := range r.devices {
		r.remove(d, errEnded)
	}
	for _, c := range r.teachers {
		c.end(errEnded)
	}
}

func (s *Rooms) newCode() string {
	for {
		random := make([]byte, codeLength)
		_, _ = rand.Read(random) // It never fails.
		for i, b := range random {
			random[i] = codeLetters[int(b)%len(codeLetters)]
		}
		if s.rooms[string(random)] == nil {
			return string(random)
		}
	}
}

func isCode(code string) bool {
	return len(code) == codeLength && !slices.ContainsFunc([]byte(code), func(b byte) bool { return !slices.Contains([]byte(codeLetters), b) })
}

// teach carries out a request of a teacher.
func (s *Rooms) teach(r *room, m *request) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if m.Shown != nil {
		r.more, r.moreBytes = nil, 0
		r.set(partShown, m.Shown)
		r.set(partPosition, json.RawMessage("null"))
		s.letWatch(r, m.Live)
	}
	if m.More != nil {
		if len(r.more) >= moreMax || r.moreBytes+len(m.More) > messageBytesMax {
			return errMessage
		}
		r.addMore(m.More)
	}
	if len(m.Position) > studentBytesMax {
		return errMessage
	}
	if m.Position != nil {
		r.set(partPosition, m.Position)
	}
	r.ask(m)
	if m.Rules != nil {
		changed := m.Rules.OwnNames != r.rules.OwnNames
		r.rules = *m.Rules
		if changed {
			r.namesChanged()
		}
		r.set(partRules, encode(r.rules))
	}
	if m.TimerMillis != nil {
		r.timerEnds = time.Time{}
		if *m.TimerMillis > 0 {
			r.timerEnds = time.Now().Add(min(time.Duration(*m.TimerMillis)*time.Millisecond, timerMax))
		}
		r.share(sharedTimer)
		r.informAll()
	}
	if m.RemoveCrowd {
		r.removeCrowd()
	}
	if m.End {
		s.endEverywhere(r)
	}
	return nil
}

// addMore continues the run that is shown.
func (r *room) addMore(added json.RawMessage) {
	r.revision++
	r.more = append(r.more, part{revision: r.revision, value: added})
	r.moreBytes += len(added)
	r.share(partShown)
	r.notify()
}

// news returns the next message for c, or nil if it knows everything.
func (s *Rooms) news(c *connection) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := c.room
	if r == nil {
		return nil
	}
	from := c.seen
	c.seen = r.revision
	switch {
	case c.teacher:
		if told := r.since(from, partQuestion); len(told) > 0 {
			return encode(told)
		}
	case from < r.revision:
		if r.last.message == nil || r.last.from != from || r.last.to != r.revision {
			r.last.from, r.last.to, r.last.message = from, r.revision, encode(r.since(from, partShown))
		}
		return r.last.message
	}
	if c.informed {
		return nil
	}
	c.informed = true
	return encode(s.about(c))
}

// since returns the parts that have changed since a revision, from one kind on.
func (r *room) since(revision uint64, kindMin int) map[string]any {
	message := map[string]any{}
	for kind := kindMin; kind < partsTotal; kind++ {
		if p := r.parts[kind]; p.revision > revision {
			message[partNames[kind]] = p.value
		}
	}
	if kindMin > partShown {
		return message
	}
	var more []json.RawMessage
	for _, p := range r.more {
		if p.revision > revision {
			more = append(more, p.value)
		}
	}
	if more != nil {
		message["more"] = more
	}
	return message
}

// about returns what concerns only this connection.
func (s *Rooms) about(c *connection) map[string]any {
	r := c.room
	left := time.Until(r.timerEnds).Milliseconds()
	message := map[string]any{"code": r.code, "timerMillis": max(0, left)}
	if left <= 0 && !r.timerEnds.IsZero() {
		message["timeUpMillis"] = -left
	}
	if c.teacher {
		message["secret"], message["addresses"], message["counts"] = r.secret, s.addresses, s.counts(r)
		message["file"] = ""
		if r.file != nil {
			message["file"] = r.file.id
		}
		return message
	}
	message["device"], message["name"] = r.token(c.device.id), r.shownName(c.device)
	if s.elsewhere(r).Clusters {
		message["clustersElsewhere"] = true
	}
	if r.watching != nil {
		message["live"] = r.watching
	}
	if r.poll != nil {
		message["vote"] = vote{Question: r.poll.ID, Answer: r.poll.answerOf(c.device.id)}
	}
	return message
}

func encode(value any) []byte {
	encoded, err := json.Marshal(value)
	if err != nil {
		panic(err) // Plain structs, and parts that were valid JSON when they were received.
	}
	return encoded
}

// Close ends all connections. Rooms continue if their teachers' pages find the server again.
func (s *Rooms) Close() {
	s.mu.Lock()
	if s.servers != nil && !s.closed {
		close(s.servers.stop)
	}
	s.closed = true
	for c := range s.all {
		c.end(nil)
	}
	var clusters []*clusters
	for _, r := range s.rooms {
		if r.awayEnds != nil {
			r.awayEnds.Stop()
		}
		r.dropFile()
		s.letWatch(r, nil)
		r.clusters.close("")
		clusters = append(clusters, r.clusters)
	}
	s.mu.Unlock()
	s.running.Wait()
	for _, c := range clusters {
		c.work.Wait()
	}
}
