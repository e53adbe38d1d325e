package cli

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"time"

	"golang.org/x/term"

	"raftplay/internal/text/usertext"
)

// Progress shows a progress bar on a terminal once a command has taken longer than a second.
type Progress struct {
	out   io.Writer // nil if standard error is no terminal
	began time.Time
	shown time.Time
	width int // of the line that is shown
}

// Progress returns a bar on standard error.
func (p *Program) Progress() *Progress {
	bar := &Progress{began: time.Now()}
	if IsTerminal(p.Stderr) {
		bar.out = p.Stderr
	}
	return bar
}

// IsTerminal reports whether an input or output of the program is a terminal.
func IsTerminal(stream any) bool {
	if result, ok := stream.(*resultWriter); ok {
		stream = result.to
	}
	file, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}

// Show updates the bar with the virtual time of a run, or with the time of a measurement.
func (p *Progress) Show(nowMicros, endMicros int64) {
	if endMicros > 0 && p.due() {
		p.bar(uint64(nowMicros), uint64(endMicros), fmt.Sprintf("%v of %v",
			(time.Duration(nowMicros)*time.Microsecond).Truncate(time.Second), time.Duration(endMicros)*time.Microsecond))
	}
}

// Count updates the bar with a number of finished items.
func (p *Progress) Count(done, total uint64, what string) {
	if total > 0 && p.due() {
		p.bar(done, total, fmt.Sprintf("%d of %d %s", done, total, what))
	}
}

// Note updates a line of text, for work of unknown size. It only calls text if that is shown.
func (p *Progress) Note(text func() string) {
	if p.due() {
		p.replaceLine(usertext.Terminal(text()) + " ")
	}
}

func (p *Progress) due() bool {
	now := time.Now()
	if p.out == nil || now.Sub(p.began) < time.Second || now.Sub(p.shown) < 100*time.Millisecond {
		return false
	}
	p.shown = now
	return true
}

func (p *Progress) bar(done, total uint64, print string) {
	const width = 30
	full := min(int(width*done/total), width)
	p.replaceLine(fmt.Sprintf("[%-*s] %s ", width, bytes.Repeat([]byte("#"), full), print))
}

// Clear erases the bar.
func (p *Progress) Clear() {
	if !p.shown.IsZero() {
		p.replaceLine("")
	}
}

// replaceLine erases with spaces, because the console of Windows prints escape sequences as text.
func (p *Progress) replaceLine(text string) {
	fmt.Fprintf(p.out, "\r%*s\r%s", p.width, "", text)
	p.width = len(text)
}
