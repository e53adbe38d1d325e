package sim

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"

	"raftplay/core/event/record"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/store"
)

// write is a batch on its way to the disk: first written to the engine, then synced if necessary. A crash may happen before,
// between and after these steps.
type write struct {
	busy       bool
	id         uint64
	ready      store.Ready
	writtenDue int64
	syncedDue  int64 // 0 when nothing waits for a sync
	written    bool
}

func (m *machine) startWrite(rd store.Ready) {
	writeMicros, fsyncMicros := m.drawDiskMicros()
	if m.outbox != nil {
		m.outbox.Writing()
	}
	m.w.lastWriteID++
	m.inspector.writing(m.w.lastWriteID)
	m.write = write{busy: true, id: m.w.lastWriteID, ready: rd, writtenDue: m.w.now + writeMicros}
	if rd.MustSync {
		m.write.syncedDue = m.write.writtenDue + fsyncMicros
	}
	if m.w.observed {
		m.w.emit(m.id, m.writeStarted())
	}
	m.w.queue.add(scheduledEvent{due: m.write.writtenDue, kind: eventWritten, store: uint32(m.id - 1)})
}

// writeDone is called when the batch reaches the engine. It can still be lost in a crash until it is synced; a crash between
// write and sync happens here.
func (m *machine) writeDone() {
	if m.writeFails() {
		return
	}
	if err := m.writeBatch(); err != nil {
		m.stopWithReason(fmt.Sprintf("the disk failed to write: %v", err))
		return
	}
	m.write.written = true
	if m.w.observed {
		m.w.emit(m.id, record.Written(m.write.id))
	}
	if m.write.ready.MustSync {
		if m.pending.crashMoment == sessionpb.CrashMoment_CRASH_MOMENT_BEFORE_SYNC {
			m.w.crash(m, m.pending.crashDurability)
			return
		}
		// After a pause, the time at which the sync was due may have passed.
		m.w.queue.add(scheduledEvent{due: max(m.write.syncedDue, m.w.now), kind: eventSynced, store: uint32(m.id - 1)})
		return
	}
	m.finishWrite()
}

// syncDone is called when everything written so far becomes durable.
func (m *machine) syncDone() {
	if m.syncFails() {
		return
	}
	if err := m.sync(); err != nil {
		m.stopWithReason(fmt.Sprintf("the disk failed to sync: %v", err))
		return
	}
	if m.w.observed {
		m.w.emit(m.id, record.Synced(m.write.id))
	}
	m.finishWrite()
}

func (m *machine) sync() error {
	if m.bugs.Has(store.BugNoFsync) {
		return nil
	}
	return m.engine.Sync()
}

// finishWrite sends the messages that had to wait for the batch, and lets the store continue.
func (m *machine) finishWrite() {
	waited := m.write.ready.MessagesAfterSync
	m.write = write{}
	m.send(waited)
	m.runGuarded(func() {
		m.advance()
		m.processReady()
	})
}

// pendingFaults are the faults that take effect at the next disk operation. A disk fault remains when the store crashes; a
// pending crash does not.
type pendingFaults struct {
	disk            sessionpb.DiskFault
	crashMoment     sessionpb.CrashMoment
	crashDurability sessionpb.CrashDurability
}

// emitPendingFaults reports the pending faults if they have changed.
func (m *machine) emitPendingFaults() {
	if m.pending == m.reportedFaults {
		return
	}
	m.reportedFaults = m.pending
	if m.w.observed {
		m.w.emit(m.id, &sessionpb.Event{Body: &sessionpb.Event_FaultScheduled{FaultScheduled: &sessionpb.FaultScheduled{
			DiskFault: m.pending.disk, CrashMoment: m.pending.crashMoment, CrashDurability: m.pending.crashDurability}}})
	}
}

func validateDiskFault(fault sessionpb.DiskFault) error {
	if fault < 0 || fault > sessionpb.DiskFault_DISK_FAULT_FULL {
		return fmt.Errorf("unknown disk fault %d", fault)
	}
	return nil
}

// failDisk sets or removes the fault of a store's disk. The store may be down.
func (w *World) failDisk(a *sessionpb.FailDisk) error {
	m, err := w.storeByID(a.GetStoreId())
	switch {
	case err != nil:
		return err
	case a.GetFault() == m.pending.disk && a.GetFault() == sessionpb.DiskFault_DISK_FAULT_UNSPECIFIED:
		return fmt.Errorf("S%d's disk has no fault that could be removed", m.id)
	case a.GetFault() == m.pending.disk:
		return fmt.Errorf("S%d's disk already has that fault", m.id)
	}
	m.pending.disk = a.GetFault()
	m.emitPendingFaults()
	return nil
}

