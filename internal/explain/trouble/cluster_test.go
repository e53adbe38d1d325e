//go:build unix

package trouble_test

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"raftplay/internal/explain"
	"raftplay/internal/testing/loopback"
)

var etcdFolder = flag.String("etcd", "", "a `folder` with another etcd and etcdctl than those of .ci/tools/etcd")

const root = "../../.."

// programs are the paths of etcd and etcdctl.
type programs struct{ etcd, etcdctl string }

// install builds the pinned version. Those of distributions are too old: up to 3.4, more commands work without a leader.
func install(t *testing.T) programs {
	if *etcdFolder != "" {
		return programs{filepath.Join(*etcdFolder, "etcd"), filepath.Join(*etcdFolder, "etcdctl")}
	}
	build := func(tool string) string {
		command := exec.Command("go", "tool", "-n", tool)
		command.Dir, command.Stderr = root+"/.ci/tools/etcd", t.Output()
		path, err := command.Output()
		if err != nil {
			t.Fatalf("cannot build etcd's %s: %v", tool, err)
		}
		return strings.TrimSpace(string(path))
	}
	return programs{build("server"), build("etcdctl")}
}

// cluster is real members. Troubles affect the last one, and commands go to the first.
type cluster struct {
	*testing.T
	programs
	dir      string
	members  []*member
	affected *member
	// values fill the placeholders of commands, and output is that of the latest one.
	values map[string]string
	output string
	ran    *sync.Map // of advised
}

type member struct {
	name, client, peer, data string
	settings                 []string // as variables; the last one of a name counts
	process                  *exec.Cmd
	ended                    chan struct{}
}

// form starts the members, and waits until all of them accept writes.
func (c *cluster) form(count int, settings ...string) {
	var peers, clients []string
	for addresses := range slices.Chunk(loopback.Addresses(c, 2*count), 2) {
		name := fmt.Sprint("m", len(c.members)+1)
		m := &member{name: name, client: "http://" + addresses[0], peer: "http://" + addresses[1], data: filepath.Join(c.dir, name)}
		c.members, c.affected, peers, clients = append(c.members, m), m, append(peers, name+"="+m.peer), append(clients, m.client)
	}
	for _, m := range c.members {
		m.settings = append([]string{
			"ETCD_NAME=" + m.name, "ETCD_DATA_DIR=" + m.data, "ETCD_LISTEN_CLIENT_URLS=" + m.client, "ETCD_ADVERTISE_CLIENT_URLS=" + m.client,
			"ETCD_LISTEN_PEER_URLS=" + m.peer, "ETCD_INITIAL_ADVERTISE_PEER_URLS=" + m.peer, "ETCD_INITIAL_CLUSTER=" + strings.Join(peers, ","),
			"ETCD_UNSAFE_NO_FSYNC=true",
		}, settings...)
		c.start(m)
		c.Cleanup(func() { m.stop(os.Kill) })
	}
	c.awaitWrites()
	c.values = map[string]string{"A,B,C": strings.Join(clients, ","), "NAME": c.affected.name, "URL": c.affected.peer}
	c.values["ID"] = c.find(`(\w+), started, `+c.affected.name, c.must("etcdctl member list"))
}

func (c *cluster) check(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

func (c *cluster) start(m *member, settings ...string) {
	log, err := os.OpenFile(m.data+".log", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	c.check(err)
	defer log.Close()
	process, ended := exec.Command(c.etcd), make(chan struct{})
	process.Env, process.Stderr = slices.Concat(m.settings, settings), log
	c.check(process.Start())
	m.process, m.ended = process, ended
	go func() {
		_ = process.Wait()
		close(ended)
	}()
}

func (m *member) stop(signal os.Signal) {
	_ = m.process.Process.Signal(signal) // It may have ended by itself.
	<-m.ended
}

func (m *member) hasEnded() bool {
	select {
	case <-m.ended:
		return true
	default:
		return false
	}
}

// startEmpty starts the affected member again, without its data.
func (c *cluster) startEmpty(settings ...string) {
	c.affected.stop(os.Kill)
	c.check(os.RemoveAll(c.affected.data))
	c.start(c.affected, settings...)
}

// await polls a condition, and gives its commands more time in each round.
func (c *cluster) await(what string, holds func(timeout time.Duration) bool) {
	c.Helper()
	const waitMax = 2 * time.Minute
	for start := time.Now(); !holds(time.Second + time.Since(start)/4); time.Sleep(200 * time.Millisecond) {
		if time.Since(start) > waitMax {
			_, report := c.explain()
			c.Fatalf("waited in vain for %s. The last command printed:\n%s\nThe logs show:\n%s", what, c.output, report)
		}
	}
}

// try runs a command of etcdctl, and reports whether it has succeeded.
func (c *cluster) try(command string, timeout time.Duration) bool {
	words := strings.Fields(command)
	for i, word := range words {
		words[i] = cmp.Or(c.values[word], word)
	}
	process := exec.Command(c.etcdctl, words[1:]...)
	process.Env = []string{"ETCDCTL_COMMAND_TIMEOUT=" + timeout.String(), "ETCDCTL_DIAL_TIMEOUT=" + timeout.String()}
	if !slices.Contains(words, "--endpoints") {
		process.Env = append(process.Env, "ETCDCTL_ENDPOINTS="+c.members[0].client)
	}
	output, err := process.CombinedOutput()
	c.output = string(output)
	return err == nil
}

var (
	unknownOutcome = regexp.MustCompile(`timed out|deadline exceeded|leader changed`)
	alreadyDone    = regexp.MustCompile(`member not found|already exists|has been compacted|too many learner`)
)

// must repeats a command until it succeeds, and returns its output. etcd refuses to change members that have just connected, and on a
// busy machine, a command may time out and still take effect.
func (c *cluster) must(command string) string {
	c.Helper()
	mayBeDone := false
	c.await(command, func(timeout time.Duration) bool {
		isDone := c.try(command, 5*timeout) || mayBeDone && alreadyDone.MatchString(c.output)
		mayBeDone = mayBeDone || unknownOutcome.MatchString(c.output)
		return isDone
	})
	return c.output
}

const value = "a-value-to-find-on-disk"

func (m *member) put() string { return "etcdctl --endpoints " + m.client + " put key " + value }

func (c *cluster) awaitWrites() {
	c.Helper()
	for _, m := range c.members {
		c.await("a write through "+m.name, func(timeout time.Duration) bool {
			if m.hasEnded() { // as a service manager does: the others may not all have heard of a new member yet
				c.start(m, m.process.Env...)
			}
			return c.try(m.put(), timeout)
		})
	}
}

// find returns the group of a pattern that must be in a text.
func (c *cluster) find(pattern, text string) string {
	c.Helper()
	groups := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if groups == nil {
		c.Fatalf("want %s in:\n%s", pattern, text)
	}
	return groups[len(groups)-1]
}

func (c *cluster) explain() ([]explain.Finding, string) {
	var logs explain.Logs
	names, _ := filepath.Glob(filepath.Join(c.dir, "*.log"))
	for _, name := range names {
		text, err := os.ReadFile(name)
		c.check(err)
		file := logs.File(filepath.Base(name))
		_, err = file.Write(text)
		c.check(errors.Join(err, file.Close()))
	}
	findings, report := logs.Findings(logs.Changes()), &strings.Builder{}
	c.check(logs.WriteFindings(report, findings))
	return findings, report.String()
}
