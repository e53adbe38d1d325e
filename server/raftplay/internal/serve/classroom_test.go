package serve

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gorilla/websocket"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/testing/skip"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/clitest"
)

// A class whose devices are all clients has a cluster on the server.
func TestAClassWatchesItsCluster(t *testing.T) {
	skip.Long(t)
	p := program.Start(t, "serve", "--classroom", "--listen", "127.0.0.1:0")
	conn, _, err := websocket.DefaultDialer.Dial("ws"+strings.TrimPrefix(p.URL, "http")+"api/classroom", nil)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	var room struct {
		Code     string
		Secret   string
		Clusters struct {
			Clusters []struct{ ID string }
		}
	}
	for _, request := range []string{`{"open":{}}`, `{"clusters":{"invite":true}}`, `{"clusters":{"divide":3}}`} {
		if err := conn.WriteMessage(websocket.TextMessage, []byte(request)); err != nil {
			t.Fatal(err)
		}
	}
	_ = conn.SetReadDeadline(time.Now().Add(clitest.HangLimit))
	for len(room.Clusters.Clusters) == 0 || room.Secret == "" {
		if err := conn.ReadJSON(&room); err != nil {
			t.Fatal(err)
		}
	}
	attachWith := func(token string) (*testViewer, *sessionpb.Frame) {
		v := dial(t, p, "api/classroom/live/"+room.Code+"/"+room.Clusters.Clusters[0].ID)
		return v, v.request(&sessionpb.Request{Attach: &sessionpb.Attach{ProtocolVersion: 1, Token: token}})
	}
	if _, first := attachWith("a-student-who-guesses"); first.GetClosed() == "" {
		t.Errorf("somebody without the teacher's secret sees %v", first)
	}
	teacher, first := attachWith(room.Secret)
	teacher.hello = first.GetHello()
	teacher.until("a leader", func() bool { return teacher.leader() != 0 })
	if r := teacher.act(put("city", "Oslo")); r.GetFailure() != "" {
		t.Errorf("put: %v", r)
	}
	teacher.until("the put on every store", func() bool {
		return !slices.ContainsFunc([]uint64{1, 2, 3}, func(id uint64) bool { return teacher.applied[id]["city"] != "Oslo" })
	})
	if r := teacher.send(getKeys("ci")); len(r.GetKeys().GetRows()) != 1 {
		t.Errorf("the teacher's page of keys is %v", r)
	}
	teacher.until("messages that are sent and arrive", func() bool { return teacher.flights > 3 })

	teacher.mustLackPlayground()

	// What a phone writes is a command, and not load.
	if err := conn.WriteJSON(map[string]any{"key": map[string]any{"cluster": room.Clusters.Clusters[0].ID, "key": "phone", "value": "Lima"}}); err != nil {
		t.Fatal(err)
	}
	teacher.until("the phone's put", func() bool { _, started := teacher.workloadClients["phone"]; return started })
	if client := teacher.workloadClients["phone"]; client != 0 {
		t.Errorf("the phone is client %d of a workload", client)
	}

	leader := teacher.leader()
	crash := &sessionpb.Action{Action: &sessionpb.Action_CrashStore{CrashStore: &sessionpb.CrashStore{StoreId: leader}}}
	if r := teacher.act(crash); r.GetFailure() != "" {
		t.Errorf("crash: %v", r)
	}
	teacher.until("another leader", func() bool { return teacher.leader() != 0 && teacher.leader() != leader })
	restart := &sessionpb.Action{Action: &sessionpb.Action_RestartStore{RestartStore: &sessionpb.RestartStore{StoreId: leader}}}
	if r := teacher.act(restart); r.GetFailure() != "" {
		t.Errorf("restart: %v", r)
	}
	teacher.until("all stores", func() bool { return len(teacher.roles) == 3 })
}

