package export_test

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"

	"raftplay/internal/export"
	"raftplay/internal/generate"
)

// TestShiVizAcceptsTheClocks checks what ShiViz requires of a log: its header finds the events, the clock of each host counts its own
// events from 1, and all other entries refer to events whose own clocks are not newer.
func TestShiVizAcceptsTheClocks(t *testing.T) {
	for name, s := range map[string]export.Selection{
		"everything":       {ToMicros: 20_000_000},
		"from the middle":  {FromMicros: 5_000_000, ToMicros: 20_000_000},
		"only some stores": {ToMicros: 20_000_000, Stores: []uint64{1, 2}, Types: []string{"append", "heartbeat", "role_changed"}},
	} {
		log, err := exportRun(t, generate.Busy.Run(1), "shiviz", s)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		header, rest, _ := strings.Cut(log, "\n\n")
		type clock = map[string]int
		clocks := map[string][]clock{} // of the events of each host
		edges := 0
		lines := regexp.MustCompile(header).FindAllStringSubmatch(rest, -1)
		for _, line := range lines {
			host, c := line[1], clock{}
			if err := json.Unmarshal([]byte(line[2]), &c); err != nil {
				t.Fatalf("%s: %v: %s", name, err, line[0])
			}
			if c[host] != len(clocks[host])+1 {
				t.Fatalf("%s: event %d of %s has the clock %v", name, len(clocks[host])+1, host, c)
			}
			for other, n := range c {
				if other == host {
					continue
				}
				if n < 1 || n > len(clocks[other]) {
					t.Fatalf("%s: %v of %s refers to an event of %s that did not happen before", name, c, host, other)
				}
				for third, m := range clocks[other][n-1] {
					if m > c[third] {
						t.Fatalf("%s: %v of %s does not include %v of %s", name, c, host, clocks[other][n-1], other)
					}
				}
				if c[host] > 1 && clocks[host][c[host]-2][other] < n {
					edges++
				}
			}
			clocks[host] = append(clocks[host], c)
		}
		if len(lines) != strings.Count(rest, "\n")/2 || len(lines) < 100 || edges < len(lines)/10 {
			t.Errorf("%s: the header finds %d events with %d edges in %d lines", name, len(lines), edges, strings.Count(rest, "\n"))
		}
	}
}
