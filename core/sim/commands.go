package sim

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	errorpb "raftplay/core/pb/errorpb/v1"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// This file has a method for each of the page's most common typed commands. World.Act takes all others.

// RunFor lets virtual time pass.
func (w *World) RunFor(d time.Duration) { w.RunUntil(w.now + d.Microseconds()) }

// Crash stops a store, which loses the writes that it has not synced.
func (w *World) Crash(id uint64) error { return w.act(&sessionpb.CrashStore{StoreId: id}) }

// Restart starts a crashed store from what its disk holds.
func (w *World) Restart(id uint64) error { return w.act(&sessionpb.RestartStore{StoreId: id}) }

// Pause suspends a store's process until Resume.
func (w *World) Pause(id uint64) error { return w.act(&sessionpb.PauseStore{StoreId: id}) }

// Resume lets a paused store continue.
func (w *World) Resume(id uint64) error { return w.act(&sessionpb.ResumeStore{StoreId: id}) }

// Partition cuts the links between the given stores and all others. It replaces an earlier partition.
func (w *World) Partition(ids ...uint64) error {
	others := slices.DeleteFunc(w.storeIDs(), func(id uint64) bool { return slices.Contains(ids, id) })
	return w.act(&sessionpb.Partition{
		Kind:   sessionpb.PartitionKind_PARTITION_KIND_SYMMETRIC,
		Groups: []*sessionpb.PartitionGroup{{StoreIds: slices.Clone(ids)}, {StoreIds: others}},
	})
}

// Heal repairs all faults of the given stores and of the links between them. Without ids, it heals all stores.
func (w *World) Heal(ids ...uint64) error { return w.act(&sessionpb.Heal{StoreIds: slices.Clone(ids)}) }

func (w *World) act(body proto.Message) error {
	_, err := w.Act(NewAction(body))
	return err
}

// CommandError is the error of a command that was sent, and has failed or timed out.
type CommandError struct {
	Message string
	// MayApply is set if the outcome is unknown: the command may have been applied, or may still be.
	MayApply bool
}

func (e *CommandError) Error() string { return e.Message }

// Send sends a command, and runs the world until the command has ended. The client waits for a leader, and retries until
// its timeout. If the command then has failed, the error is a *CommandError. The response must not be modified.
func (w *World) Send(command *raftcmdpb.RaftCommandRequest) (*raftcmdpb.RaftCommandResponse, error) {
	followKey := command.GetHeader().GetRegionId() == 0
	id, err := w.Act(NewAction(&sessionpb.Propose{Request: proto.CloneOf(command), Retry: true, FollowKey: followKey}))
	if err != nil {
		return nil, err
	}
	op := w.clients.find(id)
	for !op.ended {
		w.Step() // There always is a step, if only the timeout.
	}
	if e := op.failure(); e != nil {
		return nil, &CommandError{Message: e.GetMessage(), MayApply: e.GetOutcome() == errorpb.Outcome_OUTCOME_MAY_APPLY}
	}
	return op.response, nil
}

// Bytes is a key or a value.
//
// Get must stay generic. Protobuf looks up methods named Get by reflection, so the linker would keep an ordinary one in the page's wasm.
type Bytes interface{ ~string | ~[]byte }

// Get reads a key with Send.
func (w *World) Get[K Bytes](key K) (value string, found bool, err error) {
	response, err := w.Send(NewCommand(Get([]byte(key))))
	if err != nil {
		return "", false, err
	}
	get := response.GetResponses()[0].GetGet()
	return string(get.GetValue()), get.GetFound(), nil
}

// Put writes a key with Send.
func (w *World) Put[K, V Bytes](key K, value V) error {
	_, err := w.Send(NewCommand(Put([]byte(key), []byte(value))))
	return err
}

// Delete deletes a key with Send.
func (w *World) Delete[K Bytes](key K) error {
	_, err := w.Send(NewCommand(Delete([]byte(key))))
	return err
}

// Split splits the region that holds a key, so that the new region begins at that key. It uses Send.
func (w *World) Split[K Bytes](key K) error {
	split := &raftcmdpb.SplitRequest{SplitKey: []byte(key)}
	return w.sendAdmin(&raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_Split{Split: split}})
}

// Transfer hands the leadership of the first region to a store. It uses Send.
func (w *World) Transfer(id uint64) error {
	transfer := &raftcmdpb.TransferLeaderRequest{Peer: &metapb.Peer{StoreId: id}}
	return w.sendAdmin(&raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_TransferLeader{TransferLeader: transfer}})
}

// Add makes a store a voter of the first region, with Send. If the id is the next free one, it creates the store first.
func (w *World) Add(id uint64) error {
	if id == uint64(w.Stores())+1 {
		if err := w.act(&sessionpb.AddStore{}); err != nil {
			return err
		}
	}
	return w.changeMember(raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_VOTER, id)
}

// Remove removes a store from the members of the first region, with Send.
func (w *World) Remove(id uint64) error {
	return w.changeMember(raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_REMOVE, id)
}

func (w *World) changeMember(how raftcmdpb.PeerChangeType, id uint64) error {
	change := &raftcmdpb.ChangePeersRequest{Changes: []*raftcmdpb.PeerChange{{Type: how, Peer: &metapb.Peer{StoreId: id}}}}
	return w.sendAdmin(&raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_ChangePeers{ChangePeers: change}})
}

func (w *World) sendAdmin(admin *raftcmdpb.AdminRequest) error {
	_, err := w.Send(&raftcmdpb.RaftCommandRequest{Admin: admin})
	return err
}
