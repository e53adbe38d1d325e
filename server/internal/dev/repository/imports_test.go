//go:build !js

// The import rules of the whole repository, as tests. docs/decisions/build.md explains them.
package core

import (
	"fmt"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"strings"
	"testing"
)

// importRule is what the non-test files in a folder and below it may import directly: own packages by folder, others by module
// or package path. The standard library is allowed, except for what core bans; see bannedInCore.
type importRule struct {
	folder string
	own    []string
	others []string
	// exact means that the rule does not apply to subfolders.
	exact bool
}

const (
	protobuf   = "google.golang.org/protobuf"
	raft       = "go.etcd.io/raft/v3"
	btree      = "github.com/tidwall/btree"
	grpc       = "google.golang.org/grpc"
	prometheus = "github.com/prometheus/client_golang"
	cobra      = "github.com/spf13/cobra"
	pflag      = "github.com/spf13/pflag"
	timeRate   = "golang.org/x/time"
	oserr      = "internal/files/oserr"
	platform   = "internal/files/platform"
	input      = "internal/files/input"
	dialer     = "server/internal/live/dialer"
	parse      = "internal/text/parse"
	wait       = "internal/wait"
	bounds     = "server/internal/live/bounds"
	errtext    = "internal/text/errtext"
	cmderr     = "server/internal/live/cmderr"
	ids        = "server/internal/live/ids"
	words      = "internal/text/words"
	evidence   = "server/internal/live/evidence"
	tempdir    = "internal/files/tempdir"
	jsbytes    = "internal/jsbytes"
	recordings = "internal/recordingfile"
	journal    = "server/internal/live/journal"
	story      = "server/internal/view/history"
	classes    = "server/internal/classroom/"
	commands   = "server/raftplay/internal/"
	ownraft    = "internal/ownraft/"
	cli        = commands + "cli"
)

