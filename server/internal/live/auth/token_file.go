package auth

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"strings"
	"unicode"

	"raftplay/internal/files/input"
	"raftplay/internal/files/reload"
)

// fileBytesMax bounds a token file.
const fileBytesMax = 64 << 10

// ReadFiles returns the tokens in the files of viewers and operators; an empty path means that the role has none. The files are read again
// when they change. While a changed file is invalid, the previous tokens stay valid. report gets one sentence for each change and for each
// problem that does not prevent the use of a file.
func ReadFiles(viewerFile, operatorFile string, report func(message string, args ...any)) (*Tokens, error) {
	read := func() (tokenSet, error) {
		viewer, viewerWarning, err := readFile(viewerFile)
		if err != nil {
			return tokenSet{}, err
		}
		operator, operatorWarning, err := readFile(operatorFile)
		if err != nil {
			return tokenSet{}, err
		}
		set := tokenSet{viewer, operator, []string{viewerWarning, operatorWarning}}
		return set, set.check()
	}
	reportWarnings := func(set tokenSet) {
		for _, warning := range set.warnings {
			if warning != "" {
				report(warning)
			}
		}
	}
	files, err := reload.Read(read, func(set tokenSet, err error) {
		if err != nil {
			report(invalidFile(err))
			return
		}
		reportWarnings(set)
		report(fmt.Sprintf("the token files have changed: %d of viewers and %d of operators are valid now", len(set.viewer), len(set.operator)))
	}, viewerFile, operatorFile)
	if err != nil {
		return nil, err
	}
	reportWarnings(files.Current())
	return &Tokens{files: files}, nil
}

func invalidFile(err error) string { return err.Error() + "; the previous tokens stay valid" }

// Problems returns in one sentence why a file that has changed cannot be used, or nothing.
func (t *Tokens) Problems() []string {
	if t == nil || t.files == nil {
		return nil
	}
	if _, err := t.files.Check(); err != nil {
		return []string{invalidFile(err)}
	}
	return nil
}

// readFile reads the tokens in a file, one per line. Blank lines and white space around a token are ignored. It refuses a file that others
// than its owner can write. The warning is one sentence, or empty. Without a path, there are no tokens.
func readFile(path string) (tokens []string, warning string, err error) {
	if path == "" {
		return nil, "", nil
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, "", fmt.Errorf("cannot read the token file: %w", err)
	}
	defer file.Close()
	info, err := file.Stat()
	if err == nil && info.IsDir() {
		err = fmt.Errorf("%s is a directory", path)
	}
	if err != nil {
		return nil, "", fmt.Errorf("cannot read the token file: %w", err)
	}
	if runtime.GOOS != "windows" { // which has no such permission bits
		switch mode := info.Mode().Perm(); {
		case mode&0o022 != 0:
			return nil, "", fmt.Errorf("users other than its owner can write to the token file %s (mode %04o): chmod go-w it", path, mode)
		case mode&0o004 != 0:
			warning = fmt.Sprintf("every user of this machine can read the token file %s (mode %04o): chmod o-r it", path, mode)
		}
	}
	text, err := input.ReadTextFrom(file, "the token file "+path, fileBytesMax)
	if err != nil && !errors.Is(err, input.ErrEmpty) {
		return nil, "", err
	}
	lines := strings.Split(strings.TrimRight(string(text), "\n"), "\n")
	for i, line := range lines {
		// Copying from a web page or a chat adds invisible characters.
		token := strings.TrimFunc(line, func(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) })
		if token == "" {
			continue
		}
		if err := check(token); err != nil {
			where := "the token"
			if len(lines) > 1 {
				where = fmt.Sprintf("line %d", i+1)
			}
			return nil, "", fmt.Errorf("%s in the file %s %w", where, path, err)
		}
		tokens = append(tokens, token)
	}
	if len(tokens) == 0 { // Without tokens, everybody would be an operator.
		return nil, "", fmt.Errorf("the token in the file %s is empty", path)
	}
	return tokens, warning, nil
}
