package node

import (
	"sync"

	journalpb "raftplay/core/pb/journalpb/v1"
)

// Pause holds up the store as SIGSTOP does a process, until resume is called: it neither ticks nor handles messages, which wait in the
// queues. A batch that is being written may still reach the disk. Kill works meanwhile, and Stop waits.
func (n *Node) Pause() (resume func()) {
	resumed := make(chan struct{})
	n.runOnLoop(func(l *loop) {
		if l == nil {
			return
		}
		since := n.cfg.Journal.Now()
		select {
		case <-resumed:
			// The journal only notices pauses of the whole process.
			n.cfg.Journal.Add(&journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_PAUSE, SinceMicros: since})
		case <-n.killed:
		}
	})
	return sync.OnceFunc(func() { close(resumed) })
}
