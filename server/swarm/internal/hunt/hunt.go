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
	"raftplay/internal/knownbug"
	"raftplay/server/swarm"
)

var errFailsToday = errors.New("today's store fails")

type hunt struct {
	out    io.Writer
	limit  time.Duration
	start  uint64
	folder string
	// failsToday counts the runs that fail without any old bug.
	failsToday int
}

// search runs seeds until the time is up, or until a failed one is accepted.
func (h *hunt) search(ctx context.Context, accept func(*swarm.Result) bool) (find *swarm.Result, s *swarm.Summary, err error) {
	deadline := time.Now().Add(h.limit)
	options := swarm.Options{Start: h.start, Seeds: math.MaxUint64 - h.start}
	s, err = swarm.Run(ctx, options, func(r *swarm.Result) bool {
		if r.FailedRun != nil && accept(r) {
			find = r
		}
		return find == nil && time.Now().Before(deadline)
	})
	return find, s, err
}

func (h *hunt) huntToday(ctx context.Context) error {
	_, s, err := h.search(ctx, func(r *swarm.Result) bool {
		h.failsToday++
		fmt.Fprintf(h.out, "%s; replay: raftplay sim run --swarm --seed %d\n", r.Failures[0], r.Seed)
		return false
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
func (h *hunt) score(ctx context.Context, bugs []knownbug.Bug) error {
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

func (h *hunt) huntBug(ctx context.Context, bug knownbug.Bug) (isFound bool, err error) {
	began := time.Now()
	withBug := knownbug.With(ctx, bug)
	find, s, err := h.search(withBug, func(r *swarm.Result) bool { return h.passesToday(ctx, r) })
	if err != nil {
		return false, err
	}
	outcome := "not found"
	if find != nil {
		outcome = fmt.Sprintf("seed %d: %s", find.Seed, find.Failures[0])
	}
	fmt.Fprintf(h.out, "%-25s %4.0f s %6d seeds  %s\n", bug, time.Since(began).Seconds(), s.Passed+s.Failed, outcome)
	if find == nil || h.folder == "" {
		return find != nil, nil
	}
	return true, save(withBug, find.FailedRun, filepath.Join(h.folder, string(bug)+".json"))
}

// passesToday keeps a failure from counting as a find unless it needs the bug.
func (h *hunt) passesToday(ctx context.Context, r *swarm.Result) bool {
	failures := swarm.RunOne(ctx, r.FailedRun).Failures
	if len(failures) == 0 {
		return true
	}
	h.failsToday++
	// Without the bug, the seed may stand for another run.
	name := fmt.Sprintf("raftplay-seed-%d.json", r.Seed)
	replay := "replay: raftplay sim run --recover --actions " + name
	if err := save(ctx, r.FailedRun, name); err != nil {
		replay = err.Error()
	}
	fmt.Fprintf(h.out, "today's store fails, too: %s; %s\n", failures[0], replay)
	return false
}

// save shrinks a run for as long as that helps, and writes it with one action in each line.
func save(ctx context.Context, run *sessionpb.Run, path string) error {
	for before := math.MaxInt; len(run.GetActions()) < before; {
		before = len(run.GetActions())
		run, _ = swarm.Shrink(ctx, run, func(int, int) {})
	}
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
