package givenlogs

import (
	"cmp"
	"slices"

	"raftplay/core/phrase"
)

// Future is a way in which a server becomes the leader, and commits all of its log.
type Future struct {
	Leader int
	// Returning are the servers that are down, if it needs them to return first.
	Returning []int
	Steps     []Step
}

// Commits reports whether an entry is committed at the end of the future. If not, it is lost.
func (f Future) Commits(e Entry) bool {
	return f.Steps[len(f.Steps)-1].Logs[f.Leader].Has(e.Index, e.Term)
}

// planFutures returns a future for each server that has one, the simplest first. All begin with some steps of old leaders.
func planFutures(servers []Server, first []Step) []Future {
	down := findServers(servers, func(s Server) bool { return s.Down })
	lastTerm := highestTerm(servers)
	// In a new term, every server can take part.
	start := make([]Server, len(servers))
	for i, s := range servers {
		start[i] = Server{Log: s.Log, Down: s.Down}
	}
	needsReturn := false
	for _, step := range first {
		needsReturn = needsReturn || slices.ContainsFunc(step.Sent, func(send Send) bool { return servers[send.To].Down })
		for i, log := range step.Logs {
			start[i].Log = log
		}
	}
	var futures []Future
	for leader := range servers {
		f := Future{Leader: leader, Steps: planFuture(start, lastTerm, leader)}
		if f.Steps == nil || needsReturn {
			f.Returning = down
			f.Steps = planFuture(allUp(start), lastTerm, leader)
		}
		if f.Steps == nil {
			continue
		}
		f.Steps = slices.Concat(first, f.Steps)
		addTexts(servers, f.Steps)
		if f.Returning != nil {
			returns := phrase.Fill("First, {servers} must come back.", phrase.Values{"servers": namesOf(servers, down)})
			f.Steps[0].Text = slices.Insert(f.Steps[0].Text, 0, returns)
		}
		futures = append(futures, f)
	}
	slices.SortStableFunc(futures, func(a, b Future) int {
		return cmp.Or(cmp.Compare(len(a.Returning), len(b.Returning)), cmp.Compare(len(a.Steps), len(b.Steps)))
	})
	return futures
}

// planner does what Predict takes to be possible: it lowers the bar until a server's log can win.
type planner struct {
	servers []Server
	// lastTerm is the one before that of the first move.
	lastTerm uint64
	// up are the servers that take part.
	up    []int
	logs  []Log
	moves []move
}

// planFuture returns nil if the servers that are up cannot make a server their leader.
func planFuture(servers []Server, lastTerm uint64, leader int) []Step {
	p := &planner{servers: servers, lastTerm: lastTerm, logs: logsOf(servers)}
	for i, s := range servers {
		if !s.Down {
			p.up = append(p.up, i)
		}
	}
	if servers[leader].Down {
		return nil
	}
	for !p.canWin(leader) {
		if !p.lowerBar(leader) {
			return nil
		}
	}
	commit := move{leader: leader, appends: 1}
	for _, follower := range p.up {
		commit.sends = append(commit.sends, Send{To: follower, UpTo: len(servers[leader].Log) + 1})
	}
	commit.sends = slices.DeleteFunc(commit.sends, func(s Send) bool { return s.To == leader })
	steps, _ := p.play(append(p.shorten(commit), commit))
	return steps
}

func (p *planner) canWin(server int) bool {
	_, enough := move{leader: server}.chooseVoters(p.servers, p.logs)
	return enough
}

// lowerBar makes one more server able to win: the wanted one, or else the one that helps most. It reports whether there is any.
func (p *planner) lowerBar(wanted int) bool {
	cutter, rival, bar := p.oldestConflict(slices.DeleteFunc(slices.Clone(p.up), func(i int) bool { return !p.canWin(i) }))
	if cutter < 0 {
		return false
	}
	next := wanted
	if compare(p.logs[wanted], bar) < 0 {
		// Of the logs that this bar admits, two have the next conflict. One of them can be the cutter's.
		next = -1
		oldest := bar
		for _, i := range p.up {
			_, _, lower := p.oldestConflict([]int{cutter, i})
			if lower != nil && compare(p.logs[i], bar) >= 0 && compare(lower, oldest) < 0 {
				next, oldest = i, lower
			}
		}
	}
	if next < 0 {
		return false
	}
	// An entry of a new term keeps the cutter able to win. The rival overwrites the logs that hold the bar, because the cutter cannot
	// shorten those.
	p.add(move{leader: cutter, appends: 1})
	p.add(move{leader: rival, sends: p.cutNewer(next, len(bar), cutter, rival)})
	p.add(move{leader: cutter, sends: p.cutNewer(next, len(bar), cutter)})
	return true
}

// oldestConflict returns the server that can cut the log of another one to the oldest prefix, the other one, and that prefix. They are
// -1, -1 and nil if the servers have no conflict.
func (p *planner) oldestConflict(servers []int) (cutter, rival int, oldest Log) {
	cutter, rival = -1, -1
	for _, leader := range servers {
		for _, follower := range servers {
			if prefix, ok := firstConflict(p.logs[leader], p.logs[follower]); ok && (oldest == nil || compare(prefix, oldest) < 0) {
				cutter, rival, oldest = leader, follower, prefix
			}
		}
	}
	return cutter, rival, oldest
}

// cutNewer sends a prefix to the servers that would refuse a candidate.
func (p *planner) cutNewer(candidate, upTo int, except ...int) []Send {
	var sends []Send
	for _, i := range p.up {
		if compare(p.logs[i], p.logs[candidate]) > 0 && !slices.Contains(except, i) {
			sends = append(sends, Send{To: i, UpTo: upTo})
		}
	}
	return sends
}

func (p *planner) add(m move) {
	p.moves = append(p.moves, m)
	steps, ok := p.play(p.moves)
	if !ok {
		panic("a planned move breaks the rules")
	}
	p.logs = steps[len(steps)-1].Logs
}

// play gives the moves the terms that follow those of the question.
func (p *planner) play(moves []move) (steps []Step, ok bool) {
	for i := range moves {
		moves[i].term = p.lastTerm + uint64(i) + 1
	}
	return play(p.servers, logsOf(p.servers), moves)
}

// shorten returns the moves without those, and without the sends, that a last move does not need.
func (p *planner) shorten(last move) []move {
	moves := p.moves
	keepIfEnough := func(fewer []move) {
		if _, ok := p.play(append(slices.Clone(fewer), last)); ok {
			moves = fewer
		}
	}
	for i := len(moves) - 1; i >= 0; i-- {
		keepIfEnough(slices.Delete(slices.Clone(moves), i, i+1))
	}
	for i := len(moves) - 1; i >= 0; i-- {
		for send := len(moves[i].sends) - 1; send >= 0; send-- {
			fewer := slices.Clone(moves)
			fewer[i].sends = slices.Delete(slices.Clone(moves[i].sends), send, send+1)
			keepIfEnough(fewer)
		}
	}
	return moves
}
