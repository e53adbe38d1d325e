package gateway

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"

	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/region"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// overview merges what the stores report about their replicas into a few numbers for each region; see sessionpb.RegionOverview.
type overview struct {
	// reports has those of each connected store, by region. It has nil for a store of another program, which sends none.
	reports map[uint64]map[uint64]*rpcpb.ReplicaReport
	// regions are all that any store has reported. Regions are never merged, so none ever ends.
	regions map[uint64]*overviewRegion
	// changed are the regions that have become the newest since the last publish.
	changed []*metapb.Region

	// What viewers are told. number counts its changes, and published is in key order.
	number     uint64
	timeMicros int64
	published  []*overviewRegion
	table      []byte
}

type overviewRegion struct {
	// newest has the highest epoch so far. Viewers have been told shown since the overview with the number shownSince.
	newest, shown *metapb.Region
	shownSince    uint64
	// sizeBytes is what a leader has last reported.
	sizeBytes *uint64
}

// The states of a member in the table.
const (
	memberWorks = iota
	memberBehind
	memberNeedsSnapshot
	memberSilent
	memberUnreachable
)

func newOverview() overview {
	return overview{reports: map[uint64]map[uint64]*rpcpb.ReplicaReport{}, regions: map[uint64]*overviewRegion{}}
}

// update takes a store's response. Its first reports come no later than its first event.
func (o *overview) update(storeID uint64, response *rpcpb.WatchResponse) {
	changes := response.GetReplicas()
	if o.reports[storeID] == nil {
		if changes != nil {
			o.reports[storeID] = map[uint64]*rpcpb.ReplicaReport{}
		} else if len(response.GetEvents()) > 0 {
			o.reports[storeID] = nil
		}
	}
	for _, id := range changes.GetRemovedRegionIds() {
		delete(o.reports[storeID], id)
	}
	for _, report := range changes.GetReports() {
		of := report.GetRegion()
		o.reports[storeID][of.GetId()] = report
		if known := o.regions[of.GetId()]; known == nil {
			o.regions[of.GetId()] = &overviewRegion{newest: of}
			o.changed = append(o.changed, of)
		} else if a, b := of.GetRegionEpoch(), known.newest.GetRegionEpoch(); a.GetVersion() > b.GetVersion() || a.GetConfVer() > b.GetConfVer() {
			known.newest = of
			o.changed = append(o.changed, of)
		}
	}
}

// forget removes a store whose stream has ended.
func (o *overview) forget(storeID uint64) { delete(o.reports, storeID) }

// isComplete reports whether all connected stores report their replicas.
func (o *overview) isComplete() bool {
	for _, reports := range o.reports {
		if reports == nil {
			return false
		}
	}
	return true
}

// publish updates what viewers are told.
func (o *overview) publish(now int64) {
	o.dropAbsorbedRegions()
	if len(o.regions) < 2 || !o.isComplete() {
		o.published = nil
	} else if len(o.published) < len(o.regions) {
		begins := o.published == nil
		for _, r := range o.regions {
			if begins || r.shown == nil {
				o.published, r.shown = append(o.published, r), nil
			}
		}
		slices.SortFunc(o.published, func(a, b *overviewRegion) int {
			return cmp.Or(bytes.Compare(a.newest.GetStartKey(), b.newest.GetStartKey()), cmp.Compare(a.newest.GetId(), b.newest.GetId()))
		})
	}
	table, changed := make([]byte, 0, len(o.table)), false
	for _, r := range o.published {
		if r.shown != r.newest {
			r.shown, r.shownSince, changed = r.newest, o.number+1, true
		}
		table = o.appendRow(table, r)
	}
	if changed || !bytes.Equal(table, o.table) {
		o.number, o.timeMicros, o.table = o.number+1, now, table
	}
}

// dropAbsorbedRegions forgets the regions whose keys a repair has given to another. Viewers then get all regions anew.
func (o *overview) dropAbsorbedRegions() {
	for _, r := range o.published {
		isReported := func(member *metapb.Peer) bool { return o.reports[member.GetStoreId()][r.newest.GetId()] != nil }
		if slices.ContainsFunc(r.newest.GetPeers(), isReported) {
			continue
		}
		// Only a new or changed region can have absorbed it, and those are few.
		if slices.ContainsFunc(o.changed, func(other *metapb.Region) bool {
			return other.GetId() != r.newest.GetId() && region.Contains(other, r.newest.GetStartKey()) && region.CompareEpochs(other, r.newest) > 0
		}) {
			delete(o.regions, r.newest.GetId())
			o.published = nil
		}
	}
	o.changed = nil
}

func (o *overview) appendRow(table []byte, r *overviewRegion) []byte {
	id := r.shown.GetId()
	leader, term := o.leaderOf(r.shown)
	led := o.reports[leader][id]
	var size, commands uint64
	if led != nil {
		r.sizeBytes = cmp.Or(led.SizeBytes, r.sizeBytes)
	}
	if r.sizeBytes != nil {
		size = *r.sizeBytes + 1
	}
	for _, member := range r.shown.GetPeers() {
		commands += o.reports[member.GetStoreId()][id].GetCommands()
	}
	for _, n := range [...]uint64{leader, term, size, commands} {
		table = binary.AppendUvarint(table, n)
	}
	for _, member := range r.shown.GetPeers() {
		state := memberWorks
		switch storeID := member.GetStoreId(); {
		case o.reports[storeID] == nil:
			state = memberUnreachable
		case slices.Contains(led.GetSilentStores(), storeID):
			state = memberSilent
		case slices.Contains(led.GetSnapshotStores(), storeID):
			state = memberNeedsSnapshot
		case slices.Contains(led.GetBehindStores(), storeID), leader == 0 && o.reports[storeID][id] == nil:
			state = memberBehind
		}
		table = append(table, byte(state))
	}
	return table
}

// leaderOf returns the connected store that leads a region and its term, or else 0 and the highest term. Stores report at different
// times, so a follower may name a leader before that one does.
func (o *overview) leaderOf(r *metapb.Region) (leader, term uint64) {
	highest := uint64(0)
	for _, member := range r.GetPeers() {
		report := o.reports[member.GetStoreId()][r.GetId()]
		highest = max(highest, report.GetTerm())
		named := o.reports[report.GetLeaderStore()]
		if own := named[r.GetId()]; named != nil && report.GetTerm() > term && (own == report || own.GetTerm() < report.GetTerm()) {
			leader, term = report.GetLeaderStore(), report.GetTerm()
		}
	}
	return leader, cmp.Or(term, highest)
}

// after returns the overview for a viewer that has the one with a number, or nil if there is no newer one.
func (o *overview) after(number uint64) *sessionpb.RegionOverview {
	if number == o.number {
		return nil
	}
	next := &sessionpb.RegionOverview{
		TimeMicros: o.timeMicros, Regions: uint32(len(o.published)), Table: o.table, Selective: len(o.published) > detailedRegionsMax,
	}
	for _, r := range o.published {
		if r.shownSince > number {
			next.Changed = append(next.Changed, r.shown)
		}
	}
	return next
}
