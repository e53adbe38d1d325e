package serve

import (
	"maps"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/gorilla/websocket"
	"google.golang.org/protobuf/proto"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/clitest"
)

// testViewer is a live session of the page.
type testViewer struct {
	t      *testing.T
	conn   *websocket.Conn
	nextID uint64
	hello  *sessionpb.Hello
	// roles and applied describe the stores by the events and states received so far.
	roles   map[uint64]sessionpb.Role
	applied map[uint64]map[string]string
	replies map[uint64]*sessionpb.Reply
	sent    map[uint64]bool
	flights int
	// workloadClients holds the clients of the operations that wrote a key.
	workloadClients map[string]uint32
	// hasPast says that a frame has had the cluster's history.
	hasPast bool
}

// serveAndAttach starts `raftplay serve` and attaches to its live cluster.
func serveAndAttach(t *testing.T, token string, args ...string) (*clitest.Server, *testViewer) {
	t.Helper()
	p := program.Start(t, append([]string{"serve", "--listen", "127.0.0.1:0", "--tick", "10ms"}, args...)...)
	return p, attach(t, p, token)
}

func attach(t *testing.T, p *clitest.Server, token string) *testViewer {
	t.Helper()
	v := dial(t, p, "api/live")
	v.hello = v.request(&sessionpb.Request{Attach: &sessionpb.Attach{ProtocolVersion: 1, Token: token}}).GetHello()
	return v
}

