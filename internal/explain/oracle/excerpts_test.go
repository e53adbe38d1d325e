package oracle

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftplay/core/sim"
)

// line is what raft has logged, and its state at that instant.
type line struct {
	*step
	state     state
	number    int // in the run
	format    string
	values    []any
	isWarning bool
	// texts has the line as each program words it. It is empty if that has no such line.
	texts [programs]string
}

type program int

const (
	etcd program = iota
	otherProgram
	tikv
	programs
)

// idOf returns how a program writes the ID of a peer. All end with its decimal digits, which is how failures show the truth.
func (p program) idOf(id uint64) string {
	if p == etcd && id != 0 {
		return fmt.Sprintf("%011xf%04d", id*0x9e3779b97f4a7c15>>20|0xa<<40, id)
	}
	return strconv.FormatUint(id, 10)
}

// slowness is the program's election timeout in seconds.
func (p program) slowness() int64 {
	if p == tikv {
		return 10
	}
	return 1
}

var verbs, hexNumbers = regexp.MustCompile(`%\+?[a-z]`), regexp.MustCompile(`\b[0-9a-f]+\b`)

// wordedBy returns the message of a line, with the IDs of a program.
func (l *line) wordedBy(p program) string {
	var values []any
	for i, verb := range verbs.FindAllString(l.format, -1) {
		text := fmt.Sprintf(verb, l.values[i])
		if verb == "%x" || strings.HasPrefix(text, "voters=") || verb == "%s" && strings.HasPrefix(l.format, "newRaft") {
			text = hexNumbers.ReplaceAllStringFunc(text, func(hex string) string {
				id, _ := strconv.ParseUint(hex, 16, 64)
				return p.idOf(id)
			})
		}
		values = append(values, text)
	}
	if p == tikv {
		return l.inRust(values)
	}
	return fmt.Sprintf(verbs.ReplaceAllString(l.format, "%s"), values...)
}

const rustVoter, rustCandidate = `["[logterm: %[2]s, index: %[3]s, vote: %[4]s] `, ` %[6]s [logterm: %[7]s, index: %[8]s]`

// rustFormats has a part of a format of etcd's raft, and how raft-rs writes the same values.
var rustFormats = [][2]string{
	{"newRaft", `[newRaft] ["last term"=%[7]s] ["last index"=%[6]s] [applied=%[5]s] [commit=%[4]s] [term=%[3]s]`},
	{"is starting a new", `["starting a new election"] [term=%[2]s]`},
	{"became follower", `["became follower at term %[2]s"] [term=%[2]s]`},
	{"became pre-candidate", `["became pre-candidate at term %[2]s"] [term=%[2]s]`},
	{"became candidate", `["became candidate at term %[2]s"] [term=%[2]s]`},
	{"became leader", `["became leader at term %[2]s"] [term=%[2]s]`},
	{"sent %s request", `["broadcasting vote request"] [to="%[5]s"] [log_index=%[3]s] [log_term=%[2]s] [term=%[6]s] [type=%[4]s]`},
	{"] cast ", rustVoter + "cast vote for" + rustCandidate + ` at term %[9]s"] ["msg type"=%[5]s] [term=%[9]s]`},
	{"] rejected ", rustVoter + "rejected vote from" + rustCandidate + ` at term %[9]s"] ["msg type"=%[5]s] [term=%[9]s]`},
	{"lease is not", rustVoter + "ignored vote from" + rustCandidate + `: lease is not expired"] ["msg type"=%[5]s] [term=%[9]s]`},
	{"received %s from", `["received votes response"] [term=%[4]s] [type=%[2]s] [from=%[3]s] [vote=true]`},
	{"received %s rejection", `["received votes response"] [term=%[4]s] [type=%[2]s] [from=%[3]s] [vote=false]`},
	{"higher term from", `["received a message with higher term from %[4]s"] ["msg type"=%[3]s] [message_term=%[5]s] [term=%[2]s] [from=%[4]s]`},
	{"lower term from", `["ignored a message with lower term from %[4]s"] ["msg term"=%[5]s] ["msg type"=%[3]s] [term=%[2]s] [from=%[4]s]`},
	{"quorum is not active", `["stepped down to follower since quorum is not active"]%.0[1]s`},
	{"starts to transfer", `["[term %[2]s] starts to transfer leadership to %[3]s"] [lead_transferee=%[3]s]`},
	{"received MsgTimeoutNow", `["[term %[2]s] received MsgTimeoutNow from %[3]s and starts an election to get leadership."] [from=%[3]s]`},
}

