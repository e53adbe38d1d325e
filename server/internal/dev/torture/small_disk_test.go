//go:build linux

package torture

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
)

const mebibyte = 1 << 20

// smallDisk is a real file system of a store's own. Another program can fill it.
type smallDisk struct {
	t   testing.TB
	dir string
}

// mountSmallDisk puts the folder of a store that has not started yet on a file system of some size.
func (g *processCluster) mountSmallDisk(id uint64, bytes int) smallDisk {
	g.t.Helper()
	d := smallDisk{g.t, filepath.Join(g.Dir, fmt.Sprint("disk-", id))}
	must(g.t, os.Mkdir(d.dir, 0o700))
	if said, err := exec.Command("mount", "-t", "tmpfs", "-o", fmt.Sprint("size=", bytes), "tmpfs", d.dir).CombinedOutput(); err != nil {
		g.t.Skipf("a small disk cannot be mounted here: %v: %s", err, said)
	}
	g.t.Cleanup(func() { must(g.t, syscall.Unmount(d.dir, syscall.MNT_DETACH)) })
	must(g.t, os.Mkdir(filepath.Join(d.dir, "data"), 0o700))
	must(g.t, os.Symlink(filepath.Join(d.dir, "data"), g.DataDir(id)))
	return d
}

// startOnSmallDisks starts three stores, and returns their disks by id.
func startOnSmallDisks(t testing.TB, bytes int) (*processCluster, map[uint64]smallDisk) {
	t.Helper()
	g, disks := newProcessCluster(t, 3), map[uint64]smallDisk{}
	for id := range g.Peers {
		disks[id] = g.mountSmallDisk(id, bytes)
	}
	g.startAll()
	return g, disks
}

func (d smallDisk) free() int64 {
	var fs syscall.Statfs_t
	must(d.t, syscall.Statfs(d.dir, &fs))
	return int64(fs.Bavail) * fs.Bsize
}

// leave grows or shrinks a file until so much space is free. If the store writes meanwhile, it is a little less.
func (d smallDisk) leave(bytes int64) {
	d.t.Helper()
	filler, err := os.OpenFile(filepath.Join(d.dir, "filler"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	must(d.t, err)
	defer filler.Close()
	info, err := filler.Stat()
	must(d.t, err)
	if more := d.free() - bytes; more < 0 {
		must(d.t, filler.Truncate(max(info.Size()+more, 0)))
	} else if _, err := filler.Write(make([]byte, more)); !errors.Is(err, syscall.ENOSPC) {
		must(d.t, err)
	}
}

func (d smallDisk) empty() {
	d.t.Helper()
	must(d.t, os.RemoveAll(filepath.Join(d.dir, "filler")))
}
