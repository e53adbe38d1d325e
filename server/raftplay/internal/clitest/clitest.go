// Package clitest runs commands of raftplay in the process of a test.
package clitest

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/fstest"
	"time"

	"github.com/spf13/cobra"

	"raftplay/server/raftplay/internal/cli"
)

// HangLimit ends a test that hangs. A busy machine never needs as long.
const HangLimit = 3 * time.Minute

// OnePage stands for the built page.
var OnePage = fstest.MapFS{"index.html": {Data: []byte("<title>raftplay</title>")}}

// Program returns the root command of the program under test.
type Program cli.Command

// With returns raftplay with only some of its commands, so that a test need not link the others.
func With(commands ...cli.Command) Program {
	return func(p *cli.Program) *cobra.Command { return p.Root(commands...) }
}

// Execute runs a command with the input and output of p.
func (root Program) Execute(ctx context.Context, p *cli.Program, args []string) (code int) {
	return p.Execute(ctx, root(p), args)
}

// Run runs a command to its end, and returns its exit code and output.
func (root Program) Run(t *testing.T, args ...string) (code int, stdout, stderr string) {
	return root.Pipe(t, "", args...)
}

// Pipe is Run with a standard input. ctl and bench get as long as they need, unless the arguments have a --timeout of their own.
func (root Program) Pipe(t *testing.T, stdin string, args ...string) (code int, stdout, stderr string) {
	if len(args) > 0 && (args[0] == "ctl" || args[0] == "bench") && !slices.Contains(args, "replace") { // which has no limit anyway
		args = slices.Insert(slices.Clone(args), 1, "--timeout", HangLimit.String())
	}
	var out, errs strings.Builder
	ctx, cancel := context.WithTimeout(t.Context(), HangLimit)
	defer cancel()
	code = root.Execute(ctx, &cli.Program{Stdin: strings.NewReader(stdin), Stdout: &out, Stderr: &errs, Site: OnePage}, args)
	return code, out.String(), errs.String()
}

// Server is `raftplay serve` or `raftplay store` while it runs.
type Server struct {
	// URL and Endpoints are those that `raftplay serve` has printed.
	URL, Endpoints string
	Stdout, Stderr Output
	// Stop ends the command, and fails the test unless the end is orderly. The end of the test calls it, too.
	Stop func()
}

var serving = regexp.MustCompile(`(?s)raftplay is at (\S+)(?:.*\nendpoints (\S+))?|serves at`)

// Start returns when a command says that it serves. Commands in the same test find its cluster.
func (root Program) Start(t *testing.T, args ...string) *Server {
	t.Helper()
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	ctx, cancel := context.WithCancel(t.Context())
	s, ended := &Server{}, make(chan int, 1)
	go func() {
		ended <- root.Execute(ctx, &cli.Program{Stdout: &s.Stdout, Stderr: &s.Stderr, Site: OnePage}, args)
	}()
	s.Stop = sync.OnceFunc(func() {
		cancel()
		if code := <-ended; code != cli.ExitFine {
			t.Errorf("%q: code %d, %s", args, code, &s.Stderr)
		}
	})
	t.Cleanup(s.Stop)
	var found []string
	Await(t, "it serves", func() bool {
		found = serving.FindStringSubmatch(s.Stdout.String())
		return found != nil || len(ended) > 0
	})
	if found == nil {
		t.FailNow()
	}
	s.URL, s.Endpoints = found[1], found[2]
	return s
}

// Output can be read while a command writes to it.
type Output struct {
	mu   sync.Mutex
	text strings.Builder
}

func (o *Output) Write(text []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.Write(text)
}

func (o *Output) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.String()
}

// Await waits until a condition holds.
func Await(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for end := time.Now().Add(HangLimit); !holds(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("not within %v: %s", HangLimit, what)
		}
	}
}

// CheckOneSentence fails the test unless text is a single readable line.
func CheckOneSentence(t *testing.T, what, text string) {
	t.Helper()
	if strings.Count(text, "\n") != 1 || !strings.HasPrefix(text, "raftplay: ") || len(text) > 300 {
		t.Errorf("%s: stderr is not one sentence:\n%s", what, text)
	}
}

// WriteFile writes a file to a folder of its own, and returns its path.
func WriteFile(t *testing.T, name, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
