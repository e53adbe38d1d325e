package main

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftplay/internal/explain"
)

// printLogs measures `raftplay explain` from the text of logs to the answer.
func printLogs(rounds int) {
	busy, text := busyLog("very-slow-disk"), busyLog("leader-disk-stall@3.4.23")
	fmt.Printf("\n%-66s %12s %14s %8s\n", "explaining logs, on one core", "median", "share of raw", "target")
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	for _, c := range []struct {
		what   string
		log    []byte
		target int
	}{
		{"etcd's JSON", busy, 100},
		{"the text of etcd 3.4", text, 100},
		{"a member that campaigns in vain", campaigns(20_000), 100},
		{"nothing but 15,000 changes of leader", changes(15_000), 100},
		{"TiKV, 2,000 regions that campaign in vain", regionLog(2000, 30), 100},
		{"in journalctl's lines", wrap(busy, func(line string) string { return "Dec 17 16:52:11 node-1 etcd[812]: " + line }), 30},
		{"in Docker's json-file", wrap(busy, func(line string) string {
			return `{"log":` + strconv.Quote(line+"\n") + `,"stream":"stderr","time":"2026-12-17T16:52:11.123456789Z"}`
		}), 30},
		{"in logfmt, as k0s writes it", wrap(busy, func(line string) string {
			return `time="2026-12-17 16:52:11" level=info msg=` + strconv.Quote(line) + " component=etcd"
		}), 30},
		{"in CSV", append([]byte("time,pod,message\n"), wrap(busy, func(line string) string {
			return `2026-12-17T16:52:11Z,etcd-1,"` + strings.ReplaceAll(line, `"`, `""`) + `"`
		})...), 30},
	} {
		seconds, _ := explainTimes(rounds, c.log)
		speed := float64(len(c.log)) / 1e6 / seconds[0]
		fmt.Printf("%-66s %12.0f %14.2f %8d\n", c.what+" (MB/s)", speed, speed/validationSpeed(rounds, busy), c.target)
	}
	seconds, kept := explainTimes(rounds, campaigns(10_000), campaigns(100_000), changes(1500), changes(15_000))
	fmt.Printf("%-66s %12.1f %14s %8s\n", "time for ten times the lines (ratio)", seconds[1]/seconds[0], "", "12")
	fmt.Printf("%-66s %12.1f %14s %8s\n", "time for ten times the changes of leader, 15,000 (ratio)", seconds[3]/seconds[2], "", "12")
	fmt.Printf("%-66s %12.1f %14s %8s\n", "memory for ten times the lines, with the same findings (ratio)", kept[1]/kept[0], "", "")
}

// validationSpeed returns at how many MB/s encoding/json checks the lines of a log, without reading any value.
func validationSpeed(rounds int, log []byte) float64 {
	return float64(len(log)) / 1e6 / medianOf(rounds, func() float64 {
		began := time.Now()
		for line := range bytes.Lines(log) {
			json.Valid(line)
		}
		return time.Since(began).Seconds()
	})
}

// explainTimes explains logs in turns. It returns for each the median of the seconds, and the most memory that its answer kept.
func explainTimes(rounds int, logs ...[]byte) (seconds, kept []float64) {
	times := make([][]float64, len(logs))
	kept = make([]float64, len(logs))
	for range rounds {
		for i, log := range logs {
			before, began, l := liveBytes(), time.Now(), &explain.Logs{}
			file := l.File("log")
			for piece := range slices.Chunk(log, 256<<10) {
				_, _ = file.Write(piece) // It is within the limits.
			}
			_ = file.Close()
			_ = l.WriteReport(io.Discard, l.Changes())
			times[i] = append(times[i], time.Since(began).Seconds())
			kept[i] = max(kept[i], float64(liveBytes()-before))
			runtime.KeepAlive(l)
		}
	}
	for _, all := range times {
		seconds = append(seconds, median(all))
	}
	return seconds, kept
}

// busyLog returns the log of a real incident, and then its warnings and traces again and again.
func busyLog(incident string) []byte {
	const logBytes = 30 << 20
	log, routine := readLog(incident+"/m1.log", "took too long", "trace[", "request stats")
	return append(log, bytes.Repeat(routine, logBytes/len(routine))...)
}

