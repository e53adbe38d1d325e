package store

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	"raftplay/core/sizes"
)

// largeBytes is far more than a session keeps.
const largeBytes = 64 << 10

func putIfAbsent(key string, client uint64) *raftcmdpb.RaftCommandRequest {
	req := withSequence(routedByKey(put(key, "new")), client, 1)
	req.Compares = []*raftcmdpb.Compare{{Key: []byte(key), Expect: &raftcmdpb.Compare_Absent{Absent: true}}}
	return req
}

// failCompares lets clients fail on a large value.
func (c *cluster) failCompares(clients uint64) {
	c.putBytes("big", largeBytes)
	for client := range clients {
		failed := c.call(1, putIfAbsent("big", client+1)).GetCompareFailed()
		wantEqual(c.t, "bytes of the value that was found", len(failed.GetValue()), largeBytes)
	}
}

// reopen restarts all stores, and elects S1.
func (c *cluster) reopen() {
	for id := range c.stores {
		c.open(id)
	}
	c.elect(1)
}

func TestASplitCopiesNoLargeValuesWithItsSessions(t *testing.T) {
	wantNoHarm(t, asLive, func(c *cluster) bool {
		c.failCompares(50)
		wantDone(c.t, c.admin(1, splitAt("m")))
		return c.largestBatch > 3*largeBytes
	})
}

func TestAFollowerThatHasMissedFailedComparesWritesSmallBatches(t *testing.T) {
	wantNoHarm(t, asDefault, func(c *cluster) bool {
		c.cutOff(3)
		c.failCompares(50)
		c.heal()
		c.tick(6)
		wantEqual(c.t, "S3's state", c.stores[3].StateDigest(1), c.stores[1].StateDigest(1))
		return c.largestBatch > 3*largeBytes
	})
}

// sendSnapshotToS3 ends S3's isolation, on a link that carries one large value at a time.
func (c *cluster) sendSnapshotToS3() {
	wantDone(c.t, c.admin(1, compactAll()))
	c.drop = func(m Message) bool { return m.Extra != nil && proto.Size(m.Extra) > 2*largeBytes }
	c.tick(10)
}

func TestASnapshotCarriesTheSessionOfAWriteThatHasReadMuch(t *testing.T) {
	wantNoHarm(t, asLive, func(c *cluster) bool {
		c.cutOff(3)
		c.putBytes("big", largeBytes)
		c.mustCall(withSequence(routedByKey(put("a", "1"), get("big"), seek("b"), scan("b", "", 3)), 7, 1))
		c.sendSnapshotToS3()
		return c.stores[3].StateDigest(1) != c.stores[1].StateDigest(1)
	})
}

func (c *cluster) wantShortSessions(id uint64, count int) {
	c.t.Helper()
	must(c.t, c.engines[id].Ascend(raftKey(1, clientSuffix), raftKey(1, clientSuffix+1), func(_, record []byte) bool {
		wantEqual(c.t, "the session is within its limit", len(record) <= sizes.SessionBytesMax, true)
		count--
		return true
	}))
	wantEqual(c.t, "missing sessions", count, 0)
}

// Without a SessionBytesMax, a store writes the sessions of version 0.3.
func TestLongSessionsOf03AreShortenedAtTheStart(t *testing.T) {
	c := newRegions(t, 3)
	c.limits.SessionBytesMax = 0
	c.reopen()
	c.failCompares(20)

	// The split is in S1's log when the stores stop.
	c.cutOff(1)
	c.start(1, adminRequest(c.stores[1].Region(1), splitAt("b")))
	c.settle()
	c.heal()
	c.largestBatch, c.limits = 0, DefaultConfig().Limits.Live(testChunkBytes)
	c.reopen()
	c.tick(3)
	wantEqual(t, "the batches are small", c.largestBatch < largeBytes, true)
	for id, s := range c.stores {
		c.wantShortSessions(id, 20)
		wantEqual(t, "regions", len(s.RegionIDs()), 2)
		wantEqual(t, "state", s.StateDigest(1), c.stores[1].StateDigest(1))
	}
	retry := c.call(1, putIfAbsent("big", 5))
	wantEqual(t, "it is a retry", retry.GetHeader().GetRepeatedResponse(), true)
	wantEqual(t, "bytes of its value", len(retry.GetCompareFailed().GetValue()), largeBytes)
}

