package classroom

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftplay/internal/testing/skip"
	"raftplay/server/internal/classroom/clusters"
	"raftplay/server/internal/classroom/room"
)

// pieceBytes is how much of a file servers send each other at once.
const pieceBytes = 512 << 10

// transfer uploads a file, or fetches it if body is nil, and returns the status and what was received.
func transfer(t testing.TB, url, code, id string, token any, body []byte) (status int, received []byte) {
	t.Helper()
	method := http.MethodPut
	if body == nil {
		method = http.MethodGet
	}
	request, err := http.NewRequest(method, fmt.Sprintf("http%s%s%s/%s", strings.TrimPrefix(url, "ws"), filePath, code, id), bytes.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Authorization", fmt.Sprintf("Bearer %v", token))
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	received, err = io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, received
}

func TestOnlyAClassGetsItsTeachersFile(t *testing.T) {
	limits := DefaultLimits
	limits.FileBytesMax = 100
	_, url := serveRooms(t, limits)
	teacher, code := openRoom(t, url)
	student := join(t, url, code)
	other, otherCode := openRoom(t, url)
	stranger := join(t, url, otherCode)
	secret, device := teacher.told["secret"], student.told["device"]
	recording := bytes.Repeat([]byte("r"), 100)

	if status, _ := transfer(t, url, code, "a", secret, recording); status != http.StatusOK {
		t.Fatalf("the teacher's upload has status %d", status)
	}
	teacher.await("file", "a")
	if _, got := transfer(t, url, code, "a", device, nil); !bytes.Equal(got, recording) {
		t.Errorf("a student got %q", got)
	}
	for _, c := range []struct {
		what, code, id string
		token          any
		body           []byte
		want           int
	}{
		{"a device of another class", code, "a", stranger.told["device"], nil, http.StatusNotFound},
		{"somebody with only the code", code, "a", "", nil, http.StatusNotFound},
		{"a guessed code", "ACDEF", "a", device, nil, http.StatusNotFound},
		{"a file that was never there", code, "b", device, nil, http.StatusNotFound},
		{"an upload by a student", code, "b", device, []byte("x"), http.StatusForbidden},
		{"an upload by another teacher", code, "b", other.told["secret"], []byte("x"), http.StatusForbidden},
		{"an upload to no class", "ACDEF", "b", secret, []byte("x"), http.StatusForbidden},
		{"a large upload", code, "b", secret, make([]byte, 101), http.StatusRequestEntityTooLarge},
	} {
		if status, _ := transfer(t, url, c.code, c.id, c.token, c.body); status != c.want {
			t.Errorf("%s: status %d, not %d", c.what, status, c.want)
		}
	}

	transfer(t, url, code, "c", secret, []byte("new"))
	teacher.await("file", "c")
	if status, _ := transfer(t, url, code, "a", device, nil); status != http.StatusNotFound {
		t.Errorf("the file that was replaced has status %d", status)
	}
}

func TestTheDiskKeepsNoFileThatNoClassShows(t *testing.T) {
	folder := t.TempDir()
	t.Setenv("TMPDIR", folder)
	rooms, url := serveRooms(t, DefaultLimits)
	teacher, code := openRoom(t, url)
	student := join(t, url, code)
	show := func(id string) *room.File {
		transfer(t, url, code, id, teacher.told["secret"], []byte(id))
		return rooms.openFile(code, id, fmt.Sprint(student.told["device"]))
	}
	first, second := show("a"), show("b")
	if _, err := second.Disk.Stat(); err != nil {
		t.Error(err)
	}
	if names, err := os.ReadDir(folder); err != nil || len(names) > 0 {
		t.Errorf("a server that is killed would leave %v, %v", names, err)
	}
	teacher.send(`{"end":true}`)
	student.awaitFailure(clusters.ErrEnded)
	for i, f := range []*room.File{first, second} {
		if _, err := f.Disk.Stat(); !errors.Is(err, os.ErrClosed) {
			t.Errorf("file %d is still there: %v", i+1, err)
		}
	}
}

func TestAServerWithoutRoomForAFileRefusesIt(t *testing.T) {
	t.Setenv("TMPDIR", filepath.Join(t.TempDir(), "missing"))
	_, url := serveRooms(t, DefaultLimits)
	teacher, code := openRoom(t, url)
	if status, said := transfer(t, url, code, "a", teacher.told["secret"], []byte("a")); status != http.StatusInsufficientStorage {
		t.Errorf("status %d: %s", status, said)
	}
}

func TestAnUploadThatDoesNotContinueEndsWithTheNextOne(t *testing.T) {
	_, url := serveRooms(t, DefaultLimits)
	teacher, code := openRoom(t, url)
	begin := func() net.Conn {
		conn, err := net.Dial("tcp", strings.TrimPrefix(url, "ws://"))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { conn.Close() })
		fmt.Fprintf(conn, "PUT %s%s/a HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nAuthorization: Bearer %v\r\nContent-Length: %d\r\n\r\n",
			filePath, code, teacher.told["secret"], pieceBytes)
		if line, err := bufio.NewReader(conn).ReadString('\n'); !strings.Contains(line, "100 Continue") {
			t.Fatalf("the server answers %q, %v", line, err)
		}
		return conn
	}
	first := begin()
	begin()
	if left, _ := io.ReadAll(first); !bytes.Contains(left, []byte(errFileBroken.Error())) {
		t.Errorf("another upload has ended the first one with %q", left)
	}
}

func TestADeviceAtAnotherServerGetsTheTeachersFile(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	broker := startNATS(t, "127.0.0.1:-1")
	var urls []string
	for range 2 {
		rooms, url := serveRooms(t, sharingLimits)
		if err := rooms.Share("nats://"+broker.address, slog.New(slog.DiscardHandler)); err != nil {
			t.Fatal(err)
		}
		urls = append(urls, url)
	}
	teacher, code := openRoom(t, urls[0])
	student := enter(t, urls[1], code)
	recording := bytes.Repeat([]byte("0123456789"), pieceBytes/5)
	transfer(t, urls[0], code, "a", teacher.told["secret"], recording)
	teacher.send(`{"shown":{"file":"a"}}`)
	student.await("shown.file", "a")
	if status, got := transfer(t, urls[1], code, "a", student.told["device"], nil); !bytes.Equal(got, recording) {
		t.Errorf("status %d, and %d bytes of %d", status, len(got), len(recording))
	}
}
