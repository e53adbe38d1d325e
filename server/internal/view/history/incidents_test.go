package history

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	journalpb "raftplay/core/pb/journalpb/v1"
	metapb "raftplay/core/pb/metapb/v1"
	"raftplay/server/internal/live/journal"
)

const (
	linkLost = journalpb.RecordKind_RECORD_KIND_LINK_LOST
	linkBack = journalpb.RecordKind_RECORD_KIND_LINK_BACK
	refused  = journalpb.RecordKind_RECORD_KIND_REFUSED
	heard    = journalpb.RecordKind_RECORD_KIND_HEARD
	stop     = journalpb.RecordKind_RECORD_KIND_STOP
)

// note has a store record something about another one.
func (s *script) note(storeID uint64, kind journalpb.RecordKind, other uint64, at float64) {
	s.add(storeID, at, &journalpb.Record{Kind: kind, OtherStore: other})
}

// miss has a store notice after a second that another one is silent.
func (s *script) miss(storeID, other uint64, since float64) {
	silence := journalpb.RecordKind_RECORD_KIND_SILENCE
	s.add(storeID, since+1, &journalpb.Record{Kind: silence, OtherStore: other, SinceMicros: micros(since)})
}

func (s *script) stepDown(storeID, term uint64, at float64) {
	s.role(storeID, 1, term, at, &journalpb.RoleChange{Role: follower, RoleBefore: leader, TermBefore: term})
}

// followed returns the new events of a history, such as "down 3" or "link_lost 1 3".
func followed(f *Follower, s *History) (lines []string) {
	events, _ := f.Next(s, s.now)
	for _, e := range events {
		lines = append(lines, strings.ReplaceAll(fmt.Sprint(e.Kind, " ", e.StoreID, e.OtherStore), " 0", ""))
	}
	return lines
}

func wantFollowed(t *testing.T, f *Follower, s *History, want ...string) {
	t.Helper()
	if got := followed(f, s); !slices.Equal(got, want) {
		t.Errorf("the new events are %q, want %q", got, want)
	}
}

func TestAPartitionIsNeverToldAsAnOutage(t *testing.T) {
	s := newScript(1)
	s.cut(3, 1, 60)
	s.cut(3, 2, 60.1)
	s.link(3, 70, linkBack)
	s.note(3, linkBack, 1, 70.1)
	s.note(3, linkBack, 2, 70.1)
	var f Follower
	followed(&f, s.tell(59))
	var lines []string
	for at := 59.0; at < 80; at += 0.1 {
		lines = append(lines, followed(&f, s.tell(at))...)
	}
	slices.Sort(lines)
	want := []string{
		"link_back 1 3", "link_back 2 3", "link_back 3 1", "link_back 3 2",
		"link_lost 1 3", "link_lost 2 3", "link_lost 3 1", "link_lost 3 2",
	}
	if !slices.Equal(lines, want) {
		t.Errorf("the events are %q, want %q", lines, want)
	}
}

func TestAStoreThatOnlySeemedDownIsBack(t *testing.T) {
	s := newScript(1)
	var f Follower
	followed(&f, s.tell(59))
	s.link(3, 60, linkLost)
	wantFollowed(t, &f, s.tell(65, 3), "down 3", "link_lost 1 3", "link_lost 2 3")
	s.link(3, 70, linkBack)
	wantFollowed(t, &f, s.tell(71), "link_back 1 3", "link_back 2 3", "back 3")
	wantFollowed(t, &f, s.tell(90))
}

func TestAStoreThatAnotherOneReachesRuns(t *testing.T) {
	s := newScript(1)
	s.note(2, linkLost, 3, 60)
	s.refusing = []uint64{3}
	wantEntries(t, s.tell(62, 3))
	wantEntries(t, s.tell(70, 3), "03:01:00 S2 lost contact with S3, although they were running. Contact has not been restored.")
}

func TestASilenceBetweenTwoFollowersIsNoFault(t *testing.T) {
	s := newScript(1)
	s.miss(2, 1, 60)
	s.elect(1, 3, 2, 2, 61.5)
	s.add(1, 63, &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_PAUSE, SinceMicros: micros(60)})
	s.role(1, 1, 2, 63.01, &journalpb.RoleChange{Role: follower, RoleBefore: leader, TermBefore: 1, LeaderStore: 3})
	s.miss(1, 2, 63) // Nobody answers the last heartbeats of a former leader.
	wantEntries(t, s.tell(120), "03:01:00 No key was served for 1.4 s. S1 stopped running. S3 was elected 1.5 s later. "+
		"S1 came back at 03:01:03, after 2.9 s. S1 had been suspended, or the machine was asleep or overloaded.")
}

