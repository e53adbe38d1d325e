package wording

import (
	"bytes"
	"regexp"
	"slices"
	"strings"

	"raftplay/internal/explain/lists"
	"raftplay/internal/explain/logline"
	"raftplay/internal/explain/prose"
	"raftplay/internal/explain/trouble"
)

// identify finds out which program has written the line, from its sentence and its logger.
func (m *Match) identify() {
	m.IsCertain, m.Program = true, trouble.OtherProgram
	switch {
	case m.isTiKVs():
		m.Program, m.IsRust = trouble.TiKV, true
	case m.IsRafts() && m.isRaftRs():
		m.IsRust = true
	case m.IsRafts():
		m.identifyRafts()
	case m.isServers():
		m.Program, m.IsEtcds = m.aroundEtcd(), !m.isLibrarys()
		m.IsEmbedders = !m.IsEtcds && isEmbedders(m.Line)
	case m.wording == unknownCrash:
		m.identifyCrash()
	case m.wording == unknownWarning && m.Level == logline.NoLevel:
		m.Program, m.IsEtcds = trouble.Etcd, true // readUnknown has found its unit.
	default:
		m.IsCertain = m.Format == logline.Standard || m.Format == logline.Capnslog && string(m.Logger) == "raft"
	}
}

// identifyRafts is for a line of the library in Go. Docker's swarm has IDs as long as etcd's, so only the logger tells them apart.
func (m *Match) identifyRafts() {
	hasEtcdsID := len(m.Values[Member]) >= EtcdIDDigits || m.wording.by == raftLog
	switch {
	case m.Format == logline.Glog, m.Format == logline.Logfmt, m.wording.Kind == Crashed && isEmbedders(m.Line):
		m.IsEmbedders = true
	case hasEtcdsID && m.hasEtcdsFormat():
		m.Program, m.IsEtcds = m.aroundEtcd(), true
		return
	case m.Format == logline.Standard && len(m.Values[Member]) >= EtcdIDDigits: // etcd 3.4 leaves raft its own logger.
		m.Program = m.aroundEtcd()
		return
	case m.Format == logline.JSON:
		m.IsEmbedders = true
	}
	m.Group = groupOf(m.Line)
}

// identifyCrash is for a fatal line of unknown wording. Its error may show that this is a log that can be read, but not whose. The name
// of its program shows both.
func (m *Match) identifyCrash() {
	var proof trouble.Proof
	if t := m.troubleOfError(); t != nil {
		proof = t.Proves
	}
	isPDs := m.Format == logline.Bracketed && logline.Contains(m.Text, "pd-server/", "[PD:etcd:", "[PD:server:")
	isServers := proof == trouble.EtcdsServer && m.Format != logline.Logfmt || logline.Contains(m.Caller, "/etcdserver.", "/etcdmain.", "/mvcc.")
	isServers = isServers || hasEtcdsName(m.Line)
	m.IsCertain = isPDs || isServers || proof != 0 || logline.Contains(m.Caller, "go.etcd.io/", "/etcd/")
	m.IsRust = m.IsCertain && logline.Contains(m.Message, ".rs:")
	m.IsEmbedders = !isServers && isEmbedders(m.Line)
	if m.IsCertain && !m.IsRust && !m.IsEmbedders && (isServers || m.hasEtcdsFormat()) {
		m.Program, m.IsEtcds = m.aroundEtcd(), true
	}
}

// isTiKVs reports whether TiKV has written the line. Its peers name their region, unless that is cut off.
func (m *Match) isTiKVs() bool {
	formatCounts := !m.IsKnown || m.IsRafts() && (m.Format == logline.Bracketed || m.Values[Member] == nil)
	return m.wording.by == tikv || m.Values[Region] != nil || formatCounts && hasTiKVsFormat(m.Line)
}

// isServers reports whether etcd, or a program around it, has written a line that is not raft's. Few other programs have such long IDs.
func (m *Match) isServers() bool {
	return m.wording.by != anybody || len(m.Values[Peer]) >= EtcdIDDigits || hasEtcdsLogger(m.Line)
}

