//go:build unix

package torture

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/internal/testing/skip"
)

// TestMachinesCanBeReplacedUnderLoad replaces, wipes and moves the machines of a cluster, and brings old ones back, one after the other. During
// each of these changes, another process is killed. Clients must not notice more than a delay, and after each change every region must again
// have three voters that have all data.
func TestMachinesCanBeReplacedUnderLoad(t *testing.T) {
	skip.Long(t)
	if testing.Short() {
		t.Parallel()
	}
	cycles := *cyclesFlag
	if cycles == 0 {
		cycles = cyclesShort / 2 // each kind of change once
	}
	seed := *seedFlag
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("replay: make torture CYCLES=%d SEED=%d", cycles, seed)
		}
	})
	f := startFleet(t, seed)
	l := startLoad(t, f.Endpoints(), seed)
	began := time.Now()
	done := map[changeKind]int{}
	var order []int
	for n := range cycles {
		l.epoch.Store(int64(n))
		if len(order) == 0 {
			order = f.draw.Perm(int(changeKinds))
		}
		kind := changeKind(order[0])
		order = order[1:]
		started := time.Now()
		f.changeRegions(t, l)
		change, err := f.change(t, kind)
		if testing.Verbose() {
			t.Logf("%v, cycle %d took %v: %s", time.Since(began).Round(time.Millisecond), n+1, time.Since(started).Round(time.Millisecond), change)
		}
		if err == nil {
			err = l.awaitWrite(t)
		}
		if err == nil {
			err = f.awaitWhole(t)
		}
		if err != nil {
			t.Fatalf("cycle %d, %s: %v", n+1, change, err)
		}
		must(t, f.UnexpectedExits())
		done[kind]++
	}
	l.stop()
	must(t, l.readBack(t))
	took := time.Since(began)
	t.Logf("%d cycles in %v, %v each: %v; %d processes killed, %d commands interrupted", cycles, took.Round(time.Millisecond),
		(took / time.Duration(cycles)).Round(time.Millisecond), done, f.killed, f.interrupted)
	l.h.mustBeLinearizable(t, f.Dir)
}

// changeKind is what happens to a machine.
type changeKind int

const (
	replaced changeKind = iota // by a new one, while it runs or after it was lost
	wiped                      // it is started again with an empty folder, which must be refused, and then replaced
	moved                      // it is started at another address
	returned                   // it is replaced, and later replaces its replacement
	changeKinds
)

func (k changeKind) String() string { return [...]string{"replaced", "wiped", "moved", "returned"}[k] }

// fleet is a cluster whose stores change. Every region has a voter on each member.
type fleet struct {
	*processCluster
	draw      *rand.Rand
	members   []uint64
	addresses map[uint64]string // of all stores that ever ran
	lastID    uint64

	killed, interrupted int
}

const fleetSize = 3

func startFleet(t *testing.T, seed uint64) *fleet {
	return newProcessCluster(t, fleetSize).startAsFleet(seed)
}

func (g *processCluster) startAsFleet(seed uint64) *fleet {
	f := &fleet{processCluster: g, draw: rand.New(rand.NewPCG(seed, 2000)), addresses: map[uint64]string{}, lastID: fleetSize}
	for id, address := range g.Peers {
		f.members = append(f.members, id)
		f.addresses[id] = address
	}
	slices.Sort(f.members)
	g.Args = f.joinArgs
	g.startAll()
	return f
}

// joinArgs returns the arguments of a store that is not started as its cluster's first configuration says. It knows the address of only one
// other store.
func (f *fleet) joinArgs(id uint64) []string {
	if f.Peers[id] == f.addresses[id] {
		return nil
	}
	known := slices.IndexFunc(f.members, func(other uint64) bool { return other != id && f.runs(other) })
	if known < 0 {
		known = 0
	}
	seed := f.members[known]
	return []string{"--join", "--peers", fmt.Sprintf("%d=%s,%d=%s", seed, f.addresses[seed], id, f.addresses[id])}
}

func (f *fleet) runs(id uint64) bool {
	select {
	case <-f.Store(id).Ended:
		return false
	default:
		return true
	}
}

// pick returns a random store from a list.
func (f *fleet) pick(ids []uint64) uint64 { return ids[f.draw.IntN(len(ids))] }

func without(ids []uint64, id uint64) []uint64 {
	return slices.DeleteFunc(slices.Clone(ids), func(other uint64) bool { return other == id })
}

// newAddress returns a free address on the cluster's host.
func (f *fleet) newAddress() (string, error) {
	host, _, err := net.SplitHostPort(f.Peers[1])
	if err != nil {
		return "", err
	}
	listener, err := net.Listen("tcp", net.JoinHostPort(host, "0"))
	if err != nil {
		return "", err
	}
	return listener.Addr().String(), listener.Close()
}

