package story

import (
	"slices"
	"strings"
	"testing"

	journalpb "raftplay/core/pb/journalpb/v1"
	"raftplay/server/internal/journal"
)

// newScriptWithoutS3 has S1 lead a region that needs both other stores.
func newScriptWithoutS3() *script {
	s := newScript(1)
	s.refusing = []uint64{3}
	s.kill(3, 30)
	s.note(1, refused, 3, 30)
	return s
}

func (s *script) pause(storeID uint64, from, to float64) {
	s.add(storeID, to, &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_PAUSE, SinceMicros: micros(from)})
}

func wantTold(t *testing.T, lines []string, line string, want bool) {
	t.Helper()
	if slices.Contains(lines, line) != want {
		t.Errorf("the events are %q; want %q among them: %v", lines, line, want)
	}
}

func spellAll(s *Story) (text string) {
	for _, e := range s.Entries {
		text += spell(e.Sentences) + "\n"
	}
	return text
}

func TestASilenceDoesNotEndWithTheJournalThatRecordsIt(t *testing.T) {
	for _, electionTimeout := range []float64{1, 10} {
		s := newScriptWithoutS3()
		end := 60.2 + electionTimeout
		silence := &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_SILENCE, OtherStore: 1, SinceMicros: micros(60)}
		s.add(2, 60+electionTimeout, silence)
		tell := func(at float64) *Story {
			copies := s.read(at, 3)
			copies[1] = s.read(end)[1]
			copies[1].Problem = journal.ErrNoAnswer.Error()
			return Tell(copies, 0, micros(at))
		}
		var f Follower
		wantTold(t, followed(&f, s.tell(end, 3)), "unavailable", true)
		inDoubt := tell(end + electionTimeout)
		wantTold(t, followed(&f, inDoubt), "available", false)
		if text := spellAll(inDoubt); !strings.Contains(text, "Perhaps no key has been served") {
			t.Error(text)
		}
		// A leader without a majority would have stepped down by now.
		wantTold(t, followed(&f, tell(end+10*electionTimeout)), "available", true)
	}
}

func TestAStoreThatWakesEndsNoDowntimeBeforeTheOtherShowsThatItRuns(t *testing.T) {
	for woken, other := range map[uint64]int{2: 0, 1: 1} {
		s := newScriptWithoutS3()
		s.pause(woken, 60, 62.5)
		copies := s.read(63, 3)
		copies[other] = s.read(59.8)[other]
		var f Follower
		lines := followed(&f, Tell(copies, 0, micros(63)))
		wantTold(t, lines, "unavailable", true)
		wantTold(t, lines, "available", false)
		wantTold(t, followed(&f, s.tell(63.5, 3)), "available", true)
	}
}

func TestACampaignDoesNotReviveASilenceThatAnOutageHasExplained(t *testing.T) {
	for _, regionID := range []uint64{1, 2} {
		s := newScript(1)
		s.miss(2, 1, 60)
		s.elect(1, 3, 2, 2, 61.5)
		s.pause(1, 60, 63)
		s.role(2, regionID, 2, 66.5, &journalpb.RoleChange{Role: candidate, RoleBefore: follower, TermBefore: 2})
		s.role(2, regionID, 2, 69, &journalpb.RoleChange{Role: follower, RoleBefore: candidate, TermBefore: 2, LeaderStore: 3})
		var f Follower
		followed(&f, s.tell(64))
		wantTold(t, followed(&f, s.tell(75)), "link_lost 2 1", false)
	}
}

func TestASilenceGoesOnIfItsObserverSoonExpectsMessagesAgain(t *testing.T) {
	s := newScript(1)
	s.miss(1, 2, 60)
	s.elect(1, 3, 1, 2, 70)
	s.elect(1, 1, 3, 3, 73)
	if text := spellAll(s.tell(120)); !strings.Contains(text, "Contact has not been restored") {
		t.Error(text)
	}
}

func TestALaterCutDoesNotDateASilence(t *testing.T) {
	s := newScript(1)
	s.note(2, linkLost, 3, 61.2)
	copies := s.read(64)
	copies[2] = s.read(60)[2]
	copies[2].Problem = journal.ErrNoAnswer.Error()
	reader := journal.Copy{IsObserved: true}
	reader.Observe(&journalpb.Record{Kind: linkLost, OtherStore: 3, SinceMicros: micros(60)}, micros(63))
	story := Tell(append(copies, reader), 0, micros(64))
	if text := spellAll(story); !strings.Contains(text, "S3 stopped answering") {
		t.Fatal(text)
	}
	if got := story.Entries[len(story.Entries)-1].Micros; got != micros(60) {
		t.Errorf("the outage is dated %d µs after the last message", got-micros(60))
	}
}

func TestADowntimeMayHaveBegunWhenAJournalFellSilent(t *testing.T) {
	s := newScriptWithoutS3()
	s.note(2, stop, 0, 62)
	copies := s.read(62.5, 3)
	copies[0] = s.read(60)[0]
	copies[1].Problem = journal.ErrRefused.Error()
	copies[1].FirstRefusalMicros, copies[1].LastRefusalMicros = micros(62), micros(62.5)
	var f Follower
	events, _ := f.Next(Tell(copies, 0, micros(62.5)), forever)
	at := slices.IndexFunc(events, func(e Event) bool { return e.Kind == KindUnavailable })
	if at < 0 || events[at].Micros != micros(62) || events[at].EarliestMicros != micros(60) {
		t.Errorf("the events are %+v", events)
	}
}
