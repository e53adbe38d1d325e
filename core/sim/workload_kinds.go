package sim

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/random"
)

// workloadGenerator generates the commands of one kind of workload. No two operations write the same value, so a reader can
// tell which operation wrote what it read: "7 by 3.12" was written by the 12th operation of client 3.
type workloadGenerator interface {
	// next returns the next command, without its header.
	next(k *workloadClient, d operationDraw) *raftcmdpb.RaftCommandRequest
	// onResponse receives the successful response to the command that next returned last.
	onResponse(request *raftcmdpb.RaftCommandRequest, response *raftcmdpb.RaftCommandResponse)
}

func newWorkloadGenerator(kind sessionpb.WorkloadKind) workloadGenerator {
	switch kind {
	case sessionpb.WorkloadKind_WORKLOAD_KIND_SETS:
		return setWorkload{}
	case sessionpb.WorkloadKind_WORKLOAD_KIND_COUNTERS:
		return &counterWorkload{}
	case sessionpb.WorkloadKind_WORKLOAD_KIND_BANK:
		return &bankWorkload{}
	}
	return &registerWorkload{seen: map[string]observedValue{}}
}

// operationDraw holds the random choices for one operation. All of them are always drawn.
type operationDraw struct {
	object uint64 // from 1
	choice uint64 // below 12: what to do
	pick   uint64 // a large number: what to do it to
	mode   raftcmdpb.ReadMode
}

func drawOperation(s *random.Stream, l *sessionpb.Workload) operationDraw {
	d := operationDraw{object: 1 + s.Below(uint64(l.GetObjects())), choice: s.Below(12), pick: s.Below(1 << 32)}
	modes := l.GetReadModes()
	if i := s.Below(uint64(max(1, len(modes)))); len(modes) > 0 {
		d.mode = modes[i]
	}
	return d
}

// observedValue is the value of a key when a client last read or wrote it.
type observedValue struct {
	found bool
	value []byte
}

// number returns the number at the beginning of the value, or 0 if the key was absent.
func (s observedValue) number() int64 {
	digits, _, _ := bytes.Cut(s.value, []byte(" "))
	n, _ := strconv.ParseInt(string(digits), 10, 64)
	return n
}

// observedValues returns the results of a command that consists of gets.
func observedValues(response *raftcmdpb.RaftCommandResponse) []observedValue {
	values := make([]observedValue, 0, len(response.GetResponses()))
	for _, r := range response.GetResponses() {
		values = append(values, observedValue{found: r.GetGet().GetFound(), value: r.GetGet().GetValue()})
	}
	return values
}

// uniqueValue returns a value that no other operation writes.
func (k *workloadClient) uniqueValue(number int64) []byte {
	return fmt.Appendf(nil, "%d by %d.%d", number, k.number, k.operations)
}

// Get returns a request to read a key.
func Get(key []byte) *raftcmdpb.Request {
	return &raftcmdpb.Request{Request: &raftcmdpb.Request_Get{Get: &raftcmdpb.GetRequest{Key: key}}}
}

// Put returns a request to write a key.
func Put(key, value []byte) *raftcmdpb.Request {
	return &raftcmdpb.Request{Request: &raftcmdpb.Request_Put{Put: &raftcmdpb.PutRequest{Key: key, Value: value}}}
}

// Delete returns a request to delete a key.
func Delete(key []byte) *raftcmdpb.Request {
	return &raftcmdpb.Request{Request: &raftcmdpb.Request_Delete{Delete: &raftcmdpb.DeleteRequest{Key: key}}}
}

// compareUnchanged returns the condition that a key still has its observed value.
func (s observedValue) compareUnchanged(key []byte) *raftcmdpb.Compare {
	if !s.found {
		return &raftcmdpb.Compare{Key: key, Expect: &raftcmdpb.Compare_Absent{Absent: true}}
	}
	return &raftcmdpb.Compare{Key: key, Expect: &raftcmdpb.Compare_Value{Value: s.value}}
}

// NewCommand returns a command without a header.
func NewCommand(requests ...*raftcmdpb.Request) *raftcmdpb.RaftCommandRequest {
	return &raftcmdpb.RaftCommandRequest{Requests: requests}
}

// newMultiGet returns a command that reads several keys at once.
func newMultiGet(keys [][]byte) *raftcmdpb.RaftCommandRequest {
	command := NewCommand()
	for _, key := range keys {
		command.Requests = append(command.Requests, Get(key))
	}
	return command
}

// registerWorkload reads, writes and deletes single keys, some of them only if they have not changed since the client last
// saw them.
type registerWorkload struct{ seen map[string]observedValue }