// dial connects a viewer, who then has to attach.
func dial(t *testing.T, p *clitest.Server, path string) *testViewer {
	t.Helper()
	dialer := websocket.Dialer{Subprotocols: []string{"raftplay.v1"}}
	conn, _, err := dialer.Dial(strings.Replace(p.URL, "http", "ws", 1)+path, http.Header{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return &testViewer{
		t: t, conn: conn, roles: map[uint64]sessionpb.Role{}, applied: map[uint64]map[string]string{},
		replies: map[uint64]*sessionpb.Reply{}, sent: map[uint64]bool{}, workloadClients: map[string]uint32{},
	}
}

func (v *testViewer) request(r *sessionpb.Request) *sessionpb.Frame {
	v.t.Helper()
	data, err := proto.Marshal(r)
	if err != nil {
		v.t.Fatal(err)
	}
	if err := v.conn.WriteMessage(websocket.BinaryMessage, data); err != nil {
		v.t.Fatal(err)
	}
	if err := v.conn.SetReadDeadline(time.Now().Add(clitest.HangLimit)); err != nil {
		v.t.Fatal(err)
	}
	_, data, err = v.conn.ReadMessage()
	if err != nil {
		v.t.Fatal(err)
	}
	frame := &sessionpb.Frame{}
	if err := proto.Unmarshal(data, frame); err != nil {
		v.t.Fatal(err)
	}
	v.takeScope(frame)
	return frame
}

func (v *testViewer) takeScope(f *sessionpb.Frame) {
	v.hasPast = v.hasPast || len(f.GetPast()) > 0
	for _, s := range f.GetKeyframe().GetStores() {
		v.shown(s)
	}
	for _, e := range f.GetEvents() {
		switch body := e.GetBody().(type) {
		case *sessionpb.Event_RoleChanged:
			v.roles[e.GetStoreId()] = body.RoleChanged.GetRole()
		case *sessionpb.Event_StoreStateReported:
			v.shown(body.StoreStateReported.GetStore())
		case *sessionpb.Event_SnapshotRestored:
			for _, k := range body.SnapshotRestored.GetPeer().GetKeys() {
				v.keys(e.GetStoreId())[string(k.GetKey())] = string(k.GetValue())
			}
		case *sessionpb.Event_Applied:
			for _, c := range body.Applied.GetChanges() {
				v.keys(e.GetStoreId())[string(c.GetKey())] = string(c.GetValue())
			}
		case *sessionpb.Event_OperationStarted:
			for key := range raftcmdpb.Keys(body.OperationStarted.GetOperation().GetRequest()) {
				v.workloadClients[string(key)] = body.OperationStarted.GetOperation().GetWorkloadClient()
			}
		case *sessionpb.Event_MessageSent:
			v.sent[body.MessageSent.GetMessage().GetId()] = true
		case *sessionpb.Event_MessageDelivered:
			if v.sent[body.MessageDelivered.GetId()] {
				v.flights++
			}
		}
	}
	for _, r := range f.GetReplies() {
		v.replies[r.GetCommandId()] = r
	}
}

func (v *testViewer) keys(storeID uint64) map[string]string {
	if v.applied[storeID] == nil {
		v.applied[storeID] = map[string]string{}
	}
	return v.applied[storeID]
}

func (v *testViewer) shown(s *sessionpb.StoreState) {
	if !s.GetUp() {
		delete(v.roles, s.GetId())
	}
	for _, p := range s.GetPeers() {
		if s.GetUp() {
			v.roles[s.GetId()] = p.GetRole()
		}
		for _, k := range p.GetKeys() {
			v.keys(s.GetId())[string(k.GetKey())] = string(k.GetValue())
		}
	}
}

// until requests frames until a condition holds.
func (v *testViewer) until(what string, is func() bool) {
	v.t.Helper()
	for deadline := time.Now().Add(clitest.HangLimit); !is(); {
		if time.Now().After(deadline) {
			v.t.Fatalf("it never came: %s; roles %v, keys %v", what, v.roles, v.applied)
		}
		v.request(&sessionpb.Request{})
	}
}

// act carries out an action on the cluster and waits for the reply.
func (v *testViewer) act(a *sessionpb.Action) *sessionpb.Reply {
	v.t.Helper()
	return v.send(&sessionpb.Command{Command: &sessionpb.Command_Act{Act: &sessionpb.Act{Action: a}}})
}

// send numbers a command, and waits for its reply.
func (v *testViewer) send(c *sessionpb.Command) *sessionpb.Reply {
	v.t.Helper()
	v.nextID++
	id := v.nextID
	c.Id = id
	v.request(&sessionpb.Request{Commands: []*sessionpb.Command{c}})
	v.until("a reply", func() bool { return v.replies[id] != nil })
	return v.replies[id]
}

func (v *testViewer) leader() uint64 {
	for id, role := range v.roles {
		if role == sessionpb.Role_ROLE_LEADER {
			return id
		}
	}
	return 0
}

func getKeys(prefix string) *sessionpb.Command {
	return &sessionpb.Command{Command: &sessionpb.Command_GetKeys{GetKeys: &sessionpb.GetKeys{Prefix: []byte(prefix), KeysMax: 100}}}
}

func proposal(request *raftcmdpb.RaftCommandRequest) *sessionpb.Action {
	return &sessionpb.Action{Action: &sessionpb.Action_Propose{Propose: &sessionpb.Propose{Request: request}}}
}

func put(key, value string) *sessionpb.Action {
	return proposal(&raftcmdpb.RaftCommandRequest{
		Requests: []*raftcmdpb.Request{{Request: &raftcmdpb.Request_Put{Put: &raftcmdpb.PutRequest{Key: []byte(key), Value: []byte(value)}}}}})
}

func TestAnOperatorCanWatchAndControlTheLiveCluster(t *testing.T) {
	_, v := serveAndAttach(t, "")
	if v.hello.GetSourceKind() != sessionpb.SourceKind_SOURCE_KIND_LIVE || !v.hello.GetLive().GetEmbedded() ||
		v.hello.GetLive().GetRole() != sessionpb.ViewerRole_VIEWER_ROLE_OPERATOR || len(v.hello.GetLive().GetStores()) != 3 {
		t.Fatalf("hello is %v", v.hello)
	}
	v.until("a leader", func() bool { return v.leader() != 0 })
	if r := v.act(put("city", "Oslo")); r.GetFailure() != "" || r.GetAct().GetResponse().GetHeader().GetIndex() == 0 {
		t.Fatalf("put: %v", r)
	}
	everywhere := func(value string) func() bool {
		return func() bool {
			for id := uint64(1); id <= 3; id++ {
				if v.applied[id]["city"] != value {
					return false
				}
			}
			return true
		}
	}
	v.until("the put on every store", everywhere("Oslo"))
	v.until("messages that are sent and arrive", func() bool { return v.flights > 3 })

	leader := v.leader()
	crash := &sessionpb.Action{Action: &sessionpb.Action_CrashStore{CrashStore: &sessionpb.CrashStore{StoreId: leader}}}
	if r := v.act(crash); r.GetFailure() != "" {
		t.Fatalf("crash: %v", r)
	}
	v.until("another leader", func() bool { return v.leader() != 0 && v.leader() != leader })
	if r := v.act(put("city", "Kyoto")); r.GetFailure() != "" {
		t.Fatalf("put: %v", r)
	}
	restart := &sessionpb.Action{Action: &sessionpb.Action_RestartStore{RestartStore: &sessionpb.RestartStore{StoreId: leader}}}
	if r := v.act(restart); r.GetFailure() != "" {
		t.Fatalf("restart: %v", r)
	}
	v.until("what the store missed, there too", everywhere("Kyoto"))
}

func TestAViewerTokenDoesNotAllowCommands(t *testing.T) {
	viewer, operator := tokenFile(t, "viewer-token-0123456789"), tokenFile(t, "operator-token-0123456789")
	p, v := serveAndAttach(t, "viewer-token-0123456789", "--viewer-token-file", viewer, "--operator-token-file", operator)
	v.until("a leader", func() bool { return v.leader() != 0 })
	v.mustOnlyWatch()
	v.mustLackPlayground()
	if r := attach(t, p, "operator-token-0123456789").act(put("city", "Kyoto")); r.GetFailure() != "" {
		t.Errorf("an operator's put was answered %v", r)
	}
	stranger := attachFrame(t, p, "nobody-knows-this-token")
	if stranger.GetClosed() == "" || stranger.GetHello() != nil {
		t.Errorf("an invalid token got %v", stranger)
	}
}

func tokenFile(t *testing.T, token string) string {
	t.Helper()
	return clitest.WriteFile(t, "token", token+"\n")
}

// attachFrame returns the first frame for a token.
func attachFrame(t *testing.T, p *clitest.Server, token string) *sessionpb.Frame {
	t.Helper()
	return dial(t, p, "api/live").request(&sessionpb.Request{Attach: &sessionpb.Attach{ProtocolVersion: 1, Token: token}})
}

func TestCtlFindsTheClusterOfServe(t *testing.T) {
	_, _ = serveAndAttach(t, "")
	for _, c := range []struct{ args, want string }{
		{"ctl put city Oslo", "ok\n"}, {"ctl get city", "Oslo"}, {"ctl split m", ""}, {"ctl status", "REGION"},
	} {
		code, stdout, stderr := program.Run(t, strings.Fields(c.args)...)
		if code != cli.ExitFine || !strings.Contains(stdout, c.want) {
			t.Errorf("%s: code %d, %s%s", c.args, code, stdout, stderr)
		}
	}
}

func TestThePageTellsItsCommandsFromThoseOfOtherClients(t *testing.T) {
	_, v := serveAndAttach(t, "")
	v.until("a leader", func() bool { return v.leader() != 0 })
	if code, _, stderr := program.Run(t, "ctl", "put", "load", "1"); code != cli.ExitFine {
		t.Fatal(stderr)
	}
	scan := &raftcmdpb.Request{Request: &raftcmdpb.Request_Scan{Scan: &raftcmdpb.ScanRequest{StartKey: []byte("c"), Limit: 1}}}
	for _, a := range []*sessionpb.Action{put("a", "1"), {Action: &sessionpb.Action_Propose{Propose: &sessionpb.Propose{
		Request: &raftcmdpb.RaftCommandRequest{Requests: []*raftcmdpb.Request{scan}}}}}} {
		if r := v.act(a); r.GetFailure() != "" {
			t.Fatal(r)
		}
	}
	v.until("the events of all three commands", func() bool { return len(v.workloadClients) == 3 })
	if want := map[string]uint32{"load": 1, "a": 0, "c": 0}; !maps.Equal(v.workloadClients, want) {
		t.Errorf("the workload clients by key are %v, want %v", v.workloadClients, want)
	}
}

func TestAttachShowsARunningCluster(t *testing.T) {
	p, _ := serveAndAttach(t, "")
	q := program.Start(t, "serve", "--listen", "127.0.0.1:0", "--attach", p.Endpoints)
	v := attach(t, q, "")
	if v.hello.GetLive().GetEmbedded() {
		t.Error("the attached cluster is marked as embedded")
	}
	v.until("a leader", func() bool { return v.leader() != 0 })
	crash := &sessionpb.Action{Action: &sessionpb.Action_CrashStore{CrashStore: &sessionpb.CrashStore{StoreId: 1}}}
	if r := v.act(crash); r.GetFailure() == "" {
		t.Error("a store that runs elsewhere was crashed")
	}
	v.mustLackPlayground()
}
