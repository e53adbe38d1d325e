package store

import (
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/region"
)

// A region lists its members with their stores and roles; raft knows only sets of ids. This file translates between the two.

// raftConfChange translates a command into raft's ConfChangeV2, or returns an error response if it does not fit the region.
func raftConfChange(r *metapb.Region, req *raftcmdpb.ChangePeersRequest) (*raftpb.ConfChangeV2, *response) {
	if req.GetLeaveJoint() {
		return &raftpb.ConfChangeV2{}, nil
	}
	change := &raftpb.ConfChangeV2{}
	switch req.GetTransition() {
	case raftcmdpb.ConfTransition_CONF_TRANSITION_IMPLICIT:
		change.Transition = raftpb.ConfChangeTransitionJointImplicit.Enum()
	case raftcmdpb.ConfTransition_CONF_TRANSITION_EXPLICIT:
		change.Transition = raftpb.ConfChangeTransitionJointExplicit.Enum()
	}
	voters := map[uint64]bool{}
	for _, member := range r.GetPeers() {
		if isVoter(member) {
			voters[member.GetId()] = true
		}
	}
	var stores []uint64 // changed so far
	for _, c := range req.GetChanges() {
		single, peer, reason := raftConfChangeSingle(r, c)
		if reason != "" {
			return nil, confChangeRefused(peer, r, reason)
		}
		if slices.Contains(stores, peer.GetStoreId()) {
			return nil, confChangeRefused(peer, r, fmt.Sprintf("the command changes the peer on S%d twice", peer.GetStoreId()))
		}
		stores = append(stores, peer.GetStoreId())
		change.Changes = append(change.Changes, single)
		if single.GetType() == raftpb.ConfChangeAddNode {
			voters[single.GetNodeId()] = true
		} else {
			delete(voters, single.GetNodeId())
		}
	}
	if len(voters) == 0 {
		return nil, confChangeRefused(nil, r, "the region would have no voters left")
	}
	return change, nil
}

func isVoter(member *metapb.Peer) bool { return member.GetRole() != metapb.PeerRole_PEER_ROLE_LEARNER }

// isValidPeerID reports whether an id may be a peer's: raft reserves some.
func isValidPeerID(id uint64) bool { return id != raft.None && id < raft.LocalApplyThread }

// raftConfChangeSingle translates one change, and returns the peer that it concerns. The string is the reason if the change
// does not fit the region.
func raftConfChangeSingle(r *metapb.Region, c *raftcmdpb.PeerChange) (*raftpb.ConfChangeSingle, *metapb.Peer, string) {
	named := c.GetPeer()
	member := findMember(r, named)
	single := func(t raftpb.ConfChangeType, id uint64) *raftpb.ConfChangeSingle {
		return &raftpb.ConfChangeSingle{Type: t.Enum(), NodeId: new(id)}
	}
	peer := named
	if member != nil {
		peer = member
	}
	switch c.GetType() {
	case raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_REMOVE:
		if member == nil {
			return nil, peer, fmt.Sprintf("%s is not a member of region %d", peerName(named), r.GetId())
		}
		return single(raftpb.ConfChangeRemoveNode, member.GetId()), peer, ""
	case raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_VOTER, raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_LEARNER:
		learner := c.GetType() == raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_LEARNER
		t, role := raftpb.ConfChangeAddNode, "voter"
		if learner {
			t, role = raftpb.ConfChangeAddLearnerNode, "learner"
		}
		switch {
		case member != nil && isVoter(member) != learner:
			return nil, peer, fmt.Sprintf("S%d already has a %s of region %d", member.GetStoreId(), role, r.GetId())
		case member != nil:
			return single(t, member.GetId()), peer, ""
		case !isValidPeerID(named.GetId()) || named.GetStoreId() == 0:
			return nil, peer, "a new peer needs a store and an id that raft does not reserve"
		case region.Peer(r, named.GetId()) != nil:
			return nil, peer, fmt.Sprintf("peer %d is on another store", named.GetId())
		case region.PeerOn(r, named.GetStoreId()) != nil:
			return nil, peer, fmt.Sprintf("S%d already has a peer of region %d, with another id", named.GetStoreId(), r.GetId())
		}
		return single(t, named.GetId()), peer, ""
	}
	return nil, peer, "a membership change must add a voter, add a learner or remove a peer"
}

// findMember returns the member that a command refers to by id or by store, or nil.
func findMember(region *metapb.Region, named *metapb.Peer) *metapb.Peer {
	for _, member := range region.GetPeers() {
		byID := named.GetId() != 0 && member.GetId() == named.GetId() &&
			(named.GetStoreId() == 0 || named.GetStoreId() == member.GetStoreId())
		if byID || named.GetId() == 0 && member.GetStoreId() == named.GetStoreId() {
			return member
		}
	}
	return nil
}

func peerName(p *metapb.Peer) string {
	if p.GetStoreId() != 0 {
		return fmt.Sprintf("S%d", p.GetStoreId())
	}
	return fmt.Sprintf("peer %d", p.GetId())
}

// regionAfterConfChange returns the region with the members of a configuration and their roles. The changes name the new ones.
func regionAfterConfChange(region *metapb.Region, conf *raftpb.ConfState, changes []*raftcmdpb.PeerChange) *metapb.Region {
	next := proto.Clone(region).(*metapb.Region)
	next.RegionEpoch.ConfVer++
	next.Joint = len(conf.GetVotersOutgoing()) > 0
	next.Peers = nil
	known := slices.Clone(region.GetPeers())
	for _, c := range changes {
		known = append(known, c.GetPeer())
	}
	for i, peer := range known {
		if slices.ContainsFunc(known[:i], func(p *metapb.Peer) bool { return p.GetId() == peer.GetId() }) {
			continue
		}
		if role := peerRole(conf, peer.GetId()); role != metapb.PeerRole_PEER_ROLE_UNSPECIFIED {
			next.Peers = append(next.Peers, &metapb.Peer{Id: peer.GetId(), StoreId: peer.GetStoreId(), Role: role})
		}
	}
	recordMoves(region, next, changes)
	return next
}

