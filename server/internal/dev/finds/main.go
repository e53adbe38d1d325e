// Command finds writes, for each planted bug, a short run that shows what the bug breaks. The page
// opens these runs. `make finds` runs it; name bugs after the folder to write only theirs.
package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"

	"raftplay/core/condition"
	findpb "raftplay/core/pb/findpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/find"
)

const (
	// Each bug gets the plainest find of this many seeds.
	seeds = 10
	// runsMax ends the search of one seed. It is no time, so that the files do not depend on the machine.
	runsMax = 8_000
)

func main() {
	log.SetFlags(0)
	if len(os.Args) < 2 {
		log.Fatal("usage: finds FOLDER [BUG…]")
	}
	for _, bug := range plantedBugs() {
		if wanted := os.Args[2:]; len(wanted) > 0 && !slices.Contains(wanted, slug(bug)) {
			continue
		}
		found, err := plainestFind(bug)
		if err == nil {
			err = write(filepath.Join(os.Args[1], slug(bug)+".json"), found)
		}
		if err != nil {
			log.Fatalf("%s: %v", slug(bug), err)
		}
		log.Printf("%s: %d actions", slug(bug), len(found.GetCommands()))
	}
}

func plantedBugs() (bugs []sessionpb.Bug) {
	for bug := sessionpb.Bug(1); !sim.IsRuleChange(bug); bug++ {
		bugs = append(bugs, bug)
	}
	return bugs
}

// slug is bugSlug in ui/src/model/words/describe/plantedBugs.ts.
func slug(bug sessionpb.Bug) string {
	return strings.ToLower(strings.ReplaceAll(strings.TrimPrefix(bug.String(), "BUG_"), "_", "-"))
}

func plainestFind(bug sessionpb.Bug) (plainest *findpb.Find, err error) {
	for seed := uint64(1); seed <= seeds; seed++ {
		cfg := sim.DefaultConfig()
		cfg.Seed = seed
		cfg.Bugs = []sessionpb.Bug{bug}
		if bug == sessionpb.Bug_BUG_SNAPSHOT_APPLIED_HALF {
			// The few keys that one types would fit into the first chunk.
			cfg.Raft.SnapshotChunkBytesMax = sim.Limits().GetSnapshotChunkBytesMin()
		}
		goesOn := func(p find.Progress) bool { return p.IsShrinking() || p.Runs < runsMax }
		found, _, err := find.Search(&sessionpb.Run{Config: cfg}, find.Harm(), seed, goesOn)
		if err != nil {
			return nil, err
		}
		if found == nil {
			continue
		}
		isFitting, err := showsCause(bug, found)
		if err != nil {
			return nil, err
		}
		if isFitting && (plainest == nil || effort(found) < effort(plainest)) {
			plainest = found
		}
	}
	if plainest == nil {
		return nil, fmt.Errorf("nothing was found in %d runs", seeds*runsMax)
	}
	return plainest, nil
}

// showsCause reports whether a find fits the description of its bug. A stale read must come from a
// deposed leader. One from a new leader that has not yet applied a write is "read before apply".
func showsCause(bug sessionpb.Bug, found *findpb.Find) (bool, error) {
	if bug != sessionpb.Bug_BUG_STALE_READ {
		return true, nil
	}
	hasDeposedLeader, err := condition.Parse("two stores lead")
	if err != nil {
		return false, err
	}
	world, err := sim.Play(found.GetRun())
	if err != nil {
		return false, err
	}
	end := condition.NewState(world.Keyframe())
	hasDeposedLeader.Start(end)
	return hasDeposedLeader.Holds(end), nil
}

// effort estimates how hard a find is to follow. Regions, members and single messages take more
// explaining than crashes, partitions and keys.
func effort(found *findpb.Find) (total int) {
	const unusualEffort = 4
	for i, a := range found.GetRun().GetActions() {
		admin := a.GetPropose().GetRequest().GetAdmin()
		changesRegion := admin.GetSplit() != nil || admin.GetChangePeers() != nil
		if changesRegion || a.GetSetFilters() != nil || found.GetCommands()[i].GetMessage() != nil {
			total += unusualEffort
		} else {
			total++
		}
	}
	return total
}

// write removes protojson's white space, which varies from one build to the next.
func write(name string, found *findpb.Find) error {
	text, err := protojson.Marshal(found)
	if err != nil {
		return err
	}
	var compact bytes.Buffer
	if err := json.Compact(&compact, text); err != nil {
		return err
	}
	return os.WriteFile(name, append(compact.Bytes(), '\n'), 0o644)
}
