package classroom

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gorilla/websocket"
	"google.golang.org/protobuf/proto"

	"raftplay/core/check/history"
	errorpb "raftplay/core/pb/errorpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/server/client"
	"raftplay/server/internal/classroom/clusters"
	ondevice "raftplay/server/internal/classroom/device"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// The limits of package clusters that these tests reach.
const replacedMax, unknownStoresMax, firstRegionID = 3, 7, 1

func TestAClassIsACluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := openClass(t)
		devices := []*classDevice{newClassDevice(t, c.url, c.code), newClassDevice(t, c.url, c.code), newClassDevice(t, c.url, c.code)}
		c.divide(3)
		c.put("a", "1")
		leader := c.leader(devices)
		before := leader.awaitStore()

		// A phone is a client.
		phone := join(t, c.url, c.code)
		phone.await("clusters.ready")
		c.write(phone, 1, "phone", "yes")
		phone.awaitSuccess(1, nil)
		phone.send(`{"key":{"id":2,"cluster":%q,"key":"phone"}}`, c.name())
		phone.awaitSuccess(2, "yes")

		// Its laptop is closed, and another store leads.
		leader.kill()
		c.write(phone, 3, "b", "2")
		phone.awaitSuccess(3, nil)

		// It returns with its disk, and is the same store.
		leader.open()
		after := leader.awaitStore()
		if after.StoreID != before.StoreID || after.Start <= before.Start {
			t.Errorf("start %d of S%d became start %d of S%d", before.Start, before.StoreID, after.Start, after.StoreID)
		}
		// With it, one of the others is not needed.
		for _, d := range devices {
			if d != leader {
				d.kill()
				break
			}
		}
		c.put("c", "3")
		if a, b := c.get("a"), c.get("b"); a != "1" || b != "2" {
			t.Errorf("a is %q and b is %q", a, b)
		}
	})
}

func TestEveryWriteToAClusterWithoutAMajorityIsAnswered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := openClass(t)
		devices := []*classDevice{newClassDevice(t, c.url, c.code), newClassDevice(t, c.url, c.code), newClassDevice(t, c.url, c.code)}
		c.divide(3)
		c.put("a", "1")
		leader := c.leader(devices)
		for _, d := range devices {
			if d != leader {
				d.kill()
			}
		}
		phone := join(t, c.url, c.code)
		for id := range keyRequestsMax + 1 {
			c.write(phone, id, "a", "2")
		}
		// The leader has put all of them into its log, except the one that is too many.
		for answered := map[any]bool{}; len(answered) <= keyRequestsMax; delete(phone.told, "answer") {
			phone.await("answer")
			answer := phone.told["answer"].(map[string]any)
			if answered[answer["id"]] || answer["failure"] == "" || answer["unknown"] != (answer["id"] != float64(keyRequestsMax)) {
				t.Fatalf("after answers to %v comes %v", answered, answer)
			}
			answered[answer["id"]] = true
		}
	})
}

func TestAStoreWithoutItsDiskIsReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := openClass(t)
		devices := []*classDevice{newClassDevice(t, c.url, c.code), newClassDevice(t, c.url, c.code), newClassDevice(t, c.url, c.code)}
		c.divide(3)
		c.put("a", "1")
		lost := devices[0]
		before := lost.awaitStore()
		lost.kill()
		lost.disk = &crashDisk{Memory: ondevice.NewMemory()}
		lost.open()
		if after := lost.awaitStore(); after.StoreID != 4 {
			t.Errorf("S%d returned without its disk as S%d", before.StoreID, after.StoreID)
		}
		want := []uint64{1, 2, 3, 4}
		c.awaitStores(slices.DeleteFunc(want, func(id uint64) bool { return id == before.StoreID })...)
		if a := c.get("a"); a != "1" {
			t.Errorf("a is %q", a)
		}
		// Whoever does this again and again does not fill the cluster with stores.
		for has := true; has; {
			lost.kill()
			lost.disk = &crashDisk{Memory: ondevice.NewMemory()}
			lost.open()
			has = lost.await("connected", func(s ondevice.Status) bool { return s.Connected }).StoreID != 0
		}
		if n := c.state().Clusters[0].LastStore; n > 4+replacedMax {
			t.Errorf("a device has had S%d", n)
		}
	})
}

func TestAClusterSurvivesARestartOfTheServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := openClass(t)
		devices := []*classDevice{newClassDevice(t, c.url, c.code), newClassDevice(t, c.url, c.code)}
		c.divide(2)
		c.put("a", "1")
		const keys = 20 // more than one scan returns
		for i := range keys {
			c.put(fmt.Sprintf("key %d", 10+i), "1")
		}
		before := devices[0].awaitStore()
		c.teacher.send(`{"clusters":{"add":%q}}`, c.name())
		c.awaitStores(1, 2, 3, 4)
		c.teacher.send(`{"clusters":{"move":{"cluster":%q,"store":4}}}`, c.name())
		c.awaitStores(1, 2, 3)
		for len(c.state().Clusters[0].Stores) > 3 {
			time.Sleep(10 * time.Millisecond)
		}
		c.restart()
		thief := newClassDevice(t, c.url, c.code)
		thief.kill()
		thief.disk = &crashDisk{Memory: devices[0].disk.Memory}
		thief.open()
		thief.await("ready", func(s ondevice.Status) bool { return s.Connected && s.StoreID == 0 })
		c.teacher.send(`{"clusters":{"add":%q}}`, c.name())
		c.teacher.await("clusters.problem", "the cluster continues when most of its devices are connected again")
		// A write waits for the devices.
		phone := join(t, c.url, c.code)
		c.write(phone, 1, "a", "2")
		synctest.Wait()
		for _, d := range devices {
			d.move(c.url)
		}
		phone.awaitSuccess(1, nil)
		devices[0].await("a new start of the same store", func(s ondevice.Status) bool {
			return s.Connected && s.ClusterID == before.ClusterID && s.StoreID == before.StoreID && s.Start == before.Start+1
		})
		// S3 was on the server, and has lost its data. S4 had left before the restart, and its ID is not used again.
		c.awaitStores(1, 2, 4+unknownStoresMax+1)
		if a, old := c.get("a"), c.get("key 10"); a != "2" || old != "1" {
			t.Errorf("a is %q, and a key from before the restart is %q", a, old)
		}
		if bytes := c.cluster().Data.Bytes(); bytes != keys*(len("key 10")+len("1"))+len("a1") {
			t.Errorf("%d bytes are counted after the restart", bytes)
		}
	})
}

func TestADeviceThatOnlyLosesItsConnectionGoesOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := openClass(t)
		d := newClassDevice(t, c.url, c.code)
		c.divide(1)
		before := d.awaitStore()
		d.d.SetAsleep(true)
		c.awaitStore(before.StoreID, "asleep", true)
		c.teacher.send(`{"rules":{"ownNames":true}}`)
		c.teacher.await("rules.ownNames", true)
		d.tab.send(`{"name":"Ada"}`)
		c.awaitStore(before.StoreID, "name", "Ada")
		d.disconnect()
		c.teacher.send(`{"rules":{"ownNames":false}}`)
		c.awaitStore(before.StoreID, "name", d.tab.told["name"])
		c.put("a", "1")
		d.connect()
		c.awaitStore(before.StoreID, "asleep", false)
		if after := d.awaitStore(); after != before {
			t.Errorf("%+v became %+v", before, after)
		}
	})
}

func TestAnOlderTabOfTheSameStoreIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := openClass(t)
		older := newClassDevice(t, c.url, c.code)
		c.divide(1)
		older.awaitStore()
		newer := &classDevice{t: t, url: older.url, room: c.code, id: older.id, disk: older.disk, changed: make(chan struct{})}
		newer.open()
		t.Cleanup(newer.kill)
		newer.awaitStore()
		refused := func(s ondevice.Status) bool {
			return strings.HasPrefix(s.Ended, "this store has been opened in another tab")
		}
		older.await("refused", refused)
		if s := newer.awaitStore(); s.Ended != "" {
			t.Errorf("the newer tab: %+v", s)
		}
	})
}

func TestAStoreMovesToAnotherCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := openClass(t)
		first := newClassDevice(t, c.url, c.code)
		c.divide(1)
		before := first.awaitStore()
		c.put("a", "1")
		for range 3 {
			newClassDevice(t, c.url, c.code)
		}
		c.divide(3)
		var ids []string
		for _, of := range c.teacher.told["clusters"].(map[string]any)["clusters"].([]any) {
			ids = append(ids, of.(map[string]any)["id"].(string))
		}
		c.teacher.send(`{"clusters":{"move":{"cluster":%q,"store":%d},"to":%q}}`, ids[0], before.StoreID, ids[1])
		first.await("a store of the other cluster", func(s ondevice.Status) bool { return strconv.FormatUint(s.ClusterID, 10) == ids[1] && s.StoreID == 4 })
		left := slices.DeleteFunc([]uint64{1, 2, 3}, func(id uint64) bool { return id == before.StoreID })
		c.awaitStores(left...)
		c.teacher.send(`{"clusters":{"add":%q}}`, ids[0])
		c.awaitStores(append(slices.Clone(left), 4)...)
		c.teacher.send(`{"clusters":{"move":{"cluster":%q,"store":4}}}`, ids[0])
		c.awaitStores(left...)
		if a := c.get("a"); a != "1" {
			t.Errorf("a is %q", a)
		}
	})
}

func TestAClusterIsRecoveredFromOneStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := openClass(t)
		devices := []*classDevice{newClassDevice(t, c.url, c.code), newClassDevice(t, c.url, c.code), newClassDevice(t, c.url, c.code)}
		c.divide(3)
		c.put("a", "1")
		left := c.leader(devices) // It has everything that was acknowledged.
		old := left.awaitStore()
		request := fmt.Sprintf(`{"clusters":{"recover":{"cluster":"%d","store":%d}}}`, old.ClusterID, old.StoreID)
		c.teacher.send("%s", request)
		c.teacher.await("clusters.problem", "a majority of the stores is connected, so nothing has to be recovered")
		var lost *classDevice
		for _, d := range devices {
			if d != left {
				d.kill()
				lost = d
			}
		}
		synctest.Wait() // The server has noticed that they have gone.
		c.teacher.send("%s", request)
		left.await("a store of a new cluster", func(s ondevice.Status) bool { return s.ClusterID != old.ClusterID && s.StoreID == old.StoreID })
		if a := c.get("a"); a != "1" {
			t.Errorf("a is %q", a)
		}
		lost.open()
		c.divide(1)
		c.awaitStores(old.StoreID, 4)
	})
}

