//go:build unix

package main

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/testing/skip"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/clitest"
)

const (
	serveLine     = `"$raftplay" serve --listen 127.0.0.1:0 --stores 1 --tick 10ms `
	storeLine     = `exec "$raftplay" store --tick 20ms --insecure `
	endpointsLine = `(?m)^endpoints (.*)\n`
)

var ctlLine = `"$raftplay" ctl --timeout ` + hangLimit.String() + " "

func (m *machine) mustTakeAPut(endpoints string) {
	m.t.Helper()
	m.mustRun(ctlLine + "put city Oslo --endpoints " + endpoints)
}

func listens(address string) bool {
	conn, err := net.Dial("tcp", address)
	if err == nil {
		conn.Close()
	}
	return err == nil
}

// brokenOutputs returns redirections, and the files for descriptors 3 and 4: a pipe without a reader, and a full one.
func brokenOutputs(t *testing.T) (redirections []string, files []*os.File) {
	for _, full := range []bool{false, true} {
		reader, writer, err := os.Pipe()
		noError(t, err)
		t.Cleanup(func() { reader.Close(); writer.Close() })
		if files = append(files, writer); !full {
			reader.Close()
			continue
		}
		fd := int(writer.Fd())
		noError(t, syscall.SetNonblock(fd, true))
		for err == nil {
			_, err = syscall.Write(fd, make([]byte, 512))
		}
		noError(t, syscall.SetNonblock(fd, false))
	}
	redirections = []string{">&3 2>&3", ">&4 2>&4", "<&- >&- 2>&-"}
	if exists("/dev/full") {
		redirections = append(redirections, ">/dev/full 2>&1")
	}
	return redirections, files
}

func TestServersCarryOnWhateverHappensToTheirOutput(t *testing.T) {
	skip.Long(t)
	m := newMachine(t)
	redirections, files := brokenOutputs(t)
	for i, redirection := range redirections {
		for name, line := range map[string]string{
			"store": storeLine + fmt.Sprint("--id 1 --data-dir store", i, " --peers 1="), "serve": "exec " + serveLine + "--store-listen ",
		} {
			t.Run(name+redirection, func(t *testing.T) {
				// Before any process starts: until its exec, it would keep the listener open by which the address is found.
				here, address := *m, freeAddress(t)
				t.Parallel()
				here.t = t
				p := here.start(line+address+" --log-level debug "+redirection, files...)
				p.until("it listens", func() bool { return listens(address) })
				here.mustTakeAPut(address)
				p.stop(syscall.SIGTERM)
			})
		}
	}
}

func TestOtherCommandsEndQuietlyWhenTheirReaderDoes(t *testing.T) {
	m := newMachine(t)
	run := writeRun(t, &sessionpb.Run{Config: sim.DefaultConfig(), NowMicros: time.Hour.Microseconds(), ByTime: true})
	for _, line := range []string{"trace " + run, "sim run --events --for 1h"} {
		if printed := m.mustRun(`"$raftplay" ` + line + " | head -n 1"); strings.Count(printed, "\n") != 1 || printed[0] != '{' {
			t.Errorf("%s: %s", line, printed)
		}
	}
}

func TestASignalShutsServeDown(t *testing.T) {
	m := newMachine(t)
	for _, signal := range []os.Signal{syscall.SIGTERM, os.Interrupt} {
		p := m.start(`exec "$raftplay" serve --listen 127.0.0.1:0`)
		p.await("raftplay is at")
		p.stop(signal)
	}
}

func TestClosingTheTerminalStopsAServerInOrder(t *testing.T) {
	m := newMachine(t)
	if signal.Ignored(syscall.SIGHUP) { // If the tests run under nohup, their processes would ignore it too.
		signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP)
	}
	serve, store := m.start("exec "+serveLine), m.start(storeLine+"--id 1 --data-dir data --peers 1="+freeAddress(t))
	serve.await("endpoints")
	store.await("serves at")
	serve.stop(syscall.SIGHUP, syscall.SIGHUP)
	store.stop(syscall.SIGHUP, syscall.SIGHUP)
	if left := namesIn(t, m.tmp); left != nil {
		t.Errorf("%v is left", left)
	}
}

func TestAServerUnderNohupIgnoresTheTerminal(t *testing.T) {
	m := newMachine(t)
	p := m.start("exec nohup " + serveLine)
	endpoints := p.await(endpointsLine)
	for range 2 {
		noError(t, p.command.Process.Signal(syscall.SIGHUP))
		m.mustTakeAPut(endpoints)
	}
	p.stop(syscall.SIGTERM)
}

