package gateway

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// operatorAction returns a function that carries out an action through the Operator, or an error if the action is not
// possible.
func (g *Gateway) operatorAction(w *watch, a *sessionpb.Action) (func() error, error) {
	if a.GetAction() == nil {
		return nil, errors.New("the action is empty")
	}
	if reason := unsupportedActionReason(a); reason != "" {
		return nil, errors.New(reason)
	}
	if g.cfg.Operator == nil {
		return nil, errors.New("stores and links can only be controlled if the cluster runs inside this server")
	}
	switch b := a.GetAction().(type) {
	case *sessionpb.Action_CrashStore:
		return func() error { return g.cfg.Operator.Crash(b.CrashStore.GetStoreId()) }, nil
	case *sessionpb.Action_RestartStore:
		return func() error { return g.cfg.Operator.Restart(b.RestartStore.GetStoreId()) }, nil
	case *sessionpb.Action_SetLinks:
		return func() error { return g.cut(w, b.SetLinks.GetLinks()) }, nil
	case *sessionpb.Action_Partition:
		links, err := partitionLinks(b.Partition, w.storeIDs())
		return func() error { return g.cut(w, links) }, err
	case *sessionpb.Action_Heal:
		return func() error { return g.heal(w, b.Heal.GetStoreIds()) }, nil
	}
	return nil, errors.New("this version of the server does not know the action")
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
		for _, l := range b.SetLinks.GetLinks() {
			if l.GetClogged() || l.GetNetwork() != nil {
				return "a live link can only be cut and restored"
			}
		}
	case *sessionpb.Action_Partition, *sessionpb.Action_Heal:
	case *sessionpb.Action_AddStore:
		return "to add a live store, start it with `raftplay store --join`"
	case *sessionpb.Action_DropMessage, *sessionpb.Action_DeliverMessage, *sessionpb.Action_HoldMessage, *sessionpb.Action_ReleaseMessage,
		*sessionpb.Action_DelayMessage, *sessionpb.Action_DuplicateMessage, *sessionpb.Action_ReverseVote, *sessionpb.Action_SetFilters:
		return "the messages of a live cluster can be watched, but not changed"
	case *sessionpb.Action_SetNetwork, *sessionpb.Action_SetDisk, *sessionpb.Action_FailDisk, *sessionpb.Action_CorruptDisk:
		return "the network and the disks of a live cluster cannot be changed"
	case *sessionpb.Action_PauseStore, *sessionpb.Action_ResumeStore, *sessionpb.Action_SetClock,
		*sessionpb.Action_TimeOutStore, *sessionpb.Action_SetElectionTimeout:
		return "the clocks and timers of a live store cannot be controlled"
	case *sessionpb.Action_SetWorkloads:
		return "a live cluster has real clients: use `raftplay bench` for load"
	}
	return ""
}

// cut cuts or restores links, and tells the viewers which links are cut now.
func (g *Gateway) cut(w *watch, links []*sessionpb.Link) error {
	known := w.storeIDs()
	for _, l := range links {
		if l.GetFromStore() == l.GetToStore() || !slices.Contains(known, l.GetFromStore()) || !slices.Contains(known, l.GetToStore()) {
			return fmt.Errorf("there is no link from S%d to S%d", l.GetFromStore(), l.GetToStore())
		}
	}
	if err := g.cfg.Operator.Cut(links); err != nil {
		return err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.emitOwnEvent(0, &sessionpb.Event{Body: &sessionpb.Event_SettingsChanged{SettingsChanged: &sessionpb.SettingsChanged{
		Network: &sessionpb.Network{}, Disk: &sessionpb.Disk{}, Links: linksAfter(w.merger.state.Links, links),
	}}})
	return nil
}

// partitionLinks returns the state of all links after a partition.
func partitionLinks(p *sessionpb.Partition, stores []uint64) (links []*sessionpb.Link, err error) {
	if err := p.Validate(func(id uint64) error {
		if !slices.Contains(stores, id) {
			return fmt.Errorf("there is no store S%d", id)
		}
		return nil
	}); err != nil {
		return nil, err
	}
	for _, from := range stores {
		for _, to := range stores {
			if from != to {
				links = append(links, &sessionpb.Link{FromStore: from, ToStore: to, Cut: p.CutsLink(from, to)})
			}
		}
	}
	return links, nil
}

// linksAfter returns the links that are cut after a change, sorted by their ends.
func linksAfter(before, change []*sessionpb.Link) []*sessionpb.Link {
	type ends struct{ from, to uint64 }
	cut := map[ends]bool{}
	for _, l := range slices.Concat(before, change) {
		cut[ends{l.GetFromStore(), l.GetToStore()}] = l.GetCut()
	}
	var now []*sessionpb.Link
	for e, is := range cut {
		if is {
			now = append(now, &sessionpb.Link{FromStore: e.from, ToStore: e.to, Cut: true})
		}
	}
	slices.SortFunc(now, func(a, b *sessionpb.Link) int {
		return cmp.Or(cmp.Compare(a.FromStore, b.FromStore), cmp.Compare(a.ToStore, b.ToStore))
	})
	return now
}

// heal restores links and restarts unreachable stores: those of the given stores, or all.
func (g *Gateway) heal(w *watch, storeIDs []uint64) error {
	concerns := func(id uint64) bool { return len(storeIDs) == 0 || slices.Contains(storeIDs, id) }
	var links []*sessionpb.Link
	w.mu.Lock()
	for _, l := range w.merger.state.Links {
		if concerns(l.GetFromStore()) && concerns(l.GetToStore()) {
			links = append(links, &sessionpb.Link{FromStore: l.GetFromStore(), ToStore: l.GetToStore()})
		}
	}
	down := w.unreachable()
	w.mu.Unlock()
	var failure error // Only the first one is reported.
	if len(links) > 0 {
		failure = g.cut(w, links)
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
