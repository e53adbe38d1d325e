// Command wasm runs core in a browser's worker. It exchanges encoded messages with ui/src/source/simulation/worker.ts.
package main

import (
	"syscall/js"
	"time"

	"raftplay/core"
	"raftplay/core/check/history"
	"raftplay/core/session"
)

func main() {
	var h heap
	h.setGCPercent(gcPercentMax)
	s := session.New(core.Version)
	js.Global().Set("raftplayHandle", js.FuncOf(func(_ js.Value, args []js.Value) any {
		h.adapt(s.ReportMemory)
		return handle(s, args[0])
	}))
	// This does not use the session: the page calls it in a separate worker, which it can terminate.
	js.Global().Set("raftplayCheckHistory", js.FuncOf(func(_ js.Value, args []js.Value) any {
		return toJS(history.CheckBytes(fromJS(args[0])))
	}))
	select {}
}

// handle takes an encoded sessionpb.Request and returns an encoded sessionpb.Frame, both as a Uint8Array.
func handle(s *session.Session, request js.Value) js.Value {
	return toJS(s.HandleBytes(fromJS(request), func(budgetMicros int64) func() bool {
		end := time.Now().Add(time.Duration(budgetMicros) * time.Microsecond)
		return func() bool { return time.Now().Before(end) }
	}))
}

func fromJS(array js.Value) []byte {
	bytes := make([]byte, array.Get("length").Int())
	js.CopyBytesToGo(bytes, array)
	return bytes
}

func toJS(bytes []byte) js.Value {
	array := js.Global().Get("Uint8Array").New(len(bytes))
	js.CopyBytesToJS(array, bytes)
	return array
}
