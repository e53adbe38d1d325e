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
	p       *peer
	floor   uint64
	records []clientSession // by client
	// migrated has the clients whose records migrations.go has yet to write.
	migrated []uint64
}

// clientSession keeps its ClientRecord encoded, because only a retry needs the response, and every region has one for every client.
type clientSession struct {
	client, sequence uint64
	sizeBytes        int
	// encoded is nil if the record has to be read from the engine.
	encoded []byte
}

// hasSession reports whether a command's response is recorded. Repeating a read is harmless, and returns newer data.
func hasSession(req *raftcmdpb.RaftCommandRequest) bool {
	return req.GetHeader().GetClient() != 0 && raftcmdpb.IsWrite(req)
}

// open reads the sessions of a peer's region.
func (c *clientSessions) open(p *peer, floor uint64) error {
	*c = clientSessions{p: p, floor: floor}
	id := p.region.GetId()
	var broken error
	err := p.s.overlay.Ascend(raftKey(id, clientSuffix), raftKey(id, clientSuffix+1), func(key, stored []byte) bool {
		record := &raftserverpb.ClientRecord{}
		if broken = proto.Unmarshal(stored, record); broken != nil {
			return false
		}
		c.migrate(c.set(lastNumber(key), record.GetSequence(), stored), stored, record)
		return true
	})
	if err = cmp.Or(err, broken); err != nil {
		return fmt.Errorf("read the clients of region %d: %w", id, err)
	}
	return nil
}

// responseBeforeProposal saves a retry its entry, if the leader has already applied the first attempt.
func (c *clientSessions) responseBeforeProposal(req *raftcmdpb.RaftCommandRequest) *response {
	if !hasSession(req) {
		return nil
	}
	// The response to a retry may have to be read again.
	if busy := c.p.s.backlog.checkRead(); busy != nil && c.hasApplied(req.GetHeader()) {
		return busy
	}
	return c.earlierResponse(req)
}

// responseBeforeApplying catches a retry that was proposed before the first attempt was applied. What it reads counts for the Ready.
func (c *clientSessions) responseBeforeApplying(req *raftcmdpb.RaftCommandRequest) *response {
	s := c.p.s
	readBefore := s.backlog.readBytes
	resp := c.earlierResponse(req)
	s.loop.countRead(s.backlog.readBytes - readBefore)
	return resp
}

// earlierResponse returns the response to a command that must not be applied: the first response for a retry, an error for
// an older sequence number or an evicted client. It returns nil if the command is new.
func (c *clientSessions) earlierResponse(req *raftcmdpb.RaftCommandRequest) *response {
	client, sequence := req.GetHeader().GetClient(), req.GetHeader().GetSequence()
	at, known := c.find(client)
	if !known {
		floor := c.floor
		if len(c.records) >= c.p.cfg.Limits.ClientSessionsMax {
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
	if err := proto.Unmarshal(c.stored(session), record); err != nil {
		panic(fmt.Sprintf("region %d: the session of client %d: %v", c.p.region.GetId(), client, err))
	}
	first := record.GetResponse()
	first.Header = cmp.Or(first.Header, &raftcmdpb.ResponseHeader{})
	first.Header.RepeatedResponse = true
	if isShortened(record) {
		return c.p.s.recent.restore(c.p, req, record)
	}
	return first
}

// record stores a command's response and evicts the sessions with the lowest ids above the limit. floor is written later, as a
// part of the apply state.
func (c *clientSessions) record(h *raftcmdpb.RequestHeader, resp *response, batch *engine.Batch) {
	p := c.p
	stored := encodeClientRecord(h.GetSequence(), resp)
	if p.cfg.isSessionTooLong(stored) {
		stored = p.s.recent.shorten(&raftserverpb.ClientRecord{Sequence: h.GetSequence(), Response: resp})
	}
	c.set(h.GetClient(), h.GetSequence(), stored)
	p.data.write(batch, c.key(h.GetClient()), stored)
	for len(c.records) > p.cfg.Limits.ClientSessionsMax {
		oldest := c.records[0].client
		c.records = slices.Delete(c.records, 0, 1)
		p.data.write(batch, c.key(oldest), nil)
		c.floor = max(c.floor, oldest)
	}
}

// SplitBytes returns about how much a split that a leader is admitting will write for the sessions of its new region.
func (s *Store) SplitBytes(regionID uint64, _ *raftcmdpb.SplitRequest) (bytes int) {
	for _, session := range s.peers.get(regionID).sessions.records {
		bytes += session.sizeBytes
	}
	return bytes
}

// deleteAll removes every record.
func (c *clientSessions) deleteAll(batch *engine.Batch) {
	for _, session := range c.records {
		batch.Delete(c.key(session.client))
	}
	c.records = nil
}

// resetTo prepares for the sessions of a snapshot.
func (c *clientSessions) resetTo(floor uint64, batch *engine.Batch) {
	c.deleteAll(batch)
	c.floor = floor
}

// restore adds a session that no entry has made, such as one of a snapshot.
func (c *clientSessions) restore(client, sequence uint64, stored []byte, batch *engine.Batch) {
	c.set(client, sequence, stored)
	c.p.data.writeNow(batch, c.key(client), stored)
}

func (c *clientSessions) key(client uint64) []byte { return clientKey(c.p.region.GetId(), client) }

func (c *clientSessions) find(client uint64) (at int, found bool) {
	return slices.BinarySearchFunc(c.records, client, func(s clientSession, id uint64) int { return cmp.Compare(s.client, id) })
}

// hasApplied reports whether a request is the last one that was applied for its client.
func (c *clientSessions) hasApplied(h *raftcmdpb.RequestHeader) bool {
	at, found := c.find(h.GetClient())
	return found && c.records[at].sequence == h.GetSequence()
}

// set adds or replaces a session in memory. New clients have the highest ids, so they are usually appended.
func (c *clientSessions) set(client, sequence uint64, stored []byte) *clientSession {
	session := clientSession{client: client, sequence: sequence, sizeBytes: logKeyBytes + len(stored)}
	if c.p.cfg.cachesSession(stored) {
		session.encoded = stored
	}
	at, found := c.find(client)
	if found {
		c.records[at] = session
	} else {
		c.records = slices.Insert(c.records, at, session)
	}
	return &c.records[at]
}

// stored returns the encoded ClientRecord of a session.
func (c *clientSessions) stored(session clientSession) []byte {
	if session.encoded != nil {
		return session.encoded
	}
	stored, _ := mustGet(c.p.data.overlay, c.key(session.client))
	return stored
}

// cachedSessionBytesMax is the size up to which a record is also kept in memory.
const cachedSessionBytesMax = 256

// cachesSession reports whether a record is kept in memory. Any other must be written through an overlay.
func (c *Config) cachesSession(stored []byte) bool {
	return len(stored) <= cachedSessionBytesMax || c.Limits.SessionBytesMax <= 0
}
