package logtext

import (
	"slices"
	"strings"
)

// meaning is what a word says to the grammar.
type meaning int

const (
	noMeaning meaning = iota

	termKey
	currentTermKey
	indexKey
	// entryKey stands before indexes, as in "entry 1 2 3", or before a list of entries.
	entryKey
	commandKey
	logKey
	nameKey
	statusKey
	firstIndexKey
	snapshotKey
	sizeKey
	// otherKey is for state that no answer uses.
	otherKey

	downWord
	upWord
	leaderWord
	followerWord
	serverWord
	serversWord
	// othersWord stands for several servers without saying how many.
	othersWord

	// captionWord has a number after it that is no term.
	captionWord
	// messageWord stands before entries that are in no log yet.
	messageWord

	emptyWord
	unknownWord
	yesWord
	noWord
	andWord
	toWord
	fromWord
	// fillerWord adds nothing to the words around it.
	fillerWord
	// hedgeWord makes a status next to it untrue, or true at another time or of another server.
	hedgeWord
	// recoveryWord also ends a crash that another phrase tells of.
	recoveryWord
)

// wordsByMeaning has the words in lower case, and without the spaces and underscores within them.
//
//raftplay:untranslated
var wordsByMeaning = [...]string{
	termKey:        "term terms logterm logterms entryterm 任期 任期号 任期编号",
	currentTermKey: "currentterm curterm currterm 当前任期 当前任期号 当前term",
	indexKey: "index indexes indexs indices idx logindex logindexes logidx entryindex slot slots pos position positions " +
		"索引 索引号 下标 序号 日志索引 日志下标 日志序号",
	entryKey:      "entry entries logentry logentries 条目 日志条目 日志项",
	commandKey:    "command commands cmd cmds op ops operation data key value val payload 命令 指令 操作",
	logKey:        "log logs raftlog 日志",
	nameKey:       "id name serverid nodeid peerid 名称",
	statusKey:     "status state role 状态 角色 身份",
	firstIndexKey: "firstindex startindex startingindex firstlogindex 起始索引 起始下标 首个索引",
	snapshotKey:   "snapshot 快照 lastincludedindex snapshotindex lastsnapshotindex",
	sizeKey:       "clustersize size 集群大小 集群规模 节点数 节点总数 服务器数",
	otherKey: "commit committed uncommitted commitindex leadercommit applied lastapplied vote voted votedfor leaderid nextindex " +
		"matchindex lastindex lastterm lastlogindex lastlogterm prevlogindex prevlogterm len length loglength 已提交 未提交 提交索引",

	downWord: "down crashed crash crashes offline dead died dies failed fails killed stopped unavailable " +
		"宕机 崩溃 故障 下线 离线 挂了 挂掉 停机",
	upWord:       "up alive online running 在线 正常 存活",
	leaderWord:   "leader leads isleader stateleader 领导者 领导人 领导 主节点 领袖",
	followerWord: "follower candidate statefollower statecandidate 跟随者 追随者 从节点 候选人 候选者",
	serverWord:   "server node peer store replica member machine 服务器 节点 结点 副本 机器",
	serversWord:  "servers nodes peers stores replicas members machines",
	othersWord:   "followers others rest all 其他 其它 其余 所有",

	captionWord: "figure fig page slide question problem exercise example case scenario step lecture quiz exam 图 例 问题 情况 场景",

	messageWord: "appendentries appendentry ae rpc request message args sends send 发送",

	emptyWord:   "empty none nil null 空 无",
	unknownWord: "unknown 未知",
	yesWord:     "true yes",
	noWord:      "false",
	andWord:     "and 和 与 及",
	toWord:      "to through 到 至",
	fromWord:    "from start starts starting begin begins 从 开始",
	fillerWord: "the is are has have in of for at on now current currently new its their there we with raft cluster " +
		"it just still already been went goes gone got stays permanently temporarily " +
		"consider assume suppose given total 是 为 的 了 已 已经 有 共 一共 个 台 当前 现在 中 处于 都 新 集群 假设",
	hedgeWord: "no not never was were had old former previous prior ex stale future next potential possible will would may " +
		"might can cannot could if then after before behind as than like by " +
		"不 未 没 非 旧 老 原 前 曾 将 后 能 如果",
	recoveryWord: "restarted restarts recovered recovers rebooted back 恢复 重启",
}

var vocabulary = makeVocabulary()

func makeVocabulary() map[string]meaning {
	all := map[string]meaning{}
	for m, words := range wordsByMeaning {
		for _, word := range strings.Fields(words) {
			all[word] = meaning(m)
		}
	}
	return all
}

var wordJoints = strings.NewReplacer(" ", "", "_", "")

// lookUp returns the meaning of a word or a phrase in the vocabulary.
func lookUp(text string) meaning { return vocabulary[wordJoints.Replace(strings.ToLower(text))] }

// meaningOf also knows the variables of programs, such as one for an applied index.
func meaningOf(word string) meaning {
	if m := lookUp(word); m != noMeaning {
		return m
	}
	lower := strings.ToLower(word)
	if strings.HasSuffix(lower, "index") || strings.HasSuffix(lower, "term") || strings.HasPrefix(lower, "commit") {
		return otherKey
	}
	isOfOther := strings.Contains(lower, "lead") || strings.Contains(lower, "vote") || strings.Contains(lower, "candidate")
	isName := func(end string) bool { return strings.HasSuffix(word, end) }
	if slices.ContainsFunc(nameEndings, isName) && !isOfOther {
		return nameKey
	}
	return noMeaning
}

// nameEndings are those of a program's variables for a server's own name.
//
//raftplay:untranslated
var nameEndings = strings.Fields("Node Id ID _id")

func (m meaning) isKey() bool { return m >= termKey && m <= otherKey }

func (m meaning) isStatus() bool { return m >= downWord && m <= followerWord }

func (m meaning) isPlural() bool { return m == serversWord || m == othersWord }

func (m meaning) isRole() bool { return m == leaderWord || m == followerWord }

// countWords has the words for 1, 2 and so on, in each language.
//
//raftplay:untranslated
var countWords = [][]string{
	strings.Fields("one two three four five six seven eight nine"),
	strings.Fields("一 二 三 四 五 六 七 八 九"),
	strings.Fields("壹 两"),
}

// countOf reads a number, also if it is a word.
func countOf(t token) (count uint64, ok bool) {
	if t.kind == number {
		return t.value(), true
	}
	for _, words := range countWords {
		if at := slices.Index(words, strings.ToLower(t.text)); at >= 0 {
			return uint64(at + 1), true
		}
	}
	return 0, false
}
