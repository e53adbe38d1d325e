package connlimit

import (
	"bytes"
	"errors"
	"log/slog"
	"net"
	"os"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func TestStoresAndPortsShareTheFilesOfAProcess(t *testing.T) {
	for _, c := range []struct {
		limit, stores int
		want          Shares
	}{
		{220, 1, Shares{diskFilesMin, 16}},
		{256, 1, Shares{diskFilesMin, 32}},
		{1024, 1, Shares{432, 216}},
		{1 << 20, 1, Shares{diskFilesMax, connectionsMax}},
		{549, 3, Shares{diskFilesMin, 16}},
		{1024, 3, Shares{144, 108}},
		{1 << 20, 9, Shares{diskFilesMax, connectionsMax}},
		{256, 0, Shares{0, 192}},
	} {
		got, err := shareFiles(c.limit, c.stores)
		if err != nil || got != c.want {
			t.Errorf("%d files, %d stores: %+v, %v, want %+v", c.limit, c.stores, got, err, c.want)
		}
		if used := c.stores*got.DiskFiles + (c.stores+1)*got.ConnectionsMax; used > c.limit-runtimeFiles {
			t.Errorf("%d files, %d stores: %d are used", c.limit, c.stores, used)
		}
	}
	for stores := range 10 { // the smallest limit that the error names is enough
		_, err := shareFiles(10, stores)
		if err == nil {
			t.Fatalf("%d stores can run with 10 files", stores)
		}
		needed := 0
		if _, after, ok := strings.Cut(err.Error(), "needs at least "); ok {
			for _, digit := range after[:strings.Index(after, ":")] {
				needed = 10*needed + int(digit-'0')
			}
		}
		if _, err := shareFiles(needed, stores); err != nil {
			t.Errorf("%d stores: %v", stores, err)
		}
		if _, err := shareFiles(needed-1, stores); err == nil {
			t.Errorf("%d stores do not need %d files", stores, needed)
		}
	}
}

// port is a limited listener, and the server's ends of its connections.
type port struct {
	*Listener
	t        *testing.T
	accepted chan net.Conn
}

func listen(t *testing.T, o Options) *port {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	p := &port{Limit(l, o), t, make(chan net.Conn, 100)}
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			c, err := p.Accept()
			if err != nil {
				return
			}
			p.accepted <- c
		}
	}()
	t.Cleanup(func() {
		_ = p.Close()
		<-done
		for len(p.accepted) > 0 {
			_ = (<-p.accepted).Close()
		}
	})
	return p
}

// dial connects and identifies the connection. It returns both ends.
func (p *port) dial(as Peer) (client, server net.Conn) {
	p.t.Helper()
	client, err := net.Dial("tcp", p.Addr().String())
	if err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(func() { _ = client.Close() })
	server = <-p.accepted
	p.t.Cleanup(func() { _ = server.Close() })
	p.Identify(client.LocalAddr().String(), as)
	return client, server
}

func mustBeClosed(t *testing.T, what string, c net.Conn) {
	t.Helper()
	_ = c.SetReadDeadline(time.Now().Add(time.Minute))
	if _, err := c.Read(make([]byte, 1)); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("%s is open: %v", what, err)
	}
}

// mustWork sends a byte from the client to the server.
func mustWork(t *testing.T, what string, client, server net.Conn) {
	t.Helper()
	_ = server.SetReadDeadline(time.Now().Add(time.Minute))
	_, err := client.Write([]byte{1})
	if err == nil {
		_, err = server.Read(make([]byte, 1))
	}
	if err != nil {
		t.Errorf("%s does not work: %v", what, err)
	}
}

func TestASilentConnectionIsClosed(t *testing.T) {
	client, _ := listen(t, Options{ConnectionsMax: 1, SilenceMax: 10 * time.Millisecond}).dial(Member)
	mustBeClosed(t, "the silent member", client)
}

func TestSilenceCountsFromTheLastByteAndAClientGetsLonger(t *testing.T) {
	options := Options{SilenceMax: 8 * time.Second, ClientSilenceMax: 40 * time.Second}
	for peer, allowed := range map[Peer]time.Duration{Stranger: options.SilenceMax, Member: options.SilenceMax, Client: options.ClientSilenceMax} {
		client, server := listen(t, Options{ConnectionsMax: 1}).dial(Member)
		synctest.Test(t, func(t *testing.T) {
			c := &conn{TCPConn: server.(*conn).TCPConn, listener: Limit(nil, options), peer: peer, closed: make(chan struct{})}
			go c.closeWhenSilent()
			for range 5 {
				time.Sleep(allowed - 500*time.Millisecond)
				mustWork(t, "a connection that is seldom used", client, c)
			}
			lastByte := time.Now()
			<-c.closed
			if silence := time.Since(lastByte); silence < allowed || silence > allowed+time.Second {
				t.Errorf("peer %d is closed after %v of silence, want %v or up to a second more", peer, silence, allowed)
			}
		})
	}
}

