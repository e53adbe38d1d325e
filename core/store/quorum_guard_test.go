package store

import "testing"

// laggingCluster has a put in every tick, and S2 gets its messages more than an election timeout late.
type laggingCluster struct {
	*cluster
	ticks int
	due   map[int][]Message
}

func newLaggingCluster(t *testing.T) *laggingCluster {
	c := &laggingCluster{cluster: newRegions(t, 3), due: map[int][]Message{}}
	c.allowsRefusals = true
	c.stores[1].cfg.ProbesMembers = true
	lag := 2 * c.stores[1].cfg.ElectionTicksMin
	c.drop = func(m Message) bool {
		if m.ToStore == 2 {
			at := c.ticks + 1 + min(c.ticks/2, lag) // a sudden lag would look like silence
			c.due[at] = append(c.due[at], m.Clone())
		}
		return m.ToStore == 2
	}
	c.run(4 * lag)
	return c
}

func (c *laggingCluster) run(ticks int) {
	for range ticks {
		c.ticks++
		c.inFlight = append(c.inFlight, c.due[c.ticks]...)
		c.start(1, routedByKey(put("a", "1")))
		c.pass(1)
	}
}

func (c *laggingCluster) removeS3() *response {
	got := c.startAdmin(1, changes(change(remove, 3)))
	for i := 0; len(*got) == 0 && i < 100; i++ {
		c.run(1)
	}
	return c.await(got)
}

func TestTheRetriesOfAChangeWaitForAMemberThatLagsSteadily(t *testing.T) {
	c := newLaggingCluster(t)
	resp := c.removeS3()
	wantFailure(t, resp, "server_is_busy", notApplied)
	for i := 0; resp.GetAdmin() == nil && i < 10; i++ {
		c.run(5)
		resp = c.removeS3()
	}
	wantDone(t, resp)
}

func TestALaterChangeDoesNotCountOnWhatAnEarlierOneWaitedFor(t *testing.T) {
	c := newLaggingCluster(t)
	wantFailure(t, c.removeS3(), "server_is_busy", notApplied)
	c.run(100)
	wantFailure(t, c.removeS3(), "server_is_busy", notApplied)
}

func TestAChangeThatCannotGoOnIsAnsweredBeforeItsClientGivesUp(t *testing.T) {
	const attemptMicros = 2_000_000
	c := newRegions(t, 1)
	c.stores[1].cfg.ElectionTicksMin = 40
	c.stores[1].cfg.CanReach = func(uint64) bool { return false }
	began := c.now
	wantFailure(t, c.await(c.startAdmin(1, changes(change(addVoter, 2)))), "server_is_busy", notApplied)
	wantEqual(t, "the first attempt is answered in time", c.now-began < attemptMicros, true)

	retry := c.startAdmin(1, changes(change(addVoter, 2)))
	c.settle()
	wantEqual(t, "responses to the retry before the next tick", len(*retry), 1)
}
