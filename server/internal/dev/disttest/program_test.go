//go:build linux

package disttest

import (
	"bufio"
	"bytes"
	"debug/buildinfo"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"raftplay/internal/testing/skip"
)

const programBytesMax = 60_000_000

func TestTheBuiltProgramIsSmallAndHasItsLicences(t *testing.T) {
	skip.Long(t)
	program := filepath.Join(repository, "bin", "raftplay")
	if _, err := os.Stat(program); err != nil {
		skip.Missing(t, "the program is not built: run `make build`")
	}
	checkProgramFile(t, program, filepath.Join(repository, "static", "dist", "licenses.txt"))
}

// checkProgramFile checks the size of a program for any system, and that everything in it has a licence.
func checkProgramFile(t *testing.T, program, licenses string) *buildinfo.BuildInfo {
	t.Helper()
	file, err := os.Stat(program)
	must(t, err)
	if file.Size() > programBytesMax {
		t.Errorf("%s has %d bytes, more than %d", program, file.Size(), programBytesMax)
	}
	info, err := buildinfo.ReadFile(program)
	must(t, err)
	// idb is only in a worker.
	names := []string{"raftplay\n", "Go's runtime", "svelte ", "idb ", "mediabunny "}
	for _, module := range info.Deps {
		names = append(names, module.Path+" "+module.Version+" ")
	}
	text, err := os.ReadFile(licenses)
	must(t, err)
	for _, name := range names {
		if !bytes.Contains(text, []byte("\n"+name)) {
			t.Errorf("%s has no licence for %s", licenses, name)
		}
	}
	return info
}

// useProgram does what a new user does, in an empty folder and with no other program on the PATH. program may begin with an emulator.
func useProgram(t *testing.T, program ...string) {
	t.Helper()
	home, folder := t.TempDir(), t.TempDir()
	command := func(args ...string) *exec.Cmd {
		c := exec.CommandContext(t.Context(), program[0], append(program[1:len(program):len(program)], args...)...)
		c.Dir, c.Env = folder, []string{"PATH=" + folder, "HOME=" + home, "TMPDIR=" + home}
		return c
	}
	expect := func(want string, args ...string) {
		t.Helper()
		if out, err := command(args...).CombinedOutput(); err != nil || !strings.Contains(string(out), want) {
			t.Fatalf("%s: %v, and no %q in\n%s", args, err, want, out)
		}
	}
	expect("\ncommit "+run(t, repository, ".ci/version", "commit")+"\n", "--version")

	serve := command("serve", "--listen", "127.0.0.1:0")
	stdout, err := serve.StdoutPipe()
	must(t, err)
	must(t, serve.Start())
	defer func() {
		must(t, serve.Process.Signal(os.Interrupt))
		must(t, serve.Wait())
	}()
	line, err := bufio.NewReader(stdout).ReadString('\n')
	must(t, err)
	url := strings.TrimSpace(strings.TrimPrefix(line, "raftplay is at "))
	wasm := regexp.MustCompile(`assets/[\w-]+\.wasm`).Find(download(t, url))
	if !bytes.HasPrefix(download(t, url+string(wasm)), []byte("\x00asm")) {
		t.Errorf("%q is no wasm", wasm)
	}
	expect("", "ctl", "put", "city", "Oslo", "--timeout", "2m")
	expect("Oslo", "ctl", "get", "city", "--timeout", "2m")

	logs, err := filepath.Abs(filepath.Join(repository, "internal/explain/testdata/incidents/leader-frozen/*.log.gz"))
	must(t, err)
	expect("m2 took over from m1", "explain", logs)
	expect("wrote the site", "site", "public")
}

func download(t *testing.T, url string) []byte {
	t.Helper()
	response, err := http.Get(url)
	must(t, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	must(t, err)
	return body
}