// startNew starts a store with an unused id.
func (f *fleet) startNew() (id uint64, err error) {
	f.lastID++
	id = f.lastID
	if f.addresses[id], err = f.newAddress(); err != nil {
		return id, err
	}
	return id, f.Start(id)
}

// change changes one machine, and says what it did.
func (f *fleet) change(t *testing.T, kind changeKind) (description string, err error) {
	id := f.pick(f.members)
	var steps []string
	step := func(format string, args ...any) { steps = append(steps, fmt.Sprintf(format, args...)) }
	defer func() { description = strings.Join(steps, ", ") }()
	switch kind {
	case replaced:
		if f.draw.IntN(2) == 0 {
			step("S%d is lost for ever", id)
			if err := errors.Join(f.kill(id), os.RemoveAll(f.DataDir(id))); err != nil {
				return "", err
			}
		}
		return "", f.replaceWithNew(t, id, step)
	case wiped:
		step("S%d loses its disk", id)
		if err := errors.Join(f.kill(id), os.RemoveAll(f.DataDir(id))); err != nil {
			return "", err
		}
		if err := f.mustRefuse(id); err != nil {
			return "", err
		}
		return "", f.replaceWithNew(t, id, step)
	case moved:
		if err := f.stop(id); err != nil {
			return "", err
		}
		if f.addresses[id], err = f.newAddress(); err != nil {
			return "", err
		}
		step("S%d moves to %s", id, f.addresses[id])
		return "", f.disturb(without(f.members, id), step, func() error { return f.Start(id) })
	default:
		if err := f.replaceWithNew(t, id, step); err != nil {
			return "", err
		}
		if err := f.Start(id); err != nil { // replaceWithNew has stopped it
			return "", err
		}
		replacement := f.lastID
		step("S%d returns", id)
		if err := f.replace(t, replacement, id, step); err != nil {
			return "", err
		}
		return "", f.stop(replacement)
	}
}

// replaceWithNew replaces a store, which may be down, by a new one, and stops it.
func (f *fleet) replaceWithNew(t *testing.T, id uint64, step func(string, ...any)) error {
	next, err := f.startNew()
	if err != nil {
		return err
	}
	if err := f.replace(t, id, next, step); err != nil || !f.runs(id) {
		return err
	}
	return f.stop(id)
}

// replaceWithin is how long a replacement may take, including all faults.
const replaceWithin = 2 * time.Minute

// replace runs `raftplay ctl replace` while another process is killed. Sometimes the command itself is killed, and run again.
func (f *fleet) replace(t *testing.T, old, next uint64, step func(string, ...any)) error {
	step("S%d replaces S%d", next, old)
	interruptAfter := time.Duration(0)
	if f.draw.IntN(3) == 0 {
		interruptAfter = drawMillis(f.draw, workMax)
		step("the command is interrupted after %v", interruptAfter)
		f.interrupted++
	}
	var alive []string
	for _, id := range append(without(f.members, old), next) {
		alive = append(alive, f.addresses[id])
	}
	err := f.disturb(append(without(f.members, old), next), step, func() error {
		ctx, cancel := context.WithTimeout(t.Context(), replaceWithin)
		defer cancel()
		run := func(ctx context.Context) (string, error) {
			command := exec.CommandContext(ctx, f.Program, "ctl", "replace", fmt.Sprint(old), "--with", fmt.Sprint(next),
				"--endpoints", strings.Join(alive, ","), "--timeout", replaceWithin.String())
			output, err := command.CombinedOutput()
			return string(output), err
		}
		if interruptAfter > 0 {
			short, cancel := context.WithTimeout(ctx, interruptAfter)
			_, _ = run(short) // killed, or done
			cancel()
		}
		if output, err := run(ctx); err != nil {
			return fmt.Errorf("ctl replace %d --with %d: %w: %s", old, next, err, output)
		}
		return nil
	})
	f.members = append(without(f.members, old), next)
	return err
}

// disturb kills one of some stores while an operation runs, and starts it again.
func (f *fleet) disturb(ids []uint64, step func(string, ...any), operation func() error) error {
	id, after, down := f.pick(ids), drawMillis(f.draw, workMax), drawMillis(f.draw, downtimeMax)
	step("S%d is killed after %v for %v", id, after, down)
	f.killed++
	disturbed := make(chan error, 1)
	go func() {
		time.Sleep(after)
		err := f.kill(id)
		time.Sleep(down)
		disturbed <- errors.Join(err, f.Start(id))
	}()
	return errors.Join(operation(), <-disturbed)
}

