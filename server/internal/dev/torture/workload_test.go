//go:build unix

package torture

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	errorpb "raftplay/core/pb/errorpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"

	"raftplay/core/check/history"
	"raftplay/server/client"
)

const (
	workers = 6
	// keysPerEpoch is small, so that clients conflict. After its epoch a key is no longer written, which keeps the history of each key
	// short enough for the linearizability check.
	keysPerEpoch = 3
	// thinkMax is the longest pause between two commands of a worker. More commands would make the check slower without affecting more
	// commands by each fault.
	thinkMax                             = 12 * time.Millisecond
	requestTimeoutMin, requestTimeoutMax = 100 * time.Millisecond, 2 * time.Second
)

// load runs clients until it is stopped.
type load struct {
	h *clientHistory
	// clients soon try another store, and may never succeed on a busy machine. patient is for commands that have to succeed.
	clients []*client.Client
	patient *client.Client
	epoch   atomic.Int64
	ctx     context.Context // ends with stop
	cancel  context.CancelFunc
	work    sync.WaitGroup
}

// startLoad starts the workers. They share two clients.
func startLoad(t testing.TB, endpoints []string, seed uint64) *load {
	t.Helper()
	l := &load{h: newHistory(), patient: open(t, endpoints)}
	for range 2 {
		l.clients = append(l.clients, openWithTimeout(t, endpoints, 500*time.Millisecond))
	}
	l.ctx, l.cancel = context.WithCancel(t.Context())
	for n := range workers {
		w := worker{load: l, n: n + 1, c: l.clients[n%len(l.clients)], draw: rand.New(rand.NewPCG(seed, uint64(n+1))), known: map[string][]byte{}}
		l.work.Go(func() { w.run(l.ctx) })
	}
	t.Cleanup(l.stop)
	return l
}

// stop waits for running commands.
func (l *load) stop() {
	l.cancel()
	l.work.Wait()
}

func keyOf(epoch int64, n int) string { return fmt.Sprintf("epoch-%04d/%d", epoch, n) }

// awaitWrite waits until the cluster can write again.
func (l *load) awaitWrite(t testing.TB) error {
	began := time.Now()
	_, err := l.h.do(within(t), l.patient, 0, put(keyOf(l.epoch.Load(), 0), fmt.Sprintf("served at %d", l.h.now())))
	if err != nil {
		return fmt.Errorf("the cluster does not serve within %v: %w", time.Since(began).Round(time.Millisecond), err)
	}
	return nil
}

// readBack reads every key of every epoch.
func (l *load) readBack(t testing.TB) error {
	for epoch := range l.epoch.Load() + 1 {
		for n := range keysPerEpoch {
			if _, err := l.h.do(within(t), l.patient, 0, get(keyOf(epoch, n), raftcmdpb.ReadMode_READ_MODE_READ_INDEX)); err != nil {
				return fmt.Errorf("key %s is not read back: %w", keyOf(epoch, n), err)
			}
		}
	}
	return nil
}

// worker sends one command after the other.
type worker struct {
	*load
	n        int
	c        *client.Client
	draw     *rand.Rand
	commands int
	// known has the last values that it has seen of the epoch's keys.
	known      map[string][]byte
	knownEpoch int64
}

func (w *worker) run(ctx context.Context) {
	for ctx.Err() == nil {
		key, req := w.next()
		waits, cancel := context.WithTimeout(ctx, requestTimeoutMin+time.Duration(w.draw.Int64N(int64(requestTimeoutMax-requestTimeoutMin))))
		answer, err := w.h.do(waits, w.c, w.n, req)
		cancel()
		if err == nil {
			w.updateKnown(key, req, answer)
		}
		pause := time.NewTimer(time.Duration(w.draw.Int64N(int64(thinkMax))))
		select {
		case <-pause.C:
		case <-ctx.Done():
			pause.Stop()
		}
	}
}

// next returns a random command. The value names the worker and the command.
func (w *worker) next() (key string, req *raftcmdpb.RaftCommandRequest) {
	if epoch := w.epoch.Load(); epoch != w.knownEpoch {
		w.knownEpoch, w.known = epoch, map[string][]byte{}
	}
	w.commands++
	key = keyOf(w.knownEpoch, w.draw.IntN(keysPerEpoch))
	value := fmt.Sprintf("%d by %d.%d", w.draw.IntN(1000), w.n, w.commands)
	switch n := w.draw.IntN(100); {
	case n < 30:
		return key, put(key, value)
	case n < 50:
		return key, get(key, raftcmdpb.ReadMode_READ_MODE_READ_INDEX)
	case n < 75:
		return key, get(key, raftcmdpb.ReadMode_READ_MODE_LEASE)
	case n < 80:
		// Keys of earlier epochs must not change.
		return key, get(keyOf(w.draw.Int64N(w.knownEpoch+1), w.draw.IntN(keysPerEpoch)), raftcmdpb.ReadMode_READ_MODE_READ_INDEX)
	case n < 94:
		return key, putIf(key, value, w.known[key])
	default:
		return key, remove(key)
	}
}

