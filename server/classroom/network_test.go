package classroom

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gorilla/websocket"
	"google.golang.org/grpc/test/bufconn"

	"raftplay/server/classroom/internal/clusters"
)

// memoryServer is a server without sockets. Its tests run on the clock of synctest, with the product's own timeouts.
type memoryServer struct {
	*bufconn.Listener
	rooms *Rooms
	url   string
	// stallEnds is the time, in Unix nanoseconds, until which the server gets nothing written.
	stallEnds atomic.Int64
}

// memoryServers has each memoryServer by its address.
var memoryServers sync.Map

func serveInMemory(t testing.TB, limits Limits) *memoryServer {
	address := clusters.NewDeviceID() + ".invalid:80"
	s := &memoryServer{Listener: bufconn.Listen(8 << 10), url: "ws://" + address}
	s.rooms = serveOn(t, s, limits)
	memoryServers.Store(address, s)
	return s
}

func (s *memoryServer) Accept() (net.Conn, error) {
	conn, err := s.Listener.Accept()
	return stallingConn{conn, s}, err
}

type stallingConn struct {
	net.Conn
	of *memoryServer
}

func (c stallingConn) Write(p []byte) (int, error) {
	time.Sleep(time.Until(time.Unix(0, c.of.stallEnds.Load())))
	return c.Conn.Write(p)
}

// dialer reaches servers in memory, too.
var dialer = websocket.Dialer{NetDialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
	if s, is := memoryServers.Load(address); is {
		return s.(*memoryServer).DialContext(ctx)
	}
	return new(net.Dialer).DialContext(ctx, network, address)
}}

// answerPings replaces the default handler, which gives a connection up if a pong cannot be sent within a second.
func answerPings(conn *websocket.Conn) {
	conn.SetPingHandler(func(data string) error { return conn.WriteControl(websocket.PongMessage, []byte(data), time.Time{}) })
}
