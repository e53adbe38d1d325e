package cluster

import (
	"fmt"
	"time"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/wait"
)

// CheckRuns returns an error unless a store of this process runs. It may be paused.
func (e *Embedded) CheckRuns(id uint64) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.checkRuns(id)
}

func (e *Embedded) checkRuns(id uint64) error {
	if err := e.checkExists(id); err != nil {
		return err
	}
	if !e.runs(id) {
		return fmt.Errorf("S%d is down", id)
	}
	return nil
}

func (e *Embedded) runs(id uint64) bool {
	return e.stores[id] != nil && !wait.IsClosed(e.stores[id].done)
}

// Pause suspends a store until it is resumed or crashes: it neither ticks nor handles messages and commands.
func (e *Embedded) Pause(id uint64) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	if err := e.checkRuns(id); err != nil {
		return err
	}
	if e.paused[id] != nil {
		return fmt.Errorf("S%d is paused already", id)
	}
	e.paused[id] = e.stores[id].node.Pause()
	return nil
}

// Resume lets a paused store continue.
func (e *Embedded) Resume(id uint64) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	if err := e.checkRuns(id); err != nil {
		return err
	}
	resume := e.paused[id]
	if resume == nil {
		return fmt.Errorf("S%d is not paused", id)
	}
	delete(e.paused, id)
	resume()
	return nil
}

// SetDelays adds the latencies of the settings to the links, and their times for a write and a sync to the disks. It replaces all earlier
// delays, and also applies to stores that start later.
func (e *Embedded) SetDelays(settings *sessionpb.SettingsChanged) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, l := range settings.GetLinks() {
		if err := e.checkLink(l); err != nil {
			return err
		}
	}
	for _, d := range settings.GetDisks() {
		if err := e.checkExists(d.GetStoreId()); err != nil {
			return err
		}
	}
	e.setDelays(settings)
	return nil
}

func (e *Embedded) setDelays(settings *sessionpb.SettingsChanged) {
	for id := uint64(1); id <= embeddedStoresMax; id++ {
		e.delays[id].set(delaysOf(id, settings))
	}
}

// delaysOf returns the delays of one store. Its own settings replace the common ones.
func delaysOf(id uint64, settings *sessionpb.SettingsChanged) *delaySettings {
	latencies := map[uint64]time.Duration{}
	for from := uint64(1); from <= embeddedStoresMax; from++ {
		latencies[from] = duration(settings.GetNetwork().GetLatencyMicros())
	}
	for _, l := range settings.GetLinks() {
		if l.GetToStore() == id && l.GetNetwork() != nil {
			latencies[l.GetFromStore()] = duration(l.GetNetwork().GetLatencyMicros())
		}
	}
	own := settings.GetDisk()
	for _, d := range settings.GetDisks() {
		if d.GetStoreId() == id {
			own = d.GetDisk()
		}
	}
	return &delaySettings{latencies: latencies, write: duration(own.GetWriteMicros()), fsync: duration(own.GetFsyncMicros())}
}

func duration(micros int64) time.Duration { return time.Duration(micros) * time.Microsecond }
