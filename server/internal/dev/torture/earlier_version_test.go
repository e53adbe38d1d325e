//go:build unix

package torture

import (
	"archive/zip"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/proto"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	rpcpb "raftplay/server/rpc/rpcpb/v1"

	"raftplay/core/event"
	"raftplay/core/store"
	"raftplay/internal/testing/loopback"
	"raftplay/internal/testing/skip"
	"raftplay/server/client"
	"raftplay/server/cluster"
	"raftplay/server/internal/live/transport"
)

// forEachVersion runs a test with the recordings of each earlier version that has a file of this name.
func forEachVersion(t *testing.T, name string, test func(t *testing.T, dir string)) {
	t.Parallel()
	files, err := filepath.Glob(filepath.Join("testdata", "version-*", name))
	if err != nil || len(files) == 0 {
		t.Fatalf("no version has %s: %v", name, err)
	}
	for _, file := range files {
		dir := filepath.Dir(file)
		t.Run(filepath.Base(dir), func(t *testing.T) {
			t.Parallel()
			test(t, dir)
		})
	}
}

// withoutClock makes a store only react to messages and commands.
var withoutClock = cluster.Timing{BaseTick: 10 * time.Second}

// openFolders starts the stores of an earlier version in this process, with copies of their folders. Those in others run elsewhere.
func openFolders(t *testing.T, recorded string, timing cluster.Timing, others cluster.StoreAddresses) cluster.StoreAddresses {
	t.Helper()
	dir, peers, listeners := t.TempDir(), maps.Clone(others), map[uint64]net.Listener{}
	must(t, os.CopyFS(dir, openZip(t, filepath.Join(recorded, "folders.zip"))))
	for id := uint64(1); id <= 3; id++ {
		if others[id] == "" {
			listeners[id] = listen(t)
			peers[id] = listeners[id].Addr().String()
		}
	}
	for id, listener := range listeners {
		s, err := cluster.Open(cluster.Config{
			StoreID: id, Peers: peers, Listener: listener, DataDir: filepath.Join(dir, fmt.Sprintf("store-%d", id)), Timing: timing,
		})
		must(t, err)
		t.Cleanup(s.Kill)
	}
	return peers
}

// On Linux, listen avoids 127.0.0.1, where the recorded stores ran. A store asks at its former address, and takes itself for a copy if the
// same store of another test answers there.
func listen(t testing.TB) net.Listener {
	t.Helper()
	listener, err := net.Listen("tcp", net.JoinHostPort(loopback.Host(), "0"))
	must(t, err)
	return listener
}

func openZip(t testing.TB, name string) *zip.Reader {
	t.Helper()
	file, err := zip.OpenReader(name)
	must(t, err)
	t.Cleanup(func() { _ = file.Close() })
	return &file.Reader
}

