package session

import (
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

// listedRun is the run of a branch as the viewer has it from the previous list.
type listedRun struct {
	config  *sessionpb.Config
	actions []*sessionpb.Action
}

func (s *Session) branchList() *sessionpb.BranchList {
	list := &sessionpb.BranchList{BranchId: s.world.branch.id}
	for _, b := range s.branches {
		list.Branches = append(list.Branches, &sessionpb.Branch{
			Id: b.id, ParentId: b.parent, ForkSeq: b.forkSeq, ForkMicros: b.forkMicros, Actions: uint32(len(b.actions)),
			HeadSeq: b.headSeq, Run: &sessionpb.Run{Version: b.version, Config: b.config, Actions: slices.Clip(b.actions)},
		})
	}
	if s.watches != nil {
		for _, w := range s.watches.list {
			list.Watches = append(list.Watches, w.Watch)
		}
	}
	return list
}

// showBranches sends the list of branches. With omitKnown, it leaves out the actions that the viewer has.
func (s *Session) showBranches(omitKnown bool) {
	s.frame.BranchList = s.branchList()
	if omitKnown {
		for _, b := range s.frame.BranchList.GetBranches() {
			s.omitKnown(b)
		}
	}
	s.markListed()
}

// markListed records that the viewer has the branches as they are now.
func (s *Session) markListed() {
	s.listed = s.listed[:0]
	for _, b := range s.branches {
		s.listed = append(s.listed, listedRun{config: b.config, actions: b.actions})
	}
}

func (s *Session) omitKnown(b *sessionpb.Branch) {
	run := b.GetRun()
	// Every run has a configuration of its own, so the same pointer means the same run.
	switch at := int(b.GetId()) - 1; {
	case at < len(s.listed) && s.listed[at].config == run.GetConfig():
		before := s.listed[at].actions
		known := sharedActions(before, run.GetActions())
		if known == len(before) && known == len(run.GetActions()) {
			b.Run = nil
			return
		}
		b.ActionsKnown = uint32(known)
	case b.GetParentId() > 0:
		b.ActionsOfParent = uint32(sharedActions(s.branches[b.GetParentId()-1].actions, run.GetActions()))
	}
	run.Actions = run.GetActions()[b.GetActionsKnown()+b.GetActionsOfParent():]
}

// sharedActions returns how many actions two lists have in common at their start. Lists only share an action together with
// all before it, so the search begins at the end.
func sharedActions(a, b []*sessionpb.Action) int {
	n := min(len(a), len(b))
	for n > 0 && a[n-1] != b[n-1] {
		n--
	}
	return n
}

// readBranches returns the branches of a viewer's list, and the one on which the world can continue. It changes nothing.
func (w *branchWorld) readBranches(list *sessionpb.BranchList) (branches []*branch, to *branch, err error) {
	given, id := list.GetBranches(), int(list.GetBranchId())
	if len(given) > branchesMax || id < 1 || id > len(given) {
		return nil, nil, errors.New("the list of branches is incomplete")
	}
	branches = make([]*branch, len(given))
	for i, b := range given {
		actions, err := w.completeActions(b, branches[:i])
		if err != nil {
			return nil, nil, err
		}
		branches[i] = &branch{
			id: b.GetId(), parent: b.GetParentId(), forkSeq: b.GetForkSeq(), forkMicros: b.GetForkMicros(),
			version: b.GetRun().GetVersion(), config: b.GetRun().GetConfig(), actions: actions,
			positions: w.branch.positions[:1:1], headSeq: b.GetHeadSeq(),
		}
	}
	to = branches[id-1]
	if !w.sharesPast(to) || len(to.actions) > w.action && to.actions[w.action].GetAtMicros() < w.Now() {
		return nil, nil, fmt.Errorf("branch %d has another past", id)
	}
	to.positions, to.headSeq = w.branch.positions, max(to.headSeq, w.Seq())
	return branches, to, nil
}

// restoreBranches returns the branches for a world that has just begun a run. Without a list, that run is the only branch.
// With a list, the world moves to the list's current branch, which must be the same run.
func (w *branchWorld) restoreBranches(list *sessionpb.BranchList) ([]*branch, error) {
	if list == nil {
		return []*branch{w.branch}, nil
	}
	branches, current, err := w.readBranches(list)
	if err != nil {
		return nil, err
	}
	if !slices.EqualFunc(current.actions, w.branch.actions, isSameAction) {
		return nil, fmt.Errorf("branch %d does not match the run", current.id)
	}
	for _, b := range branches {
		if !proto.Equal(b.config, current.config) {
			return nil, fmt.Errorf("branch %d does not match the run", b.id)
		}
	}
	w.branch = current
	return branches, nil
}

// completeActions checks a branch of a viewer's list, and returns its actions together with those that the list leaves out. earlier are
// the branches before it in the list.
func (w *branchWorld) completeActions(b *sessionpb.Branch, earlier []*branch) ([]*sessionpb.Action, error) {
	damaged := func() error { return fmt.Errorf("branch %d of the list is damaged", len(earlier)+1) }
	parent := uint64(b.GetParentId())
	if int(b.GetId()) != len(earlier)+1 || parent > uint64(len(earlier)) || len(earlier) > 0 && parent == 0 {
		return nil, damaged()
	}
	from, omitted := w.branch.actions, b.GetActionsKnown()
	if b.GetActionsOfParent() > 0 {
		if omitted > 0 || parent == 0 {
			return nil, damaged()
		}
		from, omitted = earlier[parent-1].actions, b.GetActionsOfParent()
	}
	run := b.GetRun()
	if uint64(omitted) > uint64(len(from)) || omitted > 0 && int(omitted)+len(run.GetActions()) > sim.ActionsMax {
		return nil, damaged()
	}
	actions := slices.Concat(from[:omitted], run.GetActions())
	if omitted > 0 {
		// Those that were left out are valid, and the last of them says how early the others may be.
		run = &sessionpb.Run{Config: run.GetConfig(), Actions: actions[omitted-1:], Steps: run.GetSteps(), NowMicros: run.GetNowMicros()}
	}
	return actions, sim.ValidateRun(run)
}
