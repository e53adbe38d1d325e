// Command tools runs in a browser's worker. It writes the events of a run, a live cluster or a recording in the formats of other tools,
// reads the logs of etcd clusters, and searches for runs. It is a module of its own, which the page loads when it is first needed; see
// exportWorker.ts, logWorker.ts and searchWorker.ts in ui/src/source.
package main

import (
	"bytes"
	"errors"
	"syscall/js"

	"raftplay/internal/export"
	"raftplay/internal/jsbytes"
)

func main() {
	js.Global().Set("raftplayExport", js.FuncOf(func(_ js.Value, args []js.Value) any {
		return write(args[0].String(), int64(args[1].Float()), args[2])
	}))
	js.Global().Set("raftplayFind", js.FuncOf(search))
	setLogReader()
	select {}
}

// write takes the name of a format, where to begin, and encoded frames. It returns {output} or {failure, fitsMicros}; fitsMicros is set
// if less would have been possible.
func write(format string, fromMicros int64, frames js.Value) map[string]any {
	var out bytes.Buffer
	x, err := export.New(format, export.Selection{FromMicros: fromMicros}, &out)
	if err != nil {
		return map[string]any{"failure": err.Error()}
	}
	for i := 0; i < frames.Length() && !x.Done(); i++ {
		x.Frame(jsbytes.FromJS(frames.Index(i)))
	}
	if err := x.Close(); err != nil {
		failure := map[string]any{"failure": err.Error()}
		if tooLong := new(export.TooLongError); errors.As(err, &tooLong) {
			failure["fitsMicros"] = tooLong.FitsMicros
		}
		return failure
	}
	return map[string]any{"output": jsbytes.ToJS(out.Bytes())}
}
