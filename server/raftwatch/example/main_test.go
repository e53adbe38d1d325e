package main

import (
	"context"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"raftplay/core/event"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/testing/loopback"
	"raftplay/server/client"
	"raftplay/server/internal/view/gateway"
)

func TestThePageShowsTheProgram(t *testing.T) {
	t.Parallel()
	addresses := map[uint64]string{}
	for i, address := range loopback.Addresses(t, 3) {
		addresses[uint64(i+1)] = address
	}
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- run(ctx, addresses, 10*time.Millisecond) }()
	defer func() {
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	}()

	c, err := client.Open(client.Config{Endpoints: []string{addresses[1]}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	// However busy the machine is, nothing counts as lost, and no event is shown before its cause.
	patient := gateway.Limits{LostAfter: time.Minute, SenderWait: time.Minute, SilenceMax: time.Minute}
	g, err := gateway.Open(gateway.Config{Cluster: gateway.NewClientCluster(c), Limits: patient})
	if err != nil {
		t.Fatal(err)
	}
	defer g.Close()
	viewer, err := g.Open(sessionpb.ViewerRole_VIEWER_ROLE_OPERATOR, &sessionpb.Attach{ProtocolVersion: sessionpb.ProtocolVersion})
	if err != nil {
		t.Fatal(err)
	}
	cluster, arrived, sent := event.Cluster{}, 0, map[uint64]bool{}
	for end := time.Now().Add(time.Minute); !isComplete(&cluster) || arrived < 20; {
		if time.Now().After(end) {
			t.Fatalf("after a minute, %d messages have arrived, and the page shows %v", arrived, cluster.Stores)
		}
		own, shared := viewer.Handle(ctx, &sessionpb.Request{}).Append(nil)
		frame := &sessionpb.Frame{}
		if err := proto.Unmarshal(append(own, shared...), frame); err != nil {
			t.Fatal(err)
		}
		for _, s := range frame.GetKeyframe().GetStores() {
			cluster.SetStore(s)
		}
		for _, e := range frame.Events {
			cluster.Apply(e)
			if m := e.GetMessageSent().GetMessage(); m != nil {
				sent[m.GetId()] = true
			}
			if sent[e.GetMessageDelivered().GetId()] {
				arrived++
			}
			if lost := e.GetMessageLost(); lost != nil {
				t.Errorf("a message counts as lost: %v", lost)
			}
		}
	}
	if cluster.Unmatched > 0 {
		t.Errorf("%d events do not fit the state", cluster.Unmatched)
	}
}

// isComplete reports whether one of three nodes leads, and all have applied three additions.
func isComplete(c *event.Cluster) bool {
	leaders := 0
	for _, s := range c.Stores {
		p, additions := event.Peer(s, 1), 0
		for _, e := range p.GetEntries() {
			if e.GetText() == "add 1" && e.GetIndex() <= p.GetApplied() && e.GetIndex() <= p.GetSyncedIndex() {
				additions++
			}
		}
		if p.GetRole() == sessionpb.Role_ROLE_LEADER && len(p.GetProgress()) == 3 {
			leaders++
		}
		if additions < 3 || !strings.HasPrefix(p.GetEntries()[0].GetText(), "add S") || len(p.GetRegion().GetPeers()) != 3 {
			return false
		}
	}
	return leaders == 1 && len(c.Stores) == 3
}
