//go:build linux

package torture

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"raftplay/internal/testing/skip"
	"raftplay/server/client"
)

const largeValueBytes = 64 << 10

// largeValue returns a value that cannot be compressed, and depends only on its number.
func largeValue(number int) string {
	value := make([]byte, largeValueBytes)
	_, _ = rand.NewChaCha8([32]byte{byte(number), byte(number >> 8)}).Read(value)
	return string(value)
}

func largeKey(number int) string { return fmt.Sprintf("large/%04d", number) }

func putLargeValues(t testing.TB, c *client.Client, bytes int) (count int) {
	t.Helper()
	for ; count < bytes/largeValueBytes; count++ {
		mustPut(t, c, largeKey(count), largeValue(count))
	}
	return count
}

func mustHaveLargeValues(t testing.TB, c *client.Client, count int) {
	t.Helper()
	for number := range count {
		if value, _, err := c.Get(within(t), []byte(largeKey(number)), readIndex); err != nil || string(value) != largeValue(number) {
			t.Fatalf("%s was acknowledged, and has %d bytes: %v", largeKey(number), len(value), err)
		}
	}
}

func isRefusedAsFull(err error) bool {
	refused, is := errors.AsType[*client.NotApplied](err)
	return is && refused.StoreError.GetDiskFull() != nil
}

func (g *processCluster) mustHaveStoppedAsFull(id uint64) {
	g.t.Helper()
	said := g.LogTail(id)
	lastLine := said[strings.LastIndex(said, "\n")+1:]
	if code := g.Store(id).ExitCode(); code != exitFailed || !strings.Contains(lastLine, "the disk is full") {
		g.t.Fatalf("S%d has ended with code %d: %s", id, code, said)
	}
}

func TestAnIdleStoreExitsWhenItsDiskFailsInTheBackground(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g, disks := startOnSmallDisks(t, 96*mebibyte)
	c := open(t, g.Endpoints())
	last := putLargeValues(t, c, 5*mebibyte) - 1
	follower := leaderOf(t, c)%3 + 1
	awaitValue(t, c, follower, largeKey(last), largeValue(last))
	g.Store(follower).ExpectEnd()
	// Filling a disk can take seconds, and the store must not flush its log before the disk is full.
	must(t, g.freeze(follower))
	disks[follower].leave(0)
	must(t, g.thaw(follower))
	eventually(t, "the store has exited", func() bool {
		disks[follower].leave(0)
		return g.Store(follower).HasEnded()
	})
	g.mustHaveStoppedAsFull(follower)
	g.awaitPrint(fmt.Sprint("ctl ok-to-stop --timeout 2s ", follower%3+1), exitFailed, fmt.Sprintf("because S%d is down", follower))
}

// The others have room, so the writes go on. With more space, the store catches up.
func TestAStoreWithAFullDiskFallsBehindAndKeepsRunning(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g := newProcessCluster(t, 3)
	disk := g.mountSmallDisk(1, 256*mebibyte)
	disk.leave(24 * mebibyte)
	g.startAll()
	c := open(t, g.Endpoints())
	written := putLargeValues(t, c, 32*mebibyte)
	mustPut(t, c, "after", "1")
	must(t, g.UnexpectedExits())
	disk.empty()
	awaitValue(t, c, 1, "after", "1")
	mustHaveLargeValues(t, c, written)
}

func TestAStoreStartsOnADiskWithoutAnySpaceAndShrinks(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g := newProcessCluster(t, 1)
	disk := g.mountSmallDisk(1, 256*mebibyte)
	g.startAll()
	c := open(t, g.Endpoints())
	count := putLargeValues(t, c, 5*mebibyte)
	must(t, g.kill(1))
	disk.leave(0)
	must(t, g.Start(1))
	mustHaveLargeValues(t, c, count)
	for number := range count {
		_, err := c.Delete(within(t), []byte(largeKey(number)))
		must(t, err)
	}
	eventually(t, "the store has shrunk", func() bool { return g.allocatedBytes(1) < 4*mebibyte })
}

func TestAPutBesideAFullDiskNamesTheVoterThatIsMissing(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g := newProcessCluster(t, 3)
	g.mountSmallDisk(1, 256*mebibyte).leave(16 * mebibyte)
	g.startAll()
	g.awaitPrint("ctl health", 0, "S1: the disk is full: it has ")
	must(t, g.kill(3))
	c := open(t, g.Endpoints())
	eventually(t, "a put is refused for good", func() bool { return isRefusedAsFull(c.Put(within(t), []byte("a"), nil)) })
	const bothCauses = "or delete keys; also, there is no answer from S3"
	g.awaitPrint("ctl put a 1", exitFailed, bothCauses)
	g.awaitPrint("ctl health", 0, bothCauses)
	must(t, g.Start(3))
	g.awaitPrint("ctl put a 2", 0, "ok")
}