func TestALostMajorityIsCertainOnlyIfTheStoresAreKnownToBeDown(t *testing.T) {
	s := newScript(1)
	for _, id := range []uint64{2, 3} {
		s.note(1, linkLost, id, 60)
		s.note(1, refused, id, 60)
	}
	s.stepDown(1, 1, 62)
	const cause = " S2 and S3 stopped answering. S1, which heard from no majority, stepped down 2.0 s later. " +
		"S2 and S3 have not come back."
	wantEntries(t, s.tell(78, 2, 3), "03:01:00 Perhaps no key has been served for 18 s: too few stores answer to be sure."+
		cause+" S2 and S3 may be down, suspended or cut off.")
	s.refusing = []uint64{2, 3}
	wantEntries(t, s.tell(78, 2, 3), "03:01:00 No key has been served for 18 s."+cause)
}

func TestTheCostIsToldWithTheFaultThatTookTheMajority(t *testing.T) {
	s := newScript(1)
	s.kill(3, 30)
	s.note(1, linkLost, 2, 60)
	s.stepDown(1, 1, 62)
	s.start(2, 77)
	s.note(1, linkBack, 2, 77)
	s.elect(1, 1, 2, 2, 78)
	s.restart(3, 100)
	wantLastElectionIn(t, s.tell(120), "No key was served for 18 s. S2 stopped answering. That overlapped with an outage of S3.")
}

func TestAnOutageOfAllStoresIsToldAsFarAsItIsKnown(t *testing.T) {
	for hasStamps, want := range map[bool]string{
		true: "03:01:00 No key was served for about 21 s. S1, S2 and S3 stopped answering. " +
			"S1 and S2 came back at 03:01:20, after about 19 s. S1 was elected at 03:01:21. S3 came back at 03:01:34, after about 33 s.",
		false: "03:00:50 No key was served for between 1.5 s and 32 s. S1, S2 and S3 stopped answering at some time before 03:01:20. " +
			"S1 and S2 came back at 03:01:20, after at most 30 s. S1 was elected at 03:01:21. " +
			"S3 came back at 03:01:34, after between 14 s and 44 s.",
	} {
		s := newScript(1)
		for i, at := range []float64{80, 80, 94} {
			s.add(uint64(i+1), 50, &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_COUNTS})
			s.start(uint64(i+1), at)
			if start := s.copies[i].Records[len(s.copies[i].Records)-1]; hasStamps {
				start.RanUntilMicros, start.EndedByMicros = micros(60.1), micros(61.1)
			}
		}
		s.elect(1, 1, 2, 2, 81.5)
		for _, id := range []uint64{1, 2} {
			s.add(id, 82.3, &journalpb.Record{Kind: linkLost, OtherStore: 3, SinceMicros: micros(80.2)})
		}
		s.link(3, 94.1, linkBack)
		wantEntries(t, s.tell(120), want+" S1, S2 and S3 had probably crashed or been killed: their journals record no shutdown.")
	}
}

func TestASilenceBeforeACrashProvesNoDowntime(t *testing.T) {
	s := newScript(1)
	s.miss(2, 1, 60) // S1 still has the majority with S3.
	s.kill(1, 65)
	s.elect(1, 3, 2, 2, 66.5)
	s.restart(1, 80)
	wantLastElectionIn(t, s.tell(120), "No key was served for between 1.5 s and 6.5 s.")
}

func TestRegionsWithOtherLeadersAreNotCounted(t *testing.T) {
	s := newScript(60)
	for regionID := range uint64(3) {
		s.elect(regionID+1, 3, 2, 2, 30)
		s.elect(regionID+1, 1, 2, 3, 61.5+float64(regionID)/2)
	}
	s.kill(3, 60)
	s.restart(3, 80)
	wantLastElectionIn(t, s.tell(120), "3 of 60 regions had no leader for about 2.0 s. S3 stopped answering.")
}

