package probe

import (
	"runtime"
	"sync/atomic"
	"time"
)

const (
	overdueAfter   = time.Second
	watchInterval  = 250 * time.Millisecond
	stacksInterval = 2 * time.Second
	stacksBytesMax = 4 << 20
	// handler stands for all of them. The journal itself shows which has not returned.
	handler = "handler"
)

// openCall has the time of a call: 0 if there is none, and negative once it is overdue. A timer for each call would cost far more.
type openCall struct{ since, object int64 }

var openCalls = map[string]*[256]openCall{handler: {}, "Make": {}, "Start": {}, "GetState": {}, "Snapshot": {}, "CondInstallSnapshot": {}, "Kill": {}}

// watch records a call if it takes too long, unless too many others are open.
func watch(object interface{}, function string) (returned func()) {
	hideFromRaceDetector()
	defer showToRaceDetector()
	calls, now := openCalls[function], time.Now().UnixNano()
	for i := range calls {
		if call := &calls[i]; atomic.CompareAndSwapInt64(&call.since, 0, now) {
			atomic.StoreInt64(&call.object, address(object))
			return func() {
				hideFromRaceDetector()
				defer showToRaceDetector()
				if atomic.SwapInt64(&call.since, 0) < 0 {
					write(Record{Kind: OverdueDone, A: now})
				}
			}
		}
	}
	return func() {}
}

// findOverdue also records the goroutines. That stops the process for a moment, so it does it rarely.
func findOverdue() {
	var stacksWritten time.Time
	for stacksDue := false; ; time.Sleep(watchInterval) {
		limit := time.Now().Add(-overdueAfter).UnixNano()
		for function, calls := range openCalls {
			for i := range calls {
				if since := atomic.LoadInt64(&calls[i].since); since > 0 && since < limit && atomic.CompareAndSwapInt64(&calls[i].since, since, -since) {
					if stacksDue = true; function != handler {
						write(Record{Kind: Overdue, ID: atomic.LoadInt64(&calls[i].object), Name: function, A: since})
					}
				}
			}
		}
		if stacksDue && time.Since(stacksWritten) > stacksInterval {
			stacks := make([]byte, stacksBytesMax)
			write(Record{Kind: Goroutines, Data: stacks[:runtime.Stack(stacks, true)]})
			stacksDue, stacksWritten = false, time.Now()
		}
	}
}
