package main

import (
	"bufio"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"text/tabwriter"
	"time"

	"raftplay/server/internal/dev/processes"
)

// importCase is one import. All go into the same cluster, one after the other.
type importCase struct {
	name string
	// differEvery says which values differ from those of the first import: every so many, or none if it is 0.
	differEvery int
	overwrite   bool
}

var importCases = []importCase{
	{"into an empty cluster", 0, false},
	{"again, no value differs", 0, false},
	{"again, 1 in 100 differs", 100, false},
	{"again, all differ", 1, false},
	{"again, all differ, --overwrite", 1, true},
}

// importCost is the wall time, the CPU time of the client, and that of all stores.
type importCost [3]time.Duration

// measureImports imports a backup, and one with ten times as many keys into another cluster.
func measureImports(ctx context.Context, p plan) error {
	small, err := importAll(ctx, p.raftplay, p.keys)
	if err != nil {
		return err
	}
	large, err := importAll(ctx, p.raftplay, 10*p.keys)
	if err != nil {
		return err
	}
	fmt.Printf("\nimport of %d → %d keys with values of 100 bytes, in seconds\n", p.keys, 10*p.keys)
	table := tabwriter.NewWriter(os.Stdout, 0, 0, 3, ' ', 0)
	fmt.Fprintln(table, "import\twall time\tCPU of the client\tCPU of three stores")
	for i, c := range importCases {
		fmt.Fprint(table, c.name)
		for j := range small[i] {
			from, to := small[i][j].Seconds(), large[i][j].Seconds()
			fmt.Fprintf(table, "\t%.2f → %.2f (%.1f×)", from, to, to/from)
		}
		fmt.Fprintln(table)
	}
	fmt.Fprintln(table, "target: about 10×")
	return table.Flush()
}

func importAll(ctx context.Context, raftplay string, keys int) ([]importCost, error) {
	s, err := openStores(ctx, raftplay)
	if err != nil {
		return nil, err
	}
	defer s.close()
	var costs []importCost
	for _, c := range importCases {
		cost, err := c.measure(ctx, raftplay, s, keys)
		if err != nil {
			return nil, fmt.Errorf("import of %d keys %s: %w", keys, c.name, err)
		}
		costs = append(costs, cost)
	}
	return costs, nil
}

func (c importCase) measure(ctx context.Context, raftplay string, s *stores, keys int) (importCost, error) {
	file := filepath.Join(s.Dir, "backup.gz")
	if err := writeBackup(file, keys, c.differEvery); err != nil {
		return importCost{}, err
	}
	command := exec.CommandContext(ctx, raftplay, "ctl", "import", "--json", "--endpoints", strings.Join(s.Endpoints(), ","),
		fmt.Sprintf("--overwrite=%t", c.overwrite), file)
	var stderr strings.Builder
	command.Stderr = &stderr
	before, began := s.settledCPUTime(), time.Now()
	out, err := command.Output() // It fails if values are kept.
	wall := time.Since(began)
	var done struct{ Written, Unchanged, Kept int }
	kept := 0
	if c.differEvery > 0 && !c.overwrite {
		kept = (keys + c.differEvery - 1) / c.differEvery
	}
	if json.Unmarshal(out, &done) != nil || done.Written+done.Unchanged+done.Kept != keys || done.Kept != kept {
		return importCost{}, errors.Join(fmt.Errorf("it printed %q and %q", out, stderr.String()), err)
	}
	return importCost{wall, command.ProcessState.UserTime() + command.ProcessState.SystemTime(), s.settledCPUTime() - before}, nil
}

// settledCPUTime returns the CPU time of all stores once they are almost idle, so that compactions count for the import that caused them.
func (s *stores) settledCPUTime() time.Duration {
	const pause = 300 * time.Millisecond
	last := -pause
	for deadline := time.Now().Add(processes.StartsWithin); ; time.Sleep(pause) {
		var now time.Duration
		for _, p := range s.Stores() {
			now += p.CPUTime()
		}
		if now-last < pause/10 || time.Now().After(deadline) {
			return now
		}
		last = now
	}
}

func importedKey(i int) []byte { return fmt.Appendf(nil, "key/%09d", i) }

// writeBackup writes a backup of one region, as server/internal/backup describes it.
func writeBackup(name string, keys, differEvery int) error {
	file, err := os.Create(name)
	if err != nil {
		return err
	}
	packed, _ := gzip.NewWriterLevel(file, gzip.BestSpeed) // the level is valid
	out, sum := bufio.NewWriter(packed), sha256.New()
	region, encode := io.MultiWriter(out, sum), base64.StdEncoding.EncodeToString
	fmt.Fprintln(out, `{"raftplayExport":{"format":1}}`)
	fmt.Fprintln(region, `{"region":{"id":1,"start":"","end":""}}`)
	for i := range keys {
		key := importedKey(i)
		value := fmt.Appendf(nil, "%x", sha256.Sum256(key))
		value = fmt.Appendf(value, "%36t", differEvery > 0 && i%differEvery == 0)
		fmt.Fprintf(region, `{"key":%q,"value":%q}`+"\n", encode(key), encode(value))
	}
	fmt.Fprintf(out, `{"regionEnd":{"keys":%d,"sha256":"%x"}}`+"\n"+`{"end":{"regions":1,"keys":%[1]d}}`+"\n", keys, sum.Sum(nil))
	return errors.Join(out.Flush(), packed.Close(), file.Close())
}
