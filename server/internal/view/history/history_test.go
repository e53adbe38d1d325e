package history

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	journalpb "raftplay/core/pb/journalpb/v1"
	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/server/internal/live/journal"
)

const (
	follower  = sessionpb.Role_ROLE_FOLLOWER
	candidate = sessionpb.Role_ROLE_CANDIDATE
	leader    = sessionpb.Role_ROLE_LEADER
)

var night = time.Date(2026, 12, 29, 3, 0, 0, 0, time.UTC)

// script writes the journals of three stores. Its times are seconds after 03:00.
type script struct {
	copies       [3]journal.Copy
	incarnations [3]uint64
	// skews are how far the stores' clocks are ahead.
	skews   [3]time.Duration
	ballots uint64
	// refusing has the stores whose addresses refuse the reader, if their journals are missing.
	refusing []uint64
}

func micros(seconds float64) int64 { return night.UnixMicro() + int64(seconds*1e6) }

// newScript starts three stores, which elect S1 in some regions.
func newScript(regions uint64, skews ...time.Duration) *script {
	s := &script{}
	copy(s.skews[:], skews)
	for id := range uint64(3) {
		s.start(id+1, 0)
	}
	for regionID := range regions {
		s.elect(regionID+1, 1, 2, 1, 1)
	}
	return s
}

func (s *script) add(storeID uint64, at float64, r *journalpb.Record) {
	c, skew := &s.copies[storeID-1], s.skews[storeID-1].Microseconds()
	r.Incarnation, r.Number, r.Micros = s.incarnations[storeID-1], uint64(len(c.Records))+1, micros(at)+skew
	if r.SinceMicros != 0 {
		r.SinceMicros += skew
	}
	c.StoreID, c.Records = storeID, append(c.Records, r)
}

func (s *script) start(storeID uint64, at float64) {
	s.incarnations[storeID-1]++
	s.add(storeID, at, &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_START})
}

// link has the other two stores lose or regain their connections to one.
func (s *script) link(storeID uint64, at float64, kind journalpb.RecordKind) {
	for _, other := range []uint64{storeID%3 + 1, (storeID+1)%3 + 1} {
		s.add(other, at, &journalpb.Record{Kind: kind, OtherStore: storeID, SinceMicros: micros(at)})
	}
}

// cut has two stores lose their connections to each other.
func (s *script) cut(a, b uint64, at float64) {
	s.add(a, at, &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_LINK_LOST, OtherStore: b, SinceMicros: micros(at)})
	s.add(b, at, &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_LINK_LOST, OtherStore: a, SinceMicros: micros(at)})
}

func (s *script) kill(storeID uint64, at float64) {
	s.link(storeID, at, journalpb.RecordKind_RECORD_KIND_LINK_LOST)
}

func (s *script) restart(storeID uint64, at float64) {
	s.start(storeID, at)
	s.link(storeID, at+0.1, journalpb.RecordKind_RECORD_KIND_LINK_BACK)
}

func (s *script) role(storeID, regionID, term uint64, at float64, change *journalpb.RoleChange) {
	members := &metapb.Region{Id: regionID, RegionEpoch: &metapb.RegionEpoch{ConfVer: 1, Version: 1}}
	for id := range uint64(3) {
		members.Peers = append(members.Peers, &metapb.Peer{Id: 101 + id, StoreId: id + 1, Role: metapb.PeerRole_PEER_ROLE_VOTER})
	}
	s.add(storeID, at, &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_ROLE, RegionId: regionID, Term: term, Role: change, Region: members})
}

// send has a ballot arrive after half a millisecond.
func (s *script) send(from, to, regionID, term uint64, at float64, t sessionpb.MessageType) {
	s.ballots++
	ballot := &journalpb.Ballot{Id: s.ballots, Type: t}
	s.add(from, at, &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_SENT, RegionId: regionID, Term: term, OtherStore: to, Ballot: ballot})
	s.add(to, at+0.0005, &journalpb.Record{
		Kind: journalpb.RecordKind_RECORD_KIND_RECEIVED, RegionId: regionID, Term: term, OtherStore: from, OtherIncarnation: s.incarnations[from-1], Ballot: ballot,
	})
}

