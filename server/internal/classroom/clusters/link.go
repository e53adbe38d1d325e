package clusters

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/test/bufconn"
	"google.golang.org/protobuf/proto"

	"raftplay/core"
	errorpb "raftplay/core/pb/errorpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/internal/wait"
	ondevice "raftplay/server/internal/classroom/device"
	"raftplay/server/internal/live/api"
	"raftplay/server/internal/live/cmderr"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

const (
	// linkFramesMax and linkBytesMax bound what waits for one device. A device that does not read loses the rest.
	linkFramesMax = 1_024
	linkBytesMax  = 256 << 10
	// senderBytesMax bounds the part of it that one other store can take, so that a flood of its messages does not keep out those of the others.
	// Each message takes messageBytesMin at least.
	senderBytesMax, messageBytesMin = linkBytesMax / 2, linkBytesMax / linkFramesMax
	// commandsMax bounds the commands without a response. Stores answer each within 10 s.
	commandsMax = 1_024
	// describeTimeout is longer than a client waits for a description.
	describeTimeout = 5 * time.Second
	pipeBytes       = 64 << 10
)

// Link is a connection to a device. It serves the device's store as any live store is served, so that clients and the gateway need
// not know that it is in a browser.
type Link struct {
	onServer bool // the store runs in this process
	// Student is the ID of the device in the room, and Name is what the class calls it. They are set before Set.Connect.
	Student, Name string
	frames        chan *rpcpb.ServerFrame
	queued        atomic.Int64 // bytes of frames
	ended         chan struct{}
	once          sync.Once
	reason        error // a sentence for the student, or nil; set before ended is closed

	// Set.mu guards these. device is empty before the hello, and member is nil while the device has no store. running says that the
	// store has started, and lastStart is the highest start of which the disk knows.
	device    string
	member    *member
	running   bool
	lastStart uint64

	mu           sync.Mutex
	lastID       uint64
	commands     map[uint64]command
	descriptions map[uint64]chan *rpcpb.DescribeResponse
	watches      map[uint64]*deviceWatch
	senders      map[uint64]int  // bytes of queued messages, by store
	unreachable  map[uint64]bool // stores of which the device has yet to be told
	serving      *storeServer
}

type command struct {
	request  *raftcmdpb.RaftCommandRequest
	callback func(*raftcmdpb.RaftCommandResponse)
}

// NewLink returns the link to a device that has not yet said who it is.
func NewLink() *Link {
	return &Link{
		frames: make(chan *rpcpb.ServerFrame, linkFramesMax), ended: make(chan struct{}), commands: map[uint64]command{},
		descriptions: map[uint64]chan *rpcpb.DescribeResponse{}, watches: map[uint64]*deviceWatch{}, unreachable: map[uint64]bool{}, senders: map[uint64]int{},
	}
}

// End ends the link. The device is told the reason and does not connect again, unless it is nil.
func (l *Link) End(reason error) {
	l.once.Do(func() {
		l.reason = reason
		close(l.ended)
	})
}

// Ended is closed when the link has ended.
func (l *Link) Ended() <-chan struct{} { return l.ended }

// offer queues a frame for the device. It never waits: if too much is queued, the frame is lost.
func (l *Link) offer(f *rpcpb.ServerFrame) (queued bool) {
	bytes := int64(proto.Size(f))
	if l.queued.Add(bytes) > linkBytesMax {
		l.queued.Add(-bytes)
		return false
	}
	select {
	case <-l.ended:
	case l.frames <- f:
		return true
	default:
	}
	l.queued.Add(-bytes)
	return false
}

// pass queues a message of another store, unless too many of that store wait already.
func (l *Link) pass(m *rpcpb.StoreMessage) (queued bool) {
	bytes := messageBytes(m)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.senders[m.GetStoreId()]+bytes > senderBytesMax || !l.offer(&rpcpb.ServerFrame{Frame: &rpcpb.ServerFrame_Message{Message: m}}) {
		return false
	}
	l.senders[m.GetStoreId()] += bytes
	return true
}

