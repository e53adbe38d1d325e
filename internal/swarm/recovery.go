package swarm

import (
	"fmt"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

// RecoverFully is Recover, after which the rest is healed, too, and every member must catch up. Those that do not count as unserved.
func RecoverFully(w *sim.World, seed uint64) (result *sessionpb.RecoveryResult, unserved []string, err error) {
	result, unserved, err = Recover(w, seed)
	if err != nil || len(unserved) > 0 {
		return result, unserved, err
	}
	catchUp, err := w.StartCatchUp()
	if err != nil {
		return result, nil, err
	}
	for catchUp.Next() {
	}
	result.Lagging = catchUp.Lagging()
	return result, result.Lagging, nil
}

// Recover heals a random quorum and checks whether every region serves again. unserved describes the regions that should
// serve but do not. A store that was not healed may keep a region from serving in a way that Raft permits; then those stores
// are crashed, and every region must serve.
func Recover(w *sim.World, seed uint64) (result *sessionpb.RecoveryResult, unserved []string, err error) {
	r, err := w.StartRecovery(seed, false)
	if err != nil {
		return nil, nil, err
	}
	if result, err = finishRecovery(r); err != nil {
		return result, nil, err
	}
	unserved, disturbed := unservedOf(r, result)
	if len(unserved) > 0 || !disturbed {
		return result, unserved, nil
	}
	if err := r.CrashUnhealed(); err != nil {
		return result, nil, err
	}
	undisturbed, err := finishRecovery(r)
	if err != nil {
		return result, nil, err
	}
	for _, region := range undisturbed.GetRegions() {
		if !region.GetServes() {
			unserved = append(unserved, fmt.Sprintf("region %d: %s, with all stores down that were not healed", region.GetRegionId(), region.GetReason()))
		}
	}
	return result, unserved, nil
}

func finishRecovery(r *sim.Recovery) (*sessionpb.RecoveryResult, error) {
	for {
		if more, err := r.Next(); !more {
			return r.Result(), err
		}
	}
}

// unservedOf returns the regions that should serve but do not. disturbed means that there are others, which a store that was
// not healed keeps from serving.
func unservedOf(r *sim.Recovery, result *sessionpb.RecoveryResult) (sentences []string, disturbed bool) {
	if len(result.GetRegions()) == 0 {
		return []string{result.GetMessage()}, false
	}
	for _, region := range result.GetRegions() {
		switch {
		case region.GetServes():
		case r.DisturbedBy(region.GetRegionId()) != 0 || r.WaitsForSplit(region.GetRegionId()):
			disturbed = true
		default:
			sentences = append(sentences, fmt.Sprintf("region %d: %s", region.GetRegionId(), region.GetReason()))
		}
	}
	return sentences, disturbed
}
