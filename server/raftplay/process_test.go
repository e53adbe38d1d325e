//go:build unix

package main

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"raftplay/internal/testing/loopback"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/clitest"
)

// machine is the surroundings of real processes: folders, variables and a DNS of their own.
type machine struct {
	t                 *testing.T
	dir, tmp, dnsFile string
	env               []string
	// addresses are free, and on the host that all names stand for.
	addresses []string
}

func newMachine(t *testing.T) *machine {
	t.Parallel()
	m := &machine{t: t, dir: t.TempDir(), tmp: t.TempDir(), dnsFile: filepath.Join(t.TempDir(), "names")}
	m.addresses = loopback.Addresses(t, 2)
	m.env = []string{"RAFTPLAY_TEST_MAIN=1", "HOME=" + t.TempDir(), "TMPDIR=" + m.tmp, "PATH=" + os.Getenv("PATH"), namesVariable + "=" + m.dnsFile}
	return m
}

// namesVariable has the file that has an IP address, and the names that resolve to it. It never asks a real DNS.
const namesVariable = "RAFTPLAY_TEST_NAMES"

func init() {
	if file := os.Getenv(namesVariable); file != "" {
		net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
			client, server := net.Pipe()
			go answerDNS(server, file)
			return client, nil
		}}
	}
}

func answerDNS(conn net.Conn, file string) {
	defer conn.Close()
	var length uint16
	if binary.Read(conn, binary.BigEndian, &length) != nil {
		return
	}
	packet, m := make([]byte, length), dnsmessage.Message{}
	if _, err := io.ReadFull(conn, packet); err != nil || m.Unpack(packet) != nil {
		return
	}
	names, _ := os.ReadFile(file)
	m.Response, m.Authoritative, m.Additionals = true, true, nil
	if q := m.Questions[0]; !slices.Contains(strings.Fields(string(names)), strings.TrimSuffix(q.Name.String(), ".")) {
		m.RCode = dnsmessage.RCodeNameError
	} else if q.Type == dnsmessage.TypeA {
		m.Answers = []dnsmessage.Resource{{
			Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class}, Body: &dnsmessage.AResource{A: netip.MustParseAddr(strings.Fields(string(names))[0]).As4()},
		}}
	}
	packet, _ = m.Pack()
	_, _ = conn.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(packet))), packet...))
}

func (m *machine) host() string { return netip.MustParseAddrPort(m.addresses[0]).Addr().String() }

func (m *machine) setNames(names ...string) {
	noError(m.t, os.WriteFile(m.dnsFile+".new", []byte(m.host()+" "+strings.Join(names, " ")), 0o600))
	noError(m.t, os.Rename(m.dnsFile+".new", m.dnsFile))
}

// process is a line of sh, in which $raftplay is the program. With exec, it is the program's own process.
type process struct {
	t       *testing.T
	command *exec.Cmd
	ended   chan struct{}
	output  clitest.Output
}

func (p *process) printed() string { return p.output.String() }

// start starts a line. The files become its descriptors from 3 on.
func (m *machine) start(line string, files ...*os.File) *process {
	program, err := os.Executable()
	noError(m.t, err)
	p := &process{t: m.t, command: exec.Command("sh", "-c", line), ended: make(chan struct{})}
	p.command.Dir, p.command.Env, p.command.ExtraFiles = m.dir, append(slices.Clone(m.env), "raftplay="+program), files
	p.command.Stdout, p.command.Stderr = &p.output, &p.output
	noError(m.t, p.command.Start())
	go func() { _ = p.command.Wait(); close(p.ended) }()
	m.t.Cleanup(func() { _ = p.command.Process.Kill(); <-p.ended })
	return p
}

// run returns the exit code and the output of a line.
func (m *machine) run(line string) (int, string) {
	m.t.Helper()
	p := m.start(line)
	return p.exitCode(), p.printed()
}

func (m *machine) mustRun(line string) string {
	m.t.Helper()
	code, printed := m.run(line)
	if code != cli.ExitFine {
		m.t.Fatalf("%s: code %d: %s", line, code, printed)
	}
	return printed
}

func (p *process) exitCode() int {
	p.t.Helper()
	select {
	case <-p.ended:
	case <-time.After(hangLimit):
		p.t.Fatalf("the process does not end: %s", p.printed())
	}
	return p.command.ProcessState.ExitCode()
}

// until waits for a condition, while the process must run.
func (p *process) until(what string, holds func() bool) {
	p.t.Helper()
	for deadline := time.After(hangLimit); !holds(); {
		select {
		case <-p.ended:
			p.t.Fatalf("%v before %s: %s", p.command.ProcessState, what, p.printed())
		case <-deadline:
			p.t.Fatalf("not within %v: %s: %s", hangLimit, what, p.printed())
		case <-time.After(10 * time.Millisecond):
		}
	}
}

// await waits for output, and returns the last group of the pattern.
func (p *process) await(pattern string) string {
	p.t.Helper()
	var found []string
	expression := regexp.MustCompile(pattern)
	p.until("it prints "+pattern, func() bool { found = expression.FindStringSubmatch(p.printed()); return found != nil })
	return found[len(found)-1]
}

// stop sends signals, and expects an orderly end.
func (p *process) stop(signals ...os.Signal) {
	p.t.Helper()
	for _, signal := range signals {
		_ = p.command.Process.Signal(signal) // The first one may have ended it.
	}
	if p.exitCode() != cli.ExitFine {
		p.t.Errorf("%v after %v: %s", p.command.ProcessState, signals, p.printed())
	}
}

func (p *process) kill() {
	noError(p.t, p.command.Process.Kill())
	<-p.ended
}

// namesIn returns the names in a folder.
func namesIn(t *testing.T, folder string) (names []string) {
	entries, err := os.ReadDir(folder)
	noError(t, err)
	for _, entry := range entries {
		names = append(names, entry.Name())
	}
	return names
}
