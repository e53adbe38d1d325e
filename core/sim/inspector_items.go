package sim

import (
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"raftplay/core/event/record"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/store"
)

// This file encodes the items of an insidepb.Inside. It does so by hand, because the generated code would add to every page's first load.
// The tests read the result with the generated code.

const (
	itemsPerKindMax   = 16
	operationBytesMax = 1 << 10
)

// itemKind is insidepb.InsideKind.
type itemKind uint64

const (
	kindInput itemKind = iota + 1
	kindQueued
	kindHibernating
	kindBuilding
	kindReady
	kindWrite
	kindApplyState
	kindMessage
	kindMessageAfterSync
	kindProposal
	kindRead
	kindResponse
	kindCalled
	kindDisk
)

// Fields of insidepb.Inside and insidepb.InsideItem.
const (
	fieldItems = 3

	fieldKind      = 1
	fieldMore      = 2
	fieldRegionID  = 3 // then index, term, done, time_micros and abandoned
	fieldMessage   = 9
	fieldOperation = 10
	fieldBatch     = 11
	fieldWrite     = 12
	fieldContents  = 13
)

// insideItem is an insidepb.InsideItem. At most one of message, operation and body is set.
type insideItem struct {
	regionID, index, term uint64
	done, abandoned       bool
	micros                int64
	message               *store.Message
	operation             *operation
	response              *raftcmdpb.RaftCommandResponse
	body                  proto.Message
	bodyField             protowire.Number
	contents              []byte
}

// itemLists has the encoded items of each kind, and counts those beyond the limit.
type itemLists [kindDisk + 1]struct {
	items [][]byte
	more  uint64
}

func (l *itemLists) add(kind itemKind, item *insideItem) {
	list := &l[kind]
	if len(list.items) == itemsPerKindMax {
		list.more++
		return
	}
	if m := item.message; m != nil {
		item.regionID, item.body, item.bodyField = m.RegionID, record.MessageSent(m).GetMessageSent().Message, fieldMessage
	}
	if op := item.operation; op != nil {
		shown := op.toProto()
		if shown.Response = item.response; proto.Size(item.response) > operationBytesMax {
			shown.Response = &raftcmdpb.RaftCommandResponse{Header: item.response.Header}
		}
		if proto.Size(op.request) > operationBytesMax {
			shown.Request = &raftcmdpb.RaftCommandRequest{Header: op.request.Header}
		}
		item.regionID, item.body, item.bodyField = op.request.Header.RegionId, shown, fieldOperation
	}
	b := appendNumbers(nil, fieldKind, uint64(kind))
	b = appendNumbers(b, fieldRegionID, item.regionID, item.index, item.term, protowire.EncodeBool(item.done), uint64(item.micros),
		protowire.EncodeBool(item.abandoned))
	if item.body != nil {
		body, _ := proto.Marshal(item.body) // It only fails on text that is not UTF-8, which events must not have either.
		b = appendField(b, item.bodyField, body)
	}
	if item.contents != nil {
		b = appendField(b, fieldContents, item.contents)
	}
	list.items = append(list.items, b)
}

// appendNumbers appends fields with consecutive numbers.
func appendNumbers(b []byte, first protowire.Number, values ...uint64) []byte {
	for at, v := range values {
		if v != 0 {
			b = protowire.AppendVarint(protowire.AppendTag(b, first+protowire.Number(at), protowire.VarintType), v)
		}
	}
	return b
}

func appendField(b []byte, field protowire.Number, encoded []byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(b, field, protowire.BytesType), encoded)
}

// encodeItems returns what the store holds now.
func (i *Inspector) encodeItems() (encoded []byte) {
	m := i.w.machine(i.storeID)
	if m == nil || m.store == nil {
		return nil
	}
	var lists itemLists
	i.addInputs(&lists, m)
	if m.store.BuildingReady() {
		lists.add(kindBuilding, &insideItem{})
	} else if i.loop.ready.exists {
		i.addReady(&lists)
	}
	i.addCallbacks(&lists, m)
	i.addBatch(&lists)
	for kind := range lists {
		for at, item := range lists[kind].items {
			if at == itemsPerKindMax-1 {
				item = appendNumbers(item, fieldMore, lists[kind].more)
			}
			encoded = appendField(encoded, fieldItems, item)
		}
	}
	return encoded
}

