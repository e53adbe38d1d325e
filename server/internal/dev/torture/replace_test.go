//go:build unix

package torture

import (
	"bufio"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"raftplay/internal/testing/skip"
	"raftplay/server/client"
)

// A machine is lost for good. The operator's command, and then the new store, are killed while the machine is replaced.
func TestALostStoreIsReplacedUnderLoad(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g := startProcessCluster(t, 3)
	l := startLoad(t, g.Endpoints(), *seedFlag)
	c := open(t, g.Endpoints())
	for n := range keysPerEpoch {
		mustSplit(t, c, keyOf(0, n))
	}
	g.join(4)
	must(t, g.kill(3))

	replace := func() (*exec.Cmd, *bufio.Scanner) {
		command := exec.Command(g.Program, "ctl", "replace", "3", "--with", "4", "--endpoints", strings.Join(g.Endpoints(), ","))
		stdout, err := command.StdoutPipe()
		must(t, err)
		command.Stderr = command.Stdout
		must(t, command.Start())
		t.Cleanup(func() { _ = command.Process.Kill() })
		return command, bufio.NewScanner(stdout)
	}
	interrupted, lines := replace()
	for lines.Scan() && !strings.Contains(lines.Text(), "(2 of 4)") {
	}
	must(t, interrupted.Process.Kill())
	_ = interrupted.Wait()
	must(t, g.kill(4))
	must(t, l.awaitWrite(t)) // the loss of the new store does no harm
	must(t, g.Start(4))

	var said []string
	repeated, lines := replace()
	for lines.Scan() {
		said = append(said, lines.Text())
	}
	if err := repeated.Wait(); err != nil || !strings.Contains(said[len(said)-1], "no region has a replica on S3 any more") {
		t.Fatalf("%v\n%s", err, strings.Join(said, "\n"))
	}
	eventually(t, "each region has three members, and none on S3", func() bool {
		return !slices.ContainsFunc(awaitRegions(t, c, 4), func(r client.RegionInfo) bool {
			return len(r.Region.GetPeers()) != 3 || memberOn(r.Region, 3) != nil
		})
	})
	must(t, g.kill(1)) // each region survives the loss of another store
	must(t, l.awaitWrite(t))
	l.stop()
	must(t, l.readBack(t))
	l.h.mustBeLinearizable(t, g.Dir)
}
