package runs

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/session"
	"raftplay/core/sim"
	"raftplay/internal/generate"
	"raftplay/internal/testing/skip"
	"raftplay/server/share"
)

// The tests of package share are here, because they read its links and files as the command line does.

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// startWorld returns a new world, or one that has played a part of a run, which may be of another revision.
func startWorld(t *testing.T, seed uint64, draw *rand.Rand, observers ...sim.Observer) *sim.World {
	if seed%3 == 0 {
		config := sim.DefaultConfig()
		config.Seed, config.Members = seed, 3
		world, err := sim.New(config, observers...)
		must(t, err)
		config.Seed++ // The world has a copy.
		return world
	}
	run := generate.Regions.Run(seed)
	if seed%3 == 1 {
		run.Config.Revision = 1
	}
	player, err := sim.NewPlayer(run, observers...)
	must(t, err)
	for range draw.IntN(3000) {
		_, err := player.Next()
		must(t, err)
	}
	return player.World
}

// moveAtRandom does one of the things that a program can do to a world. Many of them are refused.
func moveAtRandom(w *sim.World, draw *rand.Rand) {
	id, key := draw.Uint64N(uint64(w.Stores())+2), fmt.Sprint(draw.IntN(9))
	later := w.Now() + draw.Int64N(500_000)
	act := func(body proto.Message) { _, _ = w.Act(sim.NewAction(body)) }
	moves := []func(){
		func() { w.Step() },
		func() { w.RunUntil(later) },
		func() { w.RunFor(time.Second) },
		func() { w.RunWhile(later, w.Busy) },
		func() { due, _ := w.NextDue(); _ = w.AdvanceTo(min(due, later)) },
		func() { _ = w.StepThroughTick(id) },
		func() { _ = w.StepThroughDelivery() },
		func() { _ = w.Put(key, strings.Repeat("v", int(id))) },
		func() { _, _, _ = w.Get(key) },
		func() { _ = w.Delete(key) },
		func() { _ = w.Split(key) },
		func() { _ = w.Transfer(id) },
		func() { _ = w.Add(id) },
		func() { _ = w.Remove(id) },
		func() { _ = w.Crash(id) },
		func() { _ = w.Restart(id) },
		func() { _ = w.Pause(id) },
		func() { _ = w.Resume(id) },
		func() { _ = w.Partition(id) },
		func() { _ = w.Heal() },
		func() { _, _ = w.StartRecovery(id, false) },
		func() { act(&sessionpb.Balance{Keep: true}) },
		func() { act(&sessionpb.ReplaceStore{StoreId: id, WithStoreId: uint64(w.Stores())}) },
		func() { act(&sessionpb.DropMessage{MessageId: w.Counts().MessagesSent - id}) },
		func() { w.RunUntil(later); act(&sessionpb.DropMessage{}) },
		func() {
			value := []byte("before")
			action := sim.NewAction(&sessionpb.Propose{Request: sim.NewCommand(sim.Put([]byte(key), value)), Retry: true})
			action.ByTime, action.AtMicros = true, 1 // Act ignores the position.
			_, _ = w.Act(action)
			copy(value, "after!")
			action.Action = nil
		},
		func() {
			network := &sessionpb.Network{LatencyMicros: 1 + draw.Int64N(30_000)}
			act(&sessionpb.SetNetwork{Network: network})
			network.LatencyMicros++
		},
	}
	moves[draw.IntN(len(moves))]()
}

// hashOnThePage opens a run as the page does, and returns the hash that the page then shows.
func hashOnThePage(t *testing.T, run *sessionpb.Run) string {
	page := session.New("")
	frame := page.Handle(&sessionpb.Request{Commands: []*sessionpb.Command{
		{Id: 1, Command: &sessionpb.Command_Reset_{Reset_: &sessionpb.Reset{Run: run, RestorePosition: true}}},
		{Id: 2, Command: &sessionpb.Command_GetHash{GetHash: &sessionpb.GetHash{}}},
	}}, func() bool { return true })
	replies := frame.GetReplies()
	if len(replies) != 2 || replies[0].GetFailure() != "" || !proto.Equal(page.Run(), run) {
		t.Fatalf("the page stands at step %d instead of %d, and replies %v", page.Run().GetSteps(), run.GetSteps(), replies)
	}
	return replies[1].GetHash().GetHash()
}

