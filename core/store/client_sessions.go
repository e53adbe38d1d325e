package store

import (
	"bytes"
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
// In the dissertation, clients register. Here client ids increase with the time of their creation, and floor rises to the ids that are
// forgotten. So an id without a session is new if it is above floor, and refused otherwise, and no registration round trip is needed.
// session_expiry.go decides when a session is forgotten. If there are too many before that, the one with the lowest id is evicted.
type clientSessions struct {
	p *peer
	sessionFloors
	records []clientSession // by client
	// migrated has the clients whose records migrations.go has yet to write.
	migrated []uint64
}

// sessionFloors are the ids up to which clients without a session are refused; see RaftApplyState.
type sessionFloors struct{ floor, splitFloor uint64 }

// storedFloors is a RaftApplyState or a RegionSnapshot.
type storedFloors interface {
	GetClientFloor() uint64
	GetSplitFloor() uint64
}

func floorsOf(stored storedFloors) sessionFloors {
	return sessionFloors{stored.GetClientFloor(), stored.GetSplitFloor()}
}

// clientSession keeps its ClientRecord encoded, because only a retry needs the response.
type clientSession struct {
	client, sequence uint64
	// index is that of the entry which has used it last, or 0 if that was in the log of the region that this one was split from.
	index uint64
	// key and onlyKey are as in ClientRecord.
	key       []byte
	onlyKey   bool
	sizeBytes int
	// encoded is nil if the record has to be read from the engine.
	encoded []byte
}

// sessionKeyBytesMax is the length to which a session's key is cut.
const sessionKeyBytesMax = 1 << 10

// hasSession reports whether a command's response is recorded. Repeating a read is harmless, and returns newer data.
func hasSession(req *raftcmdpb.RaftCommandRequest) bool {
	return req.GetHeader().GetClient() != 0 && raftcmdpb.IsWrite(req)
}

// open reads the sessions of a peer's region.
func (c *clientSessions) open(p *peer, floors sessionFloors) error {
	*c = clientSessions{p: p, sessionFloors: floors}
	id := p.region.GetId()
	var broken error
	err := p.s.overlay.Ascend(raftKey(id, clientSuffix), raftKey(id, clientSuffix+1), func(key, stored []byte) bool {
		record := &raftserverpb.ClientRecord{}
		if broken = proto.Unmarshal(stored, record); broken != nil {
			return false
		}
		c.migrate(c.set(c.describe(lastNumber(key), record), stored), stored, record)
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
	if _, known := c.find(req.GetHeader().GetClient()); !known {
		return c.p.expiry.checkNewClient(req.GetHeader())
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
		return checkAboveFloor(client, c.floorForNewClients())
	}
	session := c.records[at]
	switch {
	case sequence > session.sequence:
		return nil
	case sequence < session.sequence:
		return staleSequence(sequence, session.sequence)
	}
	record := c.decode(client, c.stored(session))
	first := record.GetResponse()
	first.Header = cmp.Or(first.Header, &raftcmdpb.ResponseHeader{})
	first.Header.RepeatedResponse = true
	if isShortened(record) {
		return c.p.s.recent.restore(c.p, req, record)
	}
	return first
}

func (c *clientSessions) isFull() bool { return len(c.records) >= c.p.cfg.Limits.ClientSessionsMax }

// floorForNewClients is above floor while the sessions are at their limit: only a client above the lowest id would keep its session.
func (c *clientSessions) floorForNewClients() uint64 {
	if c.isFull() {
		return max(c.floor, c.records[0].client)
	}
	return c.floor
}

func checkAboveFloor(client, floor uint64) *response {
	if client <= floor {
		return clientForgotten(client, floor)
	}
	return nil
}

// highestClient returns 0 if there is no session.
func (c *clientSessions) highestClient() uint64 {
	if len(c.records) == 0 {
		return 0
	}
	return c.records[len(c.records)-1].client
}

// record stores a command's response and evicts the sessions with the lowest ids above the limit. floor is written later, as a
// part of the apply state.
func (c *clientSessions) record(req *raftcmdpb.RaftCommandRequest, resp *response, batch *engine.Batch) {
	p, h := c.p, req.GetHeader()
	session := clientSession{client: h.GetClient(), sequence: h.GetSequence(), index: resp.GetHeader().GetIndex()}
	if p.cfg.SessionTicks > 0 {
		key := raftcmdpb.RoutingKey(req)
		session.key = key[:min(len(key), sessionKeyBytesMax)]
		session.onlyKey = h.GetInSequence() || c.hasHadNoOtherKey(session.client, session.key)
	}
	stored := encodeClientRecord(&session, resp)
	if p.cfg.isSessionTooLong(stored) {
		stored = p.s.recent.shorten(&raftserverpb.ClientRecord{
			Sequence: session.sequence, Response: resp, Key: session.key, OnlyKey: session.onlyKey})
	}
	c.set(session, stored)
	p.data.write(batch, c.key(h.GetClient()), stored)
	for len(c.records) > p.cfg.Limits.ClientSessionsMax {
		oldest := c.records[0].client
		c.records = slices.Delete(c.records, 0, 1)
		p.data.write(batch, c.key(oldest), nil)
		c.floor = max(c.floor, oldest)
	}
}

func (c *clientSessions) hasHadNoOtherKey(client uint64, key []byte) bool {
	at, known := c.find(client)
	return !known || c.records[at].onlyKey && bytes.Equal(c.records[at].key, key)
}

// remaining returns the sessions and the floors that are left once some are forgotten. forget may be nil.
func (c *clientSessions) remaining(forget *raftcmdpb.ForgetSessions) (records []clientSession, floors sessionFloors) {
	if forget == nil {
		return c.records, c.sessionFloors
	}
	for _, session := range c.records {
		if !isForgotten(session, forget) {
			records = append(records, session)
		}
	}
	floors = c.usable()
	return records, sessionFloors{max(floors.floor, forget.GetFloor()), max(floors.splitFloor, forget.GetSplitFloor())}
}

// copies returns the remaining sessions for a new region, each with its record.
func (c *clientSessions) copies(forget *raftcmdpb.ForgetSessions) (records []clientSession, floors sessionFloors) {
	remaining, floors := c.remaining(forget)
	for _, session := range remaining {
		records = append(records, clientSession{client: session.client, encoded: c.stored(session)})
	}
	return records, floors
}

func isForgotten(session clientSession, forget *raftcmdpb.ForgetSessions) bool {
	_, isNamed := slices.BinarySearch(forget.GetClients(), session.client)
	return forget != nil && session.index <= forget.GetUpToIndex() && isNamed != forget.GetAllBut()
}

// forget applies a leader's decision, which may be nil.
func (c *clientSessions) forget(forget *raftcmdpb.ForgetSessions, batch *engine.Batch) {
	for _, session := range c.records {
		if isForgotten(session, forget) {
			c.p.data.writeNow(batch, c.key(session.client), nil)
		}
	}
	c.records, c.sessionFloors = c.remaining(forget)
}

// SplitBytes returns about how much a split that a leader is admitting will write for the sessions of its new region.
func (s *Store) SplitBytes(regionID uint64, split *raftcmdpb.SplitRequest) (sizeBytes int) {
	copied, _ := s.peers.get(regionID).sessions.remaining(split.GetRightForgets())
	for _, session := range copied {
		sizeBytes += session.sizeBytes
	}
	return sizeBytes
}

// deleteAll removes every record.
func (c *clientSessions) deleteAll(batch *engine.Batch) {
	for _, session := range c.records {
		batch.Delete(c.key(session.client))
	}
	c.records = nil
}

// resetTo prepares for the sessions of a snapshot.
func (c *clientSessions) resetTo(floors sessionFloors, batch *engine.Batch) {
	c.deleteAll(batch)
	c.sessionFloors = floors
}

// restore adds a session that no entry has made, such as one of a snapshot.
func (c *clientSessions) restore(client uint64, stored []byte, batch *engine.Batch) {
	c.set(c.describe(client, c.decode(client, stored)), stored)
	c.p.data.writeNow(batch, c.key(client), stored)
}

// decode takes a record that has been checked.
func (c *clientSessions) decode(client uint64, stored []byte) *raftserverpb.ClientRecord {
	record := &raftserverpb.ClientRecord{}
	if err := proto.Unmarshal(stored, record); err != nil {
		panic(fmt.Sprintf("region %d: the session of client %d: %v", c.p.region.GetId(), client, err))
	}
	return record
}

func (c *clientSessions) describe(client uint64, record *raftserverpb.ClientRecord) clientSession {
	session := clientSession{client: client, sequence: record.GetSequence(), key: record.GetKey(), onlyKey: record.GetOnlyKey()}
	if h := record.GetResponse().GetHeader(); h.GetRegionId() == c.p.region.GetId() {
		session.index = h.GetIndex()
	}
	return session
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
func (c *clientSessions) set(session clientSession, stored []byte) *clientSession {
	session.sizeBytes = logKeyBytes + len(stored)
	if c.p.cfg.cachesSession(stored) {
		session.encoded = stored
	}
	at, found := c.find(session.client)
	// The key must not keep its command in memory.
	var buffer []byte
	if found {
		buffer = c.records[at].key[:0]
	}
	session.key = append(buffer, session.key...)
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
