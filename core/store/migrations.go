package store

import (
	"slices"

	"raftplay/core/engine"
	metapb "raftplay/core/pb/metapb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

// This file has all that Open does for an engine which an earlier version has written.

// migrations is what Open has found out about such an engine.
type migrations struct{ hasUnexplainedRemoval bool }

// HasUnexplainedRemoval reports whether version 0.2 or an earlier one has removed a replica from this store. They did not record why.
func (s *Store) HasUnexplainedRemoval() bool { return s.migrations.hasUnexplainedRemoval }

// noteTombstone recognizes a tombstone of 0.2: it has other members, but not their conf_ver.
func (m *migrations) noteTombstone(state *raftserverpb.RegionLocalState, storeID uint64) {
	isOnOtherStore := func(p *metapb.Peer) bool { return p.GetStoreId() != storeID }
	if state.GetMembersConfVer() == 0 && slices.ContainsFunc(state.GetRegion().GetPeers(), isOnOtherStore) {
		m.hasUnexplainedRemoval = true
	}
}

// migrate shortens a session that has just been read. Up to version 0.3, a session kept all that its command had read.
func (c *clientSessions) migrate(session *clientSession, stored []byte, record *raftserverpb.ClientRecord) {
	if c.p.cfg.isSessionTooLong(stored) {
		session.encoded = c.p.s.recent.shorten(record)
		c.migrated = append(c.migrated, session.client)
	}
}

// writeMigrated writes the shortened sessions, and reports whether there were any. That happens in the peer's first Ready, and so
// before it applies an entry or sends a snapshot.
func (c *clientSessions) writeMigrated(batch *engine.Batch) bool {
	if c.migrated == nil {
		return false
	}
	for _, client := range c.migrated {
		at, _ := c.find(client)
		c.restore(client, c.records[at].encoded, batch)
	}
	c.migrated = nil
	return true
}