func (i *Inspector) addInputs(lists *itemLists, m *machine) {
	if in := &i.loop.input; in.exists {
		item := &insideItem{regionID: in.regionID, micros: in.micros, done: !in.late, operation: in.operation}
		if in.message.FromStore != 0 {
			item.message = &in.message
		}
		lists.add(kindInput, item)
	}
	for _, e := range m.queuedEvents {
		if e.kind == eventTick && e.due <= i.w.now {
			lists.add(kindQueued, &insideItem{})
		} else if e.kind == eventArrival {
			lists.add(kindQueued, &insideItem{message: &i.w.network.at(e.slot).message})
		}
	}
	for _, op := range m.queuedCommands {
		lists.add(kindQueued, &insideItem{operation: op})
	}
	for _, id := range m.store.RegionIDs() {
		if m.store.Hibernates(id) {
			lists.add(kindHibernating, &insideItem{regionID: id})
		}
	}
}

func (i *Inspector) addReady(lists *itemLists) {
	rd := &i.loop.ready
	item := &insideItem{micros: rd.micros, done: rd.advanced, bodyField: fieldBatch}
	if rd.MustSync || rd.sizeBytes > 0 {
		item.body = &sessionpb.WriteStarted{WriteId: rd.writeID, MustSync: rd.MustSync, SizeBytes: uint32(rd.sizeBytes)}
	}
	lists.add(kindReady, item)
	for at := range rd.Writes {
		w := &rd.Writes[at]
		write := &sessionpb.PeerWrite{RegionId: w.RegionID, Term: w.Term, Vote: w.Vote, Commit: w.Commit, LastIndex: w.LastIndex}
		if len(w.Entries) > 0 {
			write.FirstIndex = w.Entries[0].GetIndex()
		}
		lists.add(kindWrite, &insideItem{body: write, bodyField: fieldWrite})
	}
	for at := 0; at < len(rd.applied); at += 2 {
		lists.add(kindApplyState, &insideItem{regionID: rd.applied[at], index: rd.applied[at+1]})
	}
	for at := range rd.Messages {
		lists.add(kindMessage, &insideItem{message: &rd.Messages[at], done: at < rd.sent})
	}
	for at := range rd.MessagesAfterSync {
		lists.add(kindMessageAfterSync, &insideItem{message: &rd.MessagesAfterSync[at], done: len(rd.Messages)+at < rd.sent})
	}
}

var callbackKinds = [...]itemKind{
	store.AwaitsEntry: kindProposal, store.AwaitsQuorum: kindRead, store.AwaitsReadIndex: kindRead, store.AwaitsAdvance: kindResponse,
}

func (i *Inspector) addCallbacks(lists *itemLists, m *machine) {
	m.store.VisitCallbacks(func(c store.WaitingCallback) {
		kind := callbackKinds[c.Awaits]
		if len(lists[kind].items) == itemsPerKindMax {
			lists[kind].more++
			return
		}
		own := &operation{request: c.Request} // a command of the store itself
		op := own
		for _, open := range i.loop.open {
			if open.request.Header == c.Request.Header {
				op = open
			}
		}
		if op == own && c.Request.GetAdmin() == nil {
			return // a client's command, which a planted bug has already answered
		}
		lists.add(kind, &insideItem{
			operation: op, response: c.Response, abandoned: op.isAbandoned(), index: c.Index, term: c.Term, done: c.Awaits == store.AwaitsReadIndex})
	})
	for _, c := range &i.loop.called {
		if c.operation != nil {
			lists.add(kindCalled, &insideItem{operation: c.operation, response: c.response, abandoned: c.abandoned, micros: c.micros})
		}
	}
}