// writeFails applies a pending fault to a write: nothing of the batch is written, and the store stops. It has not yet sent
// the messages that depend on the batch.
func (m *machine) writeFails() bool {
	switch m.pending.disk {
	case sessionpb.DiskFault_DISK_FAULT_WRITE_ERROR:
		m.pending.disk = sessionpb.DiskFault_DISK_FAULT_UNSPECIFIED
		m.stopWithReason("the disk failed to write")
	case sessionpb.DiskFault_DISK_FAULT_FULL:
		m.stopWithReason("the disk is full")
	default:
		return false
	}
	return true
}

// syncFails applies a pending fault to a sync. As on Linux, nobody can tell afterwards which of the unsynced batches are on
// the disk, and another sync would not report the error again. So they count as lost, and the store stops instead of
// retrying (Rebello et al., "Can Applications Recover from fsync Failures?", 2020). None of them was acknowledged.
func (m *machine) syncFails() bool {
	if m.pending.disk != sessionpb.DiskFault_DISK_FAULT_SYNC_ERROR {
		return false
	}
	m.pending.disk = sessionpb.DiskFault_DISK_FAULT_UNSPECIFIED
	m.engine.Crash(0)
	m.stopWithReason("the disk failed to sync, and writes that were not yet durable are lost")
	return true
}

func validateCrash(a *sessionpb.CrashStore) error {
	switch {
	case a.GetDurability() < 0 || a.GetDurability() > sessionpb.CrashDurability_CRASH_DURABILITY_ALL_BUT_TORN:
		return fmt.Errorf("unknown crash durability %d", a.GetDurability())
	case a.GetMoment() < 0 || a.GetMoment() > sessionpb.CrashMoment_CRASH_MOMENT_BEFORE_SYNC:
		return fmt.Errorf("unknown crash moment %d", a.GetMoment())
	}
	return nil
}

// crashStore crashes a store now, or at its next sync.
func (w *World) crashStore(a *sessionpb.CrashStore) error {
	m, err := w.storeByID(a.GetStoreId())
	switch {
	case err != nil:
		return err
	case m.store == nil:
		return fmt.Errorf("S%d is already down", m.id)
	case a.GetMoment() == sessionpb.CrashMoment_CRASH_MOMENT_UNSPECIFIED:
		w.crash(m, a.GetDurability())
		return nil
	case a.GetMoment() == m.pending.crashMoment && a.GetDurability() == m.pending.crashDurability:
		return fmt.Errorf("S%d is already going to crash in that way", m.id)
	}
	m.pending.crashMoment, m.pending.crashDurability = a.GetMoment(), a.GetDurability()
	m.emitPendingFaults()
	return nil
}

// crash crashes a store. Messages that were waiting for it while it was paused are lost.
func (w *World) crash(m *machine, durability sessionpb.CrashDurability) {
	crashed := m.crash(durability)
	if w.observed {
		crashed.Store = m.state()
		w.emit(m.id, &sessionpb.Event{Body: &sessionpb.Event_StoreCrashed{StoreCrashed: crashed}})
	}
	m.emitPendingFaults()
	m.dropQueued()
}

// crash stops the process and drops the unsynced batches, except for those that durability keeps: they are durable from now
// on. A torn batch is dropped as well, because its checksum is wrong.
func (m *machine) crash(durability sessionpb.CrashDurability) *sessionpb.StoreCrashed {
	batches, _ := m.engine.Unsynced()
	writing := m.write.busy && !m.write.written
	if writing {
		batches++
	}
	// Always drawn, so that later crashes do not depend on the durability of this one.
	keep := int(m.crashDraws.Below(uint64(batches) + 1))
	torn := false
	switch durability {
	case sessionpb.CrashDurability_CRASH_DURABILITY_UNSPECIFIED:
		keep = 0
	case sessionpb.CrashDurability_CRASH_DURABILITY_ALL_BUT_TORN:
		keep = max(batches-1, 0)
		torn = m.bugs.Has(store.BugTornWriteKept)
	}
	bytesLost := 0
	if batch := m.write.ready.Batch; writing && batch != nil {
		if torn || keep == batches {
			// At least a part of the batch reaches the disk. Writing to memory never fails.
			_ = m.engine.Write(batch)
		} else {
			bytesLost = batch.SizeBytes()
		}
	}
	if torn {
		bytesLost += m.engine.CrashTorn(keep)
	} else {
		bytesLost += m.engine.Crash(keep)
	}
	m.stopProcess()
	return &sessionpb.StoreCrashed{
		BatchesLost: uint32(batches - keep), BytesLost: uint32(bytesLost), Durability: durability, BatchesKept: uint32(keep)}
}

