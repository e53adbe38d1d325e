// Package device runs one store of a class's cluster on a student's device. The store is a node.Node, as in any live cluster. Only its
// disk and its connection differ: in a browser they are IndexedDB and a websocket, in a test an engine in memory and a websocket.
//
// A Device outlives its connections: while it has none, its store goes on running, as behind a cut network. Closing the Device, or the
// page that it runs in, is a crash.
package device

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"sync"

	"google.golang.org/protobuf/proto"

	"raftplay/core"
	"raftplay/core/engine"
	"raftplay/core/store"
	"raftplay/internal/wait"
	"raftplay/server/internal/live/ids"
	"raftplay/server/internal/live/node"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// Disk keeps the store, also after the device has been closed.
type Disk interface {
	node.Disk
	// Claim is called before a start of the store writes anything. From then on, a Commit of an earlier start must fail, even if it comes
	// from another process, such as an older tab that wakes up. Claim fails if this or a later start has claimed the disk before.
	Claim(start uint64) error
}

// Config is the configuration of a Device.
type Config struct {
	// Room is the code of the class. ID is 32 hexadecimal digits, random, and kept with the data on the disk.
	Room, ID string
	Disk     Disk
	// Status is called whenever the device's status has changed. Changed is called with what the store itself sees: first its state,
	// then its events. Both may be nil. They are not called concurrently with themselves, and must not call the Device.
	Status  func(Status)
	Changed func(*rpcpb.WatchResponse)
	// EventsPerSecondMax limits the events for Changed. Default: 200.
	EventsPerSecondMax uint32
	// Logger may be nil.
	Logger *slog.Logger
}

// Status is what a Device is doing.
type Status struct {
	// Connected means that the server has been reached. StoreID is 0 while the device has no store.
	Connected          bool
	ClusterID, StoreID uint64
	// Start is the number of the store's present start. It is higher than that of any earlier one.
	Start  uint64
	Paused bool
	// Failure is why the store has stopped and does not run again by itself: a sentence for the user, or "".
	Failure string
	// Ended is why the server does not want the device, for example because the class has ended. There is no point in connecting again.
	Ended string
}

// Device is a store and its connection to the server. Its methods may be called from any goroutine, and never wait, except Close.
type Device struct {
	cfg Config

	// starting serializes the starts and stops of stores.
	starting sync.Mutex
	closed   chan struct{}

	reporting sync.Mutex // while Status is called

	mu     sync.Mutex
	status Status
	conn   *connection // nil while there is none
	// welcome is the newest welcome.
	welcome *rpcpb.DeviceWelcome
	running *running // nil while no store runs
}

// Open returns a device without a connection. Its store starts when the server says so.
func Open(cfg Config) (*Device, error) {
	if cfg.Disk == nil {
		return nil, errors.New("device: no disk")
	}
	cfg.EventsPerSecondMax = cmp.Or(cfg.EventsPerSecondMax, 200)
	cfg.Logger = cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler))
	return &Device{cfg: cfg, closed: make(chan struct{})}, nil
}

// Connect begins a connection, after a websocket to the server has been opened, and ends the one before. send is called with one frame
// at a time. It may wait, for example until the websocket has sent what is queued. Its first error ends the connection.
func (d *Device) Connect(send func(frame []byte) error) error {
	hello := &rpcpb.DeviceHello{Room: d.cfg.Room, Device: d.cfg.ID}
	identity, err := store.Identity(d.cfg.Disk)
	if err == nil {
		hello.LastStart, err = lastStart(d.cfg.Disk)
	}
	if err == nil {
		hello.Proof, _, err = d.cfg.Disk.Get(proofKey)
	}
	if err != nil {
		return fmt.Errorf("the store's data cannot be read: %w", err)
	}
	hello.ClusterId, hello.StoreId = identity.GetClusterId(), identity.GetStoreId()
	d.mu.Lock()
	defer d.mu.Unlock()
	if wait.IsClosed(d.closed) {
		return node.ErrStopped
	}
	d.disconnect()
	hello.Running = d.running != nil && d.running.welcome.GetStart() == hello.LastStart
	d.conn = newConnection(send)
	d.conn.post(&rpcpb.DeviceFrame{Frame: &rpcpb.DeviceFrame_Hello{Hello: hello}})
	return nil
}

