package sim_test

import (
	"fmt"
	"log"
	"time"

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
	if err := world.Put("city", "Kyoto"); err != nil {
		log.Fatal(err)
	}
	first := world.Leader()
	if err := world.Crash(first); err != nil {
		log.Fatal(err)
	}

	// Unlike Get, Act does not wait for the response. The observer receives it.
	get := sim.NewCommand(sim.Get([]byte("city")))
	if _, err := world.Act(sim.NewAction(&sessionpb.Propose{Request: get, Retry: true})); err != nil {
		log.Fatal(err)
	}
	world.RunFor(10 * time.Second)
	fmt.Println("another store leads:", world.Leader() != 0 && world.Leader() != first)
	// Output:
	// a client reads Kyoto
	// another store leads: true
}
