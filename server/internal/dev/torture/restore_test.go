//go:build unix

package torture

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftplay/internal/testing/skip"
	"raftplay/server/client"
)

func TestARunningClientCarriesOnAfterARestore(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	for name, save := range map[string]func(*processCluster) (restore func()){"from a backup": saveBackup, "from copied folders": saveFolders} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := startProcessCluster(t, 3)
			keys := strings.Fields("a g h i z")
			// One client is used at once, and the other only when the restored cluster has the same epochs again, with other ranges.
			early, late := open(t, g.Endpoints()), open(t, g.Endpoints())
			for _, key := range keys {
				mustPut(t, early, key, "saved")
			}
			restore := save(g)
			mustSplit(t, early, "m")
			mustPut(t, early, "z", "later")
			awaitRegions(t, late, 2)

			check := func(c *client.Client, regions int) {
				t.Helper()
				for _, reverse := range []bool{false, true} {
					pairs, _, err := c.Scan(within(t), client.Range{Limit: 100, Reverse: reverse}, readIndex)
					must(t, err)
					var got []string
					for _, pair := range pairs {
						got = append(got, string(pair.GetKey()))
					}
					if slices.Sort(got); !slices.Equal(got, keys) {
						t.Fatalf("a scan with reverse %v returns %q, want %q", reverse, got, keys)
					}
				}
				mustGet(t, c, "z", "saved")
				mustPut(t, c, "a", "after the restore")
				awaitRegions(t, c, regions)
			}
			restore()
			check(early, 1)
			mustSplit(t, open(t, g.Endpoints()), "f")
			check(late, 2)
			check(early, 2)
		})
	}
}

// saveBackup exports the cluster. Its result builds a new one at the same addresses, and imports the backup.
func saveBackup(g *processCluster) (restore func()) {
	file, endpoints := filepath.Join(g.Dir, "backup.gz"), "--endpoints="+strings.Join(g.Endpoints(), ",")
	mustRun(g.t, "ctl", "export", file, endpoints, patient)
	return func() {
		g.restartAfter(func(id uint64) error { return os.RemoveAll(g.DataDir(id)) })
		mustRun(g.t, "ctl", "import", file, endpoints, patient)
	}
}

// saveFolders copies the folders of all stores while they are down. Its result puts the copies back.
func saveFolders(g *processCluster) (restore func()) {
	g.restartAfter(func(id uint64) error { return os.CopyFS(g.DataDir(id)+".copy", os.DirFS(g.DataDir(id))) })
	return func() {
		g.restartAfter(func(id uint64) error {
			if err := os.RemoveAll(g.DataDir(id)); err != nil {
				return err
			}
			return os.Rename(g.DataDir(id)+".copy", g.DataDir(id))
		})
	}
}

// restartAfter kills all stores, changes the folder of each, and starts them again.
func (g *processCluster) restartAfter(change func(id uint64) error) {
	g.t.Helper()
	must(g.t, g.Each(g.Peers.IDs(), g.kill))
	must(g.t, g.Each(g.Peers.IDs(), change))
	g.startAll()
}
