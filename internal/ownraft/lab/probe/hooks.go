package probe

import (
	"hash/crc32"
	"reflect"
	"strings"
	"time"
)

// RPC is a call through an end.
type RPC struct {
	end    interface{}
	method string
	number int64
}

// Call precedes the course's Call.
func Call(end interface{}, method string) *RPC { return &RPC{end: end, method: method} }

// Request returns the number of an RPC that enters the network. In a server's own process, none does.
func (c *RPC) Request(request interface{}) int64 {
	args, _ := unpack(request)
	c.number = nextRPC()
	write(Record{Kind: Requested, ID: c.number, Name: c.method + endName(reflect.ValueOf(c.end)), A: int64(len(c.method)), Data: args})
	return c.number
}

// Return precedes the end of a Call.
func (c *RPC) Return(results ...interface{}) {
	if _, ok := unpack(results...); c.number != 0 {
		write(Record{Kind: Returned, ID: c.number, A: bit(ok)})
	}
}

// Handle precedes a handler, and its result follows it. Calls between the test's processes have no number.
func Handle(rpc int64, server interface{}) func(results ...interface{}) {
	if rpc != 0 {
		write(Record{Kind: Handling, ID: rpc, A: address(server)})
	}
	returned := watch(nil, handler)
	return func(results ...interface{}) {
		returned()
		if reply, ok := unpack(results...); rpc != 0 && ok {
			write(Record{Kind: Handled, ID: rpc, Data: reply})
		} else if rpc != 0 {
			write(Record{Kind: Unhandled, ID: rpc})
		}
	}
}

// These precede the course's methods of the same names.

func Enable(end interface{}, on bool) { write(Record{Kind: Enabled, Name: name(end), A: bit(on)}) }
func AddServer(called, server interface{}) {
	write(Record{Kind: ServerAdded, Name: name(called), ID: address(server)})
}
func DeleteServer(called interface{}) { write(Record{Kind: ServerDeleted, Name: name(called)}) }
func Reliable(on bool)                { write(Record{Kind: Reliability, A: bit(on)}) }
func LongReordering(on bool)          { write(Record{Kind: Reordering, A: bit(on)}) }
func Cleanup()                        { write(Record{Kind: Finished}) }

// stateBytesMax is enough for the states of a test's first elections.
const stateBytesMax = 512

// Save precedes each method that writes to a persister.
func Save(persister interface{}, parts ...[]byte) {
	var sum int64
	for _, part := range parts {
		sum = sum*31 + int64(len(part))<<32 + int64(crc32.Checksum(part, checksumTable))
	}
	record := Record{Kind: Saved, ID: address(persister), A: sum}
	if len(parts[0]) <= stateBytesMax {
		record.Data = parts[0]
	}
	write(record)
}

var checksumTable = crc32.MakeTable(crc32.Castagnoli)

// Make precedes the student's Make, and its result follows it.
func Make(ends interface{}, me int, persister, applyCh interface{}) func(raft interface{}) {
	var names []string
	for list := reflect.ValueOf(ends); len(names) < list.Len(); {
		names = append(names, endName(list.Index(len(names))))
	}
	r := Record{Kind: Making, ID: address(applyCh), A: int64(me), B: address(persister), Name: strings.Join(names, "\n")}
	if p, ok := persister.(interface{ ReadSnapshot() []byte }); ok && r.B != 0 {
		r.Data = p.ReadSnapshot()
	}
	write(r)
	returned := watch(applyCh, "Make")
	return func(raft interface{}) {
		returned()
		write(Record{Kind: Made, ID: r.ID, A: address(raft)})
	}
}

// Apply follows each receive from an apply channel.
func Apply(applyCh, message interface{}) {
	m := reflect.ValueOf(message)
	if number(m, "SnapshotValid") != 0 {
		write(Record{Kind: Offered, ID: address(applyCh), A: number(m, "SnapshotIndex"), B: number(m, "SnapshotTerm")})
	} else if command := field(m, "Command"); command.IsValid() && number(m, "CommandValid") != 0 {
		write(Record{Kind: Applied, ID: address(applyCh), A: number(m, "CommandIndex"), Data: asJSON(command.Interface())})
	}
}

// CondInstallSnapshot precedes that method, whatever its parameters. Its result passes the answer on.
func CondInstallSnapshot(raft interface{}) func(bool) bool {
	returned := watch(raft, "CondInstallSnapshot")
	return func(ok bool) bool {
		if returned(); ok {
			write(Record{Kind: Installed, ID: address(raft)})
		}
		return ok
	}
}

// These replace the test's calls of the student's methods.

func Start(raft interface {
	Start(interface{}) (int, int, bool)
}, command interface{}) (index, term int, leads bool) {
	defer watch(raft, "Start")()
	called := time.Now().UnixNano()
	if index, term, leads = raft.Start(command); leads {
		write(Record{Kind: Proposed, ID: address(raft), A: int64(index), B: int64(term), C: called, Data: asJSON(command)})
	}
	return index, term, leads
}

func GetState(raft interface{ GetState() (int, bool) }) (term int, leads bool) {
	defer watch(raft, "GetState")()
	term, leads = raft.GetState()
	write(Record{Kind: Reported, ID: address(raft), A: bit(leads), B: int64(term)})
	return term, leads
}

func Snapshot(raft interface{}, index int, snapshot []byte) {
	defer watch(raft, "Snapshot")()
	write(Record{Kind: Compacted, ID: address(raft), A: int64(index)})
	// Some students give it a result.
	reflect.ValueOf(raft).MethodByName("Snapshot").Call([]reflect.Value{reflect.ValueOf(index), reflect.ValueOf(snapshot)})
}

func Kill(raft interface{ Kill() }) {
	defer watch(raft, "Kill")()
	raft.Kill()
}
