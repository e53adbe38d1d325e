package store

import (
	"bytes"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

// proto.Unmarshal allocates each number of a raft message, and each part of a command, by itself. What every put needs is decoded here
// instead: appends, their acknowledgements, and the command. Fuzz tests compare the results.

func decodeRaftMessage(data []byte) (*raftpb.Message, error) {
	if m := decodeAppend(data); m != nil {
		return m, nil
	}
	m := &raftpb.Message{}
	return m, proto.Unmarshal(data, m)
}

// decodeAppend returns nil unless a message has only the fields of an append. The result does not refer to f.
func decodeAppend(f raftserverpb.Fields) *raftpb.Message {
	all := &struct {
		raftpb.Message
		kind                                   raftpb.MessageType
		to, from, term, logTerm, index, commit uint64
		entries                                [1]*raftpb.Entry
	}{}
	m := &all.Message
	m.Type, m.To, m.From = readOptional(&f, 1, &all.kind), readOptional(&f, 2, &all.to), readOptional(&f, 3, &all.from)
	m.Term, m.LogTerm, m.Index = readOptional(&f, 4, &all.term), readOptional(&f, 5, &all.logTerm), readOptional(&f, 6, &all.index)
	for entries, next := all.entries[:0], f.Bytes(7); next != nil; entries, next = m.Entries, f.Bytes(7) {
		if m.Entries = append(entries, readEntry(&next)); !next.Done() {
			return nil
		}
	}
	if m.Commit = readOptional(&f, 8, &all.commit); !f.Done() {
		return nil
	}
	return m
}

func readEntry(f *raftserverpb.Fields) *raftpb.Entry {
	all := &struct {
		raftpb.Entry
		kind        raftpb.EntryType
		term, index uint64
	}{}
	e := &all.Entry
	e.Type, e.Term, e.Index = readOptional(f, 1, &all.kind), readOptional(f, 2, &all.term), readOptional(f, 3, &all.index)
	e.Data = bytes.Clone(f.Bytes(4))
	return e
}

// readOptional returns into with a field's value, or nil if the field does not come next.
func readOptional[T ~int32 | ~uint64](f *raftserverpb.Fields, field protowire.Number, into *T) *T {
	v, found := f.Uint(field)
	if !found {
		return nil
	}
	*into = T(v)
	return into
}

// decodeCommand returns a command that may refer to data.
func decodeCommand(data []byte) (*raftcmdpb.RaftCommandRequest, error) {
	if request := decodePut(data); request != nil {
		return request, nil
	}
	request := &raftcmdpb.RaftCommandRequest{}
	return request, proto.Unmarshal(data, request)
}

// decodePut returns nil unless a command is a single put.
func decodePut(f raftserverpb.Fields) *raftcmdpb.RaftCommandRequest {
	header, request := f.Bytes(1), f.Bytes(2)
	put := request.Bytes(4)
	key, value := put.Bytes(1), put.Bytes(2)
	if !f.Done() || !request.Done() || !put.Done() {
		return nil
	}
	all := &struct {
		command  raftcmdpb.RaftCommandRequest
		header   raftcmdpb.RequestHeader
		epoch    metapb.RegionEpoch
		requests [1]*raftcmdpb.Request
		request  raftcmdpb.Request
		kind     raftcmdpb.Request_Put
		put      raftcmdpb.PutRequest
	}{}
	all.header.RegionId, _ = header.Uint(1)
	hasEpoch := header.Pair(2, &all.epoch.ConfVer, &all.epoch.Version)
	all.header.Client, _ = header.Uint(3)
	all.header.Sequence, _ = header.Uint(4)
	inSequence, _ := header.Uint(7)
	all.header.InSequence = protowire.DecodeBool(inSequence)
	if !hasEpoch || !header.Done() {
		return nil
	}
	all.put.Key, all.put.Value = key, value
	all.requests[0], all.request.Request, all.kind.Put = &all.request, &all.kind, &all.put
	all.command.Header, all.header.RegionEpoch, all.command.Requests = &all.header, &all.epoch, all.requests[:]
	return &all.command
}

// CommandCache holds the commands decoded last, so that stores in one process, whose messages share the data of entries,
// decode each entry once. Commands are added by the first follower, never by their proposer, so followers always apply what
// the entry contains. Stores that share a cache must run in one goroutine. The zero CommandCache is ready to use; nil caches nothing.
type CommandCache struct{ slots [64]cachedCommand }

type cachedCommand struct {
	// data is the entry's data. It matches only if it is the same slice, not just equal.
	data    []byte
	request *raftcmdpb.RaftCommandRequest
}

// cachedCommandBytesMax is the size of the longest command that is cached.
const cachedCommandBytesMax = 4 << 10

func (c *CommandCache) decode(e *raftpb.Entry) (*raftcmdpb.RaftCommandRequest, error) {
	data := e.GetData()
	if c == nil || len(data) == 0 || len(data) > cachedCommandBytesMax {
		return decodeCommand(data)
	}
	slot := &c.slots[e.GetIndex()%uint64(len(c.slots))]
	if len(slot.data) == len(data) && &slot.data[0] == &data[0] {
		return slot.request, nil
	}
	request, err := decodeCommand(data)
	if err == nil {
		*slot = cachedCommand{data: data, request: request}
	}
	return request, err
}
