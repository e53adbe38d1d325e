package logline

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

var now = time.Date(2026, 12, 26, 0, 0, 0, 0, time.UTC).UnixMicro()

// describe writes what a line says, without its place and writer.
func describe(l *Line) string {
	text := []string{"bare", "json", "console", "capnslog", "standard", "glog", "logfmt", "bracketed", "old", "hclog"}[l.Format]
	if l.Level != NoLevel {
		text += " " + " DIWEF"[l.Level:l.Level+1]
	}
	if l.At != 0 {
		text += " " + strings.TrimPrefix(time.UnixMicro(l.At).UTC().Format("2006-01-02T15:04:05.999999"), "2026-04-07T")
	}
	for i, set := range []bool{l.Coarse, l.NoYear, l.Cut} {
		if set {
			text += []string{" coarse", " noyear", " cut"}[i]
		}
	}
	if len(l.Logger)+len(l.Caller) > 0 {
		text += fmt.Sprintf(" (%s@%s)", l.Logger, l.Caller)
	}
	text += fmt.Sprintf(" <%s>", l.Message)
	for key, value := range l.Fields() {
		text += fmt.Sprintf(" %s=%s", key, value)
	}
	return text
}

// readAll returns a description of each line in text, after its writer if it has one.
func readAll(text string) string {
	var lines []string
	r := NewReader(now, func(l *Line) {
		line := describe(l)
		if len(l.Origin) > 0 {
			line = fmt.Sprintf("%s/%s: %s", l.Origin, l.Host, line)
		}
		if l.Lines != 1 {
			line += fmt.Sprintf(" in %d", l.Lines)
		}
		lines = append(lines, line)
	})
	r.Write([]byte(text))
	r.Close()
	return strings.Join(lines, "\n")
}

// check reads each text in cases and compares the lines with the string after it.
func check(t *testing.T, cases ...string) {
	t.Helper()
	for i := 0; i < len(cases); i += 2 {
		if got := readAll(cases[i]); got != cases[i+1] {
			t.Errorf("%s\n got: %s\nwant: %s", cases[i], got, cases[i+1])
		}
	}
}

const (
	zap      = `{"level":"info","ts":"2026-04-07T09:00:01.5Z","msg":"a1 became leader at term 12"}`
	zapRead  = `json I 09:00:01.5 <a1 became leader at term 12>`
	capn     = `2026-04-07 09:00:01.500000 W | rafthttp: lost peer b2`
	capnRead = `capnslog W 09:00:01.5 (rafthttp@) <lost peer b2>`
	tikv     = `[2026/04/07 17:00:01.500 +08:00] [INFO] [raft.rs:1] ["became leader"] [term=12]`
	tikvRead = `bracketed I 09:00:01.5 (@raft.rs:1) <became leader> term=12`
)

