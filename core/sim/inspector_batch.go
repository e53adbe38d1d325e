package sim

import (
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"raftplay/core/engine"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/store"
)

// This file encodes an insidepb.BatchContents by hand, for the same reason as inspector_items.go.

const (
	// similarOperationsMax limits each class of operations, not the whole batch. A batch that installs a snapshot has the region's
	// record after all of its keys, and that record must not be cut off.
	similarOperationsMax = 16
	userBytesMax         = 64
)

// batchOperationType is insidepb.BatchOperationType.
type batchOperationType uint64

const (
	batchPut batchOperationType = iota + 1
	batchDelete
	batchDeleteRange
	batchCopy
)

// Fields of insidepb.BatchContents, insidepb.BatchOperation and insidepb.EngineKey.
const (
	fieldOperations = 1

	fieldType      = 1
	fieldKey       = 3
	fieldEnd       = 4
	fieldValueSize = 5  // then number
	fieldValue     = 10 // plus the key's kind

	fieldKeyKind = 1 // then region_id, number, staged and user_key_size_bytes
	fieldUserKey = 6
)

// batchNote is the last batch that the disk was given. The store reuses its own for the next Ready, so the note has a copy.
type batchNote struct {
	writeID  uint64
	mustSync bool
	micros   int64
	batch    engine.Batch
	// encoded is nil until an inside needs it. Most batches pass while the run is replayed, and are never encoded.
	encoded []byte
}

func (n *batchNote) keep(writeID uint64, rd *store.Ready, micros int64) {
	n.writeID, n.mustSync, n.micros, n.encoded = writeID, rd.MustSync, micros, nil
	n.batch.Reset()
	rd.Batch.Visit(n.batch.Put, n.batch.Delete, n.batch.DeleteRange)
	for _, c := range rd.Batch.Copies() {
		n.batch.Copy(&engine.Copy{From: c.From, To: c.To})
	}
}

func (i *Inspector) addBatch(lists *itemLists) {
	n := &i.loop.batch
	if n.writeID == 0 {
		return
	}
	if n.encoded == nil {
		n.encoded = i.encodeBatch(&n.batch)
	}
	started := &sessionpb.WriteStarted{WriteId: n.writeID, MustSync: n.mustSync, SizeBytes: uint32(n.batch.SizeBytes())}
	lists.add(kindDisk, &insideItem{micros: n.micros, body: started, bodyField: fieldBatch, contents: n.encoded})
}

func (i *Inspector) encodeBatch(batch *engine.Batch) (encoded []byte) {
	var listed [][]byte
	// classes are indexed by type, kind of key, and whether it is staged. last is a position in listed.
	var classes [batchCopy + 1][store.KeyKinds][2]struct{ count, last int }
	add := func(typ batchOperationType, engineKey, end, stored []byte) {
		key := store.DecodeKey(engineKey)
		class := &classes[typ][key.Kind][protowire.EncodeBool(key.IsStaged)]
		if class.count++; class.count > similarOperationsMax {
			return
		}
		b := appendKey(appendNumbers(nil, fieldType, uint64(typ)), fieldKey, key)
		if end != nil {
			b = appendKey(b, fieldEnd, store.DecodeKey(end))
		}
		if typ == batchPut {
			b = i.appendValue(b, key, stored)
		}
		class.last = len(listed)
		listed = append(listed, b)
	}
	batch.Visit(
		func(key, value []byte) { add(batchPut, key, nil, value) },
		func(key []byte) { add(batchDelete, key, nil, nil) },
		func(from, to []byte) { add(batchDeleteRange, from, to, nil) })
	for _, c := range batch.Copies() {
		add(batchCopy, c.From, c.To, nil)
	}

	for typ := range classes {
		for kind := range classes[typ] {
			for _, class := range &classes[typ][kind] {
				if more := class.count - similarOperationsMax; more > 0 {
					listed[class.last] = appendNumbers(listed[class.last], fieldMore, uint64(more))
				}
			}
		}
	}
	for _, b := range listed {
		encoded = appendField(encoded, fieldOperations, b)
	}
	return encoded
}

func appendKey(b []byte, field protowire.Number, key store.DecodedKey) []byte {
	encoded := appendNumbers(nil, fieldKeyKind, uint64(key.Kind), key.RegionID, key.Number, protowire.EncodeBool(key.IsStaged),
		uint64(len(key.UserKey)))
	return appendField(b, field, appendField(encoded, fieldUserKey, raftcmdpb.Cut(key.UserKey, userBytesMax)))
}

func (i *Inspector) appendValue(b []byte, key store.DecodedKey, stored []byte) []byte {
	entry, number, value := key.DecodeValue(stored)
	b = appendNumbers(b, fieldValueSize, uint64(len(value)), number)
	switch {
	case key.Kind == store.KeyEntry:
		value, _ = proto.Marshal(i.w.entries.One(key.RegionID, entry)) // It cannot fail, because events have the same message.
	case key.Kind == store.KeyUser:
		value = raftcmdpb.Cut(value, userBytesMax)
	case key.Kind == store.KeyClient && len(value) > operationBytesMax, key.Kind == store.KeyPromise, key.Kind == store.KeyReservedID:
		return b
	}
	return appendField(b, fieldValue+protowire.Number(key.Kind), value)
}
