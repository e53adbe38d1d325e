//go:build linux

package torture

import (
	"encoding/json"
	"fmt"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/gorilla/websocket"

	"raftplay/core/sim"
	"raftplay/server/share"
)

// tab controls a browser's tab as its developer tools do.
type tab struct {
	conn *websocket.Conn
	last int
}

func (b *browser) control(t testing.TB) *tab {
	conn, _, err := websocket.DefaultDialer.Dial("ws://127.0.0.1:"+b.port+"/devtools/page/"+b.tab, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return &tab{conn: conn}
}

func (p *tab) call(method string, params map[string]any) (json.RawMessage, error) {
	p.last++
	if err := p.conn.WriteJSON(map[string]any{"id": p.last, "method": method, "params": params}); err != nil {
		return nil, err
	}
	for {
		var reply struct {
			ID     int
			Result json.RawMessage
			Error  *struct{ Message string }
		}
		switch err := p.conn.ReadJSON(&reply); {
		case err != nil:
			return nil, err
		case reply.ID == p.last && reply.Error != nil:
			return nil, fmt.Errorf("%s: %s", method, reply.Error.Message)
		case reply.ID == p.last:
			return reply.Result, nil
		}
	}
}

// evaluate runs a script whose result is a time in milliseconds.
func (p *tab) evaluate(script string) (time.Time, error) {
	raw, err := p.call("Runtime.evaluate", map[string]any{"expression": script, "awaitPromise": true, "returnByValue": true})
	if err != nil {
		return time.Time{}, err
	}
	var result struct{ Result struct{ Value float64 } }
	err = json.Unmarshal(raw, &result)
	return time.UnixMicro(int64(result.Result.Value * 1000)), err
}

// shows waits until the page has painted an event, and returns when that was.
func (p *tab) shows(seq uint64) (time.Time, error) {
	return p.evaluate(fmt.Sprintf(`new Promise((resolve) => {
		const painted = () => resolve(performance.timeOrigin + performance.now());
		const look = () => {
			const shown = document.querySelector(".position")?.textContent.replaceAll(",", "").match(/event %d(?!\d)/);
			requestAnimationFrame(shown ? () => setTimeout(painted) : look);
		};
		look();
	})`, seq))
}

// lesson is a run that a teacher goes through step by step.
type lesson struct{ world *sim.World }

// begin returns the run as a page sends it.
func (l *lesson) begin(t testing.TB) string {
	var err error
	if l.world, err = sim.New(sim.DefaultConfig(), sim.KeepActions); err != nil {
		t.Fatal(err)
	}
	link, err := share.Link(l.world, "")
	if err != nil {
		t.Fatal(err)
	}
	return link
}

// next shows the class a position at least so many events later, and returns its event.
func (l *lesson) next(t testing.TB, c *classroom, events uint64) uint64 {
	for before := l.world.Seq(); l.world.Seq() < before+events; {
		l.world.Step()
		l.world.RunUntil(l.world.Now())
	}
	c.teach(t, fmt.Sprintf(`{"position":{"micros":%d,"seq":%d,"playing":false,"speed":3}}`, l.world.Now(), l.world.Seq()))
	return l.world.Seq()
}

// BenchmarkLecturePagesThatJoinLate measures how long it takes a new device to show where a run of 100,000 events is, from the moment at
// which somebody opens the class's address.
func BenchmarkLecturePagesThatJoinLate(b *testing.B) {
	if chromium() == "" {
		b.Skip("needs Chromium")
	}
	c := openClassroom(b)
	var l lesson
	c.teach(b, fmt.Sprintf(`{"shown":{"run":%q}}`, l.begin(b)))
	seq := l.next(b, c, 100_000)
	var delays []time.Duration
	for b.Loop() {
		browser := openBrowsers(b, "about:blank", 1)[0]
		page := browser.control(b)
		if _, err := page.call("Page.navigate", map[string]any{"url": c.address(b)}); err != nil {
			b.Fatal(err)
		}
		shown, err := page.shows(seq)
		if err != nil {
			b.Fatal(err)
		}
		opened, err := page.evaluate("performance.timeOrigin")
		if err != nil {
			b.Fatal(err)
		}
		delays = append(delays, shown.Sub(opened))
		_ = browser.kill()
	}
	report(b, "", delays)
	b.Log("target: a median of at most 3 s")
}

// report adds the median and the maximum to what the benchmark prints.
func report(b *testing.B, name string, delays []time.Duration) {
	slices.Sort(delays)
	b.ReportMetric(float64(delays[len(delays)/2].Milliseconds()), "ms-p50"+name)
	b.ReportMetric(float64(delays[len(delays)-1].Milliseconds()), "ms-max"+name)
}

// BenchmarkLecturePages measures how long it takes until real pages show the teacher's next step, while the class has 1,000 devices, 50 of
// which never read. The last page's processor is slowed down by 4.
func BenchmarkLecturePages(b *testing.B) {
	if chromium() == "" {
		b.Skip("needs Chromium")
	}
	const devices, deaf = 1000, 50
	c := openClassroom(b)
	var l lesson
	c.teach(b, fmt.Sprintf(`{"shown":{"run":%q}}`, l.begin(b)))
	var pages []*tab
	for _, browser := range openBrowsers(b, c.address(b), 3) {
		pages = append(pages, browser.control(b))
	}
	if _, err := pages[2].call("Emulation.setCPUThrottlingRate", map[string]any{"rate": 4}); err != nil {
		b.Fatal(err)
	}
	code := c.await(b, "page", func(s *classState) bool { return s.Counts.Devices == len(pages) }).Code
	for n := range devices - len(pages) {
		conn, err := c.connect(fmt.Sprintf(`{"join":{"code":%q}}`, code))
		if err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() { _ = conn.Close() })
		if n < deaf {
			_ = conn.NetConn().(*net.TCPConn).SetReadBuffer(1)
			continue
		}
		go func() {
			for {
				if _, _, err := conn.ReadMessage(); err != nil {
					return
				}
			}
		}()
	}
	c.await(b, "full class", func(s *classState) bool { return s.Counts.Devices == devices })

	delays := make([][]time.Duration, len(pages))
	step := func() {
		seq := l.next(b, c, 20)
		sent := time.Now()
		type shown struct {
			page int
			at   time.Time
			err  error
		}
		all := make(chan shown)
		for i, page := range pages {
			go func() {
				at, err := page.shows(seq)
				all <- shown{page: i, at: at, err: err}
			}()
		}
		for range pages {
			s := <-all
			if s.err != nil {
				b.Fatal(s.err)
			}
			delays[s.page] = append(delays[s.page], s.at.Sub(sent))
		}
	}
	step() // The pages load the simulation.
	delays = make([][]time.Duration, len(pages))
	for b.Loop() {
		time.Sleep(300 * time.Millisecond)
		step()
	}
	report(b, "", slices.Concat(delays[:2]...))
	report(b, "-throttled", delays[2])
	b.Log("targets: a median of at most 300 ms, and of 1 s when throttled")
}
