package store

import (
	"encoding/binary"
	"fmt"
	"io"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"raftplay/core/engine"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

// formatVersion is the version of the format in which a store keeps its state in the engine.
const formatVersion = 2

// The engine's key space, modelled on TiKV's keys module. The store's own state sorts before the users' data:
//
//	0x01 0x01                            StoreIdent
//	0x01 0x02 <region> 0x01 <index>      a raft log entry
//	0x01 0x02 <region> 0x02              RaftLocalState
//	0x01 0x02 <region> 0x03              RaftApplyState
//	0x01 0x02 <region> 0x04 <client>     ClientRecord
//	0x01 0x03 <region>                   RegionLocalState
//	0x01 0x04 <region> <engine key>      a staged pair of a snapshot being received, before its final engine key
//	0x01 0x05                            how long this store's promises last, in microseconds
//	0x01 0x06 <region>                   a digest of the split key for which this id is reserved
//	'z' <key>                            a user's key; its value is <revision> <value>
//
// Numbers are 8 bytes, big-endian, so that binary order is numeric order.
const (
	localPrefix   = 0x01
	identSpace    = 0x01
	raftSpace     = 0x02
	regionSpace   = 0x03
	stagedSpace   = 0x04
	promiseSpace  = 0x05
	reservedSpace = 0x06
	logSuffix     = 0x01
	raftSuffix    = 0x02
	applySuffix   = 0x03
	clientSuffix  = 0x04
	dataPrefix    = 'z'
)

var (
	identKey   = []byte{localPrefix, identSpace}
	promiseKey = []byte{localPrefix, promiseSpace}
)

// logKeyBytes is the length of a log entry's key.
const logKeyBytes = 19

func raftKey(regionID uint64, suffix byte) []byte {
	return appendRaftKey(make([]byte, 0, logKeyBytes), regionID, suffix)
}

func appendRaftKey(key []byte, regionID uint64, suffix byte) []byte {
	key = append(key, localPrefix, raftSpace)
	key = binary.BigEndian.AppendUint64(key, regionID)
	return append(key, suffix)
}

func logKey(regionID, index uint64) []byte {
	return appendLogKey(make([]byte, 0, logKeyBytes), regionID, index)
}

func appendLogKey(key []byte, regionID, index uint64) []byte {
	return binary.BigEndian.AppendUint64(appendRaftKey(key, regionID, logSuffix), index)
}

func clientKey(regionID, client uint64) []byte {
	return binary.BigEndian.AppendUint64(raftKey(regionID, clientSuffix), client)
}

func regionKey(regionID uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte{localPrefix, regionSpace}, regionID)
}

func reservedKey(regionID uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte{localPrefix, reservedSpace}, regionID)
}

// stagedKey is the key of a snapshot's pair until the whole snapshot has been received.
func stagedKey(regionID uint64, key []byte) []byte {
	out := make([]byte, 0, stagedPrefixBytes+len(key))
	out = binary.BigEndian.AppendUint64(append(out, localPrefix, stagedSpace), regionID)
	return append(out, key...)
}

// stagedPrefixBytes is the length of a staged key's prefix, which the final key follows.
const stagedPrefixBytes = 10

// stagedBounds returns the range of a region's staged pairs.
func stagedBounds(regionID uint64) (from, to []byte) {
	return stagedKey(regionID, nil), stagedKey(regionID+1, nil)
}

// lastNumber decodes the number at the end of a log, client or region key.
func lastNumber(key []byte) uint64 { return binary.BigEndian.Uint64(key[len(key)-8:]) }

func dataKey(key []byte) []byte {
	out := make([]byte, 0, len(key)+1)
	return append(append(out, dataPrefix), key...)
}

// dataBounds returns the engine's range for the users' range [start, end); an empty end means no end.
func dataBounds(start, end []byte) (from, to []byte) {
	if len(end) == 0 {
		return dataKey(start), []byte{dataPrefix + 1}
	}
	return dataKey(start), dataKey(end)
}

// regionBounds returns the engine's range for a region's keys.
func regionBounds(r *metapb.Region) (from, to []byte) {
	return dataBounds(r.GetStartKey(), r.GetEndKey())
}

// encodePair encodes a user's pair with a single allocation.
func encodePair(revision uint64, key, value []byte) (storedKey, stored []byte) {
	end := 1 + len(key)
	out := make([]byte, 0, end+8+len(value))
	out = append(append(out, dataPrefix), key...)
	out = append(binary.BigEndian.AppendUint64(out, revision), value...)
	return out[:end:end], out[end:]
}

func decodeValue(stored []byte) (revision uint64, value []byte) {
	return binary.BigEndian.Uint64(stored), stored[8:]
}

