package repository

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path"
	"strconv"
	"strings"
	"testing"
)

// deterministic has the folders whose results must be the same on every machine, natively and in wasm.
var deterministic = []string{"core", "internal/explain", "internal/export", "internal/find", "internal/generate", "internal/givenlogs", "internal/recording"}

// librariesOfCore are the other modules that those folders may use.
var librariesOfCore = []string{"google.golang.org/protobuf", "go.etcd.io/raft/v3", "github.com/tidwall/btree", "github.com/anishathalye/porcupine"}

func TestCoreIsDeterministic(t *testing.T) {
	for _, folder := range deterministic {
		visit(t, os.DirFS("."), folder, ".go", func(name string, source []byte) {
			for _, problem := range checkGo(name, source) {
				t.Error(problem)
			}
		})
	}
}

func TestCodeThatIsNotDeterministicIsReported(t *testing.T) {
	for _, c := range []struct{ folder, source, want string }{
		{"core/sim", `import clock "time"; var _ = clock.Since`, "core/sim/a.go:1: uses clock.Since"},
		{"core/sim", `import . "time"`, "import the package under a name"},
		{"core/sim", `import "time"; const second = time.Second`, ""},
		{"internal/explain", `import "time"; var _ = time.UnixMicro(1).UTC()`, ""},
		{"internal/explain", `import "time"; var _ = time.Local`, "uses time.Local"},
		{"core/sim", `import "math/rand/v2"; var _ = rand.IntN(3)`, "uses rand.IntN"},
		{"core/sim", `import "math/rand/v2"; var _ = rand.New(rand.NewPCG(1, 2)).IntN(3)`, ""},
		{"core/sim", `import "os/exec"`, "core has no os"},
		{"core/sim", `import "google.golang.org/grpc"`, "core uses only"},
		{"core/sim", `import "reflect"`, "only core/store/raft_internals.go"},
		{"core/sim", `var share float64`, "uses float64"},
		{"core/sim", `var share = 0.5`, "has the number 0.5"},
		{"core/sim", `func f() { go f() }`, "starts a goroutine"},
	} {
		got := strings.Join(checkGo(c.folder+"/a.go", []byte("package a; "+c.source)), "\n")
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", c.source, got, c.want)
		}
	}
}

// bannedInCore lists packages of the standard library whose results differ between two executions of a run.
var bannedInCore = []struct{ pkg, instead string }{
	{"os", "take what it would read as an argument, and return what it would write"},
	{"io/ioutil", "take what it would read as an argument"},
	{"net", "let the driver deliver messages: Store.Step accepts them, Ready returns them"},
	{"syscall", "keep the browser and the system in wasm/ and server/"},
	{"runtime", "keep what depends on the machine in wasm/ and server/"},
	{"log", "return an error, or emit an event"},
	{"crypto/rand", "draw from one of the run's named streams"},
	{"math/rand", "use math/rand/v2 with a source from the run's seed"},
	{"plugin", "import the package"},
}

// rawAccessFile is the only file in core that may access unexported fields of another package.
const rawAccessFile = "core/store/raft_internals.go"

// allowedOf lists what core may use of packages that are only partly deterministic.
var allowedOf = map[string]struct {
	names   string
	instead string
}{
	"time": {
		" Duration Nanosecond Microsecond Millisecond Second Minute Hour ",
		"use the Now of the store's configuration, or the world's virtual time",
	},
	"math/rand/v2": {
		" Rand Source PCG ChaCha8 Zipf New NewPCG NewChaCha8 NewZipf ",
		"draw from one of the run's named streams: the global functions are seeded by the system",
	},
}

// logReader reads and writes the dates of logs. It may use all of package time but clockAndZone.
const logReader = "internal/explain"

// clockAndZone is what reads the clock or the machine's time zones.
const clockAndZone = " Now Since Until Sleep After AfterFunc Tick NewTicker NewTimer Ticker Timer Local LoadLocation "

// checkGo returns the problems of a Go file.
func checkGo(name string, source []byte) []string {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, name, source, parser.ParseComments)
	if err != nil {
		return []string{fmt.Sprintf("%s: %v", name, err)}
	}
	var problems []string
	report := func(at token.Pos, what, rule string) {
		problems = append(problems, fmt.Sprintf("%s:%d: %s: %s", name, files.Position(at).Line, what, rule))
	}
	if ast.IsGenerated(file) {
		return nil
	}
	for _, spec := range file.Imports {
		imported, _ := strconv.Unquote(spec.Path.Value)
		if rule := checkCoreImport(name, imported, spec); rule != "" {
			report(spec.Pos(), "imports "+imported, rule)
		}
	}
	checkCore(name, file, report)
	return problems
}

func checkCoreImport(name, imported string, spec *ast.ImportSpec) string {
	if spec.Name != nil && spec.Name.Name == "." {
		return "core has no dot imports: import the package under a name"
	}
	if (imported == "unsafe" || imported == "reflect") && name != rawAccessFile {
		return "only " + rawAccessFile + " may access unexported fields: use types and interfaces"
	}
	if host, _, _ := strings.Cut(imported, "/"); strings.Contains(host, ".") && !within(imported, librariesOfCore...) {
		return "core uses only " + strings.Join(librariesOfCore, ", ")
	}
	if within(imported, "raftplay/internal/files", "raftplay/internal/testing", "raftplay/internal/wait") {
		return "core has no I/O and no clock: take what it would read as an argument"
	}
	for _, banned := range bannedInCore {
		// math/rand/v2 is another package than math/rand.
		if within(imported, banned.pkg) && imported != "math/rand/v2" {
			return "core has no " + banned.pkg + ": " + banned.instead
		}
	}
	return ""
}

// checkCore reports code that can make two runs with the same actions differ.
func checkCore(name string, file *ast.File, report func(at token.Pos, what, rule string)) {
	packages := map[string]string{}
	for _, spec := range file.Imports {
		imported, _ := strconv.Unquote(spec.Path.Value)
		local := path.Base(strings.TrimSuffix(imported, "/v2"))
		if spec.Name != nil {
			local = spec.Name.Name
		}
		packages[local] = imported
	}
	const noFloats = "rounding differs between processors, and so would hashes: use integers, for example parts per million"
	ast.Inspect(file, func(node ast.Node) bool {
		switch n := node.(type) {
		case *ast.GoStmt:
			report(n.Pos(), "starts a goroutine", "core is single-threaded: let the driver call it, or use iter.Pull")
		case *ast.BasicLit:
			if n.Kind == token.FLOAT || n.Kind == token.IMAG {
				report(n.Pos(), "has the number "+n.Value, noFloats)
			}
		case *ast.Ident:
			switch n.Name {
			case "float32", "float64", "complex64", "complex128":
				report(n.Pos(), "uses "+n.Name, noFloats)
			}
		case *ast.SelectorExpr:
			local, ok := n.X.(*ast.Ident)
			if !ok || local.Obj != nil { // a variable of the same name hides the package
				return true
			}
			if packages[local.Name] == "time" && within(name, logReader) {
				if strings.Contains(clockAndZone, " "+n.Sel.Name+" ") {
					report(n.Pos(), "uses "+local.Name+"."+n.Sel.Name, "take the current time as an argument, and use UTC")
				}
			} else if allowed, limited := allowedOf[packages[local.Name]]; limited && !strings.Contains(allowed.names, " "+n.Sel.Name+" ") {
				report(n.Pos(), "uses "+local.Name+"."+n.Sel.Name, allowed.instead)
			}
		}
		return true
	})
}
