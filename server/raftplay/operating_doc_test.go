package main

import (
	"bufio"
	"bytes"
	"crypto/x509"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/goccy/go-yaml"
	"github.com/prometheus/client_golang/prometheus"

	"raftplay/internal/testing/loopback"
	"raftplay/internal/testing/skip"
	"raftplay/server/cluster"
	"raftplay/server/internal/live/transport"
)

// block is a code block of docs/operating.md.
type block struct {
	kind, name, text string
	line             int
}

func blocksOf(t *testing.T, file string) []block {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var blocks []block
	var open *block
	line := 0
	for lines := bufio.NewScanner(bytes.NewReader(text)); lines.Scan(); {
		line++
		fence, is := strings.CutPrefix(lines.Text(), "```")
		switch {
		case is && open == nil:
			kind, name, _ := strings.Cut(fence, " ")
			open = &block{kind: kind, name: name, line: line}
		case is:
			blocks, open = append(blocks, *open), nil
		case open != nil:
			open.text += lines.Text() + "\n"
		}
	}
	return blocks
}

// onThisMachine returns a function that replaces the addresses in docs/operating.md by free ports of the loopback interface.
func onThisMachine(t *testing.T) func(string) string {
	t.Helper()
	ports, free := map[string]string{}, loopback.Addresses(t, 20)
	host, _, _ := net.SplitHostPort(free[0])
	address := regexp.MustCompile(`10\.0\.0\.\d(:\d+)?`)
	return func(text string) string {
		return address.ReplaceAllStringFunc(text, func(of string) string {
			if !strings.Contains(of, ":") {
				return host
			}
			if ports[of] == "" {
				ports[of] = free[len(ports)]
			}
			return ports[of]
		})
	}
}

