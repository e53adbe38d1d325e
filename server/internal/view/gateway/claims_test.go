package gateway

import (
	"cmp"
	"encoding/json"
	"flag"
	"math"
	"math/rand/v2"
	"os"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/generate"
	"raftplay/internal/testing/skip"
	"raftplay/server/internal/live/journal"
	"raftplay/server/internal/view/history"
)

var (
	firstSeed  = flag.Uint64("first-seed", 1, "of the simulated clusters that are watched")
	lastSeed   = flag.Uint64("last-seed", 1, "of the simulated clusters that are watched")
	claimsFile = flag.String("claims", "", "`file` for what viewers have received of them, and the truth, as ui/tools/claims reads it")
)

// watchedRun is a line of that file. Its messages are encoded.
type watchedRun struct {
	Seed uint64 `json:"seed"`
	// ZeroMicros is the time of day at which the run begins.
	ZeroMicros int64 `json:"zeroMicros"`
	ClocksJump bool  `json:"clocksJump"`
	// Connections has the frames of each of a viewer's connections, and Past is what a recording gets at the end.
	Connections [][][]byte `json:"connections"`
	Past        []byte     `json:"past"`
	// Truth is a frame with the events of the run, without those of logs, disks and clients, but with prompt commits.
	Truth []byte `json:"truth"`
}

type tape []*sessionpb.Event

func (t *tape) Event(e *sessionpb.Event) { *t = append(*t, proto.CloneOf(e)) }

// Simulated clusters with all kinds of faults are shown by a real gateway, which is opened late and restarted, and has to leave out events.
// `make live-claims` compares what the page makes of that with the truth.
func TestEveryLeaderThatAJournalKnowsIsListedOnce(t *testing.T) {
	skip.UnderRace(t)
	var lines *json.Encoder
	if *claimsFile != "" {
		file, err := os.Create(*claimsFile)
		if err != nil {
			t.Fatal(err)
		}
		defer file.Close()
		lines = json.NewEncoder(file)
	}
	for seed := *firstSeed; seed <= *lastSeed; seed++ {
		run := generate.Faults.Run(seed)
		if seed%4 == 0 {
			run = generate.Balances.Run(seed)
		}
		var events tape
		if _, err := sim.Play(run, &events); err != nil {
			t.Fatal(err)
		}
		var watched *watchedRun
		synctest.Test(t, func(t *testing.T) {
			watched = watchTape(t, seed, events)
			if t.Failed() {
				t.Logf("repeat: go test ./server/internal/view/gateway -run '^%s$' -first-seed %d -last-seed %d", t.Name(), seed, seed)
			}
		})
		if lines == nil {
			continue
		}
		if err := lines.Encode(watched); err != nil {
			t.Fatal(err)
		}
	}
}

func watchTape(t *testing.T, seed uint64, events tape) *watchedRun {
	chance := rand.New(rand.NewPCG(seed, 61))
	length := time.Duration(events[len(events)-1].GetTimeMicros()) * time.Microsecond
	someTime := func(most time.Duration) time.Duration { return time.Duration(chance.Int64N(int64(most))) }
	limits := Limits{EventsPerSecondMax: []int{200, 1_000, 20_000}[chance.IntN(3)]}
	stores := &tapedStores{
		began: time.Now(), chance: rand.New(rand.NewPCG(seed, 62)), keepsJournals: seed%7 != 3, clocksJump: seed%5 == 2,
		keepsReserves: seed%3 != 0, bootID: []string{"", "", "the same"}[seed%3],
		stores: map[uint64]*tapedStore{}, flights: map[uint64]tapedFlight{},
	}
	watched := &watchedRun{Seed: seed, ZeroMicros: stores.began.UnixMicro(), ClocksJump: stores.clocksJump, Truth: encodeTruth(events)}
	var playing sync.WaitGroup
	playing.Go(func() { stores.play(events) })
	defer stores.close()
	defer playing.Wait()

	// The last gateway has time to notice all that has happened.
	const settle = 7 * time.Second
	ends := []time.Duration{length + settle}
	if chance.IntN(2) == 0 {
		ends = []time.Duration{someTime(length), length + settle}
	}
	for i, end := range ends {
		left := func() time.Duration { return max(min(end, length)-time.Since(stores.began), time.Millisecond) }
		time.Sleep(someTime(left()) / 2)
		g, err := Open(Config{Cluster: stores, Remembers: true, Limits: limits})
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(someTime(left()) / 2)
		v := attach(t, g, viewer, nil)
		var frames [][]byte
		for len(frames) == 0 || time.Since(stores.began) < end {
			frames = append(frames, appendProto(nil, v.request()))
		}
		watched.Connections = append(watched.Connections, frames)
		if i == len(ends)-1 {
			v.request(&sessionpb.Command{Id: 1, Command: &sessionpb.Command_GetPast{GetPast: &sessionpb.GetPast{}}})
			v.until("the past", func() bool { return v.replies[1] != nil })
			watched.Past = v.replies[1].GetPast()
			checkLeaders(t, g, stores, events)
		}
		if err := g.Close(); err != nil {
			t.Error(err)
		}
	}
	return watched
}

