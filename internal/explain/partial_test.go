package explain

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"raftplay/internal/explain/logtime"
)

// checkPartly checks what may be said if only a part of the logs is there: nothing that is wrong.
func checkPartly(t *testing.T, what string, truth incident, changes []Change) {
	t.Helper()
	want := expectedCauses[truth.Incident]
	for _, c := range changes {
		if c.At == 0 {
			continue // the next leader may be in a log that is missing
		}
		i := slices.IndexFunc(truth.Leaders, func(l leaderInLogs) bool {
			return l.Term == c.Term
		})
		if i == 0 && c.From == "" {
			continue // the logs begin too late to show that the cluster was new
		}
		if i < 1 {
			t.Errorf("%s: there was no change in term %d", what, c.Term)
			continue
		}
		if !slices.Contains(c.Causes, want[i-1]) && !slices.Contains(c.Causes, Unknown) {
			t.Errorf("%s: %s → %s, causes %v, but it was %s\n%s", what, c.From, c.To, c.Causes, want[i-1], c.Reason)
		}
	}
}

func TestMissingLogs(t *testing.T) {
	found, possible := 0, 0
	for _, name := range someIncidents(t) {
		truth, logs := readIncident(t, name)
		members := slices.Sorted(maps.Keys(logs))
		for subset := 1; subset < 1<<len(members)-1; subset++ {
			some := map[string][]byte{}
			for i, m := range members {
				if subset>>i&1 == 1 {
					some[m] = logs[m]
				}
			}
			changes := explainLogs(some)
			checkPartly(t, fmt.Sprint(name, slices.Sorted(maps.Keys(some))), truth, changes)
			found, possible = found+len(changes), possible+len(truth.Leaders)-1
		}
	}
	t.Logf("%d of %d changes found", found, possible)
	if found < possible*8/10 {
		t.Errorf("only %d of %d changes found", found, possible)
	}
}

// TestLostLeader cuts the logs before there is a new leader.
func TestLostLeader(t *testing.T) {
	for name, c := range map[string]struct {
		until string
		want  Cause
	}{
		"quorum-lost":   {"2026-12-17T16:54:58", QuorumLost},
		"leader-killed": {"2026-12-17T16:51:40.679", Killed},
		"control":       {"2026-12-17T16:57:00", ""},
	} {
		_, logs := readIncident(t, name)
		for m, log := range logs {
			var early []byte
			for line := range bytes.Lines(log) {
				if _, at, _ := bytes.Cut(line, []byte(`"ts":"`)); string(at[:min(len(at), len(c.until))]) < c.until {
					early = append(early, line...)
				}
			}
			logs[m] = early
		}
		changes := explainLogs(logs)
		if c.want == "" && len(changes) == 0 {
			continue
		}
		if len(changes) != 1 || changes[0].At != 0 || changes[0].To != "" || changes[0].Term != 2 || changes[0].Causes[0] != c.want {
			t.Errorf("%s: %s", name, brief(changes))
		}
	}
}

// TestDisturbed is what etcd without pre-vote writes when a follower has been cut off for some time and comes back.
func TestDisturbed(t *testing.T) {
	const leader, follower = "238d4100ce51272a", "d472e79cd43a0190"
	logs := map[string][]byte{}
	line := func(member, at, message string) {
		message = strings.NewReplacer("LEADER", leader, "FOLLOWER", follower).Replace(message)
		logs[member] = fmt.Appendf(logs[member], `{"level":"info","ts":"2026-12-17T16:52:%sZ","msg":"%s"}`+"\n", at, message)
	}
	line("m1", "00.0", "LEADER became leader at term 2")
	line("m2", "00.1", "raft.node: FOLLOWER elected leader LEADER at term 2")
	for term := 2; term < 6; term++ {
		line("m2", fmt.Sprintf("%02d.0", 10+2*term), fmt.Sprintf("FOLLOWER is starting a new election at term %d", term))
		line("m2", fmt.Sprintf("%02d.0", 10+2*term), fmt.Sprintf("FOLLOWER became candidate at term %d", term+1))
	}
	line("m1", "21.0", "LEADER [logterm: 2, index: 9, vote: LEADER] ignored MsgVote from FOLLOWER [logterm: 2, index: 5] at term 2: lease is not expired (remaining ticks: 9)")
	line("m1", "21.1", "LEADER [term: 2] received a MsgAppResp message with higher term from FOLLOWER [term: 6]")
	line("m1", "21.1", "LEADER became follower at term 6")
	line("m1", "21.1", "raft.node: LEADER lost leader LEADER at term 6")
	line("m1", "22.5", "LEADER became candidate at term 7")
	line("m1", "22.6", "LEADER became leader at term 7")
	line("m2", "22.6", "raft.node: FOLLOWER elected leader LEADER at term 7")
	changes := explainLogs(logs) // the first election counts, because no line says that the cluster was new
	if len(changes) != 2 || changes[1].From != leader || changes[1].To != leader || !slices.Equal(changes[1].Causes, []Cause{Disturbed}) ||
		changes[1].WithoutLeader != 1500*time.Millisecond {
		t.Errorf("%s", brief(changes))
	}
}

