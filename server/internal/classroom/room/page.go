package room

import (
	"encoding/json"
	"slices"
	"time"

	"raftplay/internal/wait"
	"raftplay/server/internal/classroom/clusters"
)

// Request is a message of a page. The first one has Open or Join.
type Request struct {
	Open *struct {
		// Code and Secret are those of the teacher's room, if there is one already.
		Code   string `json:"code"`
		Secret string `json:"secret"`
		// KeepsCopy says that the page keeps a copy of the room. The server then asks for it.
		KeepsCopy bool `json:"keepsCopy"`
	} `json:"open"`
	// Copy is the response to that. With CopyContinues, the next message has more of it.
	Copy          Copy `json:"copy"`
	CopyContinues bool `json:"copyContinues"`
	Join          *struct {
		Code string `json:"code"`
		// Device is the token that the server has given to this device before; empty for a new one.
		Device string `json:"device"`
	} `json:"join"`
	Vote *vote `json:"vote"`
	// Name is one that a student has typed.
	Name string `json:"name"`
	// Key reads or writes a key of the class's clusters.
	Key *clusters.KeyRequest `json:"key"`

	// Only for teachers.

	// Shown is what everybody sees, and More continues it.
	Shown    json.RawMessage `json:"shown"`
	More     json.RawMessage `json:"more"`
	Position json.RawMessage `json:"position"`
	// Live is the token with which the teacher watches the server's live cluster, if that is Shown.
	Live *string `json:"live"`
	// Ask has no ID if nothing is asked any more.
	Ask    *question `json:"ask"`
	Reveal bool      `json:"reveal"`
	Again  bool      `json:"again"`
	// Right tells the class which answers are right, and ends the round.
	Right []int  `json:"right"`
	Rules *rules `json:"rules"`
	// TimerMillis starts a timer that everybody sees; 0 ends it.
	TimerMillis *uint32 `json:"timerMillis"`
	// RemoveCrowd removes devices that probably belong to one person.
	RemoveCrowd bool `json:"removeCrowd"`
	End         bool `json:"end"`
	// Clusters is about the stores on the students' devices.
	Clusters *clusters.Request `json:"clusters"`
}

// Page is a teacher's or student's page in a room. Nothing is queued for it: News returns what has changed since it was last called.
type Page struct {
	// HasNews is notified when News may return something, and never before the page has entered a room.
	HasNews wait.Signal
	address string
	// end closes the page's connection, and never blocks. Only the first reason counts.
	end func(reason error)

	// Room is nil until Registry.Open or Registry.Join has succeeded, and device stays nil for a teacher. Neither changes afterwards.
	Room   *Room
	device *device
	// informed says that the page knows everything that concerns only itself.
	informed bool
	// seen is the room's revision that the page knows.
	seen uint64
	// copied is nil unless the page is a teacher's, and keeps a copy.
	copied *copyProgress
}

// NewPage returns a page that is in no room yet.
func NewPage(address string, end func(reason error)) *Page {
	return &Page{HasNews: wait.NewSignal(), address: address, end: end}
}

// IsTeacher reports whether the page has opened its room.
func (c *Page) IsTeacher() bool { return c.device == nil }

// Leave is called when the connection of a page in a room has ended.
func (c *Page) Leave() {
	r := c.Room
	r.mu.Lock()
	defer r.mu.Unlock()
	isThis := func(other *Page) bool { return other == c }
	if c.IsTeacher() {
		r.teachers = slices.DeleteFunc(r.teachers, isThis)
		r.teachersChanged()
	} else {
		c.device.pages = slices.DeleteFunc(c.device.pages, isThis)
		inform(r.teachers...)
	}
}

// inform makes the room tell devices again what concerns only them.
func inform(pages ...*Page) {
	for _, c := range pages {
		c.informed = false
		c.HasNews.Notify()
	}
}

// News returns the next message for the page, or nil if it knows everything.
func (c *Page) News() []byte {
	r := c.Room
	r.mu.Lock()
	defer r.mu.Unlock()
	from := c.seen
	c.seen = r.revision
	switch {
	case c.IsTeacher():
		return c.teacherNews(from)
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
	return encode(c.about())
}

// teacherNews adds the changes of the copy to each message, so that the page never shows anything
// that it could not restore.
func (c *Page) teacherNews(from uint64) []byte {
	r := c.Room
	message := r.since(from, partQuestion)
	if len(message) == 0 && !c.informed {
		c.informed = true
		message = c.about()
	}
	if c.copied != nil {
		if changes := r.nextCopy(c.copied); changes != nil {
			message["copy"] = changes
		}
	}
	if len(message) == 0 {
		return nil
	}
	return encode(message)
}

// since returns the parts that have changed since a revision, from one kind on.
func (r *Room) since(revision uint64, kindMin int) map[string]any {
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

// about returns what concerns only this page.
func (c *Page) about() map[string]any {
	r := c.Room
	left := time.Until(r.timerEnds).Milliseconds()
	message := map[string]any{"code": r.code, "timerMillis": max(0, left)}
	if left <= 0 && !r.timerEnds.IsZero() {
		message["timeUpMillis"] = -left
	}
	if c.IsTeacher() {
		message["secret"], message["addresses"], message["counts"] = r.secret, r.of.cfg.Addresses, r.counts()
		message["file"] = ""
		if r.file != nil {
			message["file"] = r.file.id
		}
		return message
	}
	message["device"], message["name"] = r.token(c.device.id), r.shownName(c.device)
	if r.elsewhere().Clusters {
		message["clustersElsewhere"] = true
	}
	if r.watching != nil {
		message["live"] = r.watching
	}
	if r.poll != nil {
		message["vote"] = vote{Question: r.poll.ID, chosen: r.poll.choiceOf(c.device.id).message()}
	}
	return message
}
