package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"time"

	"github.com/lni/dragonboat/v3"
)

const (
	members  = 3
	leaderID = 1
	// followerArgument makes the program run as one of the other members.
	followerArgument = "follower"
	startMax         = 2 * time.Minute
)

// cluster is the member in this process, and the processes of the two others.
type cluster struct {
	dir       string
	leader    *dragonboat.NodeHost
	followers []*exec.Cmd
}

// start returns when this process leads all groups. The caller stops the cluster, also after an error.
func (c *cluster) start(ctx context.Context, p plan) (err error) {
	if c.dir, err = os.MkdirTemp("", "bench-dragonboat-"); err != nil {
		return err
	}
	m := member{Dir: c.dir, Groups: p.groups, OneShard: p.oneShard}
	if m.Addresses, err = freeAddresses(); err != nil {
		return err
	}
	for m.ID = members; m.ID > leaderID; m.ID-- {
		if err := c.startFollower(m); err != nil {
			return err
		}
	}
	if c.leader, err = m.start(); err != nil {
		return err
	}
	return c.leadAll(ctx, p.groups)
}

func freeAddresses() (map[uint64]string, error) {
	addresses := map[uint64]string{}
	for id := uint64(1); id <= members; id++ {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		defer listener.Close() // only at the end, so that the addresses differ
		addresses[id] = listener.Addr().String()
	}
	return addresses, nil
}

func (c *cluster) startFollower(m member) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	process := exec.Command(self, followerArgument)
	process.Stderr = os.Stderr
	input, err := process.StdinPipe()
	if err != nil {
		return err
	}
	if err := process.Start(); err != nil {
		return err
	}
	c.followers = append(c.followers, process)
	return json.NewEncoder(input).Encode(m)
}

// runFollower runs the member that its input describes until that input ends, so that it does not outlive its parent.
func runFollower(input io.Reader) error {
	var m member
	if err := json.NewDecoder(input).Decode(&m); err != nil {
		return err
	}
	if _, err := m.start(); err != nil {
		return err
	}
	_, err := io.Copy(io.Discard, input)
	return err
}

// leadAll moves all leaders to this process, so that no proposal has to be forwarded.
func (c *cluster) leadAll(ctx context.Context, groups int) error {
	ctx, cancel := context.WithTimeout(ctx, startMax)
	defer cancel()
	for {
		led := 0
		for group := uint64(1); group <= uint64(groups); group++ {
			switch id, known, _ := c.leader.GetLeaderID(group); {
			case known && id == leaderID:
				led++
			case known:
				_ = c.leader.RequestLeaderTransfer(group, leaderID) // fails while an earlier request is pending
			}
		}
		if led == groups {
			return nil
		}
		select {
		case <-time.After(tick):
		case <-ctx.Done():
			return fmt.Errorf("the first member leads only %d of %d groups: %w", led, groups, ctx.Err())
		}
	}
}

// stop ends the members and removes their folders.
func (c *cluster) stop() error {
	if c.leader != nil {
		c.leader.Stop()
	}
	for _, process := range c.followers {
		_ = process.Process.Kill()
		_ = process.Wait()
	}
	return os.RemoveAll(c.dir)
}