func TestVotesThatHaveMadeRoomProveNoDowntime(t *testing.T) {
	s := newScript(1).failOver(1)
	for id := range uint64(2) {
		c := &s.copies[id]
		c.Records = slices.DeleteFunc(c.Records, func(r *journalpb.Record) bool { return journal.ClassOf(r) == journal.OfVotes })
		s.add(id+1, 2_000, &journalpb.Record{
			Kind: journalpb.RecordKind_RECORD_KIND_SENT, RegionId: 1, Ballot: &journalpb.Ballot{}, IsOldest: true,
		})
	}
	// Only the missing journal knows that S3 has led ever since.
	wantEntries(t, s.tell(3_600, 3), "03:12:07 S1 stopped answering. S1 came back at 03:14:40, after 2 min 33 s. S1"+probablyCrashed)
}

func TestACrashLoopIsOneEntry(t *testing.T) {
	s := newScript(1)
	for at := 60.0; at < 90; at += 5 {
		s.kill(3, at)
		s.restart(3, at+3)
	}
	const loop = "03:01:00 S3 stopped answering. That happened 6 times, most recently at 03:01:25. "
	wantEntries(t, s.tell(120), loop+"S3 came back at 03:01:28, after 3.0 s. S3"+probablyCrashed+harmless)
	s.refusing = []uint64{3}
	wantEntries(t, s.tell(87, 3), loop+"S3 has not come back.")
}

func TestARollingRestartIsOneEntry(t *testing.T) {
	s := newScript(1)
	for i, id := range []uint64{3, 2, 1} {
		at := 60 + 10*float64(i)
		s.note(id, stop, 0, at)
		s.kill(id, at)
		s.restart(id, at+2)
	}
	s.elect(1, 2, 3, 2, 81.5)
	wantEntries(t, s.tell(120), "03:01:00 No key was served for 1.5 s. "+
		"S3, S2 and S1 were restarted one after another within 22 s, and each was away for at most 2.0 s. S2 was elected 22 s later.")
}

func TestAProblemThatGetsWorseHasNotEnded(t *testing.T) {
	s := newScript(1)
	for i, text := range []string{"the disk of S2 is nearly full", "the disk of S2 is full"} {
		s.add(2, 60+float64(i), &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_HEALTH, Text: text})
	}
	wantEntries(t, s.tell(120),
		"03:01:00 S2 reported a problem: the disk of S2 is nearly full. At 03:01:01, S2 reported: the disk of S2 is full.")
}

// move records the steps in which S4 takes the place of S3.
func (s *script) move(regionID uint64, at float64, movesFrom uint64) {
	const voter = metapb.PeerRole_PEER_ROLE_VOTER
	var before *metapb.Region
	for step, roles := range [][]metapb.PeerRole{
		{voter, voter, voter},
		{voter, voter, voter, metapb.PeerRole_PEER_ROLE_LEARNER},
		{voter, voter, metapb.PeerRole_PEER_ROLE_LEAVING_VOTER, metapb.PeerRole_PEER_ROLE_INCOMING_VOTER},
		{voter, voter, noRole, voter},
	} {
		now := &metapb.Region{Id: regionID, RegionEpoch: &metapb.RegionEpoch{ConfVer: uint64(step + 1), Version: 1}, Joint: step == 2}
		for i, role := range roles {
			if role != noRole {
				now.Peers = append(now.Peers, &metapb.Peer{Id: uint64(101 + i), StoreId: uint64(i + 1), Role: role})
			}
		}
		if step > 0 {
			now.Peers[len(now.Peers)-1].MovesFromStore = movesFrom
			members := journalpb.RecordKind_RECORD_KIND_MEMBERS
			s.add(1, at+5*float64(step-1), &journalpb.Record{Kind: members, RegionId: regionID, Region: now, RegionBefore: before})
		}
		before = now
	}
}

func TestAReplacedStoreIsNoLongerMissed(t *testing.T) {
	s := newScript(2)
	s.kill(3, 60)
	s.move(1, 120, 0)
	s.move(2, 120, 0)
	told := s.tell(300, 3)
	wantEntries(t, told,
		"03:01:00 S3 stopped answering. S3 was replaced by S4 at 03:02:10."+harmless,
		"03:02:00 S4 has replaced S3 in 2 regions. That took 5.0 s.")
	if lines := followed(&Follower{}, told); !slices.Contains(lines, "retired 3") {
		t.Errorf("no event ends the outage: %q", lines)
	}
	if told.Entries[1].IsOngoing || len(told.Notes) > 0 {
		t.Errorf("the outage goes on, or there are the notes %v", told.Notes)
	}
}