func TestALinkAndAFileReplayWhatTheProgramSaw(t *testing.T) {
	for seed := range uint64(30) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			draw, seen := rand.New(rand.NewPCG(seed, 0)), sim.NewHasher()
			world := startWorld(t, seed, draw, sim.KeepActions, seen)
			for range draw.IntN(150) {
				moveAtRandom(world, draw)
			}
			link, err := share.Link(world, "https://raft.example/#learn")
			must(t, err)
			file := filepath.Join(t.TempDir(), "run.json")
			must(t, share.WriteFile(world, file))

			run, err := ReadRun(link, nil)
			must(t, err)
			if inFile, err := ReadRun(file, nil); err != nil || !proto.Equal(inFile, run) {
				t.Fatalf("the file has another run than the link: %v", err)
			}
			replayed := sim.NewHasher()
			replay, err := sim.Play(run, replayed)
			must(t, err)
			if replayed.Sum(replay) != seen.Sum(world) || replay.Now() != world.Now() {
				t.Error("the replay differs from the program's run")
			}
			if hashOnThePage(t, run) != seen.Sum(world) {
				t.Error("the page's run differs from the program's")
			}
		})
	}
}

func TestARunThatCannotBeRepeatedIsNotShared(t *testing.T) {
	for want, spoil := range map[string]func(*sim.World){
		"pass sim.KeepActions": func(w *sim.World) {
			forgetful, _ := sim.New(sim.DefaultConfig())
			*w = *forgetful
		},
		"the run has 100001 actions; the limit is 100000": func(w *sim.World) {
			for range sim.ActionsMax + 1 {
				_ = w.Resume(1)
			}
		},
		"the run asks for 2502000 hours": func(w *sim.World) {
			for id := range uint64(5) {
				_ = w.Crash(id + 1)
			}
			w.RunUntil(1<<53 + 1)
		},
		"Rebuild has changed a store": func(w *sim.World) {
			_ = w.Rebuild(&raftserverpb.RebuildOrder{Replica: &raftserverpb.ReplicaState{StoreId: 1}})
		},
	} {
		world, err := sim.New(sim.DefaultConfig(), sim.KeepActions)
		must(t, err)
		spoil(world)
		_, linkErr := share.Link(world, "")
		for _, err := range []error{linkErr, share.WriteFile(world, filepath.Join(t.TempDir(), "run.json"))} {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		}
	}
}

// worldWithPuts returns a world that has been asked to write a value many times. All stores are down, so the puts cost little.
func worldWithPuts(t *testing.T, puts int, value func() string) *sim.World {
	world, err := sim.New(sim.DefaultConfig(), sim.KeepActions)
	must(t, err)
	for id := range uint64(5) {
		must(t, world.Crash(id+1))
	}
	for range puts {
		_ = world.Put("key", value())
	}
	return world
}

func TestARunThatIsTooLargeForALinkFitsIntoAFile(t *testing.T) {
	noise := rand.NewChaCha8([32]byte{})
	world := worldWithPuts(t, 800, func() string {
		value := make([]byte, 1000)
		_, _ = noise.Read(value)
		return string(value)
	})
	if _, err := share.Link(world, ""); !errors.Is(err, share.ErrTooLarge) || !strings.Contains(err.Error(), "write a file instead") {
		t.Errorf("got %v", err)
	}
	file := filepath.Join(t.TempDir(), "run.json")
	must(t, share.WriteFile(world, file))
	_, err := ReadRun(file, nil)
	must(t, err)
}

func TestAFileThatCouldNotBeOpenedIsNotWritten(t *testing.T) {
	skip.Long(t)
	world := worldWithPuts(t, 3200, func() string { return strings.Repeat("v", 32<<10) })
	file := filepath.Join(t.TempDir(), "run.json")
	err := share.WriteFile(world, file)
	if _, statErr := os.Stat(file); !errors.Is(err, share.ErrTooLarge) || !strings.Contains(err.Error(), "128 MiB") || statErr == nil {
		t.Errorf("got %v, and for the file %v", err, statErr)
	}
}