// isLibrarys reports whether the line is from etcd's packages for the log and for snapshots, which Docker and Fabric use, too.
func (m *Match) isLibrarys() bool {
	return m.Kind == SlowSync || string(m.Logger) == "wal" || string(m.Logger) == "snap" || bytes.HasPrefix(m.Caller, []byte("wal/"))
}

// hasEtcdsFormat reports whether the line is written as etcd, PD or k3s write theirs, or has one of their names before it.
func (m *Match) hasEtcdsFormat() bool {
	switch m.Format {
	case logline.Capnslog, logline.Bracketed:
		return true
	case logline.JSON, logline.Console: // zap has one of these, and logrus has neither.
		if len(m.Caller) > 0 || logline.Contains(m.Text, `"ts"`) {
			return true
		}
	}
	return hasEtcdsLogger(m.Line) || logline.Contains(m.Origin, "etcd") || m.aroundEtcd() == trouble.K3s
}

// isRaftRs reports whether a sentence of raft is from the library in Rust.
func (m *Match) isRaftRs() bool {
	return m.wording.by == raftRs || m.fieldOf[Member]+m.fieldOf[Type] > 0 || m.heading != nil ||
		len(m.Values[Member]) < EtcdIDDigits && logline.Contains(m.Text, "raft::", ".rs:", "MsgRequest", "to_commit", ", tag: ")
}

// aroundEtcd tells etcd on its own from the programs that embed it. Clients of etcd use PD's logger, too.
func (m *Match) aroundEtcd() trouble.Program {
	hasPDsFormat := m.Format == logline.Bracketed || m.Format == logline.Capnslog && len(m.Caller) > 0
	switch {
	case m.wording.by == pd || hasPDsFormat && m.Trouble != trouble.ClientErrors:
		return trouble.PD
	case m.wording.by == k3s, hasK3sUnit(m.Line), bytes.IndexByte(m.Caller, '-') > 0 && logline.Contains(m.Caller, "-k3s"):
		return trouble.K3s
	}
	return trouble.Etcd
}

// unitOf returns the program or the container that a prefix names.
func unitOf(line *logline.Line) []byte { return line.Origin[bytes.LastIndexByte(line.Origin, ' ')+1:] }

// HasEtcdsUnit reports whether the prefix of a line names etcd as its program.
func HasEtcdsUnit(line *logline.Line) bool { return string(unitOf(line)) == "etcd" }

// jobs are the words with which people name a unit or a container that only does something to etcd.
const jobs = "backup|restore|snapshot|defrag|compact|init|install|upgrade|clean|cleanup|check|wait"

var (
	// etcdsName matches etcd, also with its path, and the containers that run it, such as etcd1-1 and shop-etcd-1. Its group is what precedes it.
	etcdsName = regexp.MustCompile(`^(.*)etcd[-_\d]*$`)
	// beginsOtherName matches what precedes "etcd" in another word, or in the name of a job, such as backup-k8s-etcd. Any other beginning
	// is taken to say whose etcd it is, or what runs it: kube-etcd, podman-etcd, snap.microk8s.daemon-etcd.
	beginsOtherName = regexp.MustCompile(`(?i)[a-z\d]$|(^|[\W_])(` + jobs + `)[-_]([\w.-]*[-_])?$`)
)

func hasEtcdsName(line *logline.Line) bool {
	name := etcdsName.FindSubmatch(unitOf(line))
	return name != nil && !beginsOtherName.Match(name[1])
}

func hasK3sUnit(line *logline.Line) bool {
	unit := unitOf(line)
	return string(unit) == "k3s" || string(unit) == "rke2"
}

