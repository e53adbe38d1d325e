package classroom

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"raftplay/internal/testing/skip"
	"raftplay/server/internal/classroom/clusters"
	"raftplay/server/internal/live/auth"
	"raftplay/server/internal/view/gateway"
)

// busyClass is a class with an open question. From hold until release, its lock is held, and the vote of its student waits for it.
type busyClass struct {
	rooms         *Rooms
	url, code     string
	teacher       *page
	student       *page
	hold, release func()
}

// openBusyClass relies on a room holding its lock while it asks for the handler of the server's cluster. With natsURL, the server shares
// its classes.
func openBusyClass(t *testing.T, limits Limits, natsURL string) *busyClass {
	b, blocked, released := &busyClass{}, make(chan struct{}), make(chan struct{})
	b.rooms, b.url = serveRooms(t, limits)
	b.release = sync.OnceFunc(func() { close(released) })
	t.Cleanup(b.release)
	b.rooms.ServerCluster = &ServerCluster{Tokens: auth.Fixed("", "")}
	b.rooms.NewLiveHandler = func(gateway.Opener, *auth.Tokens) (LiveHandler, error) {
		close(blocked)
		<-released
		return fakeLive{http.NotFoundHandler()}, nil
	}
	if natsURL != "" {
		mustShare(t, b.rooms, natsURL)
	}
	b.teacher, b.code = openRoom(t, b.url)
	b.student = join(t, b.url, b.code)
	b.teacher.send(askLeader)
	b.student.await("question.open", true)
	b.hold = func() {
		b.teacher.send(`{"shown":{"live":true},"live":""}`)
		<-blocked
		b.student.send(`{"vote":{"question":"a/1","answer":0}}`)
	}
	return b
}

func mustShare(t *testing.T, rooms *Rooms, natsURL string) {
	if err := rooms.Share(natsURL, slog.New(slog.DiscardHandler)); err != nil {
		t.Fatal(err)
	}
}

func TestAClassThatHoldsItsLockDelaysNoOther(t *testing.T) {
	limits := DefaultLimits
	limits.RoomsMax, limits.TeacherAwayMax = 2, time.Millisecond
	busy := openBusyClass(t, limits, "")
	busy.hold()
	late := connect(t, busy.url, `{"join":{"code":%q}}`, busy.code)
	otherTab := connect(t, busy.url, `{"open":{"code":%q,"secret":%q}}`, busy.code, busy.teacher.told["secret"])

	teacher, code := openRoom(t, busy.url)
	student := join(t, busy.url, code)
	teacher.send(askLeader)
	student.vote("a/1", 1)
	teacher.await("counts.voted", 1.0)
	teacher.send(`{"reveal":true}`)
	student.await("question.results", []any{numbers(0, 1)})
	if status, _ := downloadVotes(t, busy.url, code, teacher.told["secret"]); status != http.StatusOK {
		t.Errorf("the votes have status %d", status)
	}

	// The rooms are counted and limited, and one without a teacher ends.
	counted := httptest.NewRecorder()
	if busy.rooms.ServeHTTP(counted, httptest.NewRequest(http.MethodGet, "/classroom.json", nil)); counted.Body.String() != `{"rooms":2}`+"\n" {
		t.Errorf("the server has %s", counted.Body)
	}
	connect(t, busy.url, `{"open":{}}`).awaitFailure(errManyRooms)
	teacher.conn.Close()
	student.awaitFailure(clusters.ErrEnded)
	openRoom(t, busy.url)

	busy.release()
	late.await("device")
	otherTab.await("counts.voted", 1.0)
}

func TestAClassThatHoldsItsLockDelaysTheSharingOfNoOther(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	natsURL := "nats://" + startNATS(t, "127.0.0.1:-1").address
	busy := openBusyClass(t, sharingLimits, natsURL)
	second, secondURL := serveRooms(t, sharingLimits)
	mustShare(t, second, natsURL)
	remote := enter(t, secondURL, busy.code)
	remote.await("question.open", true)
	busy.hold()
	remote.vote("a/1", 1) // Its update arrives before all that follow, and has to wait.

	// A new server asks for everything, and for a file. Then it goes silent.
	teacher, code := openRoom(t, busy.url)
	transfer(t, busy.url, code, "a", teacher.told["secret"], []byte("a file"))
	teacher.send(`{"shown":{"file":"a"}}`)
	teacher.send(askLeader)
	third, thirdURL := serveRooms(t, sharingLimits)
	mustShare(t, third, natsURL)
	a, b := enter(t, secondURL, code), enter(t, thirdURL, code)
	a.vote("a/1", 0)
	b.vote("a/1", 1)
	if _, got := transfer(t, thirdURL, code, "a", b.told["device"], nil); string(got) != "a file" {
		t.Errorf("the file is %q", got)
	}
	teacher.await("counts.voted", 2.0)
	teacher.await("counts.devices", 2.0)
	third.Close()
	teacher.await("counts.devices", 1.0)
	teacher.send(`{"reveal":true}`)
	a.await("question.results", []any{numbers(1, 1)})
	teacher.send(`{"end":true}`)
	a.awaitFailure(clusters.ErrEnded)

	busy.release()
	busy.teacher.await("counts.voted", 2.0)
}