// While clients write and read, devices are closed, disconnected and frozen, and the server is restarted, one after the other. The clients' history is linearizable, so
// nothing that was acknowledged is lost.
func TestAClassLosesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := openClass(t)
		devices := []*classDevice{newClassDevice(t, c.url, c.code), newClassDevice(t, c.url, c.code), newClassDevice(t, c.url, c.code)}
		c.divide(3)
		c.put("served", "")
		var serving atomic.Pointer[clusters.Cluster]
		serving.Store(c.cluster())
		ctx, cancel := context.WithCancel(context.Background())
		var work sync.WaitGroup
		var mu sync.Mutex
		h := &sessionpb.History{}
		var clock atomic.Int64 // orders what happens at the same instant
		do := func(ctx context.Context, worker uint32, r *raftcmdpb.RaftCommandRequest) {
			op := &sessionpb.Operation{Request: r, WorkloadClient: worker, StartedMicros: clock.Add(1)}
			response, err := serving.Load().Client.Do(ctx, r)
			mu.Lock()
			defer mu.Unlock()
			h.Operations = append(h.Operations, op)
			op.Id, op.EndedMicros, op.Response = uint64(len(h.Operations)), clock.Add(1), response
			if errors.As(err, new(*client.UnknownOutcome)) {
				op.EndedMicros = 0
			} else if err != nil {
				op.Response = &raftcmdpb.RaftCommandResponse{Header: &raftcmdpb.ResponseHeader{Error: &errorpb.Error{Outcome: errorpb.Outcome_OUTCOME_NOT_APPLIED}}}
			}
		}
		get := func(key string) *raftcmdpb.Request {
			return &raftcmdpb.Request{Request: &raftcmdpb.Request_Get{Get: &raftcmdpb.GetRequest{Key: []byte(key)}}}
		}
		// Few commands concern the same key, which keeps the check short.
		const keysPerFault, step = 2, 100 * time.Millisecond
		var faults atomic.Int64
		key := func(n int) string { return fmt.Sprintf("%d.%d", faults.Load(), n) }
		for i := range 4 {
			draw := rand.New(rand.NewPCG(1, uint64(i)))
			work.Go(func() {
				for n := 0; ctx.Err() == nil; n++ {
					key := key(draw.IntN(keysPerFault))
					request := get(key)
					if draw.IntN(2) == 0 {
						request = &raftcmdpb.Request{Request: &raftcmdpb.Request_Put{Put: &raftcmdpb.PutRequest{Key: []byte(key), Value: fmt.Appendf(nil, "%d of %d", n, i)}}}
					}
					within, end := context.WithTimeout(ctx, 5*time.Second)
					do(within, uint32(i+1), &raftcmdpb.RaftCommandRequest{Requests: []*raftcmdpb.Request{request}})
					end()
					// Commands take no time on this clock. They overlap each other and the faults by beginning at the same instants.
					time.Sleep(time.Until(time.Now().Truncate(step).Add(step)))
				}
			})
		}
		draw := rand.New(rand.NewPCG(2, 2))
		for range 9 {
			d := devices[draw.IntN(len(devices))]
			pause := func() { time.Sleep(time.Until(time.Now().Truncate(step).Add(time.Duration(5+draw.IntN(25)) * step))) }
			time.Sleep(time.Until(time.Now().Truncate(step).Add(step)))
			switch draw.IntN(4) {
			case 0:
				d.kill()
				pause()
				d.open()
			case 1:
				d.disconnect()
				pause()
				d.connect()
			case 2:
				d.d.Pause()
				pause()
				d.d.Resume()
			case 3:
				c.restart()
				serving.Store(c.cluster())
				for _, d := range devices {
					d.move(c.url)
				}
			}
			d.awaitStore()
			c.put("served", "")
			faults.Add(1)
		}
		cancel()
		work.Wait()
		for last := faults.Load(); last >= 0; last-- {
			faults.Store(last)
			for n := range keysPerFault {
				do(t.Context(), 9, &raftcmdpb.RaftCommandRequest{Requests: []*raftcmdpb.Request{get(key(n))}})
			}
		}
		h.NowMicros = clock.Add(1)
		v := history.Check(h)
		t.Logf("%d operations: %s", len(h.Operations), v.GetMessage())
		if v.GetKind() != sessionpb.VerdictKind_VERDICT_KIND_LINEARIZABLE {
			t.Error(v.GetKind())
		}
	})
}

func TestATabHasOneStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := openClass(t)
		d := newClassDevice(t, c.url, c.code)
		c.teacher.await("clusters.ready", 1.0)
		hello, err := proto.Marshal(&rpcpb.DeviceFrame{Frame: &rpcpb.DeviceFrame_Hello{Hello: &rpcpb.DeviceHello{Room: c.code, Device: clusters.NewDeviceID()}}})
		if err != nil {
			t.Fatal(err)
		}
		for _, url := range []string{d.url, c.url + storePath, c.url + storePath + "?device=" + clusters.NewDeviceID() + clusters.NewDeviceID()} {
			conn, _, err := dialer.Dial(url, nil)
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			if err := conn.WriteMessage(websocket.BinaryMessage, hello); err != nil {
				t.Fatal(err)
			}
			if _, frame, err := conn.ReadMessage(); err == nil {
				t.Errorf("%s: another store was accepted with %x", url, frame)
			}
		}
	})
}

func TestTheTeacherIsToldWhichStoresOnlyTheirDevicesCanStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := openClass(t)
		d := newClassDevice(t, c.url, c.code)
		c.divide(1)
		id, cluster := d.awaitStore().StoreID, c.cluster()
		c.awaitStore(id, "connected", true)
		if err := cluster.Crash(id); err != nil {
			t.Fatal(err)
		}
		c.awaitStore(id, "connected", false)
		c.awaitStore(id, "awaitsDevice", nil)
		d.kill()
		c.awaitStore(id, "awaitsDevice", true)
		d.open()
		c.awaitStore(id, "awaitsDevice", nil)
		if err := cluster.Restart(id); err != nil {
			t.Fatal(err)
		}
		c.awaitStore(id, "connected", true)
		d.kill()
		c.awaitStore(id, "awaitsDevice", true)
	})
}