type leaderTerm struct{ regionID, term uint64 }

func checkLeaders(t *testing.T, g *Gateway, stores *tapedStores, events tape) {
	elected := map[leaderTerm]uint64{}
	for _, e := range events {
		if c := e.GetRoleChanged(); c.GetRole() == sessionpb.Role_ROLE_LEADER {
			elected[leaderTerm{c.GetRegionId(), c.GetTerm()}] = e.GetStoreId()
		}
	}
	g.watch.mu.Lock()
	told := g.watch.history.whole
	g.watch.mu.Unlock()
	listed := map[leaderTerm]int{}
	for _, entry := range told.Entries {
		for _, e := range entry.Events {
			if of := (leaderTerm{e.RegionID, e.Term}); e.Kind == history.KindLeader {
				if listed[of]++; listed[of] > 1 || elected[of] != e.StoreID {
					t.Errorf("%q is listed %d times, and S%d was elected", e.Text, listed[of], elected[of])
				}
			}
		}
	}
	var follower history.Follower
	follower.Next(told, math.MaxInt64)
	if again, _ := follower.Next(told, math.MaxInt64); len(again) > 0 {
		t.Errorf("--follow would print this again and again: %v", again)
	}
	// Otherwise, journals that record no leader at all would pass.
	if stores.keepsJournals && len(listed) == 0 {
		t.Errorf("none of %d leaders is listed", len(elected))
	}
	for _, s := range stores.stores {
		if s.process == nil || s.clock.isPaused() {
			continue
		}
		data, _ := s.file.Load(2 * journal.BytesMax)
		records, _ := journal.Decode(data)
		for _, r := range records {
			if of := (leaderTerm{r.GetRegionId(), r.GetTerm()}); r.GetRole().GetLeaderStore() != 0 && listed[of] == 0 {
				t.Errorf("the journal of S%d knows a leader of region %d in term %d, who is not listed", s.id, of.regionID, of.term)
			}
		}
	}
}

// promptMicrosMax is how soon after its first write an entry must be committed to show that its region
// serves. A slower one may have got most of its acknowledgements before a fault.
const promptMicrosMax = 300_000

func encodeTruth(events tape) []byte {
	truth := &sessionpb.Frame{}
	type position struct{ regionID, index uint64 }
	writtenAt := map[position]int64{}
	for _, e := range events {
		switch b := e.GetBody().(type) {
		case *sessionpb.Event_WriteStarted:
			for _, w := range b.WriteStarted.GetPeers() {
				for i := range uint64(len(w.GetEntries())) {
					at := position{w.GetRegionId(), w.GetFirstIndex() + i}
					writtenAt[at] = cmp.Or(writtenAt[at], e.GetTimeMicros())
				}
			}
		case *sessionpb.Event_Committed:
			at := position{b.Committed.GetRegionId(), b.Committed.GetIndex()}
			if e.GetTimeMicros()-writtenAt[at] <= promptMicrosMax {
				truth.Events = append(truth.Events, e)
			}
		case *sessionpb.Event_Written, *sessionpb.Event_Synced, *sessionpb.Event_Applied,
			*sessionpb.Event_ProgressChanged, *sessionpb.Event_OperationStarted, *sessionpb.Event_OperationSent, *sessionpb.Event_OperationEnded:
		default:
			truth.Events = append(truth.Events, e)
		}
	}
	return appendProto(nil, truth)
}