func TestDamagedLogs(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, name := range someIncidents(t) {
		truth, logs := readIncident(t, name)
		whole := explainLogs(logs)
		for round := range 5 {
			cut := map[string][]byte{}
			for _, m := range slices.Sorted(maps.Keys(logs)) {
				log := logs[m]
				cut[m] = log[random.IntN(len(log)/2):][:random.IntN(len(log)/2)]
			}
			checkPartly(t, fmt.Sprint(name, ", truncated, round ", round), truth, explainLogs(cut))
		}
		if strings.Contains(name, "3.4") {
			continue // its lines have no complete times
		}
		shuffled := map[string][]byte{}
		for m, log := range logs {
			lines := bytes.SplitAfter(log, []byte("\n"))
			slices.Reverse(lines[:len(lines)-1])
			shuffled[m] = bytes.Join(lines, nil)
		}
		sameChanges(t, name+", newest first", whole, explainLogs(shuffled))
	}
}

func sameChanges(t *testing.T, what string, want, got []Change) {
	t.Helper()
	ok := len(want) == len(got)
	for i := 0; ok && i < len(want); i++ {
		ok = want[i].From == got[i].From && want[i].To == got[i].To && want[i].Term == got[i].Term && want[i].Causes[0] == got[i].Causes[0] &&
			logtime.Duration(want[i].At-got[i].At).Abs() < 100*time.Millisecond
	}
	if !ok {
		t.Errorf("%s: got %s\nwant %s", what, brief(got), brief(want))
	}
}

func brief(changes []Change) string {
	text := ""
	for _, c := range changes {
		text += fmt.Sprintf("%s %s→%s term %d %v; ", FormatTime(c.At), c.From, c.To, c.Term, c.Causes)
	}
	return text
}

func TestFilteredLogs(t *testing.T) {
	_, logs := readIncident(t, "leader-sigterm")
	filtered := func(word string) *Logs {
		l := &Logs{}
		for m, log := range logs {
			f := l.File(m)
			for line := range bytes.Lines(log) {
				if bytes.Contains(line, []byte(word)) {
					f.Write(line)
				}
			}
			f.Close()
		}
		return l
	}
	if changes := filtered(`"logger":"raft"`).Changes(); len(changes) != 1 || !slices.Contains(changes[0].Causes, Stopped) {
		t.Errorf("only lines of raft: %s", brief(changes))
	}
	warnings := filtered(`"level":"warn"`)
	if changes := warnings.Changes(); len(changes) != 0 || !strings.Contains(strings.Join(warnings.Notes(nil), " "), "do not show who leads") {
		t.Errorf("only warnings: %q", warnings.Notes(nil))
	}
}

func TestWrongClock(t *testing.T) {
	for _, name := range someIncidents(t) {
		_, logs := readIncident(t, name)
		want := explainLogs(logs)
		for m := range logs {
			changed := maps.Clone(logs)
			for _, hour := range []string{"17", "16"} { // one hour ahead
				next := map[string]string{"17": "18", "16": "17"}[hour]
				for _, before := range []string{"2026-12-17T", "2026-12-17 ", "2026/12/17 "} {
					changed[m] = bytes.ReplaceAll(changed[m], []byte(before+hour+":"), []byte(before+next+":"))
				}
			}
			sameChanges(t, name+", clock of "+m, want, explainLogs(changed))
		}
	}
}

func TestSeveralClusters(t *testing.T) {
	// The same members, in clusters that were started one after the other.
	_, first := readIncident(t, "leader-killed")
	_, second := readIncident(t, "leader-frozen")
	logs := map[string][]byte{}
	for m := range first {
		logs["first/"+m], logs["second/"+m] = first[m], second[m]
	}
	sameChanges(t, "one after the other", append(explainLogs(first), explainLogs(second)...), explainLogs(logs))

	// Different members at the same time.
	others := map[string][]byte{}
	for m, log := range second {
		for _, id := range []string{"238d4100ce51272a", "d472e79cd43a0190", "5c1726035c5fa1ec"} {
			log = bytes.ReplaceAll(log, []byte(id), []byte("1"+id[1:]))
		}
		for old, other := range map[string]string{"2561775234760910634": "1264738394933766954", "15308552744147222928": "1473497219871293840", "6635814371830243820": "1591701538387378668"} {
			log = bytes.ReplaceAll(log, []byte(old), []byte(other))
		}
		others[m] = bytes.ReplaceAll(log, []byte("T16:52:"), []byte("T16:51:"))
	}
	for m := range first {
		logs["second/"+m] = others[m]
	}
	if changes := explainLogs(logs); len(changes) != 2 || changes[0].Causes[0] != Frozen || changes[1].Causes[0] != Killed {
		t.Errorf("at the same time: %+v", changes)
	}
}

