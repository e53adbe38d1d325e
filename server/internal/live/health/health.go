// Package health decides whether a cluster is healthy, and says in one sentence what is wrong and what to do.
//
// Stores report facts about themselves, and leaders about their regions. [Check] is a pure function from these to a [Report]: what is served
// now, which stores must not stop, and which can take a leader or a replica. The commands, the metrics and the page all show its answer.
// The stores act on the same rules, which are in facts.go and space.go. See docs/decisions/health.md.
package health

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	metapb "raftplay/core/pb/metapb/v1"
	"raftplay/core/region"
	"raftplay/internal/text/words"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// State is how well a cluster works.
type State uint8

const (
	// Healthy means that there is nothing to do.
	Healthy State = iota
	// Degraded means that all keys are served, but that an operator should see to something. See also Report.RefusesWrites.
	Degraded
	// Unavailable means that some keys cannot be read or written, or that nobody could confirm in time that they can.
	Unavailable
)

var stateNames = []string{"healthy", "degraded", "unavailable"}

func (s State) String() string { return stateNames[s] }

// MarshalText implements encoding.TextMarshaler.
func (s State) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (s *State) UnmarshalText(text []byte) error {
	i := slices.Index(stateNames, string(text))
	if i < 0 {
		return fmt.Errorf("%q is not the state of a cluster", text)
	}
	*s = State(i)
	return nil
}

// Store is what is known about a store.
type Store struct {
	ID      uint64
	Version string
	// Answers is false if the store does not answer. Its address has then refused the connection, unless another field names the cause.
	Answers bool
	// Problems are what the store reports about itself, such as a slow disk.
	Problems []string
	// Facts may be nil. They are only about its certificate if it does not answer.
	Facts *rpcpb.StoreFacts
	// TimedOut means that it has neither answered nor refused in time, so its state is unknown.
	TimedOut bool
	// Paused means that it does not answer because an operator has paused it.
	Paused bool
	// Lost means that an operator has declared it lost for good.
	Lost bool
	// Starting means that it has not caught up with all its regions since it started.
	Starting bool
	// Unreachable means that it does not answer for a reason that says nothing about its process, such as a missing route.
	Unreachable bool
	// Reached means that other stores are connected to it, although it does not answer.
	Reached bool
}

// IsOut reports whether a store is known to take no part. One that is silent, or whose certificate has expired, may well lead.
func (s Store) IsOut() bool {
	return s.Facts.GetRefusal() != "" || s.Paused || s.IsDown()
}

// Region is what is known about a region.
type Region struct {
	Region    *metapb.Region
	HasLeader bool
	// Down has the stores with a replica of this region that is not working.
	Down []uint64
	// Receiving has the stores whose replica works, but lacks committed data beyond a normal lag. Lags says what, if that is known.
	Receiving []uint64
	Lags      map[uint64]Lag
	// Silent has the stores that the leader has not heard from for an election timeout. They may not count as down yet.
	Silent []uint64
	// Unknown means that no leader has answered, although there may be one.
	Unknown bool
}

// AddLag records that the replica on a store is behind, unless it is down.
func (r *Region) AddLag(storeID uint64, lag Lag) {
	if r.isDown(storeID) {
		return
	}
	if r.Lags == nil {
		r.Lags = map[uint64]Lag{}
	}
	r.Receiving, r.Lags[storeID] = append(r.Receiving, storeID), lag
}

func (r *Region) isDown(storeID uint64) bool { return slices.Contains(r.Down, storeID) }

// Problem is something that an operator should know. With State Healthy, it is only information.
type Problem struct {
	State State  `json:"state"`
	Text  string `json:"text"`
}

// Report is the state of a cluster. The problems are sorted, the worst one first.
type Report struct {
	State State
	// Summary is the worst problem, or says that there is none.
	Summary  string
	Problems []Problem
	// Unknown means that the state of some regions is not known. They count as unavailable.
	Unknown bool
	// RefusesWrites means that some regions serve only reads and deletes, because too few of their voters have room.
	RefusesWrites bool
	// Stores has a verdict on each store, by id.
	Stores map[uint64]Verdict
	// Risk names the stores whose failure would stop a region of a degraded cluster. It is empty if there are none.
	Risk string
}

// Verdict is what follows for one store. Each text is a clause that names the cause, and is empty if there is none.
type Verdict struct {
	// Needed is why the store must not stop.
	Needed string
	// NoLeaders and NoReplicas are why it should get no leader, and no new replica.
	NoLeaders, NoReplicas string
	// Retired means that it does not answer, and that no region needs it any more.
	Retired bool
}

func (r *Report) add(state State, format string, args ...any) {
	r.Problems = append(r.Problems, Problem{state, fmt.Sprintf(format, args...)})
}

// Add adds a problem that does not follow from the stores and regions.
func (r *Report) Add(p Problem) {
	r.Problems = append(r.Problems, p)
	r.sort()
}

