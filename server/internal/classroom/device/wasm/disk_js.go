package main

import (
	"errors"
	"syscall/js"

	"raftplay/core/engine"
	"raftplay/internal/jsbytes"
	"raftplay/server/internal/classroom/device"
)

// disk keeps a store in IndexedDB, and all of it also in memory, from where it is read. A write is visible once it is durable.
type disk struct {
	*device.Memory
	database js.Value // the class StoreDisk of storeDisk.ts
}

var _ device.Disk = (*disk)(nil)

func openDisk(database, pairs js.Value) *disk {
	return &disk{readPairs(pairs), database}
}

// readPairs takes the interface StoredPairs of storeDisk.ts.
func readPairs(pairs js.Value) *device.Memory {
	b, memory := &engine.Batch{}, device.NewMemory()
	keys, values := pairs.Get("keys"), pairs.Get("values")
	for i := range keys.Length() {
		b.Put(jsbytes.FromJS(keys.Index(i)), jsbytes.FromJS(values.Index(i)))
	}
	_ = memory.Commit(b, true) // It never fails.
	return memory
}

// Claim implements device.Disk. An earlier start may have written until now, so everything is read again.
func (d *disk) Claim(start uint64) error {
	pairs, err := await(d.database.Call("claim", float64(start)))
	if err == nil {
		d.Memory = readPairs(pairs)
	}
	return err
}

// Commit implements node.Disk. Every write is synced.
func (d *disk) Commit(b *engine.Batch, sync bool) error {
	if b.Len() == 0 {
		return nil
	}
	operations := make([]any, 0, b.Len())
	add := func(operation ...any) { operations = append(operations, operation) }
	b.Visit(
		func(key, value []byte) { add(jsbytes.ToJS(key), jsbytes.ToJS(value)) },
		func(key []byte) { add(jsbytes.ToJS(key)) },
		func(from, to []byte) { add(jsbytes.ToJS(from), nil, jsbytes.ToJS(to)) },
	)
	if _, err := await(d.database.Call("write", operations)); err != nil {
		return err
	}
	return d.Memory.Commit(b, sync)
}

// await waits for a promise.
func await(promise js.Value) (js.Value, error) {
	type result struct {
		value js.Value
		err   error
	}
	done := make(chan result, 1)
	resolved := js.FuncOf(func(_ js.Value, args []js.Value) any {
		done <- result{value: args[0]}
		return nil
	})
	defer resolved.Release()
	rejected := js.FuncOf(func(_ js.Value, args []js.Value) any {
		done <- result{err: errors.New(args[0].Get("message").String())}
		return nil
	})
	defer rejected.Release()
	promise.Call("then", resolved, rejected)
	r := <-done
	return r.value, r.err
}
