// Package probe is compiled into a student's tests, where the course's edited files call it. All of a test's processes add records
// to one journal, without a lock or a buffer. So it has everything in its true order, however they end.
//
// It becomes part of the student's module, so it must keep to the language of Go 1.12 and the library of Go 1.16.
package probe

import "encoding/binary"

// Kind says what the fields of a Record mean.
type Kind byte

// An ID is the number of an RPC, or the address of an object in the process.
const (
	Tick Kind = iota + 1 // only tells the time
	Full                 // a limit is reached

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

// Record is an entry of the journal.
type Record struct {
	Kind    Kind
	Process int64
	// Printed is the size of the output at the time Nanos.
	Nanos, Printed int64
	ID, A, B, C    int64
	Name           string
	Data           []byte
}

// A record begins with words: its size, its seven numbers, the lengths of Name and Data, and its Kind.
const (
	WordBytes   = 8
	kindOffset  = 10 * WordBytes
	headerBytes = kindOffset + WordBytes
)

// Size is a multiple of WordBytes.
func (r *Record) Size() int64 {
	return int64(headerBytes+len(r.Name)+len(r.Data)+WordBytes-1) / WordBytes * WordBytes
}

// Encode fills Size zeros. It writes the Kind last.
func (r *Record) Encode(b []byte) {
	for i, n := range [...]int64{r.Size(), r.Process, r.Nanos, r.Printed, r.ID, r.A, r.B, r.C, int64(len(r.Name)), int64(len(r.Data))} {
		binary.LittleEndian.PutUint64(b[WordBytes*i:], uint64(n))
	}
	copy(b[headerBytes:], r.Name)
	copy(b[headerBytes+len(r.Name):], r.Data)
	b[kindOffset] = byte(r.Kind)
}

// Decode returns a record whose Data is part of b.
func Decode(b []byte) (r Record, complete bool) {
	if len(b) < headerBytes || b[kindOffset] == 0 {
		return r, false
	}
	var name, data int64
	for i, n := range [...]*int64{&r.Process, &r.Nanos, &r.Printed, &r.ID, &r.A, &r.B, &r.C, &name, &data} {
		*n = int64(binary.LittleEndian.Uint64(b[WordBytes*(i+1):]))
	}
	rest := b[headerBytes:]
	if name < 0 || data < 0 || data > int64(len(rest))-name {
		return r, false
	}
	r.Kind, r.Name, r.Data = Kind(b[kindOffset]), string(rest[:name]), rest[name:name+data]
	return r, true
}
