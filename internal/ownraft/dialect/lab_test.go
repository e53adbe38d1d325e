package dialect

import (
	"fmt"
	"math/rand"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"raftplay/internal/ownraft/trace"
)

// A script has a line for each command that a leader accepts, with its index and term, and one for each RPC: sender and receiver,
// handler, request, reply, and what they mean. Keys have no quotes.
const paperScript = `
01 RequestVote {Term:1,CandidateId:0,LastLogIndex:0,LastLogTerm:0} {Term:1,VoteGranted:true} vote 1 0/0: yes 1
01 AppendEntries {Term:1,LeaderId:0,PrevLogIndex:0,PrevLogTerm:0,Entries:[],LeaderCommit:0} {Term:1,Success:true,XLen:0} append 1 0/0: yes 1
start 1 1 2
01 AppendEntries {Term:1,LeaderId:0,PrevLogIndex:0,PrevLogTerm:0,Entries:[{Term:1,Command:2}],LeaderCommit:0} {Term:1,Success:true,XLen:0} append 1 0/0 [{1 2}]: yes 1
start 2 1 "7"
01 AppendEntries {Term:1,LeaderId:0,PrevLogIndex:0,PrevLogTerm:0,Entries:[{Term:1,Command:2},{Term:1,Command:"7"}],LeaderCommit:0} {Term:1,Success:true,XLen:1} append 1 0/0 [{1 2} {1 "7"}]: yes 1
12 RequestVote {Term:2,CandidateId:1,LastLogIndex:2,LastLogTerm:1} {Term:2,VoteGranted:true} vote 2 2/1: yes 2
start 3 2 9223372036854775807
10 AppendEntries {Term:2,LeaderId:1,PrevLogIndex:2,PrevLogTerm:1,Entries:[{Term:2,Command:9223372036854775807}],LeaderCommit:2} {Term:2,Success:true,XLen:0} append 2 2/1 [{2 9223372036854775807}] commit 2: yes 2
12 AppendEntries {Term:2,LeaderId:1,PrevLogIndex:3,PrevLogTerm:2,Entries:[],LeaderCommit:3} {Term:2,Success:false,XLen:1} append 2 3/2 commit 3: no 2
20 RequestVote {Term:3,CandidateId:2,LastLogIndex:0,LastLogTerm:0} {Term:3,VoteGranted:false} vote 3 0/0: no 3
compact 3
12 InstallSnapshot {Term:2,LeaderId:1,LastIncludedIndex:3,LastIncludedTerm:2,Data:"x"} {Term:3} snapshot 2 3/2: no 3
`