var rustMessages = strings.NewReplacer("MsgVote", "MsgRequestVote", "MsgPreVote", "MsgRequestPreVote", "MsgApp", "MsgAppend",
	"MsgSnap", "MsgSnapshot", "Resp]", "Response]")

func (l *line) inRust(values []any) string {
	i := slices.IndexFunc(rustFormats, func(row [2]string) bool { return strings.Contains(l.format, row[0]) })
	if i < 0 || rustFormats[i][0] == "received %s from" && l.got.from == 0 { // It does not log its own vote.
		return ""
	}
	if rustFormats[i][0] == "sent %s request" { // One line has all requests.
		others := filter(l.voters, func(id uint64) bool { return id != l.peer.id })
		if l.values[4] != others[0] {
			return ""
		}
		values[4] = strings.ReplaceAll(fmt.Sprint(others), " ", ", ")
	}
	return rustMessages.Replace(fmt.Sprintf(rustFormats[i][1], values...)) + fmt.Sprintf(" [raft_id=%d] [region_id=%d]", l.peer.id, l.peer.region.id)
}

// style is how a program writes its log.
type style struct {
	program program
	// format takes the time, the level and the message.
	format, timeLayout, info, warning string
	// precision is that of its times, or 0 without any.
	precision int64
}

// Runs without CheckQuorum only have the styles of other programs, because etcd and TiKV always use it. TiKV also uses pre-vote.
var styles = []style{
	{etcd, `{"level":"%[2]s","ts":"%[1]s","logger":"raft","caller":"etcdserver/zap_raft.go:77","msg":"%[3]s"}`,
		"2006-01-02T15:04:05.000Z", "info", "warn", 1000},
	{etcd, "%s %s | raft: %s", "2006-01-02 15:04:05.000000", "I", "W", 1},
	{etcd, "raft%s %s: %s", "2006/01/02 15:04:05", "INFO", "WARN", second},
	{program: etcd, format: "%[3]s"},
	{tikv, "[%s] [%s] [raft.rs:1] %s", "2006/01/02 15:04:05.000 -07:00", "INFO", "WARN", 1000},
	{otherProgram, "raft%s %s: %s", "2006/01/02 15:04:05", "INFO", "WARN", second},
	{otherProgram, `time="%s" level=%s msg="%s" module=raft`, "2006-01-02T15:04:05.000000Z", "info", "warning", 1},
	{program: otherProgram, format: "%[3]s"},
}

// start is when runs begin. All clocks are right.
var start = time.Date(2026, 5, 4, 10, 0, 0, 0, time.UTC)

func (s style) write(lines []*line) (text []byte) {
	for _, l := range lines {
		level, at := s.info, start.Add(time.Duration(l.at*s.program.slowness())*time.Microsecond)
		if l.isWarning {
			level = s.warning
		}
		text = append(fmt.Appendf(text, s.format, at.Format(s.timeLayout), level, l.texts[s.program]), '\n')
	}
	return text
}

// excerpt has consecutive lines of each of some machines.
type excerpt struct {
	*truth
	style
	number int
	lines  []*line // in the order in which they were written
	files  [][]byte
	whole  period
}

const linesMin, linesMax = 3, 50

