package disk

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"raftplay/internal/files/oserr"
	"raftplay/internal/text/errtext"
)

// Reasons to refuse a folder, for errors.Is. A refused folder has not been changed.
var (
	ErrOtherCluster = errors.New("it belongs to another cluster")
	ErrOtherStore   = errors.New("it belongs to another store")
	ErrNewerFormat  = errors.New("it was written by a newer version")
	ErrInUse        = errors.New("it is in use")
	ErrNotDataDir   = errors.New("it is not a store's folder")
	ErrNotDirectory = errors.New("it is not a folder")
	ErrPermission   = errors.New("permission denied")
	ErrDataMissing  = errors.New("its data is missing")
)

// dataDir is a store's data folder.
type dataDir struct {
	fs  vfs.FS
	dir string
}

// newDataDir resolves the path of a folder on the operating system's file system. The lock is tied to the path, so each folder must
// have only one.
func newDataDir(o Options) (dataDir, error) {
	if o.FS != nil {
		return dataDir{o.FS, o.Dir}, nil
	}
	dir, err := filepath.Abs(o.Dir)
	if err != nil {
		return dataDir{}, err
	}
	if real, err := filepath.EvalSymlinks(dir); err == nil {
		dir = real
	} else if parent, err := filepath.EvalSymlinks(filepath.Dir(dir)); err == nil {
		dir = filepath.Join(parent, filepath.Base(dir))
	}
	return dataDir{systemFS(), dir}, nil
}

func (f dataDir) path(name string) string { return f.fs.PathJoin(f.dir, name) }

// wrapError adds the folder to an error, unless it names it already.
func (f dataDir) wrapError(err error) error {
	if err == nil || errors.Is(err, ErrNewerFormat) || errors.Is(err, ErrDataMissing) {
		return err
	}
	if errors.Is(err, fs.ErrPermission) {
		return errtext.Errorf(ErrPermission, "no permission for folder %s: %v", f.dir, err)
	}
	if err = classify(f.nameInodes(err)); errors.Is(err, ErrCorrupt) {
		err = fmt.Errorf("%w; %s", err, f.replaceAdvice())
	}
	return fmt.Errorf("folder %s cannot be opened: %w", f.dir, err)
}

// create creates the folder if it does not exist, and refuses one that does not belong to a store. It does not change existing files.
func (f dataDir) create() error {
	if _, err := f.fs.Stat(f.dir); errors.Is(err, fs.ErrNotExist) {
		if err := f.mkdirDurably(f.dir); err != nil {
			return f.wrapError(err)
		}
		return nil
	}
	if err := f.checkNotFile(); err != nil {
		return err
	}
	return f.checkContents()
}

// checkNotFile refuses a file. The path need not exist.
func (f dataDir) checkNotFile() error {
	info, err := f.fs.Stat(f.dir)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return f.wrapError(err)
	case !info.IsDir():
		return errtext.Errorf(ErrNotDirectory, "%s is a file, and a store needs a folder", f.dir)
	}
	return nil
}

// mkdirDurably creates a folder and its missing parents, and syncs them.
func (f dataDir) mkdirDurably(dir string) error {
	parent := f.fs.PathDir(dir)
	if _, err := f.fs.Stat(parent); errors.Is(err, fs.ErrNotExist) && parent != dir {
		if err := f.mkdirDurably(parent); err != nil {
			return err
		}
	}
	if err := f.fs.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return SyncDir(f.fs, parent)
}

// checkContents refuses a folder that is neither empty nor a store's.
func (f dataDir) checkContents() error {
	names, err := f.fs.List(f.dir)
	if err != nil {
		return f.wrapError(err)
	}
	slices.Sort(names)
	unknown := ""
	for _, name := range names {
		switch name {
		case identityName:
			return nil
		// Left by a first start that has not finished. A new store has these while it waits for the others.
		case identityName + tempSuffix, storesName, storesName + tempSuffix, "LOCK":
		case "lost+found": // a mount point has it
		default:
			unknown = name
		}
	}
	if unknown == "" {
		return nil
	}
	err = errtext.Errorf(ErrNotDataDir, "folder %s is not a store's: it is not empty (%s) and has no %s", f.dir, unknown, identityName)
	if slices.Contains(names, storesName) || slices.Contains(names, syncedName) {
		err = fmt.Errorf("%w; if a store has lost that file, %s", err, f.replaceAdvice())
	}
	return err
}

// lock reserves the folder for this process.
func (f dataDir) lock() (*pebble.Lock, error) {
	lock, err := pebble.LockDirectory(f.dir, f.fs)
	if err == nil {
		return lock, nil
	}
	// Pebble returns the system's error as it is, and one of its own if this process holds the lock.
	_, cannotCreate := errors.AsType[*fs.PathError](err)
	_, isSystem := errors.AsType[syscall.Errno](err)
	switch {
	case cannotCreate:
		return nil, f.wrapError(err)
	case isSystem && !oserr.IsLockHeld(err):
		return nil, errtext.Errorf(ErrIO, "folder %s cannot be locked (%v): check that its file system supports locks", f.dir, err)
	}
	return nil, errtext.Errorf(ErrInUse, "folder %s is in use by a running process", f.dir)
}

