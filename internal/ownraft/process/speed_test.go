package process

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tidwall/gjson"

	"raftplay/internal/ownraft/tester"
	"raftplay/internal/ownraft/testraft"
)

func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == "ping-pong" {
		pingPong()
		return
	}
	m.Run()
}

// call is a call of Output, or without a line, of Advance.
type call struct {
	now  time.Duration
	node int
	line string
}

// virtual passes lines to programs, if it has any. It is for tests without kills and pauses.
type virtual struct {
	tester.Cluster
	now      time.Duration
	programs []*testraft.Program
}

func (v *virtual) Send(node int, line string) {
	if v.programs != nil {
		v.programs[node].Input(v.now, line)
	}
}

var busyTest = tester.Config{Nodes: []string{"n1", "n2", "n3", "n4", "n5"}, Seed: 1, Faults: tester.DefaultFaults, Rate: 100, TimeLimit: time.Hour}

// record tests a correct Raft on virtual time, so that the tester's share of the work can be repeated alone.
func record(b *testing.B, messages int) (calls []call) {
	v := &virtual{}
	for range busyTest.Nodes {
		v.programs = append(v.programs, testraft.NewProgram(1, testraft.Options{FastBackup: true}, testraft.Dialects[0]))
	}
	test := tester.New(busyTest, v)
	defer test.Finish()
	for test.Status().Messages < messages {
		calls = append(calls, call{now: v.now})
		next, err := test.Advance(v.now)
		for node, p := range v.programs {
			p.Tick(v.now)
			for _, line := range p.Take() {
				if !line.Stderr {
					calls = append(calls, call{v.now, node, line.Text})
					next, err = v.now, cmp.Or(err, test.Output(v.now, node, line.Text))
				}
			}
			next = min(next, p.Deadline())
		}
		if v.now = max(next, v.now+100*time.Microsecond); err != nil || test.Done() {
			b.Fatalf("the test has ended: %v, %+v", err, test.Finish().Violation)
		}
	}
	return calls
}

// replay returns the seconds that the tester takes for a message.
func replay(b *testing.B, calls []call) float64 {
	start, test := time.Now(), tester.New(busyTest, &virtual{})
	for _, c := range calls {
		var err error
		if c.line == "" {
			_, err = test.Advance(c.now)
		} else {
			err = test.Output(c.now, c.node, c.line)
		}
		if err != nil || test.Done() {
			b.Fatalf("the test does not repeat: %v", err)
		}
	}
	messages := test.Finish().Messages
	return time.Since(start).Seconds() / float64(messages)
}

func percentile(values []float64, percent int) float64 {
	slices.Sort(values)
	return values[len(values)*percent/100]
}

// BenchmarkRoutingAndChecking includes inferring the dialect, the faults, the clients and their history.
func BenchmarkRoutingAndChecking(b *testing.B) {
	few, many := record(b, 20_000), record(b, 200_000)
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	var rates, growths []float64
	for b.Loop() {
		// A single short run would end before the first garbage collection, and so not pay for its garbage.
		runtime.GC()
		short := 0.0
		for range 10 {
			short += replay(b, few) / 10
		}
		runtime.GC()
		long := replay(b, many)
		rates, growths = append(rates, 1/max(short, long)), append(growths, 10*long/short)
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(percentile(rates, 50), "messages/s")
	b.ReportMetric(percentile(growths, 50), "times-for-10x")
	b.Log("targets: at least 20,000 messages/s, and at most 12 times the time for ten times the messages")
}

// pingPong is a node. n1 has itself elected and times its appends, and n2 accepts everything.
func pingPong() {
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		m := gjson.Parse(lines.Text())
		fmt.Printf(`{"src":"%s","dest":"%s","body":{"type":"%s_ok","in_reply_to":%s,"term":1,"success":true}}`+"\n",
			m.Get("dest"), m.Get("src"), m.Get("body.type"), m.Get("body.msg_id"))
		if m.Get("dest").Str == "n1" {
			fmt.Fprintln(os.Stderr, ping(os.Stdout, lines))
			return
		}
	}
}

// ping returns the median and p99 of round trips, in milliseconds.
func ping(out io.Writer, lines *bufio.Scanner) string {
	const envelope = `{"src":"n1","dest":"n2","body":{"term":1,`
	fmt.Fprintln(out, envelope+`"type":"request_vote","msg_id":1,"last_log_index":0,"last_log_term":0}}`)
	lines.Scan()
	trips := make([]float64, 2000)
	for i := range trips {
		time.Sleep(200 * time.Microsecond)
		start := time.Now()
		fmt.Fprintf(out, envelope+`"type":"append_entries","msg_id":%d,"prev_log_index":%d,"prev_log_term":%d,"leader_commit":%[2]d,"entries":[{"term":1,"op":"x"}]}}`+"\n", i+2, i, min(i, 1))
		lines.Scan()
		trips[i] = time.Since(start).Seconds() * 1000
	}
	return fmt.Sprint(percentile(trips, 50), percentile(trips, 99))
}

// BenchmarkAddedLatency compares round trips between two processes in a test with those through direct pipes. A round trip has two
// messages, but the p99 is not halved, as one of them may have had all the delay.
func BenchmarkAddedLatency(b *testing.B) {
	program, _ := Find(os.Args[0], []string{"ping-pong"})
	var medians, tails []float64
	for b.Loop() {
		peer := exec.Command(program.path, program.args...)
		in, inErr := peer.StdinPipe()
		out, outErr := peer.StdoutPipe()
		if err := cmp.Or(inErr, outErr, peer.Start()); err != nil {
			b.Fatal(err)
		}
		figures := ping(in, bufio.NewScanner(out))
		_, _ = in.Close(), peer.Wait()
		_, ended := Run(b.Context(), tester.Config{Nodes: []string{"n1", "n2"}, NoClients: true}, Options{Program: program})
		if exit, ok := errors.AsType[*Failure](ended); ok {
			figures += " " + strings.Join(exit.Stderr, " ")
		}
		var directMedian, directTail, median, tail float64
		if _, err := fmt.Sscan(figures, &directMedian, &directTail, &median, &tail); err != nil {
			b.Fatal(ended, err)
		}
		medians, tails = append(medians, (median-directMedian)/2), append(tails, tail-directTail)
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(percentile(medians, 50), "ms-median")
	b.ReportMetric(percentile(tails, 50), "ms-p99")
	b.Log("target: a median of at most 1 ms")
}
