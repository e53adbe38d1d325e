package node

import "slices"

// wholeCommands lifts the watchers' limits on events while a command that was typed on a page is executed, so that its viewer sees all of
// it, however busy the store is. The store that executes it tells the others with each message. It belongs to the loop.
type wholeCommands struct {
	// untilMicros is when the limits apply again, on the node's clock.
	untilMicros int64
	// pending counts such commands on this store. isExecuting says that the other stores are told, which ends at executingUntilMicros.
	pending              int
	isExecuting          bool
	executingUntilMicros int64
}

const (
	// wholeMicrosMax bounds the cost of a command that waits.
	wholeMicrosMax = 250_000
	// aftermathMicros is for the followers to write the command, to learn that it is committed, and to apply it.
	aftermathMicros = 20_000
)

// prepareFor precedes the handling of some input. If that is about such a command, watchers whose events are being left out get the store's
// state now, so that they can follow from here on.
func (p *eventPublisher) prepareFor(messages []inboundMessage, commands []*command) {
	if !p.watched {
		p.whole = wholeCommands{}
		return
	}
	w, now := &p.whole, p.l.n.now()
	wasUnlimited := now < w.untilMicros
	for _, c := range commands {
		if c.request.GetHeader().GetInteractive() {
			w.pending++
			w.executingUntilMicros = now + wholeMicrosMax
			w.untilMicros = w.executingUntilMicros
		}
	}
	w.isExecuting = now < w.executingUntilMicros
	if slices.ContainsFunc(messages, func(m inboundMessage) bool { return m.isWatched }) {
		w.untilMicros = max(w.untilMicros, now+aftermathMicros)
	}
	if !wasUnlimited && now < w.untilMicros {
		p.nextState = now
		p.publish()
	}
}

// commandEnded notes the response to any command.
func (w *wholeCommands) commandEnded(c *command, now func() int64) {
	if w.pending == 0 || !c.request.GetHeader().GetInteractive() {
		return
	}
	w.pending--
	if w.pending == 0 {
		w.executingUntilMicros = now() + aftermathMicros
		w.untilMicros = w.executingUntilMicros
	}
}