// passed is called when a queued message is being sent.
func (l *Link) passed(m *rpcpb.StoreMessage) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.senders[m.GetStoreId()] -= messageBytes(m)
}

func messageBytes(m *rpcpb.StoreMessage) int { return max(proto.Size(m), messageBytesMin) }

// instruct tells a device which store it runs. If that cannot be queued, the device has to connect again.
func (l *Link) instruct(f *rpcpb.ServerFrame) {
	if !l.offer(f) {
		l.End(nil)
	}
}

// Run sends the frames until the link ends. It sends an empty one for each heartbeat, and calls sendPing for each ping.
func (l *Link) Run(send func(frame []byte) error, heartbeat wait.Signal, ping <-chan time.Time, sendPing func() error) {
	write := func(f *rpcpb.ServerFrame) error {
		encoded, err := proto.Marshal(f)
		if err != nil {
			return err
		}
		return send(encoded)
	}
	for {
		var err error
		select {
		case f := <-l.frames:
			l.queued.Add(-int64(proto.Size(f)))
			if f.GetMessage() != nil {
				l.passed(f.GetMessage())
			}
			if f.GetFrame() != nil {
				err = write(f)
			}
			if err == nil {
				err = l.reportUnreachable(write)
			}
		case <-heartbeat:
			err = send(nil)
		case <-ping:
			err = sendPing()
		case <-l.ended:
			if l.reason != nil {
				_ = write(&rpcpb.ServerFrame{Frame: &rpcpb.ServerFrame_Ended{Ended: l.reason.Error()}}) // A device that does not get it only sees the end.
			}
			return
		}
		if err != nil {
			l.End(nil)
		}
	}
}

// lost notes that a message to a store was lost. The device is told soon, however many were.
func (l *Link) lost(storeID uint64) {
	l.mu.Lock()
	first := len(l.unreachable) == 0
	l.unreachable[storeID] = true
	l.mu.Unlock()
	if first {
		l.offer(&rpcpb.ServerFrame{}) // wakes Run
	}
}

func (l *Link) reportUnreachable(write func(*rpcpb.ServerFrame) error) error {
	l.mu.Lock()
	stores := slices.Collect(maps.Keys(l.unreachable))
	clear(l.unreachable)
	l.mu.Unlock()
	if len(stores) == 0 {
		return nil
	}
	return write(&rpcpb.ServerFrame{Frame: &rpcpb.ServerFrame_Unreachable{Unreachable: &rpcpb.UnreachableStores{StoreIds: stores}}})
}

// receive handles an answer of the device's store.
func (l *Link) receive(f *rpcpb.DeviceFrame) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch b := f.GetFrame().(type) {
	case *rpcpb.DeviceFrame_Response:
		if c, waits := l.commands[b.Response.GetId()]; waits {
			delete(l.commands, b.Response.GetId())
			c.callback(b.Response.GetResponse()) // It never waits.
		}
	case *rpcpb.DeviceFrame_Description:
		if waits := l.descriptions[b.Description.GetId()]; waits != nil {
			delete(l.descriptions, b.Description.GetId())
			waits <- b.Description.GetResponse()
		}
	case *rpcpb.DeviceFrame_Watched:
		if w := l.watches[b.Watched.GetId()]; w != nil {
			w.receive(b.Watched)
		}
	}
}

// storeService serves the store of a link.
type storeService struct {
	l         *Link
	storeID   uint64
	clusterID uint64
	start     uint64
	addresses *atomic.Pointer[[]*rpcpb.StoreAddress] // of all stores of the cluster
	data      *Data                                  // of the cluster
}

var _ api.Store = storeService{}

