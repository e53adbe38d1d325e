package classroom

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/gorilla/websocket"

	"raftplay/server/internal/classroom/clusters"
	"raftplay/server/internal/classroom/room"
)

// The limits of package room that these tests reach.
const ownNameRunes, questionRunes, moreMax, crowdMin = 24, 200, 100, 4

// What pages are told, as far as package room does not export it.
var (
	errClosed    = errors.New("your teacher lets nobody else join: ask to be let in")
	errSingle    = errors.New("your teacher allows only one device here: close the other tabs")
	errManyRooms = errors.New("this server has too many classes: try again later")
	errManyTabs  = errors.New("this device has joined too often: close its other tabs")
	errSameCode  = errors.New("your class has ended, because another one has the same code: open a new one")
)

// page is a device of a test. It knows the newest value of everything that it was told.
type page struct {
	t    testing.TB
	conn *websocket.Conn
	told map[string]any
	copy roomCopy // nil unless it is a teacher's page that keeps one
}

func serve(t testing.TB, limits Limits) (url string) {
	_, url = serveRooms(t, limits)
	return url
}

func serveRooms(t testing.TB, limits Limits) (rooms *Rooms, url string) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return serveOn(t, listener, limits), "ws://" + listener.Addr().String()
}

func serveOn(t testing.TB, listener net.Listener, limits Limits) *Rooms {
	rooms := New([]string{"10.0.0.1:8080"}, limits)
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if from := r.URL.Query().Get("from"); from != "" {
			r.RemoteAddr = from + ":1"
		}
		rooms.ServeHTTP(w, r)
	})}
	go func() { _ = server.Serve(listener) }() // until Close
	t.Cleanup(func() {
		rooms.Close()
		_ = server.Close()
	})
	return rooms
}

