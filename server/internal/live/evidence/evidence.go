// Package evidence says what may be concluded from observations such as "S1 does not hear S2". The
// history and the health share it, so the page, the commands and the log of a store agree.
package evidence

import "time"

// LinkPatience is how long a store may be unable to send to another one before the link counts as
// cut. A reconnect takes less.
const LinkPatience = 2 * time.Second

// LinkTimeout is how long a connection to a silent store may still seem to work. Only one that lasts
// longer shows that the store runs.
const LinkTimeout = 6 * time.Second

// Evidence is what has been observed of a store since somebody began to miss it. Older signs of life
// do not count.
type Evidence struct {
	// Answered: it has answered the observer, or has written to its journal.
	Answered bool
	// Reached: another store still has a working connection to it.
	Reached bool
	// Refused: its address has refused the observer's connection, or belongs to another store.
	Refused bool
}

// Presence is what is concluded about a store that somebody misses.
type Presence uint8

const (
	// Silent means only that it does not answer. It may be down, suspended or cut off.
	Silent Presence = iota
	// Runs means that its process works, so the fault is in a link, or inside the store.
	Runs
	// Down means that it has no process.
	Down
)

// Presence draws the conclusion. A sign of life outweighs a refusal, which may be a firewall's.
func (e Evidence) Presence() Presence {
	switch {
	case e.Answered || e.Reached:
		return Runs
	case e.Refused:
		return Down
	}
	return Silent
}
