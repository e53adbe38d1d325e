package journal

import (
	"slices"
	"sort"
	"time"

	journalpb "raftplay/core/pb/journalpb/v1"
)

// The reserve is a second file, which is overwritten in place and so needs no free space. It has a
// stamp that says when the store last ran, and then the records for which the journal had no room.
// The next start moves both into the journal.

const (
	// ReserveBytes is the size of the reserve.
	ReserveBytes = 64 << 10
	// stampInterval is how often the stamp is renewed. It is not synced, so it is exact after the
	// end of a process, and may be older after that of a machine.
	stampInterval = 500 * time.Millisecond
	// stampAgeMicrosMax allows for a machine that is too busy to renew the stamp in time.
	stampAgeMicrosMax = 1_000_000
)

// Reserve is that file. One goroutine uses it at a time.
type Reserve interface {
	// Load returns the content, and makes sure that so many bytes can be overwritten.
	Load(bytes int) ([]byte, error)
	// Overwrite replaces the beginning. If it fails, no later Load returns an outdated content.
	Overwrite(data []byte, sync bool) error
	Close() error
}

// loadReserve adds the records that only the reserve has, and tells start when the start before has
// ended. It returns why some records are lost, or "".
func (j *Journal) loadReserve(start *journalpb.Record) (loss string) {
	if j.cfg.Reserve == nil {
		return ""
	}
	// Without its reserve, a journal only knows less.
	data, _ := j.cfg.Reserve.Load(ReserveBytes)
	stamp, length := decodeFrame(data)
	if stamp == nil || stamp.GetSizeBytes() > uint64(len(data)-length) {
		return ""
	}
	if stamp.GetIncarnation()+1 == j.cfg.Incarnation {
		start.RanUntilMicros = stamp.GetMicros()
		if j.cfg.BootID != "" && stamp.GetText() == j.cfg.BootID {
			start.EndedByMicros = stamp.GetMicros() + stampAgeMicrosMax
		}
	}
	records, _ := Decode(data[length:][:stamp.GetSizeBytes()])
	for _, r := range ascending(records, j.cfg.Incarnation) {
		last := lastPosition(j.index)
		if !last.isBefore(r.Incarnation, r.Number) {
			continue
		}
		followsLast := r.Incarnation == last.incarnation && r.Number == last.number+1
		if !followsLast && r.Number != 1 {
			loss = "its file could not be written"
		}
		j.frames = appendFrame(j.frames, r)
		j.index = append(j.index, position{r.Incarnation, r.Number, len(j.frames)})
	}
	return loss
}

func lastPosition(index []position) position {
	if len(index) == 0 {
		return position{}
	}
	return index[len(index)-1]
}

// keepReserve renews the reserve until the journal's file has been written for the last time. It has
// its own goroutine, so that a slow sync of that file does not make the stamp late.
func (j *Journal) keepReserve(written <-chan struct{}) {
	if j.cfg.Reserve == nil {
		<-written
		return
	}
	defer j.cfg.Reserve.Close()
	ticker := time.NewTicker(stampInterval)
	defer ticker.Stop()
	for {
		j.writeReserve(false)
		select {
		case <-ticker.C:
		case <-written:
			j.writeReserve(true)
			return
		}
	}
}

func (j *Journal) writeReserve(isLast bool) {
	j.mu.Lock()
	unsaved, isKilled := j.unsavedFrames(), j.isKilled
	j.mu.Unlock()
	if isKilled {
		return
	}
	stamp := appendFrame(nil, &journalpb.Record{
		Incarnation: j.cfg.Incarnation, Micros: j.Now(), Text: j.cfg.BootID,
		SizeBytes: uint64(len(unsaved)),
	})
	_ = j.cfg.Reserve.Overwrite(slices.Concat(stamp, unsaved), isLast && len(unsaved) > 0)
}

// unsavedFrames returns the newest frames that the journal's file lacks, as many as fit into the
// reserve. The caller holds the mutex.
func (j *Journal) unsavedFrames() []byte {
	const bytesMax = ReserveBytes - frameBytesMax
	beginOf := func(i int) int { return lastPosition(j.index[:i]).end }
	first := sort.Search(len(j.index), func(i int) bool {
		isUnsaved := j.saved.isBefore(j.index[i].incarnation, j.index[i].number)
		return isUnsaved && len(j.frames)-beginOf(i) <= bytesMax
	})
	return j.frames[beginOf(first):]
}
