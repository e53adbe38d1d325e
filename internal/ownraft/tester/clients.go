package tester

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/tidwall/gjson"

	"raftplay/internal/ownraft/trace"
)

// clients send the requests. As in Maelstrom, each stays with one node, has one request open, and never repeats it.
type clients struct {
	test   *Test
	chance *rand.Rand
	// idle has the clients without a request, by node.
	idle [][]int
	// first is the lowest number of a client, and next the lowest that no client has had.
	first, next int
	// byClient has each client's requests, by its number less first, and by their msg_id less one.
	byClient [][]*request
	// sent has every request. Those before oldest have ended.
	sent   []*request
	oldest int
	// serving is the node whose client has last had a write succeed, or none.
	serving   int
	edgeCases edgeCases
	// keys are those in use, and lastKey the highest so far.
	keys    []*key
	lastKey int
	// loaded turns on random requests. due is when the rate allows the next request, and earliest keeps them apart after a pause.
	loaded        bool
	due, earliest time.Duration
	// served counts the requests with a result, and writes those writes that have succeeded, however late.
	requests, served, writes int
	// readZero is set once a read of a key that has the value 0 was served.
	readZero bool
}

type request struct {
	trace.Operation
	node     int
	key      *key
	deadline time.Duration
	question question
	// succeeded is also set by an answer that comes after the request has ended.
	ended, succeeded bool
	// expectsZero is set if the key's value was 0 when the request was sent.
	expectsZero bool
}

type key struct {
	number, requests, open int
	// known is set once the key cannot have a value from an earlier test: a write has succeeded, or a read has found it missing.
	known bool
	// value is the last that was written with success, or "".
	value string
}

const (
	defaultRate           = 40
	defaultClientsPerNode = 80
	// Few requests for a key, and fewer at once, keep the check of its history quick. They also keep the values small.
	requestsPerKeyMax = 50
	openPerKeyMax     = 8
)

func newClients(t *Test) *clients {
	count := len(t.nodes)
	c := &clients{test: t, chance: t.random('c', 0), idle: make([][]int, count), serving: none, edgeCases: newEdgeCases()}
	if !t.config.NoClients {
		c.byClient = make([][]*request, cmp.Or(t.config.Concurrency, defaultClientsPerNode*count))
	}
	c.first = max(count, t.config.FirstClient)
	c.next = c.first + len(c.byClient)
	for i := range slices.Backward(c.byClient) {
		c.idle[i%count] = append(c.idle[i%count], c.first+i)
	}
	return c
}

// exists reports whether a client with requests has this number.
func (c *clients) exists(number int) bool {
	return number >= c.first && number < c.first+len(c.byClient)
}

func (c *clients) newNumber() int {
	c.next++
	return c.next - 1
}

// reachAll reports whether every node has a client.
func (c *clients) reachAll() bool {
	config := &c.test.config
	return !config.NoClients && (config.Concurrency == 0 || config.Concurrency >= len(config.Nodes))
}

func (c *clients) interval() time.Duration {
	return time.Duration(float64(time.Second) / cmp.Or(c.test.config.Rate, defaultRate))
}

func (c *clients) timeout() time.Duration { return max(time.Second, 10*c.test.config.Latency) }

// advance ends and begins the requests that are due, and returns when the next one is, if that is before the limit.
func (c *clients) advance(limit time.Duration) time.Duration {
	t := c.test
	for ; c.oldest < len(c.sent) && (c.sent[c.oldest].ended || c.sent[c.oldest].deadline <= t.now); c.oldest++ {
		if r := c.sent[c.oldest]; !r.ended {
			c.end(r, r.node)
		}
	}
	if !c.loaded {
		return limit
	}
	// A rate that was asked for holds on average, so the clients make up for a pause.
	if c.earliest = max(c.earliest, t.now-tick); t.config.Rate == 0 {
		c.due = max(c.due, t.now-tick)
	}
	for max(c.due, c.earliest) <= t.now {
		if !c.sendRandom() {
			return limit
		}
		c.earliest += c.interval() / 4
	}
	return min(max(c.due, c.earliest), limit)
}

func (c *clients) sendRandom() bool {
	t := c.test
	if c.serving != none && c.canSend(c.serving) && c.edgeCases.send(c, c.serving) {
		return true
	}
	first := c.chance.IntN(len(t.nodes))
	// Followers may refuse every request.
	if leader := t.nemesis.leader(t.nemesis.all); c.chance.IntN(2) == 0 && leader != none && t.config.Concurrency == 0 {
		first = leader
	}
	for i := range t.nodes {
		if node := (first + i) % len(t.nodes); c.canSend(node) {
			c.send(node, [...]trace.Function{trace.Read, trace.Read, trace.Write, trace.Write, trace.CompareAndSet}[c.chance.IntN(5)], c.key())
			return true
		}
	}
	return false
}

// canSend reports whether a node has an idle client, and a request would not be far ahead of a rate that was asked for.
func (c *clients) canSend(node int) bool {
	t := c.test
	return len(c.idle[node]) > 0 && t.nodes[node].ready && (t.config.Rate == 0 || c.due <= t.now+time.Second)
}