func (s *script) elect(regionID, winner, voter, term uint64, at float64) {
	s.role(winner, regionID, term, at, &journalpb.RoleChange{Role: candidate, RoleBefore: follower, TermBefore: term - 1, VoteStore: winner})
	s.send(winner, voter, regionID, term, at, sessionpb.MessageType_MESSAGE_TYPE_VOTE)
	s.role(voter, regionID, term, at+0.0005, &journalpb.RoleChange{Role: follower, RoleBefore: follower, TermBefore: term - 1, VoteStore: winner})
	s.send(voter, winner, regionID, term, at+0.001, sessionpb.MessageType_MESSAGE_TYPE_VOTE_RESPONSE)
	votes := []uint64{min(winner, voter), max(winner, voter)}
	s.role(winner, regionID, term, at+0.002, &journalpb.RoleChange{Role: leader, RoleBefore: candidate, TermBefore: term, LeaderStore: winner, VoteStores: votes})
	s.role(voter, regionID, term, at+0.003, &journalpb.RoleChange{Role: follower, RoleBefore: follower, TermBefore: term, LeaderStore: winner})
}

func (s *script) tell(at float64, missing ...uint64) *History {
	return Tell(s.read(at, missing...), 0, micros(at))
}

// read returns the journals at a time. That of a missing store cannot be read.
func (s *script) read(at float64, missing ...uint64) []journal.Copy {
	copies := s.copies
	for i := range copies {
		c := &copies[i]
		slices.SortStableFunc(c.Records, func(a, b *journalpb.Record) int {
			return cmp.Or(cmp.Compare(a.GetIncarnation(), b.GetIncarnation()), cmp.Compare(a.GetMicros(), b.GetMicros()))
		})
		c.Records = slices.DeleteFunc(slices.Clone(c.Records), func(r *journalpb.Record) bool {
			return r.GetIncarnation() == s.incarnations[i] && r.GetMicros()-s.skews[i].Microseconds() > micros(at)
		})
		c.ReadMicros, c.SkewMicros = micros(at), -s.skews[i].Microseconds()
		c.Offsets = map[uint64]int64{s.incarnations[i]: c.SkewMicros}
		if slices.Contains(missing, c.StoreID) {
			*c = journal.Copy{StoreID: c.StoreID, Problem: journal.ErrNoAnswer.Error()}
			if slices.Contains(s.refusing, c.StoreID) {
				c.FirstRefusalMicros, c.LastRefusalMicros = micros(at), micros(at)
			}
		}
	}
	return copies[:]
}

func spell(sentences []Sentence) (text string) {
	for _, s := range sentences {
		text += " " + s.In(time.UTC, night.UnixMicro()) + "."
	}
	return strings.TrimSpace(text)
}

