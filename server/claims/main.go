// Command claims plays random runs and prints, for random instants of each, what a viewer of the page knows and what is true.
// `make claims` passes its output to the checker in ui/tools/claims, which compares each sentence of the page with the truth.
//
// The output has one JSON object per line. Protobuf messages in it are encoded in base64.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"strconv"

	"google.golang.org/protobuf/proto"
)

// situation is one line: the frames that the viewer receives, and then the truth at that instant.
type situation struct {
	Seed    uint64 `json:"seed"`
	Instant int    `json:"instant"`
	// Frame is a sessionpb.Frame: the events since the last instant of the run, or first a keyframe.
	Frame []byte `json:"frame"`
	// Applied has the entries that the stores applied in these events, as their logs had them.
	Applied []appliedEntry `json:"applied"`
	// Now, Durable and Later are keyframes: the state of the cluster now; what is on its disks if every store crashes now; and
	// the state laterMicros later, if nobody intervenes.
	Now     []byte `json:"now"`
	Durable []byte `json:"durable"`
	Later   []byte `json:"later"`
	// Future is a sessionpb.Frame with the events until then.
	Future []byte `json:"future"`
	// Lost are some stores, and AfterLoss is a keyframe of what the others make of it if these are lost for good now. Only at the
	// last instant of a run.
	Lost      []uint64 `json:"lost"`
	AfterLoss []byte   `json:"afterLoss"`
	// Inside is only set at the last instant of a run.
	Inside *insideStretch `json:"inside"`
}

// appliedEntry is the sessionpb.LogEntry that an Applied event is about.
type appliedEntry struct {
	Seq   uint64 `json:"seq"`
	Entry []byte `json:"entry"`
}

func main() {
	if err := printSituations(os.Args[1:]); err != nil {
		fmt.Fprintf(os.Stderr, "claims: %v\n", err)
		os.Exit(1)
	}
}

func printSituations(args []string) error {
	if len(args) != 2 {
		return fmt.Errorf("want the first and the last seed, got %q", args)
	}
	first, err := strconv.ParseUint(args[0], 10, 64)
	if err != nil {
		return fmt.Errorf("the first seed: %w", err)
	}
	last, err := strconv.ParseUint(args[1], 10, 64)
	if err != nil {
		return fmt.Errorf("the last seed: %w", err)
	}
	out := bufio.NewWriterSize(os.Stdout, 1<<20)
	lines := json.NewEncoder(out)
	for seed := first; seed <= last; seed++ {
		if err := play(seed, func(r *situation) error { return lines.Encode(r) }); err != nil {
			return fmt.Errorf("seed %d: %w", seed, err)
		}
	}
	return out.Flush()
}

func encode(m proto.Message) []byte {
	data, err := proto.Marshal(m)
	if err != nil {
		panic(err) // only for text that is not UTF-8, which our messages do not contain
	}
	return data
}
