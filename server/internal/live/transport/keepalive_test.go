package transport

import (
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/test/bufconn"
)

// memoryNetwork has connections that work in synctest.Test.
type memoryNetwork struct {
	mu        sync.Mutex
	listeners map[string]*bufconn.Listener
}

func newMemoryNetwork() *memoryNetwork {
	return &memoryNetwork{listeners: map[string]*bufconn.Listener{}}
}

func (n *memoryNetwork) listen() (listener net.Listener, address string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	address = fmt.Sprint("127.0.0.1:", len(n.listeners)+1)
	n.listeners[address] = bufconn.Listen(64 << 10)
	return n.listeners[address], address
}

func (n *memoryNetwork) dial(ctx context.Context, address string) (net.Conn, error) {
	n.mu.Lock()
	listener := n.listeners[address]
	n.mu.Unlock()
	return listener.DialContext(ctx)
}

// proxy forwards connections to a target, and can delay, drop or cut them.
type proxy struct {
	network  *memoryNetwork
	target   string
	listener net.Listener
	work     sync.WaitGroup

	mu    sync.Mutex
	conns map[net.Conn]bool
	delay time.Duration
	// blackHole: data is read and discarded.
	blackHole, closed bool
}

// connectThroughProxy starts two stores in memory, and waits until S1 is connected to S2.
func connectThroughProxy(t *testing.T, limits Limits) (one, two *testStore, p *proxy) {
	t.Helper()
	network := newMemoryNetwork()
	two = newTestStore(t, 2, setup{memory: network, ignoresAddresses: true})
	listener, address := network.listen()
	p = &proxy{network: network, target: two.address, listener: listener, conns: map[net.Conn]bool{}}
	p.work.Go(p.accept)
	t.Cleanup(p.close)
	one = newTestStore(t, 1, setup{memory: network, known: map[uint64]string{2: address}, limits: limits})
	one.awaitConnected(2)
	return one, two, p
}

func (p *proxy) accept() {
	for {
		near, err := p.listener.Accept()
		if err != nil {
			return
		}
		far, err := p.network.dial(context.Background(), p.target)
		if err != nil {
			_ = near.Close()
			continue
		}
		if !p.keep(near, far) {
			return
		}
		p.work.Go(func() { p.carry(near, far) })
		p.work.Go(func() { p.carry(far, near) })
	}
}

func (p *proxy) keep(conns ...net.Conn) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range conns {
		p.conns[c] = true
		if p.closed {
			_ = c.Close()
		}
	}
	return !p.closed
}

func (p *proxy) carry(from, to net.Conn) {
	defer from.Close()
	defer to.Close()
	buffer := make([]byte, 64<<10)
	swallowed := false
	for {
		n, err := from.Read(buffer)
		p.mu.Lock()
		delay, hole := p.delay, p.blackHole
		p.mu.Unlock()
		swallowed = swallowed || hole
		if err != nil && err != io.EOF || n == 0 {
			return
		}
		if swallowed {
			continue // after a gap the connection stays useless, and neither end is notified
		}
		time.Sleep(delay)
		if _, err := to.Write(buffer[:n]); err != nil {
			return
		}
	}
}

// setBlackHole makes the proxy discard all data, or forward that of new connections again.
func (p *proxy) setBlackHole(on bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.blackHole = on
}

func (p *proxy) slow(delay time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.delay = delay
}

// cut closes all current connections.
func (p *proxy) cut() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for c := range p.conns {
		_ = c.Close()
	}
	clear(p.conns)
}

func (p *proxy) close() {
	_ = p.listener.Close()
	p.mu.Lock()
	p.closed = true
	p.mu.Unlock()
	p.cut()
	p.work.Wait()
}

// fastPings returns limits with which a silent connection is soon noticed.
func fastPings() Limits {
	l := fastRetries()
	l.PingInterval, l.PingTimeout, l.ConnectTimeout = 50*time.Millisecond, 300*time.Millisecond, 300*time.Millisecond
	return l
}

func TestASilentConnectionIsClosedAndReopened(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		one, two, p := connectThroughProxy(t, fastPings())
		must(t, one.transport.Send(2, message(1, 2, 1, 0)))
		eventually(t, "the message has arrived", func() bool { return two.inbox.has(1, 1) })

		p.setBlackHole(true)
		started := time.Now()
		// A connection that is busy sending notices it as well as an idle one.
		eventually(t, "it is noticed", func() bool {
			_ = one.transport.Send(2, message(1, 2, 2, 0))
			return one.log.count("S2 has been silent for") > 0
		})
		if took := time.Since(started); took < 300*time.Millisecond || took > 400*time.Millisecond {
			t.Errorf("given up after %v", took)
		}
		if lost := <-one.unreachable; lost != 2 {
			t.Errorf("S%d is unreachable", lost)
		}
		eventually(t, "a new connection times out too", func() bool {
			return strings.HasPrefix(one.status(2).LastError, "S2 did not respond within 300ms")
		})
		p.setBlackHole(false)
		one.awaitConnected(2)
		must(t, one.transport.Send(2, message(1, 2, 3, 0)))
		eventually(t, "messages arrive again", func() bool { return two.inbox.has(1, 3) })
	})
}

func TestAnIdleConnectionIsPingedAndStaysOpen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		one, two, _ := connectThroughProxy(t, fastPings())
		// Each ping opens a stream. It counts as neither refused nor as a message.
		eventually(t, "it has been pinged several times", func() bool { return two.learned.Load() > 20 })
		if state := one.status(2); !state.Connected || state.Connects != 1 || two.inbox.len() != 0 {
			t.Errorf("the status is %+v, %d messages came", state, two.inbox.len())
		}
	})
}

func TestASlowConnectionStaysOpen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		one, two, p := connectThroughProxy(t, fastPings())
		p.slow(100 * time.Millisecond) // more than PingInterval
		for id := range uint64(50) {
			must(t, one.transport.Send(2, message(1, 2, id+1, 1<<10)))
		}
		eventually(t, "all messages have arrived", func() bool { return two.inbox.len() == 50 })
		eventually(t, "it has been pinged several times", func() bool { return two.learned.Load() > 5 })
		if state := one.status(2); state.Connects != 1 {
			t.Errorf("the status is %+v", state)
		}
	})
}

func TestABrokenConnectionIsReopened(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		one, two, p := connectThroughProxy(t, fastRetries())
		for id := range uint64(5) {
			must(t, one.transport.Send(2, message(1, 2, id+1, 0)))
			eventually(t, "the message has arrived", func() bool { return two.inbox.has(1, id+1) })
			p.cut()
			if lost := <-one.unreachable; lost != 2 {
				t.Errorf("S%d is unreachable", lost)
			}
			eventually(t, "a new connection is made", func() bool { return one.status(2).Connects >= id+2 })
		}
		if one.log.count("the connection broke: ") == 0 {
			t.Errorf("it was logged: %q", one.log.lines)
		}
	})
}

func TestAStoreIsHeardOnlyWhileItPings(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		one, two, p := connectThroughProxy(t, Limits{})
		eventually(t, "it has been pinged several times", func() bool { return two.learned.Load() > 5 })
		if heard := two.server.Heard(); len(heard) != 1 || heard[0] != 1 {
			t.Errorf("S2 hears %v", heard)
		}
		p.setBlackHole(true)
		eventually(t, "it is no longer heard", func() bool { return len(two.server.Heard()) == 0 })
		if !one.status(2).Connected {
			t.Error("that took until the connection timed out")
		}
	})
}
