package trouble

import (
	"cmp"
	"slices"

	"raftplay/core/phrase"
)

// Program is who has written a log. It decides the wordings, the rules and the advice.
type Program uint8

// The programs.
const (
	Etcd Program = iota
	TiKV
	OtherProgram // has only the lines of a raft library in common with these
	PD           // embeds etcd, and has its own tools
	K3s          // or RKE2: runs etcd, and manages its flags and members
)

// withEtcdsServer are the programs that have etcd's data directory.
var withEtcdsServer = []Program{Etcd, PD, K3s}

// Advice says what to look at next, with commands between backticks, and has the address of a page about it.
type Advice struct{ Next, Documentation string }

// Sentences returns those that it has.
func (a Advice) Sentences() []string {
	if a.Documentation != "" {
		return []string{a.Next, "Documentation: " + a.Documentation}
	}
	return slices.DeleteFunc([]string{a.Next}, func(s string) bool { return s == "" })
}

// Guide has the advice for each program. k3s falls back on that for etcd, and every program on the general one. A command of etcdctl
// needs a scenario in advice_test.go, which runs it in that trouble.
type Guide struct{ general, etcd, k3s, pd, tikv, etcdPage, tikvPage string }

// Advice returns what fits a program.
func (g Guide) Advice(p Program) Advice {
	a := Advice{Next: cmp.Or([...]string{Etcd: g.etcd, K3s: cmp.Or(g.k3s, g.etcd), PD: g.pd, TiKV: g.tikv}[p], g.general)}
	if g.etcdPage != "" && (p == Etcd || p == K3s && g.k3s == "") {
		a.Documentation = "https://etcd.io/docs/" + g.etcdPage
	} else if g.tikvPage != "" && (p == TiKV || p == PD) {
		a.Documentation = "https://docs.pingcap.com/tidb/stable/" + g.tikvPage
	}
	return a
}

const (
	faqPage, membersPage, recoveryPage = "latest/faq/", "latest/op-guide/runtime-configuration/", "latest/op-guide/recovery/"
	tlsPage, troublesPage              = "latest/op-guide/security/", "tidb-troubleshooting-map/"
	upgradesPage                       = "latest/upgrades/"

	// The endpoints are listed because --cluster asks for the members through raft, which fails without a leader.
	etcdStatus = "`etcdctl --endpoints A,B,C endpoint status -w table` shows which members answer, who leads, and any alarm."
	pdStatus   = "Check that a majority of PD's members run and reach each other, and how fast their disks are."
)

// AdviceFor says what to do about the cause of a change of leader.
func (p Program) AdviceFor(cause Cause) Advice { return causeGuides[cause].Advice(p) }

var causeGuides = map[Cause]Guide{
	Killed: {general: "Look for a panic in its log at that time, and for the out-of-memory killer in `journalctl -k`."},
	Stopped: {general: "Find out what stopped it, such as an upgrade, a reload, or a drained node.",
		etcd: "Find out what stopped it, such as systemd, an upgrade, or the kubelet after a failed liveness probe or a changed manifest."},
	Transferred: {general: "A handover is no failure by itself. If you did not expect it, find out what asked for it.",
		tikv: "PD moves leaders to balance the stores, and away from one that stops or is slow. Its log names the scheduler."},
	Removed: {general: "Check that the removal was intended.", etcdPage: membersPage},
	Frozen:  {general: "Look for a paused or migrated virtual machine, CPU throttling and steal time at that moment.", etcdPage: faqPage},
	Disk:    slowDiskGuide(),
	Network: {general: "Look for packet loss, long round trips or firewall changes between the members at that moment.", etcdPage: "latest/tuning/",
		tikv: "`pd-ctl store` shows whether other stores are down. If none is, look for packet loss between them at that time."},
	QuorumLost: {general: "Find out why the others were down, and whether they share a machine, a disk or an upgrade.", etcdPage: recoveryPage},
	Disturbed: {general: "Find out whether that member had been cut off or had stalled. Raft's pre-vote prevents such elections.",
		etcd: "Find out whether that member had been cut off or had stalled. `--pre-vote` (new in etcd 3.4, default in 3.5) prevents such elections."},
	Unknown: {general: "Read the former leader's log from before the change.",
		tikv: "Read the former leader's log from before the change. `pd-ctl region ID` shows its store."},
}

