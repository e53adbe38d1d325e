package test

import (
	"fmt"
	"io"
	"maps"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/term"

	"raftplay/internal/ownraft"
	"raftplay/server/raftplay/internal/notation"
)

// table returns a line for each test that has run.
func table(tallies []ownraft.Tally) (lines []string) {
	width := 0
	for _, t := range tallies {
		width = max(width, len(t.Test))
	}
	for _, t := range tallies {
		line := fmt.Sprintf("%-*s %4d passed %4d failed", width, t.Test, t.Passed, t.Failed)
		if t.Skipped > 0 {
			line += fmt.Sprintf(" %4d skipped", t.Skipped)
		}
		for _, rule := range slices.Sorted(maps.Keys(t.Broken)) {
			line += fmt.Sprintf(" %4d broke %s", t.Broken[rule], rule)
		}
		if t.Crashes > 0 {
			line += fmt.Sprintf(" %4d with a panic or data race", t.Crashes)
		}
		if t.Runs() > 0 {
			lines = append(lines, line)
		}
	}
	return lines
}

func progressLine(ended, total int, left time.Duration) string {
	line := fmt.Sprintf("%d of %s done", ended, notation.Count(total, "run"))
	switch {
	case left == 0 || ended == total:
		return line
	case left < 100*time.Second:
		return fmt.Sprintf("%s, about %.0f s left", line, left.Seconds())
	case left < 100*time.Minute:
		return fmt.Sprintf("%s, about %.0f min left", line, left.Minutes())
	}
	return fmt.Sprintf("%s, about %.1f h left", line, left.Hours())
}

// board keeps some lines up to date on a terminal. Elsewhere it does nothing.
type board struct {
	terminal *os.File
	contents chan func() []string
	drawing  sync.WaitGroup
	shown    []string
}

func newBoard(out io.Writer) *board {
	b := &board{contents: make(chan func() []string)}
	if file, ok := out.(*os.File); ok && term.IsTerminal(int(file.Fd())) {
		b.terminal = file
	}
	b.drawing.Go(func() {
		content, open := <-b.contents
		for ticks := time.Tick(250 * time.Millisecond); open; {
			if b.terminal != nil {
				b.draw(content())
			}
			select {
			case content, open = <-b.contents:
			case <-ticks:
			}
		}
	})
	return b
}

func (b *board) show(content func() []string) { b.contents <- content }

// close erases the lines.
func (b *board) close() {
	close(b.contents)
	if b.drawing.Wait(); b.terminal != nil {
		b.draw(nil)
	}
}

func (b *board) draw(lines []string) {
	columns, rows, err := term.GetSize(int(b.terminal.Fd()))
	if err != nil || columns == 0 {
		columns, rows = 80, 24
	}
	if runtime.GOOS == "windows" || os.Getenv("TERM") == "dumb" { // They would print escape sequences as text.
		rows = 1
	}
	if lines = fit(lines, columns-1, max(1, rows-1)); slices.Equal(lines, b.shown) {
		return
	}
	erase := fmt.Sprintf("\r%*s\r", columns-1, "")
	if len(b.shown) > 1 {
		erase = fmt.Sprintf("\r\x1b[%dA\x1b[J", len(b.shown)-1)
	}
	fmt.Fprint(b.terminal, erase+strings.Join(lines, "\n"))
	b.shown = lines
}

// fit cuts what could not be erased. Tests without failures are left out first.
func fit(lines []string, columns, rows int) []string {
	for len(lines) > rows {
		i := max(0, slices.IndexFunc(lines, func(line string) bool { return strings.HasSuffix(line, " 0 failed") }))
		lines = slices.Delete(lines, i, i+1)
	}
	for i, line := range lines {
		line = ownraft.Visible(line)
		lines[i] = strings.ToValidUTF8(line[:min(len(line), columns)], "") // No character takes more columns than bytes.
	}
	return lines
}
