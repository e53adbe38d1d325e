package classroom

import (
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/gorilla/websocket"
	"golang.org/x/time/rate"
)

const (
	// messageBytesMax bounds a message of a teacher, which may contain a run, and studentBytesMax any other.
	messageBytesMax = 64 << 10
	studentBytesMax = 1 << 10
	// perSecond and burst bound the messages of a teacher, whose page sends a position four times a second, and of a student.
	teacherPerSecond, teacherBurst = 30, 120
	studentPerSecond, studentBurst = 5, 20
	// unansweredPingsMax allows a page about half a minute of silence.
	unansweredPingsMax = 10

	firstTimeout      = 10 * time.Second
	closeTimeout      = time.Second
	socketBufferBytes = 64 << 10
)

// request is a message of a page. The first one has Open or Join.
type request struct {
	Open *struct {
		// Code and Secret are those of the teacher's room, if there is one already.
		Code   string `json:"code"`
		Secret string `json:"secret"`
	} `json:"open"`
	Join *struct {
		Code string `json:"code"`
		// Device is the token that the server has given to this device before; empty for a new one.
		Device string `json:"device"`
	} `json:"join"`
	Vote *vote `json:"vote"`
	// Name is one that a student has typed.
	Name string `json:"name"`
	// Key reads or writes a key of the class's clusters.
	Key *keyRequest `json:"key"`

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
	Rules  *rules    `json:"rules"`
	// TimerMillis starts a timer that everybody sees; 0 ends it.
	TimerMillis *uint32 `json:"timerMillis"`
	// RemoveCrowd removes devices that probably belong to one person.
	RemoveCrowd bool `json:"removeCrowd"`
	End         bool `json:"end"`
	// Clusters is about the stores on the students' devices.
	Clusters *clusterRequest `json:"clusters"`
}

type vote struct {
	Question string `json:"question"`
	Answer   int    `json:"answer"`
}

// connection is the websocket of one page. Its reader calls the methods of Rooms, and its writer sends the news.
type connection struct {
	conn    *websocket.Conn
	address string
	// wake has an element if there may be news.
	wake      chan struct{}
	heartbeat heartbeat

	// answers are those to keyRequests. keys has an element for each request without an answer.
	answers chan []byte
	keys    chan struct{}

	endOnce sync.Once
	// ended is closed after reason was set.
	ended  chan struct{}
	reason error

	// Rooms.mu guards these. room, teacher and device do not change after the first message.
	room    *room
	teacher bool
	// device is nil for a teacher.
	device *device
	// informed says that the page knows everything that concerns only itself.
	informed bool
	// seen is the room's revision that the page knows.
	seen uint64
}

func (c *connection) notify() {
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// end closes the connection. The page is told the reason, if there is one; without, it connects again.
func (c *connection) end(reason error) {
	c.endOnce.Do(func() {
		c.reason = reason
		close(c.ended)
		_ = c.conn.NetConn().SetWriteDeadline(time.Now().Add(closeTimeout))
	})
}

// writeBuffers are shared, because few connections write at the same time.
var writeBuffers sync.Pool

// ServeHTTP upgrades a request to a websocket and serves the page until the connection ends. The caller has checked the origin. Other
// requests get the number of rooms, by which the page knows that there can be any.
func (s *Rooms) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if s.serveClusters(w, r) || s.serveFile(w, r) || s.serveVotes(w, r) {
		return
	}
	if !websocket.IsWebSocketUpgrade(r) {
		s.mu.Lock()
		rooms := len(s.rooms)
		s.mu.Unlock()
		w.Header().Set("Cache-Control", "no-store")
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(map[string]int{"rooms": rooms}) // An error only means that the client is gone.
		return
	}
	upgrader := websocket.Upgrader{HandshakeTimeout: firstTimeout, CheckOrigin: func(*http.Request) bool { return true }, WriteBufferPool: &writeBuffers}
	conn, err := upgrader.Upgrade(w, r, nil)
	if err != nil {
		return // The response says why.
	}
	defer conn.Close()
	if tcp, ok := conn.NetConn().(*net.TCPConn); ok {
		_ = tcp.SetWriteBuffer(socketBufferBytes) // If it fails, the kernel's own limit applies.
	}
	address, _, _ := net.SplitHostPort(r.RemoteAddr)
	c := &connection{
		conn: conn, address: address, wake: make(chan struct{}, 1), ended: make(chan struct{}),
		answers: make(chan []byte), keys: make(chan struct{}, keyRequestsMax), heartbeat: startHeartbeat(conn, r),
	}
	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		return
	}
	s.all[c] = struct{}{}
	s.running.Add(1)
	s.mu.Unlock()
	defer s.running.Done()
	defer s.leave(c)
	written, pings := make(chan struct{}), newPinger(conn, c.heartbeat, unansweredPingsMax)
	go func() {
		defer close(written)
		s.write(c, pings)
	}()
	c.end(s.read(c))
	<-written
}

