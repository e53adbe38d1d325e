package node

import (
	"errors"
	"time"

	"google.golang.org/protobuf/proto"

	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

const (
	// noiseOneIn is how many messages of a noisy store there are for each that is lost, late or
	// duplicated.
	noiseOneIn = 8
	// lateMax lets a message arrive after an election or a restart.
	lateMax = electionTimeoutMax
)

// faultyTransport is the transport of one start of a store. It belongs to that store's loop.
type faultyTransport struct {
	from        *machine
	incarnation uint64
	dice        dice
	// reportsLoss is whether Send notices a cut link.
	reportsLoss bool
	lastArrival map[uint64]time.Time // by store
}

func (t *faultyTransport) Send(to uint64, envelope *rpcpb.MessageEnvelope) error {
	if !t.from.reaches(to) {
		if t.reportsLoss {
			return errors.New("the link is cut")
		}
		return nil
	}
	if t.from.noise.Load() > 0 {
		if t.dice.oneIn(noiseOneIn) {
			t.deliverAfter(t.dice.upTo(lateMax), to, proto.CloneOf(envelope))
		}
		if t.dice.oneIn(noiseOneIn) {
			t.deliverAfter(t.dice.upTo(lateMax), to, envelope)
			return nil
		}
		if t.dice.oneIn(noiseOneIn) {
			return nil
		}
	}
	// All other messages keep their order, as on a TCP connection.
	delay := max(t.dice.upTo(t.from.run.latencyMax), time.Until(t.lastArrival[to])+1)
	t.lastArrival[to] = time.Now().Add(delay)
	t.deliverAfter(delay, to, envelope)
	return nil
}

func (t *faultyTransport) deliverAfter(delay time.Duration, to uint64, e *rpcpb.MessageEnvelope) {
	time.AfterFunc(delay, func() {
		t.from.run.machine(to).node().Deliver(t.from.id, t.incarnation, e)
	})
}
