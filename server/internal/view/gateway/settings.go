package gateway

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"raftplay/core/event"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// The longest delays, as in a simulation. A message that took LostAfter would count as lost.
const (
	latencyMicrosMax = 2_000_000
	diskMicrosMax    = 1_000_000
)

func noSettings() *sessionpb.SettingsChanged {
	return &sessionpb.SettingsChanged{Network: &sessionpb.Network{}, Disk: &sessionpb.Disk{}}
}

// copySettings returns the current settings, whose fields the caller may replace.
func (g *Gateway) copySettings() *sessionpb.SettingsChanged {
	return event.ShallowCopy(g.settings.Load())
}

// publishSettings tells the viewers about settings that are in force. The caller holds g.operating, as for all changes below.
func (g *Gateway) publishSettings(w *watch, settings *sessionpb.SettingsChanged) {
	w.mu.Lock()
	defer w.mu.Unlock()
	g.settings.Store(settings)
	w.emitOwnEvent(0, &sessionpb.Event{Body: &sessionpb.Event_SettingsChanged{SettingsChanged: settings}})
}

// changeSettings applies settings in which the cuts of the given links, and any delay, may have changed.
func (g *Gateway) changeSettings(w *watch, settings *sessionpb.SettingsChanged, links []*sessionpb.Link) error {
	known := w.storeIDs()
	for _, l := range links {
		if l.GetFromStore() == l.GetToStore() || !slices.Contains(known, l.GetFromStore()) || !slices.Contains(known, l.GetToStore()) {
			return fmt.Errorf("there is no link from S%d to S%d", l.GetFromStore(), l.GetToStore())
		}
	}
	settings.Links = linksAfter(settings.Links, links)
	if g.cfg.Host != nil {
		if err := g.cfg.Host.SetDelays(settings); err != nil {
			return err
		}
	}
	if len(links) > 0 {
		if err := g.cfg.Operator.Cut(links); err != nil {
			return err
		}
	}
	g.publishSettings(w, settings)
	return nil
}

// linksAfter returns the links that have settings of their own after a change, sorted by their ends.
func linksAfter(before, change []*sessionpb.Link) []*sessionpb.Link {
	latest := map[linkKey]*sessionpb.Link{}
	for _, l := range slices.Concat(before, change) {
		latest[linkKey{l.GetFromStore(), l.GetToStore()}] = l
	}
	var now []*sessionpb.Link
	for _, l := range latest {
		if l.GetCut() || l.GetNetwork() != nil {
			now = append(now, l)
		}
	}
	slices.SortFunc(now, func(a, b *sessionpb.Link) int {
		return cmp.Or(cmp.Compare(a.FromStore, b.FromStore), cmp.Compare(a.ToStore, b.ToStore))
	})
	return now
}

func (g *Gateway) setLinks(w *watch, links []*sessionpb.Link) error {
	for _, l := range links {
		if err := checkNetwork(l.GetNetwork()); err != nil {
			return err
		}
	}
	return g.changeSettings(w, g.copySettings(), links)
}

// partition cuts the links between the groups and restores the others. All of them keep their latency.
func (g *Gateway) partition(w *watch, p *sessionpb.Partition) error {
	stores := w.storeIDs()
	if err := p.Validate(func(id uint64) error { return checkStore(id, stores) }); err != nil {
		return err
	}
	settings := g.copySettings()
	networks := map[linkKey]*sessionpb.Network{}
	for _, l := range settings.Links {
		networks[linkKey{l.GetFromStore(), l.GetToStore()}] = l.GetNetwork()
	}
	var links []*sessionpb.Link
	for _, from := range stores {
		for _, to := range stores {
			if from != to {
				links = append(links, &sessionpb.Link{FromStore: from, ToStore: to, Cut: p.CutsLink(from, to), Network: networks[linkKey{from, to}]})
			}
		}
	}
	return g.changeSettings(w, settings, links)
}

func checkStore(id uint64, stores []uint64) error {
	if !slices.Contains(stores, id) {
		return fmt.Errorf("there is no store S%d", id)
	}
	return nil
}

func (g *Gateway) setNetwork(w *watch, network *sessionpb.Network) error {
	if err := checkNetwork(network); err != nil {
		return err
	}
	settings := g.copySettings()
	settings.Network = cmp.Or(network, &sessionpb.Network{})
	return g.changeSettings(w, settings, nil)
}

func checkNetwork(network *sessionpb.Network) error {
	latency := network.GetLatencyMicros()
	if network != nil && !proto.Equal(network, &sessionpb.Network{LatencyMicros: latency}) {
		return errors.New("a live link can be cut or given a latency, but has no other settings")
	}
	return checkDelay("the latency", latency, latencyMicrosMax)
}

func checkDelay(what string, micros, microsMax int64) error {
	if micros < 0 || micros > microsMax {
		return fmt.Errorf("%s must be 0 to %d ms, not %v ms", what, microsMax/1_000, float64(micros)/1_000)
	}
	return nil
}

func (g *Gateway) setDisk(w *watch, change *sessionpb.SetDisk) error {
	id, disk := change.GetStoreId(), change.GetDisk()
	if err := checkDisk(disk); err != nil {
		return err
	}
	settings := g.copySettings()
	if id == 0 {
		settings.Disk = cmp.Or(disk, &sessionpb.Disk{})
		return g.changeSettings(w, settings, nil)
	}
	if err := checkStore(id, w.storeIDs()); err != nil {
		return err
	}
	settings.Disks = disksWithout(settings.Disks, func(storeID uint64) bool { return storeID == id })
	if disk != nil {
		settings.Disks = append(settings.Disks, &sessionpb.StoreDisk{StoreId: id, Disk: disk})
		slices.SortFunc(settings.Disks, func(a, b *sessionpb.StoreDisk) int { return cmp.Compare(a.StoreId, b.StoreId) })
	}
	return g.changeSettings(w, settings, nil)
}

func checkDisk(disk *sessionpb.Disk) error {
	if disk.GetJitterMicros() != 0 {
		return errors.New("a live disk can be slowed down, but has no setting for jitter")
	}
	return cmp.Or(
		checkDelay("the time of a sync", disk.GetFsyncMicros(), diskMicrosMax),
		checkDelay("the time of a write", disk.GetWriteMicros(), diskMicrosMax),
	)
}

func disksWithout(disks []*sessionpb.StoreDisk, isRemoved func(storeID uint64) bool) []*sessionpb.StoreDisk {
	return slices.DeleteFunc(slices.Clone(disks), func(d *sessionpb.StoreDisk) bool { return isRemoved(d.GetStoreId()) })
}

// healSettings repairs the disks of the stores that concerns selects, and the links between them. With all, it also ends the common delays.
func (g *Gateway) healSettings(w *watch, concerns func(storeID uint64) bool, all bool) error {
	settings := g.copySettings()
	var links []*sessionpb.Link
	for _, l := range settings.Links {
		if concerns(l.GetFromStore()) && concerns(l.GetToStore()) {
			links = append(links, &sessionpb.Link{FromStore: l.GetFromStore(), ToStore: l.GetToStore()})
		}
	}
	settings.Disks = disksWithout(settings.Disks, concerns)
	if all {
		settings.Network = &sessionpb.Network{}
		settings.Disk = &sessionpb.Disk{}
	}
	if len(links) == 0 && proto.Equal(settings, g.settings.Load()) {
		return nil
	}
	return g.changeSettings(w, settings, links)
}
