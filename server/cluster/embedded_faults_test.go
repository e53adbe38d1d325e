package cluster

import (
	"context"
	"errors"
	"slices"
	"testing"

	journalpb "raftplay/core/pb/journalpb/v1"
	"raftplay/server/internal/live/journal"
)

func TestTheJournalRecordsAPause(t *testing.T) {
	e, c := three(t, EmbeddedConfig{})
	if err := errors.Join(e.Pause(1), e.Resume(1)); err != nil {
		t.Fatal(err)
	}
	isPause := func(r *journalpb.Record) bool { return r.GetKind() == journalpb.RecordKind_RECORD_KIND_PAUSE }
	found := false
	ctx, cancel := context.WithCancel(within(t))
	defer cancel()
	for !found && ctx.Err() == nil {
		// A read fails until the client knows the store.
		_ = c.ReadJournal(ctx, 1, &journalpb.ReadRequest{}, func(response *journalpb.ReadResponse) {
			records, _ := journal.Decode(response.GetRecords())
			if slices.ContainsFunc(records, isPause) {
				found = true
				cancel()
			}
		})
	}
	if !found {
		t.Error("the journal has no pause")
	}
}