// wantEntries compares all entries after the first, which is the start of the cluster.
func wantEntries(t *testing.T, s *History, want ...string) {
	t.Helper()
	var got []string
	for _, e := range s.Entries[1:] {
		got = append(got, time.UnixMicro(e.Micros).UTC().Format(time.TimeOnly)+" "+spell(e.Sentences))
	}
	if !slices.Equal(got, want) {
		t.Errorf("the entries are\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

const (
	probablyCrashed = " had probably crashed or been killed: its journal records no shutdown."
	harmless        = " No region was left without a leader."
)

func (s *script) failOver(regions uint64) *script {
	s.kill(1, 727)
	for regionID := range regions {
		s.elect(regionID+1, 3, 2, 2, 728.8)
	}
	s.restart(1, 880)
	return s
}

func TestAFailoverIsOneEntryWhateverTheClocksSay(t *testing.T) {
	for _, skews := range [][]time.Duration{nil, {time.Hour, -5 * time.Minute, 26 * time.Hour}} {
		wantEntries(t, newScript(1, skews...).failOver(1).tell(3_600),
			"03:12:07 No key was served for 1.8 s. S1 stopped answering. S3 was elected 1.8 s later. S1 came back at 03:14:40, after 2 min 33 s. S1"+probablyCrashed)
	}
}

func TestAClockThatWasSetBetweenTwoStartsIsCorrectedByTheBallots(t *testing.T) {
	s := newScript(1, 3*time.Hour)
	s.skews[0] = 0
	told := s.failOver(1).tell(3_600)
	wantEntries(t, told, "03:12:07 No key was served for 1.8 s. S1 stopped answering. S3 was elected 1.8 s later. S1 came back at 03:14:40, after 2 min 33 s. S1"+probablyCrashed)
	if got, want := spell(told.Entries[0].Sentences), "S1, S2 and S3 started. S1 was elected 1.0 s later."; got != want {
		t.Errorf("it begins with %q, want %q", got, want)
	}
}

func TestOneFailureInAThousandRegionsIsOneEntryThatUnfolds(t *testing.T) {
	const regions = 1_000
	told := newScript(regions).failOver(regions).tell(3_600)
	wantEntries(t, told, "03:12:07 No key was served for 1.8 s. S1 stopped answering. 1000 regions had new leaders within 1.8 s. S1 came back at 03:14:40, after 2 min 33 s. S1"+probablyCrashed)
	entry, leaders := told.Listed()[1], 0
	for first := 0; first < int(entry.GetEvents()); first += detailEventsMax {
		for _, e := range told.Details(entry.GetId(), first).GetEvents() {
			if want := fmt.Sprintf("S3 became the leader of region %d in term 2, elected by S2 and S3", e.GetReplay().GetRegionId()); e.GetSentence().GetText() == want {
				leaders++
			}
		}
	}
	if leaders != regions {
		t.Errorf("it unfolds to %d leaders", leaders)
	}
}

func TestAMissingJournalIsNamedAndNothingIsDrawnFromIt(t *testing.T) {
	s := newScript(1).failOver(1)
	told := s.tell(3_600, 2)
	if got, want := spell(told.Notes), "The journal of S2 cannot be read at present: there is no answer."; got != want {
		t.Errorf("the notes are %q, want %q", got, want)
	}
	replay := told.Replay(told.Entries[1].ID, 1, Stage{})
	if notes := replay.GetNotes(); len(notes) != 1 || !strings.HasPrefix(notes[0].GetText(), "The journal of S2 is missing for this time") {
		t.Errorf("the replay has the notes %v", notes)
	}
	unseen := replay.GetSegment().GetKeyframe().GetStores()[1]
	if !unseen.GetJournalMissing() || unseen.GetPeers()[0].GetRole() != sessionpb.Role_ROLE_UNSPECIFIED {
		t.Errorf("S2 is shown as %v", unseen)
	}
	for _, e := range replay.GetSegment().GetEvents() {
		if e.GetStoreId() == 2 && (e.GetRoleChanged() != nil || e.GetMessageDelivered() != nil) {
			t.Errorf("the replay has %v", e)
		}
	}
}

func TestAReplayHasTheVotesInTheirOrder(t *testing.T) {
	told := newScript(1, 0, -time.Hour, time.Hour).failOver(1).tell(3_600)
	var got []string
	for _, e := range told.Replay(told.Entries[1].ID, 1, Stage{}).GetSegment().GetEvents() {
		switch {
		case e.GetDescription() != "":
			got = append(got, e.GetDescription())
		case e.GetRoleChanged() != nil:
			got = append(got, fmt.Sprintf("S%d %s", e.GetStoreId(), e.GetRoleChanged().GetRole()))
		case e.GetMessageSent() != nil:
			got = append(got, fmt.Sprintf("S%d sends %s", e.GetStoreId(), e.GetMessageSent().GetMessage().GetType()))
		default:
			got = append(got, fmt.Sprintf("S%d receives it", e.GetStoreId()))
		}
	}
	want := []string{
		"S1 stops answering", "S3 ROLE_CANDIDATE", "S3 sends MESSAGE_TYPE_VOTE", "S2 receives it", "S2 ROLE_FOLLOWER",
		"S2 sends MESSAGE_TYPE_VOTE_RESPONSE", "S3 receives it", "S3 ROLE_LEADER", "S2 ROLE_FOLLOWER", "S1 starts",
	}
	if !slices.Equal(got, want) {
		t.Errorf("the replay has %q, want %q", got, want)
	}
}

func TestAStoreThatIsStillDownIsSaidToBe(t *testing.T) {
	s := newScript(1)
	s.kill(3, 60)
	wantEntries(t, s.tell(120, 3), "03:01:00 S3 stopped answering. S3 has not come back. S3 may be down, suspended or cut off.")
	s.refusing = []uint64{3}
	told := s.tell(120, 3)
	wantEntries(t, told, "03:01:00 S3 stopped answering. S3 has not come back.")
	if since := told.SilentSince(3); since != micros(60) {
		t.Errorf("it has been silent since %v", time.UnixMicro(since))
	}
}

func TestTheReturnOfAStoreIsListedAfterWhatHappenedMeanwhile(t *testing.T) {
	s := newScript(1)
	s.kill(3, 60)
	s.add(1, 70, &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_TRANSFER, RegionId: 1, OtherStore: 2})
	s.elect(1, 2, 1, 2, 70.01)
	s.restart(3, 80)
	wantEntries(t, s.tell(120),
		"03:01:00 S3 stopped answering. S3 came back at 03:01:20, after 20 s. S3"+probablyCrashed+harmless,
		"03:01:10 S1 handed the leadership to S2.",
		"03:01:20 S3 is back after 20 s.")
}

func TestAPauseAStopAndAProblemAreToldApart(t *testing.T) {
	s := newScript(1)
	s.add(1, 61, &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_SILENCE, OtherStore: 2, SinceMicros: micros(60)})
	s.add(2, 67, &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_PAUSE, SinceMicros: micros(60)})
	s.note(1, heard, 2, 67)
	s.add(3, 120, &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_STOP, Text: "the disk has failed"})
	s.kill(3, 120)
	s.restart(3, 150)
	s.add(2, 180, &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_HEALTH, Text: "its disk is slow"})
	s.add(2, 185, &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_HEALTH})
	wantEntries(t, s.tell(300),
		"03:01:00 S2 stopped running. S2 came back at 03:01:07, after 6.9 s. S2 had been suspended, or the machine was asleep or overloaded."+harmless,
		"03:02:00 S3 stopped because of an error: the disk has failed. S3 came back at 03:02:30, after 30 s."+harmless,
		"03:03:00 S2 reported a problem: its disk is slow. S2 was well again at 03:03:05, after 5.0 s.")
}

