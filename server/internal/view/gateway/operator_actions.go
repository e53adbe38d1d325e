package gateway

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// checkOperatorAction returns why this gateway cannot carry out an action of that kind, or nil.
func (g *Gateway) checkOperatorAction(a *sessionpb.Action) error {
	if a.GetAction() == nil {
		return errors.New("the action is empty")
	}
	if reason := cmp.Or(g.unhostedActionReason(a), unsupportedActionReason(a)); reason != "" {
		return errors.New(reason)
	}
	if g.cfg.Operator == nil {
		return errors.New("stores and links can only be controlled if the cluster runs inside this server")
	}
	return nil
}

// operate carries out an action that has passed checkOperatorAction, and keeps parts of it.
func (g *Gateway) operate(ctx context.Context, w *watch, a *sessionpb.Action) error {
	g.operating.Lock()
	defer g.operating.Unlock()
	if w.ctx.Err() != nil {
		return ErrClosed
	}
	switch b := a.GetAction().(type) {
	case *sessionpb.Action_CrashStore:
		return g.crash(w, b.CrashStore.GetStoreId())
	case *sessionpb.Action_RestartStore:
		return g.cfg.Operator.Restart(b.RestartStore.GetStoreId())
	case *sessionpb.Action_AddStore:
		return g.addStore(ctx, w)
	case *sessionpb.Action_PauseStore:
		return g.pause(ctx, w, b.PauseStore.GetStoreId())
	case *sessionpb.Action_ResumeStore:
		return g.resume(w, b.ResumeStore.GetStoreId())
	case *sessionpb.Action_SetLinks:
		return g.setLinks(w, b.SetLinks.GetLinks())
	case *sessionpb.Action_Partition:
		return g.partition(w, b.Partition)
	case *sessionpb.Action_SetNetwork:
		return g.setNetwork(w, b.SetNetwork.GetNetwork())
	case *sessionpb.Action_SetDisk:
		return g.setDisk(w, b.SetDisk)
	case *sessionpb.Action_SetWorkloads:
		return g.setWorkloads(w, b.SetWorkloads.GetWorkloads())
	case *sessionpb.Action_Heal:
		return g.heal(w, b.Heal.GetStoreIds())
	}
	return errors.New("this version of the server does not know the action")
}

// unhostedActionReason explains that an action needs a Host or a Load, which this gateway lacks. It returns "" otherwise.
func (g *Gateway) unhostedActionReason(a *sessionpb.Action) string {
	if a.GetSetWorkloads() != nil && g.cfg.Load == nil {
		return "only a cluster that runs inside this server gets load from the page: use `raftplay bench`"
	}
	if g.cfg.Host != nil {
		return ""
	}
	switch b := a.GetAction().(type) {
	case *sessionpb.Action_AddStore:
		return "to add a live store, start it with `raftplay store --join`"
	case *sessionpb.Action_PauseStore, *sessionpb.Action_ResumeStore:
		return "stores can only be paused if the cluster runs inside this server"
	case *sessionpb.Action_SetNetwork, *sessionpb.Action_SetDisk, *sessionpb.Action_FailDisk, *sessionpb.Action_CorruptDisk:
		return "the network and the disks of this cluster cannot be changed"
	case *sessionpb.Action_SetLinks:
		if slices.ContainsFunc(b.SetLinks.GetLinks(), func(l *sessionpb.Link) bool { return l.GetClogged() || l.GetNetwork() != nil }) {
			return "a link of this cluster can only be cut and restored"
		}
	}
	return ""
}

// unsupportedActionReason explains why an action is not available for any live cluster. It returns "" if it may be available.
func unsupportedActionReason(a *sessionpb.Action) string {
	switch b := a.GetAction().(type) {
	case *sessionpb.Action_CrashStore:
		if b.CrashStore.GetMoment() != 0 || b.CrashStore.GetDurability() != 0 {
			return "for a live store, neither the moment of the crash nor what its disk loses can be chosen"
		}
	case *sessionpb.Action_RestartStore:
		if b.RestartStore.GetWiped() {
			return "the disk of a live store cannot be wiped"
		}
	case *sessionpb.Action_SetLinks:
		if slices.ContainsFunc(b.SetLinks.GetLinks(), (*sessionpb.Link).GetClogged) {
			return "a live link cannot be clogged"
		}
	case *sessionpb.Action_DropMessage, *sessionpb.Action_DeliverMessage, *sessionpb.Action_HoldMessage, *sessionpb.Action_ReleaseMessage,
		*sessionpb.Action_DelayMessage, *sessionpb.Action_DuplicateMessage, *sessionpb.Action_ReverseVote, *sessionpb.Action_SetFilters:
		return "the messages of a live cluster can be watched, but not changed"
	case *sessionpb.Action_FailDisk, *sessionpb.Action_CorruptDisk:
		return "the disk of a live store can be slowed down, but not made to fail"
	case *sessionpb.Action_SetClock, *sessionpb.Action_TimeOutStore, *sessionpb.Action_SetElectionTimeout:
		return "the clocks and timers of a live store cannot be controlled"
	}
	return ""
}

// heal repairs links and disks, resumes paused stores and restarts unreachable ones: those of the given stores, or all.
func (g *Gateway) heal(w *watch, storeIDs []uint64) error {
	all := len(storeIDs) == 0
	concerns := func(id uint64) bool { return all || slices.Contains(storeIDs, id) }
	w.mu.Lock()
	down := w.unreachable()
	paused := slices.Sorted(maps.Keys(w.merger.paused))
	w.mu.Unlock()
	failure := g.healSettings(w, concerns, all) // Only the first one is reported.
	for _, id := range paused {
		if concerns(id) {
			failure = cmp.Or(failure, g.resume(w, id))
		}
	}
	for _, s := range down {
		if concerns(s.GetStoreId()) {
			failure = cmp.Or(failure, g.cfg.Operator.Restart(s.GetStoreId()))
		}
	}
	return failure
}

// storeIDs returns the IDs of the known stores, sorted.
func (w *watch) storeIDs() []uint64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Sorted(maps.Keys(w.connections))
}
