package main

// Nothing can stall the disk of `raftplay store` from outside without root, and `raftplay serve`
// delays a sync by at most a second. So this program starts itself again, as a process that runs
// nothing but one store of an embedded cluster.

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/wait"
	"raftplay/server/cluster"
	"raftplay/server/internal/dev/processes"
)

const (
	stallingStoreFlag = "stalling-store"
	// stallTime lets a client repeat each command several times.
	stallTime   = 25 * time.Second
	stallSignal = syscall.SIGHUP

	servesLine  = "serves at "
	stalledLine = "the disk stalls"
)

// openStallingStore starts a cluster of one store, whose disk stallDisk can stall.
func openStallingStore(context.Context, string) (_ *stores, err error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	s := &stores{}
	if s.Dir, err = os.MkdirTemp("", "raftplay-bench-"); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			s.close()
		}
	}()
	store, err := s.LaunchAs(1, processes.Command{Program: self, Args: []string{"-" + stallingStoreFlag, s.Dir}})
	if err != nil {
		return nil, err
	}
	address, err := store.AwaitLine(servesLine)
	if err != nil {
		return nil, err
	}
	s.Peers = cluster.StoreAddresses{1: address}
	return s, nil
}

// stallDisk returns when the stall has begun. It ends by itself after stallTime.
func stallDisk(store *processes.Process) error {
	if err := store.Signal(stallSignal); err != nil {
		return err
	}
	_, err := store.AwaitLine(stalledLine)
	return err
}

// runStallingStore is the process that openStallingStore starts.
func runStallingStore(ctx context.Context, dir string) (err error) {
	asked, stop := signal.NotifyContext(ctx, stallSignal)
	defer stop()
	embedded, err := cluster.OpenEmbedded(cluster.EmbeddedConfig{Stores: 1, DataDir: dir})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, embedded.Close()) }()
	fmt.Println(servesLine + embedded.Endpoints()[0])

	<-asked.Done()
	stalled := &sessionpb.Disk{FsyncMicros: stallTime.Microseconds()}
	if err := embedded.SetDelays(&sessionpb.SettingsChanged{Disk: stalled}); err != nil {
		return err
	}
	fmt.Println(stalledLine)
	wait.Sleep(ctx, stallTime)
	if err := embedded.SetDelays(&sessionpb.SettingsChanged{}); err != nil {
		return err
	}

	store := embedded.Store(1)
	select {
	case <-ctx.Done():
		return nil
	case <-store.Done():
		return store.Err()
	}
}