func TestOnlyTheTemporaryDataOfAKilledServerIsRemoved(t *testing.T) {
	m := newMachine(t)
	start := func() (*process, string) {
		p := m.start("exec " + serveLine)
		m.mustTakeAPut(p.await(endpointsLine))
		return p, p.await(`data is in (\S+)`)
	}
	running, inUse := start()
	killed, leftover := start()
	rescued, named := start()
	killed.kill()
	rescued.kill()
	own, copied, link := filepath.Join(m.tmp, "raftplay-123"), filepath.Join(m.tmp, "raftplay-456"), filepath.Join(m.tmp, "raftplay-789")
	m.mustRun(fmt.Sprintf("mkdir %s && cp -r %s %s && ln -s %s %s", own, leftover, copied, copied, link))

	p := m.start("exec " + serveLine + "--data-dir " + named)
	if city := m.mustRun(ctlLine + "get city --endpoints " + p.await(endpointsLine)); !strings.HasPrefix(city, "Oslo") {
		t.Errorf("the rescued folder has %q", city)
	}
	p.kill()
	if code, said := m.run(serveLine + "--data-dir " + inUse + "/mine"); code != cli.ExitUsage || !strings.Contains(said, "removes it at its end") {
		t.Errorf("a folder in that of a running server: code %d, %s", code, said)
	}
	last, _ := start()
	last.stop(syscall.SIGTERM)
	for _, folder := range []string{inUse, named, own, copied, link, leftover} {
		if exists(folder) != (folder != leftover) {
			t.Errorf("%s: exists is %v, among %v", folder, exists(folder), namesIn(t, m.tmp))
		}
	}
	m.mustTakeAPut(running.await(endpointsLine))
}

func TestServeKeepsTheClusterOfEachAddressUnlessItIsTemporary(t *testing.T) {
	m := newMachine(t)
	serve := `exec "$raftplay" serve --tick 10ms --listen `
	address := freeAddress(t)
	for _, step := range []struct{ flags, says, ctl, prints string }{
		{address + " --stores 1", "is kept in", "put city Oslo", "ok"},
		{address + " --stores 1 --temporary", "until the end", "get city", "there is no key"},
		{freeAddress(t) + " --stores 1", "is kept in", "get city", "there is no key"},
		{"127.0.0.1:0 --stores 1", "a fixed port or --data-dir keeps it", "get city", "there is no key"},
		{address + " --stores 1 --temporary --data-dir data", "is kept in data", "get city", "there is no key"},
		{address, "/.local/state/raftplay/serve-", "get city", "Oslo"},
	} {
		p := m.start(serve + step.flags)
		p.await(step.says)
		if _, printed := m.run(`"$raftplay" ctl --timeout 1m ` + step.ctl + " 2>&1"); !strings.Contains(printed, step.prints) {
			t.Errorf("with --listen %s, ctl %s prints %q, want %q", step.flags, step.ctl, printed, step.prints)
		}
		p.stop(os.Interrupt)
	}
	if code, said := m.run(serve + address + " --stores 3"); code != cli.ExitUsage || !strings.Contains(said, "--data-dir or --temporary") {
		t.Errorf("with another number of stores: code %d, %s", code, said)
	}
}

func TestServeSaysHowToGoOnWithoutOneOfItsStores(t *testing.T) {
	m := newMachine(t)
	const serve = `"$raftplay" serve --tick 10ms --listen 127.0.0.1:0 --data-dir data`
	p := m.start("exec " + serve)
	m.mustTakeAPut(p.await(endpointsLine))
	p.stop(os.Interrupt)
	if _, said := m.run("rm -r data/store-1; " + serve + " 2>&1"); !strings.Contains(said, "`raftplay recover` an undamaged one in data") {
		t.Errorf("serve says %s", said)
	}
}

func TestTheHistoryOfAKeptClusterShowsNoCrashAfterAnOrderlyEnd(t *testing.T) {
	m := newMachine(t)
	for range 2 {
		p := m.start(`exec "$raftplay" serve --tick 10ms --listen 127.0.0.1:0 --data-dir data`)
		m.mustTakeAPut(p.await(endpointsLine))
		if history := m.mustRun(`"$raftplay" ctl --timeout 1m events`); strings.Contains(history, "crashed") {
			t.Error(history)
		}
		p.stop(os.Interrupt)
	}
}

