// Package probe is compiled into a student's tests, where the course's edited files call it. It appends records to a journal, which is
// also the standard output and error of all of the test's processes. So the file has everything in its true order, however they end.
//
// It becomes part of the student's module, so it must keep to the language of Go 1.12 and the library of Go 1.16.
package probe

import (
	"encoding/binary"
	"os"
	"sync/atomic"
	"syscall"
	"time"
)

// JournalVariable is the environment variable with the journal's path.
const JournalVariable = "RAFTPLAY_LAB_JOURNAL"

// A process stops recording at these limits, and its test goes on.
const (
	BytesMax = 1 << 30
	RPCsMax  = 1000000
)

// Kind says what the fields of a Record mean.
type Kind byte

// An ID is the number of an RPC, or the address of an object in the process.
const (
	Tick Kind = iota // only tells the time
	Full             // a limit is reached

	Requested // ID of the RPC; Name is the method, of length A, and the end; Data has the arguments
	Handling  // ID of the RPC; A is the ID of the labrpc server
	Handled   // ID of the RPC; Data is the reply
	Unhandled // ID of the RPC, whose handler has panicked, or is in a process that has ended
	Returned  // ID of the RPC; A is whether the caller gets the reply

	Enabled       // Name of the end; A is whether it is connected
	ServerAdded   // ID and Name of the labrpc server
	ServerDeleted // Name of the labrpc server
	Reliability   // A is whether the network is reliable
	Reordering    // A is whether it reorders replies
	Finished      // the test begins to clean up

	Making      // ID of the apply channel; A is the server's number, B the ID of its persister; Name has its ends, Data its snapshot
	Made        // ID of the apply channel; A is the ID of the Raft
	Proposed    // ID of the Raft; A is the index, B the term, C when Start was called, and Data the command as JSON
	Reported    // ID of the Raft; A is whether it leads, B the term
	Applied     // ID of the apply channel; A is the index, and Data the command as JSON
	Offered     // ID of the apply channel; A and B are a snapshot's index and term
	Installed   // ID of the Raft, whose CondInstallSnapshot has accepted what was last Offered
	Compacted   // ID of the Raft; A is the index
	Saved       // ID of the persister; A is a checksum, and Data the state if it is small
	Overdue     // ID of the Raft or apply channel; Name of the function; A is when it was called
	OverdueDone // A is when a call was made that has now returned
	Goroutines  // Data has all stacks
)

// Record is an entry of the journal. Whatever stands between two of them was printed.
type Record struct {
	Kind        Kind
	Process     int64
	Nanos       int64
	ID, A, B, C int64
	Name        string
	Data        []byte
}

// Mark begins a record. It is not UTF-8.
const Mark = "\xff\x00raft\xfe"

// HeaderBytes is the size of the Mark, the Kind and eight numbers. The last two are the lengths of Name and Data, which follow.
const HeaderBytes = len(Mark) + 1 + 8*8

// Encode returns a record as the journal has it.
func (r Record) Encode() []byte {
	b := make([]byte, HeaderBytes, HeaderBytes+len(r.Name)+len(r.Data))
	b[copy(b, Mark)] = byte(r.Kind)
	for i, n := range [...]int64{r.Process, r.Nanos, r.ID, r.A, r.B, r.C, int64(len(r.Name)), int64(len(r.Data))} {
		binary.LittleEndian.PutUint64(b[len(Mark)+1+8*i:], uint64(n))
	}
	return append(append(b, r.Name...), r.Data...)
}

var (
	process = int64(os.Getpid())
	// An os.File has a lock, which would change the order in which goroutines run.
	journal, journalErr = syscall.Open(os.Getenv(JournalVariable), syscall.O_WRONLY|syscall.O_APPEND|syscall.O_CLOEXEC, 0)

	rpcs, written, stopped int64
)

// write appends a record in one system call.
func write(r Record) {
	hideFromRaceDetector()
	defer showToRaceDetector()
	if journalErr != nil || atomic.LoadInt64(&stopped) != 0 {
		return
	}
	if atomic.LoadInt64(&written) > BytesMax || atomic.LoadInt64(&rpcs) > RPCsMax {
		r = Record{Kind: Full}
	}
	r.Process, r.Nanos = process, time.Now().UnixNano()
	b := r.Encode()
	atomic.AddInt64(&written, int64(len(b)))
	// A journal with a gap could prove what has not happened.
	if n, _ := syscall.Write(journal, b); n != len(b) || r.Kind == Full {
		atomic.StoreInt64(&stopped, 1)
	}
}

func nextRPC() int64 {
	hideFromRaceDetector()
	defer showToRaceDetector()
	return atomic.AddInt64(&rpcs, 1)
}