func (w *worker) updateKnown(key string, req *raftcmdpb.RaftCommandRequest, answer *raftcmdpb.RaftCommandResponse) {
	request := req.GetRequests()[0]
	switch failed := answer.GetCompareFailed(); {
	case failed != nil && failed.GetFound():
		w.known[key] = failed.GetValue()
	case failed != nil:
		w.known[key] = nil
	case request.GetPut() != nil:
		w.known[key] = request.GetPut().GetValue()
	case request.GetDelete() != nil:
		w.known[key] = nil
	default:
		if got := answer.GetResponses()[0].GetGet(); string(request.GetGet().GetKey()) == key && got.GetFound() {
			w.known[key] = got.GetValue()
		}
	}
}

// clientHistory records the commands of clients and their responses, on this process's clock.
type clientHistory struct {
	origin time.Time

	mu         sync.Mutex
	operations []*sessionpb.Operation
	// The number of operations with a response, without an effect, and with an unknown outcome.
	answered, refused, unknown int
}

func newHistory() *clientHistory { return &clientHistory{origin: time.Now()} }

func (h *clientHistory) now() int64 { return time.Since(h.origin).Microseconds() }

// do runs a command and records it.
func (h *clientHistory) do(ctx context.Context, c *client.Client, worker int, req *raftcmdpb.RaftCommandRequest) (*raftcmdpb.RaftCommandResponse, error) {
	op := &sessionpb.Operation{Request: req, WorkloadClient: uint32(worker), StartedMicros: h.now()}
	answer, err := c.Do(ctx, req)
	op.EndedMicros = h.now()
	h.mu.Lock()
	defer h.mu.Unlock()
	h.operations = append(h.operations, op)
	op.Id = uint64(len(h.operations))
	switch {
	case err == nil:
		h.answered++
		op.Response = answer
	case errors.As(err, new(*client.UnknownOutcome)):
		h.unknown++
		op.EndedMicros = 0
	default:
		// The client claims that the command was not applied and never will be. The check relies on that.
		h.refused++
		op.Response = &raftcmdpb.RaftCommandResponse{Header: &raftcmdpb.ResponseHeader{Error: &errorpb.Error{
			Message: err.Error(), Outcome: errorpb.Outcome_OUTCOME_NOT_APPLIED}}}
	}
	return answer, err
}

func (h *clientHistory) check() *sessionpb.Verdict {
	h.mu.Lock()
	defer h.mu.Unlock()
	return history.Check(&sessionpb.History{Operations: h.operations, NowMicros: h.now()})
}

// mustBeLinearizable fails the test and writes the history to the folder, unless the history is linearizable.
func (h *clientHistory) mustBeLinearizable(t testing.TB, dir string) {
	t.Helper()
	began := time.Now()
	v := h.check()
	t.Logf("%d operations: %d answered, %d refused, %d unknown; checked in %v: %s",
		len(h.operations), h.answered, h.refused, h.unknown, time.Since(began).Round(time.Millisecond), v.GetMessage())
	if v.GetKind() == sessionpb.VerdictKind_VERDICT_KIND_LINEARIZABLE {
		return
	}
	t.Errorf("%v: %s", v.GetKind(), v.GetMessage())
	bytes, err := proto.Marshal(&sessionpb.History{Operations: h.operations})
	if err == nil && dir != "" {
		err = os.WriteFile(filepath.Join(dir, "history.pb"), bytes, 0o600)
	}
	if err != nil {
		t.Error(err)
	}
}

func get(key string, mode raftcmdpb.ReadMode) *raftcmdpb.RaftCommandRequest {
	return &raftcmdpb.RaftCommandRequest{
		Header:   &raftcmdpb.RequestHeader{ReadMode: mode},
		Requests: []*raftcmdpb.Request{{Request: &raftcmdpb.Request_Get{Get: &raftcmdpb.GetRequest{Key: []byte(key)}}}},
	}
}

func put(key, value string) *raftcmdpb.RaftCommandRequest {
	return &raftcmdpb.RaftCommandRequest{Requests: []*raftcmdpb.Request{
		{Request: &raftcmdpb.Request_Put{Put: &raftcmdpb.PutRequest{Key: []byte(key), Value: []byte(value)}}}}}
}

func remove(key string) *raftcmdpb.RaftCommandRequest {
	return &raftcmdpb.RaftCommandRequest{Requests: []*raftcmdpb.Request{
		{Request: &raftcmdpb.Request_Delete{Delete: &raftcmdpb.DeleteRequest{Key: []byte(key)}}}}}
}

// putIf is a put that is applied only if the key has the expected value, or does not exist if expected is nil.
func putIf(key, value string, expected []byte) *raftcmdpb.RaftCommandRequest {
	req := put(key, value)
	compare := &raftcmdpb.Compare{Key: []byte(key), Expect: &raftcmdpb.Compare_Value{Value: expected}}
	if expected == nil {
		compare.Expect = &raftcmdpb.Compare_Absent{Absent: true}
	}
	req.Compares = []*raftcmdpb.Compare{compare}
	return req
}
