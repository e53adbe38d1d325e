package generate

import (
	"fmt"
	"slices"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

const electionRunStores = 5

// Elections has runs in which most leaders last only a few round trips, so that logs drift apart as in the paper's Figures 7 and 8.
// In other runs, a new leader nearly always repairs the logs before the next fault.
var Elections = Profile{stream: "swarm of elections", plan: (*builder).planElections}

func (x *builder) planElections() {
	x.configureSwarm()
	cfg := x.config
	cfg.Stores = electionRunStores
	cfg.Members = 0
	x.stores = uint64(cfg.Stores)
	// Pre-vote and CheckQuorum would keep the voters loyal to their leader, and a snapshot would end the disagreement.
	sim.FollowThePaper(cfg.Raft)
	cfg.Raft.AnswerOldTerms = x.draw.OneIn(2)
	cfg.Raft.OneEntryPerAppend = x.draw.OneIn(2)
	cfg.Raft.HibernateTicks = 0
	cfg.Raft.RegionBytesMax = 0
	cfg.Raft.LogEntriesMax = 0
	x.drawWorkloads()
	// The episodes write for themselves. Busy clients would make every log longer than the last.
	cfg.Workloads = cfg.Workloads[:1]
	cfg.Workloads[0].Clients = 1
	x.addEpisodes([]func(){x.overturnLeaders, x.spreadAnOldEntry, x.delayReplyByTwoTerms})
}

// shortTermsPerEpisode lets several logs end in different terms.
const shortTermsPerEpisode = 12

// overturnLeaders lets one store after the other campaign, and leaves it with a minority a little later.
func (x *builder) overturnLeaders() {
	for range shortTermsPerEpisode {
		ids := x.shuffleStores()
		x.campaign(ids[0], ids[1:3]...)
		x.passRoundTrips(0, 3)
		x.connectOnly(ids[:1+x.draw.Below(2)]...)
		x.writeAt(ids[0], x.draw.Below(4))
		x.passRoundTrips(0, 2)
	}
	x.atStart(&sessionpb.Heal{})
}

// spreadAnOldEntry has the shape of Figure 8. The first leader returns, and is silenced while it sends its old entry to a third store.
func (x *builder) spreadAnOldEntry() {
	ids := x.shuffleStores()
	first, friend, third, rival, rest := ids[0], ids[1], ids[2], ids[3], ids[4]
	x.leadAll(first)
	x.connectOnly(first, friend)
	x.writeAt(first, 1)
	x.passRoundTrips(1, 2)
	// The rival wins, but nobody gets its entry.
	x.askForVotes(rival, third, rest)
	x.silence(rival)
	x.passRoundTrips(2, 3)
	x.askForVotes(first, friend, third)
	// On a slow link, appends that are sent together arrive one after the other.
	slow := &sessionpb.Network{LatencyMicros: x.config.Network.LatencyMicros, BytesPerSecond: bytesPerSecondOfSlowLink}
	x.atStart(&sessionpb.SetLinks{Links: []*sessionpb.Link{{FromStore: first, ToStore: third, Network: slow}}})
	x.passRoundTrips(2, 3)
	x.now += x.draw.Between(0, microsOnSlowLink)
	x.silence(first)
	x.passRoundTrips(1, 2)
	x.campaign(rival, third, rest)
	x.passRoundTrips(4, 6)
	x.atStart(&sessionpb.Heal{})
}

// On the slow link, two probes and two appends take about microsOnSlowLink.
const (
	bytesPerSecondOfSlowLink = 1_000
	microsOnSlowLink         = 300_000
)

// delayReplyByTwoTerms lets a leader get acknowledgements for entries that it has lost since, when it leads again.
func (x *builder) delayReplyByTwoTerms() {
	ids := x.shuffleStores()
	first, friend, third, rival, rest := ids[0], ids[1], ids[2], ids[3], ids[4]
	x.leadAll(first)
	x.connectOnly(first, friend)
	late := &sessionpb.Filter{
		FromStore: friend, Type: sessionpb.MessageType_MESSAGE_TYPE_APPEND_RESPONSE, Action: sessionpb.FilterAction_FILTER_ACTION_DELAY,
	}
	x.atStart(&sessionpb.SetFilters{Filters: []*sessionpb.Filter{late}})
	sentMicros := x.now
	x.writeAt(first, 1+x.draw.Below(6))
	x.passRoundTrips(2, 3)
	x.atStart(&sessionpb.SetFilters{})
	x.campaign(rival, third, rest)
	x.connectOnly(rival, first, third)
	x.awaitRepair()
	x.campaign(first, rival, third)
	x.connectOnly(first, third)
	x.passRoundTrips(2, 3)
	x.silence(first)
	late.DelayMicros = x.now - sentMicros
	x.passRoundTrips(2, 4)
	x.atStart(&sessionpb.Heal{})
}

// The steps of these episodes. Each begins at now, and moves it to its end.

// timeoutsMax is by how many terms a candidate catches up at most.
const timeoutsMax = 5

// askForVotes connects a candidate with some voters alone, and waits until its requests have arrived.
func (x *builder) askForVotes(candidate uint64, voters ...uint64) {
	x.connectOnly(append([]uint64{candidate}, voters...)...)
	// A restart ends a leadership that it may still have.
	x.outage(candidate, x.now, x.now)
	// It may be behind by some terms. It saves the first new one, and then the last.
	for range x.draw.Between(1, timeoutsMax) {
		x.atStart(&sessionpb.TimeOutStore{StoreId: candidate})
	}
	disk, network := x.config.Disk, x.config.Network
	x.now += 2*(disk.WriteMicros+disk.FsyncMicros+disk.JitterMicros) + network.LatencyMicros + network.JitterMicros
}

// campaign also waits for the votes.
func (x *builder) campaign(candidate uint64, voters ...uint64) {
	x.askForVotes(candidate, voters...)
	x.passRoundTrips(1, 1)
}

func (x *builder) leadAll(id uint64) {
	x.awaitRepair()
	x.campaign(id, x.storesBut(id)...)
	x.awaitRepair()
}

// awaitRepair waits until a leader has noticed its followers, and has brought them up to date.
func (x *builder) awaitRepair() {
	x.now += int64(x.config.Raft.HeartbeatTicks) * x.config.Raft.BaseTickMicros
	x.passRoundTrips(6, 8)
}

func (x *builder) passRoundTrips(least, most int64) {
	x.now += x.draw.Between(least*x.roundTripMicros(), most*x.roundTripMicros())
}

// connectOnly isolates every other store.
func (x *builder) connectOnly(ids ...uint64) {
	groups := []*sessionpb.PartitionGroup{{StoreIds: slices.Clone(ids)}}
	x.atStart(&sessionpb.Partition{Kind: sessionpb.PartitionKind_PARTITION_KIND_SYMMETRIC, Groups: groups})
}

// silence loses the messages that a store sends, but not those that it gets.
func (x *builder) silence(id uint64) {
	groups := []*sessionpb.PartitionGroup{{StoreIds: []uint64{id}}, {StoreIds: x.storesBut(id)}}
	x.atStart(&sessionpb.Partition{Kind: sessionpb.PartitionKind_PARTITION_KIND_ONE_WAY, Groups: groups})
}

// writeAt gives each write a key of its own, or the history of so many without a response would take too long to check.
func (x *builder) writeAt(id, writes uint64) {
	for range writes {
		key := fmt.Appendf(nil, "e/%d", len(x.actions))
		x.atStart(&sessionpb.Propose{StoreId: id, Request: sim.NewCommand(sim.Put(key, []byte("1")))})
	}
}

func (x *builder) shuffleStores() (ids []uint64) {
	for id := uint64(1); id <= x.stores; id++ {
		ids = slices.Insert(ids, int(x.draw.Below(id)), id)
	}
	return ids
}
