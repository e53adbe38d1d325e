//go:build unix

package trouble_test

import (
	"bytes"
	"cmp"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"raftplay/internal/explain"
	"raftplay/internal/explain/trouble"
	"raftplay/internal/testing/loopback"
	"raftplay/internal/testing/skip"
)

// advised is a command, and the kind of finding for which it is advised.
type advised struct{ kind, command string }

var etcdCommand = regexp.MustCompile("`(etcd[cu]tl [^`]*)`")

func commandsIn(text string) (commands []string) {
	for _, groups := range etcdCommand.FindAllStringSubmatch(text, -1) {
		commands = append(commands, groups[1])
	}
	return commands
}

// advice waits until the real logs show a kind of trouble, and returns the commands that the answer advises. provoke may be nil.
func (c *cluster) advice(kind string, provoke func(timeout time.Duration)) (commands []string) {
	c.Helper()
	c.await("advice about "+kind, func(timeout time.Duration) bool {
		if provoke != nil {
			provoke(timeout)
		}
		findings, _ := c.explain()
		return slices.ContainsFunc(findings, func(f explain.Finding) bool {
			commands = commandsIn(strings.Join(f.Advice, " "))
			return f.Kind == kind && commands != nil
		})
	})
	return commands
}

// follow runs the advised commands in their order. After each, its step does what the advice says in words.
func (c *cluster) follow(kind string, steps ...func(output string)) {
	c.Helper()
	commands := c.advice(kind, nil)
	if len(commands) != len(steps) {
		c.Fatalf("the scenario has %d steps for %q", len(steps), commands)
	}
	for i, command := range commands {
		steps[i](c.must(command))
		c.ran.Store(advised{kind, command}, true)
	}
}

func (c *cluster) prints(pattern string) func(string) {
	return func(output string) { c.find(pattern, output) }
}

func succeeds(string) {}

func (c *cluster) readRevision(status string) {
	c.values["REVISION"] = c.find(`"revision":(\d+)`, status)
}

// rejoin starts the affected member with the settings that `member add` has printed. It prints none if it has timed out.
func (c *cluster) rejoin(output string) {
	settings := regexp.MustCompile(`ETCD_\w+=\S+`).FindAllString(strings.ReplaceAll(output, `"`, ""), -1)
	if alreadyDone.MatchString(output) {
		settings = []string{existing}
	}
	c.startEmpty(settings...)
}

// alter stops the affected member, changes a value in some of its files, and starts it again.
func (c *cluster) alter(pattern string) {
	c.affected.stop(syscall.SIGTERM)
	names, _ := filepath.Glob(filepath.Join(c.affected.data, pattern))
	for _, name := range names {
		content, err := os.ReadFile(name)
		c.check(err)
		c.check(os.WriteFile(name, bytes.ReplaceAll(content, []byte(value), []byte(strings.ToUpper(value))), 0o600))
	}
	c.start(c.affected)
}

// restarting starts the affected member empty until it fails in a way: after an election, or if the others answer late, it may get through.
func (c *cluster) restarting(kind string, settings ...string) {
	c.startEmpty(settings...)
	c.advice(kind, func(timeout time.Duration) {
		if c.affected.hasEnded() || c.try(c.affected.put(), timeout) {
			c.startEmpty(settings...)
		}
	})
	c.affected.stop(os.Kill)
}

func distinct(pattern, text string) int {
	return len(slices.Compact(slices.Sorted(slices.Values(regexp.MustCompile(pattern).FindAllString(text, -1)))))
}

const existing = "ETCD_INITIAL_CLUSTER_STATE=existing"

// scenarios each bring a cluster into a trouble and follow the advice. Afterwards, every member must accept writes.
var scenarios = map[string]func(*cluster){
	"the majority is down": majorityDown,
	"a member has lost its log": func(c *cluster) {
		c.form(3)
		c.restarting("log_lost", existing)
		c.follow("log_lost", succeeds, c.rejoin)
	},
	"a member is bootstrapped twice": func(c *cluster) {
		c.form(3)
		c.restarting("already_bootstrapped")
		c.follow("already_bootstrapped", succeeds, c.rejoin)
	},
	"a log is damaged": func(c *cluster) {
		c.form(3)
		c.alter("member/wal/*.wal")
		c.follow("damaged_data", succeeds, c.rejoin)
	},
	"a member has begun a cluster of its own": func(c *cluster) {
		c.form(3)
		c.startEmpty("ETCD_INITIAL_CLUSTER=m3=" + c.affected.peer)
		c.follow("cluster_id_mismatch", func(status string) {
			if distinct(`"cluster_id":\d+`, status) != 2 {
				c.Errorf("want two clusters in %s", status)
			}
		}, succeeds, c.rejoin)
	},
	"a member was removed, and comes back without being added": func(c *cluster) {
		c.form(3)
		c.must("etcdctl member remove ID")
		c.advice("member_removed", nil)
		c.restarting("wrong_members", existing)
		c.follow("wrong_members", c.prints("m2, "+c.members[1].peer))
		c.follow("member_removed", c.rejoin)
	},
	"a learner never starts": func(c *cluster) {
		c.form(1)
		url := "http://" + loopback.Addresses(c, 1)[0]
		c.must("etcdctl member add m2 --learner --peer-urls " + url)
		c.values["ID"] = c.find(`(\w+), unstarted`, c.must("etcdctl member list"))
		c.advice("learner_behind", c.asClient("etcdctl member promote ID"))
		c.follow("learner_behind", c.prints(url), succeeds)
	},
	"the database is full": func(c *cluster) {
		c.form(3, "ETCD_QUOTA_BACKEND_BYTES=600000")
		fill := c.asClient("etcdctl put large " + strings.Repeat("x", 100_000)) // Not every version of etcd logs its alarm.
		c.await("the alarm", func(timeout time.Duration) bool {
			fill(timeout)
			return strings.Contains(c.output, "space exceeded") && strings.Contains(c.must("etcdctl alarm list"), "NOSPACE")
		})
		c.follow("no_space", c.readRevision, succeeds, succeeds, succeeds)
	},
	"a member has other data": func(c *cluster) {
		c.form(3, "ETCD_CORRUPT_CHECK_TIME=1s", "ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME=1s")
		c.readRevision(c.must("etcdctl get key -w json"))
		c.alter("member/snap/db")
		c.await("the alarm", func(time.Duration) bool { return strings.Contains(c.must("etcdctl alarm list"), "CORRUPT") })
		c.follow("corruption", func(hashes string) {
			if own := c.find(c.affected.client+`, (\d+)`, hashes); strings.Count(hashes, own) != 1 {
				c.Errorf("the hash of m3 does not differ:\n%s", hashes)
			}
			c.must("etcdctl member remove ID")
			c.rejoin(c.must("etcdctl member add NAME --peer-urls URL"))
		}, succeeds)
	},
}

