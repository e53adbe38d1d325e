package ctl

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"strings"
	"syscall"
	"testing"
	"unsafe"

	"raftplay/server/internal/dev/clienttest"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/clitest"
)

func TestAValueIsPrintedByteForByteUnlessOnATerminal(t *testing.T) {
	cluster := clienttest.Start(t, clienttest.Options{Stores: 1})
	for _, c := range []struct{ value, onTerminal string }{
		{"Oslo", "Oslo"},
		{"", "''"},
		{"two\nlines\n", `$'two\nlines\n'`},
		{"\x1b[2J\x07", `$'\x1b[2J\x07'`},
		{"\x00\xff\r\n", `"$'\x00\xff\r\n'"`},
		{"New York", "'New York'"},
		{"it's \u202e京", `$'it\x27s \xe2\x80\xae京'`},
	} {
		if code, _, stderr := runCtl(t, cluster, c.value, "put", "p", "-"); code != cli.ExitFine {
			t.Fatal(stderr)
		}
		if got := ctlArgs(t, cluster, "get", "p"); got != c.value {
			t.Errorf("the value %q is written to a file as %q", c.value, got)
		}
		if got := onTerminal(t, cluster, "get", "p"); got != c.onTerminal+"\r\n" {
			t.Errorf("the value %q is shown as %q, want %q", c.value, got, c.onTerminal)
		}
		if got := ctlArgs(t, cluster, "scan"); got != "p  "+c.onTerminal+"\n" {
			t.Errorf("the value %q is listed as %q, want %q", c.value, got, c.onTerminal)
		}
	}
}

// onTerminal returns what `raftplay ctl` prints to a terminal.
func onTerminal(t *testing.T, cluster *clienttest.Cluster, args ...string) string {
	t.Helper()
	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR|syscall.O_NOCTTY, 0)
	if err != nil {
		t.Skipf("this machine has no terminals: %v", err)
	}
	defer func() { _ = master.Close() }()
	var unlock, number int32
	for request, value := range map[uintptr]*int32{syscall.TIOCSPTLCK: &unlock, syscall.TIOCGPTN: &number} {
		if _, _, failed := syscall.Syscall(syscall.SYS_IOCTL, master.Fd(), request, uintptr(unsafe.Pointer(value))); failed != 0 {
			t.Fatal(failed)
		}
	}
	terminal, err := os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|syscall.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	var errs bytes.Buffer
	args = append([]string{"ctl", "--endpoints", cluster.Address(1)}, args...)
	if code := program.Execute(t.Context(), &cli.Program{Stdin: strings.NewReader(""), Stdout: terminal, Stderr: &errs, Site: clitest.OnePage}, args); code != cli.ExitFine {
		t.Fatalf("%q: code %d, %s", args, code, errs.String())
	}
	_ = terminal.Close()
	output, _ := io.ReadAll(master) // ends with an error, because nobody has the terminal open any more
	return string(output)
}