// importRules is the import table. The first rule for a folder applies, and there must be one. A folder may always import what is
// below it.
var importRules = []importRule{
	{folder: "core/pb", others: []string{protobuf}},
	{folder: "core/engine", own: []string{"core/pb"}, others: []string{btree}},
	{folder: "core/region", own: []string{"core/pb"}},
	{folder: "core/balance", own: []string{"core/pb", "core/region"}},
	{folder: "core/store", own: []string{"core/pb", "core/engine", "core/region"}, others: []string{raft, protobuf, btree}},
	// The store's messages and roles are raft's own types.
	{folder: "core/event/record", own: []string{"core/store", "core/pb"}, others: []string{raft, protobuf}},
	{folder: "core/event", own: []string{"core/pb"}, others: []string{protobuf}},
	{folder: "core/condition", own: []string{"core/event", "core/pb"}, others: []string{protobuf}},
	// The simulator and its generated runs draw from the same kind of streams.
	{folder: "core/random"},
	{folder: "core/givenlogs", own: []string{"core/givenlogs", "core/random"}},
	{folder: "core/sim/generate", own: []string{"core/sim", "core/random", "core/region", "core/store", "core/pb"}, others: []string{raft, protobuf}},
	{folder: "core/sim", own: []string{"core/balance", "core/givenlogs", "core/random", "core/event/record", "core/store", "core/engine", "core/region", "core/pb"}, others: []string{raft, protobuf}},
	{folder: "core/check/history", own: []string{"core/pb"}, others: []string{protobuf, "github.com/anishathalye/porcupine"}},
	{folder: "core/check", own: []string{"core/pb"}, others: []string{protobuf}},
	{folder: "internal/export/tla", own: []string{"core/pb"}, others: []string{raft}},
	{folder: "internal/export", own: []string{"core/event", "core/check/history", "core/pb"}, others: []string{protobuf}},
	// Finds the lines of a log in whatever surrounds them.
	{folder: "internal/explain/logline"},
	logStage("phrase"), logStage("trouble"), logStage("wording"), logStage("fact"), logStage("account"), logStage("cause"), logStage("finding"),
	logStage("report"), logStage("recording"),
	{folder: "internal/explain", own: []string{"internal/explain/logline", "core/event", "core/pb"}, others: []string{protobuf}},
	{folder: "core/session", own: []string{"core/sim", "core/check", "core/condition", "core/pb"}, others: []string{protobuf}},
	{folder: "core", exact: true},
	// A live store in a browser.
	{folder: "server/internal/classroom/device/wasm", own: []string{"core", "server/internal/classroom/device", "server/rpc", jsbytes}, others: []string{protobuf}},
	{folder: jsbytes},
	{folder: "wasm/tools", own: []string{"core", "internal/find", jsbytes}, others: []string{protobuf}},
	{folder: "wasm", own: []string{"core"}},
	// What the families of commands share.
	{folder: commands + "settings", own: []string{input, parse}, others: []string{cobra, pflag, "github.com/goccy/go-yaml"}},
	{folder: cli, own: []string{commands + "settings", input, platform}, others: []string{cobra, "golang.org/x/term"}},
	{folder: commands + "clitest", own: []string{cli}, others: []string{cobra}},
	{folder: commands + "notation", own: []string{"core/pb", words}},
	{folder: commands + "connect", own: []string{cli, commands + "settings", "server/internal/live/auth", "server/client", "server/internal/live/transport"}, others: []string{cobra, pflag}},
	{folder: commands + "runs", own: []string{cli, "core", recordings, input}, others: []string{protobuf}},
	{folder: commands + "daemon", own: []string{
		cli, commands + "settings", "server/internal/live/auth", "server/cluster", "server/internal/live/connlimit", "server/internal/live/disk", "server/internal/live/transport", "server/internal/view/web", oserr, parse, tempdir, wait,
	}, others: []string{cobra, pflag, prometheus}},
	// The families of commands. None imports another.
	{folder: commands + "bench", own: []string{cli, commands + "connect", "core/pb", "server/client", "server/internal/live/latency", wait}, others: []string{cobra}},
	{folder: commands + "cert", own: []string{cli, "server/internal/live/transport", input}, others: []string{cobra}},
	{folder: commands + "ctl", own: []string{
		cli, commands + "connect", commands + "notation", "core", "server/internal/backup", "server/client", "server/internal/live/health", platform, wait, errtext, words,
		journal, story, parse,
	}, others: []string{cobra}},
	{folder: commands + "explain", own: []string{cli, commands + "notation", "internal/explain", input}, others: []string{cobra}},
	// The workloads of the simulation on the cluster of `serve`.
	{folder: commands + "serve/load", own: []string{"core/pb", "core/region", "core/sim", "server/client", "server/internal/live/disk", wait}, others: []string{"github.com/cockroachdb/pebble/v2/vfs"}},
	{folder: commands + "serve", own: []string{
		recordings, cli, commands + "connect", commands + "daemon", commands + "settings", "core", "server/internal/live/auth", "server/internal/classroom", "server/client", "server/cluster",
		"server/internal/live/connlimit", "server/internal/view/etcd", "server/internal/view/gateway", "server/internal/live/transport", "server/internal/view/web", input, parse, tempdir,
	}, others: []string{cobra, pflag, "github.com/pkg/browser"}},
	{folder: commands + "sim", own: []string{cli, commands + "runs", "core", "internal/find", "internal/swarm", input, platform, words}, others: []string{cobra, protobuf}},
	{folder: commands + "site", own: []string{cli, commands + "notation", "server/internal/view/site", "server/internal/view/web"}, others: []string{cobra}},
	{folder: commands + "store", own: []string{
		cli, commands + "daemon", commands + "notation", commands + "settings", "core", "server/client", "server/cluster", "server/internal/live/connlimit",
		"server/internal/live/transport", "server/internal/view/web", dialer, parse,
	}, others: []string{cobra, pflag}},
	{folder: commands + "test", own: []string{
		cli, commands + "notation", "core/pb", "internal/ownraft", "internal/files/output", input, parse,
	}, others: []string{cobra, pflag, "golang.org/x/term"}},
	{folder: commands + "trace", own: []string{cli, commands + "runs", "core/check/history", "internal/export", "core/pb", "core/sim", platform}, others: []string{cobra}},
	// The list of commands, and what concerns the whole process. A new package below it needs a row of its own.
	{folder: "server/raftplay", exact: true, own: []string{"core", "internal/files/output", "static"}, others: []string{
		cobra, "github.com/inconshreveable/mousetrap", grpc + "/grpclog",
	}},
	// How goroutines wait for each other and for time.
	{folder: wait},
	// Defaults for the Limits of servers.
	{folder: bounds},
	// Errors with a text of their own.
	{folder: errtext},
	// Responses to commands that fail outside of the store.
	{folder: cmderr, own: []string{"core/pb"}},
	// Lists in sentences.
	{folder: words},
	{folder: evidence},
	// What differs between Unix and Windows.
	{folder: oserr, others: []string{"golang.org/x/sys"}},
	{folder: platform, others: []string{"golang.org/x/sys"}},
	// Reads files as people save them.
	{folder: input, own: []string{errtext}, others: []string{"golang.org/x/text"}},
	// Reads values as people type them.
	{folder: parse, others: []string{"golang.org/x/text"}},
	// What a server needs in other people's surroundings: proxies and the DNS, its output, and its temporary folder.
	{folder: dialer, others: []string{"golang.org/x/net/http/httpproxy", grpc}},
	{folder: "internal/files/output"},
	{folder: "internal/testing/slowlink"},
	{folder: ids},
	{folder: tempdir, own: []string{platform}},
	{folder: "internal/testing/leaktest", others: []string{"go.uber.org/goleak"}},
	// The folder of --lessons.
	{folder: "server/internal/view/lessons", own: []string{input}, others: []string{"golang.org/x/text"}},
	// The file format of recordings.
	{folder: recordings, own: []string{"core/pb", input}, others: []string{protobuf}},
	// The rare events of a live store, and what those of all stores tell.
	{folder: journal, own: []string{"core/pb", "core/region", wait}, others: []string{protobuf}},
	{folder: story, own: []string{"core/event", "core/pb", "core/region", evidence, journal, words}, others: []string{protobuf}},
	// Only for tests: a checkout that is shaped like the lab of 6.5840.
	{folder: "internal/ownraft/lab/standin"},
	{folder: "internal/ownraft", exact: true, own: []string{"core/pb", platform, tempdir}},
	// Somebody else's Raft. Its trace, dialect, rules and recording know nothing of processes or of Maelstrom.
	{folder: ownraft + "diagnosis", own: []string{ownraft + "rules", ownraft + "trace", words}},
	{folder: ownraft + "recording", own: []string{ownraft + "diagnosis", ownraft + "rules", ownraft + "trace", "core", recordings}, others: []string{protobuf}},
	{folder: ownraft + "trace"},
	{folder: ownraft + "report", own: []string{ownraft + "diagnosis", ownraft + "rules", ownraft + "trace"}},
	// The probe is compiled into other people's modules.
	{folder: ownraft + "lab/probe"},
	{folder: ownraft + "lab/journal", own: []string{ownraft + "lab/probe", ownraft + "gobjson", ownraft + "trace"}},
	{folder: ownraft + "lab/checkout", own: []string{ownraft + "lab/probe", ownraft + "lab/journal", ownraft + "process"}},
	{folder: ownraft + "lab", own: []string{
		ownraft + "lab", ownraft + "diagnosis", ownraft + "dialect", ownraft + "process", ownraft + "recording", ownraft + "report", ownraft + "rules", ownraft + "trace",
	}},
	{folder: ownraft + "process", own: []string{ownraft + "rules", ownraft + "tester", input, tempdir, wait}, others: []string{"golang.org/x/sys", timeRate}},
	// Only for tests: a Raft with planted mistakes.
	{folder: ownraft + "testraft", own: []string{ownraft + "trace"}},
	{folder: ownraft + "gobjson"},
	{folder: ownraft + "dialect", own: []string{ownraft + "gobjson", ownraft + "trace", input, words}, others: []string{
		"github.com/goccy/go-yaml", "github.com/tidwall/gjson", "golang.org/x/text",
	}},
	{folder: ownraft + "tester", own: []string{ownraft + "trace", ownraft + "diagnosis", ownraft + "dialect", ownraft + "rules", words}, others: []string{btree, "github.com/tidwall/gjson"}},
	{folder: ownraft + "rules", own: []string{ownraft + "trace", words}, others: []string{"github.com/anishathalye/porcupine"}},
	// The page as static files.
	{folder: "server/internal/view/site", own: []string{"server/internal/view/lessons"}},
	// Checks that the swarm and the tests of the live loop share.
	{folder: "internal/swarm/oracle", own: []string{"core/pb", "core/region", "core/store"}, others: []string{raft, protobuf}},
	// Contains only tests.
	{folder: "server/internal/dev/disttest"},
	{folder: "server/internal/dev/citest"},
	// The services between processes: their schema and its generated code, which core must not carry into wasm.
	{folder: "server/rpc", own: []string{"core/pb", oserr}, others: []string{protobuf, grpc}},
	{folder: "server/internal/live/disk", own: []string{"core/engine", "core/pb", oserr, errtext, ids, wait, words}, others: []string{"github.com/cockroachdb/pebble/v2", protobuf}},
	{folder: "server/internal/live/transport", own: []string{"core/pb", "server/rpc", "internal/files/reload", input, dialer, wait, bounds, oserr}, others: []string{protobuf, grpc, prometheus}},
	// Follows files that change, such as certificates and tokens.
	{folder: "internal/files/reload"},
	// One live store: the loop around core/store.
	{folder: "server/internal/live/node", own: []string{"core", "server/internal/live/disk", "server/internal/live/health", "server/internal/live/latency", "server/internal/live/transport", "server/rpc", wait, bounds, cmderr, journal}, others: []string{
		raft, protobuf, prometheus,
	}},
	// Latency histograms with the same buckets for stores, gateway and benchmarks.
	{folder: "server/internal/live/latency"},
	// Limits the connections of every port, so that stores can always open their files.
	{folder: "server/internal/live/connlimit", others: []string{prometheus}},
	// Access tokens, for everything that authenticates.
	{folder: "server/internal/live/auth", own: []string{"internal/files/reload", input}},
	// What a live store serves to clients and watchers.
	{folder: "server/internal/live/api", own: []string{"core/pb", "server/rpc", "server/internal/live/auth", wait, bounds, cmderr}, others: []string{protobuf, grpc, "golang.org/x/sync"}},
	// Only for tests: real stores behind real sockets.
	{folder: "server/internal/dev/clienttest", own: []string{"core", "server/internal/live/api", "internal/testing/loopback", "server/rpc", wait}, others: []string{raft, protobuf, grpc}},
	{folder: "server/client", own: []string{cmderr, "core/balance", "core/pb", "core/region", "server/internal/live/health", "server/rpc", oserr, dialer, wait, errtext, words, journal, evidence}, others: []string{protobuf, grpc}},
	// Decides whether a cluster is healthy, for clients and stores.
	{folder: "server/internal/live/health", own: []string{"core/pb", "core/region", "server/rpc", evidence, words}},
	// The file that `raftplay ctl export` writes.
	{folder: "server/internal/backup", own: []string{"core/pb", "server/client", "server/rpc", input}, others: []string{"golang.org/x/sync"}},
	{folder: "server/internal/view/gateway", own: []string{
		"core/balance", "core/event", "core/pb", "core/region", "server/client", "server/internal/live/health", "server/internal/live/latency", "server/rpc",
		recordings, input, wait, bounds, errtext, journal, story, evidence,
	}, others: []string{protobuf, timeRate}},
	{folder: "server/raftwatch/example", own: []string{"server/raftwatch"}, others: []string{raft, protobuf}},
	// Lets other programs on raft show themselves on the page.
	{folder: "server/raftwatch", own: []string{"core/event", "core/pb", "core/store", "server/internal/live/api", "server/rpc", wait}, others: []string{raft, protobuf, grpc}},
	// Only for tests: addresses for servers.
	{folder: "internal/testing/loopback"},
	// Only for tests: real etcd members.
	{folder: "server/internal/view/etcd/etcdtest", own: []string{"internal/testing/skip", "internal/testing/loopback"}, others: []string{grpc, "go.etcd.io/etcd/api/v3"}},
	// Shows a running etcd cluster through the gateway.
	{folder: "server/internal/view/etcd", own: []string{"internal/explain", "core/event", "core/pb", "server/client", "server/internal/view/gateway", "server/internal/live/latency", "server/rpc", dialer, oserr, platform, wait}, others: []string{
		protobuf, grpc, "go.etcd.io/etcd/api/v3", "github.com/prometheus/client_model", "github.com/prometheus/common",
	}},
	// Assembles live stores: one or several in a process.
	{folder: "server/cluster", own: []string{
		"core", "server/internal/live/node", "server/internal/live/disk", "server/internal/live/transport", "server/internal/live/api", "server/rpc", "server/internal/live/connlimit", "server/internal/live/health", oserr, parse, wait, errtext, cmderr,
		journal, platform,
	}, others: []string{protobuf, grpc, prometheus, "github.com/cockroachdb/pebble/v2/vfs"}},
	// Random situations for the claims checker in ui/tools/claims.
	{folder: "server/internal/dev/claims", own: []string{"core"}, others: []string{protobuf, raft}},
	// Builds the store with a mistake, for `make mutate` and `make hunt`.
	{folder: "internal/testing/mutation"},
	{folder: "server/internal/dev/hunt", own: []string{"core/pb", "internal/testing/mutation", "internal/swarm"}, others: []string{protobuf, "golang.org/x/tools/cover"}},
	{folder: "server/internal/dev/finds", own: []string{"core", "internal/find"}, others: []string{protobuf}},
	{folder: "internal/swarm", own: []string{"core", "internal/swarm/oracle"}, others: []string{raft, protobuf}},
	// Contains only tests.
	{folder: "server/internal/dev/torture"},
	// Measures core natively and in wasm, and compares it with bare raft.
	{folder: "server/internal/dev/bench/core", own: []string{"core", "internal/find"}, others: []string{raft, protobuf}},
	{folder: "server/internal/dev/runhash", own: []string{"core", "internal/swarm"}},
	{folder: "server/internal/dev/bench", own: []string{"core/event", "core/pb", "server/client", "server/cluster", "internal/testing/slowlink", wait},
		others: []string{protobuf, "github.com/gorilla/websocket", "golang.org/x/sync"}},
	{folder: "server/internal/dev/precompress", others: []string{"github.com/andybalholm/brotli", "golang.org/x/sync"}},
	{folder: "server/internal/view/web", own: []string{"core/pb", "server/internal/live/auth", "server/internal/live/connlimit", "static", "server/internal/view/lessons", oserr, bounds}, others: []string{
		protobuf, "github.com/gorilla/websocket", prometheus, timeRate,
	}},
	// One store of a class's cluster, on a student's device.
	{folder: "server/internal/classroom/device", own: []string{"core", "server/internal/live/node", "server/rpc", ids, wait}, others: []string{protobuf}},
	// The three parts of classes, each of which imports only those before it.
	{folder: classes + "clusters", own: []string{
		"core", "server/internal/live/api", "server/internal/live/auth", "server/internal/classroom/device", "server/client", "server/internal/view/gateway", "server/rpc", wait, cmderr,
	}, others: []string{protobuf, grpc}},
	{folder: classes + "room", own: []string{classes + "clusters", "server/internal/live/auth", "server/internal/view/gateway", platform, wait}},
	{folder: classes + "share", own: []string{classes + "room", wait}, others: []string{"github.com/nats-io/nats.go", "golang.org/x/sync"}},
	// The websockets and files of classes.
	{folder: "server/internal/classroom", exact: true, own: []string{"server/internal/live/auth", "server/internal/view/gateway", "server/rpc", wait, "server/internal/live/connlimit"}, others: []string{
		protobuf, "github.com/gorilla/websocket", timeRate,
	}},
	{folder: "static"},
	// Only for tests: what a test needs, and whether it is long.
	{folder: "internal/testing/skip"},
	// The search behind `find`, for the page and the command line.
	{folder: "internal/find", own: []string{"core"}, others: []string{protobuf}},
	// The limits in bytes, which every package may use.
	{folder: "core/sizes"},
	// Users' text in terminals, JSON and sentences, which every package may use.
	{folder: "internal/text/usertext", own: []string{"core/pb/raftcmdpb"}},
}

