package history

import (
	"slices"
	"strings"
	"testing"

	journalpb "raftplay/core/pb/journalpb/v1"
	"raftplay/server/internal/live/journal"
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

func spellAll(s *History) (text string) {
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
		tell := func(at float64) *History {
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
	s := newScript(1)
	s.miss(2, 1, 60)
	s.elect(1, 3, 2, 2, 61.5)
	s.pause(1, 60, 63)
	s.role(2, 1, 2, 66.5, &journalpb.RoleChange{Role: candidate, RoleBefore: follower, TermBefore: 2})
	s.note(2, heard, 1, 66.6)
	if text := spellAll(s.tell(75)); strings.Contains(text, "lost contact") {
		t.Error(text)
	}
}

func TestASilenceGoesOnIfItsObserverSoonExpectsMessagesAgain(t *testing.T) {
	// The pause of the other store is none, long before the lapse, or just before it.
	for pauseAt, want := range map[float64]int{0: 1, 80: 1, 98: 2} {
		s := newScript(1)
		s.miss(1, 2, 60)
		if pauseAt != 0 {
			s.pause(2, pauseAt, pauseAt+1.2)
		}
		s.elect(1, 3, 1, 2, 100)
		s.elect(1, 1, 3, 3, 103)
		text := spellAll(s.tell(120))
		if !strings.Contains(text, "Contact has not been restored") || strings.Count(text, "lost contact") != want {
			t.Errorf("with a pause at %v: %s", pauseAt, text)
		}
	}
}

func TestASuspendedObserverDoesNotProlongTheDoubtAboutItsSilence(t *testing.T) {
	s := newScriptWithoutS3()
	s.pause(2, 35.5, 3635)
	s.add(2, 3635.5, &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_SILENCE, OtherStore: 1, SinceMicros: micros(35)})
	copies := s.read(3700, 3)
	copies[1] = s.read(3635.6)[1]
	copies[1].Problem = journal.ErrNoAnswer.Error()
	if text := spellAll(Tell(copies, 0, micros(3700))); strings.Contains(text, "Perhaps") {
		t.Error(text)
	}
}

func TestAnOverdueStoreThatNoMajorityNeededWidensNoDowntime(t *testing.T) {
	s := newScript(1)
	s.kill(1, 60)
	s.elect(1, 3, 2, 2, 61.5)
	s.restart(1, 70)
	copies := s.read(90)
	copies[1] = s.read(56)[1]
	copies[1].Problem = journal.ErrNoAnswer.Error()
	wantLastElectionIn(t, Tell(copies, 0, micros(90)), "No key was served for 1.5 s.")
}

func TestAMessageThatHasWaitedInTheNetworkIsNoReturn(t *testing.T) {
	for _, hasWaited := range []bool{true, false} {
		s := newScript(1)
		s.miss(1, 3, 60)
		s.note(2, linkLost, 3, 65)
		s.note(1, heard, 3, 70)
		if hasWaited {
			s.miss(1, 3, 70.1)
		}
		var f Follower
		wantTold(t, followed(&f, s.tell(69, 3)), "down 3", true)
		wantTold(t, followed(&f, s.tell(70.8, 3)), "back 3", false)
		wantTold(t, followed(&f, s.tell(75, 3)), "back 3", !hasWaited)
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
	history := Tell(append(copies, reader), 0, micros(64))
	if text := spellAll(history); !strings.Contains(text, "S3 stopped answering") {
		t.Fatal(text)
	}
	if got := history.Entries[len(history.Entries)-1].Micros; got != micros(60) {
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

func TestContactIsNotRestoredWithoutEvidence(t *testing.T) {
	hang := func(s *script) {
		s.miss(1, 2, 60)
		s.elect(1, 3, 1, 2, 100)
	}
	for name, write := range map[string]func(s *script){
		"a change of leader": hang,
		"an early pause": func(s *script) {
			hang(s)
			s.pause(2, 63, 65)
		},
		"an early reconnect": func(s *script) {
			hang(s)
			s.note(1, linkLost, 2, 62)
			s.note(1, linkBack, 2, 64)
		},
		"a message long afterwards": func(s *script) {
			hang(s)
			s.note(1, heard, 2, 140)
		},
		"a stop of the store that cannot connect": func(s *script) {
			hang(s)
			s.note(2, linkLost, 1, 60)
			s.note(2, stop, 0, 120)
			s.kill(2, 120)
			s.restart(2, 150)
		},
		"a stop just after one of two links is back": func(s *script) {
			s.note(2, linkLost, 1, 60)
			s.note(2, linkLost, 3, 60)
			s.note(2, linkBack, 1, 99.7)
			s.note(2, stop, 0, 100)
			s.kill(2, 100)
			s.restart(2, 150)
		},
	} {
		s := newScript(1)
		write(s)
		text := spellAll(s.tell(200))
		if strings.Contains(text, "was restored") || !strings.Contains(text, "do not show how long the contact stayed lost") {
			t.Errorf("after %s: %s", name, text)
		}
	}
}

func TestOneMessageShowsTheEndOfAShortCut(t *testing.T) {
	for _, followsAt := range []float64{64.01, 65.2} {
		s := newScript(1)
		s.miss(1, 2, 60)
		s.miss(1, 3, 60)
		s.elect(1, 3, 2, 2, 61.5)
		s.note(1, heard, 3, 64)
		s.role(1, 1, 2, followsAt, &journalpb.RoleChange{Role: follower, RoleBefore: leader, TermBefore: 1, LeaderStore: 3})
		if text := spellAll(s.tell(120)); !strings.Contains(text, "Contact was restored") {
			t.Errorf("if S1 follows S3 at %v: %s", followsAt, text)
		}
	}
}

// tellWithKilled tells a history in which the reader has lost some stores at a time, and has been refused by them until another.
func (s *script) tellWithKilled(at, killedAt, refusedAt float64, storeIDs ...uint64) *History {
	copies, reader := s.read(at), journal.Copy{IsObserved: true}
	for _, id := range storeIDs {
		killed := &copies[id-1]
		*killed = s.read(killedAt)[id-1]
		killed.Problem, killed.FirstRefusalMicros, killed.LastRefusalMicros = journal.ErrRefused.Error(), micros(killedAt), micros(refusedAt)
		reader.Observe(&journalpb.Record{Kind: linkLost, OtherStore: id}, micros(killedAt))
	}
	return Tell(append(copies, reader), 0, micros(at))
}

// followedEnd returns the new event that says that keys were served again.
func followedEnd(t *testing.T, f *Follower, s *History) Event {
	t.Helper()
	events, _ := f.Next(s, forever)
	at := slices.IndexFunc(events, func(e Event) bool { return e.Kind == KindAvailable })
	if at < 0 {
		t.Fatalf("the events are %+v", events)
	}
	return events[at]
}

func TestTheEndOfADowntimeAllowsForRestartsSinceTheLastRefusal(t *testing.T) {
	// S2 and S3 are killed while the leader is suspended, and restart at 69. The reader's last refusal, at 69.7, repeats an earlier attempt.
	for name, wake := range map[string]func(*script){
		"S1 serves with S2 from 70 on, and never misses it": func(s *script) {
			s.pause(1, 60, 70)
			s.note(1, linkLost, 3, 70)
			s.note(1, linkBack, 3, 71)
		},
		"S2 and S3 elect a leader at 70": func(s *script) {
			s.pause(1, 60, 70.9)
			for _, id := range []uint64{2, 3} {
				s.note(1, linkLost, id, 70.9)
				s.note(1, linkBack, id, 70.95)
			}
			s.role(1, 1, 2, 71, &journalpb.RoleChange{Role: follower, RoleBefore: leader, TermBefore: 1, LeaderStore: 2})
		},
	} {
		s := newScript(1)
		wake(s)
		end := followedEnd(t, &Follower{}, s.tellWithKilled(71.2, 60, 69.7, 2, 3))
		if end.EarliestMicros < micros(68) || end.EarliestMicros > micros(70) || end.Micros < micros(70) {
			t.Errorf("%s, but the end is %+v", name, end)
		}
	}
}

func TestTheEndOfADowntimeIsExactIfTheLeaderHasNoLinkToTheKilledStore(t *testing.T) {
	s := newScript(1)
	s.kill(3, 30)
	s.pause(2, 60, 62.5)
	told := s.tellWithKilled(63, 30, 62.1, 3)
	if end := followedEnd(t, &Follower{}, told); end.EarliestMicros != 0 || distance(end.Micros, micros(62.5)) > exactMicrosMax {
		t.Errorf("the end is %+v", end)
	}
}

func TestADowntimeThatLastsIsExactBetweenTwoRefusals(t *testing.T) {
	if text := spellAll(newScript(1).tellWithKilled(70, 60, 69.1, 1, 2, 3)); !strings.Contains(text, "No key has been served for 10 s") {
		t.Error(text)
	}
}

func TestAShortDowntimeThatLosesItsProofEndsWithBounds(t *testing.T) {
	s := newScript(1)
	s.note(1, linkLost, 3, 60)
	s.pause(1, 60, 60.3) // It does not notice that S2 is killed, too.
	var f Follower
	wantTold(t, followed(&f, s.tellWithKilled(60.8, 60, 60.7, 2, 3)), "unavailable", true)
	s.start(3, 60.9)
	s.note(1, linkBack, 3, 61)
	if end := followedEnd(t, &f, s.tellWithKilled(61.2, 60, 60.7, 2)); end.EarliestMicros != micros(60) {
		t.Errorf("the end is %+v", end)
	}
}
