package web

import (
	"bytes"
	"compress/flate"
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/gorilla/websocket"
	"golang.org/x/time/rate"
	"google.golang.org/protobuf/proto"

	"raftplay/core/pb/sessionpb/v1"
	"raftplay/server/internal/live/connlimit"
)

// viewer is the websocket of one viewer. It has two goroutines: run answers requests, sends pings and closes the connection;
// read receives messages. Both end the connection by calling end. The first reason counts.
type viewer struct {
	h          *Handler
	conn       *websocket.Conn
	remote     string
	addressKey string // of remote, for the limits
	counted    bool   // guarded by viewers.mu
	began      time.Time

	ctx    context.Context
	cancel context.CancelCauseFunc
	// queue holds encoded messages, because a message can take many times its size when it is decoded.
	queue chan []byte

	// These are only used by run.
	token    string
	role     sessionpb.ViewerRole
	session  Session
	commands *rate.Limiter
	frames   uint64

	// closing says that the read deadline is final.
	mu      sync.Mutex
	closing bool
}

// socketBufferBytes bounds the kernel's buffer for a viewer that does not read.
const socketBufferBytes = 256 << 10

func newViewer(h *Handler, conn *websocket.Conn, remote, key string) *viewer {
	v := &viewer{
		h: h, conn: conn, remote: remote, addressKey: key, began: time.Now(), queue: make(chan []byte, h.limits.RequestsWaitingMax),
		commands: newLimiter(h.limits.CommandsPerSecond, h.limits.CommandsBurst),
	}
	v.ctx, v.cancel = context.WithCancelCause(context.Background())
	connlimit.LimitWriteBuffer(conn.NetConn(), socketBufferBytes)
	return v
}

// disconnected is the reason if the viewer itself has left, so that no close code can be sent.
type disconnected string

func (g disconnected) Error() string { return string(g) }

const errConnectionLost = disconnected("the connection was lost")

// end makes run close the connection. The reason is a *CloseReason, which is sent to the viewer, or disconnected. A frame
// that is being written has CloseTimeout left. end is safe for concurrent use. Only the first reason counts.
func (v *viewer) end(reason error) { v.cancel(reason) }

// interruptWrites closes the connection if run is still writing CloseTimeout after the end. A deadline would not do: gorilla sets its own
// again for each fragment of a message.
func (v *viewer) interruptWrites(finished <-chan struct{}) {
	select {
	case <-time.After(v.h.limits.CloseTimeout):
		_ = v.conn.Close()
	case <-finished:
	}
}

// run serves the viewer until the connection ends.
func (v *viewer) run() {
	readDone := make(chan struct{})
	defer v.finish(readDone)
	finished := make(chan struct{})
	defer close(finished)
	context.AfterFunc(v.ctx, func() { v.interruptWrites(finished) })
	go func() {
		defer close(readDone)
		v.read()
	}()
	ping := time.NewTicker(v.h.limits.PingInterval)
	defer ping.Stop()
	for v.ctx.Err() == nil {
		select {
		case <-v.ctx.Done():
		case raw := <-v.queue:
			v.handleMessage(raw)
		case <-v.ended():
			v.sendFrame(v.session.Handle(v.ctx, &sessionpb.Request{}))
		case <-ping.C:
			if v.session != nil && roleOfToken(v.h.options.Tokens, v.token) != v.role {
				v.end(reasonWrongToken) // It was valid before.
				continue
			}
			if err := v.conn.WriteControl(websocket.PingMessage, nil, time.Now().Add(v.h.limits.WriteTimeout)); err != nil {
				v.end(v.writeFailed(err))
			}
		}
	}
}

// handleMessage handles one request.
func (v *viewer) handleMessage(raw []byte) {
	r := &sessionpb.Request{}
	if proto.Unmarshal(raw, r) != nil {
		v.end(reasonMalformed) // The parser's error would not help the viewer.
	} else if reason := v.admit(r); reason != nil {
		v.end(reason)
	} else {
		v.sendFrame(v.session.Handle(v.ctx, r))
	}
}

