package store

import (
	"bytes"
	"errors"
	"fmt"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// CheckRequest checks a command's form, independently of any state. The error is one sentence.
func CheckRequest(req *raftcmdpb.RaftCommandRequest, l Limits) error {
	header := req.GetHeader()
	switch {
	case header == nil:
		return errors.New("the command has no header")
	case header.GetClient() == 0 && header.GetSequence() != 0:
		return errors.New("a sequence number needs a client id")
	case header.GetClient() != 0 && header.GetSequence() == 0:
		return errors.New("a client's sequence numbers start at 1")
	case req.GetAdmin() != nil:
		return checkAdmin(req, l)
	case req.GetStatus() != nil:
		return checkStatus(req)
	case len(req.GetRequests()) == 0:
		return errors.New("the command is empty")
	case len(req.GetRequests()) > l.RequestsMax:
		return fmt.Errorf("the command has %d requests; the limit is %d", len(req.GetRequests()), l.RequestsMax)
	case len(req.GetCompares()) > l.RequestsMax:
		return fmt.Errorf("the command has %d compares; the limit is %d", len(req.GetCompares()), l.RequestsMax)
	}
	for _, c := range req.GetCompares() {
		if c.GetExpect() == nil {
			return errors.New("a compare must expect either a value or that the key is absent")
		}
		if _, absent := c.GetExpect().(*raftcmdpb.Compare_Absent); absent && !c.GetAbsent() {
			return errors.New("a compare's field absent must not be false")
		}
		if err := checkPair(c.GetKey(), c.GetValue(), l); err != nil {
			return err
		}
	}
	for _, r := range req.GetRequests() {
		if err := checkOne(r, l); err != nil {
			return err
		}
	}
	if n := raftcmdpb.PairsRead(req); raftcmdpb.IsWrite(req) && n > l.PairsReadByWriteMax {
		return fmt.Errorf("a command that writes can read at most %d pairs, not %d: use a separate command to read", l.PairsReadByWriteMax, n)
	}
	return checkReadMode(req)
}

func checkStatus(req *raftcmdpb.RaftCommandRequest) error {
	if len(req.GetRequests()) > 0 || len(req.GetCompares()) > 0 {
		return errors.New("a status command must not contain anything else")
	}
	switch t := req.GetStatus().GetType(); t {
	case raftcmdpb.StatusType_STATUS_TYPE_REGION_LEADER, raftcmdpb.StatusType_STATUS_TYPE_REGION_DETAIL,
		raftcmdpb.StatusType_STATUS_TYPE_STORE_STATS, raftcmdpb.StatusType_STATUS_TYPE_PEER:
		return nil
	default:
		return fmt.Errorf("unknown status type %d", t)
	}
}

func checkOne(r *raftcmdpb.Request, l Limits) error {
	switch r := r.GetRequest().(type) {
	case *raftcmdpb.Request_Get:
		return checkPair(r.Get.GetKey(), nil, l)
	case *raftcmdpb.Request_Seek:
		return checkKeyLength(r.Seek.GetKey(), l)
	case *raftcmdpb.Request_Scan:
		scan := r.Scan
		if scan.GetLimit() < 1 || int(scan.GetLimit()) > l.ScanPairsMax {
			return fmt.Errorf("a scan's limit must be from 1 to %d, not %d", l.ScanPairsMax, scan.GetLimit())
		}
		if len(scan.GetEndKey()) > 0 && bytes.Compare(scan.GetStartKey(), scan.GetEndKey()) >= 0 {
			return errors.New("a scan's start must be before its end")
		}
		return errors.Join(checkKeyLength(scan.GetStartKey(), l), checkKeyLength(scan.GetEndKey(), l))
	case *raftcmdpb.Request_Put:
		return checkPair(r.Put.GetKey(), r.Put.GetValue(), l)
	case *raftcmdpb.Request_Delete:
		return checkPair(r.Delete.GetKey(), nil, l)
	default:
		return errors.New("the command contains an empty request")
	}
}

func checkPair(key, value []byte, l Limits) error {
	if len(key) == 0 {
		return errors.New("the key is empty")
	}
	if len(value) > l.ValueBytesMax {
		return fmt.Errorf("the value has %d bytes; the limit is %d", len(value), l.ValueBytesMax)
	}
	return checkKeyLength(key, l)
}

func checkKeyLength(key []byte, l Limits) error {
	if len(key) > l.KeyBytesMax {
		return fmt.Errorf("the key has %d bytes; the limit is %d", len(key), l.KeyBytesMax)
	}
	return nil
}

func checkReadMode(req *raftcmdpb.RaftCommandRequest) error {
	if mode := req.GetHeader().GetReadMode(); mode < 0 || mode > staleRead {
		return fmt.Errorf("unknown read mode %d", mode)
	}
	return nil
}

// checkAdmin checks an admin command's form.
func checkAdmin(req *raftcmdpb.RaftCommandRequest, l Limits) error {
	if len(req.GetRequests()) > 0 || len(req.GetCompares()) > 0 || req.GetStatus() != nil {
		return errors.New("an admin command must not contain anything else")
	}
	switch admin := req.GetAdmin().GetRequest().(type) {
	case *raftcmdpb.AdminRequest_ChangePeers:
		return checkChangePeers(admin.ChangePeers)
	case *raftcmdpb.AdminRequest_Split:
		if len(admin.Split.GetSplitKey()) == 0 {
			return errors.New("the split has no split key")
		}
		if len(admin.Split.GetNewPeerIds()) > changesMax {
			return fmt.Errorf("the split has ids for %d peers; the limit is %d", len(admin.Split.GetNewPeerIds()), changesMax)
		}
		return checkKeyLength(admin.Split.GetSplitKey(), l)
	case *raftcmdpb.AdminRequest_CompactLog:
		return nil
	case *raftcmdpb.AdminRequest_ForgetSessions:
		return errors.New("only a leader decides which sessions are forgotten")
	case *raftcmdpb.AdminRequest_TransferLeader:
		return checkPeerNamed(admin.TransferLeader.GetPeer())
	}
	return errors.New("the admin command is empty")
}

// changesMax bounds the membership changes in one command.
const changesMax = 64

func checkChangePeers(change *raftcmdpb.ChangePeersRequest) error {
	switch n := len(change.GetChanges()); {
	case change.GetLeaveJoint() && n > 0:
		return errors.New("a command that leaves a joint configuration must not contain membership changes")
	case !change.GetLeaveJoint() && n == 0:
		return errors.New("the command contains no membership change")
	case n > changesMax:
		return fmt.Errorf("the command has %d membership changes; the limit is %d", n, changesMax)
	}
	for _, c := range change.GetChanges() {
		if err := checkPeerNamed(c.GetPeer()); err != nil {
			return err
		}
		if t := c.GetType(); t < raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_VOTER || t > raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_REMOVE {
			return errors.New("a membership change must add a voter, add a learner or remove a peer")
		}
	}
	return nil
}

func checkPeerNamed(p *metapb.Peer) error {
	if p.GetId() == 0 && p.GetStoreId() == 0 {
		return errors.New("a peer must be identified by its store or its id")
	}
	return nil
}
