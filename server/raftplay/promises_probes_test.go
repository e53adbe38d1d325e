package main

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gorilla/websocket"
	"github.com/spf13/cobra"

	"raftplay/internal/export"
	"raftplay/internal/testing/loopback"
	"raftplay/internal/testing/skip"
)

// A prober runs a command or sends a request. It returns the facts on which a program can rely, such as the exit code and the JSON
// fields, and a text that explains a failure. A baseline has each probe on a line, and its facts indented below it. Tests repeat the
// baseline's probes, so the lists in this file only matter for the next release.
type prober func(probe string) (facts []string, text string)

func recordProbes(t *testing.T, file string, probes []string, observe prober) {
	var lines []string
	for _, probe := range probes {
		facts, _ := observe(probe)
		lines = append(lines, probe)
		for _, fact := range facts {
			lines = append(lines, "\t"+fact)
		}
	}
	writeLines(t, file, lines)
}

// repeatProbes fails the test if a fact of a baseline no longer holds.
func repeatProbes(t *testing.T, file string, observe prober) {
	for lines := readLines(t, file); len(lines) > 0; {
		probe, released := lines[0], []string{}
		for lines = lines[1:]; len(lines) > 0 && strings.HasPrefix(lines[0], "\t"); lines = lines[1:] {
			released = append(released, lines[0][1:])
		}
		repeat := func(t *testing.T) {
			facts, text := observe(probe)
			if gone := missing(released, facts); len(gone) > 0 {
				t.Errorf("%s no longer has %q: %s", probe, gone, text)
			}
		}
		if !strings.Contains(probe, " python3 ") {
			repeat(t)
			continue
		}
		t.Run("python", func(t *testing.T) {
			skip.WithoutTool(t, "python3")
			repeat(t)
		})
	}
}

func TestReleasedCommandLinesKeepTheirExitCodesAndJSONFields(t *testing.T) {
	known := answers{}
	// Each baseline changes its cluster. They all start now, so that they wait for their first elections at the same time.
	clusters := map[string]*server{}
	for _, file := range releasedFiles(t, "commands.txt") {
		clusters[file] = startProbedCluster(t)
	}
	forEachRelease(t, "commands.txt", func(t *testing.T, file string) {
		defer clusters[file].Stop()
		repeatProbes(t, file, commandProber(t, clusters[file], filepath.Dir(file), known))
	})
}

func TestTheNextReleaseRecordsEveryCommandAndItsJSON(t *testing.T) {
	lines := commandLines(t)
	var visit func(command *cobra.Command)
	visit = func(command *cobra.Command) {
		for _, sub := range command.Commands() {
			visit(sub)
		}
		if command.HasSubCommands() {
			return
		}
		name, wanted := strings.TrimPrefix(command.CommandPath(), "raftplay "), ""
		if command.Flag("json") != nil {
			wanted = " --json"
		}
		if !slices.ContainsFunc(lines, func(line string) bool { return strings.HasPrefix(line+" ", name+" ") && strings.Contains(line, wanted) }) {
			t.Errorf("commandLines lacks `%s%s`", name, wanted)
		}
	}
	visit(rootCommand())
}

