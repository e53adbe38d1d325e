package process

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"
)

// Program is what each node runs.
type Program struct {
	// name is what the user has typed for path.
	name, path string
	args       []string
	// isolated means that the nodes run in the test's temporary folder.
	isolated bool
}

// Find finds a command as a shell does. It runs in the current folder.
func Find(name string, args []string) (Program, error) {
	path, err := exec.LookPath(name)
	if err != nil && !errors.Is(err, exec.ErrDot) {
		return findFile(name, name, args)
	}
	return findFile(name, path, args)
}

// FindBinary finds a program as Maelstrom does, in the current folder first. It runs in a new, empty folder, so arguments that name
// files get their full paths.
func FindBinary(name string, args []string) (program Program, err error) {
	args = slices.Clone(args)
	for i, arg := range args {
		if path, err := filepath.Abs(arg); err == nil && isFile(path) && strings.ContainsAny(arg, `./\`) {
			args[i] = path
		}
	}
	if isFile(name) {
		program, err = findFile(name, name, args)
	} else {
		program, err = Find(name, args)
	}
	program.isolated = true
	return program, err
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

func findFile(name, path string, args []string) (Program, error) {
	path, err := filepath.Abs(path)
	p := Program{name: name, path: path, args: args}
	if err != nil {
		return p, p.explain(err)
	}
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		first, _, _ := strings.Cut(name, " ")
		if _, err := exec.LookPath(first); err == nil {
			return p, fmt.Errorf("the program %q was not found: write a command after -- and without quotes, as in -- %s", name, name)
		} else if filepath.Base(name) == name {
			return p, fmt.Errorf("the program %s was not found on the PATH or in the current folder", name)
		}
		return p, fmt.Errorf("the program %s was not found: there is no such file", name)
	}
	switch line := firstLine(path); {
	case err != nil:
		return p, p.explain(err)
	case info.IsDir():
		return p, fmt.Errorf("%s is a folder: name a program or a command, as in -- go run . or -- ./raft", name)
	case runtime.GOOS == "windows":
	case info.Mode()&0o111 == 0:
		return p, fmt.Errorf("%s is not executable: use chmod +x, or %s", name, nameInterpreter)
	case strings.HasPrefix(line, "#!") && strings.HasSuffix(line, "\r"):
		return p, fmt.Errorf("%s has Windows line ends (CRLF), which break its #! line: save it with LF, or %s", name, nameInterpreter)
	}
	return p, nil
}

const nameInterpreter = "name its interpreter, as in -- python3 raft.py"

// explain says why the program has not started.
func (p Program) explain(err error) error {
	const badFormatOnWindows = syscall.Errno(193)
	if cause, ok := errors.AsType[*fs.PathError](err); ok {
		err = cause.Err
	}
	switch line := firstLine(p.path); {
	case strings.HasPrefix(line, "\ufeff#!"):
		return fmt.Errorf("%s has a byte order mark before its #! line: save it without one, or %s", p.name, nameInterpreter)
	case errors.Is(err, syscall.ENOEXEC), errors.Is(err, badFormatOnWindows):
		return fmt.Errorf("%s is not a program for this system: build it here, or %s", p.name, nameInterpreter)
	case errors.Is(err, fs.ErrNotExist) && strings.HasPrefix(line, "#!"):
		return fmt.Errorf("the interpreter in the first line of %s was not found: %s", p.name, line)
	}
	return fmt.Errorf("cannot start %s: %w", p.name, err)
}

// stateFiles returns the files in the working folder, or just below, that are named after a node, and when they were written.
func (p Program) stateFiles(nodes []string) map[string]time.Time {
	if p.isolated {
		return nil
	}
	files := map[string]time.Time{}
	for _, pattern := range []string{"*%s*", "*%s*/*", "*/*%s*"} {
		names, _ := filepath.Glob(fmt.Sprintf(pattern, nodes[0]))
		for _, name := range names {
			if info, err := os.Stat(name); err == nil && info.Mode().IsRegular() && info.Size() > 0 {
				files[name] = info.ModTime()
			}
		}
	}
	return files
}

// firstChanged returns one of the files that has been written since, or "".
func firstChanged(files map[string]time.Time) string {
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if info, err := os.Stat(name); err == nil && !info.ModTime().Equal(files[name]) {
			return name
		}
	}
	return ""
}

// firstLine returns how a file begins, or "".
func firstLine(path string) string {
	if !isFile(path) {
		return ""
	}
	file, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer file.Close()
	head, _ := io.ReadAll(io.LimitReader(file, 256))
	line, _, _ := strings.Cut(string(head), "\n")
	return line
}