// corruptibleValue is a value on a disk that may be corrupted.
type corruptibleValue struct {
	regionID       uint64
	key, engineKey []byte
	stored         []byte // what the engine holds, which ends with the value
	valueAt        int
}

// corruptDisk changes one byte of a random value on a store's disk, without the store noticing. It skips values that a batch
// on its way to the disk will replace.
func (w *World) corruptDisk(id uint64) error {
	m, err := w.storeByID(id)
	if err != nil {
		return err
	}
	values, err := m.corruptibleValues()
	if err != nil {
		return fmt.Errorf("S%d's disk cannot be read: %w", id, err)
	}
	if len(values) == 0 {
		return fmt.Errorf("S%d's disk holds no value that could be corrupted", id)
	}
	chosen := values[m.corruptionDraws.Below(uint64(len(values)))]
	stored := slices.Clone(chosen.stored)
	value := stored[chosen.valueAt:]
	value[m.corruptionDraws.Below(uint64(len(value)))] ^= byte(m.corruptionDraws.Between(1, 255))
	m.engine.Corrupt(chosen.engineKey, stored)
	if w.observed {
		w.emit(id, &sessionpb.Event{Body: &sessionpb.Event_DiskCorrupted{DiskCorrupted: &sessionpb.DiskCorrupted{
			RegionId: chosen.regionID, Key: chosen.key, Value: value[:min(len(value), record.ValueBytesMax)]}}})
	}
	return nil
}

// corruptibleValues returns the values on the disk, by region and key.
func (m *machine) corruptibleValues() ([]corruptibleValue, error) {
	opened, err := m.openReadOnly()
	if err != nil {
		return nil, err
	}
	var values []corruptibleValue
	for _, regionID := range opened.RegionIDs() {
		err = opened.VisitPairs(regionID, func(key, value []byte, _ uint64) bool {
			v := corruptibleValue{regionID: regionID, key: bytes.Clone(key)}
			var found bool
			v.engineKey, v.stored, v.valueAt, found = store.EncodedPair(m.engine, key)
			if found && len(value) > 0 && bytes.Equal(v.stored[v.valueAt:], value) {
				values = append(values, v)
			}
			return true
		})
		if err != nil {
			return nil, err
		}
	}
	return values, nil
}

func validateSetDisk(a *sessionpb.SetDisk) error {
	switch id := a.GetStoreId(); {
	case id > storesMax:
		return validateStore(id, storesMax)
	case id != 0 && a.GetDisk() == nil:
		return nil
	}
	return validateDisk(a.GetDisk())
}

// setDisk changes the settings of one store's disk, or, for store 0, of all disks.
func (w *World) setDisk(a *sessionpb.SetDisk) error {
	id := a.GetStoreId()
	if id == 0 {
		w.configure(func(next *sessionpb.Config) { next.Disk, next.Disks = a.GetDisk(), nil })
		return nil
	}
	if _, err := w.storeByID(id); err != nil {
		return err
	}
	own := slices.Clone(w.config.Disks)
	at := slices.IndexFunc(own, func(d *sessionpb.StoreDisk) bool { return d.GetStoreId() == id })
	switch {
	case a.GetDisk() == nil && at < 0:
		return fmt.Errorf("S%d's disk already has the same settings as all others", id)
	case a.GetDisk() == nil:
		own = slices.Delete(own, at, at+1)
	case at < 0:
		own = append(own, &sessionpb.StoreDisk{StoreId: id, Disk: a.GetDisk()})
	default:
		own[at] = &sessionpb.StoreDisk{StoreId: id, Disk: a.GetDisk()}
	}
	w.configure(func(next *sessionpb.Config) { next.Disks = own })
	return nil
}

// drawDiskMicros returns how long a write and the sync after it take. It draws both even if there is no sync.
func (m *machine) drawDiskMicros() (writeMicros, fsyncMicros int64) {
	disk := m.w.config.Disk
	for _, own := range m.w.config.Disks {
		if own.GetStoreId() == m.id {
			disk = own.GetDisk()
		}
	}
	writeMicros = disk.GetWriteMicros() + m.diskDraws.Between(0, disk.GetJitterMicros())
	return writeMicros, disk.GetFsyncMicros() + m.diskDraws.Between(0, disk.GetJitterMicros())
}

func validateDisk(d *sessionpb.Disk) error {
	if d == nil {
		return errors.New("the disk has no settings")
	}
	return cmp.Or(
		within("a disk write", d.GetWriteMicros(), 0, diskMicrosMax),
		within("an fsync", d.GetFsyncMicros(), 0, diskMicrosMax),
		within("the disk's jitter", d.GetJitterMicros(), 0, diskMicrosMax))
}
