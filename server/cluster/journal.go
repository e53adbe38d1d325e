package cluster

import (
	"context"
	"errors"
	"slices"
	"time"

	journalpb "raftplay/core/pb/journalpb/v1"
	"raftplay/server/disk"
	"raftplay/server/health"
	"raftplay/server/internal/journal"
	"raftplay/server/internal/platform"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// A store's journal gets the events of raft from its node, and here those of its links and its health.

func (s *Store) openJournal(clusterID uint64) {
	s.journal = journal.Open(journal.Config{
		ClusterID: clusterID, StoreID: s.cfg.StoreID, DiskID: s.diskID, Incarnation: s.disk.Incarnation(), Version: s.cfg.Version,
		File: sparingFile{s.folder.JournalFile(), s}, Elapsed: platform.Elapsed, Logger: s.cfg.Logger,
	})
	s.journaled.links = map[uint64]bool{}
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
	// links says whether that to a store works. It lacks those that have neither worked nor been missed.
	links     map[uint64]bool
	condition string
}

// journalFacts records how the links and the health have changed.
func (s *Store) journalFacts(facts *rpcpb.StoreFacts) {
	if facts.GetStopping() {
		return
	}
	known := &s.journaled
	reached, lostFor := s.transport.Links()
	for _, id := range reached {
		if works, isKnown := known.links[id]; isKnown && !works {
			s.journal.Add(&journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_LINK_BACK, OtherStore: id})
		}
		known.links[id] = true
	}
	for id, duration := range lostFor {
		works, isKnown := known.links[id]
		if works || !isKnown && slices.Contains(facts.GetUnreachedStores(), id) {
			since := s.journal.Now() - min(duration, time.Since(s.startedAt)).Microseconds()
			s.journal.Add(&journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_LINK_LOST, OtherStore: id, SinceMicros: since})
			known.links[id] = false
		}
	}
	if condition := health.Condition(s.cfg.StoreID, facts); condition != known.condition {
		known.condition = condition
		s.journal.Add(&journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_HEALTH, Text: condition})
	}
}

// ServeJournal makes server/api serve the journal.
func (n nodeService) ServeJournal(ctx context.Context, request *journalpb.ReadRequest, send func(*journalpb.ReadResponse) error) error {
	return n.s.journal.Serve(ctx, request, func(response *journalpb.ReadResponse) error {
		response.StoreIds = StoreAddresses(n.s.Addresses()).IDs()
		return send(response)
	})
}
