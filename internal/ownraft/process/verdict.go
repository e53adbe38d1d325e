package process

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/tester"
)

const (
	// stoppedReading begins the problem of a node that leaves its input unread, and tooEarly ends that of one that has exited.
	stoppedReading = "stopped reading its standard input"
	tooEarly       = "before the test was over"
)

// conclude completes the result of a test whose nodes have been stopped, and returns the error of Run. With a violation, err is
// nil or about a node that has stalled the cluster.
func (c *cluster) conclude(result *tester.Result, err error) error {
	names := result.Trace.Nodes
	cause, failed := errors.AsType[*tester.NodeError](err)
	var culprit *child
	if failed {
		culprit = c.children[cause.Node]
	}
	stalled := result.Violation != nil && result.Violation.Rule == rules.Progress
	// A line that breaks the protocol explains itself.
	explains := stalled || failed && culprit.refused == ""
	shown := c.noteTracebacks(result, culprit, failed && strings.HasSuffix(cause.Problem, tooEarly))
	if explains && shown != nil {
		result.Crash, result.CrashNode = shown.lines, shown.node
	}
	if !failed {
		return err
	}
	if stalled {
		result.Violation.Node = cause.Node
		hint := ": look for a deadlock"
		if shown != nil {
			hint = ""
		}
		result.Notes = append(result.Notes, fmt.Sprintf("%s has %s%s.", names[cause.Node], stoppedReading, hint))
		return nil
	}
	if strings.HasPrefix(cause.Problem, stoppedReading) && shown == nil {
		cause.Problem += ": look for a deadlock, or a handler that never returns"
	}
	return culprit.failure(names[cause.Node], cause.Problem)
}

// finding is the traceback of a child that explains the most.
type finding struct {
	*traceback
	node int
	// rank is 2 for the node that has failed, 1 for another that is running, and 0 for a life that the test has ended.
	rank int
}

// noteTracebacks adds a note on the traceback that explains the most, and returns it or nil. The culprit may be nil.
func (c *cluster) noteTracebacks(result *tester.Result, culprit *child, exited bool) *finding {
	var found []finding
	count := 0
	for _, life := range c.lives {
		count += life.tracebacks.count
		f := finding{traceback: life.tracebacks.gravest, node: life.node}
		if life == culprit {
			f.rank = 2
		} else if life == c.children[life.node] {
			f.rank = 1
		}
		if life == culprit && exited {
			f.traceback = life.tracebacks.last
		}
		if f.traceback != nil {
			found = append(found, f)
		}
	}
	if found == nil {
		return nil
	}
	best := slices.MaxFunc(found, func(a, b finding) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(a.gravity, b.gravity), b.printed.Compare(a.printed))
	})
	result.NoteTraceback(best.node, best.cause, count)
	return &best
}
