package checkout

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"go/version"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"raftplay/internal/ownraft/lab/journal"
	"raftplay/internal/ownraft/lab/probe"
	"raftplay/internal/ownraft/process"
)

// Lab is a lab whose tests have been built.
type Lab struct {
	// Dir is the folder of the student's Raft.
	Dir string
	// Program has all Tests, which are in the order of `go test`.
	Program string
	Tests   []string
	Service journal.Service
	// Functions are the student's, by name.
	Functions map[string]Function
	Locks     Locks
	// pristine is what each Workspace copies.
	pristine string
}

// CompileError is the compiler's refusal of the student's own files.
type CompileError struct {
	Dir   string
	Lines []string
}

func (e *CompileError) Error() string { return fmt.Sprintf("Go cannot build the tests in %s", e.Dir) }

// builder runs the go command.
type builder struct {
	*course
	scratch, program, daemonPath string
	env, flags                   []string
	// missing has files that the checkout needs and lacks, by path.
	missing map[string]string
}

// Build builds the tests of the Raft in dir. All that it writes is in scratch or in Go's caches.
func Build(ctx context.Context, dir, scratch string, race bool) (*Lab, error) {
	b := &builder{scratch: scratch, program: filepath.Join(scratch, "raft.test.exe"), daemonPath: filepath.Join(scratch, "raft1d.exe")}
	b.course = editCourse(dir, b.daemonPath)
	if err := b.configure(ctx, race); err != nil {
		return nil, err
	}
	if err := b.buildEdited(ctx); err != nil {
		// Without the edits, the compiler's words are about the student's own text.
		return nil, cmp.Or(b.build(ctx, b.missing), err)
	}
	lab := &Lab{Dir: dir, Program: b.program, Service: b.service, Functions: b.functions}
	lab.Locks = readLocks(b.own)
	for s, f := range functions(b.files...) {
		if params := f.Type.Params.List; strings.HasSuffix(s.path, "_test.go") && f.Recv == nil && isTestName(f.Name.Name) &&
			len(params) == 1 && lastName(params[0].Type) == "T" {
			lab.Tests = append(lab.Tests, f.Name.Name)
		}
	}
	lab.pristine = filepath.Join(scratch, "checkout")
	copyData(dir, filepath.Join(lab.pristine, "src", filepath.Base(dir)))
	copyData(filepath.Dir(dir), filepath.Join(lab.pristine, "src"))
	return lab, nil
}

func isTestName(name string) bool {
	rest, is := strings.CutPrefix(name, "Test")
	return is && (rest == "" || rest[0] < 'a' || rest[0] > 'z')
}

func (b *builder) configure(ctx context.Context, race bool) error {
	if _, err := exec.LookPath("go"); err != nil {
		return errors.New("there is no go on the PATH, and the lab's tests need it: install Go from https://go.dev/dl")
	}
	b.env = []string{"GOTMPDIR=" + b.scratch, "TMPDIR=" + b.scratch}
	if b.labrpc == "labrpc" { // Until 2020, the lab is no module.
		b.env = append(b.env, "GO111MODULE=off", "GOPATH="+filepath.Join(b.dir, "..", ".."))
	} else if strings.HasPrefix(b.labrpc, ".") {
		b.env = append(b.env, "GO111MODULE=off")
	}
	text, err := b.run(ctx, "env", "-json", "GOVERSION", "GOMOD", "GOMODCACHE", "GOFLAGS")
	if err != nil {
		return err
	}
	var env struct{ GOVERSION, GOMOD, GOMODCACHE, GOFLAGS string }
	_ = json.NewDecoder(strings.NewReader(text[max(0, strings.Index(text, "{")):])).Decode(&env) // Warnings may come first.
	if env.GOVERSION == "" || version.IsValid(env.GOVERSION) && version.Compare(env.GOVERSION, "go1.16") < 0 {
		return errors.New("the go on the PATH is too old to record the tests, which needs Go 1.16 or newer")
	}
	if module, ok := strings.CutSuffix(b.labrpc, "/labrpc"); ok && env.GOMOD == os.DevNull { // Some students do not commit go.mod.
		b.missing = map[string]string{filepath.Join(b.dir, "..", "go.mod"): fmt.Sprintf("module %q\n\ngo 1.21\n", module)}
	}
	if env.GOMODCACHE == "" { // Without a home, Go takes every file for part of that cache, and refuses to replace it.
		b.env, b.flags = append(b.env, "GOMODCACHE="+filepath.Join(b.scratch, "modules")), append(b.flags, "-modcacherw")
	}
	if race {
		b.flags = append(b.flags, "-race")
	}
	if strings.Contains(env.GOFLAGS, "-mod=mod") && filepath.Base(env.GOMOD) == "go.mod" { // That lets Go change these files.
		for _, name := range []string{"go.mod", "go.sum"} {
			copyFile(filepath.Join(env.GOMOD, "..", name), filepath.Join(b.scratch, "copy-"+name))
		}
		b.flags = append(b.flags, "-modfile", filepath.Join(b.scratch, "copy-go.mod"))
	}
	return nil
}

