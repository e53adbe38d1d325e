package main

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/spf13/pflag"

	"raftplay/server/disk"
	"raftplay/server/internal/parse"
	"raftplay/server/internal/tempdir"
)

const dataDirFlag = "data-dir"

// dataDirMode protects a folder from other users of the machine.
const dataDirMode = 0o700

// dataDir is the folder of --data-dir.
type dataDir struct {
	path string
	// misread is set if path is a misreading of the setting, which means the folder meant.
	misread bool
	meant   string
}

// resolve decides between the folder that the setting means and the one that version 0.2 took it for, such as ./~/store1 for ~/store1,
// or 8 for 010. A store must not start empty beside its data. hasData reports whether a folder has that.
func (d *dataDir) resolve(flags *pflag.FlagSet, hasData func(folder string) bool) error {
	literal := flags.Lookup(dataDirFlag).Value.(*typedValue).literal
	if d.path == literal { // which may only be so because such a folder exists; see readPath
		if meant, err := parse.Path(literal); err == nil {
			d.path = meant
		}
	}
	if d.path == literal || !hasData(literal) || isSameFile(d.path, literal) {
		return nil
	}
	if hasData(d.path) {
		return fmt.Errorf("--data-dir: both %s and %s, which version 0.2 took it for, have data: write the whole path of the right one",
			absolute(d.path), absolute(literal))
	}
	d.path, d.misread, d.meant = literal, true, d.path
	return nil
}

// use is called when all settings have been checked.
func (d *dataDir) use(log *slog.Logger) error {
	if d.misread {
		log.Warn(fmt.Sprintf("the data is in %s, which version 0.2 took --data-dir for, and is used there: to move it, stop raftplay and rename that folder to %s",
			absolute(d.path), absolute(d.meant)))
	}
	if err := tempdir.Keep(d.path); err != nil {
		return &usageError{fmt.Errorf("--data-dir: %w", err)}
	}
	return nil
}

// holdsStore returns a function that reports whether a folder is that of a store. ID 0 stands for any store. One that cannot be read
// may be that store's.
func holdsStore(id uint64) func(folder string) bool {
	return func(folder string) bool {
		owner, err := disk.ReadStoreID(folder)
		return err != nil || owner != 0 && (id == 0 || owner == id)
	}
}

// holdsCluster reports whether a folder is that of `raftplay serve`.
func holdsCluster(folder string) bool { return holdsStore(1)(filepath.Join(folder, "store-1")) }

func isSameFile(a, b string) bool {
	first, errA := os.Stat(a)
	second, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(first, second)
}

func absolute(path string) string {
	if whole, err := filepath.Abs(path); err == nil {
		return whole
	}
	return path
}

// temporaryDataDir returns a folder that is removed at the end.
func (p *Program) temporaryDataDir() (string, error) {
	folder, remove, err := tempdir.Create()
	if err != nil {
		return "", fmt.Errorf("cannot create a temporary folder: %w; set --data-dir", err)
	}
	p.closers = append(p.closers, func(context.Context) error { return remove() })
	p.notes += fmt.Sprintf("the cluster's data is in %s until the end; --data-dir keeps it\n", folder)
	return folder, nil
}
