package sim

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

func (w *World) setLinks(links []*sessionpb.Link) error {
	if err := validateLinks(links, w.Stores()); err != nil {
		return err
	}
	w.configure(func(next *sessionpb.Config) { next.Links = mergeLinks(next.Links, links) })
	return nil
}

// applyLinkSettings copies the configuration's settings to the links, and releases the messages on links that are no longer
// clogged.
func (w *World) applyLinkSettings() {
	n := &w.network
	for i := range n.links {
		l := &n.links[i]
		l.ownSettings, l.cut, l.clogged = nil, false, false
	}
	for _, own := range w.config.Links {
		l := n.link(own.FromStore, own.ToStore)
		l.ownSettings, l.cut, l.clogged = own.Network, own.Cut, own.Clogged
	}
	w.releaseHeld(sessionpb.HoldReason_HOLD_REASON_CLOGGED, func(f *inFlightMessage) bool {
		return !n.link(f.message.FromStore, f.message.ToStore).clogged
	})
}

func (w *World) eachLink(visit func(from, to uint64)) {
	for from := uint64(1); from <= uint64(w.Stores()); from++ {
		for to := uint64(1); to <= uint64(w.Stores()); to++ {
			if from != to {
				visit(from, to)
			}
		}
	}
}

// mergeLinks replaces the settings of some links. Links without settings of their own are not listed.
func mergeLinks(links, replaced []*sessionpb.Link) []*sessionpb.Link {
	merged := slices.DeleteFunc(slices.Clone(links), func(old *sessionpb.Link) bool {
		return slices.ContainsFunc(replaced, func(l *sessionpb.Link) bool { return compareLinks(l, old) == 0 })
	})
	for _, l := range replaced {
		if l.GetCut() || l.GetClogged() || l.GetNetwork() != nil {
			merged = append(merged, l)
		}
	}
	slices.SortFunc(merged, compareLinks)
	return merged
}

func compareLinks(a, b *sessionpb.Link) int {
	return cmp.Or(cmp.Compare(a.GetFromStore(), b.GetFromStore()), cmp.Compare(a.GetToStore(), b.GetToStore()))
}

func (w *World) setFilters(filters []*sessionpb.Filter) error {
	if err := validateFilters(filters, w.Stores()); err != nil {
		return err
	}
	w.configure(func(next *sessionpb.Config) { next.Filters = filters })
	return nil
}

// partition cuts the links that the partition cuts, and restores all others. Other settings of the links stay.
func (w *World) partition(p *sessionpb.Partition) error {
	if err := validatePartition(p, w.Stores()); err != nil {
		return err
	}
	w.configure(func(next *sessionpb.Config) {
		links := make(map[[2]uint64]*sessionpb.Link, len(next.Links))
		for _, l := range next.Links {
			links[[2]uint64{l.FromStore, l.ToStore}] = l
		}
		var replaced []*sessionpb.Link
		w.eachLink(func(from, to uint64) {
			own := links[[2]uint64{from, to}]
			replaced = append(replaced, &sessionpb.Link{
				FromStore: from, ToStore: to, Network: own.GetNetwork(), Clogged: own.GetClogged(), Cut: p.CutsLink(from, to)})
		})
		next.Links = mergeLinks(next.Links, replaced)
	})
	return nil
}

func validatePartition(p *sessionpb.Partition, stores int) error {
	return p.Validate(func(id uint64) error { return validateStore(id, stores) })
}

