package serve

import (
	"slices"
	"strings"
	"testing"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/server/client"
	"raftplay/server/internal/view/gateway"
	"raftplay/server/raftplay/internal/clitest"
)

func startAfresh() *sessionpb.Request {
	return &sessionpb.Request{Commands: []*sessionpb.Command{{Id: 1, Command: &sessionpb.Command_StartAfresh{StartAfresh: &sessionpb.StartAfresh{}}}}}
}

func (v *testViewer) canStartAfresh() bool {
	return slices.Contains(v.hello.GetCapabilities(), sessionpb.Capability_CAPABILITY_START_AFRESH)
}

func TestAnOperatorStartsTheClusterAfreshUnderARunningClient(t *testing.T) {
	p, v := serveAndAttach(t, "")
	c, err := client.Open(client.Config{Endpoints: strings.Split(p.Endpoints, ",")})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if err := c.Put(t.Context(), []byte("z"), []byte("old")); err != nil {
		t.Fatal(err)
	}
	if _, _, err := c.Split(t.Context(), []byte("m")); err != nil || !v.canStartAfresh() {
		t.Fatalf("%v, with the capabilities %v", err, v.hello.GetCapabilities())
	}
	frame := v.request(startAfresh())
	for frame.GetClosed() == "" && v.replies[1].GetFailure() == "" {
		frame = v.request(&sessionpb.Request{})
	}
	if frame.GetClosed() != gateway.ErrStartsAfresh.Error() || !attach(t, p, "").canStartAfresh() {
		t.Fatalf("the session has ended with %q, after the reply %v", frame.GetClosed(), v.replies[1])
	}
	if value, found, err := c.Get(t.Context(), []byte("z"), 0); found || err != nil {
		t.Errorf("the new cluster has %q: %v", value, err)
	}
}

func TestOnlyAnOperatorOfServesOwnClusterCanStartAfresh(t *testing.T) {
	const viewer = "the-token-of-a-viewer-0123456789"
	own, asViewer := serveAndAttach(t, viewer, "--stores", "1", "--viewer-token-file", clitest.WriteFile(t, "viewer", viewer))
	_, attached := serveAndAttach(t, "", "--attach", program.Start(t, "serve", "--listen", "127.0.0.1:0", "--stores", "1").Endpoints)
	for want, v := range map[string]*testViewer{"only operators": asViewer, "only a cluster that runs inside this server": attached} {
		for v.request(startAfresh()); v.replies[1] == nil; {
			v.request(&sessionpb.Request{})
		}
		if v.canStartAfresh() || !strings.Contains(v.replies[1].GetFailure(), want) {
			t.Errorf("the reply is %v, want %q; %s", v.replies[1], want, &own.Stderr)
		}
	}
}
