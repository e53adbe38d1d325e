package main

import (
	"fmt"
	"log"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

func main() {
	world, err := sim.New(sim.DefaultConfig())
	if err != nil {
		log.Fatal(err)
	}
	const oneMinute = 60_000_000 // in virtual microseconds
	for range 2 {
		world.RunWhile(world.Now()+oneMinute, func() bool { return world.Leader() == 0 })
		fmt.Printf("S%d leads after %d ms\n", world.Leader(), world.Now()/1000)
		crash := sim.NewAction(&sessionpb.CrashStore{StoreId: world.Leader()})
		if _, err := world.Act(crash); err != nil {
			log.Fatal(err)
		}
	}
}
