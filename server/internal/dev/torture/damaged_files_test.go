//go:build unix

package torture

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftplay/internal/testing/skip"
)

// files returns the paths in a store's folder that match a pattern. There is at least one.
func (g *processCluster) files(id uint64, pattern string) []string {
	g.t.Helper()
	paths, err := filepath.Glob(filepath.Join(g.DataDir(id), pattern))
	if err != nil || len(paths) == 0 {
		g.t.Fatalf("S%d has no %s: %v", id, pattern, err)
	}
	return paths
}

// savedFolder returns a copy of a stopped store's folder.
func (g *processCluster) savedFolder(id uint64) string {
	g.t.Helper()
	dir := g.t.TempDir()
	must(g.t, os.CopyFS(dir, os.DirFS(g.DataDir(id))))
	return dir
}

// startDamaged starts a store, and returns 0 if it serves. Otherwise it must say how to replace it, and the result is its exit code.
func (g *processCluster) startDamaged(id uint64) int {
	g.t.Helper()
	must(g.t, os.Truncate(g.Log(id), 0))
	p, err := g.Launch(id)
	must(g.t, err)
	if err = p.AwaitServing(); err == nil {
		return 0
	}
	must(g.t, p.Kill())
	code := p.ExitCode()
	if code <= 0 || !g.hasLogged(id, fmt.Sprintf("raftplay ctl replace %d --with", id)) {
		g.t.Fatalf("%v: %s", err, g.LogTail(id))
	}
	return code
}

// damage changes a file. An older version comes from another folder, which may not have had the file yet.
func damage(t testing.TB, path, kind, olderDir string) {
	t.Helper()
	data, err := os.ReadFile(path)
	must(t, err)
	switch kind {
	case "missing":
		must(t, os.Remove(path))
		return
	case "empty":
		data = nil
	case "cut short":
		data = data[:len(strings.TrimRight(string(data), "\x00"))*9/10]
	case "older":
		data, _ = os.ReadFile(filepath.Join(olderDir, filepath.Base(path)))
	}
	must(t, os.WriteFile(path, data, 0o600))
}

// Only S1 and S3 have the last write, so S2 and a damaged S3 would be a majority without it.
func TestAStoreWithADamagedFileDoesNotHelpToLoseAWrite(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	for name, end := range map[string]func(*processCluster, uint64) error{"stopped": (*processCluster).stop, "killed": (*processCluster).kill} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := startProcessCluster(t, 3)
			c := open(t, g.Endpoints())
			mustPut(t, c, "city", "Oslo")
			must(t, g.stop(3))
			older := g.savedFolder(3)
			must(t, g.Start(3))
			must(t, g.stop(2))
			mustPut(t, c, "city", "Kyoto")
			must(t, g.Each([]uint64{1, 3}, func(id uint64) error { return end(g, id) }))
			whole := g.savedFolder(3)
			must(t, g.Start(2))
			for _, d := range []struct{ pattern, kind string }{
				{"*.log", "empty"}, {"*.log", "missing"}, {"*.log", "cut short"}, {"MANIFEST-*", "empty"}, {"MANIFEST-*", "cut short"},
				{"*.sst", "missing"}, {"identity.json", "older"}, {"stores.json", "older"}, {"stores.json", "missing"},
			} {
				paths := g.files(3, d.pattern)
				for _, path := range paths {
					damage(t, path, d.kind, older)
				}
				if first, second := g.startDamaged(3), g.startDamaged(3); first != 1 || second != 1 {
					t.Fatalf("%s is %s: the exit codes are %d and %d", d.pattern, d.kind, first, second)
				}
				restoreFiles(t, whole, paths...)
			}
			must(t, g.Start(3))
			mustGet(t, c, "city", "Kyoto")
		})
	}
}

func restoreFiles(t testing.TB, fromDir string, paths ...string) {
	t.Helper()
	for _, path := range paths {
		data, err := os.ReadFile(filepath.Join(fromDir, filepath.Base(path)))
		must(t, err)
		must(t, os.WriteFile(path, data, 0o600))
	}
}

func TestTheLastStoreIsRecoveredWithWhatItsDamagedFolderStillHas(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g := startProcessCluster(t, 1)
	c := open(t, g.Endpoints())
	mustPut(t, c, "city", "Oslo")
	must(t, g.stop(1))
	must(t, g.Start(1)) // which moves the write to a table
	mustPut(t, c, "city", "Kyoto")
	must(t, g.kill(1))
	for _, path := range g.files(1, "*.log") {
		damage(t, path, "empty", "")
	}
	if code, output := runRaftplay(t, "recover", "--data-dir", g.DataDir(1)); code != 2 || !strings.Contains(output, "The folder is damaged") {
		t.Fatalf("code %d: %s", code, output)
	}
	if g.startDamaged(1) == 0 {
		t.Fatal("the store starts after a recovery that was not confirmed")
	}
	mustRun(t, "recover", "--data-dir", g.DataDir(1), "--confirm-store", "1")
	must(t, g.Start(1))
	mustGet(t, open(t, g.Endpoints()), "city", "Oslo")
}

// In each cycle, a store with a damaged file has to form a majority with one that lacks the latest writes. If it refuses, it gets the file back.
func TestAcknowledgedWritesSurviveDamagedFiles(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("replay: make torture CYCLES=%d SEED=%d", *cyclesFlag, *seedFlag)
		}
	})
	g := startProcessCluster(t, 3)
	l := startLoad(t, g.Endpoints(), *seedFlag)
	draw := rand.New(rand.NewPCG(*seedFlag, 5000))
	older := map[uint64]string{}
	for n := range max(2, *cyclesFlag/4) {
		l.epoch.Store(int64(n))
		order := draw.Perm(3)
		behind, damaged, other := uint64(order[0]+1), uint64(order[1]+1), uint64(order[2]+1)
		must(t, g.kill(behind))
		must(t, l.awaitWrite(t))
		must(t, g.Each([]uint64{damaged, other}, []func(uint64) error{g.kill, g.stop}[draw.IntN(2)]))
		whole := g.savedFolder(damaged)
		paths := g.files(damaged, []string{"*", "*.log", "MANIFEST-*", "*.json"}[draw.IntN(4)])
		path, kind := paths[draw.IntN(len(paths))], []string{"missing", "empty", "cut short", "older"}[draw.IntN(4)]
		damage(t, path, kind, older[damaged])
		older[damaged] = whole
		must(t, g.Start(behind))
		refused := g.startDamaged(damaged) != 0
		t.Logf("cycle %d: %s of S%d is %s; refused: %v", n+1, filepath.Base(path), damaged, kind, refused)
		if refused {
			restoreFiles(t, whole, path)
			must(t, g.Start(damaged))
		}
		must(t, l.awaitWrite(t))
		must(t, g.Start(other))
		must(t, g.UnexpectedExits())
	}
	l.stop()
	must(t, l.readBack(t))
	l.h.mustBeLinearizable(t, g.Dir)
}
