// Command wasm runs core in a browser's worker. It exchanges encoded messages with ui/src/source/simulation/worker.ts.
package main

import (
	"syscall/js"
	"time"

	"raftplay/core"
	"raftplay/core/check/history"
	"raftplay/core/session"
	"raftplay/internal/jsbytes"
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
		return jsbytes.ToJS(history.CheckBytes(jsbytes.FromJS(args[0])))
	}))
	select {}
}

// handle takes an encoded sessionpb.Request and returns an encoded sessionpb.Frame, both as a Uint8Array.
func handle(s *session.Session, request js.Value) js.Value {
	return jsbytes.ToJS(s.HandleBytes(jsbytes.FromJS(request), func(budgetMicros int64) func() bool {
		end := time.Now().Add(time.Duration(budgetMicros) * time.Microsecond)
		return func() bool { return time.Now().Before(end) }
	}))
}
