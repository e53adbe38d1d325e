package typed

import (
	"slices"

	"google.golang.org/protobuf/proto"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// Simpler returns forms of an action that each leave out one option. A reader takes every word of
// a command for a part of the explanation.
func Simpler(action *sessionpb.Action) (simpler []*sessionpb.Action) {
	add := func(change func(a *sessionpb.Action)) {
		changed := proto.CloneOf(action)
		change(changed)
		if !proto.Equal(changed, action) {
			simpler = append(simpler, changed)
		}
	}
	switch a := action.GetAction().(type) {
	case *sessionpb.Action_CrashStore:
		add(func(a *sessionpb.Action) { a.GetCrashStore().Durability = 0 })
		add(func(a *sessionpb.Action) { a.GetCrashStore().Moment = 0 })
	case *sessionpb.Action_Partition:
		add(func(a *sessionpb.Action) { a.GetPartition().Kind = sessionpb.PartitionKind_PARTITION_KIND_SYMMETRIC })
		if groups := a.Partition.GetGroups(); len(groups) > 2 {
			for second := range groups {
				for first := range second {
					add(func(a *sessionpb.Action) { mergeGroups(a.GetPartition(), first, second) })
				}
			}
		}
	case *sessionpb.Action_Propose:
		add(func(a *sessionpb.Action) { a.GetPropose().Request.Compares = nil })
		add(func(a *sessionpb.Action) { a.GetPropose().Request.Header.ReadMode = 0 })
		add(func(a *sessionpb.Action) { sendThroughClient(a.GetPropose()) })
		changeOf := func(a *sessionpb.Action) *raftcmdpb.ChangePeersRequest {
			return a.GetPropose().GetRequest().GetAdmin().GetChangePeers()
		}
		if changes := changeOf(action).GetChanges(); len(changes) > 0 {
			add(func(a *sessionpb.Action) { changeOf(a).Transition = 0 })
			for i := 0; i < len(changes) && len(changes) > 1; i++ {
				add(func(a *sessionpb.Action) { changeOf(a).Changes = slices.Delete(changeOf(a).Changes, i, i+1) })
			}
		}
		if a.Propose.GetRequest().GetAdmin().GetCompactLog() != nil {
			add(func(a *sessionpb.Action) { a.GetPropose().Request.Admin.GetCompactLog().CompactIndex = 0 })
		}
	}
	return simpler
}

func mergeGroups(p *sessionpb.Partition, first, second int) {
	merged := p.Groups[first]
	merged.StoreIds = slices.Sorted(slices.Values(append(merged.StoreIds, p.Groups[second].StoreIds...)))
	p.Groups = slices.Delete(p.Groups, second, second+1)
}

func sendThroughClient(p *sessionpb.Propose) {
	p.StoreId = 0
	p.Retry = true
	p.FollowKey = p.GetRequest().GetHeader().GetRegionId() == 0
}