// labStyles are pairs of a regular expression and its replacement in paperScript. <2-1> is 1.
var labStyles = map[string][]string{
	"the paper's names":   {},
	"terms by role":       {`Vote {Term`, `Vote {CandidateTerm`, `} {Term`, `} {FollowerTerm`, ` {Term`, ` {LeaderTerm`, `CandidateId`, `CandidateIndex`},
	"embedded structs":    {` {(Term:\d)`, ` {BaseRPC:{$1}`, `(Command:[^}]+)`, `ApplyMsg:{CommandValid:true,$1,CommandIndex:2,SnapshotTerm:0}`},
	"other spellings":     {`Term`, `Team`, `PrevLogT`, `PervLogT`, `LogIndex`, `LogIdx`, `LeaderId`, `LeaderIdx`, `LeaderCommit`, `CommittedIndex`, `VoteGranted`, `Voted`, `Included`, `Include`},
	"other entries":       {`Entries:`, `Logs:`, `Term:(\d),Command`, `SnapshotTerm:0,Count:2,CommandTerm:$1,Thing`},
	"other handlers":      {`RequestVote`, `Ask`, `AppendEntries`, `Sync`, `InstallSnapshot`, `CatchUp`},
	"nested positions":    {`(\w+Log)Index:(\d),\w+:(\d)`, `$1:{Index:$2,Term:$3}`, `LastIncludedIndex.*"x"`, `Snapshot:{Data:"x",Index:3,Term:2}`},
	"last for previous":   {`PrevLog`, `LastLog`},
	"a list of terms":     {`\[{Term:(\d),Command:(\d+)}\]`, `[$2],Terms:[$1]`, `\[{Term.*?\]`, `[2,"7"],Terms:[1,1]`},
	"hints":               {`XLen:(\d)`, `NextIndex:$1,ConflictIndex:$1,MismatchIndex:$1,XTerm:{Value:7,Some:true},BackupTerm:9`},
	"a match index":       {`XLen`, `MatchIndex`, `("7"}\]: yes 1)`, `$1 match 1`},
	"chunks":              {`Data:`, `Offset:4,ChunkIndex:1,Done:false,LastIncludedCommandIndex:2,Data:`},
	"numbers for flags":   {`true`, `1`, `false`, `0`},
	"refusals":            {`\w+:true`, `Reject:False`, `\w+:false`, `Reject:true`, `False`, `false`},
	"unnamed flags":       {`VoteGranted|Success`, `Valid:true,Fine`},
	"codes":               {`\w+:true`, `Err:0`, `\w+:false`, `Err:2`, `no 2`, `unclear 2`},
	"words for codes":     {`\w+:true`, `Result:"OK"`, `\w+:false`, `Result:"Rejected"`},
	"a second asking":     {`(01 RequestVote \S+).*`, "$1 {Term:0,VoteGranted:false} vote 1 0/0: no -1\n$0", `VoteGranted`, `Status`},
	"a code, asked twice": {`12 RequestVote.*`, ``, `(01 RequestVote \S+).*`, "$1 {Term:1,Err:2} vote 1 0/0: no 1\n$0", `VoteGranted:\w+(.*): \w+`, `Err:1$1: no`, `(vote .*): no`, `$1: unclear`},
	"probes with codes":   {`01.*\[\].*`, ``, `Success:true`, `Status:3`, `\[\](.*)Success:false.*`, `[],Type:1${1}Status:4} append 2 -1/-1 commit 3: unclear 2`},
	"a second flag":       {`Success:true`, `Success:true,Conflict:false`, `Success:false`, `Success:true,Conflict:true`, `no 2`, `unclear 2`},
	"aborted handlers":    {`Success:false`, `Success:false,Abort:true`, `no 2`, `unclear 2`},
	"empty replies":       {`} {Term\S+`, `} {}`, `: .*`, `: unclear -1`},
	"packed replies":      {`} {Term\S+`, `} {TermAndSuccess:3,FastTerm:1}`, `: .*`, `: unclear -1`},
	"indexes from 0":      {`(Index|Commit):(\d)`, `$1:<$2-1>`},
	"snapshots from 1":    {`(LogIndex|Commit):(\d)`, `$1:<$2-1>`},
	"-1 before 1":         {`(Index|Commit|LogTerm):0`, `$1:-1`},
	"0 before 0":          {`Index:([1-9])`, `Index:<$1-1>`},
	"lengths in votes":    {`LastLogIndex:(\d)`, `LastLogIndex:<$1+1>`},
	"a dummy is sent":     {`0,PrevLogTerm:0,Entries:\[{`, `-1,PrevLogTerm:0,Entries:[{Term:0,Command:null},{`},
	"previous included":   {`0,Entries:\[{`, `0,Entries:[{Term:0,Command:null},{`, `1,Entries:\[`, `1,Entries:[{Term:1,Command:"7"},`},
	"a hidden no-op":      {`start 1 1 2`, ``, `(start|compact) (\d)`, `$1 <$2-1>`, `{1 2}`, `{1 }`},
	"encoded commands":    {`Command:[^}]+`, `Command:"#1"`, `{(\d) [^}]+`, `{$1 `},
	"single entries":      {`.*},{.*`, ``, `Entries:\[\]`, `Entry:{Term:0,Command:null}`, `Entries:\[(.*?)\]`, `Entry:$1`},
	"entries in a map":    {`Entries:\[.*?\]`, `Entries:{1:{Term:1}}`, `append .*`, unknownCall},
	"heartbeat calls":     {`AppendEntries(.*\[\].*append \d) ...`, `Heartbeat$1 -1/-1`},
	"heartbeat flags":     {`\[\](.*append \d) ...`, `[],IsHeartbeat:true$1 -1/-1`},
	"blank heartbeats":    {`(Index|Commit):(\d)`, `$1:<$2-1>`, `PrevLogIndex\S+\[\](.*append \d) ...`, `PrevLogIndex:0,PrevLogTerm:0,Entries:[]$1 -1/-1`},
	"pre-vote calls":      {`(..) RequestVote(.*) vote(.*)`, "$1 RequestPreVote$2 pre-vote$3\n$0"},
	"pre-vote flags":      {`(.*Vote {)(.*) vote(.*)`, "${1}IsPre:true,$2 pre-vote$3\n${1}IsPre:false,$2 vote$3"},
	"unnamed rounds":      {`(.*Vote {)(.*) vote(.*)`, "${1}Real:false,$2 pre-vote$3\n${1}Real:true,$2 vote$3"},
	"one tagged call":     {`(\d\d) (\w+) (\S+) {`, `$1 Handle {Type:"$2",Args:$3} {`},
	"one call of parts":   {`RequestVote (\S+)`, `Handle {Vote:$1,Append:{Term:0,PrevLogTerm:0}}`, `AppendEntries (\S+)`, `Handle {Vote:{Term:0},Append:$1}`},
	"replies as calls":    {`(.)(.) RequestVote (\S+) (\S+) (.*): .*`, "$1$2 RequestVote $3 {} $5: unclear -1\n$2$1 VoteReply $4 {} " + unknownCall},
	"snapshot appends":    {`LeaderCommit`, `Snapshot:{Index:0,Term:0},LeaderCommit`, `InstallSnapshot \S+`, `AppendEntries {Term:2,PrevLogIndex:0,PrevLogTerm:0,Entries:[],Snapshot:{LastIndex:3,LastTerm:2}}`},

	"mistake: an unexported term":     {`Vote {Term:\d,`, `Vote {`, ` vote .*`, " " + unknownCall},
	"mistake: always refuses":         {`true`, `false`, `yes`, `no`},
	"mistake: accepts an old term":    {`Term:2,Success:false`, `Term:5,Success:true`, `no 2`, `yes 5`},
	"mistake: commits at once":        {`(Command:2}\],LeaderCommit):0(.*): `, `$1:1$2 commit 1: `},
	"mistake: campaigns without logs": {`LastLogIndex:2,LastLogTerm:1(.*)2/1`, `LastLogIndex:0,LastLogTerm:0${1}0/0`},
	"mistake: a wrong previous index": {`PrevLogIndex:2(.*)2/1`, `PrevLogIndex:1${1}1/1`},
	"mistake: Start is off by one":    {`start (\d)`, `start <$1+1>`},
}

