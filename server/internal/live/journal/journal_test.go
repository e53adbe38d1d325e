package journal

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	journalpb "raftplay/core/pb/journalpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/server/internal/live/journal/journaltest"
)

func open(file File, incarnation uint64) *Journal {
	return Open(Config{StoreID: 1, DiskID: 9, Incarnation: incarnation, File: file})
}

func health(text string) *journalpb.Record {
	return &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_HEALTH, Text: text}
}

// read returns what a new reader gets of a journal.
func read(t *testing.T, j *Journal) Copy {
	var c Copy
	complete := errors.New("complete")
	err := j.Serve(t.Context(), c.Request(), func(response *journalpb.ReadResponse) error {
		records, damage := Decode(response.GetRecords())
		if damage != Intact {
			t.Errorf("a response has damage %d", damage)
		}
		if c.Receive(response, records, time.Now().UnixMicro()); response.GetIsComplete() {
			return complete
		}
		return nil
	})
	if !errors.Is(err, complete) {
		t.Fatal(err)
	}
	return c
}

// describe returns such as "1 START; 1 HEALTH slow; 2 START".
func describe(records []*journalpb.Record) string {
	var parts []string
	for _, r := range records {
		kind := strings.TrimPrefix(r.GetKind().String(), "RECORD_KIND_")
		parts = append(parts, strings.TrimSpace(fmt.Sprint(r.GetIncarnation(), " ", kind, " ", r.GetText())))
	}
	return strings.Join(parts, "; ")
}

func wantRecords(t *testing.T, j *Journal, want string) {
	t.Helper()
	if got := describe(read(t, j).Records); got != want {
		t.Errorf("the journal has %q, want %q", got, want)
	}
}

func TestAStopKeepsAllRecordsAndACrashAllButTheNewest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := &journaltest.File{}
		j := open(file, 1)
		j.Add(health("a"))
		j.Close()

		j = open(file, 2)
		j.Add(health("b"))
		time.Sleep(writeInterval + time.Millisecond)
		j.Add(health("c"))
		time.Sleep(writeInterval)
		j.Add(health("lost"))
		j.Kill()

		j = open(file, 3)
		defer j.Close()
		wantRecords(t, j, "1 START; 1 HEALTH a; 2 START; 2 HEALTH b; 2 HEALTH c; 3 START")
	})
}

func TestDamageLosesOnlyWhatItTouchesAndIsMarked(t *testing.T) {
	const count = 20
	var frames []byte
	for n := range uint64(count) {
		frames = appendFrame(frames, &journalpb.Record{Incarnation: 1, Number: n + 1, Kind: journalpb.RecordKind_RECORD_KIND_HEALTH, Text: "slow"})
	}
	frame := len(frames) / count
	for name, c := range map[string]struct {
		data     []byte
		kept     int
		isMarked bool
	}{
		"a torn write":          {frames[:len(frames)-3], count - 1, false},
		"a changed byte":        {slices.Concat(frames[:5*frame+9], []byte{0xff}, frames[5*frame+10:]), count - 1, true},
		"zeros in the middle":   {slices.Concat(frames[:3*frame], make([]byte, 2*frame), frames[5*frame:]), count - 2, true},
		"another file":          {[]byte("these are my notes\n"), 0, true},
		"its content twice":     {slices.Concat(frames, frames), count, true},
		"that of a later start": {appendFrame(nil, &journalpb.Record{Incarnation: 7, Number: 1}), 0, true},
	} {
		t.Run(name, func(t *testing.T) {
			file := &journaltest.File{}
			_ = file.Replace(c.data)
			want := strings.Repeat("1 HEALTH slow; ", c.kept) + "2 START"
			if c.isMarked {
				want += "; 2 GAP its file was damaged"
			}
			open(file, 2).Close()
			// The file has been repaired, so the next start finds nothing wrong.
			j := open(file, 3)
			defer j.Close()
			wantRecords(t, j, want+"; 3 START")
		})
	}
}

func TestRandomDamageNeverYieldsAFalseRecord(t *testing.T) {
	const seed = 61
	chance := rand.New(rand.NewPCG(seed, 0))
	whole := appendFrame(appendFrame(nil, health("a")), health("b"))
	for range 5_000 {
		data := slices.Clone(whole[:chance.IntN(len(whole)+1)])
		for range min(chance.IntN(4), len(data)) {
			data[chance.IntN(len(data))] = byte(chance.Uint32())
		}
		records, _ := Decode(data)
		if slices.ContainsFunc(records, func(r *journalpb.Record) bool { return r.GetText() != "a" && r.GetText() != "b" }) {
			t.Fatalf("seed %d: %x has the records %s", seed, data, describe(records))
		}
	}
}

func TestAJournalThatCannotBeWrittenSaysSoAndIsWrittenLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := &journaltest.File{}
		file.Fail(errors.New("permission denied"))
		j := open(file, 1)
		j.Add(health("a"))
		synctest.Wait()
		const want = "1 START; 1 GAP its file could not be read: permission denied; 1 HEALTH a"
		if c := read(t, j); c.WriteProblem != "permission denied" || describe(c.Records) != want {
			t.Errorf("a reader gets the problem %q and %q", c.WriteProblem, describe(c.Records))
		}
		file.Fail(nil)
		time.Sleep(retryInterval + writeInterval)
		if problem := read(t, j).WriteProblem; problem != "" {
			t.Errorf("the problem is still %q", problem)
		}
		j.Kill()
		j = open(file, 2)
		defer j.Close()
		wantRecords(t, j, want+"; 2 START")
	})
}