// commandLines are run one after the other. commandProber defines the variables.
func commandLines(t *testing.T) []string {
	lines := []string{
		"--version", "--help", "no-such-command", "serve --no-such-flag", "store", "recover --data-dir $TMP/none",
		"help ctl", "completion bash", "completion fish", "completion powershell", "completion zsh",
		"site $TMP/site", "site $TMP/site --lessons $TMP/none", "site $TMP",
		"cert authority $TMP/secrets", "cert issue $TMP/secrets store1 --store 1 --host 127.0.0.1", "cert issue $TMP/none admin",
		"ctl put city Oslo --json", "ctl put city Kyoto --if Oslo --json", "ctl put city Lima --if Oslo --json",
		"ctl put city Lima --if-absent", "ctl put --hex ff00 ff --json", "ctl put city",
		"ctl get city --json", "ctl get city --read log", "ctl get city --read lease", "ctl get --base64 /wA= --json",
		"ctl get nothing --read stale", "ctl get nothing --json", "ctl seek c --json", "ctl scan --json", "ctl scan a z --reverse --limit 1",
		"ctl export $TMP/backup.gz --json", "ctl delete city --json", "ctl import $TMP/backup.gz --json", "ctl import $RELEASE/run.json",
		"ctl status --json", "ctl health --json", "ctl health --endpoints $NOBODY --timeout 10ms --json",
		"ctl ok-to-stop 1 --json", "ctl compact --json", "ctl transfer 1 --json", "ctl peer remove 4 --json", "ctl replace 3 --with 4 --json", "ctl replace 3 --with 3",
		"ctl peer add-learner 3 --json", "ctl peer add 3 --json", "ctl split m --json", "bench --clients 1 --for 100ms --json",
		"ctl balance --dry-run --json", "ctl balance --json", "ctl balance --without 9", "sim swarm --seeds 1 --balance --json",
		"ctl balance --voters 2 --dry-run --json", "ctl repair --lost 9 --json", "ctl events --since 1h --region 1 --json",
		"sim run --for 3s --events --json", "sim run --for 3s --workload registers,sets,counters,bank:2 --recover --json",
		`sim run --until "a store leads" --json`, `sim run --for 1s --until "two stores lead"`, "sim run --actions $TMP/none",
		"sim analyze testdata/figure-7.txt --json", "sim analyze $TMP/none",
		`sim find "S2 is down" --timeout 1h --json`, `sim find "two stores lead in the same term" --timeout 1ms --json`, `sim find "S10 leads"`,
		"sim run --for 1ms --revision latest", "sim run --revision 999",
		"sim run --actions $RELEASE/given-logs-run.json --revision latest --json",
		"trace $RELEASE/given-logs-run.json", "trace $RELEASE/changed-rule-run.json",
		"trace $RELEASE/history.raftplay",
		"sim run --exercise --json", "sim run --regions --json", "sim swarm --seeds 1 --coverage --json", "sim swarm --seeds 1 --json", "sim swarm --seeds 1 --bug wrong-quorum --json",
		"explain --json $LOG1 $LOG2 $LOG3", "explain $RELEASE/run.json", "explain --json --findings $LOG1",
		"explain --findings --all $LOG1 $LOG2 $LOG3", "explain --findings $LOGS/incidents/two-causes", "explain --findings $LOGS/troubles/majority-lost",
		"explain --findings $LOGS/troubles/certificate-expired", "explain --findings $LOGS/troubles/restart-loop",
		"test --skeleton python", "test --json -- $TMP/none", "test --json --output $TMP -- echo hello", "test -w echo --bin $TMP/none",
		"test --json --output $TMP --node-count 2 -- python3 internal/test/skeleton/raft.py",
		"lab --json $TMP/none", "lab --count 0",
		"trace $RELEASE/findings.raftplay", "trace $RELEASE/test.raftplay", "trace $RELEASE/lab-violation.raftplay", "trace $RELEASE/balance-run.json",
		"trace $RELEASE/recording.raftplay", "trace $RELEASE/run.json", "trace $RELEASE/lesson-run.json", "trace $LOG1",
	}
	for _, format := range export.Formats() {
		lines = append(lines, "trace $RELEASE/run.json --output $TMP/"+format+" --format "+format)
	}
	swarm, _, err := rootCommand().Find([]string{"sim", "swarm"})
	noError(t, err)
	_, bugs, _ := strings.Cut(swarm.Flag("bug").Usage, ": ")
	for bug := range strings.SplitSeq(bugs, ", ") {
		lines = append(lines, "sim run --for 1ms --bug "+bug)
	}
	// Lessons have the same conditions.
	for _, line := range readLines(t, "../../core/condition/phrases.txt") {
		if examples, _, _ := strings.Cut(line, ": "); line != "" && line[0] != '#' {
			for example := range strings.SplitSeq(examples, " | ") {
				lines = append(lines, `sim run --for 1ms --until "`+example+`"`)
			}
		}
	}
	return lines
}