// sendFrame sends a frame of the session, which may be its last.
func (v *viewer) sendFrame(f Frame) {
	if v.ctx.Err() != nil && f.Closed() == "" {
		return
	}
	if err := v.writeFrame(f); err != nil {
		v.end(err)
	} else if f.Closed() != "" {
		v.end(alreadyReported{newCloseReason(CloseTryLater, "%s", f.Closed())})
	}
}

// ended returns a channel that is closed when the session is over, or nil before it has begun.
func (v *viewer) ended() <-chan struct{} {
	if v.session == nil {
		return nil
	}
	return v.session.Ended()
}

// admit checks a request, and starts the session with the first one.
func (v *viewer) admit(r *sessionpb.Request) *CloseReason {
	if !v.commands.AllowN(time.Now(), len(r.GetCommands())) {
		return newCloseReason(ClosePolicy, "too many commands: at most %d a second are accepted", v.h.limits.CommandsPerSecond)
	}
	switch {
	case v.session != nil && r.GetAttach() != nil:
		return reasonAttachTwice
	case v.session != nil:
		return nil
	case r.GetAttach() == nil:
		return reasonNoAttach
	}
	return v.attach(r.GetAttach())
}

func (v *viewer) attach(a *sessionpb.Attach) *CloseReason {
	token := a.GetToken()
	a.Token = ""
	role, reason := v.h.authorise(token, v.addressKey)
	if reason != nil {
		return reason
	}
	if a.GetProtocolVersion() != v.h.options.ProtocolVersion {
		return newCloseReason(ClosePolicy, "this server uses version %d of the session protocol, the page version %d: reload the page", v.h.options.ProtocolVersion, a.GetProtocolVersion())
	}
	session, err := v.h.options.Sessions.Open(role, a)
	if err != nil {
		if reason, ok := errors.AsType[*CloseReason](err); ok {
			return reason
		}
		return newCloseReason(CloseInternal, "%v", err)
	}
	v.token, v.role, v.session = token, role, session
	v.h.log.Info("viewer attached", "address", v.remote, "role", roleName(role))
	return nil
}

func roleName(role sessionpb.ViewerRole) string {
	if role == sessionpb.ViewerRole_VIEWER_ROLE_OPERATOR {
		return "operator"
	}
	return "viewer"
}

// frameBuffers is shared, so that viewers need no buffer while nothing is written. Large buffers are not reused.
var frameBuffers = sync.Pool{New: func() any { return new([]byte) }}

const frameBufferBytesMax = 1 << 20

// writeFrame returns the reason to end if the frame could not be written.
func (v *viewer) writeFrame(f Frame) error {
	buffer := frameBuffers.Get().(*[]byte)
	defer func() {
		if cap(*buffer) <= frameBufferBytesMax {
			frameBuffers.Put(buffer)
		}
	}()
	own, shared := f.Append((*buffer)[:0])
	*buffer = own
	if n := len(own) + len(shared); n > v.h.limits.FrameBytesMax {
		return newCloseReason(CloseInternal, "a frame of %d bytes exceeds the limit of %d", n, v.h.limits.FrameBytesMax)
	}
	_ = v.conn.SetWriteDeadline(time.Now().Add(v.h.limits.WriteTimeout)) // It always returns nil.
	if err := v.writeMessage(own, shared); err != nil {
		return v.writeFailed(err)
	}
	v.frames++
	return nil
}

// writeMessage writes one message. The shared part is not copied, because many viewers may be sent it at the same time.
func (v *viewer) writeMessage(own, shared []byte) error {
	if len(shared) == 0 {
		return v.conn.WriteMessage(websocket.BinaryMessage, own)
	}
	w, err := v.conn.NextWriter(websocket.BinaryMessage)
	if err != nil {
		return err
	}
	if _, err := w.Write(own); err != nil {
		return err
	}
	if _, err := w.Write(shared); err != nil {
		return err
	}
	return w.Close()
}

