package explain

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"raftplay/internal/explain"
	"raftplay/internal/files/input"
	"raftplay/internal/text/usertext"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/notation"
)

// readLogs reads the files, folders and archives that the arguments of explain name. It fails if none has lines that logs understands.
func readLogs(ctx context.Context, p *cli.Program, logs *explain.Logs, args []string) error {
	r := logReader{logs: logs, buffer: make([]byte, 256<<10), failed: map[string]bool{}}
	progress := p.Progress()
	walk := input.Walk{Text: r.read, Failed: r.fail, Ignored: func(name string) { r.ignored = append(r.ignored, name) }}
	walk.Reading = func(name string) error {
		progress.Note(func() string { return fmt.Sprintf("%d MB: %s", r.bytes>>20, shortName(name)) })
		if ctx.Err() != nil {
			return fmt.Errorf("interrupted while reading %s", name)
		}
		return nil
	}
	names := expandWildcards(args)
	for _, name := range names {
		var err error
		if name == "-" {
			err = walk.Stream("standard input", p.Stdin)
		} else {
			err = walk.Path(name)
		}
		progress.Clear()
		if err != nil && ctx.Err() != nil {
			return err
		} else if err != nil {
			return cli.Usage(err)
		}
	}

	sentences, found := r.summary(names)
	for i, sentence := range sentences {
		if !found && i == len(sentences)-1 {
			return cli.Usage(errors.New(sentence))
		}
		p.Warnf("%s", sentence)
	}
	return nil
}

// expandWildcards replaces patterns such as m*.log by the files that match, which the shells of Windows leave to programs.
func expandWildcards(args []string) (names []string) {
	for _, arg := range args {
		matches, _ := filepath.Glob(arg) // An invalid pattern is a name.
		if _, err := os.Stat(arg); err == nil || len(matches) == 0 {
			matches = []string{arg}
		}
		names = append(names, matches...)
	}
	return names
}

// logReader passes texts on to logs, and remembers the files that were of no use.
type logReader struct {
	logs   *explain.Logs
	buffer []byte
	texts  int
	bytes  int64
	// ignored are the files that are no text. failed are those that failures speak of.
	ignored  []string
	failed   map[string]bool
	failures []failure
}

// failure is what went wrong with a file, and with how many more.
type failure struct {
	name, predicate string
	more            int
}

func (r *logReader) read(name string, text io.Reader) error {
	r.texts++
	log := r.logs.File(name)
	defer log.Close()
	for {
		n, end := text.Read(r.buffer)
		r.bytes += int64(n)
		switch _, err := log.Write(r.buffer[:n]); {
		case errors.Is(err, explain.ErrNoLines):
			r.fail(name, err)
			return nil
		case err != nil:
			return fmt.Errorf("%s: %w", name, err)
		case end != nil:
			return nil
		}
	}
}

func (r *logReader) fail(name string, err error) {
	predicate := fmt.Sprintf("cannot be read: %v", err)
	if errors.Is(err, input.ErrTruncated) || errors.Is(err, input.ErrDamaged) || errors.Is(err, explain.ErrNoLines) {
		predicate = fmt.Sprintf("could only be read in part, because %v", err)
	} else if problem, is := errors.AsType[*input.Problem](err); is {
		predicate = problem.Predicate
	}
	r.failed[name] = true
	if i := slices.IndexFunc(r.failures, func(f failure) bool { return f.predicate == predicate }); i >= 0 {
		r.failures[i].more++
	} else {
		r.failures = append(r.failures, failure{name: name, predicate: predicate})
	}
}

// summary returns a sentence for each kind of failure, and one for all files without lines. Unless lines were found, there is at least one.
func (r *logReader) summary(args []string) (sentences []string, found bool) {
	for _, f := range r.failures {
		if f.more > 0 {
			f.name += fmt.Sprintf(", like %s,", notation.Count(f.more, "more file"))
		}
		sentences = append(sentences, f.name+" "+f.predicate)
	}
	unrecognized := r.logs.Unrecognized()
	found = len(unrecognized) < r.texts
	ignored := slices.DeleteFunc(slices.Concat(unrecognized, r.ignored), func(name string) bool { return r.failed[name] })
	switch unsupported := r.logs.Unsupported(); {
	case unsupported != "" && !found:
		sentences = append(sentences, unsupported)
	case len(ignored) > 0 && found:
		sentences = append(sentences, "ignored, because there are no lines of etcd or TiKV: "+someNames(ignored))
	case len(ignored) > 0:
		sentences = append(sentences, "no lines of etcd or TiKV in "+someNames(ignored)+
			`. Of other programs on their raft libraries, raftplay needs lines such as "became candidate at term 3"`)
	case len(sentences) == 0 && !found: // empty folders and archives
		sentences = append(sentences, "no lines of etcd or TiKV in "+usertext.Terminal(someNames(args)))
	}
	return sentences, found
}

func someNames(names []string) string {
	const namesMax = 3
	var shown []string
	for _, name := range names[:min(len(names), namesMax)] {
		shown = append(shown, shortName(name))
	}
	if len(names) > namesMax {
		return strings.Join(shown, ", ") + " and " + notation.Count(len(names)-namesMax, "more file")
	}
	return strings.Join(shown, ", ")
}

// shortName keeps the end of a long name, which says most about the file.
func shortName(name string) string {
	const charactersMax = 60
	if characters := []rune(name); len(characters) > charactersMax {
		return "…" + string(characters[len(characters)-charactersMax+1:])
	}
	return name
}