func TestARetryGetsItsFirstResponseOrLearnsItsOutcome(t *testing.T) {
	for name, test := range map[string]struct {
		request *raftcmdpb.RaftCommandRequest
		outcome errorOutcome
	}{
		"a failed compare":   {putIfAbsent("big", 7), notApplied},
		"a write that reads": {withSequence(routedByKey(del("a"), get("big"), scan("b", "", 2), get("none")), 7, 1), mayApply},
	} {
		t.Run(name, func(t *testing.T) {
			c := newRegions(t, 3)
			c.reopen()
			c.putBytes("a", 1)
			c.putBytes("big", largeBytes)
			first := proto.CloneOf(c.call(1, test.request))
			first.Header.RepeatedResponse = true

			c.mustCall(routedByKey(del("big")))
			wantDone(t, c.admin(1, transferTo(2)))
			wantEqual(t, "from another store's memory", c.call(2, test.request), first)

			c.reopen()
			retry := c.call(1, test.request)
			wantFailure(t, retry, "response_not_kept", test.outcome)
			wantEqual(t, "applied", retry.GetHeader().GetError().GetResponseNotKept().GetApplied(), test.outcome == mayApply)
			wantEqual(t, "a retry has written", strings.Contains(c.data(1), "new"), false)

			c.putBytes("big", largeBytes)
			wantEqual(t, "from the same value", c.call(1, test.request), first)
		})
	}
}

func TestTheLongestShortenedRecordFitsASession(t *testing.T) {
	const large = 1<<64 - 1
	resp := &response{Header: &raftcmdpb.ResponseHeader{Client: large, Sequence: large, RegionId: large, Term: large, Index: large}}
	for range sizes.RequestsMax {
		resp.Responses = append(resp.Responses, &raftcmdpb.Response{
			Response: &raftcmdpb.Response_Delete{Delete: &raftcmdpb.DeleteResponse{Found: true}}})
	}
	resp.CompareFailed = &raftcmdpb.CompareFailed{Key: make([]byte, sizes.KeyBytesMax)}
	s := newCluster(t, 1).stores[1]
	wantEqual(t, "too long", s.cfg.isSessionTooLong(s.recent.shorten(&raftserverpb.ClientRecord{Sequence: large, Response: resp})), false)
}

func TestRecentResponsesAreBoundedAndExpire(t *testing.T) {
	c := newRegions(t, 1)
	c.limits.RecentResponsesBytesMax = 4 * largeBytes
	c.reopen()
	for i := range 10 {
		c.putBytes("big", largeBytes+i)
		c.call(1, putIfAbsent("big", uint64(i+1)))
	}
	wantEqual(t, "responses", len(c.stores[1].recent.kept), 3)
	c.tick(1000)
	wantEqual(t, "bytes later", c.stores[1].recent.bytes, 0)
}

func TestReplicasKeepTheSameClientsWhetherOrNotTheyShortenSessions(t *testing.T) {
	state := func(c *cluster, storeID, regionID uint64) string {
		sessions := c.stores[storeID].peers.get(regionID).sessions
		text := fmt.Sprint(sessions.floor)
		for _, s := range sessions.records {
			text += fmt.Sprintf(" %d.%d", s.client, s.sequence)
		}
		return text + c.regionData(storeID, regionID)
	}
	for seed := range uint64(6) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			c := newRegions(t, 3)
			c.limits.ClientSessionsMax = 5
			c.limits.WriteBehindBytesMax = int(seed%3) * largeBytes
			configure := c.configure
			c.configure = func(cfg *Config) {
				configure(cfg)
				if cfg.StoreID%2 == seed%2 {
					cfg.Limits.SessionBytesMax = 0
				}
			}
			c.reopen()
			for step := range uint64(200) {
				key := fmt.Sprint(random.IntN(8))
				req := putIfAbsent(key, 0)
				if random.IntN(2) == 0 {
					req = routedByKey(get(key), put(key, strings.Repeat(key, random.IntN(3*sizes.SessionBytesMax))))
				}
				withSequence(req, 1+step/5+random.Uint64N(10), 1+random.Uint64N(3))
				c.start(1, req) // twice in the log, so that every replica decides
				c.call(1, req)
				if step%50 == 49 {
					wantDone(t, c.admin(1, splitAt(fmt.Sprint(7-step/50))))
				}
				for _, id := range c.stores[1].RegionIDs() {
					wantEqual(t, "the replicas are alike", state(c, 2, id) == state(c, 1, id), true)
				}
			}
			wantEqual(t, "sessions were evicted", c.stores[1].peers.get(1).sessions.floor > 0, true)
		})
	}
}