// read handles the messages of a page until the connection ends, and returns why, or nil if the page has left.
func (s *Rooms) read(c *connection) error {
	c.conn.SetReadLimit(studentBytesMax)
	_ = c.conn.SetReadDeadline(time.Now().Add(firstTimeout))
	first, err := c.next()
	if err != nil {
		return err
	}
	limiter := rate.NewLimiter(studentPerSecond, studentBurst)
	switch {
	case first == nil:
		return nil
	case first.Open != nil:
		err = s.open(c, first.Open.Code, first.Open.Secret)
		limiter = rate.NewLimiter(teacherPerSecond, teacherBurst)
		c.conn.SetReadLimit(messageBytesMax)
	case first.Join != nil:
		if err = s.join(c, strings.ToUpper(first.Join.Code), first.Join.Device); errors.Is(err, errWrongCode) {
			select {
			case <-time.After(s.limits.WrongCodeDelay):
			case <-c.ended:
			}
		}
	default:
		err = errMessage
	}
	if err != nil {
		return err
	}
	_ = c.conn.SetReadDeadline(time.Time{})
	for {
		m, err := c.next()
		switch {
		case m == nil:
			return err
		case !limiter.Allow():
			return errRate
		case m.Key != nil:
			c.room.clusters.answerKey(c, m.Key)
		case c.teacher && m.Clusters != nil:
			if m.Clusters.Restore != nil && s.haveEndedElsewhere(c) {
				m.Clusters.Restore = nil
			}
			c.room.clusters.teach(m.Clusters)
		case c.teacher:
			if err := s.teach(c.room, m); err != nil {
				return err
			}
		case m.Vote != nil:
			s.vote(c, m.Vote)
		case m.Name != "":
			s.rename(c, m.Name)
		}
	}
}

// next returns nil if the connection has ended.
func (c *connection) next() (*request, error) {
	_, raw, err := c.conn.ReadMessage()
	if err != nil {
		return nil, nil // There is nobody left to tell.
	}
	m := &request{}
	if err := json.Unmarshal(raw, m); err != nil {
		return nil, errMessage
	}
	return m, nil
}

// write sends news, pings and heartbeats, and finally the reason for the end.
func (s *Rooms) write(c *connection, pings *pinger) {
	defer c.conn.Close()
	defer c.end(nil) // The reader may be waiting in answer.
	ping := time.NewTicker(pingInterval)
	defer ping.Stop()
	send := func(message []byte, within time.Duration) error {
		_ = c.conn.SetWriteDeadline(time.Now().Add(within))
		return c.conn.WriteMessage(websocket.TextMessage, message)
	}
	for {
		var err error
		select {
		case <-c.ended:
			if c.reason == nil {
				return
			}
			encoded, _ := json.Marshal(map[string]string{"failure": c.reason.Error()})
			_ = send(encoded, closeTimeout) // A page that does not receive it only sees the connection close.
			_ = c.conn.WriteControl(websocket.CloseMessage, websocket.FormatCloseMessage(websocket.CloseNormalClosure, ""), time.Now().Add(closeTimeout))
			return
		case <-c.wake:
			for message := s.news(c); message != nil && err == nil; message = s.news(c) {
				err = send(message, s.limits.WriteTimeout)
			}
		case answer := <-c.answers:
			err = send(answer, s.limits.WriteTimeout)
		case <-c.heartbeat:
			err = send(nil, s.limits.WriteTimeout)
		case <-ping.C:
			err = pings.ping(s.limits.WriteTimeout)
		}
		if err != nil {
			return
		}
	}
}