// readLogs returns how many megabytes of etcd's logs are read per second. Most lines of a busy cluster are warnings about slow requests.
func readLogs(length time.Duration) float64 {
	const folder = "very-slow-disk/"
	logs, read := &explain.Logs{}, 0
	var spent time.Duration
	for _, name := range []string{"m1.log", "m2.log", "m3.log"} {
		content, routine := readLog(folder+name, "took too long")
		runtime.GC()
		file, began := logs.File(name), time.Now()
		for _, _ = file.Write(content); time.Since(began) < length/3; read += len(routine) {
			_, _ = file.Write(routine) // It never fails.
		}
		_ = file.Close()
		spent += time.Since(began)
	}
	if len(logs.Changes()) == 0 {
		failf("%s: no change of leader was found", folder)
	}
	return float64(read) / 1e6 / spent.Seconds()
}

// readLog returns a log of a real incident, and those of its lines that have one of the phrases.
func readLog(name string, phrases ...string) (log, routine []byte) {
	packed, err := os.ReadFile("internal/explain/testdata/incidents/" + name + ".gz")
	if err != nil {
		failf("run the benchmark in the repository's folder: %v", err)
	}
	log = mustGet(io.ReadAll(mustGet(gzip.NewReader(bytes.NewReader(packed)))))
	for line := range bytes.Lines(log) {
		if slices.ContainsFunc(phrases, func(phrase string) bool { return bytes.Contains(line, []byte(phrase)) }) {
			routine = append(routine, line...)
		}
	}
	if len(routine) == 0 {
		failf("%s has no slow requests", name)
	}
	return log, routine
}

func wrap(log []byte, wrapLine func(string) string) []byte {
	var wrapped bytes.Buffer
	for line := range strings.Lines(string(log)) {
		wrapped.WriteString(wrapLine(strings.TrimSuffix(line, "\n")) + "\n")
	}
	return wrapped.Bytes()
}

var (
	logStart  = time.Date(2026, 5, 4, 0, 0, 0, 0, time.UTC)
	memberIDs = []string{"a7a7a7a7a7a7a7a7", "b8b8b8b8b8b8b8b8", "c9c9c9c9c9c9c9c9"}
)

func raftLine(log []byte, after time.Duration, format string, args ...any) []byte {
	return fmt.Appendf(log, `{"level":"info","ts":"%s","logger":"raft","caller":"v3@v3.6.0/raft.go:988","msg":"%s"}`+"\n",
		logStart.Add(after).Format("2006-01-02T15:04:05.000000Z"), fmt.Sprintf(format, args...))
}

func campaigns(rounds int) (log []byte) {
	for i := range rounds {
		at, id := time.Duration(i)*1500*time.Millisecond, memberIDs[0]
		log = raftLine(log, at, "%s is starting a new election at term 4", id)
		log = raftLine(log, at, "%s became pre-candidate at term 4", id)
		for _, peer := range memberIDs[1:] {
			log = raftLine(log, at, "%s [logterm: 4, index: 70] sent MsgPreVote request to %s at term 4", id, peer)
		}
		log = raftLine(log, at, "%s received MsgPreVoteResp from %[1]s at term 4", id)
		log = raftLine(log, at, "%s has received 1 MsgPreVoteResp votes and 0 vote rejections", id)
	}
	return log
}

// changes returns the lines of three members that take turns as leader.
func changes(count int) (log []byte) {
	for term := 2; term < count+2; term++ {
		at, old, next := time.Duration(term)*3*time.Second, memberIDs[term%3], memberIDs[(term+1)%3]
		log = raftLine(log, at, "%s is starting a new election at term %d", next, term-1)
		log = raftLine(log, at, "%s became candidate at term %d", next, term)
		log = raftLine(log, at, "raft.node: %s lost leader %s at term %d", next, old, term)
		log = raftLine(log, at+time.Millisecond, "%s became leader at term %d", next, term)
		for _, id := range memberIDs {
			log = raftLine(log, at+2*time.Millisecond, "raft.node: %s elected leader %s at term %d", id, next, term)
		}
	}
	return log
}

func regionLog(regions, rounds int) (log []byte) {
	for i := range rounds * regions {
		at := logStart.Add(time.Duration(i) * 15 * time.Second / time.Duration(regions)).Format("2006/01/02 15:04:05.000 -07:00")
		region := 10 + i%regions*4
		for _, message := range []string{
			`["starting a new election"] [term=6]`, `["became pre-candidate at term 6"] [term=6]`,
			fmt.Sprintf(`["broadcasting vote request"] [to="[%d, %d]"] [log_index=40] [log_term=6] [term=6] [type=MsgRequestPreVote]`, region+2, region+3),
		} {
			log = fmt.Appendf(log, "[%s] [INFO] [raft.rs:1557] %s [raft_id=%d] [region_id=%d] [thread_id=104]\n", at, message, region+1, region)
		}
	}
	return log
}