// Only a teacher who may watch the server's live cluster can let the class watch it, and the class can do nothing else.
func TestAClassWatchesTheServersClusterWhileItsTeacherShowsIt(t *testing.T) {
	const viewer, operator = "the-viewers-token", "the-operators-token"
	files := t.TempDir()
	for name, token := range map[string]string{"viewer": viewer, "operator": operator} {
		if err := os.WriteFile(filepath.Join(files, name), []byte(token), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	p, _ := serveAndAttach(t, operator, "--classroom", "--stores", "1",
		"--viewer-token-file", filepath.Join(files, "viewer"), "--operator-token-file", filepath.Join(files, "operator"))
	type room struct {
		Code, Failure string
		Shown         struct{ Lesson string }
		Live          struct{ ID, Token string }
	}
	enter := func(first string) *websocket.Conn {
		conn, _, err := websocket.DefaultDialer.Dial("ws"+strings.TrimPrefix(p.URL, "http")+"api/classroom", nil)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { conn.Close() })
		_ = conn.SetReadDeadline(time.Now().Add(clitest.HangLimit))
		if err := conn.WriteMessage(websocket.TextMessage, []byte(first)); err != nil {
			t.Fatal(err)
		}
		return conn
	}
	until := func(conn *websocket.Conn, done func(*room) bool) (now room) {
		t.Helper()
		for !done(&now) {
			now.Live.ID = "" // Each description of the device says whether it may watch.
			if err := conn.ReadJSON(&now); err != nil {
				t.Fatal(err)
			}
		}
		return now
	}
	teacher := enter(`{"open":{}}`)
	code := until(teacher, func(r *room) bool { return r.Code != "" }).Code
	student := enter(`{"join":{"code":"` + code + `"}}`)
	show := func(request string) {
		if err := teacher.WriteMessage(websocket.TextMessage, []byte(request)); err != nil {
			t.Fatal(err)
		}
	}
	show(`{"shown":{"live":true},"live":"a-token-that-is-wrong"}`)
	show(`{"shown":{"lesson":"a"}}`)
	if r := until(student, func(r *room) bool { return r.Shown.Lesson == "a" && r.Code != "" }); r.Live.Token != "" {
		t.Error("somebody without a token lets others watch")
	}
	show(`{"shown":{"live":true},"live":"` + viewer + `"}`)
	live := until(student, func(r *room) bool { return r.Live.ID != "" }).Live

	watcher := dial(t, p, "api/classroom/live/"+code+"/"+live.ID)
	watcher.request(&sessionpb.Request{Attach: &sessionpb.Attach{ProtocolVersion: 1, Token: live.Token}})
	watcher.until("the leader", func() bool { return watcher.leader() == 1 })
	watcher.mustOnlyWatch()
	if r := watcher.act(proposal(&raftcmdpb.RaftCommandRequest{
		Requests: []*raftcmdpb.Request{{Request: &raftcmdpb.Request_Get{Get: &raftcmdpb.GetRequest{Key: []byte("city")}}}}})); r.GetFailure() != "you can only watch this cluster" {
		t.Errorf("a student has read from the cluster: %v", r)
	}
	if r := watcher.send(getKeys("")); r.GetFailure() != "you can only watch this cluster" {
		t.Errorf("a student has listed the keys: %v", r)
	}
	if first := dial(t, p, "api/live").request(&sessionpb.Request{Attach: &sessionpb.Attach{ProtocolVersion: 1, Token: live.Token}}); first.GetClosed() == "" {
		t.Error("the class's token is valid elsewhere")
	}
	show(`{"shown":{"lesson":"b"}}`)
	until(student, func(r *room) bool { return r.Shown.Lesson == "b" && r.Code != "" && r.Live.ID == "" })
	_ = watcher.conn.SetReadDeadline(time.Now().Add(clitest.HangLimit))
	for {
		if _, _, err := watcher.conn.ReadMessage(); err != nil {
			if !websocket.IsCloseError(err, websocket.CloseGoingAway) {
				t.Errorf("watching ended with %v", err)
			}
			return
		}
	}
}

func TestAClassBehindAProxyIsSentToThePublicAddress(t *testing.T) {
	p := program.Start(t, "serve", "--classroom", "--listen", "127.0.0.1:0", "--trusted-proxy", "127.0.0.1", "--allow-origin", "https://raft.example/")
	if !strings.Contains(p.Stdout.String(), "through your proxy, at https://raft.example\n") {
		t.Error(p.Stdout.String())
	}
}

func TestNoErrorHasThePasswordOfNATS(t *testing.T) {
	for _, args := range [][]string{
		{"--nats", "nats://u:se%cret@127.0.0.1:1"},
		{"--nats", "secret%@127.0.0.1:1"},
		{"--nats", "nats://secret/x@127.0.0.1:1"},
		{"--nats", "nats://secret#x@127.0.0.1:1"},
		{"--nats", "nats://127.0.0.1:1,tls://u:secret,x@127.0.0.1:2"},
		{"--nats", "nats://127.0.0.1:1,", "ws://u:secret@127.0.0.1:2"},
		{"--nats", "nats://u:se", "cret@127.0.0.1:1"},
		{"-nats=u:secret@127.0.0.1:1"},
		{"nats://u:secret@127.0.0.1:1"},
		{"--stores", "nats://u:secret@127.0.0.1:1"},
		{"--config", clitest.WriteFile(t, "a.yaml", "nats: nats://u:se%cret@127.0.0.1:1")},
		{"--config", clitest.WriteFile(t, "b.yaml", "nats:nats://u:secret@127.0.0.1:1")},
		{"--config", clitest.WriteFile(t, "c.yaml", `nats: "nats://u:secret\q@127.0.0.1:1"`)},
	} {
		code, out, said := program.Run(t, append([]string{"serve", "--classroom", "--listen", "127.0.0.1:0"}, args...)...)
		if clitest.CheckOneSentence(t, strings.Join(args, " "), said); code != cli.ExitUsage || strings.Contains(out+said, "cret") {
			t.Errorf("%v: code %d, %s%s", args, code, out, said)
		}
	}
}