// key returns a key that can take another request.
func (c *clients) key() *key {
	for i, k := range c.keys {
		if k.requests >= requestsPerKeyMax {
			c.keys[i] = c.newKey()
		}
		if c.keys[i].open < openPerKeyMax {
			return c.keys[i]
		}
	}
	c.keys = append(c.keys, c.newKey())
	return c.keys[len(c.keys)-1]
}

func (c *clients) newKey() *key {
	c.lastKey++
	if c.lastKey == missingKey {
		c.lastKey++
	}
	return &key{number: c.lastKey}
}

func (c *clients) send(node int, function trace.Function, k *key) *request {
	s := step{function: function}
	// A quarter of them expect any value that the key may have had.
	if function == trace.CompareAndSet && c.chance.IntN(4) == 0 {
		s.from = strconv.Itoa(c.chance.IntN(max(1, k.requests)))
	}
	return c.sendStep(node, s, k)
}

func (c *clients) sendStep(node int, s step, k *key) *request {
	t, idle := c.test, c.idle[node]
	r := &request{node: node, key: k, deadline: t.now + c.timeout(), expectsZero: k.value == "0"}
	r.Operation = trace.Operation{Client: idle[len(idle)-1], Function: s.function, Key: k.number, MayInherit: !k.known}
	if s.function != trace.Read {
		r.Value = cmp.Or(s.to, strconv.Itoa(k.requests))
	}
	if s.function == trace.CompareAndSet {
		r.From = cmp.Or(s.from, k.value, "0")
	}
	k.requests++
	k.open++
	c.idle[node] = idle[:len(idle)-1]
	c.sent = append(c.sent, r)
	c.requests++
	t.form.asked[s.function]++
	c.due += time.Duration(2 * c.chance.Float64() * float64(c.interval()))
	own := &c.byClient[r.Client-c.first]
	*own = append(*own, r)
	r.Request = t.send(clientName(r.Client), node, requestBody(&r.Operation, len(*own)))
	r.question = question{command: commandOf(&r.Operation), since: t.nextSeq()}
	t.record(trace.Event{Kind: trace.Called, Node: node, Operation: &r.Operation})
	return r
}

// reply takes an answer, which may come from any node.
func (c *clients) reply(node, client int, body gjson.Result, text string) {
	r := c.find(node, client, body.Get("in_reply_to").Int())
	if r == nil {
		return
	}
	given := c.test.answers.origin(&r.question, node, c.test.nextSeq(), body)
	c.test.form.checkReply(node, r.Function, body)
	if omitsValue(r.Function, body) {
		c.test.form.noteOmittedValue(node, given)
	}
	result, value := given.Result, given.Value
	if result == trace.Done {
		c.test.form.succeeded[r.Function]++
	}
	if result == trace.Done && r.Function != trace.Read && !r.succeeded {
		r.succeeded = true
		c.writes++
		c.serving = r.node
	}
	if r.ended {
		// A late answer is no event, so it can be held only against one that the client has taken.
		if r.question.first != nil && c.test.answers.take(&r.question, given) && given.message == nil {
			c.test.record(trace.Event{Kind: trace.AnsweredAgain, Node: node, Operation: &r.Operation, Text: text})
		}
		return
	}
	c.test.answers.take(&r.question, given)
	r.ValueOmitted = omitsValue(r.Function, body)
	// The key may have a 0 from an earlier test, so such an answer does not prove that it is missing.
	if r.ValueOmitted && r.MayInherit {
		result = trace.Indefinite
	}
	r.Result, r.Reply, r.Relayed = result, text, given.message
	if r.Function == trace.Read {
		r.Value = value
		r.key.known = r.key.known || result == trace.NoSuchKey
		c.readZero = c.readZero || r.expectsZero && isServed(result)
	} else if r.succeeded {
		r.key.value = r.Value
		r.key.known = true
	}
	if isServed(result) {
		c.served++
	}
	c.end(r, node)
}

// find returns the request that a node answers, or nil.
func (c *clients) find(node, client int, id int64) *request {
	t := c.test
	switch {
	case c.exists(client) && id >= 1 && id <= int64(len(c.byClient[client-c.first])):
		return c.byClient[client-c.first][id-1]
	case c.exists(client):
		t.note("Some answers were ignored, because their in_reply_to is not the msg_id of a request from that client.")
	case client < len(t.nodes) || client >= c.first && client < c.next:
		t.form.unknownClient(node, client)
	default:
		t.note("Some answers were ignored, because they went to clients that this test does not have, such as those of an earlier test.")
	}
	return nil
}

func isServed(result trace.Result) bool { return result != trace.Indefinite && result != trace.Failed }

func (c *clients) end(r *request, node int) {
	r.ended, r.key.open = true, r.key.open-1
	c.idle[r.node] = append(c.idle[r.node], r.Client)
	c.test.record(trace.Event{Kind: trace.Returned, Node: node, Operation: &r.Operation})
}
