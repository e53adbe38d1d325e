//go:build linux

package torture

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gorilla/websocket"
	"golang.org/x/time/rate"
	"google.golang.org/protobuf/proto"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/testing/skip"
	rooms "raftplay/server/internal/classroom"
	"raftplay/server/internal/classroom/device"
)

// member is the page of a teacher or a student.
type member struct {
	*socket
	told struct {
		classState
		Secret, Device string
		TimerMillis    int
		Answer         struct {
			ID      int
			Failure string
		}
	}
}

func (p *proxied) enter(t *testing.T, first string) *member {
	m := &member{socket: p.open(t, "api/classroom")}
	m.ask(t, first, func() bool { return m.told.Code != "" })
	return m
}

// ask sends a request, unless it is empty, and reads until the condition holds.
func (m *member) ask(t *testing.T, request string, holds func() bool) {
	t.Helper()
	if request != "" {
		must(t, m.WriteMessage(websocket.TextMessage, []byte(request)))
	}
	for ctx := within(t); !holds(); {
		must(t, json.Unmarshal(m.next(ctx, t), &m.told))
	}
}

// exchange sends a viewer's request, and returns its frame.
func (s *socket) exchange(t *testing.T, request *sessionpb.Request) *sessionpb.Frame {
	t.Helper()
	encoded, err := proto.Marshal(request)
	must(t, err)
	must(t, s.WriteMessage(websocket.BinaryMessage, encoded))
	frame := &sessionpb.Frame{}
	must(t, proto.Unmarshal(s.next(within(t), t), frame))
	return frame
}

func (p *proxied) watch(t *testing.T, path, token string, want sessionpb.ViewerRole) *socket {
	t.Helper()
	s := p.open(t, path)
	first := s.exchange(t, &sessionpb.Request{Attach: &sessionpb.Attach{ProtocolVersion: sessionpb.ProtocolVersion, Token: token}})
	if role := first.GetHello().GetLive().GetRole(); role != want {
		t.Fatalf("%s: the role is %v, want %v; %s", path, role, want, first.GetClosed())
	}
	return s
}

// runStore lets a student's device run a store.
func (p *proxied) runStore(t *testing.T, student *member, id string) {
	d, err := device.Open(device.Config{Room: student.told.Code, ID: id, Disk: device.NewMemory()})
	must(t, err)
	s := p.open(t, "api/classroom/store?device="+student.told.Device)
	t.Cleanup(d.Close)
	must(t, d.Connect(func(frame []byte) error { return s.WriteMessage(websocket.BinaryMessage, frame) }))
	go func() {
		for frame := range s.received {
			_ = d.Receive(frame) // If it fails, the class has no cluster.
		}
	}()
}

// useWebsockets opens a websocket of each kind, and uses all of them after a pause.
func useWebsockets(t *testing.T, p *proxied, pause time.Duration) (teacher, student *member) {
	const operator = sessionpb.ViewerRole_VIEWER_ROLE_OPERATOR
	teacher = p.enter(t, `{"open":{}}`)
	join := fmt.Sprintf(`{"join":{"code":%q}}`, teacher.told.Code)
	student = p.enter(t, join)
	teacher.ask(t, `{"clusters":{"invite":true}}`, func() bool { return teacher.told.Clusters != nil })
	oneIsReady := func() bool { return teacher.told.Clusters.Ready == 1 }
	p.runStore(t, student, strings.Repeat("a", 32))
	teacher.ask(t, "", oneIsReady)
	teacher.ask(t, `{"clusters":{"divide":3}}`, func() bool { return len(teacher.told.Clusters.Clusters) == 1 && !oneIsReady() })
	cluster := teacher.told.Clusters.Clusters[0].ID
	// This device comes too late for a store, so it sends no heartbeats.
	p.runStore(t, p.enter(t, join), strings.Repeat("b", 32))
	teacher.ask(t, "", oneIsReady)
	viewers := []*socket{
		p.watch(t, "api/live", proxiedViewerToken, sessionpb.ViewerRole_VIEWER_ROLE_VIEWER),
		p.watch(t, "api/live", proxiedOperatorToken, operator),
		p.watch(t, "api/classroom/live/"+teacher.told.Code+"/"+cluster, teacher.told.Secret, operator),
	}

	// The page of an idle viewer still asks for frames. The websockets of the class only have the server's pings.
	for end := time.Now().Add(pause); ; time.Sleep(time.Second) {
		for _, viewer := range viewers {
			if frame := viewer.exchange(t, &sessionpb.Request{}); frame.GetClosed() != "" {
				t.Fatalf("%s: %s", viewer.path, frame.GetClosed())
			}
		}
		if time.Now().After(end) {
			break
		}
	}
	teacher.ask(t, `{"timerMillis":60000}`, func() bool { return teacher.told.TimerMillis > 0 })
	student.ask(t, "", func() bool { return student.told.TimerMillis > 0 })
	teacher.ask(t, "", func() bool {
		return oneIsReady() && !slices.Contains(teacher.told.Clusters.Clusters[0].Stores, struct{ Connected bool }{false})
	})
	answer := &student.told.Answer
	allowed := rate.NewLimiter(4, 1) // A student may send five messages a second.
	request := func(value string) (failure string) {
		must(t, allowed.Wait(t.Context()))
		id := answer.ID + 1
		student.ask(t, fmt.Sprintf(`{"key":{"id":%d,"cluster":%q,"key":"city","value":%s}}`, id, cluster, value), func() bool { return answer.ID == id })
		return answer.Failure
	}
	eventually(t, "the class's cluster serves a read", func() bool { return request("null") == "" })
	if failure := request(`"Oslo"`); failure != "" {
		t.Errorf("a write fails: %s", failure)
	}
	return teacher, student
}