func dial(t testing.TB, address string) *grpc.ClientConn {
	t.Helper()
	conn, err := grpc.NewClient("passthrough:///"+address, grpc.WithTransportCredentials(insecure.NewCredentials()))
	must(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// decode decodes a message of a recording.
func decode[M any, P interface {
	*M
	proto.Message
}](t testing.TB, data []byte) P {
	t.Helper()
	m := P(new(M))
	must(t, proto.Unmarshal(data, m))
	return m
}

// stateIn returns the last state of a store that a response reports, or nil.
func stateIn(response *rpcpb.WatchResponse) (state *sessionpb.StoreState) {
	for _, observed := range response.GetEvents() {
		if reported := observed.GetEvent().GetStoreStateReported(); reported != nil {
			state = reported.GetStore()
		}
	}
	return state
}

// watchedState replays a watcher's requests to a store in this process, and returns the first state that the store reports.
func watchedState(t testing.TB, address string, requests []*rpcpb.WatchRequest) *sessionpb.StoreState {
	t.Helper()
	ctx, stopWatching := context.WithCancel(within(t))
	defer stopWatching()
	stream, err := rpcpb.NewWatchServiceClient(dial(t, address)).Watch(ctx)
	must(t, err)
	for _, request := range requests {
		must(t, stream.Send(request))
	}
	for {
		response, err := stream.Recv()
		must(t, err)
		if state := stateIn(response); state != nil {
			return event.WithoutUnreportedState(state)
		}
	}
}

// recordedWatch is a watcher's stream of a recording.
type recordedWatch struct {
	store     uint64
	requests  []*rpcpb.WatchRequest
	responses []*rpcpb.WatchResponse
}

// watches returns the watchers' streams of a recording.
func watches(t testing.TB, messages []recordedMessage) []*recordedWatch {
	t.Helper()
	var all []*recordedWatch
	calls := map[int]*recordedWatch{}
	for _, m := range messages {
		if m.Method != rpcpb.WatchService_Watch_FullMethodName {
			continue
		}
		w := calls[m.Call]
		if w == nil {
			w = &recordedWatch{store: m.Store}
			calls[m.Call], all = w, append(all, w)
		}
		if m.Response {
			w.responses = append(w.responses, decode[rpcpb.WatchResponse](t, m.Data))
		} else {
			w.requests = append(w.requests, decode[rpcpb.WatchRequest](t, m.Data))
		}
	}
	return all
}

// lastState returns the last state that the store reported.
func (w *recordedWatch) lastState() (state *sessionpb.StoreState) {
	for _, response := range w.responses {
		state = cmp.Or(stateIn(response), state)
	}
	return event.WithoutUnreportedState(state)
}

// isAsRecorded compares a state with one that an earlier version has reported. Versions up to 0.3 report no terms of snapshots, but their
// folders and messages have them, so this version must know each one.
func isAsRecorded(state, recorded *sessionpb.StoreState) bool {
	state = proto.CloneOf(state)
	for _, peer := range state.GetPeers() {
		if hasSnapshot := peer.GetFirstIndex() > 1; hasSnapshot && peer.GetSnapshotTerm() == 0 {
			return false
		}
		if event.Peer(recorded, peer.GetRegion().GetId()).GetSnapshotTerm() == 0 {
			peer.SnapshotTerm = 0
		}
	}
	return proto.Equal(state, recorded)
}

func TestFoldersOfEarlierVersionsAreReadAsTheseVersionsReadThem(t *testing.T) {
	skip.Long(t)
	forEachVersion(t, "opened.gz", func(t *testing.T, dir string) {
		peers := openFolders(t, dir, withoutClock, cluster.StoreAddresses{})
		opened := watches(t, readRecording(t, filepath.Join(dir, "opened.gz")))
		if len(opened) != len(peers) {
			t.Fatalf("%d stores were watched", len(opened))
		}
		for _, w := range opened {
			want, got := w.lastState(), watchedState(t, peers[w.store], w.requests)
			if !isAsRecorded(got, want) {
				t.Errorf("S%d has\n%v\nwant\n%v", w.store, got, want)
			}
		}
	})
}

// acknowledged is what a store has told others: for each region, the highest index that it has acknowledged and the highest term in which it
// has voted for another store, whose snapshot it has begun to receive, and the id of the last one that it has completed.
//
// The chunks after the first are left out, because a store need not acknowledge them. If chunks 1, 2 and the last one arrive during one
// write, the next answer is about the whole snapshot. Sending them again cannot make up for it once their leader has been replaced.
type acknowledged map[string]uint64

func (a acknowledged) add(envelopes ...*rpcpb.MessageEnvelope) {
	set := func(what string, id, value uint64) {
		what = fmt.Sprint(what, " ", id)
		a[what] = max(a[what], value)
	}
	for _, envelope := range envelopes {
		m, err := store.Decode(envelope.GetMessage())
		if err != nil {
			a[err.Error()]++
		}
		switch ack, isSnapshot := m.Extra.(*raftserverpb.SnapshotAck); {
		case ack.GetRefused() != "": // it is repeated, and S3 has it already
		case isSnapshot && ack.GetDone():
			set("snapshot of region", m.RegionID, ack.GetSnapshotId())
		case isSnapshot && ack.GetNext() > 0:
			set(fmt.Sprintf("first chunk from S%d of region", m.ToStore), m.RegionID, ack.GetSnapshotId())
		case m.Raft.GetReject():
		case m.Raft.GetType() == raftpb.MsgAppResp:
			set("index in region", m.RegionID, m.Raft.GetIndex())
		case m.Raft.GetType() == raftpb.MsgVoteResp:
			set("vote in region", m.RegionID, m.Raft.GetTerm())
		}
	}
}

// covers reports whether everything in b is acknowledged in a.
func (a acknowledged) covers(b acknowledged) bool {
	for what, value := range b {
		if a[what] < value {
			return false
		}
	}
	return true
}

// replay is a conversation of S3 with two stores of the last release.
type replay struct {
	recording []recordedMessage
	peers     cluster.StoreAddresses
	conn      *grpc.ClientConn // to S3, which runs this version

	mu      sync.Mutex
	answers acknowledged // of S3
}

// Deliver implements transport.Inbox for the two others.
func (r *replay) Deliver(_, _ uint64, envelope *rpcpb.MessageEnvelope) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.answers.add(envelope)
}

// answersWithin is how long S3 may take to answer before its answers count as lost.
const answersWithin = 2 * time.Second

// await waits until S3 has answered as much as it did in the recording.
func (r *replay) await(want acknowledged) error {
	for end := time.Now().Add(answersWithin); ; time.Sleep(time.Millisecond) {
		r.mu.Lock()
		covered, answers := r.answers.covers(want), fmt.Sprint(r.answers)
		r.mu.Unlock()
		if covered {
			return nil
		}
		if time.Now().After(end) {
			return fmt.Errorf("S3 has answered %v, want %v", answers, want)
		}
	}
}

// run sends what the two others sent to S3. Where they waited for its answers, so does run. It returns what S3 answered in the recording.
func (r *replay) run(t *testing.T) (want acknowledged, err error) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	want = acknowledged{}
	senders, streams := map[int]uint64{}, map[int]grpc.ClientStream{}
	for _, m := range r.recording {
		if m.Method != rpcpb.LinkService_Carry_FullMethodName || m.Response {
			continue
		}
		request := decode[rpcpb.CarryRequest](t, m.Data)
		header := request.GetHeader()
		if header != nil {
			senders[m.Call], header.FromAddress = header.GetFromStore(), r.peers[header.GetFromStore()]
		}
		if senders[m.Call] == 3 {
			want.add(request.GetMessages()...)
		}
		if m.Store != 3 {
			continue
		}
		if err := r.await(want); err != nil {
			return want, err
		}
		stream := streams[m.Call]
		if stream == nil {
			if stream, err = rpcpb.NewLinkServiceClient(r.conn).Carry(ctx); err != nil {
				return want, err
			}
			streams[m.Call] = stream
		}
		if err := stream.SendMsg(request); errors.Is(err, io.EOF) {
			return want, stream.RecvMsg(&rpcpb.CarryResponse{}) // why S3 has ended the stream
		} else if err != nil {
			return want, err
		}
		if header != nil { // the sender waits until the stream is accepted
			if _, err := stream.Header(); err != nil {
				return want, err
			}
		}
	}
	return want, r.await(want)
}

