package sim_test

import (
	"fmt"
	"log"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

// getPrinter prints the values that clients read.
type getPrinter struct{}

func (getPrinter) Event(e *sessionpb.Event) {
	for _, response := range e.GetOperationEnded().GetResponse().GetResponses() {
		if get := response.GetGet(); get != nil {
			fmt.Printf("a client reads %s\n", get.GetValue())
		}
	}
}

// A value outlives the leader that wrote it. All of this takes virtual time, and goes the same way in every run.
func Example() {
	world, err := sim.New(sim.DefaultConfig(), getPrinter{})
	if err != nil {
		log.Fatal(err)
	}
	const tenSeconds = 10_000_000 // in microseconds
	act := func(action *sessionpb.Action) {
		if _, err := world.Act(action); err != nil {
			log.Fatal(err)
		}
		world.RunUntil(world.Now() + tenSeconds)
	}

	put := sim.NewCommand(sim.Put([]byte("city"), []byte("Kyoto")))
	act(sim.NewAction(&sessionpb.Propose{Request: put, Retry: true}))

	first := world.Leader()
	act(sim.NewAction(&sessionpb.CrashStore{StoreId: first}))
	fmt.Println("another store leads:", world.Leader() != 0 && world.Leader() != first)

	get := sim.NewCommand(sim.Get([]byte("city")))
	act(sim.NewAction(&sessionpb.Propose{Request: get, Retry: true}))
	// Output:
	// another store leads: true
	// a client reads Kyoto
}
