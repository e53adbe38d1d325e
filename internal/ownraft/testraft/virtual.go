package testraft

import (
	"fmt"
	"time"
)

// Driver is the test around a Cluster.
type Driver interface {
	Advance(now time.Duration) (next time.Duration, err error)
	Output(now time.Duration, node int, line string) error
	Log(now time.Duration, node int, line string)
	Done() bool
}

// Cluster runs Programs on virtual time.
type Cluster struct {
	Programs []*Program
	// Inputs has the lines that each has yet to read.
	Inputs [][]string
	// Stepped, if set, is called whenever a node may have changed, and Writing before the Driver gets a line.
	Stepped func(node int)
	Writing func(Line)
	stopped []bool
}

// NewCluster returns programs that wait for init.
func NewCluster(size int, seed uint64, options Options, dialect Dialect) *Cluster {
	c := &Cluster{Inputs: make([][]string, size), stopped: make([]bool, size), Stepped: func(int) {}, Writing: func(Line) {}}
	for range size {
		c.Programs = append(c.Programs, NewProgram(seed, options, dialect))
	}
	return c
}

// Send gives a node a line.
func (c *Cluster) Send(node int, line string) { c.Inputs[node] = append(c.Inputs[node], line) }

// Kill stops a node, and drops its input.
func (c *Cluster) Kill(node int) { c.Inputs[node], c.stopped[node] = nil, true }

// Restart starts a node with what is durable.
func (c *Cluster) Restart(node int) {
	c.Programs[node].Restart()
	c.Resume(node)
}

// Pause stops a node.
func (c *Cluster) Pause(node int) { c.stopped[node] = true }

// Resume lets a node go on.
func (c *Cluster) Resume(node int) { c.stopped[node] = false }

// Run returns when the driver is done.
func (c *Cluster) Run(driver Driver) error {
	const hop = 200 * time.Microsecond
	for now := time.Duration(0); !driver.Done(); {
		next, err := driver.Advance(now)
		if err != nil || now > time.Hour {
			return fmt.Errorf("after %v: %w", now, err)
		}
		for i, p := range c.Programs {
			if c.stopped[i] {
				continue
			}
			if next = min(next, p.Deadline()); len(c.Inputs[i]) > 0 {
				next = now
			}
		}
		now = max(next, now+hop)
		for i := range c.Programs {
			if err := c.step(now, i, driver); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *Cluster) step(now time.Duration, node int, driver Driver) error {
	if c.stopped[node] {
		return nil
	}
	p := c.Programs[node]
	for _, line := range c.Inputs[node] {
		p.Input(now, line)
		c.Stepped(node)
	}
	c.Inputs[node] = nil
	if p.node != nil && p.node.handled == nil {
		p.node.handled = func() { c.Stepped(node) }
	}
	p.Tick(now)
	c.Stepped(node)
	for _, line := range p.Take() {
		if c.Writing(line); line.Stderr {
			driver.Log(now, node, line.Text)
		} else if err := driver.Output(now, node, line.Text); err != nil {
			return err
		}
	}
	return nil
}