func TestABalanceIsOneEntryWithItsTransfers(t *testing.T) {
	s := newScript(3)
	s.move(1, 120, 3)
	s.move(2, 120, 3)
	s.add(1, 126, &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_TRANSFER, RegionId: 3, OtherStore: 2})
	s.elect(3, 2, 1, 2, 126.01)
	wantEntries(t, s.tell(300),
		"03:02:00 A balance moved 2 replicas from S3 to S4. That took 5.0 s. S1 handed the leadership to S2 in region 3.")
}

func TestAStoreThatOnlyTheReaderStillMissesIsBack(t *testing.T) {
	s := newScript(1)
	s.kill(3, 60)
	s.link(3, 70, linkBack)
	var reader journal.Copy
	reader.IsObserved = true
	reader.Observe(&journalpb.Record{Kind: linkLost, OtherStore: 3}, micros(60))
	var f Follower
	followed(&f, s.tell(59))
	var lines []string
	for at := 60.0; at < 90; at += 0.25 {
		lines = append(lines, followed(&f, Tell(append(s.read(at, 3), reader), 0, micros(at)))...)
	}
	want := []string{"down 3", "link_lost 1 3", "link_lost 2 3", "back 3", "link_back 1 3", "link_back 2 3"}
	if !slices.Equal(lines, want) {
		t.Errorf("the events are %q, want %q", lines, want)
	}
}

func TestPeriodsThatTouchAreFollowedOnce(t *testing.T) {
	s := &History{now: micros(90)}
	for _, during := range []span{{micros(60), micros(70)}, {micros(70), forever}} {
		p := period{span: during, begin: Event{Micros: during.from, Kind: KindDown, StoreID: 3}}
		if during.to != forever {
			p.end = Event{Micros: during.to, Kind: KindBack, StoreID: 3}
		}
		s.addPeriod(p, &incident{}, &incident{})
	}
	var f Follower
	wantFollowed(t, &f, s, "down 3", "back 3", "down 3")
	wantFollowed(t, &f, s)
}

func TestADoubtDoesNotReopenADowntime(t *testing.T) {
	tell := func(to int64) *History {
		s := &History{now: micros(90)}
		p := period{span: span{micros(60), to}, provenTo: micros(70)}
		p.begin = Event{Micros: p.from, Kind: KindUnavailable}
		p.end = Event{Micros: to, Kind: KindAvailable}
		s.addPeriod(p, &incident{}, &incident{})
		return s
	}
	var f Follower
	wantFollowed(t, &f, tell(micros(70)), "unavailable", "available")
	wantFollowed(t, &f, tell(micros(80)))
}

func TestOneJournalDoesNotShowThatAFaultWasHarmless(t *testing.T) {
	s := newScript(1)
	s.add(2, 70, &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_PAUSE, SinceMicros: micros(60)})
	const pause = "03:01:00 S2 stopped running. S2 came back at 03:01:10, after 10 s. " +
		"S2 had been suspended, or the machine was asleep or overloaded."
	wantEntries(t, s.tell(120), pause+harmless)
	wantEntries(t, s.tell(120, 1, 3), pause)
}

func TestARegionIsNeverSaidToHaveLostLessThanTheCluster(t *testing.T) {
	in := &incident{}
	lose := func(regionID uint64, from, to float64) {
		during := span{micros(from), micros(to)}
		in.downtimes = append(in.downtimes, &downtime{regionID: regionID, span: during, certain: []span{during}})
	}
	for regionID := range uint64(3) {
		lose(regionID, 70, 74)
		lose(regionID, 80, 84)
	}
	lose(1, 60, 61.5)
	lose(2, 60, 65)
	got := spell((&History{now: micros(120)}).describeEffects(in, 0))
	if want := "No key was served for 8.0 s in total. Region 2 had no leader for 13 s in total."; got != want {
		t.Errorf("the effects are %q, want %q", got, want)
	}
}