const unknownCall = "unknown -1 -1/-1: unclear -1"

func restyle(t *testing.T, edits ...string) string {
	script := paperScript
	for edit := range slices.Chunk(edits, 2) {
		pattern := regexp.MustCompile(edit[0])
		if !pattern.MatchString(script) {
			t.Fatalf("%s matches nothing", pattern)
		}
		script = pattern.ReplaceAllString(script, edit[1])
	}
	return regexp.MustCompile(`<...>`).ReplaceAllStringFunc(script, func(sum string) string { return strconv.Itoa(atoi(sum[1:2]) + atoi(sum[2:4])) })
}

func atoi(text string) int {
	n, _ := strconv.Atoi(text)
	return n
}

func addCall(t *trace.Trace, from, to int, method, request, reply string) *trace.Message {
	q := &trace.Message{From: from, To: to, Method: method, Body: request}
	r := &trace.Message{From: to, To: from, Method: method, Body: reply, Request: q}
	for _, m := range []*trace.Message{q, r} {
		m.Seq = t.Add(trace.Event{Kind: trace.Sent, Node: m.From, Message: m}).Seq
		t.Add(trace.Event{Kind: trace.Delivered, Node: m.To, Message: m})
	}
	return r
}

func decodeLab(t *trace.Trace, corrections *Corrections) *Dialect {
	d := Infer(t, corrections)
	decoder := d.NewDecoder()
	for _, e := range t.Events {
		decoder.Event(e)
	}
	return d
}

func checkScript(t *testing.T, script, file string) *Dialect {
	t.Helper()
	run, want := &trace.Trace{Nodes: []string{"S0", "S1", "S2"}, Lab: true}, map[*trace.Message]string{}
	key := regexp.MustCompile(`(\w+):`)
	for line := range strings.SplitSeq(script, "\n") {
		switch f := strings.SplitN(line, " ", 5); f[0] {
		case "":
		case "start":
			run.Add(trace.Event{Kind: trace.Proposed, Item: &trace.Item{Index: atoi(f[1]), Term: atoi(f[2]), Command: f[3]}})
		case "compact":
			run.Add(trace.Event{Kind: trace.Compacted, Item: &trace.Item{Index: atoi(f[1])}})
		default:
			want[addCall(run, atoi(line[:1]), atoi(line[1:2]), f[1], key.ReplaceAllString(f[2], `"$1":`), key.ReplaceAllString(f[3], `"$1":`))] = f[4]
		}
	}
	corrections, err := ParseCorrections([]byte(file))
	if err != nil {
		t.Fatal(err)
	}
	d := decodeLab(run, corrections)
	for m, meaning := range want {
		q, r := m.Request.RPC, m.RPC
		got := fmt.Sprintf("%s %d %d/%d %v commit %d: %s %d match %d", sections[sectionOf(q.Kind)].key, q.Term, q.Log.Index, q.Log.Term, q.Entries,
			max(0, q.Commit), []string{"unclear", "yes", "no"}[r.Answer], r.Term, r.Match)
		got = strings.NewReplacer(" []", "", " commit 0", "", " match -1", "").Replace(got)
		if got != meaning || r.Kind != replyKind(q.Kind) || !slices.Equal(r.Requests, []*trace.Message{m.Request}) {
			t.Fatalf("%s %s\n got %s\nwant %s\n%s", m.Request.Body, m.Body, got, meaning, strings.Join(d.Describe(), "\n"))
		}
	}
	return d
}

