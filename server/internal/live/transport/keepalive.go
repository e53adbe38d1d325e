package transport

import (
	"context"
	"fmt"
	"net"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"raftplay/internal/wait"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// probe pings the other store whenever nothing has been received for PingInterval: replies to raft messages come on the
// other store's own connection, so this one is normally silent. A ping is a stream that consists of a header only. gRPC's
// built-in keepalive would do, but allows clients only one ping in ten seconds, which is several election timeouts.
func (c *connection) probe(ctx context.Context) error {
	limits := &c.t.cfg.Limits
	for {
		for silence := c.activity.silence(); silence < limits.PingInterval; silence = c.activity.silence() {
			if !wait.Sleep(ctx, limits.PingInterval-silence) {
				return ctx.Err()
			}
		}
		pinged := time.Now()
		err := c.ping(ctx, limits.PingTimeout)
		switch {
		case err == nil:
		case ctx.Err() != nil:
			return ctx.Err()
		case status.Code(err) != codes.DeadlineExceeded:
			return err
		case c.activity.silence() >= time.Since(pinged):
			return fmt.Errorf("S%d has been silent for %v", c.storeID, c.activity.silence().Round(time.Millisecond))
		}
		// The store has replied, or something else has arrived since the ping: the link is slow, not dead.
		if !wait.Sleep(ctx, limits.PingInterval) {
			return ctx.Err()
		}
	}
}

func (c *connection) ping(ctx context.Context, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	stream, err := c.client.Send(ctx)
	if err != nil {
		return err
	}
	// If Send fails, CloseAndRecv returns the reason.
	_ = stream.Send(&rpcpb.SendRequest{Header: c.header})
	_, err = stream.CloseAndRecv()
	return err
}

// readActivity records when a connection last received anything. Bytes of any kind count: on a slow link that is busy with a
// snapshot, flow control may be all that comes back for seconds.
type readActivity struct {
	started  time.Time
	lastRead atomic.Int64 // nanoseconds since started
}

func newReadActivity() *readActivity { return &readActivity{started: time.Now()} }

// silence returns for how long nothing has been received.
func (a *readActivity) silence() time.Duration {
	return time.Since(a.started) - time.Duration(a.lastRead.Load())
}

// activityConn records in activity when something is received.
type activityConn struct {
	net.Conn
	activity *readActivity
}

func (c *activityConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if n > 0 {
		c.activity.lastRead.Store(int64(time.Since(c.activity.started)))
	}
	return n, err
}
