//go:build unix

package torture

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	metapb "raftplay/core/pb/metapb/v1"
	"raftplay/internal/testing/skip"
	"raftplay/server/client"
)

// TestBalancesUnderLoadSurviveKills grows a cluster from three stores to six, and then empties one store after the other. Each time, a
// store is killed, regions split, and a second balance runs beside the first until it is killed, too.
func TestBalancesUnderLoadSurviveKills(t *testing.T) {
	skip.Long(t)
	cycles, seed := max(*cyclesFlag/5, 2), *seedFlag
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("replay: make torture CYCLES=%d SEED=%d", *cyclesFlag, seed)
		}
	})
	f := startFleet(t, seed)
	l := startLoad(t, f.Endpoints(), seed)
	for range 3 {
		id, err := f.startNew()
		must(t, err)
		f.members = append(f.members, id)
	}
	// Each key of an epoch has its own region. These are the smallest when the epoch begins, so they are the first to move.
	split := func(epoch int) (err error) {
		for n := range keysPerEpoch {
			_, _, failed := l.patient.Split(within(t), []byte(keyOf(int64(epoch), n)))
			err = errors.Join(err, failed)
		}
		return err
	}
	must(t, split(0))
	drained := uint64(0)
	for n := range cycles {
		l.epoch.Store(int64(n))
		var args, steps []string
		if drained != 0 {
			args = append(args, "--with", fmt.Sprint(drained))
		}
		if n > 0 {
			drained = f.pick(without(f.members, drained))
			args = append(args, "--without", fmt.Sprint(drained))
		}
		step := func(format string, values ...any) { steps = append(steps, fmt.Sprintf(format, values...)) }
		interruptAfter := drawMillis(f.draw, workMax)
		err := f.disturb(f.members, step, func() error {
			others := make(chan error, 2)
			go func() { others <- split(n + 1) }()
			go func() { _, _ = f.balance(t, interruptAfter, args...); others <- nil }()
			output, err := f.balance(t, replaceWithin, args...) // it fails if the kill is in its way
			step("%s%v", output, err)
			return errors.Join(<-others, <-others)
		})
		must(t, errors.Join(err, l.awaitWrite(t)))
		eventually(t, "a healthy cluster", func() bool {
			h, err := l.patient.Health(within(t))
			return err == nil && !slices.ContainsFunc(h.Regions, func(r client.RegionHealth) bool { return !r.HasLeader || len(r.Down) > 0 })
		})
		output, err := f.balance(t, replaceWithin, args...)
		if err = errors.Join(err, spreadOver(t, l.patient, without(f.members, drained))); err != nil || !strings.HasSuffix(output, "the cluster is balanced\n") {
			t.Fatalf("cycle %d, %v: %v\n%s\n%s", n+1, args, err, strings.Join(steps, "\n"), output)
		}
		must(t, f.UnexpectedExits())
	}
	l.stop()
	must(t, l.readBack(t))
	l.h.mustBeLinearizable(t, f.Dir)
}

// balance runs `raftplay ctl balance`, and kills it after some time.
func (f *fleet) balance(t *testing.T, limit time.Duration, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	var endpoints []string
	for _, id := range f.members {
		endpoints = append(endpoints, f.addresses[id])
	}
	output, err := exec.CommandContext(ctx, raftplay(t), append([]string{"ctl", "balance", "--endpoints", strings.Join(endpoints, ",")}, args...)...).CombinedOutput()
	return string(output), err
}

// spreadOver checks that each region has three voters and no other member, and that some stores share them evenly. Leaders may have
// changed since the balance.
func spreadOver(t *testing.T, c *client.Client, stores []uint64) error {
	regions, err := c.Regions(within(t))
	replicas := make([]int, len(stores))
	for _, r := range regions {
		status, err := c.Status(within(t), r.Region.GetId())
		if err != nil {
			return err
		}
		members := status.GetDetail().GetRegion().GetPeers()
		for _, member := range members {
			if len(members) != fleetSize || member.GetRole() != metapb.PeerRole_PEER_ROLE_VOTER || !slices.Contains(stores, member.GetStoreId()) {
				return fmt.Errorf("region %d has the members %v", r.Region.GetId(), members)
			}
			replicas[slices.Index(stores, member.GetStoreId())]++
		}
	}
	if slices.Max(replicas)-slices.Min(replicas) > 1 {
		return fmt.Errorf("the stores %v have %v replicas", stores, replicas)
	}
	return err
}

// The release replaces S3 with S4, without a record that it has emptied S3 on purpose. After an upgrade, a balance still leaves S3 empty.
func TestABalanceAfterAnEarlyRelease(t *testing.T) {
	skip.Long(t)
	if *cyclesFlag == 0 {
		t.Skip("it builds the release: run make torture")
	}
	g := newProcessCluster(t, 3)
	g.Program = buildEarlier(t, beforeBalanceCommit)
	f := g.startAsFleet(*seedFlag)
	f.mustPrint("ctl split m --timeout 1m", 0, "")
	_, err := f.startNew()
	must(t, err)
	must(t, f.replace(t, 3, 4, t.Logf))
	eventually(t, "an empty S3", func() bool {
		var out strings.Builder
		f.runCommand(&out, "ctl status")
		return regexp.MustCompile(`(?m)^S3 +\S+ +0 `).MatchString(out.String())
	})
	f.upgradeTogether(1, 2, 3, 4)
	if output, err := f.balance(t, replaceWithin); err != nil || !strings.Contains(output, "--with 3 refills it") {
		t.Errorf("%v: %s", err, output)
	}
	must(t, spreadOver(t, open(t, f.Endpoints()), []uint64{1, 2, 4}))
}
