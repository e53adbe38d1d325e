package main

// experiment.zip is the data directory of `raftplay serve` after an experiment on the page: the
// leader has crashed, S4 was added, the region was split, and the process was killed under load.

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	journalpb "raftplay/core/pb/journalpb/v1"
	"raftplay/server/internal/live/journal"
)

const experimentStores = 4

// recordExperiment archives the directory that the page has left in dir, and saves how this version
// reads its journals.
func recordExperiment(t *testing.T, dir string) {
	left := filepath.Join(dir, "experiment")
	zipFolder(t, left, left+".zip")
	noError(t, os.RemoveAll(left))
	data := unzip(t, left+".zip")

	var lines []string
	for _, record := range journalRecords(t, data) {
		line, err := protojson.Marshal(record)
		noError(t, err)
		lines = append(lines, string(line))
	}
	writeLines(t, filepath.Join(dir, "experiment-journals.txt"), lines)

	restarted := time.Now()
	p := continueExperiment(t, data)
	defer p.Stop()
	var events []string
	for _, e := range historyOf(t, p) {
		if e.Time.Before(restarted) && slices.Contains(recordedKinds, e.Kind) {
			events = append(events, e.String())
		}
	}
	writeLines(t, filepath.Join(dir, "experiment-history.txt"), events)
}

// journalRecords decodes the journals of all stores.
func journalRecords(t *testing.T, data string) (all []*journalpb.Record) {
	for id := 1; id <= experimentStores; id++ {
		frames, err := os.ReadFile(filepath.Join(data, fmt.Sprint("store-", id), "journal"))
		noError(t, err)
		records, damage := journal.Decode(frames)
		if damage != journal.Intact {
			t.Fatalf("the journal of S%d counts as damaged", id)
		}
		all = append(all, records...)
	}
	return all
}

// continueExperiment starts `raftplay serve`, and waits until it has deleted the keys of the load.
func continueExperiment(t *testing.T, data string) *server {
	hasLoad := func() bool {
		notes, err := filepath.Glob(filepath.Join(data, "load-*"))
		noError(t, err)
		return len(notes) > 0
	}
	if !hasLoad() {
		t.Fatal("the experiment was not killed under load")
	}
	p := startServer(t, "serve", "--listen", "127.0.0.1:0", "--data-dir", data)
	if !eventually(func() bool { return !hasLoad() }) {
		t.Fatal("the keys of the load are not deleted")
	}
	return p
}

// recordedKinds are the events that a journal states. The others are conclusions, which a later
// version may correct.
var recordedKinds = []string{"leader", "transfer", "members", "split", "snapshot"}

// historyEvent is a line of `raftplay ctl events --json`, without its wording.
type historyEvent struct {
	Time                            time.Time
	Kind                            string
	Region, Store, OtherStore, Term uint64
}

func (e historyEvent) String() string {
	const format = "%s: region %d, store %d, other store %d, term %d"
	return fmt.Sprintf(format, e.Kind, e.Region, e.Store, e.OtherStore, e.Term)
}

func historyOf(t *testing.T, p *server) (events []historyEvent) {
	for line := range strings.Lines(mustCtl(t, p.Endpoints, "events", "--json")) {
		var e historyEvent
		noError(t, json.Unmarshal([]byte(line), &e))
		events = append(events, e)
	}
	return events
}

// A store also starts with a journal that it cannot read, so a start proves nothing about that.
func TestJournalsOfReleasesKeepAllTheirRecords(t *testing.T) {
	forEachRelease(t, "experiment.zip", func(t *testing.T, file string) {
		records := journalRecords(t, unzip(t, file))
		released := readLines(t, filepath.Join(filepath.Dir(file), "experiment-journals.txt"))
		if len(records) != len(released) {
			t.Fatalf("%d records, want %d", len(records), len(released))
		}
		for i, line := range released {
			want := &journalpb.Record{}
			noError(t, protojson.Unmarshal([]byte(line), want))
			if !proto.Equal(records[i], want) {
				t.Errorf("record %d is %v, want %v", i, records[i], want)
			}
		}
	})
}

func TestServeContinuesWithTheAddedStoresAndTheHistoryOfReleases(t *testing.T) {
	forEachRelease(t, "experiment.zip", func(t *testing.T, file string) {
		p := continueExperiment(t, unzip(t, file))

		// The added store serves this region from now on, so it must have its keys.
		mustCtl(t, p.Endpoints, "transfer", fmt.Sprint(experimentStores), "--region", "1")
		want := []string{fmt.Sprintf("%x=%x", "city", "Kyoto"), fmt.Sprintf("%x=%x", "town", "Nara")}
		if got := allPairs(t, p); !slices.Equal(got, want) {
			t.Errorf("the pairs are %q, want %q", got, want)
		}

		var events []string
		for _, e := range historyOf(t, p) {
			events = append(events, e.String())
		}
		released := readLines(t, filepath.Join(filepath.Dir(file), "experiment-history.txt"))
		if gone := missing(released, events); len(gone) > 0 {
			t.Errorf("the history has lost %q, and has %q", gone, events)
		}
	})
}
