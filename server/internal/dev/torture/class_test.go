//go:build linux

package torture

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/gorilla/websocket"
	"golang.org/x/time/rate"

	errorpb "raftplay/core/pb/errorpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/testing/skip"
	"raftplay/server/internal/dev/processes"
)

// classHost is a name that browsers do not trust, unlike that of the loopback interface.
const classHost = "class.test"

// browser is a Chromium with a profile of its own. One of its tabs runs a store of a class's cluster.
type browser struct {
	profile, page string
	command       *exec.Cmd
	port, tab     string
}

// chromium returns the program of the browser in which the page is tested, or "".
var chromium = sync.OnceValue(func() string {
	path, _ := exec.Command("node", "--print", `require("../../../../ui/chromium.js").executablePath ?? ""`).Output()
	return strings.TrimSpace(string(path))
})

func (b *browser) start() error {
	portFile := filepath.Join(b.profile, "DevToolsActivePort")
	_ = os.Remove(portFile) // of an earlier start
	b.command = exec.Command(chromium(), "--headless", "--no-sandbox", "--disable-gpu", "--no-first-run", "--disable-background-networking",
		// The page takes Chromium's own headless screen for that of a phone, whatever the window's size.
		"--screen-info={1440x900}", "--window-size=1440,900",
		"--remote-debugging-port=0", "--user-data-dir="+b.profile, "--host-resolver-rules=MAP "+classHost+" 127.0.0.1", "about:blank")
	// Its processes are in a group of their own, so that all of them can be frozen. They end with the test, in whatever way that ends.
	b.command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	if err := b.command.Start(); err != nil {
		return err
	}
	for began := time.Now(); time.Since(began) < processes.StartsWithin; time.Sleep(10 * time.Millisecond) {
		if lines, err := os.ReadFile(portFile); err == nil && strings.Contains(string(lines), "\n") {
			b.port, _, _ = strings.Cut(string(lines), "\n")
			return b.openTab()
		}
	}
	return fmt.Errorf("the browser does not start within %v", processes.StartsWithin)
}

// devTools sends a request to the browser's HTTP endpoints for developer tools.
func (b *browser) devTools(method, path string, result any) error {
	request, err := http.NewRequest(method, "http://127.0.0.1:"+b.port+"/json/"+path, nil)
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if result == nil {
		return nil
	}
	return json.NewDecoder(response.Body).Decode(result)
}

func (b *browser) openTab() error {
	var tab struct{ ID string }
	err := b.devTools(http.MethodPut, "new?"+url.QueryEscape(b.page), &tab)
	b.tab = tab.ID
	return err
}

func (b *browser) closeTab() error { return b.devTools(http.MethodGet, "close/"+b.tab, nil) }

// signal sends a signal to all processes of the browser.
func (b *browser) signal(s syscall.Signal) error { return syscall.Kill(-b.command.Process.Pid, s) }

// kill ends the browser as kill -9 does.
func (b *browser) kill() error {
	err := b.signal(syscall.SIGKILL)
	_ = b.command.Wait() // It reports the signal.
	return err
}

// classroom is a class whose stores run in browsers.
type classroom struct {
	url  string // of its websocket
	conn *websocket.Conn

	mu      sync.Mutex
	state   classState
	changed chan struct{} // closed and replaced when state has changed
}

type classState struct {
	Code     string
	Counts   struct{ Devices int }
	Clusters *struct {
		Ready    int
		Clusters []struct {
			ID     string
			Stores []struct{ Connected bool }
		}
	}
}

func openClassroom(t testing.TB) *classroom {
	command := exec.Command(raftplay(t), "serve", "--classroom", "--listen", "127.0.0.1:0", "--host", classHost)
	out, err := command.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = command.Process.Kill()
		_ = command.Wait()
	})
	lines := bufio.NewScanner(out)
	if !lines.Scan() {
		skip.Missing(t, "the page is not built: run `make build`")
	}
	address := regexp.MustCompile(`127\.0\.0\.1:\d+`).FindString(lines.Text())
	go func() {
		for lines.Scan() {
		}
	}()
	c := &classroom{url: "ws://" + address + "/api/classroom", changed: make(chan struct{})}
	c.conn, err = c.connect(`{"open":{}}`)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.conn.Close() })
	go func() {
		// Each message has only what has changed. A state is decoded anew, because those who have an earlier one still read it.
		told := map[string]json.RawMessage{}
		for c.conn.ReadJSON(&told) == nil {
			var next classState
			all, err := json.Marshal(told)
			if err != nil || json.Unmarshal(all, &next) != nil {
				return
			}
			c.mu.Lock()
			c.state = next
			close(c.changed)
			c.changed = make(chan struct{})
			c.mu.Unlock()
		}
	}()
	return c
}

