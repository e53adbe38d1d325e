//go:build unix

package torture

import (
	"testing"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/internal/testing/skip"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// After a suspension, a leader does not know that time has passed. It must not serve reads with its old lease.
func TestASuspendedLeaderServesNoStaleReads(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g := startProcessCluster(t, 3)
	l := startLoad(t, g.Endpoints(), *seedFlag)
	c := openForFaults(t, g.Endpoints())
	mustPut(t, c, "a", "old")
	leader := leaderOf(t, c)
	// A stream that is open already lets requests wait in the socket, so that they are the first inputs of the store when it resumes.
	stream, err := rpcpb.NewCommandServiceClient(dial(t, g.Peers[leader])).Stream(within(t))
	must(t, err)
	region := awaitRegions(t, c, 1)[0].Region
	ask := func(id uint64, mode raftcmdpb.ReadMode) {
		must(t, stream.Send(&rpcpb.StreamRequest{Id: id, Request: inRegion(region, get("a", mode))}))
	}
	ask(1, readIndex)
	_, err = stream.Recv()
	must(t, err)
	must(t, g.freeze(leader))
	mustPut(t, c, "a", "new") // The others have elected a leader.
	const reads = 20
	for n := range uint64(reads) {
		mode := raftcmdpb.ReadMode_READ_MODE_LEASE
		if n%4 == 3 {
			mode = readIndex
		}
		ask(2+n, mode)
	}
	mustGet(t, c, "a", "new")
	must(t, g.thaw(leader))
	for range reads {
		response, err := stream.Recv()
		must(t, err)
		if r := response.GetResponse(); r.GetHeader().GetError() == nil && string(r.GetResponses()[0].GetGet().GetValue()) != "new" {
			t.Errorf("S%d was suspended and responds %v", leader, r)
		}
	}
	must(t, l.awaitWrite(t))
	awaitValue(t, c, leader, "a", "new")
	l.stop()
	must(t, l.readBack(t))
	l.h.mustBeLinearizable(t, g.Dir)
	must(t, g.UnexpectedExits())
}

// All stores are suspended, as when a machine sleeps.
func TestASuspendedClusterContinues(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g := startProcessCluster(t, 3)
	l := startLoad(t, g.Endpoints(), *seedFlag)
	for epoch := range int64(2) {
		l.epoch.Store(epoch)
		must(t, l.awaitWrite(t))
		must(t, g.Each(g.Peers.IDs(), g.freeze))
		time.Sleep(time.Second) // the fault: longer than any election timeout
		must(t, g.Each(g.Peers.IDs(), g.thaw))
		must(t, l.awaitWrite(t))
	}
	l.stop()
	must(t, l.readBack(t))
	l.h.mustBeLinearizable(t, g.Dir)
	must(t, g.UnexpectedExits())
}
