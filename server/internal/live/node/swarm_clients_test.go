package node

import (
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/region"
)

type (
	request  = raftcmdpb.RaftCommandRequest
	response = raftcmdpb.RaftCommandResponse
)

const (
	swarmKeys = 12
	// attemptsMax and patienceMax let some commands outlast an election, and others be given up.
	attemptsMax = 6
	patienceMax = 500 * time.Millisecond
	// namedRegionsMax is small, so that splits compete for the same ids.
	namedRegionsMax = 4
)

func swarmKey(number int) string { return fmt.Sprintf("k%02d", number) }

// swarmClient sends one command at a time, and repeats it after an error.
type swarmClient struct {
	run  *swarmRun
	dice dice
	// target gets the next attempt.
	target            *machine
	session, sequence uint64
	// regions are as some store has once described them, and values as the client last saw them.
	regions []*metapb.Region
	values  map[string][]byte
}

func (r *swarmRun) newClient() *swarmClient {
	return &swarmClient{
		run: r, dice: r.dice.fork(), target: r.machine(1), session: r.lastSession.Add(1),
		regions: []*metapb.Region{r.firstRegion()}, values: map[string][]byte{},
	}
}

func (k *swarmClient) work(thinkMax time.Duration, draw func() *request) {
	for k.run.sleep(k.dice.upTo(thinkMax)) {
		if k.run.idle.Load() > 0 {
			continue
		}
		if k.dice.oneIn(10) {
			k.target = pick(k.dice, k.run.machines...)
			k.describeRegions()
		}
		req := draw()
		for range attemptsMax {
			if !k.shouldRepeat(k.attempt(req)) || !k.run.sleep(k.dice.upTo(k.run.thinkMax)) {
				break
			}
		}
	}
}

// attempt returns nil if the client gives up. It chooses the next target.
func (k *swarmClient) attempt(req *request) (resp *response) {
	// Impatient clients keep the commands coming while a store is stalled.
	patience := pick(k.dice, patienceMax/10, patienceMax)
	select {
	case resp = <-k.run.checks.propose(k.target, proto.CloneOf(req)):
	case <-time.After(k.dice.upTo(patience)):
	}
	if leader := resp.GetHeader().GetError().GetNotLeader().GetLeader().GetStoreId(); leader != 0 {
		k.target = k.run.machine(leader)
	} else if resp.GetHeader().GetError() != nil || resp == nil && k.dice.oneIn(2) {
		k.target = pick(k.dice, k.run.machines...)
	}
	for i, result := range resp.GetResponses() {
		if result.GetGet() != nil {
			k.values[string(raftcmdpb.RequestKey(req.Requests[i]))] = result.GetGet().GetValue()
		}
	}
	return resp
}

func succeeded(resp *response) bool { return resp != nil && resp.GetHeader().GetError() == nil }

func (k *swarmClient) shouldRepeat(resp *response) bool {
	switch e := resp.GetHeader().GetError(); {
	case succeeded(resp):
		return k.dice.oneIn(20) // as if the response had been lost
	case e.GetClientForgotten() != nil:
		k.session = k.run.lastSession.Add(1)
		return false
	default:
		return e.GetInvalidRequest() == nil && e.GetKeyNotInRegion() == nil && e.GetStaleEpoch() == nil
	}
}

func (k *swarmClient) describeRegions() {
	var regions []*metapb.Region
	for _, info := range k.target.node().Describe(0).GetRegions() {
		regions = append(regions, info.GetRegion())
	}
	if len(regions) > 0 {
		k.regions = regions
	}
}

func (k *swarmClient) drawCommand() *request {
	d := k.dice
	k.sequence++
	req := &request{Header: &raftcmdpb.RequestHeader{Client: k.session, Sequence: k.sequence}}
	number := d.IntN(swarmKeys)
	key := swarmKey(number)
	req.Requests = append(req.Requests, k.drawRequest(key))
	if d.oneIn(5) {
		// Keys are only combined in fixed pairs, which keeps the linearizability check quick.
		req.Requests = append(req.Requests, k.drawRequest(swarmKey(number^1)))
	}
	if !raftcmdpb.IsWrite(req) {
		req.Header.ReadMode = raftcmdpb.ReadMode(d.IntN(len(raftcmdpb.ReadMode_name)))
	} else if d.oneIn(3) {
		req.Compares = append(req.Compares, k.expectLastValue(key))
	}
	for _, r := range k.regions {
		if region.Contains(r, []byte(key)) && d.oneIn(3) {
			req.Header.RegionId, req.Header.RegionEpoch = r.GetId(), r.GetRegionEpoch()
		}
	}
	return req
}