// Propose implements api.Store.
func (s storeService) Propose(req *raftcmdpb.RaftCommandRequest, callback func(*raftcmdpb.RaftCommandResponse)) {
	if err := s.data.add(req.GetRequests()); err != nil {
		callback(cmderr.Invalidf(req, "%v", err))
		return
	}
	l := s.l
	l.mu.Lock()
	l.lastID++
	id := l.lastID
	full := len(l.commands) >= commandsMax
	if !full {
		l.commands[id] = command{req, callback}
	}
	l.mu.Unlock()
	if full {
		callback(cmderr.Stopped(req, errorpb.Outcome_OUTCOME_NOT_APPLIED, "the store is busy"))
		return
	}
	if l.offer(&rpcpb.ServerFrame{Frame: &rpcpb.ServerFrame_Command{Command: &rpcpb.StreamRequest{Id: id, Request: req}}}) {
		return
	}
	l.mu.Lock()
	_, waits := l.commands[id]
	delete(l.commands, id)
	l.mu.Unlock()
	if waits {
		callback(disconnectedResponse(req, s.storeID, errorpb.Outcome_OUTCOME_NOT_APPLIED))
	}
}

func disconnectedResponse(req *raftcmdpb.RaftCommandRequest, storeID uint64, outcome errorpb.Outcome) *raftcmdpb.RaftCommandResponse {
	return cmderr.Stopped(req, outcome, fmt.Sprintf("the device of S%d is not connected", storeID))
}

// Describe implements api.Store. If the device does not answer, it takes longer than its client waits.
func (s storeService) Describe(fromRegion uint64) *rpcpb.DescribeResponse {
	l, answer := s.l, make(chan *rpcpb.DescribeResponse, 1)
	l.mu.Lock()
	l.lastID++
	id := l.lastID
	l.descriptions[id] = answer
	l.mu.Unlock()
	defer func() {
		l.mu.Lock()
		delete(l.descriptions, id)
		l.mu.Unlock()
	}()
	l.offer(&rpcpb.ServerFrame{Frame: &rpcpb.ServerFrame_Describe{Describe: &rpcpb.DeviceDescribe{
		Id: id, Request: &rpcpb.DescribeRequest{FromRegionId: fromRegion}}}})
	d := &rpcpb.DescribeResponse{}
	select {
	case d = <-answer:
	case <-time.After(describeTimeout):
	case <-l.ended:
	}
	return &rpcpb.DescribeResponse{
		ClusterId: s.clusterID, StoreId: s.storeID, Version: d.GetVersion(), Stores: *s.addresses.Load(), Regions: d.GetRegions(),
		Problems: d.GetProblems(), NextRegionId: d.GetNextRegionId(),
	}
}

// Export implements api.Store.
func (s storeService) Export([]byte) iter.Seq2[*rpcpb.ExportResponse, error] {
	return func(yield func(*rpcpb.ExportResponse, error) bool) {
		yield(nil, errors.New("the clusters of a class cannot be exported: read their keys instead"))
	}
}

// Watch implements api.Store.
func (s storeService) Watch(eventsPerSecondMax uint32) (api.Watcher, error) {
	l := s.l
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lastID++
	w := &deviceWatch{s: s, id: l.lastID, perSecond: eventsPerSecondMax, responses: make(chan *rpcpb.WatchResponse, watchResponsesMax)}
	l.watches[w.id] = w
	w.request(0)
	return w, nil
}

// watchResponsesMax is how many responses wait for the gateway, which reads all of them at once.
const watchResponsesMax = 256

// deviceWatch is a watch of a device's store. Link.mu guards its fields.
type deviceWatch struct {
	s         storeService
	id        uint64
	responses chan *rpcpb.WatchResponse // closed at the end
	closed    bool
	perSecond uint32
	pause     time.Duration
}

// receive passes a response on. A watcher that does not read them ends.
func (w *deviceWatch) receive(of *rpcpb.DeviceWatched) {
	if r := of.GetResponse(); r != nil {
		// A device may say anything about itself, but this concerns the whole cluster.
		if r.GetHello() != nil {
			r.Hello = &rpcpb.WatchHello{
				ClusterId: w.s.clusterID, StoreId: w.s.storeID, Incarnation: w.s.start, Version: core.Version, Stores: *w.s.addresses.Load(), Timing: raftTiming,
			}
		}
		if r.GetEndReason() != "" {
			r.EndReason = errDisconnected.Error()
		}
		if r.GetMetrics() != nil {
			r.Metrics.WallMicros = min(r.Metrics.WallMicros, time.Now().UnixMicro())
		}
		select {
		case w.responses <- r:
			return
		default:
		}
	}
	w.end()
}

