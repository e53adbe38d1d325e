package main

import (
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/random"
)

// insideMoves is for how many moves one store is inspected.
const insideMoves = 500

// insideStretch is what the inspector says about a store during the latest moves of a run.
type insideStretch struct {
	Store uint64 `json:"store"`
	// Frame is a sessionpb.Frame with a keyframe and the events of these moves. Each of Insides is an insidepb.Inside.
	Frame   []byte   `json:"frame"`
	Insides [][]byte `json:"insides"`
}

// lookInside plays the run again, and inspects the leader or any other store.
func (p *position) lookInside(seed uint64) *insideStretch {
	draw := random.New(seed, "inside")
	stretch := &insideStretch{Store: p.player.World.Leader()}
	if stretch.Store == 0 || draw.OneIn(2) {
		stretch.Store = 1 + draw.Below(uint64(p.player.World.Stores()))
	}
	again := &position{run: p.run}
	w := again.start()
	inspector, viewer, frame := w.Inspect(stretch.Store), &eventLog{}, &sessionpb.Frame{}
	again.beforeMove = func() {
		if again.moves == max(0, p.moves-insideMoves) {
			w.SetSeq(1) // The viewer has not seen the first event.
			w.Observe(viewer, inspector)
			inspector.Touch()
			frame.Keyframe = w.Keyframe()
		}
	}
	again.catchUp(p)
	frame.Events = viewer.events
	stretch.Frame = encode(frame)
	for _, inside := range inspector.Insides {
		stretch.Insides = append(stretch.Insides, inside.Encoded)
	}
	return stretch
}
