package sim

import (
	"cmp"
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/store"
)

const electionTimeoutTicksMax = 10_000 // of the action SetElectionTimeout

// ValidateAction checks an action as far as that is possible without a world. Act also checks whether the action fits the
// current state.
func ValidateAction(a *sessionpb.Action) error {
	storeID := func(id uint64) error { return validateStore(id, storesMax) }
	switch a := a.GetAction().(type) {
	case *sessionpb.Action_Propose:
		switch {
		case a.Propose.GetRequest() == nil:
			return errors.New("the proposal has no command")
		case a.Propose.GetRetry() && a.Propose.GetStoreId() != 0:
			return errors.New("a command for one store is sent once: it cannot be retried elsewhere")
		case a.Propose.GetRetry() && a.Propose.GetRequest().GetHeader().GetClient() != 0:
			return errors.New("a command that the client retries gets its request id from the client")
		}
		if err := store.CheckRequest(withOwnHeader(a.Propose.GetRequest()), storeLimits()); err != nil || a.Propose.GetStoreId() == 0 {
			return err
		}
		return storeID(a.Propose.GetStoreId())
	case *sessionpb.Action_CrashStore:
		return cmp.Or(validateCrash(a.CrashStore), storeID(a.CrashStore.GetStoreId()))
	case *sessionpb.Action_RestartStore:
		return storeID(a.RestartStore.GetStoreId())
	case *sessionpb.Action_DropMessage, *sessionpb.Action_DeliverMessage, *sessionpb.Action_HoldMessage,
		*sessionpb.Action_ReleaseMessage, *sessionpb.Action_DuplicateMessage, *sessionpb.Action_ReverseVote, *sessionpb.Action_AddStore:
		return nil
	case *sessionpb.Action_DelayMessage:
		return within("the delay", a.DelayMessage.GetDelayMicros(), 1, delayMicrosMax)
	case *sessionpb.Action_SetLinks:
		return validateLinks(a.SetLinks.GetLinks(), storesMax)
	case *sessionpb.Action_Partition:
		return validatePartition(a.Partition, storesMax)
	case *sessionpb.Action_SetFilters:
		return validateFilters(a.SetFilters.GetFilters(), storesMax)
	case *sessionpb.Action_Heal:
		return validateStores(a.Heal.GetStoreIds(), storesMax)
	case *sessionpb.Action_ReplaceStore:
		if with := a.ReplaceStore.GetWithStoreId(); with != 0 {
			return errors.Join(storeID(a.ReplaceStore.GetStoreId()), storeID(with))
		}
		return storeID(a.ReplaceStore.GetStoreId())
	case *sessionpb.Action_Balance:
		if voters := a.Balance.GetVoters(); voters > storesMax {
			return fmt.Errorf("a region can have at most %d voters, not %d", storesMax, voters)
		}
		return cmp.Or(validateStores(a.Balance.GetWithStoreIds(), storesMax), validateStores(a.Balance.GetWithoutStoreIds(), storesMax))
	case *sessionpb.Action_TimeOutStore:
		return storeID(a.TimeOutStore.GetStoreId())
	case *sessionpb.Action_SetNetwork:
		return validateNetwork(a.SetNetwork.GetNetwork())
	case *sessionpb.Action_SetDisk:
		return validateSetDisk(a.SetDisk)
	case *sessionpb.Action_SetWorkloads:
		return validateWorkloads(a.SetWorkloads.GetWorkloads())
	case *sessionpb.Action_FailDisk:
		return cmp.Or(validateDiskFault(a.FailDisk.GetFault()), storeID(a.FailDisk.GetStoreId()))
	case *sessionpb.Action_CorruptDisk:
		return storeID(a.CorruptDisk.GetStoreId())
	case *sessionpb.Action_PauseStore:
		return storeID(a.PauseStore.GetStoreId())
	case *sessionpb.Action_ResumeStore:
		return storeID(a.ResumeStore.GetStoreId())
	case *sessionpb.Action_SetClock:
		return cmp.Or(validateSetClock(a.SetClock), storeID(a.SetClock.GetStoreId()))
	case *sessionpb.Action_SetElectionTimeout:
		if ticks := a.SetElectionTimeout.GetTimeoutTicks(); ticks < 1 || ticks > electionTimeoutTicksMax {
			return fmt.Errorf("an election timeout must be 1 to %d ticks, not %d", electionTimeoutTicksMax, ticks)
		}
		return storeID(a.SetElectionTimeout.GetStoreId())
	}
	return errors.New("this version does not support the action")
}

// Act applies an action at the current time; the action's position is ignored. If it returns an error, the action has changed
// nothing, but a balance or a retry that was due has still taken its next step.
// The caller must not modify the action afterwards, because events share parts of it. operationID is set for proposals. A
// proposal for store 0 goes to the leader; see route.
func (w *World) Act(action *sessionpb.Action) (operationID uint64, err error) {
	if err := ValidateAction(action); err != nil {
		return 0, err
	}
	if w.kept.keeper != nil {
		return w.kept.keeper.keepAndAct(w, action)
	}
	return w.apply(action)
}

// apply carries out a valid action without keeping it. An action that consists of others applies them, so that a replay has each only once.
func (w *World) apply(action *sessionpb.Action) (operationID uint64, err error) {
	operationID, err = w.perform(action)
	w.finishTurn()
	return operationID, err
}