// Collecting says where a program's logs are, to continue a sentence. It is empty if that is not known.
func (p Program) Collecting() phrase.Template {
	return [...]phrase.Template{
		Etcd: " (`journalctl -u etcd`, or /var/log/pods)", K3s: " (`journalctl -u k3s`, or /var/log/pods for RKE2)",
		PD: " (pd.log of each member)", TiKV: " (tikv.log of each store)",
	}[p]
}

// Cause is why a leader lost its leadership.
type Cause string

// The causes, which package explain describes.
const (
	Killed, Stopped, Transferred, Removed Cause = "killed", "stopped", "transferred", "removed"
	Frozen, Disk, Network                 Cause = "frozen", "disk", "network"
	QuorumLost, Disturbed, Unknown        Cause = "quorum_lost", "disturbed", "unknown"
)

// Failure says how a connection to a member ended.
type Failure uint8

// The failures.
const (
	OtherFailure   Failure = iota
	EndedInOrder           // EOF
	EndedAbruptly          // unexpected EOF
	WasReset               // connection reset by peer
	ConnectRefused         // connection refused: the machine or a firewall answers, the process does not
	TimedOut               // i/o timeout
	NoRoute                // no route to host
	NoName                 // the DNS does not have the host, or does not answer
	ProxyRefused           // proxyconnect: the proxy has refused the connection, and the member was never asked
	ProxyFailed            // any other error of a proxy
	LocalStop              // context canceled: the member itself is stopping
	Inactive               // there was no connection to send a message on
)

// IsSilence reports whether nothing came back from the other machine, so that its process may be running.
func (f Failure) IsSilence() bool { return f == TimedOut || f == NoRoute }

// MayFollowExit reports whether a failure can come from a process that has ended. In Kubernetes, its name and address may go with it.
func (f Failure) MayFollowExit() bool { return f != NoRoute && f != ProxyRefused && f != ProxyFailed }

// IsClear reports whether a failure says more than that a connection has ended.
func (f Failure) IsClear() bool { return f >= ConnectRefused }

// Words say what {members} did that could not be reached.
func (f Failure) Words() phrase.Plural {
	return cmp.Or(failureTable[f].words, failureTable[OtherFailure].words)
}

// Advice says where to look, given what the failure excludes. It is empty if it excludes nothing.
func (f Failure) Advice() Advice { return Advice{Next: failureTable[f].advice} }

const avoidProxy = "Check HTTP_PROXY and HTTPS_PROXY in the environment of the process. To connect directly, add the members' addresses to NO_PROXY."

var failureTable = [Inactive + 1]struct {
	errors []Pattern
	words  phrase.Plural
	advice string
}{
	OtherFailure:  {words: phrase.Plural{"{members} could not be reached", "{members} could not be reached"}},
	EndedInOrder:  {[]Pattern{"EOF"}, phrase.Plural{"{members} closed the connection", "{members} closed the connection"}, ""},
	EndedAbruptly: {[]Pattern{"unexpected EOF"}, phrase.Plural{"{members} dropped its connections", "{members} dropped their connections"}, ""},
	WasReset:      {[]Pattern{"reset by peer"}, phrase.Plural{"{members} reset connections", "{members} reset connections"}, ""},
	ConnectRefused: {[]Pattern{"refused"}, phrase.Plural{"{members} refused connections", "{members} refused connections"},
		"Check that the other member runs and listens at that address. If it has ended, read its log."},
	TimedOut: {[]Pattern{"timeout", "timed out", "deadline exceeded"}, phrase.Plural{"{members} timed out", "{members} timed out"},
		"Check that the other machine is up, and that no firewall drops its peer port: `nc -vz HOST PORT`."},
	NoRoute: {[]Pattern{"no route", "network is unreachable"},
		phrase.Plural{"there was no route to {members}", "there was no route to {members}"},
		"Check that the other machine is up and still has that address, and that no firewall rejects its peer port."},
	NoName: {[]Pattern{"no such host", ": lookup "},
		phrase.Plural{"{members} had a name that could not be resolved", "{members} had names that could not be resolved"},
		"Check the DNS with `getent hosts HOST`. For a headless service of Kubernetes, also check publishNotReadyAddresses."},
	ProxyRefused: {[]Pattern{"refused"},
		phrase.Plural{"a proxy refused the connections to {members}", "a proxy refused the connections to {members}"}, avoidProxy},
	ProxyFailed: {[]Pattern{"proxyconnect tcp", "socks connect tcp"},
		phrase.Plural{"the connections to {members} failed at a proxy", "the connections to {members} failed at a proxy"}, avoidProxy},
	LocalStop: {errors: []Pattern{"canceled", "closed network"}},
}
