//go:build unix

package torture

import (
	"fmt"
	"strings"
	"testing"

	"raftplay/core/region"
	"raftplay/internal/testing/skip"
	"raftplay/server/client"
)

func mustHaveVoters(t *testing.T, c *client.Client, regions, voters int) {
	t.Helper()
	for _, r := range awaitRegions(t, c, regions) {
		status, err := c.Status(within(t), r.Region.GetId())
		must(t, err)
		if of := status.GetDetail().GetRegion(); len(of.GetPeers()) != voters || len(region.Voters(of)[0]) != voters {
			t.Errorf("want %d voters in %v", voters, of)
		}
	}
}

func TestOneCommandGivesARecoveredClusterThreeVoters(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	const regions = 3
	g := startProcessCluster(t, 3)
	c := open(t, g.Endpoints())
	for r := 1; r < regions; r++ {
		mustSplit(t, c, fmt.Sprint(r))
	}
	for r := range regions {
		mustPut(t, c, fmt.Sprint(r), "kept")
		awaitValue(t, c, 1, fmt.Sprint(r), "kept")
	}
	must(t, g.Each(g.Peers.IDs(), g.kill))
	mustRun(t, "recover", "--data-dir", g.DataDir(1), "--peers", g.Peers.String(), "--confirm-store", "1")
	must(t, g.Start(1))
	c = open(t, g.Endpoints()[:1])
	for _, id := range []uint64{4, 5} {
		g.join(id)
		eventually(t, "the new store answers", func() bool { return storesOf(t, c)[id] != "" })
	}

	g.awaitPrint("ctl status", 0, "run `raftplay ctl balance --voters 3`")
	var out strings.Builder
	if code, stderr := g.runCommand(&out, "ctl balance"); code != 0 || !strings.HasPrefix(stderr, "warning: 3 regions have only one voter") {
		t.Errorf("code %d: %s%s", code, &out, stderr)
	}
	g.mustPrint("ctl balance --voters 3", 0, "the cluster is balanced")
	mustHaveVoters(t, c, regions, 3)
	must(t, g.kill(1))
	for r := range regions {
		mustGet(t, c, fmt.Sprint(r), "kept")
	}
}

func TestFiveVotersBecomeThreeUnderLoad(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g := startProcessCluster(t, 5)
	c := open(t, g.Endpoints())
	mustSplit(t, c, keyOf(0, 1))
	l := startLoad(t, g.Endpoints(), *seedFlag)
	must(t, l.awaitWrite(t))
	g.awaitPrint("ctl balance --without 4,5", exitFailed, "add a store first, or ask for fewer voters with --voters 3")
	must(t, g.kill(5))
	g.mustPrint("ctl balance --without 4,5 --voters 3", 0, "removed the voter of region 1 from S5")
	mustHaveVoters(t, c, 2, 3)
	must(t, g.stop(4))
	g.awaitPrint("ctl status", 0, "the cluster is healthy")
	l.stop()
	must(t, l.readBack(t))
	l.h.mustBeLinearizable(t, g.Dir)
}
