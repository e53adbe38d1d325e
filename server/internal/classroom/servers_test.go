package classroom

import (
	"bufio"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"raftplay/internal/testing/skip"
	"raftplay/server/internal/classroom/clusters"
	"raftplay/server/internal/classroom/room"
	"raftplay/server/internal/live/auth"
	"raftplay/server/internal/view/gateway"
)

// natsVariable makes the test binary a server that shares its rooms.
const natsVariable = "RAFTPLAY_TEST_NATS"

func TestMain(m *testing.M) {
	if urls := os.Getenv(natsVariable); urls != "" {
		fmt.Fprintln(os.Stderr, runServer(urls))
		os.Exit(1)
	}
	os.Exit(m.Run())
}

// sharingLimits let a server notice soon that another one is gone.
var sharingLimits = func() Limits {
	limits := DefaultLimits
	limits.ServerSilentMax, limits.WrongCodeDelay = time.Second, time.Millisecond
	return limits
}()

func runServer(urls string) error {
	rooms := New(nil, sharingLimits)
	if err := rooms.Share(urls, slog.Default()); err != nil {
		return err
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	fmt.Printf("listening on %s\n", listener.Addr())
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin) // until the test has ended, in whatever way
		os.Exit(0)
	}()
	return http.Serve(listener, rooms)
}

// program is a process that says on which address it listens.
type program struct {
	t       testing.TB
	command *exec.Cmd
	address string
}

var listensOn = regexp.MustCompile(`(?i)listening .*on (127\.0\.0\.1:\d+)`)

func start(t testing.TB, command *exec.Cmd) *program {
	t.Helper()
	output, input, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer input.Close()
	command.Stdout, command.Stderr = input, input
	if _, err := command.StdinPipe(); err != nil {
		t.Fatal(err)
	}
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	p := &program{t: t, command: command}
	t.Cleanup(p.kill)
	lines := bufio.NewScanner(output)
	for p.address == "" && lines.Scan() {
		if found := listensOn.FindStringSubmatch(lines.Text()); found != nil {
			p.address = found[1]
		}
	}
	if p.address == "" {
		t.Fatalf("%s does not listen", command)
	}
	go func() {
		defer output.Close()
		_, _ = io.Copy(io.Discard, output)
	}()
	return p
}

// kill ends the process as kill -9 does.
func (p *program) kill() {
	_ = p.command.Process.Kill()
	_ = p.command.Wait()
}

// startNATS starts a NATS server at an address; with port -1, at a free one.
func startNATS(t testing.TB, address string) *program {
	t.Helper()
	skip.WithoutTool(t, "nats-server")
	host, port, _ := strings.Cut(address, ":")
	return start(t, exec.Command("nats-server", "--addr", host, "--port", port))
}

func startServer(t testing.TB, urls string) *program {
	t.Helper()
	command := exec.Command(os.Args[0])
	command.Env = append(os.Environ(), natsVariable+"="+urls)
	return start(t, command)
}

// balancer gives each connection to the next server that runs.
type balancer struct {
	servers []atomic.Pointer[program]
	url     string
}

func balance(t testing.TB, servers ...*program) *balancer {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	b := &balancer{servers: make([]atomic.Pointer[program], len(servers)), url: "ws://" + listener.Addr().String()}
	for i, s := range servers {
		b.servers[i].Store(s)
	}
	go func() {
		for next := 0; ; next++ {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			var server net.Conn
			for server == nil {
				if server, err = net.Dial("tcp", b.servers[next%len(servers)].Load().address); err != nil {
					next++
				}
			}
			forward := func(to, from net.Conn) {
				_, _ = io.Copy(to, from)
				to.Close()
			}
			go forward(server, client)
			go forward(client, server)
		}
	}()
	return b
}

// enter joins as a page does, which tries again until its server knows the room.
func enter(t testing.TB, url, code string, again ...*page) *page {
	t.Helper()
	token := ""
	if len(again) > 0 {
		token = again[0].told["device"].(string)
	}
	for {
		p := connect(t, url, `{"join":{"code":%q,"device":%q}}`, code, token)
		if p.read(); p.told["failure"] == nil {
			p.await("device")
			return p
		}
		if p.told["failure"] != room.ErrWrongCode.Error() {
			t.Fatal(p.told["failure"])
		}
	}
}

func (p *page) vote(question string, answer int) {
	p.t.Helper()
	p.await("question.id", question)
	p.await("question.open", true)
	p.send(`{"vote":{"question":%q,"answer":%d}}`, question, answer)
	p.send(`{"key":{"id":%d}}`, answer) // The response comes after the vote has been counted.
	p.await("answer.id", float64(answer))
}