func TestEachStyleOfLabIsUnderstoodWithAndWithoutItsFile(t *testing.T) {
	for name, edits := range labStyles {
		t.Run(name, func(t *testing.T) {
			script := restyle(t, edits...)
			checkScript(t, script, checkScript(t, script, "").File())
		})
	}
}

func TestALabThatEndsEarlyIsUnderstood(t *testing.T) {
	for _, style := range []string{"the paper's names", "indexes from 0", "-1 before 1", "codes", "lengths in votes", "a hidden no-op"} {
		script := ""
		for line := range strings.Lines(restyle(t, labStyles[style]...)) {
			script += line
			if text := strings.Join(checkScript(t, script, "").Describe(), "\n"); strings.Contains(text, "Not ") {
				t.Errorf("%s: %s", style, text)
			}
		}
	}
}

func TestCorrectionsExplainALabWithoutNames(t *testing.T) {
	script := restyle(t, `RequestVote {Term(...)CandidateId(...)LastLogIndex(...)LastLogTerm`, `F {A${1}B${2}C${3}D`, `VoteGranted`, `X:true,Y`)
	got := checkScript(t, script, "vote: {F: {term: A, index: C, log-term: D}}\nvote-reply: {F.reply: {success: Y}}\nother: [Ping]").Describe()
	want := []string{
		"Votes: F (A, C, D) → (Term, Y)",
		"Appends: AppendEntries (Term, PrevLogIndex, PrevLogTerm, Entries, LeaderCommit) → (Term, Success)",
		"Snapshots: InstallSnapshot (Term, LastIncludedIndex, LastIncludedTerm) → (Term)",
		"Line 3 of the dialect file names Ping, but no node sent that.",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestLabAppendsThatShareMemoryKeepTheirOwnEntries(t *testing.T) {
	const seed = 1
	random, script, log := rand.New(rand.NewSource(seed)), paperScript, slices.Repeat([]int{1}, 20)
	for range 300 {
		log[random.Intn(len(log))] += oneIf(random.Intn(4) == 0)
		previous := 1 + random.Intn(10)
		var texts []string
		var want []trace.Entry
		for _, term := range log[previous:][:1+random.Intn(10)] {
			texts, want = append(texts, fmt.Sprintf("{Term:%d,Command:2}", term)), append(want, trace.Entry{Term: term, Command: "2"})
		}
		script += fmt.Sprintf("01 AppendEntries {Term:99,PrevLogIndex:%d,PrevLogTerm:1,Entries:[%s]} {} append 99 %[1]d/1 %[3]v: unclear -1\n",
			previous, strings.Join(texts, ","), want)
	}
	checkScript(t, script, "")
}

func TestTheShortcutForFlatBodiesReadsThemAlike(t *testing.T) {
	for _, json := range []string{
		``, `{}`, `true`, `{"A":-1,"B":true,"C":false,"D":[],"E":"x,y","F":[{"G":"}"}],"H":null}`, `{"A":18446744073709551615,"B":1.5,"C":"12"}`,
		`{"A":[{"B":"]"}],"C":1}`, `{"A":[{"B":"\"]"}]}`, `{"A":[{"B":[]}],"C":1}`, `{"A":{"B":1}}`, `{"A":[1,2]}`, `{"A": 1}`, `{"A":`, `{"A":"`,
	} {
		if got, want := body(nil).parseFlat(json), body(nil).parse(json); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", json, got, want)
		}
	}
}

// BenchmarkLab infers and decodes appends that all differ. Followers catch up once they lack the given number of entries.
func BenchmarkLab(b *testing.B) {
	for _, size := range []struct{ rpcs, lag int }{{10_000, 1}, {100_000, 1}, {5000, 600}} {
		b.Run(fmt.Sprintf("%d RPCs of up to %d entries", size.rpcs, size.lag), func(b *testing.B) {
			run := &trace.Trace{Nodes: []string{"S0", "S1", "S2"}, Lab: true}
			var log []string
			for i := range size.rpcs {
				command, previous := strconv.Itoa(1000+i), i-i%size.lag
				log = append(log, `{"Term":1,"Command":`+command+`}`)
				run.Add(trace.Event{Kind: trace.Proposed, Item: &trace.Item{Index: i + 1, Term: 1, Command: command}})
				addCall(run, 0, 1+i%2, "AppendEntries", fmt.Sprintf(`{"Term":1,"LeaderId":0,"PrevLogIndex":%d,"PrevLogTerm":%d,"Entries":[%s],"LeaderCommit":%[1]d}`,
					previous, min(previous, 1), strings.Join(log[previous:], ",")), `{"Term":1,"Success":true,"XTerm":0,"XIndex":0,"XLen":0}`)
			}
			b.ReportAllocs()
			for b.Loop() {
				decodeLab(run, nil)
			}
		})
	}
}