// sort sorts the problems and updates what follows from the worst one.
func (r *Report) sort() {
	slices.SortStableFunc(r.Problems, func(a, b Problem) int { return cmp.Compare(b.State, a.State) })
	if len(r.Problems) > 0 && r.Problems[0].State > Healthy {
		r.State, r.Summary = r.Problems[0].State, r.Problems[0].Text
	}
}

// Check examines a cluster. The regions are in key order.
func Check(stores []Store, regions []Region) Report {
	r, c := Report{}, newCluster(stores, regions, len(regions))
	blamed := r.checkLeaders(c)
	r.checkCoverage(stores, regions)
	r.checkRoom(c)
	r.checkReplicas(c, blamed)
	r.checkVoterCounts(c)
	r.checkStores(c)
	r.checkVersions(stores)
	if r.sort(); r.State == Healthy {
		r.Summary = describeHealthy(regions)
	}
	r.judgeStores(c)
	return r
}

// CheckView is Check for what one store knows: some of the total regions that it has, and the stores of their members.
func CheckView(stores []Store, regions []Region, total int) Report {
	r, c := Report{}, newCluster(stores, regions, total)
	blamed := r.checkLeaders(c)
	r.checkRoom(c)
	r.checkReplicas(c, blamed)
	r.checkStores(c)
	r.sort()
	return r
}

// CheckTroubled examines regions without a leader or with members that are down or behind, of the total that one store has.
func CheckTroubled(regions []Region, total int) Report {
	var ids []uint64
	for i := range regions {
		ids = slices.Concat(ids, regions[i].Down, regions[i].Receiving)
		slices.Sort(ids)
		ids = slices.Compact(ids)
	}
	var stores []Store
	for _, id := range ids {
		isDown := slices.ContainsFunc(regions, func(r Region) bool { return r.isDown(id) })
		stores = append(stores, Store{ID: id, Answers: !isDown, Unreachable: isDown})
	}
	return CheckView(stores, regions, total)
}

// cluster is the input of a check.
type cluster struct {
	stores  []Store
	byID    map[uint64]Store
	regions []Region
	total   int // of the regions, with those that are left out
	cuts    []link
	// namedCuts has the cuts that a problem names already.
	namedCuts map[link]bool
}

func newCluster(stores []Store, regions []Region, total int) *cluster {
	c := &cluster{stores: stores, byID: map[uint64]Store{}, regions: regions, total: total, namedCuts: map[link]bool{}}
	for _, s := range stores {
		c.byID[s.ID] = s
	}
	c.cuts = c.findCuts()
	return c
}

func (c *cluster) factsOf(storeID uint64) *rpcpb.StoreFacts { return c.byID[storeID].Facts }

// checkStores reports cut links, and what each store says about itself.
func (r *Report) checkStores(c *cluster) {
	r.checkLinks(c)
	for _, s := range c.stores {
		problems := slices.Clone(s.Problems)
		for _, problem := range ProblemsOf(s.Facts) {
			if !slices.Contains(problems, problem) {
				problems = append(problems, problem)
			}
		}
		for _, problem := range problems {
			r.add(Degraded, "S%d: %s", s.ID, problem)
		}
	}
}

// describeHealthy says how many failures the cluster survives.
func describeHealthy(regions []Region) string {
	least, fewest := fewestVoters(regions)
	switch total := len(regions); {
	case least >= region.VotersForFailover && total == 1:
		return "the cluster is healthy: its region is fully replicated"
	case least >= region.VotersForFailover:
		return fmt.Sprintf("the cluster is healthy: all %d regions are fully replicated", total)
	case total == 1 && least == 1:
		return "the cluster is healthy, but its region is on a single store, which must not fail"
	case total == 1:
		return "the cluster is healthy, but its region is on only 2 stores, neither of which may fail"
	case least == 1:
		return fmt.Sprintf("the cluster is healthy, but %s is on a single store, which must not fail", each(fewest, total))
	default:
		return fmt.Sprintf("the cluster is healthy, but %s is on only 2 stores, neither of which may fail", each(fewest, total))
	}
}

// checkLeaders reports the regions without a known leader, and returns the stores that it names as the cause.
func (r *Report) checkLeaders(c *cluster) (blamed map[uint64]bool) {
	blamed = map[uint64]bool{}
	var leaderless, unknown groups
	for i := range c.regions {
		switch of := &c.regions[i]; {
		case of.HasLeader:
		case of.Unknown:
			unknown.add(c.whyUnknown(of.Region), of)
		default:
			leaderless.add(c.whyNoLeader(of), of)
			if _, needed, _ := LostVoters(of.Region, of.isDown); needed == 0 {
				continue // The reason names no store.
			}
			for _, id := range of.Down {
				blamed[id] = true
			}
		}
	}
	for reason, ids := range leaderless.all {
		r.add(Unavailable, "%s: %s", subject(ids, c.total, "has no leader", "have no leader"), reason)
	}
	for reason, ids := range unknown.all {
		r.Unknown = true
		r.add(Unavailable, "%s: %s", subject(ids, c.total, "is in an unknown state", "are in an unknown state"), reason)
	}
	return blamed
}

// groups collects regions by what is wrong with them, so that each cause takes one sentence.
type groups struct {
	reasons []string
	ids     map[string][]uint64
}