// recordedStore passes messages to a replay, and says who it is as it did in the recording.
type recordedStore struct {
	*transport.Server
	identity *rpcpb.StoreIdentity
}

func (s recordedStore) Identify(context.Context, *rpcpb.IdentifyRequest) (*rpcpb.IdentifyResponse, error) {
	return &rpcpb.IdentifyResponse{Callee: s.identity}, nil
}

func (r *replay) recordedStore(t *testing.T, id uint64) recordedStore {
	at := slices.IndexFunc(r.recording, func(m recordedMessage) bool {
		return m.Method == rpcpb.PeerService_Identify_FullMethodName && m.Response && m.Store == id
	})
	identity := decode[rpcpb.IdentifyResponse](t, r.recording[at].Data).GetCallee()
	for _, known := range identity.GetStores() {
		known.Address = "" // Nobody listens there any more.
	}
	return recordedStore{transport.NewServer(transport.ServerConfig{ClusterID: identity.GetClusterId(), StoreID: id, Inbox: r}), identity}
}

func TestAStoreFollowsLeadersOfTheLastRelease(t *testing.T) {
	skip.Long(t)
	forEachVersion(t, "stores.gz", func(t *testing.T, dir string) {
		r := &replay{recording: readRecording(t, filepath.Join(dir, "stores.gz")), answers: acknowledged{}}
		others := cluster.StoreAddresses{}
		for id := uint64(1); id <= 2; id++ {
			server, listener := grpc.NewServer(transport.ServerOptions(transport.Limits{})...), listen(t)
			other := r.recordedStore(t, id)
			rpcpb.RegisterPeerServiceServer(server, other)
			rpcpb.RegisterLinkServiceServer(server, other)
			others[id] = listener.Addr().String()
			var serving sync.WaitGroup
			serving.Go(func() { _ = server.Serve(listener) }) // returns after Stop
			t.Cleanup(func() { server.Stop(); serving.Wait() })
		}
		r.peers = openFolders(t, dir, withoutClock, others)
		r.conn = dial(t, r.peers[3])

		// If a connection breaks or was not open yet, messages are lost. A leader would repeat them, and so does the replay.
		// Without a clock, S3 also needs another message to notice that its engine is ready to install a large snapshot.
		var want acknowledged
		var failed error
		eventually(t, "S3 has answered everything", func() bool {
			before := failed
			if want, failed = r.run(t); failed != nil && fmt.Sprint(failed) != fmt.Sprint(before) {
				t.Log(failed)
			}
			return failed == nil
		})
		r.mu.Lock()
		if !maps.Equal(r.answers, want) {
			t.Errorf("S3 has answered %v, want %v", r.answers, want)
		}
		r.mu.Unlock()
		last := watches(t, r.recording)[0]
		eventually(t, "S3 has the recorded state", func() bool {
			return isAsRecorded(watchedState(t, r.peers[3], last.requests), last.lastState())
		})
	})
}

