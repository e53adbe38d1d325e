package disk

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/record"

	"raftplay/internal/text/errtext"
)

// Pebble numbers all its files with one counter.
const (
	logSuffix      = ".log"
	manifestPrefix = "MANIFEST-"
	optionsPrefix  = "OPTIONS-"
)

// fileNumber returns the number of a log, a manifest or a file of options, or 0.
func fileNumber(name string) uint64 {
	digits := strings.TrimSuffix(strings.TrimPrefix(strings.TrimPrefix(name, manifestPrefix), optionsPrefix), logSuffix)
	number, _ := strconv.ParseUint(digits, 10, 64)
	return number
}

// lost returns the error for proof that the folder lacks something that was durable.
func lost(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrCorrupt, fmt.Sprintf(format, args...))
}

// replaceAdvice says what to do with a folder that has lost data.
func (f dataDir) replaceAdvice() string {
	old := "OLD"
	for _, name := range []string{storesName, identityName} {
		var owner struct{ StoreID uint64 }
		if found, err := f.decodeFile(name, &owner); found && err == nil {
			old = fmt.Sprint(owner.StoreID)
		}
	}
	return "starting with it could lose acknowledged writes, so replace the store: start one with a new id, an empty folder and --join, " +
		"then run `raftplay ctl replace " + old + " --with NEW`; if the other stores have no majority any more, see `raftplay recover --help`"
}

// verify returns an ErrCorrupt if the folder provably lacks something that it had made durable. It only reads, and must precede Pebble's
// start, which would remove the evidence. Pebble itself checks the presence and the size of its tables.
func (f *Folder) verify() error {
	d := f.dataDir
	var synced syncedState
	// A power loss can tear this file. It then proves nothing, like a missing one.
	if _, err := d.decodeFile(syncedName, &synced); err != nil && !errors.Is(err, ErrCorrupt) {
		return err
	}
	var roster rosterFile
	hasRoster, err := d.decodeFile(storesName, &roster)
	if err != nil {
		return err
	}
	f.rosterVersion = roster.Version
	isOlder := f.identity.advanceTo(synced.Identity)
	for _, start := range roster.Starts {
		isOlder = f.identity.advanceTo(identity{Starts: start.Incarnation}) || isOlder
	}
	switch {
	case isOlder:
		return lost("%s has been replaced by an older version", identityName)
	case f.identity.Starts == 0:
		return nil
	case synced.LostIn == f.identity.ClusterID:
		return lost("it has lost data, and its recovery was interrupted")
	case !hasRoster && synced.RosterVersion > 0:
		return lost("%s is missing", storesName)
	// Migration: if the folder has had a start that synced.json does not know, early 0.2 may have written the roster without its version.
	case roster.Version < synced.RosterVersion && synced.Identity.Starts == f.identity.Starts:
		return lost("%s has been replaced by an older version", storesName)
	}
	db, err := pebble.Peek(d.dir, d.fs)
	switch {
	case err != nil:
		return err
	case !db.Exists:
		return errtext.Errorf(ErrDataMissing, "folder %s has the identity of store %d, but its data is missing; %s", d.dir, f.identity.StoreID, d.replaceAdvice())
	case db.FormatMajorVersion < pebbleFormat:
		return lost("the latest file marker.format-version.* is missing")
	}
	return d.verifyPebble(db, synced)
}

// advanceTo raises the counters to those of another identity, and reports whether any was lower.
func (id *identity) advanceTo(other identity) (wasLower bool) {
	wasLower = id.Starts < other.Starts
	id.Starts = max(id.Starts, other.Starts)
	for kind, reserved := range other.Reserved {
		if id.Reserved[kind] < reserved {
			id.Reserved, wasLower = other.Reserved, true
		}
	}
	return wasLower
}

