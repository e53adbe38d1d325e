package disk

import (
	"bytes"
	"encoding/json"
	"errors"
	"hash/crc32"
	"strings"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// syncedName is the file with the syncedState.
const syncedName = "synced.json"

// syncedState says what the other files of a folder have made durable. It is written after they are synced, so it is a lower bound: a
// power loss or an earlier version, which ignores the file, can make it outdated, but never wrong.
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
	Bytes int64  `json:"bytes"`
	CRC   uint32 `json:"crc32c"`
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
	// lineBytes is the longest line of JSON so far. Shorter ones are padded.
	lineBytes int
}

// start replaces the state of the previous start.
func (r *syncRecorder) start(d dataDir) (err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err := WriteFile(d.fs, d.dir, syncedName, r.encode()); err != nil {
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
	if r.file == nil {
		return nil
	}
	_, err := r.file.WriteAt(r.encode(), 0)
	return err
}

// encode returns the state in the format of dataDir.readFile.
func (r *syncRecorder) encode() []byte {
	line, _ := json.Marshal(&r.state) // it has only numbers and strings
	r.lineBytes = max(r.lineBytes, len(line))
	return withChecksum(append(line, bytes.Repeat([]byte(" "), r.lineBytes-len(line))...))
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
		if err := syncDir(s.FS, s.PathDir(path)); err != nil {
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

// Remove implements vfs.FS. The next sync writes the change: only files that Pebble still needs are verified.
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
	return f.recorder.record(func(s *syncedState) { s.Files[f.name] = f.written })
}
