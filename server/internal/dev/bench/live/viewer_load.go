package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"text/tabwriter"
	"time"

	"github.com/gorilla/websocket"
	"google.golang.org/protobuf/proto"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/server/internal/dev/processes"
)

// viewersSilent of a hundred viewers request one frame and never read it.
const (
	viewersSilent = 25
	// settleTime is the pause before each measurement. The server goes on watching the stores for some seconds after the last
	// viewer has left.
	settleTime     = 6 * time.Second
	viewersClients = 64
)

// measureViewers measures puts without viewers, with one and with many, and the CPU time that they cost.
func measureViewers(ctx context.Context, p plan) error {
	s, err := openStores(ctx, p.raftplay)
	if err != nil {
		return err
	}
	defer s.close()
	page, address, err := s.attachServer(p)
	if err != nil {
		return err
	}
	defer page.Stop()
	if p.pprof {
		fmt.Printf("profiles of the process that serves the viewers: %sdebug/pprof/\n", address)
	}
	costs := map[int]*viewerCosts{}
	for range p.rounds {
		for _, n := range p.viewers {
			if costs[n] == nil {
				costs[n] = &viewerCosts{}
			}
			if err := costs[n].measure(ctx, p, s, page, address, n); err != nil {
				return err
			}
		}
	}
	return printCosts(p, costs)
}

// viewerCosts holds the measurements for one number of viewers.
type viewerCosts struct {
	figures       []result
	puts          float64
	frames, bytes uint64
	stores, page  time.Duration // CPU time
	self          time.Duration
	pageKiB       int // maximum
	length        time.Duration
}

func (w *viewerCosts) measure(ctx context.Context, p plan, s *stores, page *processes.Process, address string, n int) error {
	crowd, err := attachViewers(ctx, address, n)
	if err != nil {
		return err
	}
	defer crowd.close()
	time.Sleep(settleTime)
	processor := func() (stores, one, self time.Duration) {
		for _, each := range s.Stores() {
			stores += each.CPUTime()
		}
		return stores, page.CPUTime(), processes.CPUTimeOf("self")
	}
	frames, bytes := crowd.frames.Load(), crowd.bytes.Load()
	stores, one, self := processor()
	began := time.Now()
	figures, err := p.put(ctx, s.Endpoints())
	if err != nil {
		return err
	}
	w.length += time.Since(began)
	storesAfter, oneAfter, selfAfter := processor()
	w.stores, w.page, w.self = w.stores+storesAfter-stores, w.page+oneAfter-one, w.self+selfAfter-self
	kib, err := page.MemoryKiB("VmRSS")
	if err != nil {
		return err
	}
	w.pageKiB = max(w.pageKiB, kib)
	for _, f := range figures {
		w.puts += f.PerSecond * p.length.Seconds()
	}
	w.figures = append(w.figures, figures...)
	w.frames, w.bytes = w.frames+crowd.frames.Load()-frames, w.bytes+crowd.bytes.Load()-bytes
	return nil
}

// put measures puts while viewers are connected.
func (p plan) put(ctx context.Context, endpoints []string) ([]result, error) {
	if p.rate > 0 {
		return measurePaced(ctx, endpoints, p.rate, p.length)
	}
	return p.load(ctx, endpoints, strconv.Itoa(viewersClients), "0")
}

func printCosts(p plan, costs map[int]*viewerCosts) error {
	alone := medians(costs[p.viewers[0]].figures)
	fmt.Printf("\nPuts of %d clients with viewers connected, %d %% of which never read (goal: p99 rises by at most 5 %% with one viewer and 10 %% with 200).\n\n", viewersClients, viewersSilent)
	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(table, "viewers\tputs/s\tp50\tp99\tputs\tp99\tframes/s\tMiB/s\tserver\t")
	for _, n := range p.viewers {
		w := costs[n]
		m := medians(w.figures)
		fmt.Fprintf(table, "%d\t%.0f\t%s\t%s\t%+.1f %%\t%+.1f %%\t%.0f\t%.1f\t%.0f MiB\t\n", n, m.PerSecond, millis(m.P50Micros), millis(m.P99Micros),
			100*(m.PerSecond/alone.PerSecond-1), 100*(float64(m.P99Micros)/float64(alone.P99Micros)-1),
			float64(w.frames)/w.length.Seconds(), float64(w.bytes)/(1<<20)/w.length.Seconds(), float64(w.pageKiB)/1024)
	}
	if err := table.Flush(); err != nil {
		return err
	}
	fmt.Printf("\nCPU time per 1,000 puts and per second: of the stores, of the process that serves the viewers, and of the viewers.\n\n")
	fmt.Fprintln(table, "viewers\tstores\tserver\tviewers\tstores\tserver\tviewers\t")
	for _, n := range p.viewers {
		w := costs[n]
		per := func(d time.Duration, of float64) float64 { return float64(d.Milliseconds()) / max(of, 1e-9) }
		thousands, seconds := w.puts/1000, w.length.Seconds()
		fmt.Fprintf(table, "%d\t%.1f ms\t%.1f ms\t%.1f ms\t%.0f ms/s\t%.0f ms/s\t%.0f ms/s\t\n", n, per(w.stores, thousands), per(w.page, thousands), per(w.self, thousands),
			per(w.stores, seconds), per(w.page, seconds), per(w.self, seconds))
	}
	return table.Flush()
}

// viewerGroup is a number of viewers with websockets.
type viewerGroup struct {
	conns         []*websocket.Conn
	work          sync.WaitGroup
	frames, bytes atomic.Uint64
}

func attachViewers(ctx context.Context, address string, n int) (*viewerGroup, error) {
	c := &viewerGroup{}
	dialer := websocket.Dialer{Subprotocols: []string{"raftplay.v1"}}
	first, err := proto.Marshal(&sessionpb.Request{Attach: &sessionpb.Attach{ProtocolVersion: sessionpb.ProtocolVersion}})
	if err != nil {
		return nil, err
	}
	for i := range n {
		conn, _, err := dialer.DialContext(ctx, strings.Replace(address, "http", "ws", 1)+"api/live", nil)
		if err != nil {
			c.close()
			return nil, fmt.Errorf("viewer %d: %w", i+1, err)
		}
		c.conns = append(c.conns, conn)
		if err := conn.WriteMessage(websocket.BinaryMessage, first); err != nil {
			c.close()
			return nil, err
		}
		if n > 1 && i%100 < viewersSilent {
			continue
		}
		c.work.Go(func() { c.readFrames(conn) })
	}
	return c, nil
}

// readFrames requests one frame after another, like the page.
func (c *viewerGroup) readFrames(conn *websocket.Conn) {
	buffer := make([]byte, 64<<10)
	for {
		_, frame, err := conn.NextReader()
		if err != nil {
			return
		}
		n, err := io.CopyBuffer(io.Discard, struct{ io.Reader }{frame}, buffer)
		if err != nil {
			return
		}
		c.frames.Add(1)
		c.bytes.Add(uint64(n))
		if err := conn.WriteMessage(websocket.BinaryMessage, nil); err != nil {
			return
		}
	}
}

func (c *viewerGroup) close() {
	for _, conn := range c.conns {
		_ = conn.Close()
	}
	c.work.Wait()
}
