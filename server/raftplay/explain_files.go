package main

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"raftplay/core/etcdlog"
)

// readLogs reads the files that the arguments of explain name. It fails if none of them has lines that logs understands.
func (p *Program) readLogs(ctx context.Context, logs *etcdlog.Logs, args []string) error {
	names := expandWildcards(args)
	progress := newProgress(p.Stderr)
	for _, name := range names {
		if err := p.readLog(ctx, logs, name, progress); err != nil {
			return err
		}
	}
	progress.clear()
	if unknown := logs.Unrecognized(); len(unknown) == len(names) {
		return &usageError{fmt.Errorf("no lines of etcd in %s", strings.Join(unknown, ", "))}
	} else if len(unknown) > 0 {
		fmt.Fprintf(p.Stderr, "raftplay: ignored, because there are no lines of etcd: %s\n", strings.Join(unknown, ", "))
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

// readLog reads a file. If it turns out to be damaged, what came before still counts.
func (p *Program) readLog(ctx context.Context, logs *etcdlog.Logs, name string, progress *progress) error {
	file, called, err := openInput(name, p.Stdin)
	if err != nil {
		return &usageError{err}
	}
	defer file.Close()
	log := logs.File(called)
	defer log.Close()
	buffered := bufio.NewReader(file)
	var in io.Reader = buffered
	if start, _ := buffered.Peek(2); bytes.Equal(start, []byte{0x1f, 0x8b}) {
		if in, err = gzip.NewReader(buffered); err != nil {
			return &usageError{fmt.Errorf("%s: %w", called, err)}
		}
	}
	buffer := make([]byte, 256<<10)
	for total := 0; ; {
		n, err := in.Read(buffer)
		if _, tooMuch := log.Write(buffer[:n]); tooMuch != nil {
			progress.clear()
			return &usageError{fmt.Errorf("%s: %w", called, tooMuch)}
		}
		total += n
		progress.note(fmt.Sprintf("%s: %d MB", called, total>>20))
		switch {
		case ctx.Err() != nil:
			return fmt.Errorf("interrupted while reading %s", called)
		case errors.Is(err, io.EOF):
			return nil
		case err != nil && total == 0:
			return &usageError{fmt.Errorf("cannot read %s: %w", called, err)}
		case err != nil:
			fmt.Fprintf(p.Stderr, "raftplay: %s could only be read in part: %v\n", called, err)
			return nil
		}
	}
}