func TestServeNeedsNoHomeFolder(t *testing.T) {
	m := newMachine(t)
	missing := filepath.Join(m.dir, "missing")
	// Not even root can write below a file.
	for _, home := range []string{"unset HOME", "HOME=" + missing, "HOME=" + writeFile(t, "home", "")} {
		p := m.start(home + "; exec " + serveLine + "--listen " + freeAddress(t))
		p.await("because it cannot be kept")
		m.mustTakeAPut(p.await(endpointsLine))
		p.await("needs --endpoints")
		if code, said := m.run(home + `; "$raftplay" ctl status`); code != cli.ExitUsage || !strings.Contains(said, "--endpoints") {
			t.Errorf("%s: code %d, %s", home, code, said)
		}
		p.stop(syscall.SIGTERM)
	}
	if exists(missing) {
		t.Error("the home folder was created")
	}
}

func TestTooFewOpenFilesAreRefusedBeforeAnythingIsCreated(t *testing.T) {
	m := newMachine(t)
	for _, line := range []string{serveLine + "--data-dir data", serveLine, storeLine + "--id 1 --data-dir data --peers 1=" + freeAddress(t)} {
		for _, limit := range []string{"12", "200"} {
			code, said := m.run("ulimit -n " + limit + "; " + line)
			if code != cli.ExitUsage || !strings.Contains(said, "may open only "+limit+" files") || namesIn(t, m.dir) != nil || namesIn(t, m.tmp) != nil {
				t.Errorf("%s: code %d, %s", line, code, said)
			}
		}
	}
}

// startNamedStores starts s1.test and s2.test, and returns their addresses.
func (m *machine) startNamedStores(listenByName bool) (stores []*process, addresses []string) {
	for i, address := range m.addresses {
		addresses = append(addresses, strings.Replace(address, m.host(), fmt.Sprintf("s%d.test", i+1), 1))
	}
	for i, listen := range m.addresses {
		if listenByName {
			listen = "''"
		}
		stores = append(stores, m.start(storeLine+fmt.Sprintf("--id %d --data-dir s%[1]d --listen %s --peers 1=%s,2=%s", i+1, listen, addresses[0], addresses[1])))
	}
	return stores, addresses
}

func TestStoresWaitForTheirOwnNameAndThoseOfOthers(t *testing.T) {
	for _, own := range []bool{true, false} {
		t.Run(fmt.Sprint(own), func(t *testing.T) {
			m := newMachine(t)
			stores, addresses := m.startNamedStores(own)
			stores[0].await(map[bool]string{true: "until the name s1.test has an address", false: `store 2 at s2.test.*no such host`}[own])
			m.setNames("s1.test", "s2.test")
			stores[0].await("serves at")
			stores[1].await("serves at")
			m.mustTakeAPut(addresses[0])
		})
	}
}

func TestAStoreThatWaitsForItsNameCanBeStopped(t *testing.T) {
	m := newMachine(t)
	p := m.start(storeLine + "--id 1 --data-dir data --peers 1=never.test:7000")
	p.await("until the name never.test")
	p.stop(syscall.SIGTERM)
	if created := namesIn(t, m.dir); created != nil {
		t.Errorf("%v was created", created)
	}
}

// useProxy sets HTTPS_PROXY. The proxy answers with a status, and if it tunnels, it finds all hosts on this machine.
func (m *machine) useProxy(status int, tunnels bool) (requests *atomic.Int64) {
	requests = &atomic.Int64{}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		client, _, _ := http.NewResponseController(w).Hijack()
		defer client.Close()
		fmt.Fprintf(client, "HTTP/1.1 %d -\r\n\r\n", status)
		if !tunnels {
			return
		}
		if store, err := net.Dial("tcp", net.JoinHostPort(m.host(), r.URL.Port())); err == nil {
			go func() { io.Copy(store, client); store.Close() }()
			io.Copy(client, store)
		}
	}))
	m.t.Cleanup(server.Close)
	m.env = append(m.env, "HTTPS_PROXY="+server.URL)
	return requests
}

func TestAClusterFormsWithAProxyThatRefusesOrIsNeeded(t *testing.T) {
	for _, needed := range []bool{false, true} {
		t.Run(fmt.Sprint(needed), func(t *testing.T) {
			m := newMachine(t)
			requests := m.useProxy(map[bool]int{true: http.StatusOK, false: http.StatusForbidden}[needed], needed)
			if !needed {
				m.setNames("s1.test", "s2.test")
			}
			stores, addresses := m.startNamedStores(false)
			stores[0].await("serves at")
			stores[1].await("serves at")
			m.mustTakeAPut(addresses[1])
			if requests.Load() == 0 {
				t.Error("the proxy was not tried")
			}
		})
	}
}

