package tester

import (
	"cmp"
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/tidwall/gjson"

	"raftplay/server/ownraft/internal/trace"
)

// clients send the requests. As in Maelstrom, each stays with one node, has one request open, and never repeats it.
type clients struct {
	test   *Test
	chance *rand.Rand
	// idle has the clients without a request, by node.
	idle [][]int
	// sent has every request, by its id less one. Those before oldest have ended.
	sent   []*request
	oldest int
	// keys are those in use, and lastKey the highest so far.
	keys    []*key
	lastKey int
	// loaded turns on random requests. due is when the rate allows the next request, and earliest keeps them apart after a pause.
	loaded        bool
	due, earliest time.Duration
	// served counts the requests with a result, and writes those writes that have succeeded, however late.
	requests, served, writes int
}

type request struct {
	trace.Operation
	node     int
	key      *key
	deadline time.Duration
	// succeeded is also set by an answer that comes after the request has ended.
	ended, succeeded bool
}

// key is read only after a write to it has succeeded, so it does not matter what the nodes have kept from an earlier test.
type key struct {
	number, requests, open int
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
	c := &clients{test: t, chance: t.random('c', 0), idle: make([][]int, count)}
	for i := cmp.Or(t.config.Concurrency, defaultClientsPerNode*count) - 1; i >= 0 && !t.config.NoClients; i-- {
		c.idle[i%count] = append(c.idle[i%count], i+1)
	}
	return c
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
	return &key{number: c.lastKey}
}

func (c *clients) send(node int, function trace.Function, k *key) *request {
	t, idle := c.test, c.idle[node]
	if k.value == "" {
		function = trace.Write
	}
	k.requests, k.open = k.requests+1, k.open+1
	r := &request{Operation: trace.Operation{Client: idle[len(idle)-1], Function: function, Key: k.number}, node: node, key: k, deadline: t.now + c.timeout()}
	if function != trace.Read {
		r.Value = strconv.Itoa(k.requests)
	}
	if function == trace.CompareAndSet {
		if r.From = k.value; c.chance.IntN(4) == 0 {
			r.From = strconv.Itoa(1 + c.chance.IntN(k.requests-1))
		}
	}
	c.idle[node], c.sent, c.requests = idle[:len(idle)-1], append(c.sent, r), c.requests+1
	c.due += time.Duration(2 * c.chance.Float64() * float64(c.interval()))
	r.Request = t.send(clientName(r.Client), node, requestBody(&r.Operation, len(c.sent)))
	t.record(trace.Event{Kind: trace.Called, Node: node, Operation: &r.Operation})
	return r
}

// reply takes an answer, which may come from any node.
func (c *clients) reply(node, client int, body gjson.Result, text string) {
	id := body.Get("in_reply_to").Int()
	if id < 1 || id > int64(len(c.sent)) || c.sent[id-1].Client != client {
		c.test.note("Some answers were ignored, because their in_reply_to is not the msg_id of a request from that client.")
		return
	}
	r := c.sent[id-1]
	result, value, wellFormed := parseReply(r.Function, body)
	if !wellFormed {
		c.test.note("Some answers were ignored, because their type is neither error nor that of the request with _ok.")
	}
	if result == trace.Done && r.Function != trace.Read && !r.succeeded {
		r.succeeded, c.writes = true, c.writes+1
	}
	if r.ended {
		return
	}
	if r.Result, r.Reply = result, text; r.Function == trace.Read {
		r.Value = value
	} else if r.succeeded {
		r.key.value = r.Value
	}
	if result != trace.Indefinite && result != trace.Failed {
		c.served++
	}
	c.end(r, node)
}

func (c *clients) end(r *request, node int) {
	r.ended, r.key.open = true, r.key.open-1
	c.idle[r.node] = append(c.idle[r.node], r.Client)
	c.test.record(trace.Event{Kind: trace.Returned, Node: node, Operation: &r.Operation})
}
