package etcdlog

import (
	"cmp"
	"slices"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// ballot identifies the vote requests from one member to another, and their answers.
type ballot struct {
	preVote  bool
	from, to uint64
}

// votes are the lines about them: where requests were sent, where they arrived, and where answers arrived.
type votes struct{ requests, arrivals, answers []*event }

// sendVotes shows each vote request and each answer as a message.
func (r *recorder) sendVotes() {
	all := map[ballot]*votes{}
	var order []ballot
	carrier := map[*event]*event{} // the line that shows the arrival first, because it had a higher term
	higher := map[uint64]*event{}
	for _, e := range r.events {
		b := ballot{e.preVote, e.member, e.peer}
		switch e.kind {
		case higherTerm:
			higher[e.member] = e
			continue
		case granted, refused, ignored:
			b = ballot{e.preVote, e.peer, e.member}
			carrier[e] = e
			if h := higher[e.member]; h != nil && h.peer == e.peer && e.at-h.at < togetherMicros && h.isVote() {
				carrier[e] = h
			}
			delete(higher, e.member)
		case requested, answered:
		default:
			continue
		}
		if e.peer == 0 || e.peer == e.member {
			continue
		}
		v := all[b]
		if v == nil {
			v = &votes{}
			all[b], order = v, append(order, b)
		}
		switch e.kind {
		case requested:
			v.requests = append(v.requests, e)
		case answered:
			v.answers = append(v.answers, e)
		default:
			v.arrivals = append(v.arrivals, e)
		}
	}
	for _, b := range order {
		r.sendBallots(b, all[b], carrier)
	}
}

func (r *recorder) sendBallots(b ballot, v *votes, carrier map[*event]*event) {
	arrived := pair(v.requests, v.arrivals, func(request, arrival *event) bool { return request.lastLog == arrival.lastLog })
	silent := len(r.members[b.to].events) == 0
	returned := pair(v.arrivals, v.answers, func(arrival, answer *event) bool {
		return arrival.kind == granted && !answer.rejected || arrival.kind == refused && answer.rejected
	})
	if silent {
		returned = pair(v.requests, v.answers, func(_, _ *event) bool { return true })
	}
	request := func(e *event) *sessionpb.Message {
		term := e.term
		if b.preVote {
			term++ // the one that would begin
		}
		return r.message(b.from, b.to, map[bool]sessionpb.MessageType{false: sessionpb.MessageType_MESSAGE_TYPE_VOTE, true: sessionpb.MessageType_MESSAGE_TYPE_PRE_VOTE}[b.preVote],
			&sessionpb.Message{Term: term, LogTerm: e.lastLog[0], Index: e.lastLog[1]})
	}
	response := func(term uint64, reject bool) *sessionpb.Message {
		return r.message(b.to, b.from, map[bool]sessionpb.MessageType{false: sessionpb.MessageType_MESSAGE_TYPE_VOTE_RESPONSE, true: sessionpb.MessageType_MESSAGE_TYPE_PRE_VOTE_RESPONSE}[b.preVote],
			&sessionpb.Message{Term: term, Reject: reject})
	}
	for _, e := range v.requests {
		sent := r.depart(e, request(e))
		if arrival := arrived[e]; arrival != nil {
			r.arrive(carrier[arrival], sent)
		} else if answer := returned[e]; silent && answer != nil {
			middle := (e.at + answer.at) / 2
			received := r.conclude(middle, sent, r.stores[b.to], delivered(sent))
			m := response(answer.term, answer.rejected)
			r.arrive(answer, r.conclude(middle, received, r.stores[b.to], sending(m)))
		} else {
			detail := r.members[b.to].called + " has not logged it"
			if silent {
				detail = "there is no log of " + r.members[b.to].called
			}
			r.lose(e.at, sent, detail)
		}
	}
	for _, e := range v.arrivals {
		if arrived[e] == nil {
			m := request(e)
			r.arrive(carrier[e], r.conclude(carrier[e].at-flightMicros, nil, r.stores[b.from], sending(m)))
		}
		if e.kind == ignored {
			continue
		}
		sent := r.depart(e, response(e.term, e.kind == refused))
		switch answer := returned[e]; {
		case answer != nil:
			r.arrive(answer, sent)
		case r.hadDecided(b.from, arrived[e], e.at):
			r.conclude(e.at+flightMicros, sent, r.stores[b.from], delivered(sent))
		default:
			r.lose(e.at, sent, r.members[b.from].called+" has not logged it")
		}
	}
}

// hadDecided reports whether a candidate no longer waited for an answer. Raft does not log those that come later.
func (r *recorder) hadDecided(candidate uint64, request *event, answered int64) bool {
	if request == nil {
		return true
	}
	for _, e := range since(r.members[candidate].events, request.at) {
		if e.isNewRole() && e.kind != becamePre {
			return e.at <= answered+r.timeout/4
		}
	}
	return false
}

// pair finds out which lines are about the same message: each of second with the last one of first before it that is still free. The
// result has both directions.
func pair(first, second []*event, fit func(a, b *event) bool) map[*event]*event {
	const tried = 8
	pairs := map[*event]*event{}
	free := len(first) - 1
	for _, b := range slices.Backward(second) {
		for free >= 0 && first[free].at > b.at+slack(b) {
			free--
		}
		for i := free; i >= 0 && i > free-tried; i-- {
			if fit(first[i], b) {
				pairs[b], pairs[first[i]] = first[i], b
				free = i - 1
				break
			}
		}
	}
	return pairs
}

// slack is by how much a line may seem older than one that came before it.
func slack(e *event) int64 {
	if e.coarse {
		return second
	}
	return second / 20
}

// sendOthers shows orders to campaign, and messages from which a member learned of a higher term.
func (r *recorder) sendOthers() {
	for _, e := range r.events {
		kind := sessionpb.MessageType_MESSAGE_TYPE_UNSPECIFIED
		if e.kind == toldToCampaign {
			kind = sessionpb.MessageType_MESSAGE_TYPE_TIMEOUT_NOW
		} else if e.kind == higherTerm && !e.isVote() {
			kind = e.message
		}
		if kind == 0 || r.members[e.peer] == nil {
			continue
		}
		m := r.message(e.peer, e.member, kind, &sessionpb.Message{Term: e.term})
		r.arrive(e, r.conclude(e.at-flightMicros, nil, r.stores[e.peer], sending(m)))
	}
}

func (r *recorder) message(from, to uint64, kind sessionpb.MessageType, m *sessionpb.Message) *sessionpb.Message {
	r.messages++
	m.Id, m.RegionId, m.Type = r.messages, r.region.GetId(), kind
	m.FromStore, m.FromPeer, m.ToStore, m.ToPeer = r.stores[from], r.stores[from], r.stores[to], r.stores[to]
	return m
}

func (r *recorder) depart(e *event, m *sessionpb.Message) *item {
	sent := &item{at: e.at, event: sending(m)}
	sent.event.StoreId = m.FromStore
	r.departures[e] = append(r.departures[e], sent)
	return sent
}

func sending(m *sessionpb.Message) *sessionpb.Event {
	return &sessionpb.Event{Body: &sessionpb.Event_MessageSent{MessageSent: &sessionpb.MessageSent{Message: m}}}
}

func delivered(sent *item) *sessionpb.Event {
	id := sent.event.GetMessageSent().GetMessage().GetId()
	return &sessionpb.Event{Body: &sessionpb.Event_MessageDelivered{MessageDelivered: &sessionpb.MessageDelivered{Id: id}}}
}

// arrive shows that a message has led to what a line reports. It has waited if the member was frozen.
func (r *recorder) arrive(e *event, sent *item) {
	arrival := &item{at: e.at, after: sent, event: delivered(sent)}
	arrival.event.StoreId = r.stores[e.member]
	pauses := r.frozen[e.member]
	ended, _ := slices.BinarySearchFunc(pauses, e.at+1, func(pause [2]int64, at int64) int { return cmp.Compare(pause[1], at) })
	for _, frozen := range pauses[max(ended-1, 0):ended] {
		if at := sent.at + flightMicros; at > frozen[0] && at < frozen[1] && e.at >= frozen[1] {
			held := &sessionpb.MessageHeld{Id: arrival.event.GetMessageDelivered().GetId(), Reason: sessionpb.HoldReason_HOLD_REASON_PAUSED}
			arrival.after = r.conclude(at, sent, r.stores[e.member], &sessionpb.Event{Body: &sessionpb.Event_MessageHeld{MessageHeld: held}})
		}
	}
	r.arrivals[e] = append(r.arrivals[e], arrival)
}

func (r *recorder) lose(at int64, sent *item, detail string) {
	m := sent.event.GetMessageSent().GetMessage()
	r.conclude(at+flightMicros, sent, m.ToStore, &sessionpb.Event{Body: &sessionpb.Event_MessageLost{MessageLost: &sessionpb.MessageLost{
		Id: m.Id, Reason: sessionpb.LossReason_LOSS_REASON_UNCONFIRMED, Detail: detail}}})
}
