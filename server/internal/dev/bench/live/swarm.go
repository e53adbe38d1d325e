package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os/exec"
	"time"
)

const (
	// These seeds are long runs in both versions.
	swarmSeeds = 39
	// swarmShareMin is how much of the last release's speed the swarm is to keep when it gets more checks.
	swarmShareMin = 0.9
)

// compareSwarms runs the swarm of this version and of an earlier one in turns. It compares events, because a seed's run may have changed.
func compareSwarms(ctx context.Context, p plan) error {
	if p.earlier == "" {
		return nil
	}
	speeds := map[string][]float64{}
	for range p.rounds {
		for _, program := range []string{p.raftplay, p.earlier} {
			speed, err := swarmEventsPerSecond(ctx, program)
			if err != nil {
				return fmt.Errorf("the swarm of %s: %w", program, err)
			}
			speeds[program] = append(speeds[program], speed)
		}
	}
	itself := func(speed float64) float64 { return speed }
	now, earlier := median(speeds[p.raftplay], itself), median(speeds[p.earlier], itself)
	fmt.Printf("\nswarm of %d seeds, one worker: %.0f events/s, and %.0f in the earlier version: %.2f (target %.2f)\n",
		swarmSeeds, now, earlier, now/earlier, swarmShareMin)
	return nil
}

func swarmEventsPerSecond(ctx context.Context, program string) (float64, error) {
	began := time.Now()
	out, err := exec.CommandContext(ctx, program, "sim", "swarm", "--seeds", fmt.Sprint(swarmSeeds), "--workers", "1", "--json").Output()
	if err != nil {
		return 0, err
	}
	seconds := time.Since(began).Seconds()
	var summary struct{ Events float64 }
	if err := json.Unmarshal(out, &summary); err != nil {
		return 0, err
	}
	return summary.Events / seconds, nil
}
