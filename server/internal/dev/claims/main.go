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
	"strings"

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
	decisions
	// Logs has the log of every peer.
	Logs []storeLog `json:"logs"`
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
	var first, last uint64
	if _, err := fmt.Sscan(strings.Join(os.Args[1:], " "), &first, &last); err != nil || len(os.Args) != 3 {
		fmt.Fprintf(os.Stderr, "claims: want the first and the last seed, got %q\n", os.Args[1:])
		os.Exit(1)
	}
	out := bufio.NewWriterSize(os.Stdout, 1<<20)
	lines := json.NewEncoder(out)
	for seed := first; seed <= last; seed++ {
		play(seed, func(s *situation) { must(lines.Encode(s)) })
	}
	must(out.Flush())
}

// must panics after an error, which generated runs do not have. play adds the seed.
func must(err error) {
	if err != nil {
		panic(err)
	}
}

func mustGet[T any](value T, err error) T {
	must(err)
	return value
}

func encode(m proto.Message) []byte { return mustGet(proto.Marshal(m)) }