// answers holds the results of the probes that depend neither on a cluster nor on the files of a release. Baselines share most of them.
type answers map[string]answer

type answer struct {
	facts []string
	text  string
}

func startProbedCluster(t *testing.T) *server {
	return startServer(t, "serve", "--listen", "127.0.0.1:0", "--stores", "4")
}

// commandProber uses the cluster for `ctl` and `bench`. release is the folder of a baseline.
func commandProber(t *testing.T, cluster *server, release string, known answers) prober {
	t.Setenv("XDG_CACHE_HOME", t.TempDir()) // so that only the variable names the cluster
	t.Setenv("RAFTPLAY_ENDPOINTS", cluster.Endpoints)
	variables := map[string]string{"TMP": t.TempDir(), "RELEASE": release, "NOBODY": freeAddress(t), "LOGS": "../../internal/explain/testdata"}
	for _, n := range []string{"1", "2", "3"} {
		variables["LOG"+n] = incident("leader-frozen", "m"+n)
	}
	return func(probe string) ([]string, string) {
		if a, is := known[probe]; is {
			return a.facts, a.text
		}
		words := csv.NewReader(strings.NewReader(probe))
		words.Comma = ' '
		args, err := words.Read()
		noError(t, err)
		for i := range args {
			args[i] = os.Expand(args[i], func(name string) string { return variables[name] })
		}
		usesCluster := args[0] == "ctl" || args[0] == "bench"
		if usesCluster && !slices.Contains(args, "--timeout") {
			args = append(args, "--timeout", hangLimit.String())
		}
		code, stdout, stderr := runProgram(t, args...)
		exit := fmt.Sprint("exit code ", code)
		if strings.Contains(probe, "--for 1ms") && code != 2 { // Only the syntax matters.
			exit = "understood"
		}
		a := answer{append([]string{exit}, jsonFacts(stdout)...), exit + "; " + stderr}
		if !usesCluster && !strings.Contains(probe, "$RELEASE") && !strings.Contains(probe, "$TMP") {
			known[probe] = a
		}
		return a.facts, a.text
	}
}

func freeAddress(t *testing.T) string {
	listener, err := net.Listen("tcp", net.JoinHostPort(loopback.Host(), "0"))
	noError(t, err)
	defer listener.Close()
	return listener.Addr().String()
}

// enumFields are the JSON fields whose values are names.
var enumFields = regexp.MustCompile(`\.(type|role|encoding|linearizable|op|causes\[\])$|^\.kind$`)

// jsonFacts returns the path and the type of each field in a stream of JSON objects. The paths in a trace begin with the event.
func jsonFacts(text string) (facts []string) {
	var visit func(path string, value any)
	visit = func(path string, value any) {
		switch value := value.(type) {
		case map[string]any:
			for name, field := range value {
				visit(path+"."+name, field)
			}
		case []any:
			facts = append(facts, path+" array")
			for _, item := range value {
				visit(path+"[]", item)
			}
		case float64:
			facts = append(facts, path+" number")
		case bool:
			facts = append(facts, path+" boolean")
		case string:
			if enumFields.MatchString(path) {
				facts = append(facts, path+" = "+value)
			} else {
				facts = append(facts, path+" string")
			}
		}
	}
	for decoder := json.NewDecoder(strings.NewReader(text)); ; {
		var object map[string]any
		if decoder.Decode(&object) != nil {
			return sortedSet(facts)
		}
		event, _ := object["event"].(string)
		visit(event, object)
	}
}

func TestReleasedRoutesAndMetricsAreStillServed(t *testing.T) {
	observe := routeProber(t)
	forEachRelease(t, "routes.txt", func(t *testing.T, file string) {
		repeatProbes(t, file, observe)
	})
}

