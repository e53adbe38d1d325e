package recording

import (
	"cmp"
	"slices"
	"sort"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/explain/fact"
	"raftplay/internal/explain/lists"
	"raftplay/internal/explain/logtime"
	"raftplay/internal/explain/wording"
	"raftplay/internal/recording"
)

// route identifies the requests for votes from one member to another, and their answers.
type route struct {
	preVote          bool
	candidate, voter uint64
}

// exchange has the lines of a route: where requests were sent, where they arrived, and where answers arrived.
type exchange struct {
	route
	requests, arrivals, answers []*fact.Fact
}

// sendVotes shows each request for a vote and each answer as a message.
func (r *recorder) sendVotes() {
	// A request that has raised the term of a voter shows in that line first.
	raised, lastRaise := map[*fact.Fact]*fact.Fact{}, map[uint64]*fact.Fact{}
	for _, line := range r.Facts {
		if h := lastRaise[line.Member]; line.Kind == wording.HigherTerm && line.IsVote() {
			lastRaise[line.Member] = line
		} else if h != nil && isArrival(line) && h.Peer == line.Peer && line.At-h.At < togetherMicros {
			raised[line], lastRaise[line.Member] = h, nil
		}
	}
	isMessage := func(e *fact.Fact) bool {
		return e.Peer != 0 && e.Peer != e.Member && (isRequest(e) || isArrival(e) || isAnswer(e))
	}
	for _, lines := range lists.GroupBy(lists.Filter(r.Facts, isMessage), routeOf) {
		x := &exchange{routeOf(lines[0]), lists.Filter(lines, isRequest), lists.Filter(lines, isArrival), lists.Filter(lines, isAnswer)}
		if len(r.Members[x.voter].Facts) == 0 {
			r.sendToVoterWithoutLog(x)
		} else {
			r.sendToVoter(x, raised)
		}
	}
}

func isRequest(line *fact.Fact) bool { return line.Is(wording.Requested) }
func isArrival(line *fact.Fact) bool {
	return line.Is(wording.Granted, wording.Refused, wording.Ignored)
}
func isAnswer(line *fact.Fact) bool { return line.Is(wording.Answered) }

func routeOf(line *fact.Fact) route {
	if isArrival(line) {
		return route{line.PreVote, line.Peer, line.Member}
	}
	return route{line.PreVote, line.Member, line.Peer}
}

func (r *recorder) sendToVoterWithoutLog(x *exchange) {
	returned := pair(x.requests, x.answers, func(_, _ *fact.Fact) bool { return true })
	for _, line := range x.requests {
		if sent, answer := r.depart(line, r.request(x, line)), returned[line]; answer == nil {
			r.lose(sent, "there is no log of "+r.Members[x.voter].Called)
		} else {
			middle := (line.At + answer.At) / 2
			r.arrive(answer, r.conclude(middle, r.conclude(middle, sent, delivered(sent)), r.response(x, line, answer)))
		}
	}
}

func (r *recorder) sendToVoter(x *exchange, raised map[*fact.Fact]*fact.Fact) {
	arrived := pair(x.requests, x.arrivals, func(request, arrival *fact.Fact) bool { return request.LastLog == arrival.LastLog })
	returned := pair(x.arrivals, x.answers, func(arrival, answer *fact.Fact) bool {
		return arrival.Kind == wording.Granted && !answer.Rejected || arrival.Kind == wording.Refused && answer.Rejected
	})
	for _, line := range x.requests {
		if sent, arrival := r.depart(line, r.request(x, line)), arrived[line]; arrival == nil {
			r.lose(sent, r.Members[x.voter].Called+" has not logged it")
		} else {
			r.arrive(cmp.Or(raised[arrival], arrival), sent)
		}
	}
	for _, line := range x.arrivals {
		if first := cmp.Or(raised[line], line); arrived[line] == nil {
			r.arrive(first, r.conclude(first.At-flightMicros, nil, r.request(x, line)))
		}
		if line.Kind == wording.Ignored {
			continue
		}
		switch sent := r.depart(line, r.response(x, cmp.Or(arrived[line], line), line)); {
		case returned[line] != nil:
			r.arrive(returned[line], sent)
		case arrived[line] == nil || r.hadDecided(arrived[line], line.At):
			r.conclude(line.At+flightMicros, sent, delivered(sent))
		default:
			r.lose(sent, r.Members[x.candidate].Called+" has not logged it")
		}
	}
}

func (r *recorder) request(x *exchange, line *fact.Fact) *sessionpb.Event {
	m := &sessionpb.Message{Type: sessionpb.MessageType_MESSAGE_TYPE_VOTE, Term: line.Term, LogTerm: line.LastLog[0], Index: line.LastLog[1]}
	if x.preVote { // It has the term that would begin.
		m.Type, m.Term = sessionpb.MessageType_MESSAGE_TYPE_PRE_VOTE, line.Term+1
	}
	return r.sending(x.candidate, x.voter, m)
}