func TestANewConnectionReplacesAStranger(t *testing.T) {
	p := listen(t, Options{ConnectionsMax: 3})
	member, memberServer := p.dial(Member)
	client, clientServer := p.dial(Client)
	last, _ := p.dial(Stranger)
	for range 10 {
		next, _ := p.dial(Stranger)
		mustBeClosed(t, "the stranger", last)
		last = next
	}
	mustWork(t, "the member's connection", member, memberServer)
	mustWork(t, "the client's connection", client, clientServer)
	if n := p.Open(); n != 3 {
		t.Errorf("%d connections are open", n)
	}
}

func TestWithoutStrangersANewConnectionReplacesTheClientThatWasSilentLongest(t *testing.T) {
	p := listen(t, Options{ConnectionsMax: 3})
	first, firstServer := p.dial(Client)
	second, secondServer := p.dial(Client)
	member, memberServer := p.dial(Member)
	mustWork(t, "the second client's connection", second, secondServer)
	mustWork(t, "the first client's connection", first, firstServer)
	p.dial(Stranger)
	mustBeClosed(t, "the second client's connection", second)
	mustWork(t, "the first client's connection", first, firstServer)
	mustWork(t, "the member's connection", member, memberServer)
}

func TestMembersAreNeverReplaced(t *testing.T) {
	var log lockedBuffer
	p := listen(t, Options{ConnectionsMax: 2, Log: slog.New(slog.NewTextHandler(&log, nil))})
	first, firstServer := p.dial(Member)
	second, secondServer := p.dial(Member)
	for range 10 {
		refused, err := net.Dial("tcp", p.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		mustBeClosed(t, "a third connection", refused)
		_ = refused.Close()
	}
	mustWork(t, "the first connection", first, firstServer)
	mustWork(t, "the second connection", second, secondServer)
	if said := log.String(); strings.Count(said, "\n") != 1 || !strings.Contains(said, "too many connections") {
		t.Errorf("ten refusals are logged as:\n%s", said)
	}
	_ = secondServer.Close()
	p.dial(Stranger)
}

// Its own connections are replaced, not those of others.
func TestAnAddressHasALimitOfItsOwn(t *testing.T) {
	remoteIsOdd := func(remote string) string { return remote[len(remote)-1:] }
	p := listen(t, Options{ConnectionsMax: 100, PerAddressMax: 1, AddressKey: remoteIsOdd})
	addresses := map[string]net.Conn{}
	for range 30 {
		c, _ := p.dial(Stranger)
		key := remoteIsOdd(c.LocalAddr().String())
		if earlier := addresses[key]; earlier != nil {
			mustBeClosed(t, "an earlier connection from the same address", earlier)
		}
		addresses[key] = c
	}
	if n := p.Open(); n != len(addresses) {
		t.Errorf("%d connections are open, from %d addresses", n, len(addresses))
	}
}

func TestCloseDoesNotWaitForStrangers(t *testing.T) {
	p := listen(t, Options{ConnectionsMax: 10})
	stranger, _ := p.dial(Stranger)
	client, server := p.dial(Client)
	_ = p.Close()
	mustBeClosed(t, "a stranger's connection", stranger)
	mustWork(t, "a client's connection", client, server)
}

// failingListener fails a few times before it accepts a connection.
type failingListener struct {
	net.Listener
	errs []error
}

func (l *failingListener) Accept() (net.Conn, error) {
	if len(l.errs) > 0 {
		err := l.errs[0]
		l.errs = l.errs[1:]
		return nil, &net.OpError{Op: "accept", Net: "tcp", Err: err}
	}
	return l.Listener.Accept()
}

func TestAPortSurvivesFailedAccepts(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var log lockedBuffer
	limited := Limit(&failingListener{l, []error{syscall.EMFILE, syscall.ENFILE, syscall.ENOBUFS, syscall.EPERM}},
		Options{ConnectionsMax: 1, Log: slog.New(slog.NewTextHandler(&log, nil))})
	client, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	server, err := limited.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	mustWork(t, "the connection", client, server)
	if said := log.String(); strings.Count(said, "\n") != 1 || !strings.Contains(said, syscall.EMFILE.Error()) {
		t.Errorf("four failures are logged as:\n%s", said)
	}
	_ = limited.Close()
	if _, err := limited.Accept(); !errors.Is(err, net.ErrClosed) {
		t.Errorf("a closed listener fails with %v", err)
	}
}

type lockedBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *lockedBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *lockedBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}
