package connect

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// While `raftplay serve` runs a cluster, a file contains its endpoints, so that `ctl` and `bench` on the same machine can
// find it. If several clusters run, the file contains the endpoints of the last one that was started.

// endpointsRecord is the content of the file.
type endpointsRecord struct {
	PID       int      `json:"pid"`
	Endpoints []string `json:"endpoints"`
}

const endpointsFileBytesMax = 64 << 10

func endpointsFile() (string, error) {
	folder, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("without a home folder, a cluster on this machine is only found with --endpoints: %w", err)
	}
	return filepath.Join(folder, "raftplay", "endpoints"), nil
}

// WriteEndpoints writes the file. The returned function removes it, unless another process has replaced it.
func WriteEndpoints(endpoints []string) (remove func(), err error) {
	name, err := endpointsFile()
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(endpointsRecord{PID: os.Getpid(), Endpoints: endpoints})
	if err != nil {
		return nil, err
	}
	// A user whose home folder is missing, such as that of a service, is not meant to have one.
	if home, err := os.UserHomeDir(); err == nil && strings.HasPrefix(name, filepath.Clean(home)+string(filepath.Separator)) {
		if _, err := os.Lstat(home); err != nil {
			return nil, fmt.Errorf("the home folder %s does not exist", home)
		}
	}
	draft := fmt.Sprintf("%s.%d", name, os.Getpid())
	defer os.Remove(draft)
	err = os.MkdirAll(filepath.Dir(name), 0o700)
	if err == nil {
		err = os.WriteFile(draft, append(text, '\n'), 0o600)
	}
	if err == nil {
		err = os.Rename(draft, name)
	}
	if err != nil {
		return nil, fmt.Errorf("write the endpoints for `raftplay ctl`: %w", err)
	}
	return func() {
		if note, err := readEndpointsFile(name); err == nil && note.PID == os.Getpid() {
			_ = os.Remove(name) // If it stays, ReadEndpoints ignores it.
		}
	}, nil
}

// ReadEndpoints returns the endpoints of the cluster that runs on this machine. It ignores a file whose process has ended.
func ReadEndpoints() ([]string, error) {
	name, err := endpointsFile()
	if err != nil {
		return nil, err
	}
	note, err := readEndpointsFile(name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, errors.New("there is no cluster on this machine: start one with `raftplay serve`, or set --endpoints")
	case errors.As(err, new(*fs.PathError)):
		return nil, fmt.Errorf("a cluster on this machine is only found with --endpoints: %w", err)
	case err != nil:
		return nil, err
	case !isRunning(note.PID):
		return nil, errors.New("the last cluster on this machine has ended: start one with `raftplay serve`, or set --endpoints")
	}
	return note.Endpoints, nil
}

func readEndpointsFile(name string) (*endpointsRecord, error) {
	info, err := os.Stat(name)
	if err != nil {
		return nil, err
	}
	if info.Size() > endpointsFileBytesMax {
		return nil, fmt.Errorf("%s is too large for a list of endpoints: remove it, or set --endpoints", name)
	}
	text, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	note := &endpointsRecord{}
	if err := json.Unmarshal(text, note); err != nil || note.PID < 1 || len(note.Endpoints) == 0 {
		return nil, fmt.Errorf("%s is not a list of endpoints: remove it, or set --endpoints", name)
	}
	return note, nil
}

// isRunning reports whether a process exists. It returns true if the system does not allow to check.
func isRunning(pid int) bool {
	process, err := os.FindProcess(pid)
	if err != nil {
		return false
	}
	defer func() { _ = process.Release() }()
	return !errors.Is(process.Signal(syscall.Signal(0)), os.ErrProcessDone)
}