// Disconnect says that the connection has ended. The store goes on.
func (d *Device) Disconnect() {
	d.mu.Lock()
	d.disconnect()
	d.mu.Unlock()
	d.report(func(s *Status) { s.Connected = false })
}

func (d *Device) disconnect() {
	if d.conn != nil {
		d.conn.close()
		d.conn = nil
	}
	if d.running != nil {
		d.running.closeWatches()
	}
}

// Receive handles a frame of the server.
func (d *Device) Receive(frame []byte) error {
	f := &rpcpb.ServerFrame{}
	if err := proto.Unmarshal(frame, f); err != nil {
		return fmt.Errorf("the server sent a frame that cannot be read: %w", err)
	}
	d.mu.Lock()
	conn, running := d.conn, d.running
	d.mu.Unlock()
	if conn == nil {
		return nil // It has just ended.
	}
	switch b := f.GetFrame().(type) {
	case *rpcpb.ServerFrame_Welcome:
		d.follow(conn, b.Welcome)
	case *rpcpb.ServerFrame_Release:
		d.follow(conn, nil)
	case *rpcpb.ServerFrame_Ended:
		d.report(func(s *Status) { s.Ended = b.Ended })
		d.follow(conn, nil)
	default:
		if running != nil {
			running.handle(conn, f)
		}
	}
	return nil
}

// follow runs the store that the server wants, or none, and returns at once.
func (d *Device) follow(conn *connection, welcome *rpcpb.DeviceWelcome) {
	d.mu.Lock()
	d.welcome = welcome
	d.mu.Unlock()
	go func() {
		d.starting.Lock()
		defer d.starting.Unlock()
		d.mu.Lock()
		running, obsolete := d.running, d.welcome != welcome || wait.IsClosed(d.closed)
		d.mu.Unlock()
		if obsolete {
			return
		}
		if !running.is(welcome) {
			d.stop()
			if welcome != nil {
				if err := d.start(welcome); err != nil {
					d.fail(welcome, err)
					return
				}
			}
		}
		if welcome != nil {
			conn.post(&rpcpb.DeviceFrame{Frame: &rpcpb.DeviceFrame_Running{Running: &rpcpb.DeviceRunning{Start: welcome.GetStart()}}})
		}
		d.report(func(s *Status) {
			*s = Status{
				Connected: s.Ended == "", ClusterID: welcome.GetClusterId(), StoreID: welcome.GetStoreId(), Start: welcome.GetStart(),
				Paused: s.Paused && running.is(welcome), Ended: s.Ended,
			}
		})
	}()
}

// start starts a store. The caller holds starting.
func (d *Device) start(welcome *rpcpb.DeviceWelcome) error {
	if err := d.prepareDisk(welcome); err != nil {
		return err
	}
	r := &running{d: d, welcome: welcome, watches: map[uint64]*watch{}}
	cfg := store.DefaultConfig()
	cfg.Limits.LogBytesMax = cfg.Limits.Live(store.LiveChunkBytes).LogBytesMax
	cfg.StoreID, cfg.Incarnation, cfg.AllocateID = welcome.GetStoreId(), welcome.GetStart(), r.allocateID
	cfg.AllocatorOf = ids.AllocatorOf
	timing := welcome.GetTiming()
	cfg.TickMicros = timing.GetBaseTickMicros()
	cfg.HeartbeatTicks, cfg.ElectionTicksMin = int(timing.GetHeartbeatTicks()), int(timing.GetElectionTicksMin())
	cfg.PreVote, cfg.CheckQuorum, cfg.LeaseReads = timing.GetPreVote(), timing.GetCheckQuorum(), timing.GetLeaseReads()
	cfg.HibernateAfterTicks = 0 // The class is to see the heartbeats.
	cfg.LogEntriesMax, cfg.LogEntriesKept = logEntriesMax, logEntriesKept
	cfg.Limits.SnapshotChunkBytes, cfg.Limits.MessageBytesMax, cfg.Limits.ValueBytesMax = chunkBytes, chunkBytes, ValueBytesMax
	n, err := node.Open(node.Config{
		ClusterID: welcome.GetClusterId(), Store: cfg, Disk: &boundedDisk{d.cfg.Disk, diskBytesMax}, Transport: r, Version: core.Version,
		Logger: d.cfg.Logger, Bootstrap: welcome.GetFirstRegion(),
	})
	if err != nil {
		return err
	}
	r.node = n
	d.mu.Lock()
	d.running = r
	d.mu.Unlock()
	if d.cfg.Changed != nil {
		go r.showChanges(d.cfg.Changed, d.cfg.EventsPerSecondMax)
	}
	go func() {
		if <-n.Done(); n.Err() != nil {
			d.fail(welcome, n.Err())
		}
	}()
	return nil
}