// ownIdentity returns the identity of the locked folder, and whether it has one. It refuses the folder of another cluster or store. A cluster
// id of 0 stands for any cluster.
func (f dataDir) ownIdentity(o Options) (id identity, found bool, err error) {
	if err := f.checkContents(); err != nil {
		return id, false, err
	}
	switch found, err = f.readFile(identityName, &id); {
	case err != nil || !found:
	case o.ClusterID != 0 && id.ClusterID != o.ClusterID:
		err = errtext.Errorf(ErrOtherCluster, "folder %s belongs to cluster %d, not to cluster %d", f.dir, id.ClusterID, o.ClusterID)
	case id.StoreID != o.StoreID:
		err = errtext.Errorf(ErrOtherStore, "folder %s belongs to store %d, not to store %d", f.dir, id.StoreID, o.StoreID)
	}
	return id, found, err
}

// peekIdentity returns the identity of a folder that is not locked, and need not exist. Its ids are 0 if it has none.
func (f dataDir) peekIdentity() (id identity, err error) {
	if err = f.checkNotFile(); err == nil {
		_, err = f.readFile(identityName, &id)
	}
	return id, err
}

// FormatVersion is the newest format of a data folder that this version can read. It is the one that it writes.
const FormatVersion = 1

const (
	identityName     = "identity.json"
	tempSuffix       = ".next"
	identityBytesMax = 1 << 20
)

// identity says which store a folder belongs to, and which ids that store has reserved. The file has a line of JSON and a line with
// its checksum, so that people can read it.
type identity struct {
	Format    uint64 `json:"format"`
	ClusterID uint64 `json:"clusterId"`
	StoreID   uint64 `json:"storeId"`
	// Starts counts how often the store was opened. It is 0 only while the folder is being created.
	Starts uint64 `json:"starts"`
	// Reserved has the largest reserved number of each kind of ids.
	Reserved map[uint8]uint64 `json:"reserved,omitempty"`
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// withChecksum appends the second line of a file to the first, which is JSON.
func withChecksum(line []byte) []byte {
	return append(appendHex(append(line, "\ncrc32c "...), uint64(crc32.Checksum(line, castagnoli)), 4), '\n')
}

// appendHex appends the lowest bytes of a number.
func appendHex(text []byte, number uint64, bytes int) []byte {
	var all [8]byte
	binary.BigEndian.PutUint64(all[:], number)
	return hex.AppendEncode(text, all[len(all)-bytes:])
}

// readFile decodes what writeFile has written, and returns whether there is such a file.
func (f dataDir) readFile(name string, v any) (found bool, err error) {
	found, err = f.decodeFile(name, v)
	return found, f.wrapError(err)
}

func (f dataDir) decodeFile(name string, v any) (found bool, err error) {
	path := f.path(name)
	file, err := f.fs.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	data, err := io.ReadAll(io.LimitReader(file, identityBytesMax))
	if err := errors.Join(err, file.Close()); err != nil {
		return false, err
	}
	line, _, _ := bytes.Cut(data, []byte("\n"))
	// The format is checked first, because a newer one may have another checksum and other fields.
	var head struct{ Format uint64 }
	if err := json.Unmarshal(line, &head); err == nil && head.Format > FormatVersion {
		return true, errtext.Errorf(ErrNewerFormat, "folder %s has format %d, and this version reads formats up to %d", f.dir, head.Format, FormatVersion)
	}
	if !bytes.Equal(data, withChecksum(slices.Clone(line))) {
		err = errors.New("its checksum is wrong")
	} else {
		err = json.Unmarshal(line, v)
	}
	if err != nil {
		return true, fmt.Errorf("%w: %s: %w", ErrCorrupt, path, err)
	}
	return true, nil
}

// writeFile replaces a file of the folder by a line of JSON and a line with its checksum. v has a field for its format.
func (f dataDir) writeFile(name string, v any) error {
	line, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return WriteFile(f.fs, f.dir, name, withChecksum(line))
}

// WriteFile replaces a file atomically and durably. A crash may leave a temporary file, whose name ends in tempSuffix.
func WriteFile(fsys vfs.FS, dir, name string, data []byte) error {
	temp := fsys.PathJoin(dir, name+tempSuffix)
	file, err := fsys.Create(temp, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	_, err = file.Write(data)
	if err == nil {
		err = file.Sync()
	}
	if err := errors.Join(err, file.Close()); err != nil {
		return err
	}
	if err := fsys.Rename(temp, fsys.PathJoin(dir, name)); err != nil {
		return err
	}
	return SyncDir(fsys, dir)
}

// SyncDir syncs a folder, which makes the names in it durable.
func SyncDir(fsys vfs.FS, dir string) error {
	opened, err := fsys.OpenDir(dir)
	if err != nil {
		return err
	}
	return errors.Join(opened.Sync(), opened.Close())
}
