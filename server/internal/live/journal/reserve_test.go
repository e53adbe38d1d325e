package journal

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"raftplay/server/internal/live/journal/journaltest"
)

// machine has the files of one store.
type machine struct {
	file    journaltest.File
	reserve journaltest.Reserve
	starts  uint64
}

func (m *machine) start(bootID string) *Journal {
	m.starts++
	return Open(Config{Incarnation: m.starts, File: &m.file, Reserve: &m.reserve, BootID: bootID})
}

// stopOnFullDisk runs a store whose journal cannot take some records, and starts it again.
func (m *machine) stopOnFullDisk(texts ...string) *Journal {
	j := m.start("")
	synctest.Wait()
	m.file.Fail(errors.New("the disk is full"))
	for _, text := range texts {
		j.Add(health(text))
	}
	j.Close()
	m.file.Fail(nil)
	return m.start("")
}

func TestTheLastRecordsSurviveAFullDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var m machine
		m.stopOnFullDisk("full").Close()
		j := m.start("")
		defer j.Close()
		wantRecords(t, j, "1 START; 1 HEALTH full; 2 START; 3 START")
	})
}

func TestAFullReserveKeepsTheNewestRecordsAndMarksTheGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var m machine
		j := m.stopOnFullDisk(append(slices.Repeat([]string{"older"}, 5_000), "last")...)
		defer j.Close()
		const want = "1 HEALTH last; 2 START; 2 GAP its file could not be written"
		if got := describe(read(t, j).Records); !strings.HasSuffix(got, want) {
			t.Errorf("the journal ends with %q, want %q", got[max(0, len(got)-len(want)):], want)
		}
	})
}

func TestAStartKnowsWhenAnIdleStoreWasKilled(t *testing.T) {
	for _, boots := range [][2]string{{"a", "a"}, {"a", "b"}, {"", ""}} {
		synctest.Test(t, func(t *testing.T) {
			var m machine
			j := m.start(boots[0])
			time.Sleep(time.Minute + 300*time.Millisecond)
			killedAt := time.Now().UnixMicro()
			j.Kill()
			time.Sleep(time.Hour)
			j = m.start(boots[1])
			defer j.Close()
			start := read(t, j).Records[1]
			// A machine that has restarted may have lost the newest stamps.
			var wantEnd int64
			if boots[1] == "a" {
				wantEnd = killedAt + 700_000
			}
			if start.GetRanUntilMicros() != killedAt-300_000 || start.GetEndedByMicros() != wantEnd {
				t.Errorf("with the boots %q, a kill at %d is followed by %v", boots, killedAt, start)
			}
		})
	}
}
