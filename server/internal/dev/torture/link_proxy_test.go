//go:build unix

package torture

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync"
	"testing"
	"time"
)

// linkProxy injects faults into each link between stores. Each store has its own HTTP proxy (CONNECT), through which it reaches the
// others at addresses that lead to them only through the proxy.
type linkProxy struct {
	t         testing.TB
	storeIDs  map[string]uint64 // by the address that the stores use
	outside   map[uint64]string // the addresses that the stores use
	listen    map[uint64]string // the stores' real addresses
	proxies   map[uint64]net.Listener
	mu        sync.Mutex
	links     map[link]*linkState
	closed    bool
	listeners sync.WaitGroup
	flows     sync.WaitGroup
}

// link is the connection that one store opens to another. Messages in the other direction have their own link.
type link struct{ from, to uint64 }

type linkFault struct {
	kind  linkFaultKind
	delay time.Duration
}

type linkFaultKind uint8

const (
	noFault linkFaultKind = iota
	// cut closes connections and refuses new ones.
	cut
	// stalled delays all data until the fault ends, without an error.
	stalled
	// blackholed loses all data without an error. Connections break when the fault ends.
	blackholed
)

func (k linkFaultKind) String() string {
	return [...]string{"open", "cut", "stalled", "blackholed"}[k]
}

type linkState struct {
	linkFault
	changed chan struct{} // closed when the fault changes
	conns   map[net.Conn]bool
}

const (
	bufferBytes = 16 << 10
	backlogMax  = 256 // buffers that wait on a slow link
)

// outsideHost is this machine. HTTPS_PROXY is ignored for loopback addresses and for "localhost", but not for this spelling.
const outsideHost = "Localhost"

// newLinkProxy starts the proxies. Stores use the outside addresses for each other, and listen on the inside ones. If its proxy fails, a
// store connects directly. So an outside address has the port of a proxy, which closes such a connection.
func newLinkProxy(t testing.TB, inside map[uint64]string) *linkProxy {
	t.Helper()
	x := &linkProxy{
		t: t, storeIDs: map[string]uint64{}, outside: map[uint64]string{}, listen: inside, proxies: map[uint64]net.Listener{}, links: map[link]*linkState{},
	}
	t.Cleanup(x.close)
	for id := range inside {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		must(t, err)
		x.proxies[id] = listener
		x.outside[id] = fmt.Sprintf("%s:%d", outsideHost, listener.Addr().(*net.TCPAddr).Port)
		x.storeIDs[x.outside[id]] = id
		for other := range inside {
			if other != id {
				x.links[link{id, other}] = &linkState{changed: make(chan struct{}), conns: map[net.Conn]bool{}}
			}
		}
	}
	// The goroutines read the maps, which do not change any more.
	for id, listener := range x.proxies {
		x.listeners.Go(func() { x.accept(id, listener) })
	}
	return x
}

// env returns the environment that makes a store use its proxy.
func (x *linkProxy) env(id uint64) []string {
	proxy := "http://" + x.proxies[id].Addr().String()
	return []string{"HTTPS_PROXY=" + proxy, "https_proxy=" + proxy, "NO_PROXY=", "no_proxy="}
}

// setFault replaces the fault of a link.
func (x *linkProxy) setFault(l link, to linkFault) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.setFaultLocked(l, to)
}

func (x *linkProxy) setFaultLocked(l link, to linkFault) {
	s := x.links[l]
	// A connection that has lost data is unusable.
	if to.kind == cut || s.kind == blackholed && to.kind != blackholed {
		for c := range s.conns {
			_ = c.Close()
		}
	}
	s.linkFault = to
	close(s.changed)
	s.changed = make(chan struct{})
}

// setFaultBetween sets the fault of the links between two stores, both ways.
func (x *linkProxy) setFaultBetween(a, b uint64, to linkFault) {
	x.setFault(link{a, b}, to)
	x.setFault(link{b, a}, to)
}

// setFaultAround sets the fault of all links of a store, both ways.
func (x *linkProxy) setFaultAround(id uint64, to linkFault) {
	for other := range x.listen {
		if other != id {
			x.setFaultBetween(id, other, to)
		}
	}
}

// heal ends all faults.
func (x *linkProxy) heal() {
	x.mu.Lock()
	defer x.mu.Unlock()
	for l := range x.links {
		x.setFaultLocked(l, linkFault{kind: noFault})
	}
}