// TestStoresContinueWithTheFoldersOfEarlierVersions replays what clients sent to the stores of an earlier version. The stores of this version
// continue with the same folders, and respond alike. S1 leads all regions, as it did then.
func TestStoresContinueWithTheFoldersOfEarlierVersions(t *testing.T) {
	skip.Long(t)
	forEachVersion(t, "client.gz", func(t *testing.T, dir string) {
		timing := cluster.Timing{BaseTick: 10 * time.Millisecond, ElectionTicks: 30}
		peers := openFolders(t, dir, timing, cluster.StoreAddresses{})
		c := open(t, slices.Collect(maps.Values(peers)))
		regions := awaitRegions(t, c, 3)
		for _, r := range regions {
			awaitLeader(t, c, r.Region.GetId(), 1)
		}
		repeated := recordedDeletion(t, filepath.Join(dir, "opened.gz"))
		response, err := c.Do(within(t), repeated)
		if err != nil || !response.GetHeader().GetRepeatedResponse() || !response.GetResponses()[0].GetDelete().GetFound() {
			t.Errorf("a client repeats %v, and gets %v, %v", repeated, response, err)
		}
		commands := recordedCommands(t, filepath.Join(dir, "client.gz"))
		streams := map[int]grpc.BidiStreamingClient[rpcpb.StreamRequest, rpcpb.StreamResponse]{}
		for _, command := range commands {
			stream := streams[command.call]
			if stream == nil {
				stream, err = rpcpb.NewCommandServiceClient(dial(t, peers[command.store])).Stream(t.Context())
				must(t, err)
				streams[command.call] = stream
			}
			var got *raftcmdpb.RaftCommandResponse
			eventually(t, fmt.Sprint("the stores have caught up, and S1 remains the leader during ", command.request), func() bool {
				must(t, stream.Send(command.request))
				response, err := stream.Recv()
				must(t, err)
				got = meaning(response.GetResponse())
				if s := got.GetStatus().GetStats(); s.GetStarting() || s.GetSnapshotsSending()+s.GetSnapshotsReceiving() > 0 {
					return false // The stores were at rest when their statistics were recorded.
				}
				e := got.GetHeader().GetError()
				if e.GetNotLeader() == nil && e.GetQuorumAtRisk() == nil {
					return true
				}
				awaitLeader(t, c, command.request.GetRequest().GetHeader().GetRegionId(), 1)
				return false
			})
			want := meaning(command.response)
			if stats := want.GetStatus().GetStats(); stats != nil {
				stats.Starting = false // It depends on the moment, and this test has waited for its end.
			}
			if !proto.Equal(got, want) {
				t.Errorf("%v\ngets %v\nwant %v", command.request, got, want)
			}
		}
		if len(commands) < 10 {
			t.Errorf("only %d commands were recorded", len(commands))
		}

		third := regions[2].Region
		if !third.GetJoint() {
			t.Errorf("the configuration of %v is not joint", third)
		}
		_, err = c.ChangePeers(within(t), third.GetId(), &raftcmdpb.ChangePeersRequest{LeaveJoint: true})
		must(t, err)
		for _, key := range []string{"key00", "key10", "key20"} {
			mustPut(t, c, key, "this version")
		}
		awaitValue(t, c, 3, "key00", "this version")
		awaitValue(t, c, 3, "key10", "this version")
	})
}