func TestAProxyThatSwallowsConnectionsIsNamed(t *testing.T) {
	m := newMachine(t)
	m.useProxy(http.StatusOK, false)
	m.setNames("s1.test", "s2.test")
	stores, addresses := m.startNamedStores(false)
	stores[0].await(`HTTPS_PROXY names the proxy 127\.0\.0\.1:\d+: if it is not for stores, add s2.test to NO_PROXY`)
	code, said := m.run(ctlLine + "status --endpoints " + addresses[0])
	if code != cli.ExitFailed || !strings.Contains(said, "HTTPS_PROXY") || !strings.Contains(said, "add s1.test to NO_PROXY") {
		t.Errorf("code %d, %s", code, said)
	}
}

func TestAStoreDoesNotStartEmptyBesideItsMisreadFolder(t *testing.T) {
	for typed, c := range map[string]struct{ misread, meant string }{"~/store1": {"./~/store1", "$HOME/store1"}, "010": {"8", "010"}, "1.10": {"1.1", "1.10"}} {
		t.Run(typed, func(t *testing.T) {
			m := newMachine(t)
			address := freeAddress(t)
			line := storeLine + "--id 1 --peers 1=" + address
			configured := line + " --config " + writeFile(t, "store.yaml", "data-dir: "+typed+"\n")
			p := m.start(line + " --data-dir " + c.misread)
			p.await("serves at")
			m.mustTakeAPut(address)
			p.stop(syscall.SIGTERM)
			mustHaveCity := func(warned bool) {
				p := m.start(configured)
				p.await("serves at")
				city := m.mustRun(ctlLine + "get city --endpoints " + address)
				if p.stop(syscall.SIGTERM); !strings.HasPrefix(city, "Oslo") || strings.Contains(p.printed(), "rename that folder") != warned {
					t.Errorf("the city is %q, and it printed: %s", city, p.printed())
				}
			}
			mustHaveCity(true)
			m.mustRun("cp -r " + c.misread + " " + c.meant)
			if code, said := m.run(configured); code != cli.ExitUsage || !strings.Contains(said, "write the whole path of the right one") {
				t.Errorf("with both folders: code %d, %s", code, said)
			}
			m.mustRun("rm -r " + c.misread)
			mustHaveCity(false)
		})
	}
}

func TestTheFolderOfAnotherStoreIsNoMisreading(t *testing.T) {
	m := newMachine(t)
	for id, name := range map[int]string{1: "1.1", 10: "1.10"} {
		for range 2 {
			p := m.start(storeLine + fmt.Sprintf("--id %d --peers %[1]d=%s --config %s", id, freeAddress(t), writeFile(t, "store.yaml", "data-dir: "+name)))
			p.await("serves at")
			p.stop(syscall.SIGTERM)
		}
	}
	if created := namesIn(t, m.dir); !slices.Equal(created, []string{"1.1", "1.10"}) {
		t.Errorf("%v were created", created)
	}
}

func TestSettingsPastALimitAreRefusedInLittleMemory(t *testing.T) {
	m := newMachine(t)
	aliases := "id: &a " + strings.Repeat("x", 500_000) + "\npeers: [" + strings.Repeat("*a,", 3000) + "]"
	for _, c := range []struct{ text, want string }{
		{"id: " + strings.Repeat("[", 50_000), "at most 32 levels"},
		{"id: " + strings.Repeat("{a:\n ", 50_000), "at most 32 levels"},
		{strings.Repeat("- ", 50_000), "at most 32 levels"},
		{"id: [" + strings.Repeat("a,", 100_000) + "]", "at most 10000 names"},
		{strings.Repeat("# x\n", 300_000), "more than 1 MiB"},
		{strings.Repeat("[", 1<<20), "at most 32 levels"},
		{strings.Repeat("a", 500_000) + ": [" + strings.Repeat("1,", 4000) + "]", "at most 100 bytes"},
		{aliases, "longer than 1 MiB"},
		{"id: &a [x,x]\npeers: &b [*a,*a]\n", "must be a scalar"},
	} {
		p := m.start(`ulimit -d 300000; exec "$raftplay" store --config ` + writeFile(t, "store.yaml", c.text))
		if p.exitCode() != cli.ExitUsage || !strings.Contains(p.printed(), c.want) {
			t.Errorf("%.20q: %v, %s", c.text, p.command.ProcessState, p.printed())
		}
		clitest.CheckOneSentence(t, c.want, strings.ReplaceAll(p.printed(), os.TempDir(), ""))
	}
}