func TestAnOldCopyOfAStoreDoesNotHideThatItRanLater(t *testing.T) {
	s := newScript(1)
	s.note(3, stop, 0, 60)
	s.kill(3, 60)
	s.link(3, 60.3, linkBack)
	s.kill(3, 70)
	s.start(3, 80)
	wantEntries(t, s.tell(82),
		"03:01:00 S3 was stopped. S3 came back at 03:01:00, after 300 ms."+harmless,
		"03:01:10 S3 stopped answering. S3 came back at 03:01:20, after 10 s."+harmless)
}

func TestAConnectionThatOutlastsAStopShowsARestartUnlessItsStoreWasSuspended(t *testing.T) {
	for isSuspended, want := range map[bool]string{false: "after at most 500 ms.", true: "after 20 s."} {
		s := newScript(1)
		s.note(2, linkBack, 3, 0.1)
		s.note(3, stop, 0, 60)
		if isSuspended {
			s.add(2, 70, &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_PAUSE, SinceMicros: micros(55)})
		}
		s.note(2, linkLost, 3, 70)
		s.start(3, 80)
		entries := s.tell(82).Entries
		at := slices.IndexFunc(entries, func(e *Entry) bool { return e.Micros == micros(60) })
		if got := spell(entries[at].Sentences); !strings.Contains(got, want) {
			t.Errorf("the stop is told as %q, want %q", got, want)
		}
	}
}

func TestACrashBetweenTwoRestartsKeepsThemApart(t *testing.T) {
	s := newScript(1)
	s.note(3, stop, 0, 60)
	s.kill(3, 60)
	s.restart(3, 62)
	s.kill(3, 70)
	s.restart(3, 75)
	s.note(2, stop, 0, 80)
	s.kill(2, 80)
	s.restart(2, 82)
	if told := s.tell(120); len(told.Entries) != 4 {
		t.Errorf("there are %d entries, want the start and three outages", len(told.Entries))
	}
}

func TestFullDisksAreToldWithThePutsThatTheyCost(t *testing.T) {
	s := newScript(2)
	report := func(storeID uint64, at float64, text string) {
		s.add(storeID, at, &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_HEALTH, Text: text})
	}
	report(3, 60, "the disk of S3 is full")
	report(2, 65, "the disk of S2 is nearly out of inodes")
	report(2, 70, "the disk of S2 is out of inodes")
	report(3, 90, "")
	const problems = " S2 reported a problem: the disk of S2 is nearly out of inodes. " +
		"At 03:01:10, S2 reported: the disk of S2 is out of inodes."
	wantEntries(t, s.tell(80), "03:01:00 S3 reported a problem: the disk of S3 is full.",
		"03:01:05 2 of 2 regions could take no puts for the last 10 s, because too few disks have room."+problems)
	wantEntries(t, s.tell(120),
		"03:01:00 S3 reported a problem: the disk of S3 is full. S3 was well again at 03:01:30, after 30 s.",
		"03:01:05 2 of 2 regions refused puts for 20 s, because too few disks had room."+problems)
}

func TestAStopBesideAFullDiskIsToldWithThePutsThatItCost(t *testing.T) {
	s := newScript(1)
	s.add(3, 60, &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_HEALTH, Text: "the disk of S3 is full"})
	s.note(2, stop, 0, 100)
	s.kill(2, 100)
	s.restart(2, 200)
	const want = "Region 1 refused puts for 1 min 40 s, because too few disks had room. S2 was stopped."
	if got := spell(s.tell(300).Entries[2].Sentences); !strings.HasPrefix(got, want) {
		t.Errorf("the stop is told as %q, want %q", got, want)
	}
}

func TestALinkIsBackAfterARestartOfItsObserver(t *testing.T) {
	s := newScript(1)
	var f Follower
	followed(&f, s.tell(59))
	s.cut(2, 3, 60)
	wantFollowed(t, &f, s.tell(70), "link_lost 2 3", "link_lost 3 2")
	s.note(3, stop, 0, 80)
	s.start(3, 85)
	s.note(2, linkBack, 3, 85.1)
	s.note(3, linkBack, 2, 85.2)
	wantFollowed(t, &f, s.tell(100), "stop 3", "back 3", "link_back 2 3", "link_back 3 2")
}

