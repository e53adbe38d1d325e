package classroom

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/gorilla/websocket"
	"golang.org/x/time/rate"

	"raftplay/internal/wait"
	"raftplay/server/internal/classroom/clusters"
	"raftplay/server/internal/classroom/room"
	"raftplay/server/internal/live/connlimit"
)

const (
	// These bound the messages of a teacher, whose page sends a position four times a second, and of a student.
	teacherPerSecond, teacherBurst = 30, 120
	studentPerSecond, studentBurst = 5, 20
	// copyPartsPerSecond lets a page restore all the votes that a room keeps in less than two seconds.
	copyPartsPerSecond = 10
	// keyRequestsMax is how many requests of a page for keys wait at once.
	keyRequestsMax = 4
	// unansweredPingsMax allows a page about half a minute of silence.
	unansweredPingsMax = 10

	closeTimeout = time.Second
)

var (
	errRate    = errors.New("too many messages: reload the page")
	errOldPage = errors.New("this page is too old for its server: reload it")
)

// connection is the websocket of one page. Its reader passes requests on to the room, and its writer sends the news.
type connection struct {
	*socket
	page *room.Page
	// isBrowser tells a page from a program, which need not ask for heartbeats or keep a copy.
	isBrowser bool
	// answers are those to requests for keys. keys has an element for each request without an answer.
	answers chan clusters.KeyAnswer
	keys    chan struct{}
	// wantsCopy makes the writer ask a teacher's page for its copy of the room.
	wantsCopy wait.Signal
	// ctx ends with the connection, or with the rooms. Its cause is context.Canceled, or a reason that the page is told.
	ctx    context.Context
	cancel context.CancelCauseFunc
}

// servePage serves the websocket of a page until the connection ends.
func (s *Rooms) servePage(socket *socket, r *http.Request) {
	connlimit.LimitWriteBuffer(socket.NetConn(), socketBufferBytes)
	c := &connection{socket: socket, answers: make(chan clusters.KeyAnswer), keys: make(chan struct{}, keyRequestsMax)}
	c.wantsCopy, c.isBrowser = wait.NewSignal(), strings.HasPrefix(r.UserAgent(), "Mozilla/")
	c.ctx, c.cancel = context.WithCancelCause(s.ctx)
	// A deadline would not do: the next message, or the next fragment of one, sets its own.
	context.AfterFunc(c.ctx, func() { time.AfterFunc(closeTimeout, func() { _ = c.Close() }) })
	address, _, _ := net.SplitHostPort(r.RemoteAddr)
	c.page = room.NewPage(address, c.cancel)
	c.run(c.write, func() { c.cancel(s.read(c)) })
	if c.page.Room != nil {
		c.page.Leave()
	}
}

