//go:build unix

package torture

import (
	"bufio"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/mem"

	"raftplay/server/internal/dev/processes"
)

// recordedMessage is a message of a gRPC call.
type recordedMessage struct {
	// Call is the number of the call, in the order in which they began.
	Call   int    `json:"call"`
	Method string `json:"method"`
	// Store is the one that was called.
	Store uint64 `json:"store"`
	// Response: the store has sent the message.
	Response bool   `json:"response,omitempty"`
	Data     []byte `json:"data"`
}

// callRecorder records the calls that pass through its proxies, all messages in the order in which they were passed on.
type callRecorder struct {
	mu       sync.Mutex
	calls    int
	messages []recordedMessage
}

func (r *callRecorder) begin() (call int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.calls++
	return r.calls
}

func (r *callRecorder) add(m recordedMessage) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.messages = append(r.messages, m)
}

// take returns the messages since the last take.
func (r *callRecorder) take() []recordedMessage {
	r.mu.Lock()
	defer r.mu.Unlock()
	messages := r.messages
	r.messages = nil
	return messages
}

// rawCodec leaves the messages of a call encoded.
type rawCodec struct{}

func (rawCodec) Marshal(v any) (mem.BufferSlice, error) {
	return mem.BufferSlice{mem.SliceBuffer(*v.(*[]byte))}, nil
}

func (rawCodec) Unmarshal(data mem.BufferSlice, v any) error {
	*v.(*[]byte) = data.Materialize()
	return nil
}

func (rawCodec) Name() string { return "proto" }

const reconnectDelay = 20 * time.Millisecond

// dialRaw returns a connection whose calls send and receive encoded messages.
func dialRaw(t testing.TB, address string) *grpc.ClientConn {
	t.Helper()
	// With gRPC's growing delays, a store that has restarted would stay unreachable for seconds.
	reconnect := grpc.ConnectParams{
		Backoff:           backoff.Config{BaseDelay: reconnectDelay, MaxDelay: reconnectDelay, Multiplier: 1},
		MinConnectTimeout: processes.StartsWithin,
	}
	conn, err := grpc.NewClient("passthrough:///"+address, grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithConnectParams(reconnect),
		grpc.WithDefaultCallOptions(grpc.ForceCodecV2(rawCodec{}), grpc.MaxCallRecvMsgSize(64<<20), grpc.WaitForReady(true)))
	must(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// bothWays describes any call.
var bothWays = &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}

// proxy starts a proxy of a store, and returns its address.
func (r *callRecorder) proxy(t testing.TB, store uint64, storeAddress string) string {
	t.Helper()
	conn := dialRaw(t, storeAddress)
	return serveRaw(t, func(in grpc.ServerStream) error {
		method, _ := grpc.MethodFromServerStream(in)
		ctx, cancel := context.WithCancel(in.Context())
		defer cancel()
		out, err := conn.NewStream(ctx, bothWays, method)
		if err != nil {
			return err
		}
		call := r.begin()
		pass := func(receive, send func(any) error, response bool) error {
			for {
				var data []byte
				if err := receive(&data); err != nil {
					return err
				}
				r.add(recordedMessage{Call: call, Method: method, Store: store, Response: response, Data: data})
				if err := send(&data); err != nil {
					return err
				}
			}
		}
		go func() {
			if errors.Is(pass(in.RecvMsg, out.SendMsg, false), io.EOF) {
				_ = out.CloseSend()
			}
		}()
		if header, err := out.Header(); err == nil && header != nil {
			_ = in.SendHeader(header)
		}
		if err := pass(out.RecvMsg, in.SendMsg, true); !errors.Is(err, io.EOF) {
			return err
		}
		return nil
	})
}

// serveRaw serves all calls with a handler for encoded messages, and returns the address.
func serveRaw(t testing.TB, handle func(grpc.ServerStream) error) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	server := grpc.NewServer(grpc.ForceServerCodecV2(rawCodec{}), grpc.MaxRecvMsgSize(64<<20),
		grpc.UnknownServiceHandler(func(_ any, stream grpc.ServerStream) error { return handle(stream) }))
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(listener) }) // returns after Stop
	t.Cleanup(func() { server.Stop(); serving.Wait() })
	return listener.Addr().String()
}

// A recording is a file with a line of JSON for each message, compressed.

func writeRecording(t testing.TB, name string, messages []recordedMessage) {
	t.Helper()
	file, err := os.Create(name)
	must(t, err)
	compressed, err := gzip.NewWriterLevel(file, gzip.BestCompression)
	must(t, err)
	encoder := json.NewEncoder(compressed)
	for i := range messages {
		must(t, encoder.Encode(&messages[i]))
	}
	must(t, errors.Join(compressed.Close(), file.Close()))
}

func readRecording(t testing.TB, name string) (messages []recordedMessage) {
	t.Helper()
	file, err := os.Open(name)
	must(t, err)
	defer file.Close()
	decompressed, err := gzip.NewReader(bufio.NewReader(file))
	must(t, err)
	for decoder := json.NewDecoder(decompressed); ; {
		var m recordedMessage
		if err := decoder.Decode(&m); err == io.EOF {
			return messages
		} else {
			must(t, err)
		}
		messages = append(messages, m)
	}
}
