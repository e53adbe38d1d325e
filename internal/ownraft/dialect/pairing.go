package dialect

import (
	"cmp"
	"maps"
	"math/bits"
	"slices"
	"strings"

	"raftplay/internal/ownraft/trace"
)

// pairing finds the requests that a reply may answer. It never goes by order: threads reorder, and some requests get no reply. A
// request stays open until n replies could only have answered the same n requests.
type pairing struct {
	// withID and withoutID have the names of the requests that get such replies.
	withID, withoutID map[string]bool
	// sent keeps every request, as one may be delivered several times.
	sent   map[*trace.Message]request
	queues map[queueKey]*queue
	// wrongTerms means that a node has said yes in another term than the request's, so terms cannot tell requests apart.
	wrongTerms bool
}

type request struct {
	*trace.Message
	name, id string
	// index and count are what a reply may repeat.
	index, count int
}

type queueKey struct {
	link  trace.Link
	hasID bool
	id    string
}

// openMax is the number of bits in a set.
const openMax = 64

// set has a bit for each position in queue.open.
type set uint64

// queue has the open requests on a link that have one id.
type queue struct {
	open []request
	// replies has, for each reply whose request is still open, those that it may have answered.
	replies []set
	// term is the highest of any request so far.
	term int
	// dropped has the latest of the requests of each name that there was no room for.
	dropped map[string]trace.Position
}

func newPairing(forms []*form) pairing {
	p := pairing{withID: map[string]bool{}, withoutID: map[string]bool{}, sent: map[*trace.Message]request{}, queues: map[queueKey]*queue{}}
	for _, f := range forms {
		for _, name := range f.to {
			if f.has(idField) {
				p.withID[name] = true
			} else {
				p.withoutID[name] = true
			}
		}
	}
	return p
}

func (p *pairing) send(m *trace.Message, f *form, b body) {
	if p.withID[f.name] || p.withoutID[f.name] {
		p.sent[m] = request{m, f.name, b.get(f.settings[idField]).value(), b.get(f.settings[indexField]).n, len(m.RPC.Entries)}
	}
}

func (p *pairing) deliver(m *trace.Message) {
	r, ok := p.sent[m]
	if !ok {
		return
	}
	link := trace.Link{From: m.From, To: m.To}
	if p.withID[r.name] {
		p.add(queueKey{link, true, r.id}, r)
	}
	if p.withoutID[r.name] {
		p.add(queueKey{link: link}, r)
	}
}

func (p *pairing) add(key queueKey, r request) {
	q := p.queues[key]
	if q == nil {
		q = &queue{}
		p.queues[key] = q
	}
	if len(q.open) == openMax {
		oldest := q.open[0]
		if q.dropped == nil {
			q.dropped = map[string]trace.Position{}
		}
		if at := (trace.Position{Index: oldest.RPC.End().Index, Term: oldest.RPC.Term}); q.dropped[oldest.name].Behind(at) {
			q.dropped[oldest.name] = at
		}
		q.replies = slices.DeleteFunc(q.replies, func(s set) bool { return s&1 != 0 })
		q.close(1)
	}
	q.open, q.term = append(q.open, r), max(q.term, r.RPC.Term)
}

// forget closes the requests that a node had got before it was killed.
func (p *pairing) forget(node int) {
	maps.DeleteFunc(p.queues, func(key queueKey, _ *queue) bool { return key.link.To == node })
}

