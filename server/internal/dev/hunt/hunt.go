package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/swarm"
	"raftplay/internal/testing/mutation"
)

var errFailsToday = errors.New("today's store fails")

type hunt struct {
	out    io.Writer
	limit  time.Duration
	start  uint64
	folder string
	// failsToday counts the runs that fail without any real bug.
	failsToday int
}

// search runs seeds until the time is up, and passes on each that fails.
func (h *hunt) search(ctx context.Context, failed func(*swarm.Result)) (*swarm.Summary, error) {
	deadline := time.Now().Add(h.limit)
	options := swarm.Options{Start: h.start, Seeds: math.MaxUint64 - h.start}
	return swarm.Run(ctx, options, func(r *swarm.Result) bool {
		if r.FailedRun != nil {
			failed(r)
		}
		return time.Now().Before(deadline)
	})
}

func (h *hunt) huntToday(ctx context.Context) error {
	s, err := h.search(ctx, func(r *swarm.Result) {
		h.failsToday++
		fmt.Fprintf(h.out, "%s; replay: raftplay sim run --swarm --seed %d\n", r.Failures[0], r.Seed)
	})
	fmt.Fprintf(h.out, "today's store, %v of seeds from %d on: %d passed, %d failed; %d histories were too large to check\n",
		h.limit, h.start, s.Passed, s.Failed, s.Undecided)
	return errors.Join(err, h.todaysFailures())
}

func (h *hunt) todaysFailures() error {
	if h.failsToday > 0 {
		return fmt.Errorf("%w in %d of the runs", errFailsToday, h.failsToday)
	}
	return nil
}

// score hunts one bug after the other. To miss one is a result, and no error.
func (h *hunt) score(ctx context.Context, bugs []mutation.Mutation) error {
	fmt.Fprintf(h.out, "seeds from %d on, for up to %v with each bug\n", h.start, h.limit)
	found := 0
	for _, bug := range bugs {
		isFound, err := h.huntBug(ctx, bug)
		if err != nil {
			return err
		}
		if isFound {
			found++
		}
	}
	fmt.Fprintf(h.out, "%d of %d found\n", found, len(bugs))
	return h.todaysFailures()
}

func (h *hunt) huntBug(ctx context.Context, bug mutation.Mutation) (isFound bool, err error) {
	folder, err := os.MkdirTemp("", "hunt")
	if err != nil {
		return false, err
	}
	defer os.RemoveAll(folder)
	withBug, err := buildMutant(ctx, bug, folder)
	if err != nil {
		return false, err
	}
	began := time.Now()
	last, err := withBug.search(ctx, h, func(r report) bool { return h.passesToday(ctx, r) })
	if err != nil {
		return false, err
	}
	isFound = last.Failure != ""
	outcome := "not found"
	if isFound {
		outcome = fmt.Sprintf("seed %d: %s", last.Seed, last.Failure)
	}
	fmt.Fprintf(h.out, "%-25s %4.0f s %6d seeds  %s\n", bug.Bug, time.Since(began).Seconds(), last.Seeds, outcome)
	if !isFound || h.folder == "" {
		return isFound, nil
	}
	run, err := withBug.shrink(ctx, last.Run)
	if err != nil {
		return true, err
	}
	return true, save(run, filepath.Join(h.folder, bug.Bug+".json"))
}

// passesToday keeps a failure from counting as a find unless it needs the bug.
func (h *hunt) passesToday(ctx context.Context, r report) bool {
	run, _ := decodeRun(r.Run) // this program has encoded it
	failures := swarm.RunOne(ctx, run).Failures
	if len(failures) == 0 {
		return true
	}
	h.failsToday++
	// Without the bug, the seed may stand for another run.
	name := fmt.Sprintf("raftplay-seed-%d.json", r.Seed)
	replay := "replay: raftplay sim run --recover --actions " + name
	if err := save(shrink(ctx, run), name); err != nil {
		replay = err.Error()
	}
	fmt.Fprintf(h.out, "today's store fails, too: %s; %s\n", failures[0], replay)
	return false
}

// shrink makes a failing run smaller for as long as that helps.
func shrink(ctx context.Context, run *sessionpb.Run) *sessionpb.Run {
	for before := math.MaxInt; len(run.GetActions()) < before; {
		before = len(run.GetActions())
		run, _ = swarm.Shrink(ctx, run, func(int, int) {})
	}
	return run
}

// save writes a run with one action in each line.
func save(run *sessionpb.Run, path string) error {
	var lines []string
	for _, a := range run.GetActions() {
		lines = append(lines, compactJSON(a))
	}
	head := proto.CloneOf(run)
	head.Actions = nil
	text := strings.TrimSuffix(compactJSON(head), "}") + `,"actions":[` + "\n" + strings.Join(lines, ",\n") + "\n]}\n"
	return os.WriteFile(path, []byte(text), 0o644)
}

// compactJSON is for generated runs, none of whose strings has a space.
func compactJSON(m proto.Message) string {
	return strings.ReplaceAll(protojson.MarshalOptions{}.Format(m), " ", "")
}