// hangingFile takes writes only after it was released.
type hangingFile struct {
	journaltest.File
	released chan struct{}
}

func (f *hangingFile) Append(data []byte, sync bool) error {
	<-f.released
	return f.File.Append(data, sync)
}

func TestADiskThatHangsDelaysNoRecordAndTakesBoundedMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := &hangingFile{released: make(chan struct{})}
		j := open(file, 1)
		defer j.Close()
		synctest.Wait()
		long := strings.Repeat("x", textBytesMax)
		for range 2 * heldBytesMax / textBytesMax {
			j.Add(health(long)) // If it waited, synctest would report a deadlock.
		}
		if held := len(j.frames); held > heldBytesMax+frameBytesMax {
			t.Errorf("it holds %d bytes", held)
		}
		close(file.released)
		time.Sleep(time.Second)
		j.Add(health("after"))
		if got := describe(read(t, j).Records); !strings.HasSuffix(got, "1 GAP events came faster than they could be written; 1 HEALTH after") {
			t.Errorf("it ends with %q", got[len(got)-100:])
		}
	})
}

func TestANightOfFailedCampaignsDoesNotPushOutTheirCause(t *testing.T) {
	const regions, campaigns = 5, 8 * 3_600 * 2 / 3
	records := []*journalpb.Record{{Kind: journalpb.RecordKind_RECORD_KIND_LINK_LOST, OtherStore: 2}}
	for n := range int64(campaigns) {
		for regionID := range uint64(regions) {
			request := &journalpb.Ballot{Type: sessionpb.MessageType_MESSAGE_TYPE_PRE_VOTE}
			records = append(records, &journalpb.Record{Micros: n * 1_500_000, Kind: journalpb.RecordKind_RECORD_KIND_SENT, RegionId: regionID + 1, Ballot: request})
		}
	}
	kept := Trim(records, 64<<10)
	var counted uint64
	for _, r := range kept[1:] {
		counted += 1 + r.GetFolded()
	}
	if kept[0] != records[0] || counted != regions*campaigns || len(kept) != 1+regions*2*keptAtEnds {
		t.Errorf("%d records are left, which count %d of %d campaigns, and begin with %v", len(kept), counted, regions*campaigns, kept[0])
	}
}

func TestAFullJournalStaysWithinItsBoundAndMarksWhatHasGone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := &journaltest.File{}
		j := open(file, 1)
		defer j.Close()
		const failures = 30_000
		for regionID := range uint64(failures) {
			j.Add(&journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_SNAPSHOT_FAILED, RegionId: regionID + 1, Text: strings.Repeat("x", 100)})
		}
		time.Sleep(time.Second)
		data, _ := file.Load(10 * BytesMax)
		records := read(t, j).Records
		first, oldest, last := records[0], records[1], records[len(records)-1]
		if len(data) > BytesMax || first.GetKind() != journalpb.RecordKind_RECORD_KIND_START || !oldest.GetIsOldest() || last.GetRegionId() != failures {
			t.Errorf("the file has %d bytes, and the records %v, %v … %v", len(data), first, oldest, last)
		}
	})
}

func TestAReaderFollowsRestartsAndForgetsAnotherDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		journals := make(chan *Journal)
		stop := make(chan context.CancelFunc, 1)
		r := NewReader(ReaderConfig{StoresMax: 1, Now: time.Now,
			Read: func(ctx context.Context, _ uint64, request *journalpb.ReadRequest, receive func(*journalpb.ReadResponse)) error {
				ctx, cancel := context.WithCancel(ctx)
				defer cancel()
				select {
				case j := <-journals:
					stop <- cancel
					return j.Serve(ctx, request, func(response *journalpb.ReadResponse) error { receive(response); return nil })
				case <-ctx.Done():
					return ctx.Err()
				}
			}})
		defer r.Close()
		r.AddStores(1)
		file := &journaltest.File{}
		for _, step := range []struct {
			cfg  Config
			want string
		}{
			{Config{DiskID: 9, Incarnation: 1, File: file}, "1 START; 1 HEALTH slow"},
			{Config{DiskID: 9, Incarnation: 2, File: file}, "1 START; 1 HEALTH slow; 2 START; 2 HEALTH slow"},
			{Config{DiskID: 10, Incarnation: 1}, "1 START; 1 HEALTH slow"},
			{Config{DiskID: 10, Incarnation: 2, Version: "newer"}, "1 START; 1 HEALTH slow; 2 START newer; 2 HEALTH slow"},
			// An old copy of the directory repeats the number of that start.
			{Config{DiskID: 10, Incarnation: 2}, "2 START; 2 HEALTH slow"},
		} {
			j := Open(step.cfg)
			journals <- j
			synctest.Wait()
			j.Add(health("slow"))
			time.Sleep(time.Second)
			if got := describe(r.Copies()[0].Records); got != step.want {
				t.Errorf("the reader has %q, want %q", got, step.want)
			}
			(<-stop)()
			j.Close()
		}
	})
}
