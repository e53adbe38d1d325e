package shortrun

import (
	"bytes"
	"slices"
	"strconv"

	"go.etcd.io/raft/v3"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/region"
	"raftplay/core/sim"
)

// keys has the first and the last key that a store takes, neighbours with nothing between them, and
// keys of the greatest length. Regions are split at the same keys.
var keys = [...]string{
	"\x00", "a", "a\x00", "azzzzz", "b", "c", "c\xff\xff\xff\xff\xff", "d", "e", "\xff\xff\xff\xff\xff\xff",
}

const (
	keysMax = len(keys)
	// requestsMax bounds the requests of a command, and burstMax the attempts in the bursts of a run.
	requestsMax = 5
	burstMax    = 64
	// operationsMax bounds concurrent commands. The history of more takes too long to check.
	operationsMax = 10
	// clientIDStep leaves room for the ids that the simulator's own client takes after an eviction.
	clientIDStep = 1 << 20
)

// clients has what the commands of a run depend on.
type clients struct {
	// keys are those that the run writes.
	keys []string
	// kinds has each kind of request as often as its weight says, and likewise readModes.
	kinds     []requestKind
	readModes []raftcmdpb.ReadMode
	// valueSizes are all small in most runs. Size 0 is the empty value.
	valueSizes []int
	// sequences has the last one of each client. Without any, writes have no sessions.
	sequences []uint64
	// writes can be sent again, and written has the last value that was sent for each key.
	writes  []*raftcmdpb.RaftCommandRequest
	written map[string][]byte
	// values and inBursts count what the run has sent.
	values, inBursts int64
	// compares is set if some writes of a continuation have a condition.
	compares bool
}

type requestKind func(key []byte) *raftcmdpb.Request

func (g *generator) beginClients() {
	c := &g.clients
	c.written = map[string][]byte{}
	c.keys = oneOf(&g.dice, keys[:], weigh(&g.dice, keys[:]...))
	c.kinds = weigh[requestKind](&g.dice, g.put, g.put, sim.Delete, sim.Get, seek, g.scan)
	c.readModes = weigh(&g.dice,
		raftcmdpb.ReadMode_READ_MODE_READ_INDEX, raftcmdpb.ReadMode_READ_MODE_LEASE,
		raftcmdpb.ReadMode_READ_MODE_LOG, raftcmdpb.ReadMode_READ_MODE_STALE)
	c.valueSizes = []int{oneOf(&g.dice, 1, 40)}
	if g.OneIn(3) {
		c.valueSizes = weigh(&g.dice, 0, 1, sessionBytesMax/2, valueBytesMax, valueBytesMax)
	}
	c.sequences = make([]uint64, oneOf(&g.dice, 2, g.scale(1, 2*sessionsMax)))
	switch {
	case themeOf(g.run.Config.Seed) == leadership:
		// A stale read shows only if its key has just been written.
		c.keys = c.keys[:1]
		c.kinds = []requestKind{g.put, sim.Get, oneOf(&g.dice, c.kinds...)}
		c.readModes = []raftcmdpb.ReadMode{raftcmdpb.ReadMode_READ_MODE_READ_INDEX, raftcmdpb.ReadMode_READ_MODE_LEASE}
	case g.OneIn(3):
		// The other edge of a region's size: it keeps becoming empty, which sessions would prevent.
		c.sequences = nil
		c.keys = c.keys[:1]
		c.kinds = []requestKind{g.put, sim.Delete}
	}
}

// fillKeys gives most runs something to read, and snapshots of several chunks.
func (g *generator) fillKeys() {
	if g.OneIn(3) {
		return
	}
	for _, key := range slices.Compact(slices.Clone(g.clients.keys)) {
		g.act(&sessionpb.Propose{Request: sim.NewCommand(g.put([]byte(key))), WithoutSession: true})
	}
}

// command sends a new command, or an earlier write once more.
func (g *generator) command(t target) {
	c := &g.clients
	switch {
	case g.cues.operations >= operationsMax:
	case g.continuation != nil:
		g.typeCommand(t)
	case g.OneIn(16):
		g.askForStatus(t)
	case len(c.writes) > 0 && g.OneIn(6):
		earlier := c.writes[len(c.writes)-int(g.scale(1, int64(len(c.writes))))]
		g.act(&sessionpb.Propose{Request: earlier})
	default:
		g.send(t, g.drawCommand(t))
	}
}

// burst sends several commands before the store can finish any. Sometimes a client then repeats
// its write many times, which fills the queues and is still one operation in the history.
func (g *generator) burst(t target) {
	c := &g.clients
	for range g.Between(2, operationsMax/2) {
		g.command(t)
	}
	if len(c.writes) == 0 || c.inBursts >= burstMax || !g.OneIn(4) || g.w.LeaderOf(t.region) == 0 {
		return
	}
	for range g.scale(2, burstMax) {
		c.inBursts++
		g.act(&sessionpb.Propose{Request: c.writes[len(c.writes)-1]})
	}
}