func (v *viewer) writeFailed(err error) error {
	if timeout, ok := errors.AsType[net.Error](err); ok && timeout.Timeout() {
		return reasonTimeout("too slow: a frame was not received within %s", v.h.limits.WriteTimeout)
	}
	return errConnectionLost
}

// alreadyReported is a reason that the last frame of the session has already told the viewer.
type alreadyReported struct{ *CloseReason }

// finish tells the viewer the reason, closes the connection and waits for read to return.
func (v *viewer) finish(readDone <-chan struct{}) {
	defer v.conn.Close()
	reason := context.Cause(v.ctx)
	if reason == nil { // after a panic in run
		reason = newCloseReason(CloseInternal, "the server failed")
		v.end(reason)
	}
	v.logEnd(reason)
	if v.session != nil {
		v.session.Close()
	}
	deadline := time.Now().Add(v.h.limits.CloseTimeout)
	switch r := reason.(type) {
	case alreadyReported:
		v.writeClose(r.CloseReason, deadline)
	case *CloseReason:
		if encoded, err := proto.Marshal(&sessionpb.Frame{Closed: r.Message}); err == nil {
			_ = v.conn.SetWriteDeadline(deadline)
			_ = v.conn.WriteMessage(websocket.BinaryMessage, encoded) // A viewer that does not receive it only sees the connection close.
		}
		v.writeClose(r, deadline)
	default:
		_ = v.conn.Close()
	}
	v.mu.Lock()
	v.closing = true
	_ = v.conn.SetReadDeadline(time.Now().Add(v.h.limits.CloseTimeout))
	v.mu.Unlock()
	<-readDone // read returns when the viewer has closed its side, or at the deadline.
}

// closeReasonBytesMax is how many bytes of text fit into a close frame (RFC 6455, 5.5).
const closeReasonBytesMax = 123

func (v *viewer) writeClose(r *CloseReason, deadline time.Time) {
	sentence := r.Message
	for i := range sentence {
		if i > closeReasonBytesMax-4 { // A rune has at most four bytes.
			sentence = sentence[:i]
			break
		}
	}
	_ = v.conn.WriteControl(websocket.CloseMessage, websocket.FormatCloseMessage(r.Code, sentence), deadline)
}

func (v *viewer) logEnd(reason error) {
	if v.session == nil {
		v.h.log.Warn("viewer refused", "address", v.remote, "reason", reason.Error())
		return
	}
	v.h.log.Info("viewer left", "address", v.remote, "role", roleName(v.role), "reason", reason.Error(), "frames", v.frames,
		"after", time.Since(v.began).Round(time.Millisecond))
}

// reader is the state of read, from which it derives deadlines and the reasons for missing them.
type reader struct {
	*viewer
	requests *rate.Limiter
	// first is set until the first message is complete, inMessage while a later one is being received, and draining after the
	// end.
	first, inMessage, draining bool
	lastPong                   time.Time
}

// read puts the messages of the viewer into the queue until the connection ends.
func (v *viewer) read() {
	r := &reader{viewer: v, first: true, requests: newLimiter(v.h.limits.RequestsPerSecond, v.h.limits.RequestsBurst)}
	v.conn.SetPongHandler(r.pong)
	v.conn.SetPingHandler(r.ping)
	r.setDeadline(v.h.limits.FirstTimeout)
	defer r.drain()
	for v.ctx.Err() == nil {
		raw, err := r.next()
		if err == nil {
			err = r.takeToken()
		}
		if err != nil {
			v.end(err)
			return
		}
		select {
		case v.queue <- raw:
		default:
			v.end(newCloseReason(ClosePolicy, "too many commands: more than %d requests are waiting", v.h.limits.RequestsWaitingMax))
			return
		}
	}
}

// drainBytesMax bounds what is read from a viewer after the end. Unread data would make TCP reset the connection on close,
// and the viewer might not receive the reason.
const drainBytesMax = 1 << 20

