package sim

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"hash"
	"io"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// HashEngines writes the contents of all engines to out, synced or not: for each store its id and the number of pairs, then
// the pairs in order, each key and value preceded by its length.
func (w *World) HashEngines(out io.Writer) error {
	for _, m := range w.machines {
		var pairs uint64
		var buf []byte
		err := m.engine.Ascend(nil, nil, func(key, value []byte) bool {
			pairs++
			buf = appendBytes(appendBytes(buf, key), value)
			return true
		})
		if err != nil {
			return err
		}
		head := binary.AppendUvarint(binary.AppendUvarint(nil, m.id), pairs)
		if _, err := out.Write(append(head, buf...)); err != nil {
			return err
		}
	}
	return nil
}

// Hasher is an observer that hashes every event. Two runs with the same sum are identical, except for the wording of their sentences.
type Hasher struct {
	events hash.Hash
	buf    []byte
}

var _ Observer = (*Hasher)(nil)

func NewHasher() *Hasher { return &Hasher{events: sha256.New()} }

// Event implements Observer.
func (h *Hasher) Event(e *sessionpb.Event) {
	e = hashedPart(e)
	// Room for the length in front of the event.
	const room = binary.MaxVarintLen64
	if len(h.buf) < room {
		h.buf = make([]byte, room, 1<<10)
	}
	buf := sessionpb.AppendEvent(h.buf[:room], e)
	h.buf = buf
	var length [room]byte
	n := binary.PutUvarint(length[:], uint64(len(buf)-room))
	copy(buf[room-n:], length[:n])
	h.events.Write(buf[room-n:])
}

// hashedPart returns an event without what may change within a revision: the wording of sentences, warnings, digests for the checks,
// and the terms of snapshots.
func hashedPart(e *sessionpb.Event) *sessionpb.Event {
	if e.GetStateDigest() != 0 {
		e = proto.CloneOf(e)
		e.StateDigest = 0
	}
	if e.GetBalanceProgress().GetSingleReplicas() != 0 {
		e = proto.CloneOf(e)
		e.GetBalanceProgress().SingleReplicas = 0
	}
	if needsMask(e) {
		e = proto.CloneOf(e)
		maskTexts(e.ProtoReflect())
	}
	return e
}

// needsMask spares the most frequent events a copy.
func needsMask(e *sessionpb.Event) bool {
	switch body := e.GetBody().(type) {
	case *sessionpb.Event_Ticked, *sessionpb.Event_MessageSent, *sessionpb.Event_MessageDelivered,
		*sessionpb.Event_WriteStarted, *sessionpb.Event_Written, *sessionpb.Event_Synced,
		*sessionpb.Event_Committed, *sessionpb.Event_ProgressChanged, *sessionpb.Event_OperationStarted:
		return false
	case *sessionpb.Event_MessageLost:
		return body.MessageLost.GetDetail() != ""
	case *sessionpb.Event_Applied:
		return body.Applied.GetRefused() != ""
	case *sessionpb.Event_OperationEnded:
		return body.OperationEnded.GetResponse().GetHeader().GetError() != nil
	}
	return true
}

// maskTexts clears the terms of snapshots, and replaces every text that is not empty by "*". Users' keys and values are bytes, and stay.
func maskTexts(m protoreflect.Message) {
	switch m := m.Interface().(type) {
	case *sessionpb.PeerState:
		m.SnapshotTerm = 0
	case *sessionpb.LogCompacted:
		m.SnapshotTerm = 0
	}
	mask := protoreflect.ValueOfString("*")
	m.Range(func(field protoreflect.FieldDescriptor, value protoreflect.Value) bool {
		isText := field.Kind() == protoreflect.StringKind
		isMessage := field.Kind() == protoreflect.MessageKind
		switch {
		case field.IsList() && isText:
			for i := range value.List().Len() {
				value.List().Set(i, mask)
			}
		case field.IsList() && isMessage:
			for i := range value.List().Len() {
				maskTexts(value.List().Get(i).Message())
			}
		case isText:
			m.Set(field, mask)
		case isMessage:
			maskTexts(value.Message())
		}
		return true
	})
}

// Sum returns the hash of the run so far, in hexadecimal: SHA-256 of the events and the current contents of the engines. It
// may be called again later.
func (h *Hasher) Sum(w *World) string {
	engines := sha256.New()
	if err := w.HashEngines(engines); err != nil {
		panic(fmt.Sprintf("sim: the engines cannot be read: %v", err))
	}
	whole := sha256.New()
	whole.Write(h.events.Sum(nil))
	whole.Write(engines.Sum(nil))
	return hex.EncodeToString(whole.Sum(nil))
}

func appendBytes(buf, b []byte) []byte {
	return append(binary.AppendUvarint(buf, uint64(len(b))), b...)
}
