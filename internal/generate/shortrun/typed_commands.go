package shortrun

import (
	"fmt"
	"slices"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

// The commands of a continuation are those of the manual, so that a find reads like a lesson.

const typedKey = "city"

var typedValues = [...]string{"Kyoto", "Oslo", "Lima", "Cairo", "Paris", "Quito", "Seoul", "Perth", "Dakar", "Delhi", "Turin", "Hanoi"}

// typedSplitKeys leave typedKey in the first region, except for the first of them.
var typedSplitKeys = [...]string{"b", "d", "f", "h", "k", "m", "p", "r", "t", "v", "x", "z"}

func (g *generator) beginTypedClients() {
	c, d := &g.clients, &g.dice
	c.written = map[string][]byte{}
	for _, a := range g.continuation.Before {
		for _, r := range a.GetPropose().GetRequest().GetRequests() {
			if put := r.GetPut(); put != nil {
				c.values++
				c.written[string(put.GetKey())] = put.GetValue()
			}
		}
	}
	c.keys = g.continuation.Keys
	if len(c.keys) == 0 {
		c.keys = oneOf(d, []string{typedKey}, []string{typedKey}, []string{typedKey}, []string{typedKey, "town"})
	}
	c.kinds = append(weigh[requestKind](d, g.put, sim.Get, sim.Get, sim.Delete), g.put, g.put)
	c.readModes = []raftcmdpb.ReadMode{oneOf[raftcmdpb.ReadMode](d, 0, 0, raftcmdpb.ReadMode_READ_MODE_STALE, raftcmdpb.ReadMode_READ_MODE_LEASE)}
	if !g.run.Config.Raft.LeaseReads && c.readModes[0] == raftcmdpb.ReadMode_READ_MODE_LEASE {
		c.readModes[0] = 0
	}
	c.compares = g.OneIn(4)
}

// typeCommand sends one request: mostly through the client, or else to a store that takes itself for the leader.
func (g *generator) typeCommand(t target) {
	c, d := &g.clients, &g.dice
	key := []byte(oneOf(d, c.keys...))
	var compares []*raftcmdpb.Compare
	if c.compares && g.OneIn(2) {
		compares = append(compares, g.compare(key))
	}
	command := sim.NewCommand(oneOf(d, c.kinds...)(key))
	if raftcmdpb.IsWrite(command) {
		command.Compares = compares
	} else {
		command.Header = &raftcmdpb.RequestHeader{ReadMode: oneOf(d, c.readModes...)}
	}
	g.act(&sessionpb.Propose{Request: command, StoreId: oneOf(d, append(g.recipients(t), 0, 0)...)})
}

// typedValue returns one of the preferred values, or one that no other write of the search has.
func (g *generator) typedValue() []byte {
	preferred := g.continuation.Values
	if len(preferred) > 0 && !g.OneIn(3) {
		return []byte(oneOf(&g.dice, preferred...))
	}
	for {
		round, at := g.clients.values/int64(len(typedValues)), g.clients.values%int64(len(typedValues))
		g.clients.values++
		value := typedValues[at]
		if round > 0 {
			value = fmt.Sprint(value, round+1)
		}
		if !slices.Contains(preferred, value) {
			return []byte(value)
		}
	}
}
