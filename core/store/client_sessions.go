package store

import (
	"cmp"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"raftplay/core/engine"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

// clientSessions holds, for each client of a region, the highest sequence number applied and its response, so that a
// retried command gets the first response and is not applied again (Raft dissertation, 6.3). Sessions are replicated state:
// they change only when an entry is applied.
//
// In the dissertation, clients register. Here client ids must increase with the time of their creation, and the session
// with the lowest id is evicted first. So an id without a session is new if it is above floor, and evicted otherwise, and
// no registration round trip is needed. See docs/decisions/exactly-once.md.
type clientSessions struct {
	regionID uint64
	limit    int
	floor    uint64
	records  []clientSession // by client
	// hasUnwritten is set if any record is unwritten.
	hasUnwritten bool
}

// clientSession keeps its ClientRecord encoded, because only a retry needs the response, and every region has one for every client.
type clientSession struct {
	client, sequence uint64
	// stored is nil if the record has to be read from the engine.
	stored []byte
	// unwritten means that the engine still has the long record of an earlier version.
	unwritten bool
}

// cachedSessionBytesMax is the size up to which a record is also kept in memory.
const cachedSessionBytesMax = 256

// cachesSession reports whether a record is kept in memory. Any other must be written through an overlay.
func (s *Store) cachesSession(stored []byte) bool {
	return len(stored) <= cachedSessionBytesMax || !s.boundsSessions()
}

func (s *Store) newSession(client, sequence uint64, stored []byte) clientSession {
	session := clientSession{client: client, sequence: sequence}
	if s.cachesSession(stored) {
		session.stored = stored
	}
	return session
}

// storedSession returns the encoded ClientRecord of a session.
func (p *peer) storedSession(session clientSession) []byte {
	if session.stored != nil {
		return session.stored
	}
	stored, _ := p.mustRead(p.behind.overlay.Get(clientKey(p.region.GetId(), session.client)))
	return stored
}

// hasSession reports whether a command's response is recorded. Repeating a read is harmless, and returns newer data.
func hasSession(req *raftcmdpb.RaftCommandRequest) bool {
	return req.GetHeader().GetClient() != 0 && raftcmdpb.IsWrite(req)
}

func (c *clientSessions) find(client uint64) (at int, found bool) {
	return slices.BinarySearchFunc(c.records, client, func(s clientSession, id uint64) int { return cmp.Compare(s.client, id) })
}

// hasApplied reports whether a request is the last one that was applied for its client.
func (c *clientSessions) hasApplied(h *raftcmdpb.RequestHeader) bool {
	at, found := c.find(h.GetClient())
	return found && c.records[at].sequence == h.GetSequence()
}

// set adds or replaces a record. New clients have the highest ids, so they are usually appended.
func (c *clientSessions) set(session clientSession) {
	if at, found := c.find(session.client); found {
		c.records[at] = session
	} else {
		c.records = slices.Insert(c.records, at, session)
	}
}

// openSessions reads the region's sessions, and shortens those that an earlier version has left too long.
func (p *peer) openSessions(floor uint64) error {
	id := p.region.GetId()
	c := &clientSessions{regionID: id, limit: p.s.cfg.Limits.ClientSessionsMax, floor: floor}
	p.sessions = c
	var broken error
	err := p.s.overlay.Ascend(raftKey(id, clientSuffix), raftKey(id, clientSuffix+1), func(key, stored []byte) bool {
		record := &raftserverpb.ClientRecord{}
		if broken = proto.Unmarshal(stored, record); broken != nil {
			return false
		}
		session := p.s.newSession(lastNumber(key), record.GetSequence(), stored)
		if p.s.isTooLong(stored) {
			session.stored = p.s.shortenRecord(record)
			session.unwritten, c.hasUnwritten = true, true
		}
		c.set(session)
		return true
	})
	if err = cmp.Or(err, broken); err != nil {
		return fmt.Errorf("read the clients of region %d: %w", id, err)
	}
	return nil
}

// writeShortenedSessions reports whether openSessions has left anything to write. That happens in the
// peer's first Ready, and so before it can send a snapshot.
func (p *peer) writeShortenedSessions(batch *engine.Batch) bool {
	c := p.sessions
	if !c.hasUnwritten {
		return false
	}
	c.hasUnwritten = false
	for i, session := range c.records {
		if session.unwritten {
			p.s.writeResult(batch, clientKey(c.regionID, session.client), session.stored)
			c.records[i] = p.s.newSession(session.client, session.sequence, session.stored)
		}
	}
	return true
}

// deleteAll removes every record.
func (c *clientSessions) deleteAll(batch *engine.Batch) {
	for _, s := range c.records {
		batch.Delete(clientKey(c.regionID, s.client))
	}
	c.records = nil
}

// addStoredSession adds a session from a snapshot.
func (p *peer) addStoredSession(client uint64, stored []byte, batch *engine.Batch) error {
	record := &raftserverpb.ClientRecord{}
	if err := proto.Unmarshal(stored, record); err != nil {
		return err
	}
	p.sessions.set(p.s.newSession(client, record.GetSequence(), stored))
	p.s.writeResult(batch, clientKey(p.region.GetId(), client), stored)
	return nil
}

// checkDuplicate returns the response to a command that must not be applied: the first response for a retry, an error for
// an older sequence number or an evicted client. It returns nil if the command is new.
func (p *peer) checkDuplicate(req *raftcmdpb.RaftCommandRequest) *response {
	c, h := p.sessions, req.GetHeader()
	client, sequence := h.GetClient(), h.GetSequence()
	at, known := c.find(client)
	if !known {
		floor := c.floor
		if len(c.records) >= c.limit {
			// Only a client above the lowest id would keep its session.
			floor = max(floor, c.records[0].client)
		}
		if client <= floor {
			return clientForgotten(client, floor)
		}
		return nil
	}
	session := c.records[at]
	switch {
	case sequence > session.sequence:
		return nil
	case sequence < session.sequence:
		return staleSequence(sequence, session.sequence)
	}
	record := &raftserverpb.ClientRecord{}
	if err := proto.Unmarshal(p.storedSession(session), record); err != nil {
		panic(fmt.Sprintf("region %d: the session of client %d: %v", c.regionID, client, err))
	}
	first := record.GetResponse()
	first.Header = cmp.Or(first.Header, &raftcmdpb.ResponseHeader{})
	first.Header.RepeatedResponse = true
	if isShortened(record) {
		return p.restoreResponse(req, record)
	}
	return first
}

// recordResponse stores a command's response and evicts the sessions with the lowest ids above the limit. The caller writes floor,
// which is part of the apply state.
func (p *peer) recordResponse(h *raftcmdpb.RequestHeader, resp *response, batch *engine.Batch) {
	c := p.sessions
	stored := encodeClientRecord(h.GetSequence(), resp)
	if p.s.isTooLong(stored) {
		stored = p.s.shortenRecord(&raftserverpb.ClientRecord{Sequence: h.GetSequence(), Response: resp})
	}
	c.set(p.s.newSession(h.GetClient(), h.GetSequence(), stored))
	p.writeResult(batch, clientKey(c.regionID, h.GetClient()), stored)
	for len(c.records) > c.limit {
		oldest := c.records[0].client
		c.records = slices.Delete(c.records, 0, 1)
		p.writeResult(batch, clientKey(c.regionID, oldest), nil)
		c.floor = max(c.floor, oldest)
	}
}
