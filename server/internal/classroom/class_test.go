package classroom

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/gorilla/websocket"

	"raftplay/core/engine"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/server/client"
	"raftplay/server/internal/classroom/clusters"
	ondevice "raftplay/server/internal/classroom/device"
	"raftplay/server/internal/live/auth"
	"raftplay/server/internal/view/gateway"
)

// fakeLive is a LiveHandler without sessions.
type fakeLive struct{ http.Handler }

func (fakeLive) Close(context.Context) error { return nil }

// crashDisk loses what was not synced in a crash.
type crashDisk struct {
	*ondevice.Memory
	durable engine.Snapshot
}

func (d *crashDisk) Commit(b *engine.Batch, sync bool) error {
	err := d.Memory.Commit(b, sync)
	if sync {
		d.durable = d.Snapshot()
	}
	return err
}

func (d *crashDisk) crash() {
	left := &engine.Batch{}
	if d.durable != nil {
		_ = d.durable.Ascend(nil, nil, func(key, value []byte) bool {
			left.Put(key, value)
			return true
		})
	}
	d.Memory = ondevice.NewMemory()
	_ = d.Memory.Commit(left, true)
}

// classDevice is a student's device that runs a store. Its disk outlives it.
type classDevice struct {
	t    testing.TB
	url  string
	room string
	id   string
	disk *crashDisk
	tab  *page

	// receiving is locked while a frame is handled. Afterwards, it may belong to an earlier connection.
	receiving sync.Mutex

	mu     sync.Mutex
	d      *ondevice.Device
	conn   *websocket.Conn
	status ondevice.Status
	// changed is closed and replaced when the status has changed.
	changed chan struct{}
}

func newClassDevice(t testing.TB, url, room string) *classDevice {
	d := &classDevice{t: t, room: room, id: clusters.NewDeviceID(), disk: &crashDisk{Memory: ondevice.NewMemory()}, changed: make(chan struct{})}
	d.join(url)
	d.open()
	t.Cleanup(d.kill)
	return d
}

// join connects the device's tab to the room, also after a restart of the server.
func (c *classDevice) join(url string) {
	var before []*page
	if c.tab != nil {
		before = append(before, c.tab)
	}
	tab := join(c.t, url, c.room, before...)
	c.tab, c.url = tab, url+storePath+"?device="+tab.told["device"].(string)
	go func() {
		for err := error(nil); err == nil; {
			_, _, err = tab.conn.ReadMessage()
		}
	}()
}

// open starts the device, as opening the page does.
func (c *classDevice) open() {
	d, err := ondevice.Open(ondevice.Config{Room: c.room, ID: c.id, Disk: c.disk, Status: c.setStatus})
	if err != nil {
		c.t.Fatal(err)
	}
	c.mu.Lock()
	c.d, c.status = d, ondevice.Status{}
	c.mu.Unlock()
	c.connect()
}

func (c *classDevice) setStatus(s ondevice.Status) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.status = s
	close(c.changed)
	c.changed = make(chan struct{})
}

// connect connects the device, whose store may be running.
func (c *classDevice) connect() {
	conn, _, err := dialer.Dial(c.url, nil)
	if err != nil {
		c.t.Fatal(err)
	}
	c.receiving.Lock()
	c.mu.Lock()
	c.conn = conn
	d := c.d
	c.mu.Unlock()
	c.receiving.Unlock()
	if err := d.Connect(func(frame []byte) error { return conn.WriteMessage(websocket.BinaryMessage, frame) }); err != nil {
		c.t.Fatal(err)
	}
	go func() {
		for {
			_, frame, err := conn.ReadMessage()
			if err != nil {
				return
			}
			c.receive(conn, d, frame)
		}
	}()
}

func (c *classDevice) receive(from *websocket.Conn, d *ondevice.Device, frame []byte) {
	c.receiving.Lock()
	defer c.receiving.Unlock()
	c.mu.Lock()
	current := c.conn == from
	c.mu.Unlock()
	if !current {
		return
	}
	if err := d.Receive(frame); err != nil {
		c.t.Error(err)
	}
}

// disconnect cuts the device off. Its store goes on.
func (c *classDevice) disconnect() {
	c.mu.Lock()
	conn, d := c.conn, c.d
	c.mu.Unlock()
	_ = conn.Close()
	d.Disconnect()
}

// move connects a device to a server that was restarted.
func (c *classDevice) move(url string) {
	c.disconnect()
	c.join(url)
	c.connect()
}

// kill ends the device, as closing the laptop does.
func (c *classDevice) kill() {
	c.mu.Lock()
	conn, d := c.conn, c.d
	c.mu.Unlock()
	_ = conn.Close()
	d.Close()
	c.disk.crash()
}

// await waits until the device's status is as wanted.
func (c *classDevice) await(what string, wanted func(ondevice.Status) bool) ondevice.Status {
	c.t.Helper()
	timeout := time.After(60 * time.Second)
	for {
		c.mu.Lock()
		s, changed := c.status, c.changed
		c.mu.Unlock()
		if wanted(s) {
			return s
		}
		select {
		case <-changed:
		case <-timeout:
			c.t.Fatalf("the device does not become %s: %+v", what, s)
		}
	}
}

func (c *classDevice) awaitStore() ondevice.Status {
	c.t.Helper()
	return c.await("a store", func(s ondevice.Status) bool { return s.Connected && s.StoreID != 0 })
}