// excerpts cuts the logs of a run. The first ones do not depend on how many follow.
func (t *truth) excerpts(count int) (all []*excerpt) {
	var logs [programs][2][]*line // with the lines of raft.Node, and without
	for p := range programs {
		for _, l := range t.lines {
			if l.peer.region.id == sim.FirstRegionID || p == tikv { // Only TiKV has regions that begin with a split.
				l.texts[p] = l.wordedBy(p)
			}
		}
		logs[p][0] = filter(t.lines, func(l *line) bool { return l.texts[p] != "" })
		logs[p][1] = filter(logs[p][0], func(l *line) bool { return !strings.HasPrefix(l.format, "raft.node") })
	}
	possible := filter(styles, func(s style) bool {
		return s.program == otherProgram || t.checkQuorum && (t.preVote || s.program == etcd)
	})
	for draw := rand.New(rand.NewPCG(t.seed, 0)); len(all) < count; {
		e := &excerpt{truth: t, style: possible[draw.IntN(len(possible))], number: len(all) + 1}
		if e.lines = cut(draw, logs[e.program][draw.IntN(3)/2]); len(e.lines) >= linesMin {
			e.whole = period{e.lines[0].at, e.lines[len(e.lines)-1].at}
			e.arrange(draw)
			all = append(all, e)
		}
	}
	return all
}

// cut takes lines of one machine, of several in the same period, or of several in a period for each.
func cut(draw *rand.Rand, log []*line) (lines []*line) {
	take := func(from, count int, machines ...*machine) {
		for i := max(from, 0); i < len(log) && count > 0; i++ {
			if slices.Contains(machines, log[i].peer.machine) {
				lines, count = append(lines, log[i]), count-1
			}
		}
	}
	from, count := draw.IntN(len(log)), linesMin+draw.IntN(linesMax-linesMin+1)>>draw.IntN(2)
	machines := []*machine{log[from].peer.machine}
	for range draw.IntN(2) * (1 + draw.IntN(8)) {
		if m := log[draw.IntN(len(log))].peer.machine; !slices.Contains(machines, m) {
			machines = append(machines, m)
		}
	}
	if draw.IntN(2) == 0 {
		take(from, count, machines...)
		return lines
	}
	for _, m := range machines {
		take(from+draw.IntN(4*linesMax)-2*linesMax, count/len(machines), m)
	}
	slices.SortFunc(lines, func(a, b *line) int { return cmp.Compare(a.number, b.number) })
	return lines
}

// arrange gives each machine a file, merges them by time, or pastes one after the other.
func (e *excerpt) arrange(draw *rand.Rand) {
	for _, id := range draw.Perm(len(e.machines) + 1) {
		if own := filter(e.lines, func(l *line) bool { return l.peer.machine.id == uint64(id) }); len(own) > 0 {
			e.files = append(e.files, e.write(own))
		}
	}
	switch how := draw.IntN(3); {
	case e.program == tikv: // Its lines do not name their store, so the manual asks for a file for each.
	case how == 0:
		e.files = [][]byte{e.write(e.lines)}
	case how == 1:
		e.files = [][]byte{slices.Concat(e.files...)}
	}
}

// lastLineOf returns nil if the excerpt has no line of a peer.
func (e *excerpt) lastLineOf(p *peer) *line {
	for _, l := range slices.Backward(e.lines) {
		if l.peer == p {
			return l
		}
	}
	return nil
}

// instant returns the true times that the logs write as a time, in microseconds since 1970, if that is cut to some precision.
func (e *excerpt) instant(micros, precision int64) period {
	micros -= start.UnixMicro()
	return period{micros / e.program.slowness(), (micros + precision) / e.program.slowness()}
}

// peerCalled returns a peer that has never run if there is none of that name.
func (e *excerpt) peerCalled(name string) *peer {
	name = name[strings.LastIndex(name, " ")+1:]
	id, _ := strconv.ParseUint(name[max(len(name)-4, 0):], 10, 64)
	if e.program.idOf(id) != name {
		id = 0
	}
	if p := e.peers[id]; p != nil {
		return p
	}
	return &peer{id: id, region: &region{}, machine: &machine{}}
}

func (l *line) says(words ...string) bool {
	return some(words, func(part string) bool { return strings.Contains(l.format, part) })
}

// showsElection reports whether a line is about a campaign, a vote or a victory.
func (l *line) showsElection() bool {
	return l.says("new election", "candidate at", "became leader", "[logterm: ", "received %s ", "vote rejections")
}