func validateNetwork(n *sessionpb.Network) error {
	if n == nil {
		return errors.New("the network has no settings")
	}
	if err := within("the latency", n.GetLatencyMicros(), latencyMicrosMin, latencyMicrosMax); err != nil {
		return err
	}
	if err := within("the jitter", n.GetJitterMicros(), 0, n.GetLatencyMicros()); err != nil {
		return fmt.Errorf("%w: it must not exceed the latency", err)
	}
	for _, probability := range []struct {
		what string
		ppm  uint32
	}{
		{"lost messages", n.GetLossPpm()},
		{"slow messages", n.GetSlowPpm()},
		{"duplicated messages", n.GetDuplicatePpm()},
		{"reordered messages", n.GetReorderPpm()},
	} {
		if probability.ppm > lossPPMMax {
			return fmt.Errorf("%s must be at most %d in a million, not %d", probability.what, lossPPMMax, probability.ppm)
		}
	}
	if err := within("the extra delay of a slow message", n.GetSlowMicros(), 0, slowMicrosMax); err != nil {
		return err
	}
	if err := within("the delay of a duplicate", n.GetDuplicateDelayMicros(), 0, delayMicrosMax); err != nil {
		return err
	}
	if b := n.GetBytesPerSecond(); b > 0 && (b < bytesPerSecondMin || b > bytesPerSecondMax) {
		return fmt.Errorf("a link's bandwidth must be %d to %d bytes per second, or 0 for unlimited, not %d",
			bytesPerSecondMin, uint64(bytesPerSecondMax), b)
	}
	return nil
}

func validateLinks(links []*sessionpb.Link, stores int) error {
	for i, l := range links {
		if err := validateStores([]uint64{l.GetFromStore(), l.GetToStore()}, stores); err != nil {
			return err
		}
		if l.GetFromStore() == l.GetToStore() {
			return fmt.Errorf("there is no link from S%d to itself", l.GetFromStore())
		}
		if slices.ContainsFunc(links[:i], func(other *sessionpb.Link) bool { return compareLinks(l, other) == 0 }) {
			return fmt.Errorf("the link from S%d to S%d is named twice", l.GetFromStore(), l.GetToStore())
		}
		if l.GetNetwork() == nil {
			continue
		}
		if err := validateNetwork(l.GetNetwork()); err != nil {
			return fmt.Errorf("the link from S%d to S%d: %w", l.GetFromStore(), l.GetToStore(), err)
		}
	}
	return nil
}

func validateStore(id uint64, stores int) error {
	switch {
	case id < 1 || id > storesMax:
		return fmt.Errorf("there is no S%d: a cluster can have S1 to S%d", id, storesMax)
	case id > uint64(stores):
		return fmt.Errorf("there is no S%d: the cluster has %d stores", id, stores)
	}
	return nil
}

func validateStores(ids []uint64, stores int) error {
	for _, id := range ids {
		if err := validateStore(id, stores); err != nil {
			return err
		}
	}
	return nil
}

func validateFilters(filters []*sessionpb.Filter, stores int) error {
	if n := len(filters); n > filtersMax {
		return fmt.Errorf("a network can have at most %d filters, not %d", filtersMax, n)
	}
	for i, f := range filters {
		if err := validateFilter(f, stores); err != nil {
			return fmt.Errorf("filter %d: %w", i+1, err)
		}
	}
	return nil
}

func validateFilter(f *sessionpb.Filter, stores int) error {
	for _, id := range []uint64{f.GetFromStore(), f.GetToStore()} {
		if id == 0 {
			continue
		}
		if err := validateStore(id, stores); err != nil {
			return err
		}
	}
	if from := f.GetFromStore(); from != 0 && from == f.GetToStore() {
		return fmt.Errorf("there is no link from S%d to itself", from)
	}
	if _, known := sessionpb.MessageType_name[int32(f.GetType())]; !known {
		return fmt.Errorf("unknown message type %d", f.GetType())
	}
	switch f.GetAction() {
	case sessionpb.FilterAction_FILTER_ACTION_DELAY:
		return within("its delay", f.GetDelayMicros(), 1, delayMicrosMax)
	case sessionpb.FilterAction_FILTER_ACTION_DROP, sessionpb.FilterAction_FILTER_ACTION_HOLD,
		sessionpb.FilterAction_FILTER_ACTION_DUPLICATE:
		return nil
	case sessionpb.FilterAction_FILTER_ACTION_UNSPECIFIED:
		return fmt.Errorf("it has no action")
	}
	return fmt.Errorf("unknown action %d", f.GetAction())
}