func (b *builder) buildEdited(ctx context.Context) error {
	if err := b.unrecognized(); err != nil {
		return err
	}
	files := map[string]string{}
	maps.Copy(files, b.missing)
	for _, s := range b.files {
		if len(s.edits) > 0 {
			files[s.path] = s.edited(b.labrpc + "/" + probeName)
		}
	}
	entries, _ := probe.Source.ReadDir(".")
	for _, e := range entries {
		text, _ := probe.Source.ReadFile(e.Name())
		files[filepath.Join(b.dir, "..", "labrpc", probeName, e.Name())] = string(text)
	}
	err := b.build(ctx, files)
	if refusal, ok := errors.AsType[*CompileError](err); ok {
		first := slices.IndexFunc(refusal.Lines, regexp.MustCompile(`\.go:\d`).MatchString)
		if first < 0 {
			return err
		}
		words := regexp.MustCompile(`^.*[/\\]overlay[/\\]`).ReplaceAllString(refusal.Lines[first], "")
		return fmt.Errorf("the course's files were edited beyond recognition, as the recording does not fit them (%s); restore them from the course", words)
	}
	return err
}

// writeOverlay returns the file that tells Go which files to read instead of the course's.
func (b *builder) writeOverlay(files map[string]string) (path string, err error) {
	replace := map[string]string{}
	for original, text := range files {
		replace[original] = filepath.Join(b.scratch, "overlay", strings.TrimPrefix(original, filepath.Dir(b.dir)))
		err = cmp.Or(err, os.MkdirAll(filepath.Dir(replace[original]), 0o700), os.WriteFile(replace[original], []byte(text), 0o600))
	}
	text, _ := json.Marshal(map[string]any{"Replace": replace})
	path = filepath.Join(b.scratch, "overlay.json")
	return path, cmp.Or(err, os.WriteFile(path, text, 0o600))
}

// build leaves out vet, which cannot enter a package that is only in an overlay.
func (b *builder) build(ctx context.Context, files map[string]string) error {
	overlay, err := b.writeOverlay(files)
	if err != nil {
		return fmt.Errorf("cannot write temporary files: %w", err)
	}
	flags := append([]string{"-overlay", overlay}, b.flags...)
	_, err = b.run(ctx, slices.Concat([]string{"test", "-c", "-vet=off", "-o", b.program}, flags)...)
	if err == nil && b.daemon != "" {
		_, err = b.run(ctx, slices.Concat([]string{"build", "-o", b.daemonPath}, flags, []string{b.daemon})...)
	}
	return err
}

func (b *builder) run(ctx context.Context, args ...string) (string, error) {
	var out strings.Builder
	command := exec.Command("go", args...)
	command.Dir, command.Stdout, command.Stderr = b.dir, &out, &out
	command.Env = append(command.Environ(), b.env...)
	exit, err := process.RunCommand(ctx, command)
	if err == nil && exit != "" {
		err = &CompileError{b.dir, strings.Split(cmp.Or(strings.TrimSpace(out.String()), "go "+exit), "\n")}
	}
	return out.String(), err
}
