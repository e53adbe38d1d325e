// Package journaltest has what tests of journals need.
package journaltest

import (
	"slices"
	"sync"
)

// File is a journal.File in memory. It is safe for concurrent use.
type File struct {
	mu   sync.Mutex
	data []byte
	err  error
}

// Fail makes all later calls fail with an error, or work again with nil.
func (f *File) Fail(err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.err = err
}

// Load implements journal.File.
func (f *File) Load(bytesMax int64) ([]byte, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.data[:min(int64(len(f.data)), bytesMax)]), f.err
}

// Append implements journal.File.
func (f *File) Append(data []byte, _ bool) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.err == nil {
		f.data = append(f.data, data...)
	}
	return f.err
}

// Replace implements journal.File.
func (f *File) Replace(data []byte) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.err == nil {
		f.data = slices.Clone(data)
	}
	return f.err
}

// Close implements journal.File.
func (f *File) Close() error { return nil }
