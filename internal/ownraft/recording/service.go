package recording

import (
	"fmt"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/ownraft/trace"
)

// showService adds what a node of a lab and its test tell each other. Indexes are as they were told.
func (r *recorder) showService(e trace.Event) {
	if e.Kind == trace.Applied || e.Kind == trace.Restored {
		r.add(e.Node, r.describeService(e), &sessionpb.Applied{RegionId: regionID, Index: orZero(e.Item.Index)})
	} else {
		r.add(e.Node, r.describeService(e), &sessionpb.Observed{})
	}
}

func (r *recorder) describeService(e trace.Event) string {
	if e.Kind == trace.GaveUp {
		return "The test fails"
	}
	name := r.nodes[e.Node].name
	switch e.Kind {
	case trace.Proposed:
		return fmt.Sprintf("%v accepts the test's command %v for index %d", name, commandValue(e.Item), e.Item.Index)
	case trace.Applied:
		return fmt.Sprintf("%v applies the command %v at index %d", name, commandValue(e.Item), e.Item.Index)
	case trace.Restored:
		return fmt.Sprintf("%v applies a snapshot that ends at index %d", name, e.Item.Index)
	case trace.Compacted:
		return fmt.Sprintf("The test gives %v a snapshot that ends at index %d", name, e.Item.Index)
	case trace.Saved:
		return fmt.Sprintf("%v saves its state", name)
	case trace.Stuck:
		return fmt.Sprintf("The test calls %v on %v, which never returns", sentence(e.Text), name)
	}
	if e.Item.Leads {
		return fmt.Sprintf("%v tells the test that it leads term %d", name, e.Item.Term)
	}
	return fmt.Sprintf("%v tells the test that it is in term %d, and does not lead", name, e.Item.Term)
}

func commandValue(item *trace.Item) string { return printable(item.Command, commandBytesMax/3) }

// showApplied catches up with what a node has applied in events that were left out.
func (r *recorder) showApplied(node int) {
	if n := &r.nodes[node]; n.applied > 0 && !n.down {
		description := fmt.Sprintf("%v has applied the commands up to index %d", n.name, n.applied)
		r.add(node, description, &sessionpb.Applied{RegionId: regionID, Index: n.applied})
	}
}
