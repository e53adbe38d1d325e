// Command code measures which lines run in the steps of a run, for the tab Code. It is built from the source that wasm/code/instrument
// writes, and runs in a worker of its own; ui/src/source/code/tracer.ts describes its functions.
package main

import (
	"encoding/binary"
	"runtime/debug"
	"syscall/js"

	"google.golang.org/protobuf/proto"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/jsbytes"
	"raftplay/wasm/code/tracer"
)

func main() {
	// The worker copies the whole memory to go back, so a small heap is worth some more collections than the simulation has.
	debug.SetGCPercent(200)
	var t tracer.Tracer
	function := func(do func(args []js.Value) any) js.Func {
		return js.FuncOf(func(_ js.Value, args []js.Value) any { return do(args) })
	}
	js.Global().Set("raftplayTracer", map[string]any{
		"load":     function(func(args []js.Value) any { t.Load(decodeRun(args[0])); return nil }),
		"nextStep": function(func([]js.Value) any { return t.NextStep() }),
		"skipTo":   function(func(args []js.Value) any { t.SkipTo(uint64(args[0].Float())); return nil }),
		"trace":    function(func(args []js.Value) any { return encodeStep(t.Trace(uint64(args[0].Float()))) }),
		"find":     function(func(args []js.Value) any { return find(&t, args[0]) }),
		"hash":     function(func(args []js.Value) any { return hash(decodeRun(args[0])) }),
	})
	select {}
}

func decodeRun(bytes js.Value) *sessionpb.Run {
	run := &sessionpb.Run{}
	if err := proto.Unmarshal(jsbytes.FromJS(bytes), run); err != nil {
		panic(err) // The page has just encoded it.
	}
	return run
}

func encodeStep(step tracer.Step) map[string]any {
	words := make([]byte, 0, 4*len(step.Words))
	for _, word := range step.Words {
		words = binary.LittleEndian.AppendUint32(words, word)
	}
	return map[string]any{
		"words": jsbytes.ToJS(words),
		"isCut": step.IsCut,
		"made":  encodeList(step.Made, func(position int) any { return position }),
		"turns": encodeList(step.Turns, func(turn tracer.Turn) any {
			return map[string]any{"position": turn.Position, "micros": turn.Micros}
		}),
		"events": encodeList(step.Events, encodeEvent),
	}
}

func encodeEvent(e tracer.Event) any {
	message := e.ProtoReflect()
	body := message.WhichOneof(message.Descriptor().Oneofs().ByName("body"))
	encoded := map[string]any{"position": e.Position, "turn": e.Turn, "storeId": e.GetStoreId(), "kind": body.JSONName()}
	if e.Origin != nil {
		encoded["origin"] = map[string]any{"step": e.Origin.Step, "number": e.Origin.Number}
	}
	return encoded
}

func encodeList[T any](items []T, encode func(T) any) []any {
	encoded := make([]any, len(items))
	for i, item := range items {
		encoded[i] = encode(item)
	}
	return encoded
}

func find(t *tracer.Tracer, asked js.Value) map[string]any {
	search := tracer.Search{
		StoreID: uint64(asked.Get("storeId").Float()), WantsLast: asked.Get("wantsLast").Bool(),
		FromStep: uint64(asked.Get("fromStep").Float()), ThroughStep: uint64(asked.Get("throughStep").Float()),
		UntilMicros: int64(asked.Get("untilMicros").Float()),
	}
	words := asked.Get("words")
	for i := range words.Length() {
		search.Words = append(search.Words, uint32(words.Index(i).Int()))
	}
	step, isFound, reachedMicros := t.Find(search)
	return map[string]any{"step": step, "isFound": isFound, "reachedMicros": reachedMicros}
}

// hash returns the hash of a run, or else why it has none.
func hash(run *sessionpb.Run) string {
	sum, err := tracer.Hash(run)
	if err != nil {
		return err.Error()
	}
	return sum
}
