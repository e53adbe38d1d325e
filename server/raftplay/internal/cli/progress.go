package main

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"time"

	"golang.org/x/term"
)

// progress shows a progress bar on a terminal once a command has taken longer than a second.
type progress struct {
	out   io.Writer // nil if standard error is no terminal
	began time.Time
	shown time.Time
	width int // of the line that is shown
}

func newProgress(stderr io.Writer) *progress {
	p := &progress{began: time.Now()}
	if isTerminal(stderr) {
		p.out = stderr
	}
	return p
}

// isTerminal reports whether an input or output of the program is a terminal.
func isTerminal(stream any) bool {
	file, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}

// show updates the bar with the virtual time of a run, or with the time of a measurement.
func (p *progress) show(nowMicros, endMicros int64) {
	if endMicros > 0 && p.due() {
		p.bar(uint64(nowMicros), uint64(endMicros), fmt.Sprintf("%v of %v",
			(time.Duration(nowMicros)*time.Microsecond).Truncate(time.Second), time.Duration(endMicros)*time.Microsecond))
	}
}

// count updates the bar with a number of finished items.
func (p *progress) count(done, total uint64, what string) {
	if total > 0 && p.due() {
		p.bar(done, total, fmt.Sprintf("%d of %d %s", done, total, what))
	}
}

// note updates a line of text, for work of unknown size.
func (p *progress) note(text string) {
	if p.due() {
		p.replaceLine(text + " ")
	}
}

func (p *progress) due() bool {
	now := time.Now()
	if p.out == nil || now.Sub(p.began) < time.Second || now.Sub(p.shown) < 100*time.Millisecond {
		return false
	}
	p.shown = now
	return true
}

func (p *progress) bar(done, total uint64, print string) {
	const width = 30
	full := min(int(width*done/total), width)
	p.replaceLine(fmt.Sprintf("[%-*s] %s ", width, bytes.Repeat([]byte("#"), full), print))
}

func (p *progress) clear() {
	if !p.shown.IsZero() {
		p.replaceLine("")
	}
}

// replaceLine erases with spaces, because the console of Windows prints escape sequences as text.
func (p *progress) replaceLine(text string) {
	fmt.Fprintf(p.out, "\r%*s\r%s", p.width, "", text)
	p.width = len(text)
}
