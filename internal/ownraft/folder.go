package ownraft

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/files/platform"
	"raftplay/internal/files/recordingfile"
	"raftplay/internal/ownraft/report"
)

const logBytesMax = 8 << 20

// folder has the files of one test.
type folder struct {
	path  string
	files []*logFile
}

// createFolder creates a folder that has not existed, with an empty log for each node.
func createFolder(parent string, started time.Time, label string, nodes []string) (*folder, error) {
	name := filepath.Join(parent, started.Format("20060102-150405-")+label)
	f := &folder{path: name}
	err := os.MkdirAll(filepath.Dir(name), 0o777)
	for n := 2; err == nil; n++ {
		if err = os.Mkdir(f.path, 0o777); !errors.Is(err, fs.ErrExist) {
			break
		}
		f.path, err = fmt.Sprint(name, "-", n), nil
	}
	for i := 0; i < len(nodes) && err == nil; i++ {
		log := &logFile{path: filepath.Join(f.path, nodes[i]+".log")}
		log.file, err = os.Create(log.path)
		f.files = append(f.files, log)
	}
	if err != nil {
		f.closeLogs()
		return nil, fmt.Errorf("cannot save a test in %s, so name another folder with --output: %w", parent, err)
	}
	return f, nil
}

func (f *folder) logs() (writers []io.Writer) {
	for _, log := range f.files {
		writers = append(writers, log)
	}
	return writers
}

func (f *folder) closeLogs() {
	for _, log := range f.files {
		_ = log.file.Close()
	}
}

func (f *folder) remove() { _ = os.RemoveAll(f.path) }

// save writes the other files, and adds their paths to the report.
func (f *folder) save(r *report.Report, recorded *sessionpb.Recording, dialect string) (err error) {
	text := func(text string) func(io.Writer) error {
		return func(w io.Writer) error { _, err := io.WriteString(w, text); return err }
	}
	if r.Recording, err = f.write("recording.raftplay", func(w io.Writer) error { return recordingfile.Write(w, recorded) }); err != nil {
		return err
	}
	if r.DialectFile, err = f.write("dialect.yaml", text(dialect)); err != nil || r.Error != "" {
		return err
	}
	_, err = f.write("report.txt", text(r.Text()))
	return err
}

func (f *folder) write(name string, content func(io.Writer) error) (path string, err error) {
	path = filepath.Join(f.path, name)
	file, err := platform.CreateFile(path)
	if err != nil {
		return "", fmt.Errorf("cannot create the file: %w", err)
	}
	defer file.Discard()
	if err = content(file); err == nil {
		err = file.Commit()
	}
	if err != nil {
		return "", err
	}
	return path, nil
}

// logFile is a node's standard error. The end matters most, so a full file becomes NAME.old and a new one begins. No error stops a test.
type logFile struct {
	mu    sync.Mutex
	path  string
	file  *os.File
	bytes int
}

func (l *logFile) Write(text []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.bytes += len(text); l.bytes > logBytesMax {
		_ = l.file.Close()
		_ = os.Rename(l.path, l.path+".old")
		l.file, _ = os.Create(l.path)
		l.bytes = len(text)
	}
	_, _ = l.file.Write(text)
	return len(text), nil
}