// routes name the command that serves them. ui/tests/promises.spec.ts uses those that need an open class.
var routes = []string{
	"serve GET /", "serve GET /healthz", "serve GET /readyz", "serve GET /metrics", "serve GET /debug/pprof/", "serve GET /debug/pprof/cmdline",
	"serve GET /lessons/en/README.md", "serve GET /lessons/en/mine.md", "serve GET /classroom.json", "serve GET /api/classroom",
	"serve WEBSOCKET /api/live", "serve WEBSOCKET /api/classroom", "serve WEBSOCKET /api/classroom/store",
	"serve PUT /api/classroom/file/ABCDE/1", "serve GET /api/classroom/file/ABCDE/1", "serve GET /api/classroom/votes/ABCDE",
	"serve GET /api/classroom/live/ABCDE/1", "serve WEBSOCKET /api/classroom?heartbeat", "serve GET /api/live?origin=https://foreign.example",
	"serve GET /%23live", "serve GET /?lang=zh-CN&embed", "serve GET /debug/pprof/symbol",
	"store GET /healthz", "store GET /readyz", "store GET /metrics", "store GET /debug/pprof/",
}

var (
	metricLine  = regexp.MustCompile(`(?m)^(raftplay_\w+)(\{.*\})?`)
	metricLabel = regexp.MustCompile(`(\w+)="`)
)

// routeProber starts `raftplay serve` and `raftplay store`.
func routeProber(t *testing.T) prober {
	lessons, store, monitoring := filepath.Dir(writeFile(t, "mine.md", "# Mine")), freeAddress(t), freeAddress(t)
	startServer(t, "store", "--id", "1", "--peers", "1="+store, "--data-dir", t.TempDir(), "--http", monitoring, "--pprof")
	servers := map[string]string{
		"serve": startServer(t, "serve", "--listen", "127.0.0.1:0", "--classroom", "--stores", "3", "--pprof", "--lessons", lessons).URL,
		"store": "http://" + monitoring + "/",
	}
	observe := func(probe string) ([]string, string) {
		words := strings.Fields(probe)
		method, url := words[1], servers[words[0]]+words[2][1:]
		if method == "WEBSOCKET" {
			dialer := websocket.Dialer{Subprotocols: []string{"raftplay.v1"}}
			conn, _, err := dialer.Dial(strings.Replace(url, "http", "ws", 1), nil)
			if err != nil {
				return nil, err.Error()
			}
			defer conn.Close()
			return []string{strings.TrimSpace("websocket " + conn.Subprotocol())}, ""
		}
		request, err := http.NewRequestWithContext(t.Context(), method, url, nil)
		noError(t, err)
		response, err := http.DefaultClient.Do(request)
		noError(t, err)
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		noError(t, err)
		mediaType, _, _ := strings.Cut(response.Header.Get("Content-Type"), ";")
		facts := append(jsonFacts(string(body)), fmt.Sprint("status ", response.StatusCode), "type "+mediaType)
		for _, metric := range metricLine.FindAllStringSubmatch(string(body), -1) {
			facts = append(facts, metric[1])
			for _, label := range metricLabel.FindAllStringSubmatch(metric[2], -1) {
				facts = append(facts, metric[1]+"{"+label[1]+"}")
			}
		}
		return sortedSet(facts), response.Status
	}
	// A store is not ready until it has a leader, and a busy one may lose that for a moment.
	whenReady := func(probe string) (facts []string, status string) {
		if !eventually(func() bool { facts, status = observe(probe); return status != "503 Service Unavailable" }) {
			t.Fatalf("%s: %s", probe, status)
		}
		return facts, status
	}
	for name := range servers {
		whenReady(name + " GET /readyz")
		if !eventually(func() bool {
			facts, _ := observe(name + " GET /metrics")
			return slices.Contains(facts, "raftplay_raft_term")
		}) {
			t.Fatalf("`raftplay %s` has no metrics of regions", name)
		}
	}
	return whenReady
}
