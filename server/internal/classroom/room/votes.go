package room

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"time"
)

// How a vote is counted. The teacher asks a question, and Room.ask opens its poll. Page.Vote checks a student's vote, and Room.record
// keeps it as the ballot of that device in the present round. So the last vote of each device counts, once, however many tabs it has.
// While the poll is open, the teacher only sees how many have voted. When the teacher reveals it, poll.tally adds up the ballots, and
// the result is final: it becomes part of the question, which all pages are told. A second round has ballots of its own.
//
// If a question allows several answers, a ballot counts for each of them, and for one voter.
//
// A device that is removed from the room, for example to make space for another, loses its vote in an open poll (Room.remove).
// Ballots that were cast at other servers pass through Room.record as well, if they are newer than the device's ballot here.

const (
	// questionsMax and votesMax bound what a room keeps. Beyond that, it forgets questions without votes, and then the oldest.
	// The teacher's page still has those (copy.go).
	questionsMax = 200
	votesMax     = 100_000
)

type vote struct {
	Question string `json:"question"`
	chosen
}

// poll is a question with its votes.
type poll struct {
	// question has no answers while only votes for it have arrived from other servers.
	question
	key string
	// asked is when it was first asked, and changed when the teacher last did something with it; see sharedRoom.
	asked, changed int64
	// ballots has the last vote of each device in each round, at any server.
	ballots [roundsMax]map[string]ballot
	// edition and ballotsEdition are those of the last change of the question, and of a ballot.
	edition, ballotsEdition uint64
}

type ballot struct {
	choice  choice
	changed int64
	edition uint64
}

// Vote accepts the vote of a student if it answers the question that is asked and open.
func (c *Page) Vote(v *vote) {
	r := c.Room
	r.mu.Lock()
	defer r.mu.Unlock()
	p := r.poll
	if p == nil || !p.Open || p.ID != v.Question || r.devices[c.device.id] != c.device {
		return // It crossed the teacher's request on its way.
	}
	answers, isValid := v.choice(p.Answers)
	if isValid && (p.Several || answers.size() == 1) {
		r.cast(c.device, answers)
	}
}

// cast records what a device of this server answers to the question that is asked.
func (r *Room) cast(d *device, answers choice) {
	p := r.poll
	if r.record(p, p.round(), d.id, ballot{choice: answers, changed: r.now()}) {
		r.shareBallot(p, p.round(), d.id)
		inform(r.teachers...)
	}
}

// record replaces the vote of a device. It reports false if a single question has all the votes that a room can keep.
func (r *Room) record(p *poll, round int, device string, b ballot) bool {
	if _, voted := p.ballots[round][device]; !voted {
		for r.ballots >= votesMax {
			if !r.forgetPoll(p) {
				return false
			}
		}
		r.ballots++
	}
	if p.ballots[round] == nil {
		p.ballots[round] = map[string]ballot{}
	}
	b.edition = r.nextEdition()
	p.ballotsEdition = b.edition
	p.ballots[round][device] = b
	return true
}

// tally returns the number of votes for each answer in a round.
func (p *poll) tally(round int) []int {
	if round < len(p.Results) {
		return p.Results[round]
	}
	tally := make([]int, p.Answers)
	for _, b := range p.ballots[round] {
		for answer := range tally {
			if b.choice.has(answer) {
				tally[answer]++
			}
		}
	}
	return tally
}

// voted returns the number of devices that have voted in a round.
func (p *poll) voted(round int) (voters int) {
	if round < len(p.Voters) {
		return p.Voters[round]
	}
	for _, b := range p.ballots[round] {
		if b.choice != 0 {
			voters++
		}
	}
	return voters
}

// closeRound makes the result of the open round final.
func (p *poll) closeRound() {
	round := p.round()
	p.Voters = append(p.Voters, p.voted(round))
	p.Results = append(p.Results, p.tally(round))
	p.Open = false
}

// hasVotes is cheap, because the teacher is told about all polls after each vote.
func (p *poll) hasVotes() bool { return p.Answers > 0 && p.size() > 0 }

func (p *poll) size() (ballots int) {
	for _, round := range p.ballots {
		ballots += len(round)
	}
	return ballots
}

