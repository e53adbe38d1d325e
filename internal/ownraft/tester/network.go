package tester

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/tidwall/btree"

	"raftplay/internal/ownraft/trace"
)

// network carries messages between nodes. As in Maelstrom, a partition acts on delivery.
type network struct {
	test *Test
	// cut and chance are by link. Each link has its own stream, so a seed gives its nth message the same fate.
	cut    map[trace.Link]bool
	chance []*rand.Rand
	// roughness is the scale of random delays, or 0 without random faults.
	roughness time.Duration
	// hold and drop choose among the messages that are sent, in this order. They may be nil.
	hold, drop matcher
	flying     *btree.BTreeG[packet]
	held       []packet
	// repeated arrive again and again.
	repeated  []packet
	repeatDue time.Duration
}

type matcher func(*trace.Message) bool

type packet struct {
	*trace.Message
	source string
	due    time.Duration
	lost   bool
}

const (
	lossPercent = 10
	// heldMax bounds the burst that a release causes. Further messages are lost.
	heldMax = 500
)

func newNetwork(t *Test) *network {
	n := &network{test: t, cut: map[trace.Link]bool{}}
	n.flying = btree.NewBTreeGOptions(func(a, b packet) bool { return a.due < b.due || a.due == b.due && a.Seq < b.Seq }, btree.Options{NoLocks: true})
	for link := range len(t.nodes) * len(t.nodes) {
		n.chance = append(n.chance, t.random('l', link))
	}
	return n
}

func (n *network) send(p packet) {
	t := n.test
	p.Seq, p.due = t.nextSeq(), t.now
	t.record(trace.Event{Kind: trace.Sent, Node: p.From, Message: p.Message})
	if p.From != p.To {
		chance := n.chance[p.From*len(t.nodes)+p.To]
		p.due += n.latency(chance)
		if p.lost = n.hold != nil && n.hold(p.Message); p.lost && len(n.held) < heldMax {
			n.held = append(n.held, p)
			return
		}
		if t.config.Faults&Loss != 0 {
			p.lost = p.lost || n.drop != nil && n.drop(p.Message) || n.roughness > 0 && chance.IntN(100) < lossPercent
		}
	}
	n.flying.Set(p)
}

// usualLatency is that of a message without faults.
func (n *network) usualLatency(chance *rand.Rand) time.Duration {
	config := &n.test.config
	latency := float64(config.Latency)
	switch config.Distribution {
	case Uniform:
		latency *= 2 * chance.Float64()
	case Exponential:
		latency *= chance.ExpFloat64()
	}
	return time.Duration(latency)
}

func (n *network) latency(chance *rand.Rand) time.Duration {
	latency := n.usualLatency(chance)
	if n.roughness > 0 && n.test.config.Faults&Delay != 0 {
		// Most messages are a little late, some are overtaken, and a few outlast an election.
		scale := 0.05
		if percent := chance.IntN(100); percent < 4 {
			scale = 3
		} else if percent < 25 {
			scale = 0.5
		}
		latency += time.Duration(scale * chance.Float64() * float64(n.roughness))
	}
	return latency
}

// advance delivers what is due, and returns when the next message is, if that is before the limit.
func (n *network) advance(limit time.Duration) time.Duration {
	if t := n.test; len(n.repeated) > 0 && t.now >= n.repeatDue {
		n.repeatDue = t.now + t.nemesis.timeout()/6
		for _, p := range n.repeated {
			n.deliver(p)
		}
	}
	for p, found := n.flying.Min(); found; p, found = n.flying.Min() {
		if p.due > n.test.now {
			return min(p.due, limit)
		}
		n.flying.PopMin()
		n.deliver(p)
	}
	return limit
}

func (n *network) deliver(p packet) {
	t := n.test
	if p.lost || n.cut[trace.Link{From: p.From, To: p.To}] || t.nodes[p.To].down {
		t.record(trace.Event{Kind: trace.Lost, Node: p.To, Message: p.Message})
		return
	}
	t.record(trace.Event{Kind: trace.Delivered, Node: p.To, Message: p.Message})
	t.send(p.source, p.To, p.Body)
}

// release lets held messages go on, or loses them.
func (n *network) release(matches matcher, lost bool) {
	n.held = slices.DeleteFunc(n.held, func(p packet) bool {
		if !matches(p.Message) {
			return false
		}
		p.lost = lost
		n.flying.Set(p)
		return true
	})
}

// cutLinks cuts these links, and restores all others.
func (n *network) cutLinks(isCut func(from, to int) bool) {
	var links []trace.Link
	changed := false
	for from := range n.test.nodes {
		for to := range n.test.nodes {
			link, cut := trace.Link{From: from, To: to}, from != to && isCut(from, to)
			if changed, n.cut[link] = changed || n.cut[link] != cut, cut; cut {
				links = append(links, link)
			}
		}
	}
	if changed {
		n.test.record(trace.Event{Kind: trace.Partitioned, Node: none, Cut: links})
	}
}

// split cuts a group off from the other nodes.
func (n *network) split(group ...int) {
	n.cutLinks(func(from, to int) bool { return slices.Contains(group, from) != slices.Contains(group, to) })
}

// connectOnly cuts every link but those within a group.
func (n *network) connectOnly(group ...int) {
	n.cutLinks(func(from, to int) bool { return !slices.Contains(group, from) || !slices.Contains(group, to) })
}

// heal ends all faults.
func (n *network) heal() {
	n.split()
	n.hold, n.drop, n.repeated, n.roughness = nil, nil, nil, 0
	n.release(anyMessage, n.test.config.Faults&Loss != 0)
}

func anyMessage(*trace.Message) bool { return true }
