package output

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"syscall"
	"testing"
	"time"
)

func notice(lost int) []byte { return fmt.Appendf(nil, "lost %d\n", lost) }

func TestAStuckReaderGetsTheFirstLinesAndTheNumberOfTheOthers(t *testing.T) {
	const lines = 3000
	reader, pipe := io.Pipe()
	w := New(pipe, notice)
	for i := range lines {
		fmt.Fprintf(w, "%1023d\n", i)
	}
	go func() {
		w.Flush(time.Minute)
		fmt.Fprintln(w, "end")
		w.Flush(time.Minute)
		pipe.Close()
	}()
	read, _ := io.ReadAll(reader)
	next, kept := 0, 0
	for line := range strings.Lines(strings.TrimSuffix(string(read), "end\n")) {
		var lost int
		if _, err := fmt.Sscanf(line, "lost %d", &lost); err == nil {
			next += lost
		} else if strings.TrimSpace(line) != fmt.Sprint(next) {
			t.Fatalf("line %d is %q", next, strings.TrimSpace(line))
		} else {
			next, kept = next+1, kept+1
		}
	}
	if next != lines || kept < 1024 || kept > 1025 || !bytes.HasSuffix(read, []byte("end\n")) {
		t.Errorf("%d lines are accounted for, and %d were kept", next, kept)
	}
}

type disk struct {
	bytes.Buffer
	full bool
}

func (d *disk) Write(text []byte) (int, error) {
	if d.full {
		return 0, syscall.ENOSPC
	}
	return d.Buffer.Write(text)
}

func TestOutputContinuesWhenItsDiskHasRoomAgain(t *testing.T) {
	d := &disk{}
	w := New(d, notice)
	for _, text := range []string{"a", "full", "full", "b"} {
		d.full = text == "full"
		if _, err := fmt.Fprintln(w, text); err != nil {
			t.Fatal(err)
		}
		w.Flush(time.Minute)
	}
	if got := d.String(); got != "a\nlost 2\nb\n" {
		t.Errorf("wrote %q", got)
	}
}