// choiceOf returns what a device has answered in the last round.
func (p *poll) choiceOf(device string) choice { return p.ballots[p.round()][device].choice }

// counts are for the teacher.
type counts struct {
	Devices int `json:"devices"`
	// Elsewhere is how many of them are connected to other servers.
	Elsewhere int `json:"elsewhere,omitempty"`
	Voted     int `json:"voted"`
	// Crowd is how many devices probably belong to one person.
	Crowd int `json:"crowd"`
	// Questions is how many questions have votes.
	Questions int `json:"questions"`
}

func (r *Room) counts() counts {
	elsewhere := r.elsewhere().Devices
	now := counts{Devices: r.connected() + elsewhere, Elsewhere: elsewhere}
	if p := r.poll; p != nil {
		now.Voted = p.voted(p.round())
	}
	for _, p := range r.polls {
		if p.hasVotes() {
			now.Questions++
		}
	}
	_, now.Crowd = r.crowd()
	return now
}

// ask carries out what a teacher requests about questions.
func (r *Room) ask(m *Request) {
	p := r.poll
	switch {
	case m.Ask != nil && m.Ask.ID == "" && p != nil:
		r.show(nil)
		r.set(partQuestion, json.RawMessage("null"))
		return
	case m.Ask != nil && m.Ask.ID != "" && m.Ask.isValid() && !p.is(m.Ask):
		// A question continues where it was left, unless nobody has voted.
		if p = r.pollOf(m.Ask.key()); !p.hasVotes() {
			p.question = *m.Ask
			p.Open, p.Results, p.Voters, p.Right = true, [][]int{}, []int{}, nil
		}
		p.Several, p.Order = m.Ask.Several, m.Ask.Order
		r.show(p)
	case len(m.Right) > 0 && p != nil:
		right, isValid := choiceOf(m.Right, p.Answers)
		if !isValid {
			return
		}
		if p.Open {
			p.closeRound()
		}
		p.Right = right.answers()
	case m.Reveal && p != nil && p.Open:
		p.closeRound()
	case m.Again && p != nil && !p.Open && len(p.Results) < roundsMax:
		p.Open, p.Right = true, nil
	default:
		return
	}
	p.changed = r.now()
	p.edition = r.nextEdition()
	r.sharePoll(p)
	r.set(partQuestion, encode(p.question))
	inform(r.teachers...)
}

// is reports whether a poll, which may be nil, has this question. Several and Order are not part of the key,
// which must stay the same for the votes in a stored copy.
func (p *poll) is(q *question) bool {
	return p != nil && p.key == q.key() && p.Several == q.Several && slices.Equal(p.Order, q.Order)
}

// show makes a poll the one that is asked, and reminds devices of their votes. It may be nil.
func (r *Room) show(p *poll) {
	r.poll = p
	for id, d := range r.devices {
		if p != nil && p.choiceOf(id) != 0 {
			inform(d.pages...)
		}
	}
	inform(r.teachers...)
}

// pollOf returns the poll with a key, which may be a new one.
func (r *Room) pollOf(key string) *poll {
	p := r.polls[key]
	if p == nil {
		if len(r.polls) >= questionsMax {
			r.forgetPoll(nil)
		}
		p = &poll{key: key, asked: r.now(), question: question{Open: true}}
		r.polls[key] = p
	}
	return p
}

// forgetPoll forgets a poll without votes, or else the oldest, but neither keep nor the one that is asked. It reports whether there was one.
func (r *Room) forgetPoll(keep *poll) bool {
	others := slices.DeleteFunc(slices.Collect(maps.Values(r.polls)), func(p *poll) bool { return p == keep || p == r.poll })
	if len(others) == 0 {
		return false
	}
	p := slices.MinFunc(others, func(a, b *poll) int {
		return cmp.Or(cmp.Compare(min(a.size(), 1), min(b.size(), 1)), cmp.Compare(a.asked, b.asked))
	})
	delete(r.polls, p.key)
	r.ballots -= p.size()
	return true
}

// now returns a time in nanoseconds since 1970. It is later than all that the room has seen before, whatever the server's clock says.
func (r *Room) now() int64 {
	r.latest = max(r.latest+1, time.Now().UnixNano())
	return r.latest
}