// TestPrefixes reads the logs of all members from one stream, as kubectl logs, container runtimes and journalctl write them.
func TestPrefixes(t *testing.T) {
	for _, name := range []string{"leader-killed", "leader-sigterm", "leader-frozen", "quorum-lost", "leader-killed@3.4.23"} {
		_, logs := readIncident(t, name)
		want := explainLogs(logs)
		for what, prefix := range map[string]func(member string) string{
			"kubectl --prefix":           func(m string) string { return "[pod/etcd-" + m + "/etcd] " },
			"journalctl":                 func(m string) string { return "Dec 17 16:52:11 host-" + m + " etcd[812]: " },
			"journalctl -o short-iso":    func(m string) string { return "2026-12-17T16:52:11+0000 host-" + m + " k3s[812]: " },
			"kubectl --prefix and times": func(m string) string { return "[pod/etcd-" + m + "/etcd] 2026-12-17T16:52:11.123456789Z " },
		} {
			if strings.Contains(name, "3.4") && what != "kubectl --prefix" {
				continue // the times in the prefixes are not real
			}
			var mixed bytes.Buffer
			rest := map[string][][]byte{}
			for m, log := range logs {
				rest[m] = bytes.SplitAfter(log, []byte("\n"))
			}
			for line := 0; line < 300; line++ {
				for _, m := range slices.Sorted(maps.Keys(rest)) {
					if line < len(rest[m]) && len(rest[m][line]) > 0 {
						mixed.WriteString(prefix(strings.TrimSuffix(m, ".log")))
						mixed.Write(rest[m][line])
					}
				}
			}
			sameChanges(t, name+", "+what, want, explainLogs(map[string][]byte{"all": mixed.Bytes()}))
		}
	}
}

// TestJournal reads the logs of an etcd 3.4 that systemd has started: the journal has the time, and most lines have no other.
func TestJournal(t *testing.T) {
	_, logs := readIncident(t, "leader-killed@3.4.23")
	for _, format := range []string{"2006-01-02T15:04:05.000000+0000", "2006-01-02T15:04:05+0000", time.Stamp} {
		var l Logs
		l.Now = time.Date(2027, 1, 5, 0, 0, 0, 0, time.UTC).UnixMicro()
		for _, m := range slices.Sorted(maps.Keys(logs)) {
			f := l.File(m)
			at := time.Date(2026, 12, 17, 16, 58, 41, 0, time.UTC)
			for line := range strings.Lines(string(logs[m])) {
				if strings.HasPrefix(line, "2026") {
					at, _ = time.Parse("2006-01-02 15:04:05.000000", line[:26])
					_, line, _ = strings.Cut(line, ": ")
				} else if raft, ok := strings.CutPrefix(line, "raft"); ok {
					if second, _ := time.Parse("2006/01/02 15:04:05", raft[:19]); second.After(at) {
						at = second
					}
					_, line, _ = strings.Cut(raft, ": ")
				}
				fmt.Fprintf(f, "%s host-%s etcd[7]: %s", at.Format(format), m, line)
			}
			f.Close()
		}
		if got := l.Changes(); len(got) != 1 || got[0].To != "m2" || got[0].Causes[0] != Killed || FormatTime(got[0].At)[:18] != "2026-12-17T16:58:5" {
			t.Errorf("%s: %s", format, brief(got))
		}
	}
}

func TestOtherFiles(t *testing.T) {
	var l Logs
	for name, content := range map[string]string{
		"text": "It was a dark and stormy night.\n\n\n", "json": "{\"a\": 1}\n{\"level\":\"info\"}\n", "empty": "", "binary": "\x00\x1f\xff{[]\n[pod/\n: \n",
		"short": "2026-12-17T16:52:11\nraft\n{\nDec 17 16:52:11 \n[pod/a] \n2026-12-17T16:52:11Z stderr \n",
	} {
		f := l.File(name)
		for _, c := range []byte(content) {
			f.Write([]byte{c})
		}
		f.Close()
	}
	if changes := l.Changes(); len(changes) != 0 || len(l.Unrecognized()) != 5 {
		t.Errorf("%+v, %v", changes, l.Unrecognized())
	}
}

func BenchmarkRead(b *testing.B) {
	var all []byte
	for _, name := range incidentNames(b) {
		_, logs := readIncident(b, name)
		for _, m := range slices.Sorted(maps.Keys(logs)) {
			all = append(all, logs[m]...)
		}
	}
	b.SetBytes(int64(len(all)))
	for b.Loop() {
		var l Logs
		f := l.File("log")
		for part := range slices.Chunk(all, 256<<10) {
			f.Write(part)
		}
		f.Close()
	}
}