// recordMoves keeps in a region what a balance has to know later, since there is no coordinator to remember it: which peers belong to
// an unfinished move, and which stores were emptied on purpose. A change that names a peer without a move takes that peer over.
func recordMoves(before, next *metapb.Region, changes []*raftcmdpb.PeerChange) {
	for _, member := range next.GetPeers() {
		from := region.Peer(before, member.GetId()).GetMovesFromStore()
		if !isVoter(member) || region.PeerOn(next, from) != nil {
			member.MovesFromStore = from
		}
	}
	for _, c := range changes {
		if c.GetType() == raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_REMOVE {
			if id := findMember(before, c.GetPeer()).GetStoreId(); c.GetDrains() && !slices.Contains(next.DrainedStores, id) {
				next.DrainedStores = append(next.DrainedStores, id)
			}
		} else if member := findMember(next, c.GetPeer()); member != nil {
			member.MovesFromStore = c.GetMovesFromStore()
			// A learner may be removed again without ever having voted.
			next.DrainedStores = slices.DeleteFunc(next.DrainedStores, func(id uint64) bool { return id == member.GetStoreId() && isVoter(member) })
		}
	}
}

// isInMove reports whether a region's joint configuration belongs to a move of a balance.
func isInMove(r *metapb.Region) bool {
	return slices.ContainsFunc(r.GetPeers(), func(p *metapb.Peer) bool {
		return p.GetRole() == metapb.PeerRole_PEER_ROLE_INCOMING_VOTER && p.GetMovesFromStore() != 0
	})
}

func peerRole(conf *raftpb.ConfState, id uint64) metapb.PeerRole {
	joint := len(conf.GetVotersOutgoing()) > 0
	outgoing := slices.Contains(conf.GetVotersOutgoing(), id)
	switch {
	case slices.Contains(conf.GetVoters(), id):
		if joint && !outgoing {
			return metapb.PeerRole_PEER_ROLE_INCOMING_VOTER
		}
		return metapb.PeerRole_PEER_ROLE_VOTER
	case slices.Contains(conf.GetLearnersNext(), id):
		return metapb.PeerRole_PEER_ROLE_DEMOTING_VOTER
	case outgoing:
		return metapb.PeerRole_PEER_ROLE_LEAVING_VOTER
	case slices.Contains(conf.GetLearners(), id):
		return metapb.PeerRole_PEER_ROLE_LEARNER
	}
	return metapb.PeerRole_PEER_ROLE_UNSPECIFIED
}

// isValidRegion checks a region received from outside: it has an id, an epoch and a range, each member has an id, a store
// and a role, and at least one member is a voter.
func isValidRegion(region *metapb.Region) bool {
	if region.GetId() == 0 || region.GetRegionEpoch() == nil ||
		len(region.GetEndKey()) > 0 && string(region.GetStartKey()) >= string(region.GetEndKey()) {
		return false
	}
	voters := 0
	for i, member := range region.GetPeers() {
		if member.GetId() == 0 || member.GetStoreId() == 0 || member.GetRole() == metapb.PeerRole_PEER_ROLE_UNSPECIFIED ||
			member.GetRole() > metapb.PeerRole_PEER_ROLE_LEAVING_VOTER {
			return false
		}
		if r := member.GetRole(); r == metapb.PeerRole_PEER_ROLE_VOTER || r == metapb.PeerRole_PEER_ROLE_INCOMING_VOTER {
			voters++
		} else if r != metapb.PeerRole_PEER_ROLE_LEARNER && !region.GetJoint() {
			return false
		}
		for _, other := range region.GetPeers()[:i] {
			if other.GetId() == member.GetId() || other.GetStoreId() == member.GetStoreId() {
				return false
			}
		}
	}
	return voters > 0
}

// newConfState returns raft's configuration for a region's members. A region does not record AutoLeave.
func newConfState(region *metapb.Region) *raftpb.ConfState {
	conf := &raftpb.ConfState{AutoLeave: new(false)}
	for _, member := range region.GetPeers() {
		id := member.GetId()
		switch member.GetRole() {
		case metapb.PeerRole_PEER_ROLE_LEARNER:
			conf.Learners = append(conf.Learners, id)
		case metapb.PeerRole_PEER_ROLE_INCOMING_VOTER:
			conf.Voters = append(conf.Voters, id)
		case metapb.PeerRole_PEER_ROLE_DEMOTING_VOTER:
			conf.VotersOutgoing = append(conf.VotersOutgoing, id)
			conf.LearnersNext = append(conf.LearnersNext, id)
		case metapb.PeerRole_PEER_ROLE_LEAVING_VOTER:
			conf.VotersOutgoing = append(conf.VotersOutgoing, id)
		default:
			conf.Voters = append(conf.Voters, id)
			if region.GetJoint() {
				conf.VotersOutgoing = append(conf.VotersOutgoing, id)
			}
		}
	}
	for _, ids := range [][]uint64{conf.Voters, conf.Learners, conf.VotersOutgoing, conf.LearnersNext} {
		slices.Sort(ids)
	}
	return conf
}