// read handles the messages of a page until the connection ends, and returns why, or nil if the page has left.
func (s *Rooms) read(c *connection) error {
	c.SetReadLimit(room.StudentBytesMax)
	first, err := c.next()
	limiter := rate.NewLimiter(studentPerSecond, studentBurst)
	switch {
	case first == nil:
		return err
	case c.isBrowser && (c.heartbeat == nil || first.Open != nil && !first.Open.KeepsCopy):
		return errOldPage
	case first.Open != nil:
		part := &room.Request{}
		if first.Open.KeepsCopy {
			// The page waits to be asked, because so large a message is refused at any other time.
			c.SetReadLimit(room.CopyBytesMax)
			c.wantsCopy.Notify()
			if part, err = c.nextCopy(); part == nil {
				return err
			}
		}
		if err := s.registry().Open(c.page, first.Open.Code, first.Open.Secret, part.Copy); err != nil {
			return err
		}
		for pace := rate.NewLimiter(copyPartsPerSecond, 1); part.CopyContinues; {
			if pace.Wait(c.ctx) != nil {
				return nil
			}
			_ = c.SetReadDeadline(time.Now().Add(firstTimeout))
			if part, err = c.nextCopy(); part == nil {
				return err
			}
			c.page.Room.RestoreMore(part.Copy)
		}
		limiter = rate.NewLimiter(teacherPerSecond, teacherBurst)
		c.SetReadLimit(room.MessageBytesMax)
	case first.Join != nil:
		if err = s.registry().Join(c.page, strings.ToUpper(first.Join.Code), first.Join.Device); errors.Is(err, room.ErrWrongCode) {
			wait.Sleep(c.ctx, s.limits.WrongCodeDelay)
		}
	default:
		err = room.ErrMessage
	}
	if err != nil {
		return err
	}
	_ = c.SetReadDeadline(time.Time{})
	for r, isTeacher := c.page.Room, c.page.IsTeacher(); ; {
		m, err := c.next()
		switch {
		case m == nil:
			return err
		case !limiter.Allow():
			return errRate
		case m.Key != nil:
			c.requestKey(m.Key)
		case isTeacher && m.Clusters != nil:
			// Pongs are not read meanwhile, so heartbeats need another cause.
			if m.Clusters.Restore != nil && s.servers != nil && s.servers.HaveClustersEnded(c.ctx, r, c.heartbeat) {
				m.Clusters.Restore = nil
			}
			r.Clusters.Teach(m.Clusters)
		case isTeacher:
			if err := r.Teach(m); err != nil {
				return err
			}
		case m.Vote != nil:
			c.page.Vote(m.Vote)
		case m.Name != "":
			c.page.Rename(m.Name)
		}
	}
}

// nextCopy returns a message with a part of the copy that a teacher's page has of its room, or nil if the connection ends.
func (c *connection) nextCopy() (*room.Request, error) {
	m, err := c.next()
	if m != nil && m.Copy == nil {
		return nil, room.ErrMessage
	}
	return m, err
}

// next returns nil if the connection has ended.
func (c *connection) next() (*room.Request, error) {
	_, raw, err := c.ReadMessage()
	if err != nil {
		return nil, nil // There is nobody left to tell.
	}
	m := &room.Request{}
	if err := json.Unmarshal(raw, m); err != nil {
		return nil, room.ErrMessage
	}
	return m, nil
}

// requestKey answers a request exactly once, unless the connection ends first. It does not wait for the cluster.
func (c *connection) requestKey(r *clusters.KeyRequest) {
	select {
	case c.keys <- struct{}{}:
		c.page.Room.Clusters.AnswerKey(r, func(a clusters.KeyAnswer) {
			c.answer(a)
			<-c.keys
		})
	default:
		c.answer(clusters.KeyAnswer{ID: r.ID, Failure: errRate.Error()})
	}
}

// answer waits until the connection's writer has taken an answer.
func (c *connection) answer(a clusters.KeyAnswer) {
	select {
	case c.answers <- a:
	case <-c.ctx.Done():
	}
}

// write sends news, pings and heartbeats, and finally the reason for the end. Without one, the page connects again.
func (c *connection) write() {
	defer c.cancel(nil) // The reader may be waiting in answer.
	sendField := func(name string, value any) error {
		message, _ := json.Marshal(map[string]any{name: value}) // Plain values never fail.
		return c.send(message)
	}
	for err := error(nil); err == nil; {
		select {
		case <-c.ctx.Done():
			if reason := context.Cause(c.ctx); reason != context.Canceled {
				c.writeTimeout = closeTimeout
				_ = sendField("failure", reason.Error()) // A page that does not receive it only sees the connection close.
				_ = c.WriteControl(websocket.CloseMessage, websocket.FormatCloseMessage(websocket.CloseNormalClosure, ""), time.Now().Add(closeTimeout))
			}
			return
		case <-c.page.HasNews:
			for message := c.page.News(); message != nil && err == nil; message = c.page.News() {
				err = c.send(message)
			}
		case <-c.wantsCopy:
			err = sendField("wantsCopy", true)
		case answer := <-c.answers:
			err = sendField("answer", answer)
		case <-c.heartbeat:
			err = c.send(nil)
		case <-c.pings.C:
			err = c.ping()
		}
	}
}