func TestAClassContinuesOnAnotherServer(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	broker := startNATS(t, "127.0.0.1:-1")
	url := "nats://" + broker.address
	first, second := startServer(t, url), startServer(t, url)
	class := balance(t, first, second)

	// The balancer takes turns, so the teacher and b are at the first server, and a and c at the second.
	teacher, code := openRoom(t, class.url)
	teacher.send(`{"shown":{"run":"r"},"ask":{"id":"q","answers":4}}`)
	teacher.send(`{"more":"s","position":7}`)
	a := enter(t, "ws://"+second.address, code)
	b := enter(t, "ws://"+first.address, code)
	c := enter(t, "ws://"+second.address, code)
	teacher.send(`{"clusters":{"invite":true}}`)
	a.await("clustersElsewhere", true)
	for i, p := range []*page{a, b, c} {
		p.vote("q", i)
	}
	teacher.await("counts.devices", 3.0)
	teacher.await("counts.voted", 3.0)

	first.kill()
	for teacher.read() || b.read() {
	}
	secret := teacher.told["secret"]
	teacher = connect(t, class.url, `{"open":{"code":%q,"secret":%q}}`, code, secret)
	teacher.send(`{"clusters":{"restore":[]}}`) // as the page does
	teacher.send(`{"shown":{"run":"r"},"ask":{"id":"q","answers":4}}`)
	teacher.await("clusters.ready", 0.0) // although the first server still counts
	b = enter(t, class.url, code, b)
	b.await("vote.answer", 1.0)
	b.vote("q", 3)
	teacher.await("counts.devices", 3.0)
	teacher.await("counts.voted", 3.0)
	teacher.send(`{"reveal":true}`)
	for _, p := range []*page{a, b, c} {
		p.await("question.results", []any{numbers(1, 0, 1, 1)})
	}

	// A new server learns everything. While NATS is away, each server goes on with what it knows.
	third := startServer(t, url)
	class.servers[0].Store(third)
	d := enter(t, "ws://"+third.address, code)
	d.await("shown.run", "r")
	d.await("question.results", []any{numbers(1, 0, 1, 1)})
	teacher.send(`{"again":true}`)
	d.await("question.open", true)
	teacher.await("counts.voted", 0.0)
	broker.kill()
	d.vote("q", 2)
	a.vote("q", 0)
	teacher.send(`{"position":8}`)
	a.await("position", 8.0)
	startNATS(t, broker.address)
	d.await("position", 8.0)
	b.vote("q", 2)
	teacher.await("counts.devices", 4.0)
	teacher.await("counts.voted", 3.0)
	teacher.send(`{"reveal":true}`)
	d.await("question.results", []any{numbers(1, 0, 1, 1), numbers(1, 0, 2, 0)})
	teacher.send(`{"end":true}`)
	d.awaitFailure(clusters.ErrEnded)
}

func TestTheOlderOfTwoClassesKeepsTheirCode(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	broker := startNATS(t, "127.0.0.1:-1")
	broker.kill()
	var urls []string
	for range 2 {
		rooms, url := serveRooms(t, sharingLimits)
		rooms.ServerCluster = &ServerCluster{Tokens: auth.Fixed("", "")}
		rooms.NewLiveHandler = func(gateway.Opener, *auth.Tokens) (LiveHandler, error) {
			return fakeLive{http.NotFoundHandler()}, nil
		}
		if err := rooms.Share("nats://"+broker.address, slog.New(slog.DiscardHandler)); err != nil {
			t.Fatal(err)
		}
		urls = append(urls, url)
	}
	const code = "ACDEF"
	open := func(url, letter string) *page {
		return connect(t, url, `{"open":{"code":%q,"secret":%q}}`, code, strings.Repeat(letter, 26))
	}
	older := open(urls[0], "o")
	older.await("code", code)
	newer := open(urls[1], "n")
	newer.await("code", code)
	startNATS(t, broker.address)
	newer.awaitFailure(errSameCode)

	student := enter(t, urls[1], code)
	older.await("counts.elsewhere", 1.0)
	older.send(`{"rules":{"locked":true},"timerMillis":60000}`)
	student.await("rules.locked", true)
	for student.told["timerMillis"].(float64) <= 0 {
		student.read()
	}
	older.send(`{"clusters":{"invite":true}}`)
	older.await("clusters.ready", 0.0)
	student.await("clustersElsewhere", true)
	open(urls[1], "g").awaitFailure(room.ErrNotYourRoom)

	watcher := join(t, urls[0], code)
	older.send(`{"shown":{"live":true},"live":""}`)
	watcher.await("live.id")

	// The teacher's page gets to the other server.
	older.conn.Close()
	again := open(urls[1], "o")
	again.await("rules.locked")
	for watcher.told["live"] != nil || watcher.told["device"] == nil { // Each description of the device says whether it may watch.
		delete(watcher.told, "live")
		delete(watcher.told, "device")
		watcher.read()
	}
	again.send(`{"clusters":{"invite":true}}`)
	again.await("clusters.ready", 0.0)
	early := enter(t, urls[0], code)
	early.await("clustersElsewhere", true)
	early.await("clusters", nil)
	again.send(`{"end":true}`)
	student.awaitFailure(clusters.ErrEnded)
	early.awaitFailure(clusters.ErrEnded)
}
