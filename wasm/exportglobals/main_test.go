package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"raftplay/internal/testing/skip"
)

// module has two globals, a memory that is exported as "m", and a custom section at the end.
var module = []byte{0, 'a', 's', 'm', 1, 0, 0, 0,
	5, 3, 1, 0, 1,
	6, 11, 2, 0x7f, 1, 0x41, 0, 0x0b, 0x7e, 1, 0x42, 7, 0x0b,
	7, 5, 1, 1, 'm', 2, 0,
	0, 2, 1, 'x'}

func TestEveryGlobalIsExported(t *testing.T) {
	got, err := finish(module)
	if err != nil {
		t.Fatal(err)
	}
	want := bytes.Join([][]byte{module[:26],
		{7, 25, 3, 1, 'm', 2, 0}, {7}, []byte("global0"), {3, 0}, {7}, []byte("global1"), {3, 1},
		module[len(module)-4:]}, nil)
	if !bytes.Equal(got, want) {
		t.Errorf("got  %v\nwant %v", got, want)
	}
}

func TestDamagedModulesAreRefused(t *testing.T) {
	for _, damaged := range [][]byte{nil, []byte("GET / HTTP/1.1\r\n"), module[:20], module[:26]} {
		if got, err := finish(damaged); !errors.Is(err, errDamaged) {
			t.Errorf("%v became %v, %v", damaged, got, err)
		}
	}
}

func TestOnlySegmentsThatAreCloseTogetherAreJoined(t *testing.T) {
	far := []byte{0, 0x41, 0x80, 0xc0, 0, 0x0b, 1, 'z'} // At 8,192.
	got, err := finish(slices.Concat(module, []byte{11, 22, 3}, far, []byte{0, 0x41, 5, 0x0b, 1, 'c', 0, 0x41, 1, 0x0b, 2, 'a', 'b'}))
	want := slices.Concat([]byte{11, 19, 2, 0, 0x41, 1, 0x0b, 5, 'a', 'b', 0, 0, 'c'}, far)
	if err != nil || !bytes.HasSuffix(got, want) {
		t.Errorf("got %v, %v; want it to end in %v", got, err, want)
	}
}

func TestUnexpectedSegmentsAreRefused(t *testing.T) {
	for name, section := range map[string][]byte{
		"overlapping":        {11, 14, 2, 0, 0x41, 1, 0x0b, 2, 'a', 'b', 0, 0x41, 2, 0x0b, 1, 'c'},
		"passive":            {11, 4, 1, 1, 1, 'a'},
		"at a global":        {11, 7, 1, 0, 0x23, 0, 0x0b, 1, 'a'},
		"cut short":          {11, 7, 2, 0, 0x41, 0, 0x0b, 1, 'a'},
		"used by its number": {12, 1, 0},
	} {
		if _, err := finish(slices.Concat(module, section)); !errors.Is(err, errSegments) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

// describeInNode prints the hash of a module's memory before it runs, and the size of the module with a quick level of brotli.
const describeInNode = `const bytes = fs.readFileSync(process.argv[1]);
const { exports } = new WebAssembly.Instance(new WebAssembly.Module(bytes), { gojs: new Proxy({}, { get: () => () => {} }) });
console.log(JSON.stringify({
  memory: require("crypto").createHash("sha256").update(new Uint8Array(exports.mem.buffer)).digest("hex"),
  bytes: zlib.brotliCompressSync(bytes, { params: { [zlib.constants.BROTLI_PARAM_QUALITY]: 5 } }).length,
}));`

func TestTheSimulationKeepsItsMemoryAndCompressesBetter(t *testing.T) {
	skip.Long(t)
	skip.WithoutTool(t, "node")
	file := filepath.Join(t.TempDir(), "raftplay.wasm")
	buildSimulation(t, file, "")
	var before, after struct {
		Memory string
		Bytes  int
	}
	err := json.Unmarshal(output(t, "node", "-e", describeInNode, file), &before)
	err = errors.Join(err, rewrite(file))
	if err = errors.Join(err, json.Unmarshal(output(t, "node", "-e", describeInNode, file), &after)); err != nil {
		t.Fatal(err)
	}
	if after.Memory != before.Memory || after.Bytes > before.Bytes*96/100 {
		t.Errorf("%+v became %+v, want the same memory and 4 %% fewer bytes", before, after)
	}
}

// One call of reflect's Method or MethodByName with a name that is not a constant, as in text/template, makes the linker keep all exported
// methods of all types.
func TestTheLinkerLeavesOutWhatTheSimulationDoesNotNeed(t *testing.T) {
	skip.Long(t)
	edges := buildSimulation(t, os.DevNull, "-dumpdep")
	if !bytes.Contains(edges, []byte("-> raftplay/core/session.")) {
		t.Fatalf("the linker did not list what it keeps: %.200s", edges)
	}
	unwanted := regexp.MustCompile(`(?m)^.*(<ReflectMethod>|-> (regexp\.compile|encoding/json\.(Marshal|Unmarshal)|(net|time/tzdata|\S*/protojson)\.\.inittask)$).*`)
	if edge := unwanted.Find(edges); edge != nil {
		t.Errorf("the simulation has grown through %s; see docs/decisions/first-load.md", edge)
	}
}

// buildSimulation builds the page's wasm as the Makefile does, and returns what Go prints.
func buildSimulation(t *testing.T, file, linkerFlag string) []byte {
	t.Helper()
	// Go repeats a test only if something has changed that the test itself has read.
	for _, folder := range []string{"..", "../../core", "../../.ci"} {
		if err := filepath.WalkDir(folder, func(_ string, _ os.DirEntry, err error) error { return err }); err != nil {
			t.Fatal(err)
		}
	}
	return output(t, "../../.ci/wasm", "go", "build", "-ldflags=-s -w "+linkerFlag, "-o", file, "..")
}

func output(t *testing.T, name string, args ...string) []byte {
	t.Helper()
	out, err := exec.Command(name, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", name, err, out)
	}
	return out
}