func (x *linkProxy) fault(l link) (now linkFault, changed <-chan struct{}) {
	x.mu.Lock()
	defer x.mu.Unlock()
	s := x.links[l]
	return s.linkFault, s.changed
}

func (x *linkProxy) accept(from uint64, listener net.Listener) {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		x.flows.Go(func() {
			defer conn.Close()
			if err := x.serve(from, conn); err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, net.ErrClosed) {
				x.t.Logf("the proxy of S%d: %v", from, err)
			}
		})
	}
}

// serve proxies one connection of a store.
func (x *linkProxy) serve(from uint64, conn net.Conn) error {
	// Faults apply once the request has named the link.
	if err := conn.SetReadDeadline(time.Now().Add(time.Minute)); err != nil {
		return err
	}
	request, err := http.ReadRequest(bufio.NewReader(conn)) // the client sends nothing more before the response
	if err != nil || request.Method == "PRI" {              // a direct connection with HTTP/2
		return err
	}
	if err := conn.SetReadDeadline(time.Time{}); err != nil {
		return err
	}
	to := x.storeIDs[request.Host]
	if request.Method != http.MethodConnect || to == 0 || to == from {
		return fmt.Errorf("%s %s was not expected", request.Method, request.Host)
	}
	l := link{from, to}
	if !x.addConn(l, conn) {
		return nil
	}
	defer x.removeConn(l, conn)
	server, err := net.Dial("tcp", x.listen[to])
	if err != nil {
		_, _ = io.WriteString(conn, "HTTP/1.1 502 Bad Gateway\r\n\r\n") // the store may have closed the connection
		return nil
	}
	defer server.Close()
	if !x.addConn(l, server) {
		return nil
	}
	defer x.removeConn(l, server)
	if _, err := io.WriteString(conn, "HTTP/1.1 200 OK\r\n\r\n"); err != nil {
		return nil // the store has closed the connection
	}
	var both sync.WaitGroup
	for _, way := range [][2]net.Conn{{conn, server}, {server, conn}} {
		both.Go(func() {
			x.copyOneWay(l, way[0], way[1])
			_, _ = conn.Close(), server.Close() // ends the other direction too
		})
	}
	both.Wait()
	return nil
}

// addConn registers a connection. It returns false if the link is cut.
func (x *linkProxy) addConn(l link, conn net.Conn) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.closed || x.links[l].kind == cut {
		return false
	}
	x.links[l].conns[conn] = true
	return true
}

func (x *linkProxy) removeConn(l link, conn net.Conn) {
	x.mu.Lock()
	defer x.mu.Unlock()
	delete(x.links[l].conns, conn)
}

// chunk is data with the time at which it was read.
type chunk struct {
	bytes []byte
	at    time.Time
}

// copyOneWay copies one direction of a connection until it breaks.
func (x *linkProxy) copyOneWay(l link, from, to net.Conn) {
	chunks := make(chan chunk, backlogMax)
	go func() {
		defer close(chunks)
		for {
			buffer := make([]byte, bufferBytes)
			n, err := from.Read(buffer)
			if n > 0 {
				chunks <- chunk{buffer[:n], time.Now()}
			}
			if err != nil {
				return
			}
		}
	}()
	broken := false
	for p := range chunks { // until the channel is closed, so that the reader can end
		broken = broken || !x.forward(l, p, to)
		if broken {
			_ = from.Close()
		}
	}
}

// forward writes a chunk as the link's fault allows. It returns false if the connection is broken.
func (x *linkProxy) forward(l link, p chunk, to net.Conn) bool {
	for {
		now, changed := x.fault(l)
		switch now.kind {
		case stalled:
			<-changed
			continue
		case blackholed:
			return true
		case cut:
			return false
		}
		if wait := time.Until(p.at.Add(now.delay)); wait > 0 {
			select {
			case <-changed:
			case <-time.After(wait):
			}
			continue
		}
		_, err := to.Write(p.bytes)
		return err == nil
	}
}

func (x *linkProxy) close() {
	for _, listener := range x.proxies {
		_ = listener.Close()
	}
	x.listeners.Wait()
	x.mu.Lock()
	x.closed = true
	for l, s := range x.links {
		for c := range s.conns {
			_ = c.Close()
		}
		x.setFaultLocked(l, linkFault{kind: cut})
	}
	x.mu.Unlock()
	x.flows.Wait()
}