// send sends a command once, to the leader or to the target, or lets a client see it through.
func (g *generator) send(t target, command *raftcmdpb.RaftCommandRequest) {
	if len(g.clients.sequences) == 0 && raftcmdpb.IsWrite(command) {
		g.act(&sessionpb.Propose{Request: command, WithoutSession: true})
		return
	}
	if g.mayRetry() {
		g.act(&sessionpb.Propose{Request: command, Retry: true, FollowKey: true})
		return
	}
	if c := &g.clients; raftcmdpb.IsWrite(command) {
		client := g.Below(uint64(len(c.sequences)))
		c.sequences[client]++
		command.Header.Client = (client + 1) * clientIDStep
		command.Header.Sequence = c.sequences[client]
		c.writes = append(c.writes, command)
	}
	g.act(&sessionpb.Propose{Request: command, StoreId: oneOf(&g.dice, g.recipients(t)...)})
}

// recipients returns 0 for the newest leader, the target, and twice each store that takes itself for the leader.
func (g *generator) recipients(t target) []uint64 {
	ids := []uint64{0, t.store}
	for id := uint64(1); id <= uint64(g.w.Stores()); id++ {
		if s := g.w.Store(id); s != nil {
			if role, _, _ := s.Role(t.region); role == raft.StateLeader {
				ids = append(ids, id, id)
			}
		}
	}
	return ids
}

// mayRetry draws whether a client sees a command through. Many that wait make a run slow.
func (g *generator) mayRetry() bool { return g.cues.operations < operationsMax/3 && g.OneIn(2) }

func (g *generator) drawCommand(t target) *raftcmdpb.RaftCommandRequest {
	c := &g.clients
	command := &raftcmdpb.RaftCommandRequest{Header: &raftcmdpb.RequestHeader{ReadMode: oneOf(&g.dice, c.readModes...)}}
	key := g.keyIn(t, c.keys)
	if g.OneIn(5) {
		command.Compares = []*raftcmdpb.Compare{g.compare(key)}
	}
	for range oneOf(&g.dice, 1, 1, 1, g.Between(2, requestsMax)) {
		command.Requests = append(command.Requests, oneOf(&g.dice, c.kinds...)(key))
		// Keys that share a command are checked together, which is slow for many.
		if g.OneIn(4) {
			key = g.keyIn(t, c.keys)
		}
	}
	return command
}

// keyIn returns one of some keys, mostly from the target's region.
func (g *generator) keyIn(t target, choices []string) (key []byte) {
	const tries = 4
	for range tries {
		key = []byte(oneOf(&g.dice, choices...))
		if region.Contains(g.regionOf(t), key) {
			break
		}
	}
	return key
}

func (g *generator) compare(key []byte) *raftcmdpb.Compare {
	if value, found := g.clients.written[string(key)]; found && !g.OneIn(3) {
		return &raftcmdpb.Compare{Key: key, Expect: &raftcmdpb.Compare_Value{Value: value}}
	}
	return &raftcmdpb.Compare{Key: key, Expect: &raftcmdpb.Compare_Absent{Absent: true}}
}

// put writes a value that is unique, unless it is empty.
func (g *generator) put(key []byte) *raftcmdpb.Request {
	c := &g.clients
	value := []byte{}
	if g.continuation != nil {
		value = g.typedValue()
	} else if size := oneOf(&g.dice, c.valueSizes...); size > 0 {
		c.values++
		value = strconv.AppendInt(value, c.values, 10)
		value = append(value, bytes.Repeat([]byte{'.'}, max(size-len(value), 0))...)
	}
	c.written[string(key)] = value
	return sim.Put(key, value)
}

func seek(key []byte) *raftcmdpb.Request {
	return &raftcmdpb.Request{Request: &raftcmdpb.Request_Seek{Seek: &raftcmdpb.SeekRequest{Key: key}}}
}

func (g *generator) scan(key []byte) *raftcmdpb.Request {
	scan := &raftcmdpb.ScanRequest{
		StartKey: oneOf(&g.dice, key, key, nil),
		Limit:    uint32(g.scale(1, int64(keysMax)+1)),
		Reverse:  g.OneIn(2),
	}
	if end := oneOf(&g.dice, keys[:]...); end > string(scan.StartKey) {
		scan.EndKey = []byte(end)
	}
	return &raftcmdpb.Request{Request: &raftcmdpb.Request_Scan{Scan: scan}}
}

func (g *generator) askForStatus(t target) {
	status := &raftcmdpb.StatusRequest{
		Type:              raftcmdpb.StatusType(g.Between(1, int64(raftcmdpb.StatusType_STATUS_TYPE_PEER))),
		ContinueMeasuring: g.OneIn(2),
	}
	g.send(t, &raftcmdpb.RaftCommandRequest{Header: &raftcmdpb.RequestHeader{RegionId: t.region}, Status: status})
}
