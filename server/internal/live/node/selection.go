package node

import (
	"slices"

	"raftplay/core/store"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// regionSet has ascending ids. nil stands for all regions.
type regionSet struct{ ids []uint64 }

// anyRegion takes the place of a region's id for events that all watchers get. Heartbeats between stores, which have 0, are not among them.
const anyRegion = ^uint64(0)

func (s *regionSet) has(regionID uint64) bool {
	if s == nil || regionID == anyRegion {
		return true
	}
	_, found := slices.BinarySearch(s.ids, regionID)
	return found
}

// hasMoreOf reports whether the set may have a region of a store that the other set lacks.
func (s *regionSet) hasMoreOf(of *store.Store, other *regionSet) bool {
	return s == nil || slices.ContainsFunc(s.ids, func(id uint64) bool { return !other.has(id) && of.Region(id) != nil })
}

// SelectRegions limits the watcher's states and events to some regions; nil selects all. The store's state follows if that changes it.
func (w *Watcher) SelectRegions(selection *rpcpb.RegionSelection) {
	var set *regionSet
	if ids := selection.GetRegionIds(); selection != nil {
		set = &regionSet{slices.Sorted(slices.Values(ids[:min(len(ids), w.n.cfg.Limits.StateRegionsMax)]))}
	}
	w.nextSelected.Store(set)
	w.n.wake()
}

// applySelection begins a gap if the watcher has selected other regions of the store, so that it gets their state before their events.
func (w *Watcher) applySelection(s *store.Store) {
	next := w.nextSelected.Load()
	if next == w.selected {
		return
	}
	if !w.gap.first && (next.hasMoreOf(s, w.selected) || w.selected.hasMoreOf(s, next)) {
		// Only after a gap with events does a watcher stop waiting for the ends of messages and commands.
		w.gap = watcherGap{open: true, drain: true, reason: "other regions were selected", leftOut: max(1, w.gap.leftOut+w.unselected)}
	}
	w.selected, w.unselected = next, 0
}

// selectedOf returns the events that are about the watcher's regions.
func (w *Watcher) selectedOf(events []builtEvent) []builtEvent {
	isOther := func(e builtEvent) bool { return !w.selected.has(e.regionID) }
	if w.selected == nil || !slices.ContainsFunc(events, isOther) {
		return events
	}
	return slices.DeleteFunc(slices.Clone(events), isOther)
}

// isSelected reports whether any watcher wants the events of a region.
func (p *eventPublisher) isSelected(regionID uint64) bool {
	return slices.ContainsFunc(p.watchers, func(w *Watcher) bool { return w.selected.has(regionID) })
}

// wantsAll reports whether a watcher has selected no regions in particular.
func (p *eventPublisher) wantsAll() bool {
	return slices.ContainsFunc(p.watchers, func(w *Watcher) bool { return w.selected == nil })
}

// regions returns those that states and ticks include: the selected ones, and the first ones if a watcher wants all.
func (p *eventPublisher) regions() []uint64 {
	var first, selected []uint64
	for _, w := range p.watchers {
		if all := p.l.store.RegionIDs(); w.selected == nil {
			first = all[:min(len(all), p.l.n.cfg.Limits.StateRegionsMax)]
		} else {
			selected = append(selected, w.selected.ids...)
		}
	}
	if len(selected) == 0 {
		return first
	}
	ids := append(slices.DeleteFunc(selected, func(id uint64) bool { return p.l.store.Region(id) == nil }), first...)
	slices.Sort(ids)
	return slices.Compact(ids)
}
