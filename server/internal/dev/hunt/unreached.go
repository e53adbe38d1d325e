package main

import (
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"

	"golang.org/x/tools/cover"
)

const storeFolder = "core/store"

// notProtocol has the store's files that the protocol between correct stores does not run through.
// All others count with every statement, also those for a broken engine or an impossible state.
var notProtocol = strings.Fields(`
	changed_rules.go planted_bugs.go
	inspect.go observer.go raft_assumptions.go raft_internals.go status.go
	bootstrap.go config.go export.go migrations.go recover.go storage_format.go
	errors.go message_validation.go request_validation.go wire_format.go`)

// printUnreached lists the branches that have no count in a coverage profile, each by the line that
// leads to it.
func printUnreached(out io.Writer, profile string, source fs.FS) error {
	files, err := cover.ParseProfiles(profile)
	if err != nil {
		return err
	}
	var reached, all int
	for _, file := range files {
		name := strings.TrimPrefix(file.FileName, "raftplay/")
		if path.Dir(name) != storeFolder || slices.Contains(notProtocol, path.Base(name)) {
			continue
		}
		text, err := fs.ReadFile(source, name)
		if err != nil {
			return err
		}
		lines := strings.Split(string(text), "\n")
		for _, block := range file.Blocks {
			all += block.NumStmt
			switch {
			case block.StartLine > len(lines):
				return fmt.Errorf("%s has changed since the profile was made", name)
			case block.Count > 0:
				reached += block.NumStmt
			default:
				fmt.Fprintf(out, "%s:%d: %s\n", name, block.StartLine, strings.TrimSpace(lines[block.StartLine-1]))
			}
		}
	}
	if all == 0 {
		return fmt.Errorf("%s has nothing about %s", profile, storeFolder)
	}
	fmt.Fprintf(out, "the seeds have reached %d of the protocol's %d statements (%.1f %%), and none of the branches above\n",
		reached, all, 100*float64(reached)/float64(all))
	return nil
}
