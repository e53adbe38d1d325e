package disk

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// syncedName is the file with the syncedState.
const syncedName = "synced.json"

// syncedState says what the other files of a folder have made durable. It is written after they are synced, so it is a lower bound: a
// power loss can make it outdated, but never wrong.
type syncedState struct {
	Identity identity `json:"identity"`
	// RosterVersion is that of the rosterFile.
	RosterVersion uint64 `json:"rosterVersion"`
	// Manifest is the number of Pebble's current manifest.
	Manifest uint64 `json:"manifest"`
	// Files are the logs and manifests, by name. Pebble takes a missing end of these for a write that a crash has interrupted.
	Files map[string]prefix `json:"files"`
	// LostIn is the cluster in which the folder has lost data, if a recovery has removed the other evidence.
	LostIn uint64 `json:"lostIn,omitempty"`
}

// prefix describes the beginning of a file. Its length alone would prove nothing, because a log is longer than its content.
type prefix struct {
	Bytes int64
	CRC   uint32
}

// MarshalText implements encoding.TextMarshaler. The text has a fixed length.
func (p prefix) MarshalText() ([]byte, error) { return p.appendTo(nil), nil }

func (p prefix) appendTo(text []byte) []byte {
	return appendHex(append(appendHex(text, uint64(p.Bytes), 8), ' '), uint64(p.CRC), 4)
}

// UnmarshalText implements encoding.TextUnmarshaler.
func (p *prefix) UnmarshalText(text []byte) error {
	_, err := fmt.Sscanf(string(text), "%x %x", &p.Bytes, &p.CRC)
	return err
}

// Write extends the prefix.
func (p *prefix) Write(data []byte) (int, error) {
	p.Bytes += int64(len(data))
	p.CRC = crc32.Update(p.CRC, castagnoli, data)
	return len(data), nil
}

// syncRecorder keeps the syncedState of an open engine. It overwrites the file without syncing it: that survives a kill, and adds no second
// wait for the disk to a commit.
type syncRecorder struct {
	mu    sync.Mutex
	state syncedState
	// file is nil until the engine is open. Meanwhile, the state of the previous start stays on the disk.
	file vfs.File
	// line is the state as JSON, with room for the checksum after it. It is padded, so that the file never has to shrink.
	line []byte
}

// start replaces the state of the previous start.
func (r *syncRecorder) start(d dataDir) (err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.encode()
	if err := WriteFile(d.fs, d.dir, syncedName, withChecksum(slices.Clone(r.line))); err != nil {
		return err
	}
	r.file, err = d.fs.OpenReadWrite(d.path(syncedName), vfs.WriteCategoryUnspecified)
	return err
}

// record changes the state. What it adds must be durable already.
func (r *syncRecorder) record(change func(*syncedState)) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	change(&r.state)
	r.encode()
	return r.write()
}

// recordPrefix is record for a file's prefix. Each commit waits for it, and encoding the whole state would add a tenth to a fast disk's sync.
func (r *syncRecorder) recordPrefix(name string, p prefix) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.state.Files[name] = p
	if _, value, found := bytes.Cut(r.line, []byte(`"`+name+`":"`)); found {
		p.appendTo(value[:0])
	} else {
		r.encode()
	}
	return r.write()
}

func (r *syncRecorder) encode() {
	line, _ := json.Marshal(&r.state) // it has only numbers and strings
	padding := bytes.Repeat([]byte(" "), max(0, len(r.line)-len(line)))
	r.line = slices.Grow(append(line, padding...), len(withChecksum(nil)))
}

func (r *syncRecorder) write() (err error) {
	if r.file != nil {
		_, err = r.file.WriteAt(withChecksum(r.line), 0)
	}
	return err
}

// close makes the state durable. If that fails, an earlier one remains, which is also true.
func (r *syncRecorder) close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.file != nil {
		_ = errors.Join(r.file.Sync(), r.file.Close())
		r.file = nil
	}
}

// recordingFS records each sync of a log or a manifest before Pebble learns of it, and so before anything is acknowledged.
type recordingFS struct {
	vfs.FS
	recorder *syncRecorder
}

// Create implements vfs.FS.
func (s recordingFS) Create(path string, category vfs.DiskWriteCategory) (vfs.File, error) {
	file, err := s.FS.Create(path, category)
	name := s.PathBase(path)
	switch {
	case err != nil:
		return nil, err
	case strings.HasPrefix(name, manifestPrefix):
		// Pebble syncs the folder only after it has created the marker, so a power loss could leave a marker without its manifest.
		if err := SyncDir(s.FS, s.PathDir(path)); err != nil {
			return nil, errors.Join(err, file.Close())
		}
	case !strings.HasSuffix(name, logSuffix):
		return file, nil
	}
	return &recordedFile{File: file, name: name, recorder: s.recorder}, nil
}

// Open implements vfs.FS. Pebble would refuse a damaged file of options, which holds no data and is replaced at each start.
func (s recordingFS) Open(path string, opts ...vfs.OpenOption) (vfs.File, error) {
	if strings.HasPrefix(s.PathBase(path), optionsPrefix) {
		return vfs.NewMemFile(nil), nil
	}
	return s.FS.Open(path, opts...)
}

// Remove implements vfs.FS. The change need not be written at once: only files that Pebble still needs are verified.
func (s recordingFS) Remove(path string) error {
	s.recorder.mu.Lock()
	delete(s.recorder.state.Files, s.PathBase(path))
	s.recorder.mu.Unlock()
	return s.FS.Remove(path)
}

// Unwrap implements vfs.FS.
func (s recordingFS) Unwrap() vfs.FS { return s.FS }

type recordedFile struct {
	vfs.File
	name     string
	written  prefix
	recorder *syncRecorder
}

// Write implements vfs.File. After an error, writeGuardFS allows no sync.
func (f *recordedFile) Write(p []byte) (int, error) {
	_, _ = f.written.Write(p) // first, because a vfs.File may change p
	return f.File.Write(p)
}

// Sync implements vfs.File.
func (f *recordedFile) Sync() error { return f.record(f.File.Sync()) }

// SyncData implements vfs.File.
func (f *recordedFile) SyncData() error { return f.record(f.File.SyncData()) }

func (f *recordedFile) record(syncErr error) error {
	if syncErr != nil {
		return syncErr
	}
	return f.recorder.recordPrefix(f.name, f.written)
}
