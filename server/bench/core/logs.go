package main

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"time"

	"raftplay/core/etcdlog"
)

// readLogs returns how many megabytes of etcd's logs are read per second. Most lines of a busy cluster are warnings about slow requests.
func readLogs(length time.Duration) (float64, error) {
	const folder = "very-slow-disk/"
	logs, read := &etcdlog.Logs{}, 0
	var spent time.Duration
	for _, name := range []string{"m1.log", "m2.log", "m3.log"} {
		content, routine, err := readLog(folder+name, "took too long")
		if err != nil {
			return 0, err
		}
		runtime.GC()
		file, began := logs.File(name), time.Now()
		for _, _ = file.Write(content); time.Since(began) < length/3; read += len(routine) {
			_, _ = file.Write(routine) // It never fails.
		}
		_ = file.Close()
		spent += time.Since(began)
	}
	if len(logs.Changes()) == 0 {
		return 0, fmt.Errorf("%s: no change of leader was found", folder)
	}
	return float64(read) / 1e6 / spent.Seconds(), nil
}

// readLog returns a log of a real incident, and those of its lines that have one of the phrases.
func readLog(name string, phrases ...string) (log, routine []byte, err error) {
	packed, err := os.ReadFile("core/etcdlog/testdata/incidents/" + name + ".gz")
	if err != nil {
		return nil, nil, fmt.Errorf("run the benchmark in the repository's folder: %w", err)
	}
	content, err := gzip.NewReader(bytes.NewReader(packed))
	if err == nil {
		log, err = io.ReadAll(content)
	}
	for line := range bytes.Lines(log) {
		if slices.ContainsFunc(phrases, func(phrase string) bool { return bytes.Contains(line, []byte(phrase)) }) {
			routine = append(routine, line...)
		}
	}
	if err == nil && len(routine) == 0 {
		err = fmt.Errorf("%s has no slow requests", name)
	}
	return log, routine, err
}
