// Command wasm runs one store of a class's cluster in a browser's worker. It is a module of its own, which the page loads when a class
// becomes a cluster; see ui/src/source/device/storeWorker.ts.
package main

import (
	"errors"
	"syscall/js"
	"time"

	"google.golang.org/protobuf/proto"

	rpcpb "raftplay/server/rpc/rpcpb/v1"

	"raftplay/internal/jsbytes"
	"raftplay/server/internal/classroom/device"
)

func main() {
	js.Global().Set("raftplayOpenStore", js.FuncOf(func(_ js.Value, args []js.Value) any {
		return open(args[0])
	}))
	select {}
}

// open takes the interface StoreOptions of storeWorker.ts, and returns a StoreProgram, or a reason why there is none.
func open(options js.Value) any {
	view := newView()
	d, err := device.Open(device.Config{
		Room: options.Get("room").String(), ID: options.Get("device").String(),
		Disk: openDisk(options.Get("disk"), options.Get("pairs")),
		Status: func(s device.Status) {
			options.Call("status", map[string]any{
				"connected": s.Connected, "storeId": float64(s.StoreID), "paused": s.Paused, "failure": s.Failure, "ended": s.Ended,
			})
		},
		Changed: func(r *rpcpb.WatchResponse) {
			if encoded, err := proto.Marshal(view.frame(r)); err == nil { // otherwise a key is not UTF-8 where it must be
				options.Call("changed", jsbytes.ToJS(encoded))
			}
		},
	})
	if err != nil {
		return err.Error()
	}
	// None of these waits for the event loop, which would never return.
	call := func(do func(argument js.Value) error) js.Func {
		return js.FuncOf(func(_ js.Value, args []js.Value) any {
			var argument js.Value
			if len(args) > 0 {
				argument = args[0]
			}
			if err := do(argument); err != nil {
				return err.Error()
			}
			return ""
		})
	}
	return map[string]any{
		"connect": call(func(send js.Value) error {
			return d.Connect(func(frame []byte) error { return sendFrame(send, frame) })
		}),
		"receive": call(func(frame js.Value) error {
			bytes := jsbytes.FromJS(frame)
			view.arrive(bytes)
			return d.Receive(bytes)
		}),
		"disconnect": call(func(js.Value) error { d.Disconnect(); return nil }),
		"pause":      call(func(js.Value) error { d.Pause(); return nil }),
		"resume":     call(func(js.Value) error { d.Resume(); return nil }),
		"sleep":      call(func(js.Value) error { d.SetAsleep(true); return nil }),
		"wake":       call(func(js.Value) error { d.SetAsleep(false); return nil }),
	}
}

const (
	// queuedBytesMax is how much may wait in the websocket, so that old messages do not hold up new ones.
	queuedBytesMax = 256 << 10
	queueInterval  = 20 * time.Millisecond
)

// sendFrame sends a frame. send returns how many bytes are still queued, or -1 if the connection has ended.
func sendFrame(send js.Value, frame []byte) error {
	queued := send.Invoke(jsbytes.ToJS(frame)).Int()
	for queued > queuedBytesMax {
		time.Sleep(queueInterval)
		queued = send.Invoke().Int()
	}
	if queued < 0 {
		return errors.New("the connection has ended")
	}
	return nil
}
