package node

import (
	"bytes"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// testLog is a log that can be read while stores write to it.
type testLog struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (l *testLog) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *testLog) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// monitoredCluster returns a cluster of three stores, its leader and followers, and the log of the leader.
func monitoredCluster(t *testing.T) (c *cluster, leader uint64, followers []uint64, log *testLog) {
	logs := map[uint64]*testLog{1: {}, 2: {}, 3: {}}
	c = newCluster(t, 3, func(cfg *Config) { cfg.Logger = slog.New(slog.NewTextHandler(logs[cfg.Store.StoreID], nil)) })
	leader = c.leader()
	for id := uint64(1); id <= 3; id++ {
		if id != leader {
			followers = append(followers, id)
		}
	}
	time.Sleep(2 * time.Second)
	return c, leader, followers, logs[leader]
}

// seenLines returns what the store has logged about regions.
func seenLines(log *testLog) (lines []string) {
	for line := range strings.Lines(log.String()) {
		if _, after, is := strings.Cut(line, `msg="seen from this store, `); is {
			lines = append(lines, strings.Split(after, `"`)[0])
		}
	}
	return lines
}

func TestAStoreReportsMembersThatAreDownAndRegionsWithoutALeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, leader, followers, log := monitoredCluster(t)
		defer c.close()
		n := c.nodes[leader]
		check := func(when string, leaderless, down int, missing string, lines ...string) {
			t.Helper()
			synctest.Wait()
			err := ""
			if e := n.MissingLeader(); e != nil {
				err = e.Error()
			}
			if s := n.Stats(); s.Leaderless != leaderless || s.MembersDown != down || err != missing {
				t.Errorf("%s: %d regions without a leader, %d members down, %q; want %d, %d, %q", when, s.Leaderless, s.MembersDown, err, leaderless, down, missing)
			}
			if got := seenLines(log); !slices.Equal(got, lines) {
				t.Errorf("%s: the log has\n%s\nwant\n%s", when, strings.Join(got, "\n"), strings.Join(lines, "\n"))
			}
		}
		check("at first", 0, 0, "")

		first, second := followers[0], followers[1]
		c.network.setCut(func(_, to uint64) bool { return to == first })
		c.kill(first)
		time.Sleep(4 * time.Second)
		check("at once", 0, 1, "")
		time.Sleep(3 * time.Minute)
		lacks := fmt.Sprintf("S%d does not answer, so region 1 lacks a replica; check its process, its machine and its network", first)
		check("with one store down", 0, 1, "", lacks)

		c.network.setCut(func(_, to uint64) bool { return to != leader })
		c.kill(second)
		time.Sleep(10 * time.Second)
		none := fmt.Sprintf("region 1 has no leader: 2 of 3 voters do not answer (S%d, S%d); check those stores and their network", first, second)
		check("with two stores down", 1, 2, seenFromHere+none, lacks, none)

		c.network.setCut(nil)
		c.open(first)
		c.open(second)
		c.leader()
		time.Sleep(2 * time.Minute)
		check("with all stores up again", 0, 0, "", lacks, none, "all regions have a leader and their replicas again")
	})
}

func TestAMemberThatComesAndGoesDoesNotFloodTheLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _, followers, log := monitoredCluster(t)
		defer c.close()
		for i := range 18 { // for three times repeatedLogMicros
			c.network.setCut(func(from, to uint64) bool { return i%2 == 0 && (from == followers[0] || to == followers[0]) })
			time.Sleep(10 * time.Second)
		}
		synctest.Wait()
		if lines := seenLines(log); len(lines) != 1 {
			t.Errorf("%d lines in three minutes:\n%s", len(lines), strings.Join(lines, "\n"))
		}
	})
}