func TestAPauseDuringAStopIsFollowedOnce(t *testing.T) {
	s := newScript(1)
	var f Follower
	followed(&f, s.tell(59))
	s.note(3, journalpb.RecordKind_RECORD_KIND_STOPPING, 0, 60)
	s.add(3, 64, &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_PAUSE, SinceMicros: micros(60.5)})
	s.note(3, stop, 0, 65)
	s.start(3, 75)
	wantFollowed(t, &f, s.tell(100), "stop 3", "down 3", "back 3", "back 3")
	wantFollowed(t, &f, s.tell(101))
}

func TestALoopThatTheJournalsHaveOnlyCountedIsNoLongOutage(t *testing.T) {
	s := newScript(1)
	s.link(3, 0.1, linkBack)
	for at := 60.0; at < 1_060; at += 10 {
		s.kill(3, at)
		s.restart(3, at+3)
	}
	copies := s.read(2_000)
	for i := range copies {
		copies[i].Records = journal.Fold(copies[i].Records, func(*journalpb.Record) bool { return true })
	}
	var all string
	for _, entry := range Tell(copies, 0, micros(2_000)).Entries {
		all += spell(entry.Sentences) + "\n"
	}
	if strings.Contains(all, " min ") || !strings.Contains(all, "That happened at least") {
		t.Errorf("a hundred outages of 3 s are told as:\n%s", all)
	}
}

func TestAConnectionThatBreaksDuringASilenceDoesNotDateIt(t *testing.T) {
	s := newScript(1)
	s.add(2, 61.9, &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_SILENCE, OtherStore: 1, SinceMicros: micros(60)})
	s.link(1, 61.8, linkLost)
	if since := s.tell(70, 1).SilentSince(1); since != micros(60) {
		t.Errorf("S1 is silent since %s", timeValue(since))
	}
}

func TestACrashJustAfterACutDoesNotTurnItIntoAnOutage(t *testing.T) {
	s := newScript(1)
	s.miss(2, 1, 60)
	s.note(2, heard, 1, 61.1)
	s.kill(1, 61.3)
	copies := s.read(65)
	copies[0] = s.read(61)[0]
	copies[0].Problem = journal.ErrNoAnswer.Error()
	var outages []string
	for _, o := range Tell(copies, 0, micros(65)).outagesOf[1][1:] {
		outages = append(outages, fmt.Sprint(o.from-micros(0), o.to == forever))
	}
	if want := []string{"61300000 true"}; !slices.Equal(outages, want) {
		t.Errorf("S1 has the outages %q, want %q", outages, want)
	}
}

func TestALeaderThatHasRestartedEndsNoDowntime(t *testing.T) {
	s := newScript(1)
	s.refusing = []uint64{1}
	var f Follower
	followed(&f, s.tell(59))
	s.kill(1, 60)
	s.note(2, refused, 1, 60)
	wantFollowed(t, &f, s.tell(60.8, 1), "down 1", "link_lost 2 1", "link_lost 3 1", "unavailable")
	s.link(1, 61, linkBack)
	wantFollowed(t, &f, s.tell(61.2, 1), "back 1", "link_back 2 1", "link_back 3 1")
}

func TestJournalsThatFallSilentEndNoDowntime(t *testing.T) {
	for _, silentAt := range []float64{59.9, 60.1} {
		s := newScript(1)
		s.note(1, stop, 0, 60)
		tell := func(at float64) *History {
			copies := s.read(silentAt)
			copies[0] = s.read(60)[0]
			copies[0].Problem = journal.ErrNoAnswer.Error()
			copies[0].FirstRefusalMicros, copies[0].LastRefusalMicros = micros(60), micros(at)
			return Tell(copies, 0, micros(at))
		}
		var f Follower
		followed(&f, newScript(1).tell(59))
		wantFollowed(t, &f, tell(61), "stop 1", "unavailable")
		wantFollowed(t, &f, tell(62))
	}
}

func TestAConnectionThatTimesOutDatesNoOutage(t *testing.T) {
	s := newScript(1)
	s.link(3, 63.5, linkLost)
	copies := s.read(64)
	copies[2] = s.read(60)[2]
	copies[2].Problem = journal.ErrNoAnswer.Error()
	wantEntries(t, Tell(copies, 0, micros(64)), "03:01:00 S3 stopped answering at some time before 03:01:03. "+
		"S3 has not come back. S3 may be down, suspended or cut off.")
}