// verifyPebble checks the current manifest, and the logs whose writes are not in tables yet.
func (f dataDir) verifyPebble(db *pebble.DBDesc, synced syncedState) error {
	manifest := f.fs.PathBase(db.ManifestFilename)
	if fileNumber(manifest) < synced.Manifest {
		return lost("the latest file marker.manifest.* is missing")
	}
	if err := f.verifyPrefix(manifest, synced.Files[manifest]); err != nil {
		return err
	}
	firstLog, err := f.firstUnflushedLog(manifest)
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(synced.Files)) {
		if strings.HasSuffix(name, logSuffix) && fileNumber(name) >= firstLog {
			if err := f.verifyPrefix(name, synced.Files[name]); err != nil {
				return err
			}
		}
	}
	// A start of Pebble creates a manifest, a log and a file of options, in this order. If it was interrupted, there may be no log.
	if options := fileNumber(f.fs.PathBase(db.OptionsFilename)); options > fileNumber(manifest) {
		return f.verifyLogs(manifest, firstLog, options)
	}
	return nil
}

func (f dataDir) verifyPrefix(name string, want prefix) error {
	file, err := f.fs.Open(f.path(name))
	if errors.Is(err, fs.ErrNotExist) {
		return lost("%s is missing", name)
	}
	if err != nil {
		return err
	}
	defer file.Close()
	var got prefix
	switch _, err := io.Copy(&got, io.LimitReader(file, want.Bytes)); {
	case err != nil:
		return err
	case got.Bytes < want.Bytes:
		return lost("%s has %d bytes, but %d were synced", name, got.Bytes, want.Bytes)
	case got != want:
		return lost("%s differs from what was synced", name)
	}
	return nil
}

// firstUnflushedLog returns the number below which a manifest needs no logs. Pebble does not export it.
func (f dataDir) firstUnflushedLog(manifest string) (number uint64, err error) {
	// An edit begins with these fields, if it has them.
	const tagComparer, tagLogNumber = "\x01", "\x02"
	comparer := tagComparer + string(rune(len(pebble.DefaultComparer.Name))) + pebble.DefaultComparer.Name
	file, err := f.fs.Open(f.path(manifest))
	if err != nil {
		return 0, err
	}
	defer file.Close()
	for records, count := record.NewReader(file, 0), uint64(0); ; count++ {
		var edit []byte
		next, err := records.Next()
		if err == nil {
			edit, err = io.ReadAll(next)
		}
		if errors.Is(err, io.EOF) || record.IsInvalidRecord(err) {
			// The first manifest is synced with one edit before it is used, and all others with two.
			if count < min(fileNumber(manifest), 2) {
				return 0, lost("%s is cut short", manifest)
			}
			return number, nil
		}
		if err != nil {
			return 0, err
		}
		if field, found := strings.CutPrefix(strings.TrimPrefix(string(edit), comparer), tagLogNumber); found {
			number, _ = binary.Uvarint([]byte(field))
		}
	}
}

// verifyLogs checks what Pebble's files prove without a syncedState, after a start that ended with the given file of options.
func (f dataDir) verifyLogs(manifest string, firstLog, options uint64) error {
	names, err := f.fs.List(f.dir)
	if err != nil {
		return err
	}
	logs := slices.DeleteFunc(names, func(name string) bool {
		return !strings.HasSuffix(name, logSuffix) || fileNumber(name) <= fileNumber(manifest)
	})
	slices.SortFunc(logs, func(a, b string) int { return cmp.Compare(fileNumber(a), fileNumber(b)) })
	// The manifest has the exact number only after a flush. Until then, the first log is the one that the start has created.
	first := slices.IndexFunc(logs, func(name string) bool { return fileNumber(name) >= firstLog })
	if first < 0 || fileNumber(logs[first]) > max(firstLog, options) {
		return lost("a log (*%s) is missing, or %s is cut short", logSuffix, manifest)
	}
	// A log gets a trailer before the next one is created, so a crash leaves only the last one empty.
	anotherIsEmpty := false
	for i, name := range logs {
		info, err := f.fs.Stat(f.path(name))
		if err != nil {
			return err
		}
		if info.Size() == 0 {
			if i >= first && (i < len(logs)-1 || anotherIsEmpty) {
				return lost("%s has been emptied", name)
			}
			anotherIsEmpty = true
		}
	}
	return nil
}
