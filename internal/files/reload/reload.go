// Package reload reads files again when they change, so that a running program follows them.
package reload

import (
	"io/fs"
	"os"
	"slices"
	"sync"
)

// Content is what was read from files. While the files are invalid, their last valid content stays in use.
type Content[T any] struct {
	read   func() (T, error)
	report func(T, error)
	paths  []string

	mu      sync.Mutex
	current T
	err     error         // why the files are invalid, or nil
	states  []fs.FileInfo // of the files before they were read last; nil for a missing one
}

// Read calls read, which reads the files at paths, and fails if it does. It is called again when a file has changed. report then gets the new
// content, or the reason why the files are invalid, once for each reason. It may be nil, and must not use the Content. Empty paths are ignored.
func Read[T any](read func() (T, error), report func(T, error), paths ...string) (*Content[T], error) {
	c := &Content[T]{read: read, report: report, paths: paths}
	c.states = c.stat()
	var err error
	if c.current, err = read(); err != nil {
		return nil, err
	}
	return c, nil
}

// Current returns the last valid content of the files.
func (c *Content[T]) Current() T {
	current, _ := c.Check()
	return current
}

// Check is Current, and also returns why the files are invalid now, or nil.
func (c *Content[T]) Check() (current T, invalid error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	states := c.stat()
	// Invalid files may become valid without a change, for example when a certificate's time has come.
	if c.err == nil && slices.EqualFunc(states, c.states, sameState) {
		return c.current, nil
	}
	content, err := c.read()
	known := err != nil && c.err != nil && err.Error() == c.err.Error()
	if c.states, c.err = states, err; err == nil {
		c.current = content
	}
	if c.report != nil && !known {
		c.report(content, err)
	}
	return c.current, err
}

func (c *Content[T]) stat() []fs.FileInfo {
	states := make([]fs.FileInfo, len(c.paths))
	for i, path := range c.paths {
		if path == "" {
			continue
		}
		if info, err := os.Stat(path); err == nil {
			states[i] = info
		}
	}
	return states
}

func sameState(a, b fs.FileInfo) bool {
	if a == nil || b == nil {
		return a == nil && b == nil
	}
	return os.SameFile(a, b) && a.ModTime().Equal(b.ModTime()) && a.Size() == b.Size() && a.Mode() == b.Mode()
}