func (c *classroom) connect(first string) (*websocket.Conn, error) {
	conn, _, err := websocket.DefaultDialer.Dial(c.url, nil)
	if err != nil {
		return nil, err
	}
	answerPings(conn)
	return conn, conn.WriteMessage(websocket.TextMessage, []byte(first))
}

// answerPings does so as a browser does. The default handler gives a connection up if a pong cannot be sent within a second.
func answerPings(conn *websocket.Conn) {
	conn.SetPingHandler(func(data string) error { return conn.WriteControl(websocket.PongMessage, []byte(data), time.Time{}) })
}

func (c *classroom) teach(t testing.TB, request string) {
	if err := c.conn.WriteMessage(websocket.TextMessage, []byte(request)); err != nil {
		t.Fatal(err)
	}
}

func (c *classroom) await(t testing.TB, what string, is func(*classState) bool) classState {
	t.Helper()
	timeout := time.After(2 * time.Minute)
	for {
		c.mu.Lock()
		state, changed := c.state, c.changed
		c.mu.Unlock()
		if is(&state) {
			return state
		}
		select {
		case <-changed:
		case <-timeout:
			t.Fatalf("there is no %s: %+v", what, state.Clusters)
		}
	}
}

// address is what students open.
func (c *classroom) address(t testing.TB) string {
	code := c.await(t, "class", func(s *classState) bool { return s.Code != "" }).Code
	return strings.Replace(strings.TrimSuffix(strings.Replace(c.url, "ws", "http", 1), "api/classroom"), "127.0.0.1", classHost, 1) + "#class=" + code
}

// openBrowsers opens a page in several browsers.
func openBrowsers(t testing.TB, page string, count int) []*browser {
	var browsers []*browser
	for range count {
		b := &browser{profile: t.TempDir(), page: page}
		if err := b.start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = b.kill() })
		browsers = append(browsers, b)
	}
	return browsers
}

func (c *classroom) awaitStores(t *testing.T, want int) string {
	t.Helper()
	return c.await(t, "cluster whose stores all run", func(s *classState) bool {
		connected := 0
		if s.Clusters != nil && len(s.Clusters.Clusters) == 1 {
			for _, store := range s.Clusters.Clusters[0].Stores {
				if store.Connected {
					connected++
				}
			}
		}
		return connected == want
	}).Clusters.Clusters[0].ID
}

// phone writes and reads keys, one after the other.
type phone struct {
	h       *clientHistory
	conn    *websocket.Conn
	cluster string
	n, last int
	allowed *rate.Limiter
	// answers is closed when the connection has ended. ended is then the reason.
	answers chan phoneAnswer
	ended   error
}

type phoneAnswer struct {
	ID      int
	Value   *string
	Failure string
	Unknown bool
}

func (c *classroom) join(t *testing.T, h *clientHistory, n int, cluster string) *phone {
	c.mu.Lock()
	code := c.state.Code
	c.mu.Unlock()
	conn, err := c.connect(fmt.Sprintf(`{"join":{"code":%q,"device":"%032x"}}`, code, n))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	p := &phone{h: h, conn: conn, cluster: cluster, n: n, answers: make(chan phoneAnswer, 1)}
	p.allowed = rate.NewLimiter(4, 1) // A student may send five messages a second.
	// Only a connection that is being read answers pings.
	go func() {
		defer close(p.answers)
		for {
			var told struct {
				Answer  *phoneAnswer
				Failure string
			}
			if err := conn.ReadJSON(&told); err != nil || told.Failure != "" {
				p.ended = cmp.Or(err, errors.New(told.Failure))
				return
			}
			if told.Answer != nil {
				p.answers <- *told.Answer
			}
		}
	}()
	return p
}

