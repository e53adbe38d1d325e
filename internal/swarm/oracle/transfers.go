package oracle

import (
	"fmt"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// Transfers checks that a snapshot goes on once the chunk that it has gone back to arrives. One that
// goes in circles fills its link, but may end with a timeout before any check of liveness notices.
// It needs the events of a simulation.
type Transfers struct {
	byRoute map[route]*transfer
	// repeated has the chunks in flight to which their senders have gone back.
	repeated map[uint64]*transfer
}

type route struct{ from, to, regionID uint64 }

// transfer is what has happened since a sender has last reported progress.
type transfer struct {
	route
	lastChunk uint32
	arrivals  int
}

// arrivalsMax is more than a sender's attempts to reach a receiver whose answers are all lost.
const arrivalsMax = 16

// NewTransfers returns the check for a run.
func NewTransfers() *Transfers {
	return &Transfers{byRoute: map[route]*transfer{}, repeated: map[uint64]*transfer{}}
}

// Event returns an error if a chunk has arrived too often in vain.
func (c *Transfers) Event(e *sessionpb.Event) error {
	switch b := e.GetBody().(type) {
	case *sessionpb.Event_SnapshotProgress:
		r := route{e.GetStoreId(), b.SnapshotProgress.GetToStore(), b.SnapshotProgress.GetRegionId()}
		c.byRoute[r] = &transfer{route: r}
	case *sessionpb.Event_MessageSent:
		c.sent(b.MessageSent.GetMessage())
	case *sessionpb.Event_MessageLost:
		delete(c.repeated, b.MessageLost.GetId())
	case *sessionpb.Event_MessageDelivered:
		return c.arrived(b.MessageDelivered.GetId())
	}
	return nil
}

func (c *Transfers) sent(m *sessionpb.Message) {
	isChunk := m.GetType() == sessionpb.MessageType_MESSAGE_TYPE_SNAPSHOT && m.GetSnapshotSignal() == 0
	// The first chunk is repeated for as long as the snapshot waits for its turn.
	if !isChunk || m.GetChunk() == 1 || m.GetCopyOf() != 0 {
		return
	}
	t := c.byRoute[route{m.GetFromStore(), m.GetToStore(), m.GetRegionId()}]
	if t == nil {
		return
	}
	if m.GetChunk() <= t.lastChunk {
		c.repeated[m.GetId()] = t
	}
	t.lastChunk = m.GetChunk()
}

func (c *Transfers) arrived(messageID uint64) error {
	t := c.repeated[messageID]
	if t == nil {
		return nil
	}
	delete(c.repeated, messageID)
	t.arrivals++
	if t.arrivals <= arrivalsMax {
		return nil
	}
	return fmt.Errorf("S%d keeps sending S%d the same chunk of region %d, although it arrives", t.from, t.to, t.regionID)
}