func TestGoFilesFollowImportRules(t *testing.T) {
	root := os.DirFS("..")
	checked := 0
	for _, folder := range []string{"core", "wasm", "server", "static", "internal"} {
		visit(t, root, folder, []string{".go"}, func(name string, source []byte) {
			checked++
			for _, problem := range checkGo(name, source) {
				t.Error(problem)
			}
		})
	}
	if checked < 20 {
		t.Errorf("only %d files were checked", checked)
	}
}

// The packages in server/internal are helpers that any part of the server may use. Their tests count, too.
func TestNothingInServerInternalImportsUpwards(t *testing.T) {
	root := os.DirFS("..")
	err := fs.WalkDir(root, "server/internal", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(name) != ".go" {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), path.Join("..", name), nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		for _, spec := range file.Imports {
			imported := strings.Trim(spec.Path.Value, `"`)
			if within(imported, "raftplay/server") && !within(imported, "raftplay/server/internal") {
				t.Errorf("%s imports %s: move what both need into server/internal, or this package out of it", name, imported)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// visit calls check for every file below folder that has one of the suffixes and is not a test.
func visit(t *testing.T, root fs.FS, folder string, suffixes []string, check func(name string, source []byte)) {
	t.Helper()
	err := fs.WalkDir(root, folder, func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() {
			if entry.Name() == "node_modules" || entry.Name() == "testdata" {
				return fs.SkipDir
			}
			// Other modules have their own rules.
			if _, err := fs.Stat(root, path.Join(name, "go.mod")); err == nil {
				return fs.SkipDir
			}
			return nil
		}
		wanted := false
		for _, suffix := range suffixes {
			test := strings.HasSuffix(name, "_test"+suffix) || strings.HasSuffix(name, ".test"+suffix)
			wanted = wanted || strings.HasSuffix(name, suffix) && !test
		}
		if !wanted {
			return nil
		}
		source, err := fs.ReadFile(root, name)
		if err == nil {
			check(name, source)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// checkImport returns the rule that a file's import violates, or "".
func checkImport(file, imported string) string {
	r, found := ruleOf(path.Dir(file))
	if !found {
		return "its folder is in no row of the import table in server/internal/dev/repository/imports_test.go: add a row"
	}
	if own, ok := strings.CutPrefix(imported, "raftplay/"); ok {
		hasOnlyConstants := own == "core" || own == "core/sizes"
		if hasOnlyConstants || own == "internal/text/usertext" || within(own, r.folder) || withinAny(own, r.own) {
			return ""
		}
		return fmt.Sprintf("%s may import %s: use %s through one of these, or let the caller pass it in",
			r.folder, listed(r.own, "nothing of this module"), own)
	}
	standard := !strings.Contains(strings.SplitN(imported, "/", 2)[0], ".")
	if standard || withinAny(imported, r.others) {
		return ""
	}
	return fmt.Sprintf("%s may use %s: use %s only in the folder that wraps it",
		r.folder, listed(r.others, "no other module"), imported)
}

func ruleOf(folder string) (importRule, bool) {
	for _, r := range importRules {
		if folder == r.folder || !r.exact && within(folder, r.folder) {
			return r, true
		}
	}
	return importRule{}, false
}

// logStage lets a package of internal/explain import those before it.
func logStage(name string) importRule {
	const folder = "internal/explain/"
	before, _, _ := strings.Cut("lists phrase trouble wording fact account cause finding report recording", name)
	rule := importRule{folder: folder + name, own: []string{"internal/explain/logline", "core/event", "core/pb"}, others: []string{protobuf}}
	for stage := range strings.FieldsSeq(before) {
		rule.own = append(rule.own, folder+stage)
	}
	return rule
}

// within reports whether a path is folder or lies below it.
func within(name, folder string) bool { return name == folder || strings.HasPrefix(name, folder+"/") }

func withinAny(name string, folders []string) bool {
	for _, folder := range folders {
		if within(name, folder) {
			return true
		}
	}
	return false
}

func listed(names []string, none string) string {
	if len(names) == 0 {
		return none
	}
	return "only " + strings.Join(names, ", ")
}