// do reads a key, or writes it if there is a value, and records that.
func (p *phone) do(key string, value *string) (served bool, err error) {
	time.Sleep(p.allowed.Reserve().Delay())
	op := &sessionpb.Operation{Request: get(key, raftcmdpb.ReadMode_READ_MODE_READ_INDEX), WorkloadClient: uint32(p.n), StartedMicros: p.h.now()}
	if value != nil {
		op.Request = put(key, *value)
	}
	p.last++
	request := map[string]any{"id": p.last, "cluster": p.cluster, "key": key}
	if value != nil {
		request["value"] = *value
	}
	if err := p.conn.WriteJSON(map[string]any{"key": request}); err != nil {
		return false, err
	}
	answer, open := <-p.answers
	if !open {
		return false, fmt.Errorf("phone %d has lost its connection: %w", p.n, p.ended)
	} else if answer.ID != p.last {
		return false, fmt.Errorf("phone %d gets an answer to request %d, not to %d", p.n, answer.ID, p.last)
	}
	response := &raftcmdpb.Response{Response: &raftcmdpb.Response_Put{Put: &raftcmdpb.PutResponse{}}}
	if value == nil {
		read := &raftcmdpb.GetResponse{Found: answer.Value != nil}
		if read.Found {
			read.Value = []byte(*answer.Value)
		}
		response.Response = &raftcmdpb.Response_Get{Get: read}
	}
	op.EndedMicros, op.Response = p.h.now(), &raftcmdpb.RaftCommandResponse{Responses: []*raftcmdpb.Response{response}}
	p.h.mu.Lock()
	defer p.h.mu.Unlock()
	switch {
	case answer.Unknown:
		p.h.unknown++
		op.EndedMicros, op.Response = 0, nil
	case answer.Failure != "":
		p.h.refused++
		op.Response = &raftcmdpb.RaftCommandResponse{Header: &raftcmdpb.ResponseHeader{Error: &errorpb.Error{
			Message: answer.Failure, Outcome: errorpb.Outcome_OUTCOME_NOT_APPLIED}}}
	default:
		p.h.answered++
	}
	p.h.operations = append(p.h.operations, op)
	op.Id = uint64(len(p.h.operations))
	return answer.Failure == "", nil
}

// Three browsers are the stores of one cluster, and phones are its clients. One browser after the other is killed or frozen, or its tab is
// closed or reloaded. Nothing that was acknowledged is lost.
func TestBrowsersAreACluster(t *testing.T) {
	skip.Long(t)
	if testing.Short() {
		t.Skip("it takes a minute: make torture runs this test")
	}
	if chromium() == "" {
		skip.Missing(t, "Node.js finds no browser: install Chromium or Chrome, or set CHROMIUM to its file")
	}
	c := openClassroom(t)
	c.teach(t, `{"clusters":{"invite":true}}`)
	c.await(t, "invitation", func(s *classState) bool { return s.Code != "" && s.Clusters != nil })
	browsers := openBrowsers(t, c.address(t), 3)
	c.await(t, "browser that is ready for each store", func(s *classState) bool { return s.Clusters.Ready == len(browsers) })
	c.teach(t, `{"clusters":{"divide":3}}`)
	cluster := c.awaitStores(t, len(browsers))

	h := newHistory()
	var work sync.WaitGroup
	end, fault := make(chan struct{}), 0
	stopPhones := sync.OnceFunc(func() {
		close(end)
		work.Wait()
	})
	defer stopPhones() // before their connections are closed
	var mu sync.Mutex  // guards fault
	key := func(n int) string {
		mu.Lock()
		defer mu.Unlock()
		return keyOf(int64(fault), n)
	}
	for n := range 4 {
		p, draw := c.join(t, h, n+1, cluster), rand.New(rand.NewPCG(*seedFlag, uint64(n)))
		work.Go(func() {
			for i := 0; ; i++ {
				var value *string
				if draw.IntN(2) == 0 {
					value = new(fmt.Sprintf("%d by %d", i, n))
				}
				if _, err := p.do(key(draw.IntN(keysPerEpoch)), value); err != nil {
					t.Error(err)
					return
				}
				select {
				case <-end:
					return
				default:
				}
			}
		})
	}
	checker := c.join(t, h, 9, cluster)
	// untilServed repeats a request that has failed. Each attempt is part of the history.
	untilServed := func(key string, value *string) {
		eventually(t, "the cluster serves "+key, func() bool {
			served, err := checker.do(key, value)
			must(t, err)
			return served
		})
	}
	faults := []struct {
		name       string
		begin, end func(*browser) error
	}{
		{"kill", (*browser).kill, (*browser).start},
		{"freeze", func(b *browser) error { return b.signal(syscall.SIGSTOP) }, func(b *browser) error { return b.signal(syscall.SIGCONT) }},
		{"close the tab", (*browser).closeTab, (*browser).openTab},
	}
	draw := rand.New(rand.NewPCG(*seedFlag, 0))
	for range max(*cyclesFlag, 8) {
		f, number := faults[draw.IntN(len(faults))], draw.IntN(len(browsers))
		t.Logf("%s: browser %d", f.name, number)
		if err := f.begin(browsers[number]); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Duration(draw.IntN(4_000)) * time.Millisecond)
		if err := f.end(browsers[number]); err != nil {
			t.Fatal(err)
		}
		c.awaitStores(t, len(browsers))
		untilServed(key(0), new("served"))
		mu.Lock()
		fault++
		mu.Unlock()
	}
	stopPhones()
	for ; fault >= 0; fault-- {
		for n := range keysPerEpoch {
			untilServed(key(n), nil)
		}
	}
	h.mustBeLinearizable(t, "")
}