func TestThePageALiveClusterAndAClassWorkBehindNginx(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	p := startProxied(t)
	if response, _ := p.request(t, "GET", proxiedOrigin+"/raft?embed", "", nil); response.Request.URL.String() != proxiedPage+"?embed" {
		t.Errorf("/raft leads to %s", response.Request.URL)
	}
	_, worker := p.request(t, "GET", proxiedPage+"sw.js", "", nil)
	types := map[string]string{".js": "text/javascript", ".css": "text/css", ".wasm": "application/wasm", ".md": "text/markdown", ".html": "text/html"}
	checked := map[string]bool{}
	for _, match := range regexp.MustCompile(`"([\w./-]+\.(?:js|css|wasm|md|html))"`).FindAllSubmatch(worker, -1) {
		name := string(match[1])
		want, err := os.ReadFile(filepath.Join(repository, "static", "dist", name))
		must(t, err)
		// The picture of a link's preview gets the server's public origin.
		want = bytes.Replace(want, []byte(`"og:image" content="./`), []byte(`"og:image" content="`+proxiedOrigin+"/"), 1)
		response, got := p.request(t, "GET", proxiedPage+name, "", nil)
		if kind := response.Header.Get("Content-Type"); !bytes.Equal(got, want) || !strings.HasPrefix(kind, types[path.Ext(name)]) {
			t.Errorf("%s: %s, %d of %d bytes as %s", name, response.Status, len(got), len(want), kind)
		}
		checked[path.Ext(name)] = true
	}
	if len(checked) != len(types) {
		t.Errorf("the service worker only lists files of the kinds %v", checked)
	}

	teacher, student := useWebsockets(t, p, 0)
	file, url := make([]byte, rooms.DefaultLimits.FileBytesMax), proxiedPage+"api/classroom/file/"+teacher.told.Code+"/largest"
	_, _ = rand.Read(file) // It never fails.
	if response, said := p.request(t, "PUT", url, teacher.told.Secret, file); response.StatusCode != http.StatusOK {
		t.Fatalf("the largest file is refused: %s %s", response.Status, said)
	}
	if response, got := p.request(t, "GET", url, student.told.Device, nil); !bytes.Equal(got, file) {
		t.Errorf("a student gets %d of %d bytes: %s", len(got), len(file), response.Status)
	}

	p.watch(t, "api/live", "a-wrong-token", sessionpb.ViewerRole_VIEWER_ROLE_UNSPECIFIED)
	// Without X-Forwarded-For, the address would have the port of nginx's connection.
	eventually(t, "the log names the client with the wrong token", func() bool { return strings.Contains(p.output(t, "raftplay"), "address=127.0.0.1 ") })
}

func TestIdleWebsocketsStayOpenBehindNginx(t *testing.T) {
	skip.Long(t)
	if testing.Short() {
		t.Skip("waits for twice nginx's timeout: make torture runs this test")
	}
	t.Parallel()
	useWebsockets(t, startProxied(t), 2*time.Minute)
}

func TestOtherConfigurationsOfNginxWorkOrAreExplained(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	for _, c := range []struct {
		name     string
		mistakes []string
		// logged is in the server's output, and shown is in the response for the page. Without both, everything works.
		logged, shown string
	}{
		{name: "its own host and a location without a slash", mistakes: []string{"proxy_set_header Host $http_host;", "", "location /raft/", "location /raft"}},
		{name: "no Upgrade", mistakes: []string{"proxy_set_header Upgrade $http_upgrade;", ""}, logged: "websockets do not get through"},
		{name: "the path is kept", mistakes: []string{":8080/;", ":8080;"}, shown: "end the address after proxy_pass with a slash"},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := startProxied(t, c.mistakes...)
			response, page := p.request(t, "GET", proxiedPage, "", nil)
			if (response.StatusCode == http.StatusOK) != (c.shown == "") || !strings.Contains(string(page), c.shown) {
				t.Errorf("the page is %s: %.300s", response.Status, page)
			}
			for _, path := range []string{"api/live", "api/classroom", "api/classroom/store"} {
				conn, err := p.dial(path)
				if (err == nil) != (c.logged+c.shown == "") {
					t.Errorf("%s: error %v", path, err)
				}
				if err == nil {
					_ = conn.Close()
				}
			}
			eventually(t, "the server logs "+c.logged, func() bool { return strings.Contains(p.output(t, "raftplay"), c.logged) })
		})
	}
}