// prepareDisk claims the disk for a start, recovers the store if that is wanted, and deletes any other store.
func (d *Device) prepareDisk(welcome *rpcpb.DeviceWelcome) error {
	disk := d.cfg.Disk
	if err := disk.Claim(welcome.GetStart()); err != nil {
		return err
	}
	identity, err := store.Identity(disk)
	if err != nil {
		return err
	}
	b, belongsTo := &engine.Batch{}, identity.GetClusterId()
	switch recovers := welcome.GetRecoversClusterId(); {
	case identity.GetStoreId() == welcome.GetStoreId() && belongsTo == welcome.GetClusterId():
	case identity.GetStoreId() == welcome.GetStoreId() && belongsTo == recovers && recovers != 0:
		recovery, err := store.Recover(disk, welcome.GetClusterId(), nil)
		if err != nil {
			return err
		}
		b = recovery.Batch
	case recovers != 0:
		return errors.New("this device does not have the data that is to be recovered")
	case identity != nil:
		b.DeleteRange([]byte{}, []byte{0xff})
	}
	putWelcome(b, welcome)
	return disk.Commit(b, true)
}

// stop ends the store, if one runs, as a crash does. The caller holds starting.
func (d *Device) stop() {
	d.mu.Lock()
	r := d.running
	d.running = nil
	d.mu.Unlock()
	if r != nil {
		r.stop()
	}
}

// fail reports that a store cannot run.
func (d *Device) fail(of *rpcpb.DeviceWelcome, err error) {
	d.mu.Lock()
	conn, current := d.conn, d.welcome == of
	if d.running.is(of) {
		d.running = nil
	}
	d.mu.Unlock()
	if !current {
		return
	}
	if conn != nil {
		conn.post(&rpcpb.DeviceFrame{Frame: &rpcpb.DeviceFrame_Failed{Failed: err.Error()}})
	}
	d.report(func(s *Status) { s.Failure = err.Error() })
}

// Pause stops the store without ending it, as SIGSTOP stops a process, until Resume. Messages wait meanwhile.
func (d *Device) Pause() { d.setPaused(true) }

// Resume lets a paused store go on.
func (d *Device) Resume() { d.setPaused(false) }

func (d *Device) setPaused(paused bool) {
	d.mu.Lock()
	r := d.running
	d.mu.Unlock()
	if r != nil && r.setPaused(paused) {
		d.report(func(s *Status) { s.Paused = paused })
	}
}

// SetAsleep tells the server that the device is about to sleep, for example because its screen is locked, or that it has woken up.
func (d *Device) SetAsleep(asleep bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.conn != nil {
		d.conn.offer(&rpcpb.DeviceFrame{Frame: &rpcpb.DeviceFrame_Asleep{Asleep: asleep}})
	}
}

// Close ends the store and the connection at once, as a crash does: nothing is handed over, and only what is on the disk remains.
func (d *Device) Close() {
	d.mu.Lock()
	if !wait.IsClosed(d.closed) {
		close(d.closed)
	}
	d.disconnect()
	d.mu.Unlock()
	d.starting.Lock()
	defer d.starting.Unlock()
	d.stop()
}

// report changes the status and reports it.
func (d *Device) report(change func(*Status)) {
	d.reporting.Lock()
	defer d.reporting.Unlock()
	d.mu.Lock()
	before := d.status
	change(&d.status)
	now := d.status
	d.mu.Unlock()
	if now != before && d.cfg.Status != nil && !wait.IsClosed(d.closed) {
		d.cfg.Status(now)
	}
}
