package lab

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"testing"
	"time"

	"raftplay/internal/files/recordingfile"
	"raftplay/internal/ownraft/lab/probe"
	"raftplay/internal/ownraft/lab/standin"
	"raftplay/internal/ownraft/recording"
	"raftplay/internal/ownraft/report"
)

const rpcsPerCommand = 4

func median(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)/2] }

// BenchmarkRecording compares the CPU time of a test with that of the same test as `go test` builds it.
func BenchmarkRecording(b *testing.B) {
	// A machine's speed drifts, so many short runs take turns.
	const rpcs, turns = 2000, 20
	b.Setenv("COMMANDS", fmt.Sprint(rpcs/rpcsPerCommand))
	a := build(b, must(standin.Write(b.TempDir(), 2024)), false)
	plain, journal := filepath.Join(b.TempDir(), "plain.exe"), b.TempDir()
	must(exec.Command("go", "-C", a.Lab.Dir, "test", "-c", "-vet=off", "-o", plain).Output())
	b.Setenv(probe.JournalVariable, journal)
	microsPerRPC := func(program string) float64 {
		var e Ended
		must(0, e.createJournal(journal))
		defer func() { _, _, _ = e.records.Close(), e.output.Close(), os.Remove(e.records.Name()) }()
		command := exec.Command(program, "-test.run=Commands", "-test.timeout=10m")
		command.Dir = journal
		must(command.Output())
		return (command.ProcessState.UserTime() + command.ProcessState.SystemTime()).Seconds() * 1e6 / rpcs
	}
	var added, shares []float64
	for b.Loop() {
		for range turns {
			without, with := microsPerRPC(plain), microsPerRPC(a.Lab.Program)
			added, shares = append(added, with-without), append(shares, 100*(with/without-1))
		}
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median(added), "µs-added/RPC")
	b.ReportMetric(median(shares), "%-added")
	b.Log("target: at most 20 µs or 10 % added")
}

// BenchmarkReport goes from a journal to the report and the recording.
func BenchmarkReport(b *testing.B) {
	a := build(b, must(standin.Write(b.TempDir(), 2024)), false)
	withRun := func(rpcs int, then func(seconds func() float64)) {
		b.Setenv("COMMANDS", fmt.Sprint(rpcs/rpcsPerCommand))
		runOnce(b, a, "TestCommands3A", time.Hour, func(e *Ended) {
			then(func() float64 {
				runtime.GC()
				start := time.Now()
				o := must(a.Check(e))
				must(0, recordingfile.Write(io.Discard, recording.Build(o.Recording)))
				if screen := o.Report.Screen(); o.Report.Result != report.Passed || o.Report.Messages < 2*rpcs {
					b.Error(screen)
				}
				return time.Since(start).Seconds()
			})
		})
	}
	var times, growths []float64
	withRun(100_000, func(few func() float64) {
		withRun(probe.RPCsMax-rpcsPerCommand, func(many func() float64) {
			for b.Loop() {
				short := few()
				times, growths = append(times, short), append(growths, many()/short)
			}
		})
	})
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median(times), "s/100,000-RPCs")
	b.ReportMetric(median(growths), "times-for-10x")
	b.Log("targets: at most 2 s for 100,000 RPCs, and at most 12 times the time for ten times as many")
}
