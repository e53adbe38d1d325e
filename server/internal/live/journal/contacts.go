package journal

import (
	journalpb "raftplay/core/pb/journalpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// Contacts records when another store falls silent, and when it is heard again. It counts the store's own ticks, so a store that was itself
// suspended blames nobody. One goroutine uses it.
type Contacts struct {
	// ElectionTicks is the shortest election timeout. So long a silence is one that raft acts on.
	ElectionTicks int
	// Add takes a record without a number and a time.
	Add func(*journalpb.Record)

	now    moment
	stores []*contact
	// leaders has the store of each region's leader.
	leaders map[uint64]uint64
}

// moment is a tick, with its time on the journal's clock.
type moment struct {
	tick   int
	micros int64
}

type contact struct {
	storeID uint64
	// heard is when its last message came, and asked when the first one was sent that it has not answered. Each is zero if there is none.
	// The time of heard is that of the next tick, so that a silence never begins before a message.
	heard, asked moment
	isSilent     bool
}

func (c *Contacts) of(storeID uint64) *contact {
	for _, known := range c.stores {
		if known.storeID == storeID {
			return known
		}
	}
	added := &contact{storeID: storeID}
	c.stores = append(c.stores, added)
	return added
}

// Tick precedes a tick of the store.
func (c *Contacts) Tick(nowMicros int64) {
	c.now = moment{c.now.tick + 1, nowMicros}
	for _, other := range c.stores {
		if other.heard.tick == c.now.tick-1 {
			other.heard.micros = nowMicros
		}
		if other.asked.tick == 0 || c.now.tick-other.asked.tick != c.ElectionTicks {
			continue
		}
		// Regions that hibernate only wake up, and ask, after an election timeout of silence.
		since := other.asked
		if other.heard.tick > 0 && since.tick-other.heard.tick <= c.ElectionTicks+1 {
			since = other.heard
		}
		c.recordSilence(other, since)
	}
}

// Sent notes a message to another store. Only those of a leader are always answered.
func (c *Contacts) Sent(storeID uint64, t sessionpb.MessageType) {
	if t != sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT && t != sessionpb.MessageType_MESSAGE_TYPE_APPEND {
		return
	}
	if other := c.of(storeID); other.asked.tick == 0 {
		other.asked = c.now
	}
}

// Heard notes any message of another store.
func (c *Contacts) Heard(storeID, incarnation uint64) {
	other := c.of(storeID)
	if other.isSilent {
		c.Add(&journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_HEARD, OtherStore: storeID, OtherIncarnation: incarnation})
	}
	*other = contact{storeID: storeID, heard: c.now}
}

// Follows notes a change of a peer's role, after which it has a leader on this store, or 0. If the leader before has been silent, that is why.
func (c *Contacts) Follows(regionID, leaderStore uint64) {
	before := c.leaders[regionID]
	if c.leaders == nil {
		c.leaders = map[uint64]uint64{}
	}
	c.leaders[regionID] = leaderStore
	if leaderStore == 0 {
		delete(c.leaders, regionID)
	}
	if before == 0 || before == leaderStore {
		return
	}
	// Its last message may have come just before a tick.
	if other := c.of(before); !other.isSilent && other.heard.tick > 0 && c.now.tick-other.heard.tick >= c.ElectionTicks-1 {
		c.recordSilence(other, other.heard)
	}
}

func (c *Contacts) recordSilence(other *contact, since moment) {
	other.isSilent = true
	c.Add(&journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_SILENCE, OtherStore: other.storeID, SinceMicros: since.micros})
}
