//go:build unix

package main

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gorilla/websocket"
	"google.golang.org/protobuf/proto"

	"raftplay/core/event"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/testing/loopback"
)

// liveView knows what the page would show of a live cluster.
type liveView struct {
	t       *testing.T
	conn    *websocket.Conn
	cluster event.Cluster
}

func openLiveView(t *testing.T, pageURL string) *liveView {
	dialer := websocket.Dialer{Subprotocols: []string{"raftplay.v1"}}
	conn, _, err := dialer.Dial(strings.Replace(pageURL, "http", "ws", 1)+"api/live", nil)
	noError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	v := &liveView{t: t, conn: conn}
	v.request(&sessionpb.Request{Attach: &sessionpb.Attach{ProtocolVersion: 1}})
	return v
}

func (v *liveView) request(request *sessionpb.Request) {
	encoded, err := proto.Marshal(request)
	noError(v.t, err)
	noError(v.t, v.conn.WriteMessage(websocket.BinaryMessage, encoded))
	noError(v.t, v.conn.SetReadDeadline(time.Now().Add(hangLimit)))
	_, encoded, err = v.conn.ReadMessage()
	noError(v.t, err)
	frame := &sessionpb.Frame{}
	noError(v.t, proto.Unmarshal(encoded, frame))
	for _, store := range frame.GetKeyframe().GetStores() {
		v.cluster.SetStore(store)
	}
	for _, e := range frame.GetEvents() {
		v.cluster.Apply(e)
	}
}

// until requests frames until a condition holds.
func (v *liveView) until(what string, holds func() bool) {
	v.t.Helper()
	for deadline := time.Now().Add(hangLimit); !holds(); {
		if time.Now().After(deadline) {
			v.t.Fatalf("the view never shows %s: %v", what, v.cluster.Stores)
		}
		v.request(&sessionpb.Request{})
	}
}

// leader returns a running store that leads, or 0.
func (v *liveView) leader() uint64 {
	for _, store := range v.cluster.Stores {
		if store.GetUp() && event.Peer(store, 1).GetRole() == sessionpb.Role_ROLE_LEADER {
			return store.GetId()
		}
	}
	return 0
}

func TestTheLiveViewShowsAKilledLeaderAndItsSuccessorKeepsTheData(t *testing.T) {
	m := newMachine(t)
	addresses := loopback.Addresses(t, 3)
	endpoints := strings.Join(addresses, ",")
	peers := fmt.Sprintf("1=%s,2=%s,3=%s", addresses[0], addresses[1], addresses[2])
	stores := map[uint64]*process{}
	for id := uint64(1); id <= 3; id++ {
		stores[id] = m.start(storeLine + fmt.Sprintf("--id %d --data-dir store%d --peers %s", id, id, peers))
	}
	for _, store := range stores {
		store.await("serves at")
	}
	m.mustTakeAPut(endpoints)

	serve := m.start(`exec "$raftplay" serve --listen 127.0.0.1:0 --attach ` + endpoints)
	view := openLiveView(t, serve.await(`raftplay is at (\S+)\n`))
	view.until("a leader", func() bool { return view.leader() != 0 })

	killed := view.leader()
	stores[killed].kill()
	view.until("that the leader is down", func() bool { return !view.cluster.Store(killed).GetUp() })
	view.until("another leader", func() bool { return view.leader() != 0 })
	if value := m.mustRun(ctlLine + "get city --endpoints " + endpoints); !strings.Contains(value, "Oslo") {
		t.Errorf("after the kill, city is %q", value)
	}
}