// response builds the voter's answer that line reports. asked is the line from which the request was built, and gives a granted
// pre-vote its term.
func (r *recorder) response(x *exchange, asked, line *fact.Fact) *sessionpb.Event {
	m := &sessionpb.Message{Type: sessionpb.MessageType_MESSAGE_TYPE_VOTE_RESPONSE, Term: line.Term}
	if m.Reject = line.Rejected || line.Is(wording.Refused); x.preVote {
		m.Type = sessionpb.MessageType_MESSAGE_TYPE_PRE_VOTE_RESPONSE
	}
	if x.preVote && !m.Reject { // Like its request, it has the term that would begin.
		m.Term = asked.Term + 1
	}
	return r.sending(x.voter, x.candidate, m)
}

// hadDecided reports whether a candidate no longer waited for an answer. Raft does not log those that come later.
func (r *recorder) hadDecided(request *fact.Fact, answered int64) bool {
	endsRound := func(line *fact.Fact) bool { return line.IsNewRole() && line.Kind != wording.BecamePre }
	end := lists.Find(fact.Since(r.Members[request.Member].Facts, request.At), endsRound)
	return end != nil && end.At <= answered+r.Timeout/4
}

// pair finds out which lines are about the same message: each of second with the last one of first before it that is still free. The
// result has both directions.
func pair(first, second []*fact.Fact, fit func(a, b *fact.Fact) bool) map[*fact.Fact]*fact.Fact {
	const tried = 8
	pairs := map[*fact.Fact]*fact.Fact{}
	free := len(first) - 1
	for _, b := range slices.Backward(second) {
		slack := max(logtime.Second/20, logtime.Second*int64(lists.OneIf(b.Coarse))) // by which it may seem older than its cause
		for free >= 0 && first[free].At > b.At+slack {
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

// sendOthers shows orders to campaign, and messages from which a member learned of a higher term.
func (r *recorder) sendOthers() {
	for _, line := range r.Facts {
		kind := line.Message
		if line.Kind == wording.ToldToCampaign {
			kind = sessionpb.MessageType_MESSAGE_TYPE_TIMEOUT_NOW
		}
		if line.Is(wording.ToldToCampaign, wording.HigherTerm) && kind != 0 && !line.IsVote() && r.Members[line.Peer] != nil {
			r.arrive(line, r.conclude(line.At-flightMicros, nil, r.sending(line.Peer, line.Member, &sessionpb.Message{Type: kind, Term: line.Term})))
		}
	}
}

func (r *recorder) sending(from, to uint64, m *sessionpb.Message) *sessionpb.Event {
	r.lastMessageID++
	m.Id, m.RegionId = r.lastMessageID, r.regionID()
	m.FromStore, m.FromPeer, m.ToStore, m.ToPeer = r.stores[from], r.stores[from], r.stores[to], r.stores[to]
	return recording.Event(m.FromStore, "", &sessionpb.MessageSent{Message: m})
}

func (r *recorder) depart(line *fact.Fact, sending *sessionpb.Event) *item {
	sent := &item{at: line.At, event: sending}
	r.departures[line] = append(r.departures[line], sent)
	return sent
}

func delivered(sent *item) *sessionpb.Event {
	m := sent.event.GetMessageSent().Message
	return recording.Event(m.ToStore, "", &sessionpb.MessageDelivered{Id: m.Id})
}

// arrive shows that a message has led to what a line reports. It has waited if the member was frozen.
func (r *recorder) arrive(line *fact.Fact, sent *item) {
	m, after, pauses := sent.event.GetMessageSent().Message, sent, r.pauses[line.Member]
	ended := sort.Search(len(pauses), func(i int) bool { return pauses[i].to > line.At })
	if at := sent.at + flightMicros; ended > 0 && at > pauses[ended-1].from && at < pauses[ended-1].to {
		held := &sessionpb.MessageHeld{Id: m.Id, Reason: sessionpb.HoldReason_HOLD_REASON_PAUSED}
		after = r.conclude(at, sent, recording.Event(m.ToStore, "", held))
	}
	r.arrivals[line] = append(r.arrivals[line], &item{at: line.At, after: after, event: delivered(sent)})
}

func (r *recorder) lose(sent *item, detail string) {
	m := sent.event.GetMessageSent().Message
	lost := &sessionpb.MessageLost{Id: m.Id, Reason: sessionpb.LossReason_LOSS_REASON_UNCONFIRMED, Detail: detail}
	r.conclude(sent.at+flightMicros, sent, recording.Event(m.ToStore, "", lost))
}