func TestDisksThatAnotherProgramHasFilledRefuseWritesUntilThereIsRoom(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	const diskBytes = 128 * mebibyte
	g, disks := startOnSmallDisks(t, diskBytes)
	c := open(t, g.Endpoints())
	mustPut(t, c, "kept", "1")
	mustPut(t, c, "deleted", "1")

	disks[1].leave(diskBytes / 200)
	g.awaitPrint("ctl health", 0, "S1: the disk is full: it has ")
	g.awaitPrint("ctl ok-to-stop 2 --timeout 2s", exitFailed, "because the disk of S1 is full")
	eventually(t, "S1 does not lead", func() bool { return leaderOf(t, c) != 1 })
	mustPut(t, c, "with a majority", "1")

	disks[2].leave(diskBytes / 200)
	disks[3].leave(diskBytes / 200)
	g.awaitPrint("ctl health", 0, "region 1 refuses writes that add data: the disks of S1, S2 and S3 are full, with at most ")
	g.awaitPrint("ctl put small 1", exitFailed, "free some space, or delete keys")
	for number := range 50 {
		if err := c.Put(within(t), []byte(largeKey(number)), []byte(largeValue(number))); !isRefusedAsFull(err) {
			t.Fatalf("put %d: %v", number, err)
		}
	}
	mustGet(t, c, "kept", "1")
	g.mustPrint("ctl delete deleted "+patient, 0, "ok")
	mustGet(t, c, "deleted", "")

	for _, disk := range disks {
		disk.empty()
	}
	g.awaitPrint("ctl put again 1", 0, "ok")
	g.awaitPrint("ctl status", 0, "the cluster is healthy")
}

func TestAClusterThatClientsFillKeepsRunningAndWritesAgainAfterDeletes(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	const regions, writers = 3, 32
	g, _ := startOnSmallDisks(t, 64*mebibyte)
	c := open(t, g.Endpoints())
	for r := 1; r < regions; r++ {
		mustSplit(t, c, fmt.Sprint(r))
	}
	g.mustPrint("ctl balance", 0, "") // so that several leaders fill each disk
	keyOf := func(number int64) string { return fmt.Sprintf("%d/%d", number%regions, number) }
	var sent atomic.Int64
	var writing sync.WaitGroup
	for w := range writers {
		writing.Go(func() {
			value, random := make([]byte, mebibyte), rand.NewChaCha8([32]byte{byte(w)})
			var err error
			for err == nil || errors.As(err, new(*client.UnknownOutcome)) && g.UnexpectedExits() == nil { // A full leader hands over.
				_, _ = random.Read(value)
				err = c.Put(within(t), []byte(keyOf(sent.Add(1))), value)
			}
			if !isRefusedAsFull(err) {
				t.Error(err)
			}
		})
	}
	writing.Wait()
	must(t, g.UnexpectedExits())
	for number := range sent.Load() + 1 {
		_, err := c.Do(within(t), remove(keyOf(number)))
		must(t, err)
	}
	g.awaitPrint("ctl put again 1", 0, "ok")
}

func TestAStartOnAFullDiskSaysHowMuchItNeedsAndUsesUpNothing(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g := newProcessCluster(t, 1)
	disk := g.mountSmallDisk(1, 96*mebibyte)
	g.startAll()
	count := putLargeValues(t, open(t, g.Endpoints()), 5*mebibyte)
	must(t, g.kill(1))

	must(t, os.Remove(filepath.Join(g.DataDir(1), "ballast")))
	const left = 200 << 10
	disk.leave(left)
	for range 8 {
		p, err := g.Launch(1)
		must(t, err)
		p.ExpectEnd()
		eventually(t, "the start has failed", p.HasEnded)
		if g.mustHaveStoppedAsFull(1); disk.free() < left {
			t.Fatalf("a failed start has left %d of %d bytes", disk.free(), left)
		}
	}
	advice := regexp.MustCompile(`free at least (\d+) MiB more$`).FindStringSubmatch(g.LogTail(1))
	if advice == nil {
		t.Fatalf("it does not say what it needs: %s", g.LogTail(1))
	}
	more, err := strconv.ParseInt(advice[1], 10, 64)
	must(t, err)
	disk.leave(disk.free() + more*mebibyte)
	must(t, g.Start(1))
	mustHaveLargeValues(t, open(t, g.Endpoints()), count)
}