// EncodedPair returns the engine key and the stored value of a user's key, and the offset at which the user's value begins
// in it. The simulator uses it to corrupt data.
func EncodedPair(reader engine.Reader, key []byte) (engineKey, stored []byte, valueAt int, found bool) {
	engineKey = dataKey(key)
	stored, found, err := reader.Get(engineKey)
	if err != nil || !found {
		return engineKey, nil, 0, false
	}
	_, value := decodeValue(stored)
	return engineKey, stored, len(stored) - len(value), true
}

// KeyKind says what an engine key holds.
type KeyKind uint8

const (
	KeyUnknown KeyKind = iota
	KeyIdent
	KeyEntry
	KeyRaftState
	KeyApplyState
	KeyClient
	KeyRegion
	KeyUser
	KeyPromise
	KeyReservedID
	// KeyPeerBound is the bound of a range with a region's log, raft state, apply state and client records.
	KeyPeerBound
	// KeyStagedBound is the bound of a range with a region's staged pairs.
	KeyStagedBound
	// KeyKinds is the number of kinds.
	KeyKinds
)

// DecodedKey is an engine key in parts, for viewers.
type DecodedKey struct {
	Kind     KeyKind
	RegionID uint64
	// Number is the index of an entry, or the id of a client.
	Number  uint64
	UserKey []byte
	// IsStaged is set for a pair of a snapshot that has not been installed. The other fields then describe its final key.
	IsStaged bool
}

// regionPrefixBytes is the length of the part of a key that ends with its region.
const regionPrefixBytes = 10

// DecodeKey decodes an engine key, or the bound of a range that the store deletes.
func DecodeKey(key []byte) DecodedKey {
	switch {
	case len(key) > 0 && key[0] == dataPrefix:
		return DecodedKey{Kind: KeyUser, UserKey: key[1:]}
	case string(key) == string(identKey):
		return DecodedKey{Kind: KeyIdent}
	case string(key) == string(promiseKey):
		return DecodedKey{Kind: KeyPromise}
	case len(key) < regionPrefixBytes || key[0] != localPrefix:
		return DecodedKey{}
	}
	var decoded DecodedKey
	switch space, rest := key[1], key[regionPrefixBytes:]; {
	case space == regionSpace && len(rest) == 0:
		decoded.Kind = KeyRegion
	case space == reservedSpace && len(rest) == 0:
		decoded.Kind = KeyReservedID
	case space == stagedSpace && len(rest) == 0:
		decoded.Kind = KeyStagedBound
	case space == stagedSpace:
		decoded = DecodeKey(rest)
		decoded.IsStaged = true
	case space == raftSpace && len(rest) > 0:
		decoded.Kind, decoded.Number = decodeRaftSuffix(rest[0], rest[1:])
	}
	decoded.RegionID = lastNumber(key[:regionPrefixBytes])
	return decoded
}

func decodeRaftSuffix(suffix byte, number []byte) (KeyKind, uint64) {
	switch {
	case suffix == logSuffix && len(number) == 8:
		return KeyEntry, lastNumber(number)
	case suffix == clientSuffix && len(number) == 8:
		return KeyClient, lastNumber(number)
	case suffix == raftSuffix:
		return KeyRaftState, 0
	case suffix == applySuffix:
		return KeyApplyState, 0
	case suffix == 0 || suffix == 0xff:
		return KeyPeerBound, 0
	}
	return KeyUnknown, 0
}

// DecodeValue decodes what the store has put under the key. number is a stored number, or the revision of a user's value. data is the
// user's value, the entry's data, or the encoded message that the key space names.
func (k DecodedKey) DecodeValue(stored []byte) (entry *raftpb.Entry, number uint64, data []byte) {
	switch k.Kind {
	case KeyEntry:
		entry = decodeLogEntry(k.Number, stored)
		return entry, 0, entry.Data
	case KeyUser, KeyPromise, KeyReservedID:
		number, data = decodeValue(stored)
		return nil, number, data
	}
	return nil, 0, stored
}

// encode marshals one of the store's own messages, which cannot fail.
func encode(m proto.Message) []byte {
	data, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		panic(fmt.Sprintf("encode %T: %v", m, err))
	}
	return data
}

// The three states below are written with every command on every store. Encoding them manually takes a fifth of
// proto.Marshal's time; a test compares the results.

func encodeRaftState(s *raftserverpb.RaftLocalState) []byte {
	b := make([]byte, 0, 32)
	b = appendUint(b, 1, s.GetTerm())
	b = appendUint(b, 2, s.GetVote())
	b = appendUint(b, 3, s.GetCommit())
	return appendUint(b, 4, s.GetLastIndex())
}

