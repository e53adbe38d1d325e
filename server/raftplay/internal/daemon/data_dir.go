package daemon

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/spf13/pflag"

	"raftplay/internal/files/tempdir"
	"raftplay/internal/text/parse"
	"raftplay/server/internal/live/disk"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/settings"
)

// DataDir is the folder of --data-dir.
type DataDir struct {
	Path string
	// misread is set if Path is a misreading of the setting, which means the folder meant.
	misread bool
	meant   string
}

// Resolve is a migration. It decides between the folder that the setting means and the one that version 0.2 took it for, such as
// ./~/store1 for ~/store1, or 8 for 010. A store must not start empty beside its data. hasData reports whether a folder has that.
func (d *DataDir) Resolve(flags *pflag.FlagSet, hasData func(folder string) bool) error {
	literal := settings.Literal(flags, "data-dir")
	if d.Path == literal { // which may only be so because such a folder exists
		if meant, err := parse.Path(literal); err == nil {
			d.Path = meant
		}
	}
	if d.Path == literal || !hasData(literal) || isSameFile(d.Path, literal) {
		return nil
	}
	if hasData(d.Path) {
		return fmt.Errorf("--data-dir: both %s and %s, which version 0.2 took it for, have data: write the whole path of the right one",
			absolute(d.Path), absolute(literal))
	}
	d.Path, d.misread, d.meant = literal, true, d.Path
	return nil
}

// Use is called when all settings have been checked.
func (d *DataDir) Use(log *slog.Logger) error {
	if d.misread {
		log.Warn(fmt.Sprintf("the data is in %s, which version 0.2 took --data-dir for, and is used there: to move it, stop raftplay and rename that folder to %s",
			absolute(d.Path), absolute(d.meant)))
	}
	if err := tempdir.Keep(d.Path); err != nil {
		return cli.Usagef("--data-dir: %w", err)
	}
	return nil
}

// HoldsStore returns a function that reports whether a folder is that of a store. ID 0 stands for any store. One that cannot be read
// may be that store's.
func HoldsStore(id uint64) func(folder string) bool {
	return func(folder string) bool {
		owner, err := disk.ReadStoreID(folder)
		return err != nil || owner != 0 && (id == 0 || owner == id)
	}
}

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