func TestTheCommandsInTheOperatingGuideWork(t *testing.T) {
	skip.Long(t)
	skip.WithoutTool(t, "curl")
	dir := t.TempDir()
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	// The commands use the name raftplay, which refers to the test binary here. Its ctl takes as long as it needs.
	script := fmt.Sprintf("#!/bin/sh\n[ \"$1\" != ctl ] || { shift; set -- ctl --timeout %v \"$@\"; }\nexec '%s' \"$@\"\n", hangLimit, program)
	// Each machine is a folder, which has only what the page copies there.
	folderOf := func(machine string) string { return filepath.Join(dir, machine) }
	for name, text := range map[string]string{
		"raftplay": script,
		"ssh":      "#!/bin/sh -e\nmkdir -p ../$1\ncd ../$1\nshift\nexec \"$@\"\n",
		"scp":      "#!/bin/bash -e\nto=${!#}\nexec cp \"${@:1:$#-1}\" \"../${to/:/\"/\"}\"\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	const ownMachine = "10.0.0.9"
	if err := os.Mkdir(folderOf(ownMachine), 0o700); err != nil {
		t.Fatal(err)
	}
	environment := append(os.Environ(), "RAFTPLAY_TEST_MAIN=1", "PATH="+dir+":"+os.Getenv("PATH"), "XDG_CACHE_HOME="+dir, "XDG_STATE_HOME="+dir, "no_proxy=*")
	here := onThisMachine(t)
	shells, started := 0, 0
	var running []func() // stop the commands in the background
	for _, b := range blocksOf(t, filepath.Join("..", "..", "docs", "operating.md")) {
		folder := folderOf(ownMachine)
		if rest, isElsewhere := strings.CutPrefix(b.text, "# on "); isElsewhere {
			machine, commands, _ := strings.Cut(rest, "\n")
			folder, b.text = folderOf(machine), commands
		}
		text := here(b.text)
		where := fmt.Sprintf("docs/operating.md:%d", b.line)
		switch {
		case b.kind == "yaml":
			if err := os.WriteFile(filepath.Join(folder, b.name), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		case b.kind == "bash" && b.name == "background":
			started++
			running = append(running, runInBackground(t, folder, environment, where, strings.TrimSpace(text)))
		case b.kind == "bash" && b.name == "proxied": // server/internal/dev/torture runs it behind nginx.
		case b.kind == "bash":
			shells++
			if b.name == "stopped" {
				for _, stop := range running {
					stop()
				}
			}
			// A store that has just started may have no leader yet. All commands but curl wait for that.
			text = strings.ReplaceAll(text, "curl -sf", fmt.Sprintf("curl -sf --retry %.0f --retry-delay 1", hangLimit.Seconds()))
			command := exec.Command("bash", "-euo", "pipefail", "-c", text)
			command.Dir, command.Env = folder, environment
			if out, err := command.CombinedOutput(); err != nil {
				t.Fatalf("%s: %v\n%s\n%s", where, err, text, out)
			} else {
				t.Logf("%s:\n%s", where, out)
			}
		}
	}
	if shells < 6 || started != 7 {
		t.Errorf("the page has %d pieces to run and %d to start: has its form changed?", shells, started)
	}
}

// runInBackground starts a command and waits until it prints that it is serving. The returned function stops it, if the end of the test does
// not.
func runInBackground(t *testing.T, dir string, environment []string, where, text string) (stop func()) {
	t.Helper()
	command := exec.Command("bash", "-c", "exec "+text)
	command.Dir, command.Env = dir, environment
	var stderr bytes.Buffer
	command.Stderr = &stderr
	stdout, err := command.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	serving := make(chan bool, 1)
	ended := make(chan error, 1)
	go func() {
		lines := bufio.NewScanner(stdout)
		serving <- lines.Scan()
		for lines.Scan() {
		}
		ended <- command.Wait()
	}()
	stop = sync.OnceFunc(func() {
		_ = command.Process.Signal(syscall.SIGTERM)
		select {
		case err := <-ended:
			if err != nil {
				t.Errorf("%s: %s ended with %v: %s", where, text, err, stderr.String())
			}
		case <-time.After(hangLimit):
			_ = command.Process.Kill()
			t.Errorf("%s: %s does not end", where, text)
		}
	})
	t.Cleanup(stop)
	select {
	case is := <-serving:
		if !is {
			t.Fatalf("%s: %s ended: %s", where, text, stderr.String())
		}
	case <-time.After(hangLimit):
		t.Fatalf("%s: %s does not serve: %s", where, text, stderr.String())
	}
	return stop
}

func TestTheExampleAlertsUseExistingMetrics(t *testing.T) {
	text, err := os.ReadFile(filepath.Join("..", "..", "docs", "prometheus-alerts.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	var file struct {
		Groups []struct {
			Rules []struct {
				Alert, Expr string
				Annotations struct{ Summary string }
			}
		}
	}
	if err := yaml.Unmarshal(text, &file); err != nil {
		t.Fatal(err)
	}
	registry, folder := prometheus.NewRegistry(), t.TempDir()
	runProgram(t, "cert", "authority", folder)
	runProgram(t, "cert", "issue", folder, "store", "--host", "127.0.0.1")
	s, err := cluster.Open(cluster.Config{
		StoreID: 1, Peers: cluster.StoreAddresses{1: "127.0.0.1:0"}, DataDir: t.TempDir(), Registerer: registry,
		TLS: transport.TLSFiles{CA: folder + "/ca.pem", Cert: folder + "/store.pem", Key: folder + "/store.key"},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Kill()
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	exists := map[string]bool{"up": true} // which Prometheus adds
	for _, family := range families {
		exists[family.GetName()] = true
	}
	rules := 0
	for _, group := range file.Groups {
		for _, rule := range group.Rules {
			rules++
			metrics := regexp.MustCompile(`\braftplay_\w+|\bup\b`).FindAllString(rule.Expr, -1)
			if rule.Alert == "" || rule.Annotations.Summary == "" || len(metrics) == 0 {
				t.Errorf("the alert %q lacks something", rule.Alert)
			}
			for _, metric := range metrics {
				if !exists[metric] {
					t.Errorf("%s: there is no metric %s", rule.Alert, metric)
				}
			}
		}
	}
	if rules < 5 {
		t.Errorf("there are %d alerts", rules)
	}
}

// TestTroubleshootingQuotesWhatIsPrinted compares the sentences in italics with the texts in the source, so that operators find what they see.
func TestTroubleshootingQuotesWhatIsPrinted(t *testing.T) {
	page, err := os.ReadFile(filepath.Join("..", "..", "docs", "operating.md"))
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "\n## Troubleshooting\n")
	section, _, _ = strings.Cut(section, "\n## ")
	printed := []string{
		syscall.ECONNREFUSED.Error(), x509.CertificateInvalidError{Reason: x509.Expired}.Error(), x509.UnknownAuthorityError{}.Error(),
	}
	printed = append(printed, stringsInSource(t, "..")...)
	printed = append(printed, stringsInSource(t, "../../internal")...)
	quotes := regexp.MustCompile(`\*([^*]+)\*`).FindAllStringSubmatch(strings.Join(strings.Fields(section), " "), -1)
	for _, quote := range quotes {
		if !isPrinted(quote[1], printed) {
			t.Errorf("nothing prints %q", quote[1])
		}
	}
	if len(quotes) < 30 {
		t.Errorf("the section has %d sentences: has its form changed?", len(quotes))
	}
}

var verbs = regexp.MustCompile(`%\w`)

// isPrinted reports whether a sentence, or its beginning if it ends with …, is part of a format or the result of one.
func isPrinted(sentence string, formats []string) bool {
	return slices.ContainsFunc(formats, func(format string) bool {
		if strings.Contains(format, strings.TrimSuffix(sentence, "…")) {
			return true
		}
		last, matches := lastValue(format, sentence)
		return matches && (len(last) < 20 || isPrinted(last, formats)) // it may be a sentence, too
	})
}

// lastValue returns what the last verb of a format stands for, if the format can result in the sentence.
func lastValue(format, sentence string) (value string, matches bool) {
	if strings.HasSuffix(format, ": ") {
		format += "%s"
	}
	parts := verbs.Split(format, -1)
	if len(strings.Join(parts, "")) < 10 { // "%s: %v" results in everything
		return "", false
	}
	rest, isCut := strings.CutSuffix(sentence, "…")
	for i, part := range parts {
		at := strings.Index(rest, part)
		for cut := 0; at < 0 && isCut && cut < len(rest); cut++ {
			if strings.HasPrefix(part, rest[cut:]) {
				return "", true
			}
		}
		if at < 0 || i == 0 && at > 0 {
			return "", false
		}
		if i == len(parts)-1 && part == "" {
			return rest, true
		}
		rest = rest[at+len(part):]
	}
	return "", rest == ""
}

// stringsInSource returns the strings in the Go files of a folder and below it, without tests. Those that are joined with + are one string.
func stringsInSource(t *testing.T, folder string) (all []string) {
	t.Helper()
	var value func(ast.Node) (string, bool)
	value = func(node ast.Node) (string, bool) {
		switch n := node.(type) {
		case *ast.BasicLit:
			text, err := strconv.Unquote(n.Value)
			return text, err == nil && n.Kind == token.STRING
		case *ast.BinaryExpr:
			left, isLeft := value(n.X)
			right, isRight := value(n.Y)
			return left + right, isLeft && isRight
		}
		return "", false
	}
	err := filepath.WalkDir(folder, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") || strings.HasSuffix(path, ".pb.go") {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		ast.Inspect(file, func(node ast.Node) bool {
			text, is := value(node)
			if is {
				all = append(all, text)
			}
			return !is
		})
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}
