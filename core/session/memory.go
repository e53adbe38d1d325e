package session

import "fmt"

// The stores keep their logs until they are compacted, and the session must not do that, because it would be another run. So the memory of a run
// that plays can only be bounded by pausing it.
const (
	memoryBytesMax = 128 << 20
	// memoryBytesMore is how much a run may grow when the user plays on, for example to compact the logs.
	memoryBytesMore = 8 << 20
)

// memoryWatch decides when a run has to pause.
type memoryWatch struct {
	// pausedBytes is what was in use at the last pause, as long as the run is past the limit.
	pausedBytes uint64
	// hadCopy means that the next report may include a second world, which is gone by now.
	hadCopy bool
}

// ReportMemory tells the session how much memory was in use after a garbage collection. If that is too much, playback pauses, and the
// next frame says why. The run itself does not change.
func (s *Session) ReportMemory(bytes uint64) {
	m := &s.memory
	switch {
	case m.hadCopy:
		m.hadCopy = false
	case bytes <= memoryBytesMax:
		m.pausedBytes = 0
	case s.play != nil && bytes > m.pausedBytes+memoryBytesMore:
		m.pausedBytes, s.play = bytes, nil
		s.notice = fmt.Sprintf("the run is paused because it needs more than %d MiB of memory, and nothing is lost. "+
			"Logs grow until they are compacted: type “compact” for each region and play on, or start a new run that compacts them automatically", memoryBytesMax>>20)
	}
}