func TestAnElectionIsNotPutDownToAFaultThatTheLeaderSurvived(t *testing.T) {
	survived := map[string]func(*script){
		"a pause": func(s *script) {
			s.add(2, 61, &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_SILENCE, OtherStore: 1, SinceMicros: micros(60)})
			s.add(1, 61.3, &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_PAUSE, SinceMicros: micros(60)})
			s.note(2, heard, 1, 61.3)
		},
		"a slow disk": func(s *script) {
			s.add(1, 60, &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_HEALTH, Text: "its disk is slow"})
			s.add(1, 62, &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_HEALTH})
		},
		"a cut from a follower that campaigns": func(s *script) {
			s.cut(1, 3, 60)
			s.send(3, 2, 1, 2, 61.5, sessionpb.MessageType_MESSAGE_TYPE_PRE_VOTE)
		},
	}
	for name, survive := range survived {
		t.Run(name+", and then a crash", func(t *testing.T) {
			s := newScript(1)
			survive(s)
			s.kill(1, 66)
			s.elect(1, 2, 3, 2, 67.5)
			s.restart(1, 90)
			wantLastElectionIn(t, s.tell(120), "No key was served for 1.5 s. S1 stopped answering.")
		})
	}
	t.Run("a pause, and then a cut", func(t *testing.T) {
		s := newScript(1)
		survived["a pause"](s)
		s.cut(1, 2, 66)
		s.cut(1, 3, 66)
		s.elect(1, 2, 3, 2, 67.5)
		wantLastElectionIn(t, s.tell(120), "S1 lost contact with S2 and S3")
	})
}

// wantLastElectionIn checks how the entry with the last election begins.
func wantLastElectionIn(t *testing.T, s *History, beginning string) {
	t.Helper()
	got := ""
	for _, e := range s.Entries {
		if slices.ContainsFunc(e.Events, func(e Event) bool { return e.Kind == KindLeader }) {
			got = spell(e.Sentences)
		}
	}
	if !strings.HasPrefix(got, beginning) {
		t.Errorf("the election is in %q, want an entry that begins with %q", got, beginning)
	}
}

func TestTheKeyOfASplitIsEscapedAndCutBetweenCharacters(t *testing.T) {
	for key, want := range map[string]string{
		"m\u009b\u202e":               `"m\u009b\u202e"`,
		"M" + strings.Repeat("é", 40): `"M` + strings.Repeat("é", 19) + `"…`,
	} {
		s := newScript(1)
		left := &metapb.Region{Id: 1, EndKey: []byte(key)}
		s.add(1, 60, &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_SPLIT, RegionId: 1, NewRegionId: 2, Region: left})
		entries := s.tell(60.5).Entries
		if got := spell(entries[len(entries)-1].Sentences); !strings.HasPrefix(got, "Region 1 was split at "+want+", where") {
			t.Errorf("the split at %q is told as %q", key, got)
		}
	}
}