// reply decodes a reply, which has a form for each kind of request that it may answer.
func (p *pairing) reply(m *trace.Message, forms []*form, b body, to string) trace.RPC {
	key := queueKey{trace.Link{From: m.To, To: m.From}, forms[0].has(idField), b.get(forms[0].settings[idField]).value()}
	q := p.queues[key]
	if q == nil {
		q = &queue{}
	}
	// Keep the requests that a correct node could answer so. Only if there is none do the others count.
	var rpc trace.RPC
	var chosen *form
	var candidates set
	bestFit, mixed, complete := fit(0), false, true
	for _, f := range forms {
		read := f.readReply(b, to)
		found, fit := p.candidates(q, f, &read, b)
		if fit&fitsMatch != 0 && read.Match > 0 {
			fit |= explainsMatch
		}
		complete = complete && !q.mayHaveDropped(f, &read, fit)
		switch {
		case chosen == nil || fit > bestFit:
			rpc, chosen, candidates, bestFit, mixed = read, f, found, fit, false
		case fit == bestFit:
			candidates, mixed = candidates|found, true
		}
	}
	// An acknowledgement in the latest term that fits no open request may be one more for a request that was closed.
	complete = complete && (bestFit&fitsTerm != 0 || rpc.Term != q.term || rpc.Kind == trace.VoteReply)
	var requests []*trace.Message
	for s := candidates; s != 0; s &= s - 1 {
		requests = append(requests, q.open[bits.TrailingZeros64(uint64(s))].Message)
	}
	requests = slices.Compact(requests)
	if complete && candidates != 0 {
		rpc.Requests = requests
		if chosen.settings[repeats] != "true" {
			q.answer(candidates)
		}
		if len(q.open) == 0 && key.id != "" {
			delete(p.queues, key)
		}
	}
	switch {
	case (mixed || candidates == 0) && chosen.settings[yesIf] == never:
		return trace.NewRPC(trace.Other)
	case mixed, slices.ContainsFunc(rpc.Requests, func(q *trace.Message) bool { return !isRequest(q.RPC.Kind) }):
		return unclearReply(requests)
	}
	chosen.compare(&rpc)
	p.wrongTerms = p.wrongTerms || len(rpc.Requests) > 0 && bestFit&fitsTerm == 0 && rpc.Answer == trace.Yes && rpc.Kind != trace.PreVoteReply
	return rpc
}

// unclearReply stands for a reply to one of several kinds of request. Only the sender's latest step can still gain from it: a node
// that leads has no more use for votes.
func unclearReply(requests []*trace.Message) trace.RPC {
	if len(requests) == 0 || slices.ContainsFunc(requests, func(q *trace.Message) bool { return q.RPC.Kind == trace.Unknown }) {
		return trace.NewRPC(trace.Unknown)
	}
	requests = filter(requests, func(q *trace.Message) bool { return q.RPC.Kind >= trace.Vote })
	if len(requests) == 0 {
		return trace.NewRPC(trace.Other)
	}
	latest := slices.MaxFunc(requests, func(a, b *trace.Message) int {
		return cmp.Or(a.RPC.Term-b.RPC.Term, cmp.Compare(a.RPC.Kind, b.RPC.Kind))
	})
	return trace.NewRPC(replyKind(latest.RPC.Kind))
}

// fit says how well a request suits a reply. Higher is better.
type fit uint8

const (
	fitsName fit = 1 << iota
	explainsMatch
	fitsMatch
	fitsEchoes
	fitsTerm
)

// candidates returns the open requests that suit a reply best.
func (p *pairing) candidates(q *queue, f *form, reply *trace.RPC, b body) (found set, best fit) {
	if f.isBlank(reply) && f.has(matchField) {
		reply = &trace.RPC{Kind: reply.Kind, Term: reply.Term, Match: trace.None}
	}
	index, count := b.get(f.settings[indexField]), b.get(f.settings[countField])
	// A match at which no request ends says nothing about the request: etcd/raft answers an old append with its commit index.
	byMatch := reply.Match != trace.None && slices.ContainsFunc(q.open, func(r request) bool { return r.RPC.End().Index == reply.Match })
	for i := range q.open {
		r := &q.open[i]
		if !slices.Contains(f.to, r.name) {
			continue
		}
		fit := fitsName
		if p.wrongTerms || termFits(reply, r.RPC.Term) {
			fit |= fitsTerm
		}
		// A rejection may leave these fields blank.
		blank := reply.Answer != trace.Yes && index.n <= 1
		if blank || (index.sort != number || index.n == r.index) && (count.sort != number || count.n == r.count || reply.Answer != trace.Yes) {
			fit |= fitsEchoes
		}
		if end := r.RPC.End().Index; reply.Match == trace.None || byMatch && (end == trace.None || end == reply.Match || reply.Match == 0 && r.count == 0) {
			fit |= fitsMatch
		}
		if fit > best {
			found, best = 0, fit
		}
		if fit == best {
			found |= 1 << i
		}
	}
	return found, best
}

