package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"

	"google.golang.org/protobuf/proto"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/swarm"
	"raftplay/internal/testing/mutation"
)

// mutant is the path of this very program, built with a real bug in its store. The hunt starts it with a job, and judges what it
// reports with today's store.
type mutant string

const (
	// jobSearch prints a report for each seed that fails, and a last one when the time is up.
	jobSearch = "search"
	// jobShrink reads a run that fails, and writes a smaller one.
	jobShrink = "shrink"
)

// report says how many seeds were tried, and how the last one has failed, if it has.
type report struct {
	Seeds   int
	Seed    uint64
	Failure string
	Run     []byte
}

func buildMutant(ctx context.Context, bug mutation.Mutation, folder string) (mutant, error) {
	overlay, err := bug.WriteOverlay(folder)
	if err != nil {
		return "", err
	}
	program := filepath.Join(folder, "hunt")
	build := exec.CommandContext(ctx, "go", "build", overlay, "-ldflags=-s -w", "-o", program, "./server/internal/dev/hunt")
	if output, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build the store with %s: %w\n%s", bug.Bug, err, output)
	}
	return mutant(program), nil
}

// search returns the first failure that is accepted, or else the last report.
func (m mutant) search(ctx context.Context, h *hunt, accept func(report) bool) (report, error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	cmd := exec.CommandContext(ctx, string(m), "-job", jobSearch, "-start", fmt.Sprint(h.start), "-limit", h.limit.String())
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	if err != nil {
		return report{}, err
	}
	if err := cmd.Start(); err != nil {
		return report{}, err
	}
	for reports := json.NewDecoder(out); ; {
		var r report
		if err := reports.Decode(&r); err != nil {
			stop()
			return r, fmt.Errorf("the search has ended early: %w", errors.Join(err, cmd.Wait()))
		}
		if r.Failure == "" || accept(r) {
			stop()
			_ = cmd.Wait() // it may have been killed
			return r, nil
		}
	}
}

func (m mutant) shrink(ctx context.Context, encoded []byte) (*sessionpb.Run, error) {
	cmd := exec.CommandContext(ctx, string(m), "-job", jobShrink)
	cmd.Stdin, cmd.Stderr = bytes.NewReader(encoded), os.Stderr
	smaller, err := cmd.Output()
	if err != nil {
		return nil, err
	}
	return decodeRun(smaller)
}

// doJob is the mutant's side.
func (h *hunt) doJob(ctx context.Context, job string) error {
	switch job {
	case jobSearch:
		reports := json.NewEncoder(h.out)
		var errs error
		s, err := h.search(ctx, func(r *swarm.Result) {
			run, err := proto.Marshal(r.FailedRun)
			failure := report{Seeds: int(r.Seed-h.start) + 1, Seed: r.Seed, Failure: r.Failures[0].String(), Run: run}
			errs = errors.Join(errs, err, reports.Encode(failure))
		})
		return errors.Join(errs, err, reports.Encode(report{Seeds: s.Passed + s.Failed}))
	case jobShrink:
		encoded, err := io.ReadAll(os.Stdin)
		if err != nil {
			return err
		}
		run, err := decodeRun(encoded)
		if err != nil {
			return err
		}
		if encoded, err = proto.Marshal(shrink(ctx, run)); err == nil {
			_, err = h.out.Write(encoded)
		}
		return err
	}
	return fmt.Errorf("there is no job %q", job)
}

func decodeRun(encoded []byte) (*sessionpb.Run, error) {
	run := &sessionpb.Run{}
	return run, proto.Unmarshal(encoded, run)
}