// encodeApplyState appends the fields that change with every entry to the encoding of the others.
func encodeApplyState(fixed []byte, applied uint64, floors sessionFloors) []byte {
	b := make([]byte, 0, len(fixed)+24)
	b = append(b, fixed...)
	b = appendUint(b, 1, applied)
	b = appendUint(b, 9, floors.floor)
	return appendUint(b, 10, floors.splitFloor)
}

func encodeClientRecord(session *clientSession, resp *response) []byte {
	inner := appendResponse(make([]byte, 0, 64), resp)
	b := make([]byte, 0, len(inner)+len(session.key)+24)
	b = appendUint(b, 1, session.sequence)
	b = appendBytes(b, 2, inner)
	if len(session.key) > 0 {
		b = appendBytes(b, 4, session.key)
	}
	return appendUint(b, 5, protowire.EncodeBool(session.onlyKey))
}

// appendResponse encodes an applied command's response: a header with numbers only, the responses and the failed compare.
func appendResponse(b []byte, resp *response) []byte {
	h := resp.GetHeader()
	var numbers [64]byte
	header := appendUint(numbers[:0], 2, h.GetClient())
	header = appendUint(header, 3, h.GetSequence())
	header = appendUint(header, 4, h.GetRegionId())
	header = appendUint(header, 5, h.GetTerm())
	header = appendUint(header, 6, h.GetIndex())
	header = appendUint(header, 7, uint64(h.GetReadMode()))
	b = appendBytes(b, 1, header)
	for _, r := range resp.GetResponses() {
		if r == putResponse {
			b = append(b, putResponseField...)
			continue
		}
		b = appendBytes(b, 2, encode(r))
	}
	if failed := resp.GetCompareFailed(); failed != nil {
		b = appendBytes(b, 3, encode(failed))
	}
	return b
}

var (
	putResponse      = &raftcmdpb.Response{Response: &raftcmdpb.Response_Put{Put: &raftcmdpb.PutResponse{}}}
	putResponseField = appendBytes(nil, 2, encode(putResponse))
)

func appendUint(b []byte, field protowire.Number, v uint64) []byte {
	if v == 0 {
		return b
	}
	return protowire.AppendVarint(protowire.AppendTag(b, field, protowire.VarintType), v)
}

func appendBytes(b []byte, field protowire.Number, v []byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(b, field, protowire.BytesType), v)
}

func encodeNumber(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }

// loadNumber returns 0 if the key does not exist.
func loadNumber(reader engine.Reader, key []byte) (uint64, error) {
	data, found, err := reader.Get(key)
	if err != nil || !found {
		return 0, err
	}
	if len(data) != 8 {
		return 0, fmt.Errorf("read %x: %w", key, io.ErrUnexpectedEOF)
	}
	return binary.BigEndian.Uint64(data), nil
}

// load reads a state that must exist.
func load(reader engine.Reader, key []byte, into proto.Message) error {
	data, found, err := reader.Get(key)
	if err != nil {
		return fmt.Errorf("read %x: %w", key, err)
	}
	if !found {
		return fmt.Errorf("the engine has no %s", into.ProtoReflect().Descriptor().Name())
	}
	if err := proto.Unmarshal(data, into); err != nil {
		return fmt.Errorf("read %s: %w", into.ProtoReflect().Descriptor().Name(), err)
	}
	return nil
}

// encodeLogEntry encodes an entry's key and value with a single allocation. The value is the term (8 bytes), the type (1
// byte) and the data; the index is in the key.
func encodeLogEntry(regionID uint64, e *raftpb.Entry) (key, stored []byte) {
	out := appendLogKey(make([]byte, 0, logKeyBytes+9+len(e.GetData())), regionID, e.GetIndex())
	out = binary.BigEndian.AppendUint64(out, e.GetTerm())
	out = append(append(out, byte(e.GetType())), e.GetData()...)
	return out[:logKeyBytes:logKeyBytes], out[logKeyBytes:]
}

func decodeLogEntry(index uint64, stored []byte) *raftpb.Entry {
	e := &raftpb.Entry{
		Term: new(binary.BigEndian.Uint64(stored)), Index: new(index), Type: raftpb.EntryType(stored[8]).Enum(),
	}
	if len(stored) > 9 {
		e.Data = stored[9:]
	}
	return e
}

// regionStates returns the states of all peers, also of removed ones, by region id.
func regionStates(reader engine.Reader) (states []*raftserverpb.RegionLocalState, err error) {
	var broken error
	err = reader.Ascend(regionKey(0), []byte{localPrefix, regionSpace + 1}, func(_, value []byte) bool {
		state := &raftserverpb.RegionLocalState{}
		broken = proto.Unmarshal(value, state)
		states = append(states, state)
		return broken == nil
	})
	if broken != nil {
		return nil, fmt.Errorf("read a region's state: %w", broken)
	}
	return states, err
}
