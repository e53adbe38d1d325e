package node

import (
	"cmp"
	"slices"

	"raftplay/core/event/record"
	journalpb "raftplay/core/pb/journalpb/v1"
	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/store"
	"raftplay/server/internal/live/journal"
)

// journalKeeper passes the store's rare events to its journal, whether or not there are watchers. It belongs to the loop.
type journalKeeper struct {
	l        *loop
	journal  *journal.Journal
	recorder journal.Recorder
	contacts journal.Contacts
	// transferReason is set while the store starts a transfer that nobody has asked for.
	transferReason string
	// counted has the counters as they were at countedMicros, when the journal last got them.
	counted       *journalpb.Counts
	countedMicros int64
}

// init returns the observer for the store, which is not open yet.
func (k *journalKeeper) init(l *loop) store.RareObserver {
	k.l, k.journal = l, l.n.cfg.Journal
	k.recorder = journal.Recorder{Region: func(id uint64) *metapb.Region { return l.store.Region(id) }, Add: k.add}
	k.contacts = journal.Contacts{ElectionTicks: l.n.cfg.Store.ElectionTicksMin, Add: k.journal.Add}
	k.counted, k.countedMicros = &journalpb.Counts{}, k.journal.Now()
	if k.journal == nil {
		return nil
	}
	return &record.Recorder{
		Wanted: func() bool { return l.store != nil },
		Add:    k.recorder.Event,
		PeerState: func(regionID uint64) *sessionpb.PeerState {
			status, _ := l.store.PeerStatus(regionID)
			return &sessionpb.PeerState{Region: l.store.Region(regionID), Applied: status.Applied}
		},
	}
}

func (k *journalKeeper) add(r *journalpb.Record) {
	switch r.GetKind() {
	case journalpb.RecordKind_RECORD_KIND_ROLE, journalpb.RecordKind_RECORD_KIND_PEER_DESTROYED:
		k.contacts.Follows(r.GetRegionId(), r.GetRole().GetLeaderStore())
	case journalpb.RecordKind_RECORD_KIND_TRANSFER:
		r.Text = cmp.Or(k.transferReason, journal.TransferAsked)
	default:
	}
	k.journal.Add(r)
}

// sent follows the attempt to send a message, which err has ended.
func (k *journalKeeper) sent(m *store.Message, id uint64, err error) {
	t := record.MessageType(m)
	k.contacts.Sent(m.ToStore, t)
	if journal.IsBallot(t) {
		k.recorder.Sent(describeMessage(m, id), err != nil)
	}
}

// receiving precedes the store's step for a message.
func (k *journalKeeper) receiving(in *inboundMessage) {
	k.contacts.Heard(in.fromStore, in.fromIncarnation)
	if journal.IsBallot(record.MessageType(&in.message)) {
		index, term := k.l.store.LogEnd(in.message.RegionID)
		k.recorder.Received(describeMessage(&in.message, in.id), in.fromIncarnation, index, term)
	}
}

func describeMessage(m *store.Message, id uint64) *sessionpb.Message {
	described := record.MessageSent(m).GetMessageSent().GetMessage()
	described.Id = id
	return described
}

// tick precedes a tick of the store. The first one in each second of the journal's clock records the counters.
func (k *journalKeeper) tick() {
	now := k.journal.Now()
	k.contacts.Tick(now)
	if now/metricsMicros != k.countedMicros/metricsMicros {
		k.count(now)
	}
}

func (k *journalKeeper) count(now int64) {
	stats, before, since := &k.l.n.stats, k.counted, k.countedMicros
	k.countedMicros = now
	k.counted = &journalpb.Counts{
		Answered: stats.answered.Load(), Failed: stats.failed.Load(), Applied: stats.applied.Load(),
		LeaderChanges: stats.leaderChanges.Load(), LatencyBuckets: stats.latency.Counts(),
	}
	added := &journalpb.Counts{
		Answered: k.counted.Answered - before.Answered, Failed: k.counted.Failed - before.Failed, Applied: k.counted.Applied - before.Applied,
		LeaderChanges: k.counted.LeaderChanges - before.LeaderChanges, LatencyBuckets: slices.Clone(k.counted.LatencyBuckets),
	}
	if added.Answered == 0 && added.Applied == 0 && added.LeaderChanges == 0 {
		return
	}
	for i, n := range before.LatencyBuckets {
		added.LatencyBuckets[i] -= n
	}
	for len(added.LatencyBuckets) > 0 && added.LatencyBuckets[0] == 0 {
		added.FirstBucket++
		added.LatencyBuckets = added.LatencyBuckets[1:]
	}
	k.journal.Add(&journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_COUNTS, SinceMicros: since, Counts: added})
}

// stopped records the end of the store, with the error that has caused it, if any.
func (k *journalKeeper) stopped(err error) {
	k.count(k.journal.Now())
	r := &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_STOP}
	if err != nil {
		r.Text = err.Error()
	}
	k.journal.Add(r)
}
