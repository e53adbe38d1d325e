package diagnosis

import (
	"fmt"
	"slices"
	"time"

	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/trace"
)

const (
	// timeoutsMin is how many undisturbed election timeouts show their range well enough, and postponedMin how many longer ones are
	// no accident of a busy machine.
	timeoutsMin  = 8
	postponedMin = 2
	// A timeout is outside that range if it misses it by this fraction.
	marginDivisor = 5
)

// timeout is the time from a reason to reset the election timer to the next campaign. refusal is the last vote refused in it, or nil.
type timeout struct{ reset, refusal, campaign *trace.Event }

func (t timeout) length() time.Duration { return t.campaign.At - t.reset.At }

// timeouts returns those whose beginning is certain.
func timeouts(t *trace.Trace) (all []timeout) {
	running, terms := make([]timeout, len(t.Nodes)), make([]int, len(t.Nodes))
	lastCampaign, campaignTerms := make([]*trace.Event, len(t.Nodes)), make([]int, len(t.Nodes))
	for i := range t.Events {
		e := &t.Events[i]
		if e.Kind == trace.Restarted || e.Kind == trace.Paused || e.Kind == trace.Resumed {
			running[e.Node] = timeout{}
		}
		if e.Kind != trace.Sent && e.Kind != trace.Delivered || e.Kind == trace.Sent && e.Message.Zombie {
			continue
		}
		timer, rpc := &running[e.Node], &e.Message.RPC
		isNewer, isCurrent := rpc.Term > terms[e.Node], rpc.Term >= terms[e.Node]
		terms[e.Node] = max(terms[e.Node], termShown(e))
		switch last := lastCampaign[e.Node]; {
		case sends(e, trace.Vote) && rpc.Term > campaignTerms[e.Node], sends(e, trace.PreVote) && (last == nil || e.At-last.At > rules.HandlingMax):
			// After a pre-vote, it is not the timer that begins the election.
			if timer.reset != nil && (last == nil || last.Message.RPC.Kind != trace.PreVote || rpc.Kind == trace.PreVote) {
				all = append(all, timeout{timer.reset, timer.refusal, e})
			}
			*timer, lastCampaign[e.Node] = timeout{reset: e}, e
			campaignTerms[e.Node] = max(campaignTerms[e.Node], termShown(e))
		case (arrives(e, trace.Append) || arrives(e, trace.Snapshot)) && isCurrent, sends(e, trace.VoteReply) && rpc.Answer == trace.Yes:
			*timer = timeout{reset: e}
		case sends(e, trace.VoteReply) && rpc.Answer == trace.No:
			timer.refusal = e
		// A leader has no such timer, and programs differ in what else resets it.
		case sends(e, trace.Append), sends(e, trace.Snapshot), e.Kind == trace.Delivered && (rpc.Kind.IsReply() && isNewer || rpc.Kind == trace.Unknown):
			*timer = timeout{}
		}
	}
	return all
}

// postponedElections finds timeouts that are longer than all others if the node has refused a vote in them. It returns nil if a node
// has ever campaigned soon after a refusal, as that cannot have reset its timer.
func postponedElections(t *trace.Trace) *Finding {
	var undisturbed []time.Duration
	var disturbed, postponed []timeout
	for _, one := range timeouts(t) {
		if one.refusal != nil {
			disturbed = append(disturbed, one)
		} else if one.length() > rules.HandlingMax {
			undisturbed = append(undisturbed, one.length())
		}
	}
	if len(undisturbed) < timeoutsMin {
		return nil
	}
	shortest, longest := slices.Min(undisturbed), slices.Max(undisturbed)
	for _, one := range disturbed {
		// A timer that was already due may not have been stopped.
		if after := one.campaign.At - one.refusal.At; after > rules.HandlingMax/marginDivisor && after < shortest-shortest/marginDivisor {
			return nil
		}
		if one.length() > longest+longest/marginDivisor {
			postponed = append(postponed, one)
		}
	}
	if len(postponed) < postponedMin {
		return nil
	}
	worst := slices.MaxFunc(postponed, func(a, b timeout) int { return int(a.length() - b.length()) })
	name := t.Nodes[worst.campaign.Node]
	f := &Finding{Name: "refusal-postpones-election", Node: trace.None, Lesson: lessonTimers, Mistakes: []*Mistake{resetsOnRefusal}}
	if !slices.ContainsFunc(postponed, func(one timeout) bool { return !sends(one.reset, trace.Vote) && !sends(one.reset, trace.PreVote) }) {
		f.Mistakes = append(f.Mistakes, neverCampaigns) // Only candidates have waited, whose timer a new term may have started.
	}
	f.What = fmt.Sprintf("Refusing a vote seems to reset the election timer. Undisturbed, the nodes campaigned after at most %v. "+
		"After a refusal, they waited longer %d times, and %v once waited %v.", span(longest), len(postponed), name, span(worst.length()))
	return f.cite(worst.reset, "the last reason to reset the timer").cite(worst.refusal, fmt.Sprintf("%v refuses its vote", name)).
		cite(worst.campaign, fmt.Sprintf("%v begins an election", name))
}
