package main

import (
	"bytes"
	"encoding/gob"
	"fmt"
	"io"
	"path/filepath"
	"runtime/debug"
	"time"

	"github.com/lni/dragonboat/v3"
	"github.com/lni/dragonboat/v3/config"
	"github.com/lni/dragonboat/v3/logger"
	"github.com/lni/dragonboat/v3/statemachine"
)

// The timers are those of a raftplay store, and gcPercent is the most that one allows itself.
const (
	tick                          = 100 * time.Millisecond
	heartbeatTicks, electionTicks = 3, 15
	gcPercent                     = 300
)

// member describes one process of the cluster.
type member struct {
	ID        uint64
	Addresses map[uint64]string
	Dir       string // of the cluster
	Groups    int
	OneShard  bool
}

// start starts the member's replica of each group. They take no snapshots, and never compact their logs.
func (m member) start() (*dragonboat.NodeHost, error) {
	debug.SetGCPercent(gcPercent)
	for _, name := range []string{"config", "dragonboat", "logdb", "pebblekv", "raft", "raftpb", "rsm", "settings", "transport"} {
		logger.GetLogger(name).SetLevel(logger.CRITICAL)
	}
	cfg := config.NodeHostConfig{
		NodeHostDir: filepath.Join(m.Dir, fmt.Sprint(m.ID)), RaftAddress: m.Addresses[m.ID], RTTMillisecond: uint64(tick.Milliseconds()),
	}
	if m.OneShard {
		cfg.Expert.LogDB = config.GetDefaultLogDBConfig()
		cfg.Expert.LogDB.Shards = 1
		cfg.Expert.Engine = config.EngineConfig{ExecShards: 1, CommitShards: 1, ApplyShards: 1, SnapshotShards: 1, CloseShards: 1}
	}
	host, err := dragonboat.NewNodeHost(cfg)
	if err != nil {
		return nil, err
	}
	newPairs := func(_, _ uint64) statemachine.IStateMachine { return pairs{} }
	for group := uint64(1); group <= uint64(m.Groups); group++ {
		replica := config.Config{ClusterID: group, NodeID: m.ID, HeartbeatRTT: heartbeatTicks, ElectionRTT: electionTicks, CheckQuorum: true}
		if err := host.StartCluster(m.Addresses, false, newPairs, replica); err != nil {
			host.Stop()
			return nil, err
		}
	}
	return host, nil
}

// pairs is a group's state machine, in memory. A command is a key of keyBytes, followed by its value.
type pairs map[string][]byte

func (p pairs) Update(command []byte) (statemachine.Result, error) {
	p[string(command[:keyBytes])] = bytes.Clone(command[keyBytes:])
	return statemachine.Result{}, nil
}

func (p pairs) Lookup(key any) (any, error) { return p[key.(string)], nil }

func (p pairs) SaveSnapshot(w io.Writer, _ statemachine.ISnapshotFileCollection, _ <-chan struct{}) error {
	return gob.NewEncoder(w).Encode(p)
}

func (p pairs) RecoverFromSnapshot(r io.Reader, _ []statemachine.SnapshotFile, _ <-chan struct{}) error {
	clear(p)
	return gob.NewDecoder(r).Decode(&p)
}

func (p pairs) Close() error { return nil }