func (w *deviceWatch) end() {
	if !w.closed {
		w.closed = true
		close(w.responses)
		delete(w.s.l.watches, w.id)
		w.s.l.offer(&rpcpb.ServerFrame{Frame: &rpcpb.ServerFrame_Watch{Watch: &rpcpb.DeviceWatch{Id: w.id, Close: true}}})
	}
}

func (w *deviceWatch) request(state uint64) {
	w.s.l.offer(&rpcpb.ServerFrame{Frame: &rpcpb.ServerFrame_Watch{Watch: &rpcpb.DeviceWatch{Id: w.id, Request: &rpcpb.WatchRequest{
		StateRequestId: state, EventsPerSecondMax: w.perSecond, PauseMicros: w.pause.Microseconds()}}}})
}

// Next implements api.Watcher.
func (w *deviceWatch) Next(ctx context.Context) (*rpcpb.WatchResponse, error) {
	select {
	case r, open := <-w.responses:
		if !open {
			return nil, io.EOF
		}
		return r, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// RequestState implements api.Watcher.
func (w *deviceWatch) RequestState(number uint64) {
	w.s.l.mu.Lock()
	defer w.s.l.mu.Unlock()
	w.request(number)
}

// LimitRate implements api.Watcher.
func (w *deviceWatch) LimitRate(perSecond uint32, pause time.Duration) {
	w.s.l.mu.Lock()
	defer w.s.l.mu.Unlock()
	w.perSecond, w.pause = perSecond, pause
	w.request(0)
}

// Close implements api.Watcher.
func (w *deviceWatch) Close() {
	w.s.l.mu.Lock()
	defer w.s.l.mu.Unlock()
	w.end()
}

// storeServer is the gRPC server of one store. It listens in this process only.
type storeServer struct {
	api      *api.Server
	grpc     *grpc.Server
	listener *bufconn.Listener
}

// serve starts to serve the store, once it runs.
func (l *Link) serve(s storeService) error {
	limits := api.Limits{ValueBytesMax: ondevice.ValueBytesMax, CommandBytesMax: 4 * ondevice.ValueBytesMax}
	service, err := api.New(api.Config{Store: s, Limits: limits})
	if err != nil {
		return err
	}
	serving := &storeServer{service, grpc.NewServer(limits.ServerOptions()...), bufconn.Listen(pipeBytes)}
	service.Register(serving.grpc)
	l.mu.Lock()
	l.serving = serving
	l.mu.Unlock()
	go func() { _ = serving.grpc.Serve(serving.listener) }() // It only ends with stopServing.
	return nil
}

// stopServing ends the calls of clients. The outcome of their commands is unknown. It does not wait.
func (l *Link) stopServing(storeID uint64) {
	l.mu.Lock()
	serving, commands := l.serving, l.commands
	l.serving, l.commands = nil, map[uint64]command{}
	for _, w := range l.watches {
		w.end()
	}
	l.mu.Unlock()
	go func() {
		for _, c := range commands {
			outcome := errorpb.Outcome_OUTCOME_NOT_APPLIED
			if raftcmdpb.IsWriteOrAdmin(c.request) {
				outcome = errorpb.Outcome_OUTCOME_MAY_APPLY
			}
			c.callback(disconnectedResponse(c.request, storeID, outcome))
		}
		if serving != nil {
			serving.api.Close()
			serving.grpc.Stop() // It closes the listener.
		}
	}()
}

// dial opens a connection to the store's gRPC server.
func (l *Link) dial(ctx context.Context) (net.Conn, error) {
	l.mu.Lock()
	serving := l.serving
	l.mu.Unlock()
	if serving == nil {
		return nil, errNotConnected
	}
	return serving.listener.DialContext(ctx)
}

var (
	errNotConnected = errors.New("its device is not connected")
	errDisconnected = errors.New("its device was closed, or has lost its connection")
	errAsleep       = errors.New("its device is asleep")
	errCrashed      = errors.New("the teacher has crashed it")
	errLost         = errors.New("its data was in the memory of the server, which was restarted")
	errHasLeft      = errors.New("it has left the cluster")
)