func (h *registerWorkload) next(k *workloadClient, d operationDraw) *raftcmdpb.RaftCommandRequest {
	key := fmt.Appendf(nil, "%sr/%02d", k.keyPrefix, d.object)
	value := fmt.Appendf(nil, "%d.%d", k.number, k.operations)
	last, known := h.seen[string(key)]
	switch {
	case d.choice < 4:
		return NewCommand(Put(key, value))
	case d.choice == 4:
		return NewCommand(Delete(key))
	case d.choice < 7 && known:
		set := NewCommand(Put(key, value))
		set.Compares = []*raftcmdpb.Compare{last.compareUnchanged(key)}
		return set
	}
	return NewCommand(Get(key))
}

func (h *registerWorkload) onResponse(request *raftcmdpb.RaftCommandRequest, response *raftcmdpb.RaftCommandResponse) {
	if failed := response.GetCompareFailed(); failed != nil {
		h.seen[string(failed.GetKey())] = observedValue{failed.GetFound(), failed.GetValue()}
		return
	}
	switch r := request.GetRequests()[0].GetRequest().(type) {
	case *raftcmdpb.Request_Put:
		h.seen[string(r.Put.GetKey())] = observedValue{true, r.Put.GetValue()}
	case *raftcmdpb.Request_Delete:
		h.seen[string(r.Delete.GetKey())] = observedValue{}
	case *raftcmdpb.Request_Get:
		h.seen[string(r.Get.GetKey())] = observedValues(response)[0]
	}
}

// setElements is the number of elements that a set can have.
const setElements = 12

// setWorkload adds elements to sets, and reads whole sets.
type setWorkload struct{}

func (setWorkload) next(k *workloadClient, d operationDraw) *raftcmdpb.RaftCommandRequest {
	keys := keysOf(k.keyPrefix+"s", d.object, setElements)
	if d.choice < 5 {
		return newMultiGet(keys)
	}
	key := keys[d.pick%setElements]
	add := NewCommand(Put(key, k.uniqueValue(1)))
	add.Compares = []*raftcmdpb.Compare{observedValue{}.compareUnchanged(key)}
	return add
}

func (setWorkload) onResponse(*raftcmdpb.RaftCommandRequest, *raftcmdpb.RaftCommandResponse) {}

// counterWorkload reads a counter and then increments it, if it has not changed.
type counterWorkload struct {
	read *observedValue // nil if the next command is a read
	key  []byte
}

func (h *counterWorkload) next(k *workloadClient, d operationDraw) *raftcmdpb.RaftCommandRequest {
	if h.read == nil {
		h.key = fmt.Appendf(nil, "%sc/%02d", k.keyPrefix, d.object)
		return NewCommand(Get(h.key))
	}
	count := NewCommand(Put(h.key, k.uniqueValue(h.read.number()+1)))
	count.Compares = []*raftcmdpb.Compare{h.read.compareUnchanged(h.key)}
	h.read = nil
	return count
}

func (h *counterWorkload) onResponse(request *raftcmdpb.RaftCommandRequest, response *raftcmdpb.RaftCommandResponse) {
	if len(request.GetCompares()) == 0 {
		h.read = &observedValues(response)[0]
	}
}

const (
	bankAccountsMin = 4
	bankAccountsMax = 6
	balanceFirst    = 100
	transferMax     = 10
)

// bankWorkload reads all accounts of a bank, and then transfers money between two of them if neither has changed. If there
// are no accounts yet, it opens them.
type bankWorkload struct {
	keys [][]byte
	read []observedValue // nil if the next command must be a read
}

func (h *bankWorkload) next(k *workloadClient, d operationDraw) *raftcmdpb.RaftCommandRequest {
	read := h.read
	if h.read = nil; len(read) == 0 || d.choice < 3 {
		accounts := bankAccountsMin + int(d.object%(bankAccountsMax-bankAccountsMin+1))
		h.keys = keysOf(k.keyPrefix+"b", d.object, accounts)
		return newMultiGet(h.keys)
	}
	command := NewCommand()
	change := func(account uint64, balance int64) {
		command.Compares = append(command.Compares, read[account].compareUnchanged(h.keys[account]))
		command.Requests = append(command.Requests, Put(h.keys[account], k.uniqueValue(balance)))
	}
	n := uint64(len(read))
	if !slices.ContainsFunc(read, func(v observedValue) bool { return v.found }) {
		for account := range n {
			change(account, balanceFirst)
		}
		return command
	}
	from := d.pick % n
	to := (from + 1 + d.pick/n%(n-1)) % n
	amount := min(read[from].number(), 1+int64(d.pick/(n*n)%transferMax))
	change(from, read[from].number()-amount)
	change(to, read[to].number()+amount)
	return command
}

func (h *bankWorkload) onResponse(request *raftcmdpb.RaftCommandRequest, response *raftcmdpb.RaftCommandResponse) {
	if len(request.GetCompares()) == 0 {
		h.read = observedValues(response)
	}
}

// keysOf returns the keys of one object. They share a prefix; a region split may separate them.
func keysOf(kind string, object uint64, n int) [][]byte {
	keys := make([][]byte, n)
	for i := range keys {
		keys[i] = fmt.Appendf(nil, "%s/%02d/%02d", kind, object, i+1)
	}
	return keys
}