// class is a room whose teacher has asked for stores. It needs the clock of synctest.
type class struct {
	*memoryServer
	t       testing.TB
	teacher *page
	code    string
}

func openClass(t testing.TB) *class {
	c := &class{t: t}
	c.serve()
	c.teacher, c.code = openRoom(t, c.url)
	c.teacher.send(`{"clusters":{"invite":true}}`)
	c.teacher.await("clusters.ready")
	return c
}

func (c *class) serve() {
	c.memoryServer = serveInMemory(c.t, DefaultLimits)
	c.rooms.NewLiveHandler = func(gateway.Opener, *auth.Tokens) (LiveHandler, error) {
		return fakeLive{http.NotFoundHandler()}, nil
	}
}

// restart restarts the server. The teacher's page has opened the class again, and has restored the clusters.
func (c *class) restart() {
	secret := c.teacher.told["secret"]
	known, err := json.Marshal(c.state().Clusters)
	if err != nil {
		c.t.Fatal(err)
	}
	c.rooms.Close()
	c.serve()
	c.teacher = connect(c.t, c.url, `{"open":{"code":%q,"secret":%q}}`, c.code, secret)
	c.teacher.send(`{"clusters":{"restore":%s}}`, known)
	c.teacher.await("clusters.clusters")
	c.teacher.await("secret") // It may come after the clusters, and the next restart needs it.
}

// divide waits until so many devices are ready, and makes clusters of them.
func (c *class) divide(ready int) {
	c.teacher.await("clusters.ready", float64(ready))
	c.teacher.send(`{"clusters":{"divide":3}}`)
	c.teacher.await("clusters.ready", 0.0)
}

func (c *class) state() *clusters.State { return c.rooms.registry().Find(c.code).Clusters.State() }

// name returns the ID of the first cluster.
func (c *class) name() string { return c.state().Clusters[0].ID }

// cluster returns the first cluster.
func (c *class) cluster() *clusters.Cluster {
	return c.rooms.registry().Find(c.code).Clusters.Find(c.name())
}

// poll asks the cluster until the answer is as wanted.
func (c *class) poll(request func(context.Context, *client.Client) error) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 60*time.Second)
	defer cancel()
	for {
		err := request(ctx, c.cluster().Client)
		if err == nil {
			return
		}
		select {
		case <-ctx.Done():
			c.t.Fatal(err)
		case <-time.After(100 * time.Millisecond):
		}
	}
}

func (c *class) put(key, value string) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if err := c.cluster().Client.Put(ctx, []byte(key), []byte(value)); err != nil {
		c.t.Fatal(err)
	}
}

func (c *class) get(key string) string {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	value, _, err := c.cluster().Client.Get(ctx, []byte(key), raftcmdpb.ReadMode_READ_MODE_UNSPECIFIED)
	if err != nil {
		c.t.Fatal(err)
	}
	return string(value)
}

// write lets a phone write a key, without waiting for the answer.
func (c *class) write(phone *page, id int, key, value string) {
	c.t.Helper()
	phone.send(`{"key":{"id":%d,"cluster":%q,"key":%q,"value":%q}}`, id, c.name(), key, value)
}

// awaitSuccess waits for the answer to a request, which has read the value. A write reads nil.
func (p *page) awaitSuccess(id int, value any) {
	p.t.Helper()
	p.await("answer.id", float64(id))
	if want := (map[string]any{"id": float64(id), "value": value, "failure": "", "unknown": false}); !reflect.DeepEqual(p.told["answer"], want) {
		p.t.Fatalf("the answer is %v, want %v", p.told["answer"], want)
	}
}

// leader returns the device whose store leads.
func (c *class) leader(devices []*classDevice) (leader *classDevice) {
	c.t.Helper()
	c.poll(func(ctx context.Context, from *client.Client) error {
		status, err := from.Status(ctx, firstRegionID)
		for _, d := range devices {
			if err == nil && d.awaitStore().StoreID == status.GetLeader().GetStoreId() {
				leader = d
				return nil
			}
		}
		return cmp.Or(err, errors.New("no device leads"))
	})
	return leader
}

// awaitStore waits until the class is told this about a store of the only cluster.
func (c *class) awaitStore(id uint64, key string, want any) {
	c.t.Helper()
	for {
		clusters := c.teacher.told["clusters"].(map[string]any)["clusters"].([]any)
		if clusters[0].(map[string]any)["stores"].([]any)[id-1].(map[string]any)[key] == want {
			return
		}
		if !c.teacher.read() {
			c.t.Fatal("the class has ended")
		}
	}
}

// awaitStores waits until these stores are the voters of the cluster.
func (c *class) awaitStores(want ...uint64) {
	c.t.Helper()
	c.poll(func(ctx context.Context, from *client.Client) error {
		regions, err := from.Regions(ctx)
		if err != nil {
			return err
		}
		var voters []uint64
		for _, peer := range regions[0].Region.GetPeers() {
			if peer.GetRole() == metapb.PeerRole_PEER_ROLE_VOTER {
				voters = append(voters, peer.GetStoreId())
			}
		}
		if slices.Sort(voters); !slices.Equal(voters, want) {
			return fmt.Errorf("the voters are %v, not %v", voters, want)
		}
		return nil
	})
}