// drain discards messages until the viewer closes the connection or finish's deadline expires.
func (r *reader) drain() {
	r.draining = true
	for left := int64(drainBytesMax); left > 0; {
		_, message, err := r.conn.NextReader()
		if err != nil {
			if _, goodbye := errors.AsType[*websocket.CloseError](err); !goodbye {
				_, _ = io.CopyN(io.Discard, r.conn.NetConn(), left)
			}
			return
		}
		n, _ := io.CopyN(io.Discard, message, left)
		left -= max(n, 1)
	}
}

// setDeadline sets the deadline for the next read, unless finish has set the final one.
func (r *reader) setDeadline(after time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.closing {
		_ = r.conn.SetReadDeadline(time.Now().Add(after)) // If the connection is closed, the next read reports it.
	}
}

// next returns one complete message, or the reason to end.
func (r *reader) next() ([]byte, error) {
	kind, message, err := r.conn.NextReader()
	if err != nil {
		return nil, r.readFailed(err)
	}
	if kind != websocket.BinaryMessage {
		return nil, reasonTextMessage
	}
	if !r.first { // FirstTimeout covers all of the first message.
		r.inMessage = true
		r.setDeadline(r.h.limits.MessageTimeout)
	}
	// With conn.SetReadLimit, the websocket package would close the connection before the reason could be sent in a frame.
	most := r.h.limits.RequestBytesMax
	var raw bytes.Buffer
	n, err := raw.ReadFrom(io.LimitReader(message, int64(most)+1))
	if n > int64(most) {
		return nil, reasonMessageTooLarge(most)
	}
	if err != nil {
		return nil, r.readFailed(err)
	}
	if r.first {
		r.lastPong = time.Now() // The time for pongs begins here.
	}
	r.first, r.inMessage = false, false
	r.setDeadline(time.Until(r.lastPong.Add(r.h.limits.PongTimeout)))
	return raw.Bytes(), nil
}

func (r *reader) pong(string) error {
	r.lastPong = time.Now()
	if !r.first && !r.inMessage {
		r.setDeadline(r.h.limits.PongTimeout)
	}
	return r.takeToken()
}

// ping responds to a ping. Pings count as requests, so that they are limited too.
func (r *reader) ping(payload string) error {
	if err := r.takeToken(); err != nil {
		return err
	}
	err := r.conn.WriteControl(websocket.PongMessage, []byte(payload), time.Now().Add(r.h.limits.CloseTimeout))
	if errors.Is(err, websocket.ErrCloseSent) {
		return nil
	}
	return err
}

// takeToken returns the reason to end if the viewer sends too many messages.
func (r *reader) takeToken() error {
	if !r.draining && !r.requests.Allow() {
		return newCloseReason(ClosePolicy, "too many commands: at most %d requests a second are accepted", r.h.limits.RequestsPerSecond)
	}
	return nil
}

// readFailed returns the reason to end for an error of the connection.
func (r *reader) readFailed(err error) error {
	if reason, ok := errors.AsType[*CloseReason](err); ok { // returned by pong or ping
		return reason
	}
	if closed, ok := errors.AsType[*websocket.CloseError](err); ok {
		if closed.Code == websocket.CloseAbnormalClosure {
			return errConnectionLost
		}
		return disconnected("the viewer left")
	}
	if failed, ok := errors.AsType[net.Error](err); ok {
		switch {
		case !failed.Timeout():
			return errConnectionLost
		case r.first:
			return reasonTimeout("too slow: the first request did not arrive within %s", r.h.limits.FirstTimeout)
		case r.inMessage:
			return reasonTimeout("too slow: a message was not complete within %s", r.h.limits.MessageTimeout)
		}
		return reasonTimeout("too slow: no response to pings for %s", r.h.limits.PongTimeout)
	}
	if errors.Is(err, websocket.ErrReadLimit) { // a length that overflows
		return reasonMessageTooLarge(r.h.limits.RequestBytesMax)
	}
	if words, ok := strings.CutPrefix(err.Error(), "websocket: "); ok {
		return reasonProtocolError(errors.New(words))
	}
	if _, ok := errors.AsType[flate.CorruptInputError](err); ok {
		return reasonProtocolError(err)
	}
	return errConnectionLost
}