// connect opens a connection, and sends a first message.
func connect(t testing.TB, url, first string, a ...any) *page {
	t.Helper()
	conn, _, err := dialer.Dial(url, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	answerPings(conn)
	p := &page{t: t, conn: conn, told: map[string]any{}}
	p.send(first, a...)
	return p
}

func openRoom(t testing.TB, url string) (teacher *page, code string) {
	teacher = connect(t, url, `{"open":{}}`)
	teacher.await("code")
	return teacher, teacher.told["code"].(string)
}

// join connects a new device, or again that of another page.
func join(t testing.TB, url, code string, again ...*page) *page {
	t.Helper()
	token := ""
	if len(again) > 0 {
		token = again[0].told["device"].(string)
	}
	p := connect(t, url, `{"join":{"code":%q,"device":%q}}`, code, token)
	p.await("device")
	return p
}

func (p *page) send(message string, a ...any) {
	p.t.Helper()
	if err := p.conn.WriteMessage(websocket.TextMessage, fmt.Appendf(nil, message, a...)); err != nil {
		p.t.Fatal(err)
	}
}

// read reports whether there was another message before the connection ended.
func (p *page) read() bool {
	p.t.Helper()
	_ = p.conn.SetReadDeadline(time.Now().Add(time.Minute))
	_, raw, err := p.conn.ReadMessage()
	if err != nil {
		if strings.Contains(err.Error(), "timeout") {
			p.t.Fatalf("no message; told so far: %v", p.told)
		}
		return false
	}
	if err := json.Unmarshal(raw, &p.told); err != nil {
		p.t.Fatal(err)
	}
	p.copy.update(p.told)
	return true
}

// await reads until the page was told something: the value at a path of keys, or any value for the path.
func (p *page) await(path string, want ...any) {
	p.t.Helper()
	for {
		var value any = p.told
		for key := range strings.SplitSeq(path, ".") {
			object, _ := value.(map[string]any)
			value = object[key]
		}
		if len(want) == 0 && value != nil || len(want) > 0 && reflect.DeepEqual(value, want[0]) {
			return
		}
		if !p.read() {
			p.t.Fatalf("the connection ended before %s was %v; told so far: %v", path, want, p.told)
		}
	}
}

func (p *page) awaitFailure(want error) {
	p.t.Helper()
	for p.read() {
	}
	if p.told["failure"] != want.Error() {
		p.t.Errorf("failed with %v, not with %q", p.told["failure"], want)
	}
}

func numbers(n ...float64) any {
	list := make([]any, len(n))
	for i := range n {
		list[i] = n[i]
	}
	return list
}

func TestADeviceThatJoinsLateOrReturnsSeesThePresent(t *testing.T) {
	url := serve(t, DefaultLimits)
	teacher, code := openRoom(t, url)
	early := join(t, url, strings.ToLower(code))
	teacher.send(`{"shown":{"run":"a"},"position":1}`)
	teacher.send(`{"position":2,"more":"b"}`)
	early.await("position", 2.0)
	teacher.send(`{"more":"c"}`)
	early.await("more", []any{"c"}) // It has got "b" before.
	teacher.send(`{"ask":{"id":"a/1","answers":3}}`)
	late := join(t, url, code)
	late.await("shown.run", "a")
	late.await("more", []any{"b", "c"})
	late.await("position", 2.0)
	late.await("question.open", true)
	if late.told["counts"] != nil || late.told["secret"] != nil {
		t.Errorf("a student was told %v", late.told)
	}
	late.send(`{"vote":{"question":"a/1","answer":2}}`)
	teacher.await("counts.voted", 1.0)
	late.conn.Close()
	teacher.await("counts.devices", 1.0)
	join(t, url, code, late).await("vote", map[string]any{"question": "a/1", "answer": 2.0})
	teacher.await("counts.devices", 2.0)
	teacher.send(`{"shown":{"run":"d"}}`)
	early.await("shown.run", "d")
	last := join(t, url, code)
	last.await("shown.run", "d")
	if last.told["more"] != nil {
		t.Errorf("%v belongs to another run", last.told["more"])
	}
}

func TestTheLastVoteOfADeviceCountsUntilTheTeacherShowsTheResult(t *testing.T) {
	url := serve(t, DefaultLimits)
	teacher, code := openRoom(t, url)
	first, second := join(t, url, code), join(t, url, code)
	students := []*page{first, second, join(t, url, code, second)}
	teacher.send(`{"ask":{"id":"q","answers":3}}`)
	for i, answer := range []int{0, 1, 2} {
		students[i].await("question.open", true)
		students[i].send(`{"vote":{"question":"q","answer":%d}}`, answer)
		teacher.await("counts.voted", float64(min(i+1, 2)))
	}
	// Votes for nothing that was asked do not count.
	for _, vote := range []string{`{"question":"q","answer":3}`, `{"question":"q","answer":-1}`, `{"question":"p","answer":0}`} {
		students[0].send(`{"vote":%s}`, vote)
	}
	students[0].send(`{"vote":{"question":"q","answer":1}}`)
	students[0].send(`{"nothing":1}`)
	third := join(t, url, code)
	third.send(`{"vote":{"question":"q","answer":1}}`)
	teacher.await("counts.voted", 3.0)
	teacher.send(`{"reveal":true}`)
	students[0].await("question.open", false)
	result := students[0].told["question"].(map[string]any)["results"].([]any)[0].([]any)
	if total := result[0].(float64) + result[1].(float64) + result[2].(float64); total != 3 {
		t.Errorf("three devices have voted, and the result is %v", result)
	}
	students[0].send(`{"vote":{"question":"q","answer":0}}`) // too late
	students[0].conn.Close()
	teacher.await("counts.devices", 2.0) // so the vote has been read
	third.await("question.open", false)
	teacher.send(`{"again":true}`)
	third.await("question.open", true)
	third.send(`{"vote":{"question":"q","answer":0}}`)
	teacher.await("counts.voted", 1.0)
	teacher.send(`{"reveal":true}`)
	students[1].await("question.results", []any{result, numbers(1, 0, 0)})
}

func TestTextOfPeopleIsOneShortLine(t *testing.T) {
	url := serve(t, DefaultLimits)
	teacher, code := openRoom(t, url)
	student := join(t, url, code)
	friendly := student.told["name"]
	teacher.send(`{"ask":{"id":"q","answers":2}}`)
	student.await("question.open", true)
	student.send(`{"name":"too early"}`)
	student.send(`{"vote":{"question":"q","answer":0}}`)
	teacher.await("counts.voted", 1.0)
	teacher.send(`{"rules":{"ownNames":true}}`)
	student.await("rules.ownNames", true)
	if student.told["name"] != friendly {
		t.Errorf("%v may not be called %v yet", friendly, student.told["name"])
	}
	other := join(t, url, code)
	student.send(`{"name":%q}`, other.told["name"])
	student.send(`{"name":"  <b>\u202eAda\n\u0000 %s"}`, strings.Repeat("a", 100))
	student.await("name", "<b> Ada "+strings.Repeat("a", ownNameRunes-8))
	join(t, url, code, student).await("name", student.told["name"])
	teacher.send(`{"rules":{}}`)
	student.await("name", friendly)

	teacher.send(`{"ask":{"id":"own","answers":2,"own":{"text":"<script>\u2028%s","answers":["yes\u0007","no"]}}}`, strings.Repeat("x", 1000))
	student.await("question.own.answers", []any{"yes", "no"})
	if text := student.told["question"].(map[string]any)["own"].(map[string]any)["text"]; text != "<script> "+strings.Repeat("x", questionRunes-9) {
		t.Errorf("the question is %q", text)
	}
	teacher.send(`{"ask":{"id":"wrong","answers":3,"own":{"text":"?","answers":["a","b"]}}}`)
	teacher.send(`{"ask":{"id":"stores","answers":7,"own":{"text":"Which?"}}}`)
	student.await("question.id", "stores")
}

func TestATeacherDecidesAboutTheDevices(t *testing.T) {
	url := serve(t, DefaultLimits)
	teacher, code := openRoom(t, url)
	student := join(t, url, code)
	teacher.send(`{"rules":{"locked":true,"closed":true,"back":1},"timerMillis":60000}`)
	student.await("rules.locked", true)
	student.await("rules.back", 1.0)
	for student.told["timerMillis"].(float64) <= 0 {
		student.read()
	}
	if left := student.told["timerMillis"].(float64); left > 60000 {
		t.Errorf("%v ms are left of a minute", left)
	}
	connect(t, url, `{"join":{"code":%q}}`, code).awaitFailure(errClosed)
	connect(t, url, `{"join":{"code":%q,"device":%q}}`, code, strings.Repeat("0", 64)).awaitFailure(errClosed)
	join(t, url, code, student)
	teacher.send(`{"timerMillis":0}`)
	student.await("timerMillis", 0.0)
}

func TestAStudentCannotTeach(t *testing.T) {
	url := serve(t, DefaultLimits)
	teacher, code := openRoom(t, url)
	teacher.send(`{"shown":{"lesson":"a"},"ask":{"id":"q","answers":2}}`)
	student, other := join(t, url, code), join(t, url, code)
	student.await("question.open", true)
	for _, message := range []string{
		`{"shown":{"lesson":"b"}}`, `{"more":"c"}`, `{"position":7}`, `{"reveal":true}`, `{"ask":{"id":"mine","answers":2}}`,
		`{"rules":{"locked":true}}`, `{"timerMillis":1000}`, `{"removeCrowd":true}`, `{"end":true}`,
	} {
		student.send("%s", message)
	}
	student.send(`{"vote":{"question":"q","answer":1}}`) // is read after the others
	teacher.await("counts.voted", 1.0)
	other.await("question.id", "q")
	if other.told["position"] != nil || other.told["more"] != nil || other.told["rules"] != nil || !reflect.DeepEqual(other.told["shown"], map[string]any{"lesson": "a"}) {
		t.Errorf("the class was told %v", other.told)
	}
	connect(t, url, `{"open":{"code":%q,"secret":"guessed"}}`, code).awaitFailure(room.ErrNotYourRoom)
	connect(t, url, `not JSON`).awaitFailure(room.ErrMessage)
	for range studentBurst + studentPerSecond*20 {
		if student.conn.WriteMessage(websocket.TextMessage, []byte(`{}`)) != nil {
			break
		}
	}
	for student.read() {
	}
	teacher.await("counts.devices", 1.0)
	teacher.send(`{"end":true}`)
	other.awaitFailure(clusters.ErrEnded)
}

func TestRoomsAreLimited(t *testing.T) {
	limits := DefaultLimits
	limits.RoomsMax, limits.DevicesMax, limits.ConnectionsPerDeviceMax, limits.WrongCodeDelay = 1, 2, 2, time.Millisecond
	url := serve(t, limits)
	teacher, code := openRoom(t, url)
	connect(t, url, `{"open":{}}`).awaitFailure(errManyRooms)
	connect(t, url, `{"join":{"code":"nope"}}`).awaitFailure(room.ErrWrongCode)
	leaves, stays := join(t, url, code), join(t, url, code)
	join(t, url, code, stays)
	connect(t, url, `{"join":{"code":%q,"device":%q}}`, code, stays.told["device"]).awaitFailure(errManyTabs)
	connect(t, url, `{"join":{"code":%q}}`, code).awaitFailure(clusters.ErrFull)
	teacher.await("counts.devices", 2.0)
	leaves.conn.Close()
	teacher.await("counts.devices", 1.0)
	join(t, url, code)
	for range moreMax + 1 {
		teacher.send(`{"more":1}`)
	}
	teacher.awaitFailure(room.ErrMessage)
}

func TestAPersonWithManyDevicesIsNoticed(t *testing.T) {
	limits := DefaultLimits
	limits.DevicesMax = 10
	url := serve(t, limits)
	teacher, code := openRoom(t, url)
	for n := range crowdMin {
		join(t, fmt.Sprintf("%s?from=10.0.0.%d", url, n), code)
	}
	alone := url + "?from=10.0.0.66"
	var crowd []*page
	for range 6 {
		crowd = append(crowd, join(t, alone, code))
	}
	teacher.await("counts.crowd", 6.0)
	connect(t, alone, `{"join":{"code":%q}}`, code).awaitFailure(clusters.ErrFull)
	join(t, url+"?from=10.0.0.44", code) // The room is full, but not of people.
	teacher.await("counts.crowd", 5.0)
	teacher.send(`{"removeCrowd":true}`)
	teacher.await("counts.crowd", 0.0)
	for _, p := range crowd {
		for p.read() {
		}
	}
	join(t, alone, code, crowd[0])
	connect(t, alone, `{"join":{"code":%q,"device":%q}}`, code, crowd[1].told["device"]).awaitFailure(errSingle)
	teacher.await("counts.devices", 6.0)
}

func TestARoomWaitsForItsTeacherAndThenEnds(t *testing.T) {
	limits := DefaultLimits
	limits.TeacherAwayMax = 50 * time.Millisecond
	url := serve(t, limits)
	teacher, code := openRoom(t, url)
	student := join(t, url, code)
	teacher.conn.Close()
	student.awaitFailure(clusters.ErrEnded)
	// Another server does not know the room. Its teacher continues it.
	url = serve(t, DefaultLimits)
	again := connect(t, url, `{"open":{"code":%q,"secret":%q}}`, code, teacher.told["secret"])
	again.await("code", code)
	again.send(`{"rules":{"closed":true}}`)
	again.await("rules.closed", true)
	if same := join(t, url, code, student); same.told["name"] != student.told["name"] {
		t.Errorf("%v is now called %v", student.told["name"], same.told["name"])
	}
}