// termFits reports whether a correct node could send a reply to a request of the term.
func termFits(reply *trace.RPC, term int) bool {
	switch {
	case reply.Term == trace.None:
		return true
	case reply.Kind == trace.PreVoteReply:
		return reply.Answer != trace.Yes || term >= reply.Term-1
	case reply.Answer == trace.Yes:
		return term == reply.Term
	}
	// A node that has a leader may refuse a vote without adopting its term.
	return term <= reply.Term || reply.Kind == trace.VoteReply
}

// mayHaveDropped reports whether the reply may answer a request that is no longer listed.
func (q *queue) mayHaveDropped(f *form, reply *trace.RPC, best fit) bool {
	for _, name := range f.to {
		last, ok := q.dropped[name]
		isLater := reply.Term > last.Term || reply.Term == last.Term && last.Index != trace.None && reply.Match > last.Index
		if ok && (reply.Answer != trace.Yes || !isLater || best&fitsTerm == 0) {
			return true
		}
	}
	return false
}

// answer notes a reply, and closes the requests that must have had theirs.
func (q *queue) answer(candidates set) {
	if len(q.replies) == openMax {
		q.replies = slices.Delete(q.replies, 0, 1)
	}
	q.replies = append(q.replies, candidates)
	q.closeIfAnswered(candidates)
	var union set
	for _, s := range q.replies {
		union |= s
	}
	q.closeIfAnswered(union)
}

func (q *queue) closeIfAnswered(requests set) {
	if count(q.replies, func(s set) bool { return s&^requests == 0 }) >= bits.OnesCount64(uint64(requests)) {
		q.close(requests)
	}
}

func (q *queue) close(requests set) {
	for requests != 0 {
		i := bits.Len64(uint64(requests)) - 1
		below := set(1)<<i - 1
		requests &= below
		q.open = slices.Delete(q.open, i, i+1)
		for j, s := range q.replies {
			q.replies[j] = s&below | s>>1&^below
		}
	}
	q.replies = slices.DeleteFunc(q.replies, func(s set) bool { return s == 0 })
}

// isBlank reports whether a reply neither rejects nor acknowledges anything. That is how etcd/raft tells an old leader the new term.
func (f *form) isBlank(reply *trace.RPC) bool {
	return reply.Kind == trace.AppendReply && reply.Answer == trace.Yes && reply.Match <= 0 && strings.HasPrefix(f.settings[yesIf], "not ") &&
		(f.has(matchField) || !f.has(idField) && !f.has(indexField))
}

// compare settles what depends on a reply's requests.
func (f *form) compare(reply *trace.RPC) {
	every := func(test func(q *trace.RPC) bool) bool {
		return len(reply.Requests) > 0 && all(reply.Requests, func(q *trace.Message) bool { return test(&q.RPC) })
	}
	blank := f.isBlank(reply)
	if f.settings[yesIf] == implied {
		if every(func(q *trace.RPC) bool { return reply.Term > q.Term }) {
			reply.Answer = trace.No
		} else if every(func(q *trace.RPC) bool {
			return (reply.Term == trace.None || reply.Term == q.Term) && (!f.has(matchField) || reply.Match == q.End().Index)
		}) {
			reply.Answer = trace.Yes
		}
	}
	// More than was sent is the length of the follower's log, and 0 may not have been filled in.
	if reply.Answer != trace.Yes || every(func(q *trace.RPC) bool {
		end := q.End().Index
		return reply.Match > end || reply.Match == 0 && end > 0
	}) {
		reply.Match = trace.None
	}
	if blank && !every(func(q *trace.RPC) bool { return reply.Term <= q.Term }) {
		reply.Answer, reply.Match = trace.Unclear, trace.None
	}
}
