//go:build unix

package torture

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"raftplay/internal/testing/skip"
	"raftplay/server/internal/dev/processes"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// attackers hold connections to ports. When a connection ends, they open a new one.
type attackers struct {
	ctx  context.Context
	work sync.WaitGroup
}

func startAttackers(t testing.TB) (a *attackers, stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	a = &attackers{ctx: ctx}
	stop = func() {
		cancel()
		a.work.Wait()
	}
	t.Cleanup(stop)
	return a, stop
}

// hold holds n connections. Each attacker calls connect again and again; it returns when its connection has ended.
func (a *attackers) hold(n int, connect func(ctx context.Context)) {
	for range n {
		a.work.Go(func() {
			for a.ctx.Err() == nil {
				connect(a.ctx)
				select {
				case <-time.After(250 * time.Millisecond):
				case <-a.ctx.Done():
				}
			}
		})
	}
}

// sendAndWait returns a function that connects, sends something and then waits silently.
func sendAndWait(address, text string) func(context.Context) {
	return func(ctx context.Context) {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		if err != nil {
			return
		}
		defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
		defer conn.Close()
		_, _ = io.WriteString(conn, text)
		_, _ = io.Copy(io.Discard, conn)
	}
}

// http2Handshake is all that a client without TLS must send before its first call: the preface and empty settings.
const http2Handshake = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\x00\x00\x00\x04\x00\x00\x00\x00\x00"

// callAndWait returns a function that opens streams on one connection and sends nothing on them.
func callAndWait(address string, streams int) func(context.Context) {
	return func(ctx context.Context) {
		conn, err := grpc.NewClient("passthrough:///"+address, grpc.WithTransportCredentials(insecure.NewCredentials()))
		if err != nil {
			return
		}
		defer conn.Close()
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		var last grpc.ClientStream
		for n := range streams {
			var stream grpc.ClientStream
			switch n % 3 {
			case 0:
				stream, err = rpcpb.NewPeerServiceClient(conn).Send(ctx)
			case 1:
				stream, err = rpcpb.NewWatchServiceClient(conn).Watch(ctx)
			default:
				stream, err = rpcpb.NewCommandServiceClient(conn).Stream(ctx)
			}
			if err != nil {
				return
			}
			last = stream
		}
		_ = last.RecvMsg(&rpcpb.StreamResponse{})
	}
}

// With this limit, a port may have 32 connections.
const fewFiles = 256

func TestStoresServeWhileStrangersHoldAllConnections(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	const each = 40
	for _, attack := range []struct {
		name  string
		start func(a *attackers, store, monitoring string)
	}{
		{"silent connections", func(a *attackers, store, monitoring string) {
			a.hold(each, sendAndWait(store, ""))
			a.hold(each, sendAndWait(monitoring, ""))
		}},
		{"silence after a handshake or half a header", func(a *attackers, store, monitoring string) {
			a.hold(each, sendAndWait(store, http2Handshake))
			a.hold(each, sendAndWait(monitoring, "GET /healthz HTTP/1.1\r\nHost: x\r\n"))
		}},
		{"streams without requests, and finished requests", func(a *attackers, store, monitoring string) {
			a.hold(each, callAndWait(store, 3))
			a.hold(1, callAndWait(store, 3000))
			a.hold(each, sendAndWait(monitoring, "GET /healthz HTTP/1.1\r\nHost: x\r\n\r\n"))
		}},
	} {
		t.Run(attack.name, func(t *testing.T) {
			g := newProcessCluster(t, 3)
			g.OpenFilesMax = fewFiles
			monitoring := freeAddresses(t, 3)
			g.Args = func(id uint64) []string { return []string{"--http", monitoring[id], "--insecure"} }
			g.startAll()
			mustPut(t, open(t, g.Endpoints()), "before", "1")
			a, stop := startAttackers(t)
			for id, address := range g.Peers {
				attack.start(a, address, monitoring[id])
			}
			for id, address := range monitoring {
				for _, port := range []string{address, g.Peers[id]} {
					eventually(t, port+" has too many connections", func() bool { return hasClosedConnections(t, address, port) })
				}
			}

			c := open(t, g.Endpoints()) // a new client, which has to get in
			mustPut(t, c, "during", "1")
			old := leaderOf(t, c)
			must(t, g.kill(old))
			mustPut(t, c, "after the election", "1")
			must(t, g.Start(old))
			awaitValue(t, c, old, "after the election", "1")
			for id := range monitoring {
				eventually(t, fmt.Sprintf("S%d reports the attack", id), func() bool { return id == old || g.hasLogged(id, "the port has too many connections") })
			}
			stop()
			mustPut(t, open(t, g.Endpoints()), "after", "1")
			must(t, g.UnexpectedExits())
		})
	}
}

// Several stores share the files of one process.
func TestAServerWithItsOwnStoresServesWhileStrangersHoldAllConnections(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g := newProcessCluster(t, 3) // only for its program and folder
	host, _, err := net.SplitHostPort(g.Peers[1])
	must(t, err)
	page, endpoints := host+":2000", []string{host + ":2001", host + ":2002", host + ":2003"}
	p, err := g.LaunchAs(1, processes.Command{Program: "/bin/sh", Args: []string{"-c", `ulimit -n 600 && exec "$0" "$@"`, g.Program, "serve",
		"--listen", page, "--store-listen", endpoints[0], "--data-dir", g.Dir, "--tick", tickText,
	}, Env: []string{"XDG_CACHE_HOME=" + g.Dir, "XDG_STATE_HOME=" + g.Dir}})
	must(t, err)
	mustPut(t, open(t, endpoints), "before", "1")
	a, _ := startAttackers(t)
	for _, address := range append(endpoints, page) {
		a.hold(40, sendAndWait(address, ""))
	}
	for _, port := range append(endpoints, page) {
		eventually(t, port+" has too many connections", func() bool { return hasClosedConnections(t, page, port) })
	}
	c := open(t, endpoints)
	for n := range 100 {
		mustPut(t, c, "during", fmt.Sprint(n))
	}
	must(t, g.UnexpectedExits())
	must(t, p.Stop())
}

// hasClosedConnections reports whether a port has closed connections because it had too many. Metrics are served at address.
func hasClosedConnections(t testing.TB, address, port string) bool {
	_, value, _ := strings.Cut(metricsOf(t, address), fmt.Sprintf("raftplay_connections_closed_total{port=%q} ", port))
	return value != "" && value[0] != '0'
}

// metricsOf returns the metrics served at address, or "" if they cannot be read at the moment.
func metricsOf(t testing.TB, address string) string {
	ctx, cancel := context.WithTimeout(t.Context(), 15*time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+"/metrics", nil)
	must(t, err)
	response, err := (&http.Client{Transport: &http.Transport{DisableKeepAlives: true}}).Do(request)
	if err != nil {
		return ""
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) {
		return ""
	}
	return string(text)
}

func TestTooFewFilesAreRefusedAtStart(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g := newProcessCluster(t, 1)
	g.OpenFilesMax = 100
	p, err := g.Launch(1)
	must(t, err)
	p.ExpectEnd()
	<-p.Ended
	const want = "raftplay: this process may open only 100 files, and needs at least 219: raise the limit, for example with `ulimit -n 4096`"
	if code, said := p.ExitCode(), g.LogTail(1); code != exitUsage || said != want {
		t.Errorf("code %d: %s", code, said)
	}
	g.OpenFilesMax = 219
	must(t, g.Start(1))
	must(t, g.stop(1))
}