// groupOf returns the channel of Fabric, the range of CockroachDB, or Dgraph's Zero. The members of each have the same few IDs.
func groupOf(line *logline.Line) string {
	for _, sign := range [...][2]string{{" channel=", ""}, {`"channel":"`, ""}, {"[group ", "r"}, {" range=", "r"}, {",r", "r"}} {
		if name := between(line.Text, sign[0], " \"]/`"); len(name) > 0 && (sign[1] == "" || isDigit(name[0])) {
			return sign[1] + prose.PlainName(name)
		}
	}
	if line.Format == logline.Glog && logline.Contains(line.Origin, "zero") {
		return "Zero"
	}
	return ""
}

func hasTiKVsFormat(line *logline.Line) bool {
	if line.Format == logline.Bracketed {
		return logline.Contains(line.Caller, ".rs", "<unknown>") || !logline.Contains(line.Caller, ".go:") && line.Field("region_id") != nil
	}
	return line.Format == logline.OldTiKV || line.Format == logline.JSON && bytes.Contains(line.Caller, []byte(".rs:"))
}

// etcdPackages are the loggers of etcd and the folders of its source. Those with names that many programs have are not among them.
var etcdPackages = strings.Fields("etcdserver etcdmain etcdhttp rafthttp embed mvcc membership v3rpc wal traceutil v3compactor osutil etcd-client")

func hasEtcdsLogger(line *logline.Line) bool {
	return slices.Contains(etcdPackages, string(between(line.Caller, "", "/"))) || slices.Contains(etcdPackages, string(between(line.Logger, "", "/")))
}

// troubleOfError returns what the error in a line of unknown wording shows, or nil.
func (m *Match) troubleOfError() *trouble.Trouble {
	t, _ := trouble.OfError(slices.Concat(m.Values[Error], m.sentence))
	return t
}

// User is a program of which only the lines of raft, or of etcd, can be read.
type User uint8

// The users. The zero value is none.
const (
	Swarm User = iota + 1
	Dgraph
	Fabric
	Cockroach
	Qdrant
	K3sServer
)

// isEmbedders reports whether a line shows a program that has etcd's libraries, but not its server.
func isEmbedders(line *logline.Line) bool {
	return slices.ContainsFunc([]User{Swarm, Dgraph, Fabric, Cockroach}, func(u User) bool { return u.wrote(line) })
}

// signs are words by which other lines of each user are known. They may be in the line or before it.
var signs = [...][]string{
	Swarm:     {" dockerd", "module=raft", "module=node", "node.id=", `"node.id"`, "swarmkit", "can't initialize raft node"},
	Dgraph:    {"dgraph-alpha", "dgraph-zero", "dgraph-io/", " draft.go:", " groups.go:", " zero.go:"},
	Fabric:    {"orderer.consensus", "orderer.common"},
	Cockroach: {"kv/kvserver/", "cockroachdb/cockroach"},
	Qdrant:    {" qdrant::", " qdrant: ", "storage::content_manager", "collection::shards"},
	K3sServer: {"Starting k3s v", "Starting rke2 v"},
}

func (u User) wrote(line *logline.Line) bool {
	if u == K3sServer && hasK3sUnit(line) {
		return true
	}
	return logline.Contains(line.Text[:min(len(line.Text), searchBytesMax)], signs[u]...) || logline.Contains(line.Origin, signs[u]...)
}

// UserOf returns who has written a line without a known sentence, or 0.
func UserOf(line *logline.Line) User {
	return lists.Find([]User{Swarm, Dgraph, Fabric, Cockroach, Qdrant, K3sServer}, func(u User) bool { return u.wrote(line) })
}

// IsHashicorp reports whether a line without a known sentence is from HashiCorp's raft, or from Consul, Vault or Nomad around it.
func IsHashicorp(line *logline.Line) bool {
	return logline.Contains(bytes.ToLower(line.Text[:min(len(line.Text), 300)]), "agent.server", "storage.raft", "nomad:", "nomad.raft", "]  raft: ", "] raft: ",
		"entering follower state", "entering candidate state", "entering leader state", "heartbeat timeout reached", "heartbeat timeout from",
		"election timeout reached", "election won", "failed to make requestvote rpc", "failed to contact quorum", "failed to appendentries to",
		"pipelining replication", "no cluster leader")
}
