package device

import (
	"encoding/binary"
	"fmt"
	"sync"
	"sync/atomic"

	"raftplay/core/engine"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// These keys are outside of the key space of core/store. The proof is that of the last welcome.
var lastStartKey, proofKey = []byte{0x02}, []byte{0x03}

func lastStart(disk engine.Reader) (uint64, error) {
	value, found, err := disk.Get(lastStartKey)
	if err != nil || !found {
		return 0, err
	}
	if len(value) != 8 {
		return 0, fmt.Errorf("the number of the last start has %d bytes", len(value))
	}
	return binary.BigEndian.Uint64(value), nil
}

func putWelcome(b *engine.Batch, w *rpcpb.DeviceWelcome) {
	b.Put(lastStartKey, binary.BigEndian.AppendUint64(nil, w.GetStart()))
	b.Put(proofKey, w.GetProof())
}

// diskBytesMax bounds the data of a store, whatever another student's store sends to it. The server lets clients write much less.
const diskBytesMax = 64 << 20

var errDiskFull = fmt.Errorf("the cluster has sent more than %d MB, which no class needs: tell your teacher", diskBytesMax>>20)

// boundedDisk refuses to hold more than diskBytesMax.
type boundedDisk struct {
	Disk
	bytes int // at most so many
}

// Commit implements node.Disk.
func (d *boundedDisk) Commit(b *engine.Batch, sync bool) error {
	if d.bytes += b.SizeBytes(); d.bytes > diskBytesMax {
		d.bytes = b.SizeBytes()
		err := d.Ascend(nil, nil, func(key, value []byte) bool {
			d.bytes += len(key) + len(value)
			return true
		})
		if err == nil && d.bytes > diskBytesMax {
			err = errDiskFull
		}
		if err != nil {
			return err
		}
	}
	return d.Disk.Commit(b, sync)
}

// Memory is an engine in memory that can be read while a batch is being applied. It is a Disk that loses everything with the process, and
// serves the reads of one that keeps its data elsewhere.
type Memory struct {
	mu      sync.Mutex // while a batch is being applied
	memory  *engine.Memory
	claimed uint64
	seen    atomic.Pointer[engine.Snapshot]
}

var _ Disk = (*Memory)(nil)

// NewMemory returns an empty Memory.
func NewMemory() *Memory {
	m := &Memory{memory: engine.NewMemory()}
	m.publish()
	return m
}

func (m *Memory) publish() {
	now := m.memory.Snapshot()
	m.seen.Store(&now)
}

// Get implements engine.Reader.
func (m *Memory) Get(key []byte) (value []byte, found bool, err error) {
	return (*m.seen.Load()).Get(key)
}

// Ascend implements engine.Reader.
func (m *Memory) Ascend(from, to []byte, visit func(key, value []byte) bool) error {
	return (*m.seen.Load()).Ascend(from, to, visit)
}

// Descend implements engine.Reader.
func (m *Memory) Descend(from, to []byte, visit func(key, value []byte) bool) error {
	return (*m.seen.Load()).Descend(from, to, visit)
}

// Snapshot implements engine.Snapshotter.
func (m *Memory) Snapshot() engine.Snapshot {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.memory.Snapshot()
}

// Commit implements node.Disk. It never fails.
func (m *Memory) Commit(b *engine.Batch, _ bool) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	_ = m.memory.Write(b) // It never fails.
	_ = m.memory.Sync()
	m.publish()
	return nil
}

// Claim implements Disk. No other process can write to a Memory, so there is nothing to prevent but a mistake.
func (m *Memory) Claim(start uint64) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if start <= m.claimed {
		return fmt.Errorf("start %d of the store comes after start %d", start, m.claimed)
	}
	m.claimed = start
	return nil
}
