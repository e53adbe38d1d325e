package main

import (
	"runtime/debug"
	"syscall/js"
	"time"

	"google.golang.org/protobuf/proto"

	findpb "raftplay/core/pb/findpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/find"
	"raftplay/internal/jsbytes"
)

// A search keeps little, and leaves much behind. With this, the collector runs at about 32 MB.
const findGCPercent = 800

// askEvery limits the calls into JavaScript.
const askEvery = 100 * time.Millisecond

// search takes an encoded run, a condition, what to add to the run's seed, and a function that gets the
// progress and returns whether to go on. It returns {runs}, with {find} or {failure} if there is one.
func search(_ js.Value, args []js.Value) any {
	debug.SetGCPercent(findGCPercent)
	run := &sessionpb.Run{}
	if err := proto.Unmarshal(jsbytes.FromJS(args[0]), run); err != nil {
		return map[string]any{"runs": 0, "failure": err.Error()}
	}
	goal, err := find.ParseGoal(args[1].String())
	if err != nil {
		return map[string]any{"runs": 0, "failure": err.Error()}
	}
	var asked time.Time
	var reported *findpb.Find
	seed := run.GetConfig().GetSeed() + uint64(args[2].Int())
	found, progress, err := find.Search(run, goal, seed, func(now find.Progress) bool {
		if time.Since(asked) < askEvery && now.SoFar == reported {
			return true
		}
		asked = time.Now()
		report := map[string]any{"runs": now.Runs, "isShrinking": now.IsShrinking()}
		if now.SoFar != reported {
			reported = now.SoFar
			report["find"] = encode(reported)
		}
		return args[3].Invoke(report).Bool()
	})
	switch {
	case err != nil:
		return map[string]any{"runs": progress.Runs, "failure": err.Error()}
	case found == nil:
		return map[string]any{"runs": progress.Runs}
	}
	return map[string]any{"runs": progress.Runs, "find": encode(found)}
}

func encode(found *findpb.Find) js.Value {
	encoded, err := proto.Marshal(found)
	if err != nil {
		panic(err) // Its texts are valid, because they have come from JavaScript or from the checks.
	}
	return jsbytes.ToJS(encoded)
}