// perform changes nothing if it refuses the action.
func (w *World) perform(action *sessionpb.Action) (operationID uint64, err error) {
	switch a := action.GetAction().(type) {
	case *sessionpb.Action_Propose:
		operationID, err = w.propose(a.Propose)
	case *sessionpb.Action_CrashStore:
		err = w.crashStore(a.CrashStore)
	case *sessionpb.Action_RestartStore:
		err = w.restartStore(a.RestartStore.GetStoreId(), a.RestartStore.GetWiped())
	case *sessionpb.Action_DropMessage:
		err = w.onMessage(a.DropMessage.GetMessageId(), w.dropMessage)
	case *sessionpb.Action_DeliverMessage:
		err = w.onMessage(a.DeliverMessage.GetMessageId(), w.deliverMessage)
	case *sessionpb.Action_HoldMessage:
		err = w.onMessage(a.HoldMessage.GetMessageId(), w.holdMessage)
	case *sessionpb.Action_ReleaseMessage:
		err = w.onMessage(a.ReleaseMessage.GetMessageId(), w.releaseMessage)
	case *sessionpb.Action_DelayMessage:
		err = w.onMessage(a.DelayMessage.GetMessageId(), func(slot uint32) error { return w.delayMessage(slot, a.DelayMessage.GetDelayMicros()) })
	case *sessionpb.Action_DuplicateMessage:
		err = w.onMessage(a.DuplicateMessage.GetMessageId(), w.duplicateMessage)
	case *sessionpb.Action_ReverseVote:
		err = w.onMessage(a.ReverseVote.GetMessageId(), w.reverseVote)
	case *sessionpb.Action_SetLinks:
		err = w.setLinks(a.SetLinks.GetLinks())
	case *sessionpb.Action_Partition:
		err = w.partition(a.Partition)
	case *sessionpb.Action_SetFilters:
		err = w.setFilters(a.SetFilters.GetFilters())
	case *sessionpb.Action_TimeOutStore:
		err = w.timeOutStore(a.TimeOutStore.GetStoreId(), a.TimeOutStore.GetRegionId())
	case *sessionpb.Action_AddStore:
		err = w.addStore()
	case *sessionpb.Action_ReplaceStore:
		err = w.replaceStore(a.ReplaceStore.GetStoreId(), a.ReplaceStore.GetWithStoreId())
	case *sessionpb.Action_Balance:
		err = w.startBalance(a.Balance)
	case *sessionpb.Action_SetNetwork:
		w.configure(func(next *sessionpb.Config) { next.Network = a.SetNetwork.GetNetwork() })
	case *sessionpb.Action_SetDisk:
		err = w.setDisk(a.SetDisk)
	case *sessionpb.Action_SetWorkloads:
		w.setWorkloads(a.SetWorkloads.GetWorkloads())
	case *sessionpb.Action_Heal:
		err = w.heal(a.Heal.GetStoreIds())
	case *sessionpb.Action_FailDisk:
		err = w.failDisk(a.FailDisk)
	case *sessionpb.Action_CorruptDisk:
		err = w.corruptDisk(a.CorruptDisk.GetStoreId())
	case *sessionpb.Action_PauseStore:
		err = w.pauseStore(a.PauseStore.GetStoreId())
	case *sessionpb.Action_ResumeStore:
		err = w.resumeStore(a.ResumeStore.GetStoreId())
	case *sessionpb.Action_SetClock:
		err = w.setClock(a.SetClock)
	case *sessionpb.Action_SetElectionTimeout:
		err = w.setElectionTimeout(a.SetElectionTimeout)
	}
	if err == nil {
		w.reportViolatedAssumptions(action)
	}
	return operationID, err
}

func (w *World) storeByID(storeID uint64) (*machine, error) {
	if m := w.machine(storeID); m != nil {
		return m, nil
	}
	return nil, fmt.Errorf("there is no S%d: the cluster has %d stores", storeID, len(w.machines))
}

func (w *World) upStore(storeID uint64) (*machine, error) {
	m, err := w.storeByID(storeID)
	if err == nil && m.store == nil {
		return nil, fmt.Errorf("S%d is down: restart it first", storeID)
	}
	return m, err
}

// runningStore returns the machine of a store that is up and not paused.
func (w *World) runningStore(storeID uint64) (*machine, error) {
	m, err := w.upStore(storeID)
	if err == nil && m.paused {
		return nil, fmt.Errorf("S%d is paused: resume it first", storeID)
	}
	return m, err
}

// configure changes the configuration. change must not modify parts of it in place, and what it sets must not be modified
// later: events share the configuration.
func (w *World) configure(change func(next *sessionpb.Config)) {
	next := proto.CloneOf(w.config)
	change(next)
	w.config = next
	if w.observed {
		w.emit(0, &sessionpb.Event{Body: &sessionpb.Event_SettingsChanged{SettingsChanged: w.settings()}})
	}
	w.applyLinkSettings()
}

func (w *World) settings() *sessionpb.SettingsChanged {
	return &sessionpb.SettingsChanged{
		Network: w.config.Network, Disk: w.config.Disk, Links: w.config.Links, Filters: w.config.Filters,
		Disks: w.config.Disks, Workloads: w.config.Workloads,
	}
}

// NewAction returns the action whose body is given: NewAction(&sessionpb.CrashStore{StoreId: 1}).
func NewAction(body proto.Message) *sessionpb.Action {
	a := (&sessionpb.Action{}).ProtoReflect()
	fields := a.Descriptor().Oneofs().ByName("action").Fields()
	for i := range fields.Len() {
		if field := fields.Get(i); field.Message() == body.ProtoReflect().Descriptor() {
			a.Set(field, protoreflect.ValueOfMessage(body.ProtoReflect()))
			return a.Interface().(*sessionpb.Action)
		}
	}
	panic(fmt.Sprintf("sim: %T is no action", body))
}