func TestFormatsAreRead(t *testing.T) {
	check(t,
		zap, zapRead, capn, capnRead, tikv, tikvRead,
		`{ "M": "a \u003e \ud83d\ude00", "n": 1, "L": "WARN", "T": 1775552401.1234, "o": {"a": ["}"]}, "message": "x" }`,
		`json W 09:00:01.1234 <a > 😀> n=1 o={"a": ["}"]} message=x`,
		`{"level":"INFO","caller":"raft.rs:1","message":"voted","time":"2026/04/07 17:00:01.500 +08:00","term":3}`,
		`json I 09:00:01.5 (@raft.rs:1) <voted> term=3`,
		`{"@level":"warn","@message":"no leader","@module":"agent.raft","@timestamp":"2026-04-07T11:00:01.5+0200"}`,
		`json W 09:00:01.5 (agent.raft@) <no leader>`,
		"2026-04-07T09:00:01.5Z\tinfo\traft\tv3/raft.go:9\ta1 voted\t{\"term\": 3}", `console I 09:00:01.5 (raft@v3/raft.go:9) <a1 voted> term=3`,
		`1.7755524015e+09 WARN wal/wal.go:8 slow {sync} {"took": "2s"}`, `console W 09:00:01.5 (@wal/wal.go:8) <slow {sync}> took=2s`,
		"2026-04-07T09:00:01.5Z\tinfo\traft\ta1 voted", `console I 09:00:01.5 (raft@) <a1 voted>`,
		`2026-04-07 09:00:01.5 C | no package here`, `capnslog F 09:00:01.5 <no package here>`,
		`N | etcdserver: set the version`, `capnslog I (etcdserver@) <set the version>`,
		`raft2026/04/07 09:00:01 INFO: raft.node: 1 lost leader 2`, `standard I 09:00:01 coarse (raft@) <raft.node: 1 lost leader 2>`,
		`2026-04-07 09:00:01.5 I | raft 2026/04/07 09:00:01 WARN: 1 stepped down`, `standard W 09:00:01.5 (raft@) <1 stepped down>`,
		`I0407 09:00:01.500000      17 log.go:34] 1 voted`, `glog I 09:00:01.5 noyear (@log.go:34) <1 voted>`,
		`E0407 09:00:01.5 1 a.go:3] "no \"sync\"" err="a b" n=2`, `glog E 09:00:01.5 noyear (@a.go:3) <no "sync"> err=a b n=2`,
		`time="2026-04-07T09:00:01.5Z" level=info msg="1 voted" module=raft node.id=x`, `logfmt I 09:00:01.5 (raft@) <1 voted> node.id=x`,
		`[2026/04/07 09:00:01.500 +00:00] [WARN] [<unknown>] [Welcome] ["msg type"=MsgVote] [err="a [b] \"c\""] [v=[1, 2]] [e=]`,
		`bracketed W 09:00:01.5 (@<unknown>) <Welcome> msg type=MsgVote err=a [b] "c" v=[1, 2] e=`,
		`2026/04/07 09:00:01.500 INFO raft.rs:7: [region 2] 3 became leader`, `old I 09:00:01.5 (@raft.rs:7) <[region 2] 3 became leader>`,
		`2026-04-07T09:00:01.500Z [WARN]  agent.server.raft: heartbeat timeout: last-leader=`, `hclog W 09:00:01.5 (agent.server.raft@) <heartbeat timeout> last-leader=`,
		`    2026/04/07 09:00:01 [ERR] raft: Failed to vote`, `hclog E 09:00:01 coarse (raft@) <Failed to vote>`,
		`2026/04/07 09:00:01 some words: 1`, `bare 09:00:01 coarse <some words: 1>`,
		"panic: out of range\n\ngoroutine 7 [running]:\nraft.(*log).commit(0xc0, {0x1, 0x2})\n\t/src/log.go:3 +0x1d\ncreated by main.run\n"+zap,
		"bare F <panic: out of range> in 6\n"+zapRead,
	)
}

func TestPrefixesNameTheWriter(t *testing.T) {
	for prefix, writer := range map[string]string{
		"etcd-1  | ":                                 "etcd-1/etcd-1: ",
		"\x1b[36metcd_1  |\x1b[0m ":                  "etcd_1/etcd_1: ",
		"etcd-0 etcd ":                               "etcd-0 etcd/etcd-0: ",
		"kube-system etcd-0 etcd ":                   "kube-system etcd-0 etcd/etcd-0: ",
		"[pod/etcd-0/etcd] 2026-04-07T09:00:01.5Z ":  "etcd-0 etcd/etcd-0: ",
		"2026-04-07T09:00:01.500000000Z stderr F ":   "",
		"logs/m-1.log:":                              "logs/m-1.log/logs/m-1.log: ",
		"m1.log:12:":                                 "m1.log/m1.log: ",
		"m1.log-12-":                                 "m1.log/m1.log: ",
		"12:":                                        "",
		"    12\t":                                   "",
		"> > - ":                                     "",
		"10.5.0.2: ":                                 "10.5.0.2/10.5.0.2: ",
		"Apr  7 09:00:01 n1 etcd[812]: ":             "n1 etcd/n1: ",
		"Apr 07 09:00:01.500000 n1 etcd: ":           "n1 etcd/n1: ",
		"4月 07 09:00:01 n1 etcd[812]: ":              "n1 etcd/n1: ",
		"2026-04-07T09:00:01+0000 n1 etcd[812]: ":    "n1 etcd/n1: ",
		"Tue 2026-04-07 09:00:01 UTC n1 etcd[812]: ": "n1 etcd/n1: ",
		"1775552401.500000 n1 etcd[812]: ":           "n1 etcd/n1: ",
		"[  812.123456] n1 etcd[812]: ":              "n1 etcd/n1: ",
		`<30>1 2026-04-07T09:00:01.5Z n1 etcd 812 - [a@1 b="]"] `: "n1 etcd/n1: ",
		`2026-04-07T09:00:01Z {job="a", pod="etcd-0"} `:           "etcd-0/etcd-0: ",
		"a.log:Apr  7 09:00:01 n1 etcd[812]: ":                    "a.log n1 etcd/n1: ",
	} {
		for _, c := range [][2]string{{zap, zapRead}, {capn, capnRead}, {tikv, tikvRead}} {
			check(t, prefix+c[0], writer+c[1])
		}
		if got := readAll(prefix + zap + "\n" + prefix + "a1 said: 2"); !strings.Contains(got, "\n"+writer+"bare") || !strings.HasSuffix(got, " <a1 said: 2>") {
			t.Errorf("a bare line after %q: %s", prefix, got)
		}
	}
}
