package node

import "sync"

// Pause holds up the store as SIGSTOP does a process, until resume is called: it neither ticks nor handles messages, which wait in the
// queues. A batch that is being written may still reach the disk. Kill works meanwhile, and Stop waits.
func (n *Node) Pause() (resume func()) {
	resumed := make(chan struct{})
	n.runOnLoop(func(l *loop) {
		if l == nil {
			return
		}
		// The journal only notices pauses of the whole process.
		resumeJournal := n.cfg.Journal.Pause()
		select {
		case <-resumed:
			resumeJournal()
		case <-n.killed:
		}
	})
	return sync.OnceFunc(func() { close(resumed) })
}