func (k *swarmClient) expectLastValue(key string) *raftcmdpb.Compare {
	if value := k.values[key]; value != nil {
		return &raftcmdpb.Compare{Key: []byte(key), Expect: &raftcmdpb.Compare_Value{Value: value}}
	}
	return &raftcmdpb.Compare{Key: []byte(key), Expect: &raftcmdpb.Compare_Absent{Absent: true}}
}

func (k *swarmClient) drawRequest(key string) *raftcmdpb.Request {
	d, r := k.dice, &raftcmdpb.Request{}
	switch d.IntN(10) {
	case 0:
		r.Request = &raftcmdpb.Request_Delete{Delete: &raftcmdpb.DeleteRequest{Key: []byte(key)}}
	case 1:
		r.Request = &raftcmdpb.Request_Seek{Seek: &raftcmdpb.SeekRequest{Key: []byte(key)}}
	case 2:
		r.Request = &raftcmdpb.Request_Scan{Scan: &raftcmdpb.ScanRequest{
			StartKey: []byte(key), EndKey: pick(d, nil, []byte(swarmKey(d.IntN(swarmKeys)))),
			Limit: 1 + d.Uint32N(swarmKeys), Reverse: d.oneIn(2),
		}}
	case 3, 4, 5:
		padding := strings.Repeat(".", pick(d, 0, 20, 200))
		return put(key, fmt.Sprintf("%d/%d%s", k.session, k.sequence, padding)).Requests[0]
	default:
		return get(key).Requests[0]
	}
	return r
}

// drawAdminCommand does not care whether a command makes sense: the store has to refuse it if not.
func (k *swarmClient) drawAdminCommand() *request {
	k.describeRegions()
	d, admin := k.dice, &raftcmdpb.AdminRequest{}
	r := pick(d, k.regions...)
	header := &raftcmdpb.RequestHeader{RegionId: r.GetId(), RegionEpoch: r.GetRegionEpoch()}
	switch d.IntN(7) {
	case 0:
		kind := raftcmdpb.StatusType(1 + d.IntN(len(raftcmdpb.StatusType_name)-1))
		return &request{Header: header, Status: &raftcmdpb.StatusRequest{Type: kind}}
	case 1:
		admin.Request = &raftcmdpb.AdminRequest_Split{Split: &raftcmdpb.SplitRequest{
			SplitKey:    []byte(swarmKey(d.IntN(swarmKeys))),
			NewRegionId: pick(d, 0, 2+d.Uint64N(namedRegionsMax)),
		}}
	case 2:
		admin.Request = &raftcmdpb.AdminRequest_CompactLog{CompactLog: &raftcmdpb.CompactLogRequest{}}
	case 3:
		transfer := &raftcmdpb.TransferLeaderRequest{Peer: pick(d, r.GetPeers()...)}
		admin.Request = &raftcmdpb.AdminRequest_TransferLeader{TransferLeader: transfer}
	default:
		admin.Request = &raftcmdpb.AdminRequest_ChangePeers{ChangePeers: k.drawMembershipChange(r)}
	}
	return &request{Header: header, Admin: admin}
}

func (k *swarmClient) drawMembershipChange(r *metapb.Region) *raftcmdpb.ChangePeersRequest {
	const (
		addVoter   = raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_VOTER
		addLearner = raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_LEARNER
		remove     = raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_REMOVE
	)
	if r.GetJoint() {
		return &raftcmdpb.ChangePeersRequest{LeaveJoint: true}
	}
	d := k.dice
	transition := raftcmdpb.ConfTransition(d.IntN(len(raftcmdpb.ConfTransition_name)))
	req := &raftcmdpb.ChangePeersRequest{Transition: transition}
	for _, i := range d.Perm(k.run.stores)[:pick(d, 1, 1, 2)] {
		peer := &metapb.Peer{StoreId: k.run.machines[i].id}
		kind := pick(d, addVoter, addLearner)
		if member := region.PeerOn(r, peer.StoreId); member != nil {
			peer.Id = member.GetId()
			kind = pick(d, addVoter, addVoter, addLearner, remove)
		}
		req.Changes = append(req.Changes, &raftcmdpb.PeerChange{Type: kind, Peer: peer})
	}
	return req
}
