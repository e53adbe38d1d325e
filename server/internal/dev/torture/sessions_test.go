//go:build unix

package torture

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/sizes"
	"raftplay/internal/testing/skip"
	"raftplay/server/client"
)

func putAs(clientID uint64, key, value string) *raftcmdpb.RaftCommandRequest {
	req := put(key, value)
	req.Header = &raftcmdpb.RequestHeader{Client: clientID, Sequence: 1}
	return req
}

// putAsMany sends one put from each of more clients than a region remembers, whether or not it is accepted.
func putAsMany(t *testing.T, c *client.Client, key string, idOf func(i uint64) uint64) {
	const atOnce = 16
	var work sync.WaitGroup
	for first := range uint64(atOnce) {
		work.Go(func() {
			for i := first; i < sizes.SessionsMax+2*atOnce; i += atOnce {
				_, _ = c.Do(within(t), putAs(idOf(i), key, "wild"))
			}
		})
	}
	work.Wait()
}

func TestClientsWithWildClocksHarmNobody(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g := startProcessCluster(t, 3)
	c := open(t, g.Endpoints())
	mustSplit(t, c, "m")
	draw := rand.New(rand.NewPCG(*seedFlag, 5000))
	for round, highest := range []uint64{math.MaxUint64, draw.Uint64(), 12 << 60, draw.Uint64()} {
		putAsMany(t, c, "a", func(i uint64) uint64 { return highest - i })
		id := 1 + draw.Uint64N(3)
		must(t, g.kill(id))
		must(t, g.Start(id))
		for _, writer := range []*client.Client{c, open(t, g.Endpoints())} {
			for _, key := range []string{"a", "z"} {
				// The outcome may be unknown, if the first attempt was lost and the second finds its id refused.
				eventually(t, "a put succeeds", func() bool { return writer.Put(within(t), []byte(key), fmt.Append(nil, round)) == nil })
			}
		}
	}
}

// TestSessionsOfTheLastReleaseHealExpireAndStayRefused takes five to ten minutes, nearly all of which it waits for the stores' own time.
func TestSessionsOfTheLastReleaseHealExpireAndStayRefused(t *testing.T) {
	skip.Long(t)
	if testing.Short() {
		t.Skip("sessions take minutes to expire: make torture runs this test")
	}
	t.Parallel()
	earlier := buildEarlier(t, latestCommit)
	g := newProcessCluster(t, 3)
	g.Programs = map[uint64]string{1: earlier, 2: earlier, 3: earlier}
	g.startAll()
	replaceAll := func(program string) {
		for _, id := range g.Peers.IDs() {
			g.mustPrint(fmt.Sprint("ctl ok-to-stop --timeout 1m ", id), 0, "can be stopped")
			must(t, g.stop(id))
			g.Programs[id] = program
			must(t, g.Start(id))
		}
	}
	c := open(t, g.Endpoints())
	mustSplit(t, c, "m")
	putAsMany(t, c, "a", func(i uint64) uint64 { return math.MaxUint64 - sizes.SessionsMax*2 + i })
	g.awaitPrint("ctl put a locked --timeout 1s", 1, "has been evicted")
	old := putAs(7, "x", "first")
	_, err := c.Do(within(t), old)
	must(t, err)
	mustPut(t, c, "x", "second")
	stopCounting := startCounter(t, c, "z")

	replaceAll(g.Program)
	mustPut(t, c, "a", "healed")
	mustSplit(t, c, "w")
	isRefused := func() bool {
		response, err := c.Do(within(t), old)
		if err == nil && !response.GetHeader().GetRepeatedResponse() {
			t.Fatal("a retry is applied again")
		}
		return errors.As(err, new(*client.UnknownOutcome)) && strings.Contains(err.Error(), "has been evicted")
	}
	for deadline := time.Now().Add(6 * sizes.SessionMicros * time.Microsecond); !isRefused(); time.Sleep(time.Second) {
		if time.Now().After(deadline) {
			t.Fatal("the session does not expire")
		}
	}

	replaceAll(earlier)
	stopCounting()
	eventually(t, "the last release refuses the retry, too", isRefused)
	mustPut(t, c, "a", "still healed")
	for _, id := range g.Peers.IDs() {
		awaitValue(t, c, id, "a", "still healed")
		awaitValue(t, c, id, "x", "second")
	}
}