// recordedDeletion returns the deletion in the stores' logs. It is the last command of its client.
func recordedDeletion(t testing.TB, name string) *raftcmdpb.RaftCommandRequest {
	t.Helper()
	for _, w := range watches(t, readRecording(t, name)) {
		for _, entry := range w.lastState().GetPeers()[0].GetEntries() {
			request := decode[raftcmdpb.RaftCommandRequest](t, entry.GetCommand())
			if len(request.GetRequests()) == 1 && request.GetRequests()[0].GetDelete() != nil {
				return request
			}
		}
	}
	t.Fatal("no log has a deletion")
	return nil
}

// recordedCommand is a client's command with the response.
type recordedCommand struct {
	call     int
	store    uint64
	request  *rpcpb.StreamRequest
	response *raftcmdpb.RaftCommandResponse
}

func recordedCommands(t testing.TB, name string) (commands []*recordedCommand) {
	t.Helper()
	for _, m := range readRecording(t, name) {
		if m.Method != rpcpb.CommandService_Stream_FullMethodName {
			continue
		}
		if !m.Response {
			request := decode[rpcpb.StreamRequest](t, m.Data)
			request.TimeoutMicros = 0 // this machine may be slower
			commands = append(commands, &recordedCommand{call: m.Call, store: m.Store, request: request})
			continue
		}
		response := decode[rpcpb.StreamResponse](t, m.Data)
		for _, command := range commands {
			if command.call == m.Call && command.request.GetId() == response.GetId() {
				command.response = response.GetResponse()
			}
		}
	}
	return commands
}

// awaitLeader transfers the leadership of a region until a store has it.
func awaitLeader(t testing.TB, c *client.Client, region, store uint64) {
	t.Helper()
	eventually(t, fmt.Sprintf("S%d leads region %d", store, region), func() bool {
		status, err := c.Status(within(t), region)
		if err == nil && status.GetLeader().GetStoreId() == store {
			return true
		}
		_, _ = c.TransferLeader(within(t), region, store) // it may be under way
		return false
	})
}

// meaning returns a response without its wording, and without what may differ between two runs: terms, indexes and the ids of new regions.
func meaning(r *raftcmdpb.RaftCommandResponse) *raftcmdpb.RaftCommandResponse {
	r = proto.CloneOf(r)
	if h := r.GetHeader(); h != nil {
		h.Term, h.Index, h.RepeatedResponse = 0, 0, false
		if h.Error != nil {
			h.Error.Message = ""
		}
	}
	if status := r.GetStatus(); status.GetDetail() != nil {
		status.Detail = &raftcmdpb.RegionDetail{Region: status.Detail.Region}
	}
	if stats := r.GetStatus().GetStats(); stats != nil {
		stats.Hibernating = 0 // It depends on how long the regions have been idle.
	}
	if compacted := r.GetAdmin().GetCompactLog(); compacted != nil {
		compacted.FirstIndex = 0
	}
	if split := r.GetAdmin().GetSplit(); split != nil {
		split.Right = nil
	}
	return r
}

// TestViewersUnderstandTheEventsOfTheLastRelease computes the state of each store from the events that it sent to `raftplay serve`, and
// compares it with the states that it reported.
func TestViewersUnderstandTheEventsOfTheLastRelease(t *testing.T) {
	skip.Long(t)
	forEachVersion(t, "watch.gz", func(t *testing.T, dir string) {
		for _, w := range watches(t, readRecording(t, filepath.Join(dir, "watch.gz"))) {
			var c event.Cluster
			events, compared := 0, 0
			for _, response := range w.responses {
				for _, observed := range response.GetEvents() {
					e := observed.GetEvent()
					e.StoreId = w.store
					if reported := e.GetStoreStateReported(); reported != nil && events > 0 {
						want, got := event.WithoutUnreportedState(reported.GetStore()), event.WithoutUnreportedState(c.Store(w.store))
						if !proto.Equal(got, want) {
							t.Errorf("S%d is\n%v\nafter %d events; it reports\n%v", w.store, got, events, want)
						}
						compared++
					}
					c.Apply(e)
					events++
				}
			}
			if events < 100 || compared == 0 || c.Unmatched > 0 {
				t.Errorf("S%d: %d events, of which %d match nothing; %d states were compared", w.store, events, c.Unmatched, compared)
			}
		}
	})
}
