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
}

// clientSession keeps its ClientRecord encoded, because only a retry needs the response, and every region has one for every client.
type clientSession struct {
	client, sequence uint64
	stored           []byte
}

// hasSession reports whether a command's response is recorded. Repeating a read is harmless, and returns newer data.
func hasSession(req *raftcmdpb.RaftCommandRequest) bool {
	return req.GetHeader().GetClient() != 0 && raftcmdpb.IsWrite(req)
}

func (c *clientSessions) find(client uint64) (at int, found bool) {
	return slices.BinarySearchFunc(c.records, client, func(s clientSession, id uint64) int { return cmp.Compare(s.client, id) })
}

// set adds or replaces a record. New clients have the highest ids, so they are usually appended.
func (c *clientSessions) set(session clientSession) {
	if at, found := c.find(session.client); found {
		c.records[at] = session
	} else {
		c.records = slices.Insert(c.records, at, session)
	}
}

// setStored is set for a session in its stored form, which it keeps.
func (c *clientSessions) setStored(client uint64, stored []byte) error {
	record := &raftserverpb.ClientRecord{}
	if err := proto.Unmarshal(stored, record); err != nil {
		return err
	}
	c.set(clientSession{client, record.GetSequence(), stored})
	return nil
}

func openClientSessions(reader engine.Reader, regionID, floor uint64, limit int) (*clientSessions, error) {
	c := &clientSessions{regionID: regionID, limit: limit, floor: floor}
	var broken error
	err := reader.Ascend(raftKey(regionID, clientSuffix), raftKey(regionID, clientSuffix+1), func(key, value []byte) bool {
		broken = c.setStored(lastNumber(key), value)
		return broken == nil
	})
	if err = cmp.Or(err, broken); err != nil {
		return nil, fmt.Errorf("read the clients of region %d: %w", regionID, err)
	}
	return c, nil
}

// deleteAll removes every record.
func (c *clientSessions) deleteAll(batch *engine.Batch) {
	for _, s := range c.records {
		batch.Delete(clientKey(c.regionID, s.client))
	}
	c.records = nil
}

// restore adds a session from a snapshot, in its stored form.
func (c *clientSessions) restore(client uint64, stored []byte, batch *engine.Batch) error {
	if err := c.setStored(client, stored); err != nil {
		return err
	}
	batch.Put(clientKey(c.regionID, client), stored)
	return nil
}

// checkDuplicate returns the response to a command that must not be applied: the first response for a retry, an error for
// an older sequence number or an evicted client. It returns nil if the command is new.
func (c *clientSessions) checkDuplicate(h *raftcmdpb.RequestHeader) *response {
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
	session := &c.records[at]
	switch {
	case sequence > session.sequence:
		return nil
	case sequence < session.sequence:
		return staleSequence(sequence, session.sequence)
	}
	record := &raftserverpb.ClientRecord{}
	if err := proto.Unmarshal(session.stored, record); err != nil {
		panic(fmt.Sprintf("region %d: the session of client %d: %v", c.regionID, client, err))
	}
	first := record.GetResponse()
	header := first.GetHeader()
	return &response{
		Header: &raftcmdpb.ResponseHeader{
			Error: header.GetError(), Client: header.GetClient(), Sequence: header.GetSequence(), RegionId: header.GetRegionId(),
			Term: header.GetTerm(), Index: header.GetIndex(), ReadMode: header.GetReadMode(), RepeatedResponse: true,
		},
		Responses:     first.GetResponses(),
		CompareFailed: first.GetCompareFailed(),
	}
}

// record stores a command's response and evicts the sessions with the lowest ids above the limit. The caller writes floor,
// which is part of the apply state. write gets a nil value for a deletion.
func (c *clientSessions) record(client, sequence uint64, resp *response, write func(key, value []byte)) {
	stored := encodeClientRecord(sequence, resp)
	c.set(clientSession{client, sequence, stored})
	write(clientKey(c.regionID, client), stored)
	for len(c.records) > c.limit {
		oldest := c.records[0].client
		c.records = slices.Delete(c.records, 0, 1)
		write(clientKey(c.regionID, oldest), nil)
		c.floor = max(c.floor, oldest)
	}
}
