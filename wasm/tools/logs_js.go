package main

import (
	"errors"
	"syscall/js"
	"time"

	"google.golang.org/protobuf/proto"

	"raftplay/core"
	"raftplay/internal/explain"
	"raftplay/internal/jsbytes"
)

// setLogReader sets raftplayLogs, whose functions read the logs of members one after the other, in pieces.
func setLogReader() {
	logs := &explain.Logs{Now: time.Now().UnixMicro()}
	var file *explain.File
	var buffer []byte
	js.Global().Set("raftplayLogs", map[string]any{
		"open": js.FuncOf(func(_ js.Value, args []js.Value) any {
			file = logs.File(args[0].String())
			return nil
		}),
		"write": js.FuncOf(func(_ js.Value, args []js.Value) any {
			if n := args[0].Length(); n > len(buffer) {
				buffer = make([]byte, n)
			}
			if _, err := file.Write(buffer[:js.CopyBytesToGo(buffer, args[0])]); err != nil {
				return map[string]any{"reason": err.Error(), "endsFile": errors.Is(err, explain.ErrNoLines)}
			}
			return nil
		}),
		"close": js.FuncOf(func(js.Value, []js.Value) any {
			_ = file.Close()
			return nil
		}),
		"finish": js.FuncOf(func(js.Value, []js.Value) any { return finish(logs) }),
	})
}

// finish returns {recordings, unrecognized, unsupported}: an encoded recording for each cluster or region, the names of files without
// lines of etcd or TiKV, and a sentence if some are logs of another raft.
func finish(logs *explain.Logs) map[string]any {
	recordings, unrecognized := []any{}, []any{}
	for _, recording := range logs.Recordings(logs.Changes()) {
		recording.Version, recording.Hello.Version = core.Version, core.Version
		encoded, err := proto.Marshal(recording)
		if err != nil {
			panic(err)
		}
		recordings = append(recordings, jsbytes.ToJS(encoded))
	}
	for _, name := range logs.Unrecognized() {
		unrecognized = append(unrecognized, name)
	}
	return map[string]any{"recordings": recordings, "unrecognized": unrecognized, "unsupported": logs.Unsupported()}
}
