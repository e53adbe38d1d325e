// Package room is a class without its network: what the teacher shows, the devices, and their votes (votes.go).
//
// A room keeps the newest state of each kind and sends a page what has changed since its last message (page.go), so a device that joins
// late, reconnects or reads slowly gets the present at once, and nothing has to be queued for it. Other servers are told in the same way
// (updates.go), and so is the teacher's page, whose copy restores the room (copy.go).
// Unless they take the room's lock themselves, unexported methods expect their caller to hold it.
package room

import (
	"crypto/subtle"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"time"

	"raftplay/server/internal/classroom/clusters"
)

const (
	// MessageBytesMax bounds a message of a teacher, which may contain a run, and StudentBytesMax any other.
	MessageBytesMax = 64 << 10
	StudentBytesMax = 1 << 10
	// moreMax bounds what a teacher's page adds to a run before it sends the whole run again.
	moreMax = 100
	// crowdMin is how many devices with one address are suspicious where most others, and at least as many, have one of their own.
	crowdMin     = 4
	timerMax     = time.Hour
	ownNameRunes = 24
)

// Reasons to end a connection. The page shows them as sentences.
var (
	ErrWrongCode   = errors.New("there is no class with this code: check it with your teacher")
	errClosed      = errors.New("your teacher lets nobody else join: ask to be let in")
	errSingle      = errors.New("your teacher allows only one device here: close the other tabs")
	errManyRooms   = errors.New("this server has too many classes: try again later")
	errManyTabs    = errors.New("this device has joined too often: close its other tabs")
	ErrNotYourRoom = errors.New("another teacher has this class")
	errSameCode    = errors.New("your class has ended, because another one has the same code: open a new one")
	ErrMessage     = errors.New("a message was not understood: reload the page")
)

// Room is one class.
type Room struct {
	// These do not change.
	of           *Registry
	code, secret string
	Clusters     *clusters.Set

	// mu guards the rest, and the room's devices, polls and pages. The comment of package classroom has the order of locks.
	mu sync.Mutex
	// ended means that the room has no pages, file or clusters, and gets none. The registry has forgotten it, or is closed.
	ended bool
	// isOpening means that a teacher has made the room, and has yet to restore it. No device can join.
	isOpening bool
	// devices are those that are connected, and some that were. The teacher is not one of them.
	devices  map[string]*device
	teachers []*Page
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
	latest int64
	// changed is when each kind of state has changed, at any server.
	changed [sharedTotal]int64
	// edition increases with each change that a teacher's copy needs. editions has that of the
	// last change of each kind of state, and singleEdition that of single.
	edition, singleEdition uint64
	editions               [sharedTotal]uint64

	rules     rules
	timerEnds time.Time
	// single has the addresses that only one device may have.
	single   map[string]bool
	awayEnds *time.Timer
	shared   *sharedRoom // nil unless other servers have the room, too
	file     *File       // nil unless the teacher has shown one
	upload   Upload      // nil unless a file is being sent
	watching *watching   // nil unless the class may watch the server's live cluster
}

// HasSecret reports whether somebody is the room's teacher. The room may be nil.
func (r *Room) HasSecret(secret string) bool {
	return r != nil && subtle.ConstantTimeCompare([]byte(r.secret), []byte(secret)) == 1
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

func (r *Room) set(kind int, value json.RawMessage) {
	r.revision++
	r.parts[kind] = part{revision: r.revision, value: value}
	r.share(kind)
	r.notify()
}

// pages yields those of all devices and teachers.
func (r *Room) pages(yield func(*Page) bool) {
	for _, d := range r.devices {
		for _, p := range d.pages {
			if !yield(p) {
				return
			}
		}
	}
	slices.Values(r.teachers)(yield)
}

// notify tells all pages that there is news.
func (r *Room) notify() {
	for p := range r.pages {
		p.HasNews.Notify()
	}
}

func (r *Room) informAll() {
	for p := range r.pages {
		inform(p)
	}
}

// teachersChanged is called when a teacher has come or gone, at this server or at another. It ends the room some time after the last one
// has left. Only the teacher's server can have clusters or let the class watch its own, because nobody else could end that.
func (r *Room) teachersChanged() {
	here, elsewhere := len(r.teachers) > 0, r.elsewhere().Teacher
	switch taught := here || elsewhere; {
	case r.ended:
		return
	case taught && r.awayEnds != nil:
		r.awayEnds.Stop()
		r.awayEnds = nil
	case !taught && r.awayEnds == nil:
		r.awayEnds = time.AfterFunc(r.of.cfg.Limits.TeacherAwayMax, func() {
			r.mu.Lock()
			defer r.mu.Unlock()
			if len(r.teachers) == 0 && !r.elsewhere().Teacher {
				r.end(clusters.ErrEnded)
			}
		})
	}
	if elsewhere && !here {
		r.letWatch(nil)
		if r.hasClusters() {
			r.Clusters.Go(func() { r.Clusters.Teach(&clusters.Request{End: true}) })
		}
	}
}

// end ends the room at this server. Pages and stores are told the reason. Without one, they connect again.
func (r *Room) end(reason error) {
	if r.ended {
		return
	}
	r.ended = true
	r.of.forget(r)
	r.dropFile()
	for p := range r.pages {
		p.end(reason)
	}
	if r.awayEnds != nil {
		r.awayEnds.Stop()
	}
	r.letWatch(nil)
	r.Clusters.Close(reason)
}

// Teach carries out a request of a teacher.
func (r *Room) Teach(m *Request) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ended {
		return nil
	}
	if m.Shown != nil {
		r.more, r.moreBytes = nil, 0
		r.set(partShown, m.Shown)
		r.set(partPosition, json.RawMessage("null"))
		r.letWatch(m.Live)
	}
	if m.More != nil {
		if len(r.more) >= moreMax || r.moreBytes+len(m.More) > MessageBytesMax {
			return ErrMessage
		}
		r.addMore(m.More)
	}
	if len(m.Position) > StudentBytesMax {
		return ErrMessage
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
		if r.shared != nil {
			r.shared.servers.Ended(r.code, r.secret)
		}
		r.end(clusters.ErrEnded)
	}
	return nil
}

// addMore continues the run that is shown.
func (r *Room) addMore(added json.RawMessage) {
	r.revision++
	r.more = append(r.more, part{revision: r.revision, value: added})
	r.moreBytes += len(added)
	r.share(partShown)
	r.notify()
}

func encode(value any) []byte {
	encoded, err := json.Marshal(value)
	if err != nil {
		panic(err) // Plain structs, and parts that were valid JSON when they were received.
	}
	return encoded
}
