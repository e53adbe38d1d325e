package cluster

import (
	"context"
	"errors"
	"slices"
	"time"

	journalpb "raftplay/core/pb/journalpb/v1"
	"raftplay/internal/files/platform"
	"raftplay/server/internal/live/disk"
	"raftplay/server/internal/live/health"
	"raftplay/server/internal/live/journal"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// A store's journal gets the events of raft from its node, and here those of its links and its health.

func (s *Store) openJournal(clusterID uint64) {
	s.journal = journal.Open(journal.Config{
		ClusterID: clusterID, StoreID: s.cfg.StoreID, DiskID: s.diskID, Incarnation: s.disk.Incarnation(), Version: s.cfg.Version,
		File: sparingFile{s.folder.JournalFile(), s}, Elapsed: platform.Elapsed, Logger: s.cfg.Logger,
		Reserve: s.folder.JournalReserve(), BootID: platform.BootID(),
	})
	s.journaled.links = map[uint64]journalpb.RecordKind{}
}

// sparingFile leaves the last free space to the store, which stops without it.
type sparingFile struct {
	*disk.JournalFile
	s *Store
}

var errNoRoom = errors.New("the disk is full")

// checkRoom lets the journal use half of the store's reserve, so that it can still record that the disk is full.
func (f sparingFile) checkRoom(data []byte) error {
	if space := f.s.board.space.Load(); space != nil && space.GetFreeBytes() < uint64(len(data))+space.GetReservedBytes()/2 {
		return errNoRoom
	}
	return nil
}

// Append implements journal.File.
func (f sparingFile) Append(data []byte, sync bool) error {
	if err := f.checkRoom(data); err != nil {
		return err
	}
	return f.JournalFile.Append(data, sync)
}

// Replace implements journal.File.
func (f sparingFile) Replace(data []byte) error {
	if err := f.checkRoom(data); err != nil {
		return err
	}
	return f.JournalFile.Replace(data)
}

// journaledFacts are those that the journal has last been told. They belong to watchFacts.
type journaledFacts struct {
	// links has the last record about that to each store. It lacks those that have neither worked nor been missed.
	links     map[uint64]journalpb.RecordKind
	condition string
}

// journalFacts records how the links and the health have changed.
func (s *Store) journalFacts(facts *rpcpb.StoreFacts) {
	if facts.GetStopping() {
		return
	}
	known := &s.journaled
	s.journalLinks(facts.GetUnreachedStores())
	if condition := health.Condition(s.cfg.StoreID, facts); condition != known.condition {
		known.condition = condition
		s.journal.Add(&journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_HEALTH, Text: condition})
	}
}

// journalLinks records the links that have changed. One that has never worked matters only if it
// leads to a store that is missed.
func (s *Store) journalLinks(missed []uint64) {
	const (
		works   = journalpb.RecordKind_RECORD_KIND_LINK_BACK
		lost    = journalpb.RecordKind_RECORD_KIND_LINK_LOST
		refused = journalpb.RecordKind_RECORD_KIND_REFUSED
	)
	links := s.journaled.links
	record := func(kind journalpb.RecordKind, storeID uint64, ago time.Duration) {
		since := s.journal.Now() - min(ago, time.Since(s.startedAt)).Microseconds()
		s.journal.Add(&journalpb.Record{Kind: kind, OtherStore: storeID, SinceMicros: since})
		links[storeID] = kind
	}
	reached, lostFor := s.transport.Links()
	for _, id := range reached {
		if links[id] != works {
			record(works, id, time.Since(s.transport.LinkTimes(id).ConnectedAt))
		}
	}
	for id, duration := range lostFor {
		last, isKnown := links[id]
		if last == works || !isKnown && slices.Contains(missed, id) {
			record(lost, id, duration)
		}
		if at := s.transport.LinkTimes(id).RefusedAt; links[id] == lost && !at.IsZero() {
			record(refused, id, time.Since(at))
		}
	}
}

// journalFailedStart records why a store stops before it has a node, which would do that.
func (s *Store) journalFailedStart(err error) {
	s.journal.Add(&journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_STOP, Text: err.Error()})
}

// ServeJournal makes server/internal/live/api serve the journal.
func (n nodeService) ServeJournal(ctx context.Context, request *journalpb.ReadRequest, send func(*journalpb.ReadResponse) error) error {
	return n.s.journal.Serve(ctx, request, func(response *journalpb.ReadResponse) error {
		response.StoreIds = StoreAddresses(n.s.Addresses()).IDs()
		return send(response)
	})
}
