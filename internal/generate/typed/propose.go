package typed

import (
	"fmt"
	"strings"
	"unicode"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// Propose returns the action with which the page sends a command: once to a store, or with store 0
// through the client. It drops from the command what cannot be typed. region is the one that the
// command is for.
func Propose(storeID uint64, command *raftcmdpb.RaftCommandRequest, region *metapb.Region) *sessionpb.Propose {
	header := &raftcmdpb.RequestHeader{ReadMode: command.GetHeader().GetReadMode()}
	plain := &raftcmdpb.RaftCommandRequest{Header: header, Requests: command.GetRequests(), Compares: command.GetCompares()}
	switch admin := command.GetAdmin(); {
	case admin.GetSplit() != nil:
		split := &raftcmdpb.SplitRequest{SplitKey: admin.GetSplit().GetSplitKey()}
		plain.Admin = &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_Split{Split: split}}
	case admin.GetChangePeers() != nil:
		header.RegionId = region.GetId()
		change := plainChange(admin.GetChangePeers(), region)
		plain.Admin = &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_ChangePeers{ChangePeers: change}}
	case admin != nil:
		header.RegionId = region.GetId()
		plain.Admin = admin
	}
	retry := storeID == 0
	return &sessionpb.Propose{StoreId: storeID, Request: plain, Retry: retry, FollowKey: retry && header.RegionId == 0}
}

// plainChange names each member once, by its store, and forces nothing.
func plainChange(given *raftcmdpb.ChangePeersRequest, region *metapb.Region) *raftcmdpb.ChangePeersRequest {
	plain := &raftcmdpb.ChangePeersRequest{LeaveJoint: given.GetLeaveJoint()}
	if given.GetTransition() == raftcmdpb.ConfTransition_CONF_TRANSITION_EXPLICIT {
		plain.Transition = given.GetTransition()
	}
	isNamed := map[uint64]bool{0: true}
	for _, c := range given.GetChanges() {
		peer := &metapb.Peer{StoreId: c.GetPeer().GetStoreId()}
		for _, member := range region.GetPeers() {
			isPromoted := member.GetRole() == metapb.PeerRole_PEER_ROLE_LEARNER && c.GetType() == addVoter
			isDemoted := member.GetRole() == metapb.PeerRole_PEER_ROLE_VOTER && c.GetType() == addLearner
			switch {
			case peer.StoreId == 0 && member.GetId() == c.GetPeer().GetId():
				peer.StoreId = member.GetStoreId()
			case peer.StoreId == member.GetStoreId() && (isPromoted || isDemoted):
				peer.Role = member.GetRole()
			}
		}
		if !isNamed[peer.StoreId] {
			plain.Changes = append(plain.Changes, &raftcmdpb.PeerChange{Type: c.GetType(), Peer: peer})
		}
		isNamed[peer.StoreId] = true
	}
	return plain
}

const (
	addVoter   = raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_VOTER
	addLearner = raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_LEARNER
)

// proposeLine is for the actions of Propose.
func proposeLine(p *sessionpb.Propose) string {
	command := p.GetRequest()
	regionID := command.GetHeader().GetRegionId()
	var line string
	switch admin := command.GetAdmin(); {
	case admin == nil:
		line = keyLine(command)
	case admin.GetSplit() != nil:
		line = "split " + quote(admin.GetSplit().GetSplitKey())
	case admin.GetCompactLog() != nil:
		index := admin.GetCompactLog().GetCompactIndex()
		line = inRegion(regionID, join("compact", when(index > 0, fmt.Sprint(index))))
	case admin.GetTransferLeader() != nil:
		line = inRegion(regionID, "transfer "+stores(admin.GetTransferLeader().GetPeer().GetStoreId()))
	case admin.GetChangePeers() != nil:
		line = inRegion(regionID, changeLine(admin.GetChangePeers()))
	}
	return when(line != "", join(when(p.GetStoreId() != 0, "@"+stores(p.GetStoreId())), line))
}

func keyLine(command *raftcmdpb.RaftCommandRequest) string {
	if len(command.GetRequests()) != 1 || len(command.GetCompares()) > 1 {
		return ""
	}
	var line string
	switch r := command.GetRequests()[0].GetRequest().(type) {
	case *raftcmdpb.Request_Put:
		line = join("put", quote(r.Put.GetKey()), quote(r.Put.GetValue()))
	case *raftcmdpb.Request_Delete:
		line = join("delete", quote(r.Delete.GetKey()))
	case *raftcmdpb.Request_Get:
		flags := map[raftcmdpb.ReadMode]string{
			raftcmdpb.ReadMode_READ_MODE_LOG:   "--log",
			raftcmdpb.ReadMode_READ_MODE_LEASE: "--lease",
			raftcmdpb.ReadMode_READ_MODE_STALE: "--stale",
		}
		line = join("get", quote(r.Get.GetKey()), flags[command.GetHeader().GetReadMode()])
	default:
		return ""
	}
	if len(command.GetCompares()) == 0 {
		return line
	}
	c := command.GetCompares()[0]
	if c.GetAbsent() {
		return join(line, "if absent", quote(c.GetKey()))
	}
	return join(line, "if", quote(c.GetKey()), "=", quote(c.GetValue()))
}

func changeLine(change *raftcmdpb.ChangePeersRequest) string {
	if change.GetLeaveJoint() {
		return "leave"
	}
	words := []string{when(len(change.GetChanges()) > 1, "change")}
	for _, c := range change.GetChanges() {
		isMember := c.GetPeer().GetRole() != metapb.PeerRole_PEER_ROLE_UNSPECIFIED
		verb := "remove"
		switch {
		case c.GetType() == addVoter && isMember:
			verb = "promote"
		case c.GetType() == addVoter:
			verb = "add"
		case c.GetType() == addLearner && isMember:
			verb = "demote"
		case c.GetType() == addLearner:
			verb = "add learner"
		}
		words = append(words, verb, stores(c.GetPeer().GetStoreId()))
	}
	isExplicit := change.GetTransition() == raftcmdpb.ConfTransition_CONF_TRANSITION_EXPLICIT
	return join(append(words, when(isExplicit, "--explicit"))...)
}

// quote returns a key or a value as one word, in which nothing has a meaning to the page or a terminal.
func quote(text []byte) string {
	isSpecial := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	needsEscape := func(r rune) bool {
		return !unicode.IsPrint(r) || r == unicode.ReplacementChar || strings.ContainsRune(`"'\`, r)
	}
	word := string(text)
	isReserved := strings.EqualFold(word, "if") || strings.EqualFold(word, "and") || strings.EqualFold(word, "absent")
	switch {
	case word != "" && !isReserved && !strings.ContainsFunc(word, isSpecial):
		return word
	case !strings.ContainsFunc(word, needsEscape):
		return `"` + word + `"`
	}
	var escaped strings.Builder
	for _, b := range text {
		if b > unicode.MaxASCII || needsEscape(rune(b)) {
			fmt.Fprintf(&escaped, `\x%02x`, b)
		} else {
			escaped.WriteByte(b)
		}
	}
	return "$'" + escaped.String() + "'"
}