func (g *groups) add(reason string, r *Region) {
	if g.ids == nil {
		g.ids = map[string][]uint64{}
	}
	if g.ids[reason] == nil {
		g.reasons = append(g.reasons, reason)
	}
	g.ids[reason] = append(g.ids[reason], r.Region.GetId())
}

func (g *groups) all(yield func(reason string, regionIDs []uint64) bool) {
	for _, reason := range g.reasons {
		if !yield(reason, g.ids[reason]) {
			return
		}
	}
}

// each returns "each of the 5 regions" or "each of 2 of the 5 regions".
func each(count, total int) string {
	switch count {
	case total:
		return fmt.Sprintf("each of the %d regions", total)
	case 1:
		return fmt.Sprintf("one of the %d regions", total)
	}
	return fmt.Sprintf("each of %d of the %d regions", count, total)
}

// namedMax is how many regions a sentence names one by one.
const namedMax = 3

// subject puts "region 1", "regions 1 and 2" or "7 of 20 regions" before the form of a predicate that fits.
func subject(ids []uint64, total int, has, have string) string {
	if len(ids) == 1 {
		return fmt.Sprintf("region %d %s", ids[0], has)
	}
	if len(ids) <= namedMax {
		var names []string
		for _, id := range ids {
			names = append(names, fmt.Sprint(id))
		}
		return fmt.Sprintf("regions %s %s", words.List(names), have)
	}
	return fmt.Sprintf("%d of %d regions %s", len(ids), total, have)
}

// LostVoters returns the voters that are down if the others are no quorum, how many of them are needed for one, and how many voters there
// are. In a joint configuration, it is about the half that lacks more. With a quorum, needed is 0.
func LostVoters(r *metapb.Region, isDown func(storeID uint64) bool) (down []uint64, needed, voters int) {
	for _, configuration := range region.Voters(r) {
		lost := slices.DeleteFunc(slices.Clone(configuration), func(id uint64) bool { return !isDown(id) })
		if lacking := len(lost) - (len(configuration)-1)/2; lacking > needed {
			down, needed, voters = lost, lacking, len(configuration)
		}
	}
	return down, needed, voters
}

// checkCoverage reports keys that are in no known region.
func (r *Report) checkCoverage(stores []Store, regions []Region) {
	var silent []uint64
	areDown := true
	for _, s := range stores {
		if !s.Answers {
			silent = append(silent, s.ID)
			areDown = areDown && s.IsDown()
		}
	}
	where := ""
	if !areDown {
		where = fmt.Sprintf("; %s may have it", words.List(words.Stores(silent)))
	} else if len(silent) > 0 {
		where = fmt.Sprintf("; %s may have it, but must be started first", words.List(words.Stores(silent)))
	}
	for _, gap := range Gaps(regions) {
		keys := fmt.Sprintf("the keys from %q to %q", gap.GetStartKey(), gap.GetEndKey())
		switch {
		case len(regions) == 0:
			keys = "any key"
		case len(gap.GetEndKey()) == 0:
			keys = fmt.Sprintf("the keys from %q on", gap.GetStartKey())
		case len(gap.GetStartKey()) == 0:
			keys = fmt.Sprintf("the keys before %q", gap.GetEndKey())
		}
		r.add(Unavailable, "no store that answers has the region of %s%s", keys, where)
	}
}

// Gaps returns the key ranges between regions, which are in key order.
func Gaps(regions []Region) (gaps []*metapb.Region) {
	var end []byte
	for i := range regions {
		if start := regions[i].Region.GetStartKey(); bytes.Compare(start, end) > 0 {
			gaps = append(gaps, &metapb.Region{StartKey: end, EndKey: start})
		}
		if end = regions[i].Region.GetEndKey(); len(end) == 0 {
			return gaps
		}
	}
	return append(gaps, &metapb.Region{StartKey: end})
}

// IsRetired reports whether a store that does not answer is no longer needed: it has no replica of any region. Its id stays known for ever,
// because ids are never used again.
func IsRetired(s Store, regions []Region) bool {
	return !s.Answers && !s.Paused && len(Gaps(regions)) == 0 && !hasReplica(s.ID, regions)
}

func hasReplica(storeID uint64, regions []Region) bool {
	return slices.ContainsFunc(regions, func(r Region) bool { return region.PeerOn(r.Region, storeID) != nil })
}

// checkVersions mentions an upgrade that is not complete.
func (r *Report) checkVersions(stores []Store) {
	var versions []string
	by := map[string][]uint64{}
	for _, s := range stores {
		if s.Version == "" {
			continue
		}
		if by[s.Version] == nil {
			versions = append(versions, s.Version)
		}
		by[s.Version] = append(by[s.Version], s.ID)
	}
	if len(versions) < 2 {
		return
	}
	var parts []string
	for _, version := range versions {
		parts = append(parts, fmt.Sprintf("%s (%s)", version, strings.Join(words.Stores(by[version]), ", ")))
	}
	r.add(Healthy, "the stores run different versions, %s: complete the upgrade", words.List(parts))
}
