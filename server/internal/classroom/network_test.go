package classroom

import (
	"context"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gorilla/websocket"
	"google.golang.org/grpc/test/bufconn"

	"raftplay/server/internal/classroom/clusters"
	"raftplay/server/internal/classroom/room"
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

// wrappingListener hides the type of its TCP connections, as connlimit does, and reports the sizes of their write buffers.
type wrappingListener struct {
	net.Listener
	bufferBytes chan int
}

type wrappedConn struct {
	net.Conn
	bufferBytes chan int
}

func (l wrappingListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	return wrappedConn{conn, l.bufferBytes}, err
}

func (c wrappedConn) SetWriteBuffer(bytes int) error {
	c.bufferBytes <- bytes
	return c.Conn.(*net.TCPConn).SetWriteBuffer(bytes)
}

func TestTheBufferOfAPageIsLimitedBehindAnotherListener(t *testing.T) {
	tcp, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	listener := wrappingListener{tcp, make(chan int, 1)}
	serveOn(t, listener, DefaultLimits)
	openRoom(t, "ws://"+tcp.Addr().String())
	if len(listener.bufferBytes) == 0 || <-listener.bufferBytes != socketBufferBytes {
		t.Errorf("the buffer is not limited to %d bytes", socketBufferBytes)
	}
}

func TestCloseDoesNotWaitForAPageThatStopsReadingBetweenTwoMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := serveInMemory(t, DefaultLimits)
		teacher, code := openRoom(t, s.url)
		student := join(t, s.url, code)
		// Neither run fits into the connection's buffer, so the second waits behind the first.
		first, second := strings.Repeat("a", room.MessageBytesMax/2), strings.Repeat("b", room.MessageBytesMax/2)
		for _, run := range []string{first, second} {
			teacher.send(`{"shown":{"run":%q}}`, run)
			synctest.Wait()
		}
		began := time.Now()
		var closing sync.WaitGroup
		closing.Go(s.rooms.Close)
		synctest.Wait()
		student.await("shown.run", first)
		closing.Wait()
		if took := time.Since(began); took > closeTimeout {
			t.Errorf("it took %v", took)
		}
	})
}