// asClient runs a command, and adds its errors to the logs.
func (c *cluster) asClient(command string) func(time.Duration) {
	return func(timeout time.Duration) {
		c.try(command, timeout)
		c.check(os.WriteFile(filepath.Join(c.dir, "client.log"), []byte(c.output), 0o600))
	}
}

func majorityDown(c *cluster) {
	c.form(3)
	survivor := c.members[0]
	for _, m := range c.members[1:] {
		m.stop(os.Kill)
	}
	probe := func(timeout time.Duration) (exists bool) { // Old versions lack it.
		response, err := (&http.Client{Timeout: timeout}).Get(survivor.client + "/readyz")
		if err != nil {
			return true
		}
		defer response.Body.Close()
		return response.StatusCode != http.StatusNotFound
	}
	c.await("no leader", func(time.Duration) bool {
		findings, _ := c.explain()
		return slices.ContainsFunc(findings, func(f explain.Finding) bool { return f.Kind == "no_leader" })
	})
	run := func(kind string, commands []string) {
		for _, command := range commands {
			c.await(command, func(timeout time.Duration) bool {
				c.try(command, timeout) // It fails for the members that are down, and must still show the survivor.
				return regexp.MustCompile(survivor.client + ` .*etcdserver: no leader`).MatchString(c.output)
			})
			c.ran.Store(advised{kind, command}, true)
		}
	}
	// These logs show that the others refuse connections. This is the advice for an excerpt that does not.
	run("no_leader", commandsIn(trouble.NoLeader.Advice(trouble.Etcd).Next))
	run("client_errors", c.advice("client_errors", c.asClient(survivor.put())))
	if hasReadyz := probe(time.Second); hasReadyz {
		run("failed_requests", c.advice("failed_requests", func(timeout time.Duration) { probe(timeout) }))
	}
	for _, m := range c.members[1:] {
		c.start(m)
	}
}

func TestAdvisedCommandsWorkInTheirTrouble(t *testing.T) {
	skip.Long(t)
	var ran sync.Map
	var passed atomic.Int64
	var group errgroup.Group // They mostly wait, so more of them run at once than t.Parallel allows.
	group.SetLimit(5)
	programs := install(t)
	for name, scenario := range scenarios {
		group.Go(func() error {
			t.Run(name, func(t *testing.T) {
				c := &cluster{T: t, programs: programs, dir: t.TempDir(), ran: &ran}
				scenario(c)
				c.awaitWrites()
				passed.Add(1)
			})
			return nil
		})
	}
	if _ = group.Wait(); int(passed.Load()) < len(scenarios) {
		return // Some have failed, or were not chosen.
	}
	for place, all := range allAdvised(t) {
		for _, a := range all {
			if _, found := ran.Load(a); !found {
				t.Errorf("%s advises `%s`, but no scenario runs that in the trouble %q", place, a.command, a.kind)
			}
		}
	}
}

// allAdvised returns the commands of the catalogue, and those in any other text about etcd, by where they are. Other code may only
// advise what works without a leader. The manual may also quote the catalogue.
func allAdvised(t *testing.T) map[string][]advised {
	all, kinds := map[string][]advised{}, map[string]string{}
	add := func(place, kind, text string) {
		for _, command := range commandsIn(text) {
			kinds[command] = cmp.Or(kinds[command], kind)
			all[place] = append(all[place], advised{cmp.Or(kind, kinds[command]), command})
		}
	}
	for program := range trouble.K3s + 1 {
		for _, which := range trouble.All {
			add("the catalogue", which.Kind, which.Advice(program).Next)
		}
		for cause := range trouble.CauseGuides {
			add("the catalogue", string(cause), program.AdviceFor(cause).Next)
		}
	}
	for _, pattern := range []string{"internal/explain/*/*.go", "server/internal/view/etcd/*.go", "docs/*.md"} {
		names, _ := filepath.Glob(filepath.Join(root, pattern))
		for _, name := range slices.DeleteFunc(names, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
			text, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			if folder := filepath.Base(filepath.Dir(name)); folder == "docs" || folder == "trouble" {
				add(name, "", string(text))
			} else {
				add(name, "no_leader", string(text))
			}
		}
	}
	return all
}
