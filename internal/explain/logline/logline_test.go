package logline

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

var now = time.Date(2026, 12, 26, 0, 0, 0, 0, time.UTC).UnixMicro()

// describe writes what a line says, without its place and writer.
func describe(l *Line) string {
	text := []string{"bare", "json", "console", "capnslog", "standard", "glog", "logfmt", "bracketed", "old"}[l.Format]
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
		`E0407 09:00:01.5 1 a.go:3] "no \"sync\"" err="a b" n=2`, `glog E 09:00:01.5 noyear (@a.go:3) <"no \"sync\"" err="a b" n=2>`,
		`time="2026-04-07T09:00:01.5Z" level=info msg="1 voted" module=raft node.id=x`, `logfmt I 09:00:01.5 (raft@) <1 voted> node.id=x`,
		`[2026/04/07 09:00:01.500 +00:00] [WARN] [<unknown>] [Welcome] ["msg type"=MsgVote] [err="a [b] \"c\""] [v=[1, 2]] [e=]`,
		`bracketed W 09:00:01.5 (@<unknown>) <Welcome> msg type=MsgVote err=a [b] "c" v=[1, 2] e=`,
		`2026/04/07 09:00:01.500 INFO raft.rs:7: [region 2] 3 became leader`, `old I 09:00:01.5 (@raft.rs:7) <[region 2] 3 became leader>`,
		`2026-04-07T09:00:01.500Z [WARN]  agent.server.raft: heartbeat timeout: last-leader=`,
		`console W 09:00:01.5 <agent.server.raft: heartbeat timeout: last-leader=>`,
		`    2026/04/07 09:00:01 [ERR] raft: Failed to vote`, `console E 09:00:01 coarse <raft: Failed to vote>`,
		`2026/04/07 09:00:01.500 raft.rs:7: [INFO] [region 2] 3 voted`, `old I 09:00:01.5 (@raft.rs:7) <[region 2] 3 voted>`,
		`2026/04/07 09:00:01.500 log.go:8: [info] raft: [a1 voted]`, `capnslog I 09:00:01.5 (raft@log.go:8) <a1 voted>`,
		`2026/04/07 09:00:01 http: no answer`, `bare 09:00:01 coarse (http@) <no answer>`,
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

func TestAKeyOfJSONIsNoWriter(t *testing.T) {
	check(t, ` "message" : `+strconv.Quote(zap)+",", zapRead)
}

func TestRemarksAroundLinesAreNoWriters(t *testing.T) {
	check(t,
		"my logs: "+zap+"\n"+zap, zapRead+"\n"+zapRead,
		"log of the first master 0:Apr  7 09:00:01 n1 etcd[8]: a1 voted", "n1 etcd/n1: bare 09:00:01 coarse noyear <a1 voted>",
		"4/7/2026 9:00:01 AM"+capn+"\nTue, Apr 7 2026 9:00:01 pm "+capn, capnRead+"\n"+capnRead,
		"09:00:01 etcd1 | "+zap, "etcd1/etcd1: "+zapRead,
		"m1-12-"+capn+"\nm1:13:"+capn, "m1/m1: "+capnRead+"\nm1/m1: "+capnRead,
		"2026-04-07 09:00:02 info "+zap, zapRead,
		"  | Apr 07 09:00:01.5 | n1 | zero | a voted", "n1 zero/n1: bare 09:00:01.5 noyear <a voted>",
		"| "+capn+" |", capnRead,
		"==> a.log <==\n"+zap+"\n\n==> b.log <==\n"+capn, "a.log/a.log: "+zapRead+"\nb.log/b.log: "+capnRead,
		strings.Replace(tikv, "raft.rs:1", "[raft.rs:1](http://raft.rs:1/)", 1), tikvRead,
		"2026/04/07 09:00:01 raft: raft.node: a1 lost leader", "standard 09:00:01 coarse (raft@) <raft.node: a1 lost leader>",
		"[36metcd_1  |[0m "+capn+"\n^[[36metcd_1  |^[[0m "+capn, "etcd_1/etcd_1: "+capnRead+"\netcd_1/etcd_1: "+capnRead,
		"2026-04-07T09:00:01.5Z#011info#011x", "console I 09:00:01.5 <x>",
		"2026-04-07T11:00:01.5+02:00 n1 etcd: a1 voted", "n1 etcd/n1: bare 09:00:01.5 <a1 voted>",
		"Apr  7 09:00:01 n1 rkt[8]: [ 12.5] etcd[5]: a1 voted", "n1 rkt/n1: bare 09:00:01 coarse noyear <a1 voted>",
		"'"+capn+"'", capnRead,
		"ts,level,msg,took,pod\n1775552401.5,warn,slow,2s,m1", "m1/m1: json W 09:00:01.5 <slow> took=2s",
		"  1 panic: x", "bare F <panic: x>",
		"recovered from panic: x", "bare <recovered from panic: x>",
		capn+"\nand then it stopped", capnRead+"\nbare <and then it stopped>",
		capn+"\nnode2:\n"+capn, capnRead+"\nbare <node2:>\n"+capnRead,
		`{"a": 1}`, `bare <{"a": 1}>`,
	)
}

func TestCutLinesGiveWhatIsCertain(t *testing.T) {
	const head, journal = `{"level":"info","ts":"2026-04-07T09:00:01.5Z","msg":"voted`, "Apr  7 09:00:01 n1 etcd[8]: "
	check(t,
		head+`","a":1,"term":12`, `json I 09:00:01.5 cut <voted> a=1`,
		head+`","a":1,`, `json I 09:00:01.5 cut <voted> a=1`,
		head+`","id":"a1b`+"\n"+zap, "json I 09:00:01.5 cut <voted>\n"+zapRead,
		head+` at term 1`+"\n"+capn, "json I 09:00:01.5 cut <>\n"+capnRead,
		head+` at term 1`+zap+zap, "json I 09:00:01.5 cut <>\n"+zapRead+"\n"+zapRead,
		head+"\nsome remark\n"+zap, "json I 09:00:01.5 cut <>\nbare <some remark>\n"+zapRead,
		"{\n"+zap+"\n{\n"+capn, zapRead+"\n"+capnRead,
		zap[8:]+"\n"+zap, "json 09:00:01.5 <a1 became leader at term 12>\n"+zapRead,
		`"caller":"a.go:1","msg":"voted","to":"b2"`, `json cut (@a.go:1) <voted> to=b2`,
		capn+" at term 4\n2026", "capnslog W 09:00:01.5 (rafthttp@) <lost peer b2 at term 4>\nbare <2026>",
		capn[14:], `capnslog W (rafthttp@) <lost peer b2>`,
		tikv[20:], `bracketed I (@raft.rs:1) <became leader> term=12`,
		tikv+" [region_id=1\n"+tikv, "bracketed I 09:00:01.5 cut (@raft.rs:1) <became leader> term=12\n"+tikvRead,
		tikv[:60], `bracketed I 09:00:01.5 cut (@raft.rs:1) <>`,
		`time="2026-04-07T09:00:01.5Z" level=info msg="voted at term 1`, `logfmt I 09:00:01.5 cut <>`,
		`{"log":"{\"level\":\"info\",\"ts\":1775552401.5,\"msg\":\"voted\",\"term\":1`, `json I 09:00:01.5 cut <voted>`,
		journal+"a1 became leader at term 1>", "n1 etcd/n1: bare 09:00:01 coarse noyear cut <a1 became leader at term>",
		journal+"a1 became lea...erm 12", "n1 etcd/n1: bare 09:00:01 coarse noyear cut <a1 became>",
		journal+capn[:len(capn)-1]+"…", "n1 etcd/n1: capnslog W 09:00:01.5 cut (rafthttp@) <lost peer>",
		journal+"error is <nil>", "n1 etcd/n1: bare 09:00:01 coarse noyear <error is <nil>>",
		journal+head+`","a":"b","c":"d>`, "n1 etcd/n1: json I 09:00:01.5 cut <voted> a=b",
		"I | raft: a1 became the leader of all at term 1\nI | raft: a1 sent MsgVote to b2 and then to c3c\nI | raft: a1 received a message with higher ter",
		"capnslog I (raft@) <a1 became the leader of all at term 1>\ncapnslog I (raft@) <a1 sent MsgVote to b2 and then to c3c>\ncapnslog I (raft@) <a1 received a message with higher ter>",
		capn+" at term 1\n"+capn+" and stopp\n"+capn+" for good,",
		strings.ReplaceAll("@ at term>\n@ and>\n@ for>", "@", "capnslog W 09:00:01.5 cut (rafthttp@) <lost peer b2"),
	)
}

func TestGluedAndWrappedLinesAreRestored(t *testing.T) {
	const journal = "Apr  7 09:00:01 n1 etcd[8]: "
	check(t,
		zap+capn+tikv+zap, zapRead+"\n"+capnRead+"\n"+tikvRead+"\n"+zapRead,
		"m1 | "+zap+zap+" m2 | "+zap, "m1/m1: "+zapRead+"\nm1/m1: "+zapRead+"\nm2/m2: "+zapRead,
		journal+capn+" "+journal+capn, "n1 etcd/n1: "+capnRead+"\nn1 etcd/n1: "+capnRead,
		journal+"a1 voted "+journal+"b2 voted", "n1 etcd/n1: bare 09:00:01 coarse noyear <a1 voted>\nn1 etcd/n1: bare 09:00:01 coarse noyear <b2 voted>",
		"["+zap+","+zap+"]", zapRead+"\n"+zapRead,
		zap[:79]+"\n"+zap[79:], zapRead+" in 2",
		zap[:62]+"\n"+zap[63:], zapRead+" in 2",
		zap[:30]+"\n"+zap[30:60]+"\n"+zap[60:], zapRead+" in 3",
		"> "+tikv[:60]+"\n> "+tikv[60:], tikvRead+" in 2",
		capn[:47]+"\n"+capn[47:]+"\n"+capn[:47]+"\n"+capn[47:], capnRead+" in 2\n"+capnRead+" in 2",
		"m1 | {\nm1 |   \"level\": \"info\",\nm1 |   \"msg\": \"a\",\nm1 |   \"l\": [\nm1 |     {\nm1 |     }\nm1 |   ]\nm1 | }", "m1/m1: json I <a> l=[{}] in 8",
		`{"log":"a1 vot","stream":"stderr"}`+"\n"+`{"log":"ed\n","stream":"stderr"}`, "bare <a1 voted> in 2",
		`{"log":"`+capn+`","stream":"stderr"}`+"\n"+`{"log":"`+capn+`","stream":"stderr"}`, capnRead+"\n"+capnRead,
		"time,message\n1775552401500,\""+capn+"\n\"\n1775552401500,b", capnRead+" in 2\nbare 09:00:01.5 <b>",
		`1775552401500,m1,"`+strings.ReplaceAll(zap, `"`, `""`)+`"`, "m1/m1: "+zapRead,
	)
}

func TestTimesOfOneWriterComeFromOneClock(t *testing.T) {
	const raft, raftRead = "raft2026/04/07 09:00:01 INFO: x", "standard I 09:00:01.7 (raft@) <x>"
	check(t,
		// The machine is eight hours ahead of the container.
		"Apr  7 17:00:01 n1 etcd[8]: "+capn+"\nApr  7 17:00:02 n1 etcd[8]: x", "n1 etcd/n1: "+capnRead+"\nn1 etcd/n1: bare 09:00:02 coarse <x>",
		"Apr  7 17:00:01.7 n1 etcd[8]: "+raft, "n1 etcd/n1: "+raftRead,
		// The program writes local time.
		"2026-04-07T09:00:01+02:00 "+capn, strings.Replace(capnRead, "09:", "07:", 1),
		"2026-04-07T09:00:01.7Z "+raft+"\n2026-04-07T09:00:01.7Z "+zap, raftRead+"\n"+zapRead,
		"I0229 09:00:01.5 1 a.go:1] x", "glog I 2024-02-29T09:00:01.5 noyear (@a.go:1) <x>",
		"I1231 23:59:59.5 1 a.go:1] x\nI0101 00:00:00.5 1 a.go:1] x",
		"glog I 2025-12-31T23:59:59.5 noyear (@a.go:1) <x>\nglog I 2026-01-01T00:00:00.5 noyear (@a.go:1) <x>",
		"I0407 09:00:01.5 1 a.go:1] x\n2019-04-07 09:00:02.5 I | x", "glog I 2019-04-07T09:00:01.5 noyear (@a.go:1) <x>\ncapnslog I 2019-04-07T09:00:02.5 <x>",
	)
	for _, text := range []string{
		`1775552401.25`, `1775552401250`, `1775552401250000`, `"1775552401250000000"`, `1.77555240125e9`, `1775552401250.0`,
		`"2026-04-07 09:00:01,25"`, `"2026-04-07T03:30:01.250000999-0530"`, `"2026-04-07 09:00:01.25 +0000 UTC"`, `"Apr 7, 2026 @ 09:00:01.250"`,
	} {
		check(t, `{"msg":"x","ts":`+text+`}`, "json 09:00:01.25 <x>")
	}
}

func TestLinesKnowTheirPlace(t *testing.T) {
	var got []place
	for _, l := range collect("\ufeff"+zap+"\r\n\r\n"+capn+"\r"+zap+zap+"\n{\n\"msg\": \"a\"\n}", nil) {
		got = append(got, l.place)
	}
	third, fourth := int64(len(zap)+7), int64(len(zap)+len(capn)+8)
	if want := []place{{1, 1, 0}, {3, 1, third}, {4, 1, fourth}, {4, 1, fourth}, {5, 3, fourth + int64(2*len(zap)+1)}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestFieldTellsEmptyFromMissing(t *testing.T) {
	for _, text := range []string{`{"msg":"x","a":"","b c":"\n"}`, tikv + ` [a=] ["b c"="\n"]`} {
		r := NewReader(now, func(l *Line) {
			if a := l.Field("a"); a == nil || len(a) > 0 || string(l.Field("b c")) != "\n" || l.Field("msg") != nil {
				t.Errorf("%s: %s", text, describe(l))
			}
		})
		r.Write([]byte(text))
		r.Close()
	}
}

func TestFieldsAreFoundWithoutAFormat(t *testing.T) {
	for text, want := range map[string]string{
		`r":"a.go:1","msg":"voted","term":"b2"`: "b2", `"no sync" term="a \"b\"" n=2`: `a "b"`, "x, msg term: 1, term: [2, 3], y: 4": "[2, 3]",
		"x msg term=1 log_term=2 term=3 y=4": "3", `] ["term"=3]`: "3", "[term: 3] x": "", `"term":"b`: "", "x term=1": "",
	} {
		if got := (&Line{Text: []byte(text), Cut: true}).FindField("term"); string(got) != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}
