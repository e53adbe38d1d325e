package processes

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"sync"

	"raftplay/server/cluster"
)

// Cluster is a cluster of `raftplay store` processes. Its fields may change between two starts.
type Cluster struct {
	Program string
	// Programs are the programs of stores that do not run Program.
	Programs map[uint64]string
	// Dir has a folder and a log for each store.
	Dir   string
	Peers cluster.StoreAddresses
	// Flags are given to every store.
	Flags []string
	// Before and Args return more arguments of a store, before and after the others. Env returns more of its environment. They may be nil.
	Before, Args, Env func(id uint64) []string
	// OpenFilesMax is how many files each store may have open; 0 means no special limit.
	OpenFilesMax int
	// LogsThroughPipes lets Process.CloseOutputs affect the log, too.
	LogsThroughPipes bool

	mu     sync.Mutex
	stores map[uint64]*Process
}

// Launch starts a store without waiting for it.
func (c *Cluster) Launch(id uint64) (*Process, error) {
	more := func(of func(uint64) []string) []string {
		if of == nil {
			return nil
		}
		return of(id)
	}
	program := cmp.Or(c.Programs[id], c.Program)
	store := []string{"store", "--id", fmt.Sprint(id), "--peers", c.Peers.String(), "--data-dir", c.DataDir(id)}
	args := slices.Concat(more(c.Before), store, c.Flags, more(c.Args))
	if c.OpenFilesMax > 0 {
		args = append([]string{"-c", fmt.Sprintf(`ulimit -n %d && exec "$0" "$@"`, c.OpenFilesMax), program}, args...)
		program = "/bin/sh"
	}
	return c.LaunchAs(id, Command{Program: program, Args: args, Env: more(c.Env), LogsThroughPipe: c.LogsThroughPipes})
}

// LaunchAs starts any command in the place of a store, with that store's log.
func (c *Cluster) LaunchAs(id uint64, command Command) (*Process, error) {
	command.Log = c.Log(id)
	p, err := command.Start()
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.stores == nil {
		c.stores = map[uint64]*Process{}
	}
	c.stores[id] = p
	return p, nil
}

// Start starts a store and waits until it serves.
func (c *Cluster) Start(id uint64) error {
	p, err := c.Launch(id)
	if err != nil {
		return err
	}
	return p.AwaitServing()
}

// Each calls do for several stores at the same time.
func (c *Cluster) Each(ids []uint64, do func(id uint64) error) error {
	failed := make([]error, len(ids))
	var work sync.WaitGroup
	for i, id := range ids {
		work.Go(func() { failed[i] = do(id) })
	}
	work.Wait()
	return errors.Join(failed...)
}

// Store returns the latest process of a store, or nil.
func (c *Cluster) Store(id uint64) *Process {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.stores[id]
}

// Stores returns the latest process of each store, in the order of their ids.
func (c *Cluster) Stores() (all []*Process) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(c.stores)) {
		all = append(all, c.stores[id])
	}
	return all
}

// Endpoints returns the addresses in Peers, in the order of their ids.
func (c *Cluster) Endpoints() (all []string) {
	for _, id := range c.Peers.IDs() {
		all = append(all, c.Peers[id])
	}
	return all
}

// DataDir returns the folder of a store.
func (c *Cluster) DataDir(id uint64) string { return filepath.Join(c.Dir, fmt.Sprintf("store-%d", id)) }

// Log returns the file that has the log of a store.
func (c *Cluster) Log(id uint64) string { return c.DataDir(id) + ".log" }

// LogTail returns the last lines of a store's log.
func (c *Cluster) LogTail(id uint64) string { return lastLines(c.Log(id)) }

// UnexpectedExits returns an error for each store that has ended without being told to.
func (c *Cluster) UnexpectedExits() (failed error) {
	for _, p := range c.Stores() {
		failed = errors.Join(failed, p.UnexpectedExit())
	}
	return failed
}

// KillAll kills all stores.
func (c *Cluster) KillAll() (failed error) {
	for _, p := range c.Stores() {
		failed = errors.Join(failed, p.Kill())
	}
	return failed
}