func TestNothingMovesToAStoreWithoutRoom(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	const regions, regionBytes = 8, 3 * mebibyte
	g := startProcessCluster(t, 3)
	c := open(t, g.Endpoints())
	for r := 1; r < regions; r++ {
		mustSplit(t, c, largeKey(r*regionBytes/largeValueBytes))
	}
	count := putLargeValues(t, c, regions*regionBytes)
	// S4 has room for no region, and S5 for less than its share. One region fits on S5 even if an election
	// interrupts its copy, whose remains take up space for some seconds.
	g.mountSmallDisk(4, 12*mebibyte)
	g.mountSmallDisk(5, 44*mebibyte)
	for _, id := range []uint64{4, 5} {
		g.join(id)
		eventually(t, "the new store has introduced itself to the others", func() bool {
			stores, _ := c.Stores(within(t)) // After an error, there are none.
			return slices.ContainsFunc(stores, func(s client.StoreInfo) bool { return s.ID == id && len(s.Facts.GetReachedStores()) >= len(g.Peers) })
		})
	}
	g.awaitPrint("ctl replace 1 --with 4 "+patient, exitFailed, "S4 cannot replace S1: the disk of S4 has room for only ")
	g.awaitPrint("ctl peer add 4 --region 1 "+patient, exitFailed, "S4 cannot take a replica of region 1: the disk of S4 has room for only ")
	g.awaitPrint("ctl balance --without 1 "+patient, exitFailed, "has room for no more replicas")
	g.mustPrint("ctl balance "+patient, 0, "left alone: S4 gets no more replicas: the disk of S4 has room for no more replicas")

	replicas := map[uint64]int{}
	for _, r := range awaitRegions(t, c, regions) {
		for _, member := range r.Region.GetPeers() {
			replicas[member.GetStoreId()]++
		}
	}
	const evenShare = regions * 3 / 4 // three replicas of each region, on the four stores with room
	if replicas[4] != 0 || replicas[5] == 0 || replicas[5] >= evenShare {
		t.Errorf("replicas by store: %v", replicas)
	}
	g.awaitPrint("ctl status", 0, "the cluster is healthy")
	mustHaveLargeValues(t, c, count)
}

// Another program fills the disks of any stores, to the last byte or not, and empties them again. Only a store without any space may stop.
func TestAcknowledgedWritesSurviveDisksThatFillAndEmpty(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	const (
		cyclesInCI = 3
		fullMax    = 1500 * time.Millisecond
		// enoughBytes is more than the workers write while a disk is full.
		enoughBytes = 4 * mebibyte
	)
	cycles, seed := cmp.Or(*cyclesFlag, cyclesInCI), *seedFlag
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("replay: make torture CYCLES=%d SEED=%d", cycles, seed)
		}
	})
	g, disks := startOnSmallDisks(t, 96*mebibyte)
	l := startLoad(t, g.Endpoints(), seed)
	draw := rand.New(rand.NewPCG(seed, 0))
	for n := range cycles {
		l.epoch.Store(int64(n))
		left := map[uint64]int64{}
		for _, at := range draw.Perm(len(disks))[:1+draw.IntN(len(disks))] {
			id := uint64(at + 1)
			if left[id] = []int64{0, 40 << 10, enoughBytes}[draw.IntN(3)]; left[id] < enoughBytes {
				g.Store(id).ExpectEnd()
			}
			disks[id].leave(left[id])
		}
		t.Logf("cycle %d: bytes left by store: %v", n+1, left)
		time.Sleep(drawMillis(draw, fullMax))
		for id, bytes := range left {
			if g.Store(id).HasEnded() {
				g.mustHaveStoppedAsFull(id)
			}
			// It may be about to exit.
			if disks[id].empty(); bytes < enoughBytes {
				must(t, g.kill(id))
				must(t, g.Start(id))
			}
		}
		eventually(t, "writes resume", func() bool {
			err := l.awaitWrite(t)
			if !isRefusedAsFull(err) {
				must(t, err)
			}
			return err == nil
		})
		must(t, g.UnexpectedExits())
	}
	l.stop()
	must(t, l.readBack(t))
	l.h.mustBeLinearizable(t, g.Dir)
}