// mustRefuse starts a store that has lost its folder. It must exit with an explanation, without having served.
func (g *processCluster) mustRefuse(id uint64) error {
	p, err := g.Launch(id)
	if err != nil {
		return err
	}
	p.ExpectEnd()
	if err := p.AwaitServing(); err == nil {
		return fmt.Errorf("S%d serves, although it has lost its data", id)
	} else if !p.HasEnded() {
		return fmt.Errorf("S%d has lost its data, and neither serves nor exits: %w", id, err)
	}
	if code := p.ExitCode(); code != 2 || !strings.Contains(g.LogTail(id), "ctl replace") {
		return fmt.Errorf("S%d has lost its data, and exits with code %d: %s", id, code, g.LogTail(id))
	}
	return nil
}

// changeRegions sometimes splits a region, compacts its log or transfers its leadership. Each of these may fail.
func (f *fleet) changeRegions(t *testing.T, l *load) {
	ctx, cancel := context.WithTimeout(t.Context(), requestTimeoutMax)
	defer cancel()
	c := l.clients[0]
	regions, err := c.Regions(ctx)
	if err != nil {
		return
	}
	id := regions[f.draw.IntN(len(regions))].Region.GetId()
	switch f.draw.IntN(4) {
	case 0:
		if len(regions) < regionsMax {
			_, _, _ = c.Split(ctx, []byte(keyOf(l.epoch.Load(), 1+f.draw.IntN(keysPerEpoch-1))))
		}
	case 1:
		_, _ = c.CompactLog(ctx, id, 0)
	case 2:
		_, _ = c.TransferLeader(ctx, id, f.pick(f.members))
	}
}

// awaitWhole waits until every region has exactly one voter on each member, and each of them has applied everything that is committed now.
func (f *fleet) awaitWhole(t *testing.T) error {
	ctx, cancel := context.WithTimeout(t.Context(), membersWithin)
	defer cancel()
	slices.Sort(f.members)
	var endpoints []string
	for _, id := range f.members {
		endpoints = append(endpoints, f.addresses[id])
	}
	c := open(t, endpoints)
	defer c.Close()
	for {
		problem := ""
		regions, err := c.Regions(ctx)
		if err != nil {
			problem = err.Error()
		}
		for _, region := range regions {
			if problem == "" {
				problem = f.missing(ctx, c.DoOnStore, region.Region)
			}
		}
		if problem == "" {
			return nil
		}
		if ctx.Err() != nil {
			return fmt.Errorf("redundancy is not restored within %v: %s", membersWithin, problem)
		}
		time.Sleep(10 * time.Millisecond)
	}
}

type doOnStore func(context.Context, uint64, *raftcmdpb.RaftCommandRequest) (*raftcmdpb.RaftCommandResponse, error)

// missing returns what a region lacks, or "".
func (f *fleet) missing(ctx context.Context, do doOnStore, region *metapb.Region) string {
	var voters []uint64
	for _, member := range region.GetPeers() {
		if member.GetRole() != metapb.PeerRole_PEER_ROLE_VOTER {
			return fmt.Sprintf("region %d has a %v on S%d", region.GetId(), member.GetRole(), member.GetStoreId())
		}
		voters = append(voters, member.GetStoreId())
	}
	slices.Sort(voters)
	if !slices.Equal(voters, f.members) {
		return fmt.Sprintf("region %d has voters on the stores %v, not %v", region.GetId(), voters, f.members)
	}
	// A key of no client, written through the log, shows that each voter applies the log.
	key := append(bytes.Clone(region.GetStartKey()), 0)
	value := fmt.Sprint(time.Now().UnixNano())
	written := false
	for _, id := range voters {
		response, err := do(ctx, id, inRegion(region, put(string(key), value)))
		written = written || err == nil && response.GetHeader().GetError() == nil
	}
	if !written {
		return fmt.Sprintf("region %d does not accept a write", region.GetId())
	}
	for _, id := range voters {
		for applied := false; !applied; {
			response, err := do(ctx, id, inRegion(region, get(string(key), raftcmdpb.ReadMode_READ_MODE_STALE)))
			applied = err == nil && response.GetHeader().GetError() == nil && string(response.GetResponses()[0].GetGet().GetValue()) == value
			if ctx.Err() != nil {
				return fmt.Sprintf("S%d has not applied the last write to region %d: %v, %v", id, region.GetId(), response, err)
			}
		}
	}
	return ""
}

func inRegion(region *metapb.Region, req *raftcmdpb.RaftCommandRequest) *raftcmdpb.RaftCommandRequest {
	req.Header = &raftcmdpb.RequestHeader{RegionId: region.GetId(), RegionEpoch: region.GetRegionEpoch(), ReadMode: req.GetHeader().GetReadMode()}
	return req
}
