package main

import (
	"fmt"
	"io"
	"log"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/core/store"
)

// raftLine is a line that raft has logged. It says what raft has decided, and with which values, without any event in between.
type raftLine struct {
	Step   uint64 `json:"step"`
	Store  uint64 `json:"store"`
	Region uint64 `json:"region"`
	Text   string `json:"text"`
}

// raftLines is an observer that collects raft's lines. It drops them until world is set.
type raftLines struct {
	world *sim.World
	lines []raftLine
}

func (*raftLines) Event(*sessionpb.Event) {}

func (r *raftLines) LogRaft(storeID, regionID, _ uint64) store.RaftLogger {
	return &peerLogger{Logger: &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)}, all: r, storeID: storeID, regionID: regionID}
}

// take returns the lines since the last call.
func (r *raftLines) take() []raftLine {
	lines := r.lines
	r.lines = nil
	return lines
}

// peerLogger keeps what raft logs with Debugf, Infof and Warningf, which includes all of its decisions.
type peerLogger struct {
	raft.Logger
	all               *raftLines
	storeID, regionID uint64
}

func (l *peerLogger) Debugf(format string, v ...any)   { l.add(format, v) }
func (l *peerLogger) Infof(format string, v ...any)    { l.add(format, v) }
func (l *peerLogger) Warningf(format string, v ...any) { l.add(format, v) }
func (*peerLogger) Receiving(*raftpb.Message)          {}
func (*peerLogger) Stepped(*raft.RawNode)              {}

func (l *peerLogger) add(format string, values []any) {
	if w := l.all.world; w != nil {
		l.all.lines = append(l.all.lines, raftLine{Step: w.Steps(), Store: l.storeID, Region: l.regionID, Text: fmt.Sprintf(format, values...)})
	}
}
