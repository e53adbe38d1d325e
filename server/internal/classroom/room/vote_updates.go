package room

// Polls are shared like the rest of a room (updates.go): of each question and of each vote, the newest state wins.

const (
	// votesPerUpdate and pollsPerUpdate keep updates below the 1 MB that NATS accepts.
	votesPerUpdate = 1000
	pollsPerUpdate = 5
)

type sharedPoll struct {
	Question question `json:"question"`
	Asked    int64    `json:"asked"`
	Changed  int64    `json:"changed"`
}

func (p *poll) shared() sharedPoll {
	return sharedPoll{Question: p.question, Asked: p.asked, Changed: p.changed}
}

// sharedVote is the last vote of a device in one round of a question.
type sharedVote struct {
	// Poll is the key of the question.
	Poll  string `json:"poll,omitempty"`
	Round int    `json:"round"`
	// Device is only set in Update.EarlierVotes.
	Device string `json:"device,omitempty"`
	chosen
	Changed int64 `json:"changed"`
}

type ballotName struct {
	poll   *poll
	round  int
	device string
}

// sharePoll tells the other servers about a question.
func (r *Room) sharePoll(p *poll) {
	if r.shared != nil {
		r.shared.untoldPolls[p] = true
	}
}

func (r *Room) shareBallot(p *poll, round int, device string) {
	if r.shared != nil {
		r.shared.untoldBallots[ballotName{p, round, device}] = true
		r.shared.servers.Changed(r.code)
	}
}

func (r *Room) shareAllPolls() {
	for _, p := range r.polls {
		if p.Answers > 0 {
			r.shared.untoldPolls[p] = true
		}
		for round, ballots := range p.ballots {
			for device := range ballots {
				r.shared.untoldBallots[ballotName{p, round, device}] = true
			}
		}
	}
}

// addUntoldPolls adds some of the questions and votes that the other servers do not know to an update.
func (r *Room) addUntoldPolls(u *Update) {
	h := r.shared
	for p := range h.untoldPolls {
		if len(u.Polls) == pollsPerUpdate {
			return
		}
		u.Polls = append(u.Polls, p.shared())
		delete(h.untoldPolls, p)
	}
	for name := range h.untoldBallots {
		if len(u.Votes)+len(u.EarlierVotes) == votesPerUpdate {
			return
		}
		p := name.poll
		b := p.ballots[name.round][name.device]
		v := sharedVote{Poll: p.key, Round: name.round, chosen: b.choice.message(), Changed: b.changed}
		if p == r.poll && name.round == p.round() {
			u.Votes[name.device] = v
		} else {
			v.Device = name.device
			u.EarlierVotes = append(u.EarlierVotes, v)
		}
		delete(h.untoldBallots, name)
	}
}

// takeQuestion takes over the state of a question if that is newer. It returns nil if the question is not valid.
func (r *Room) takeQuestion(q *question, changed int64) *poll {
	if !q.isValid() || !q.hasValidResults() {
		return nil
	}
	p := r.pollOf(q.key())
	if changed > p.changed {
		p.question, p.changed = *q, changed
		p.edition = r.nextEdition()
		r.latest = max(r.latest, changed)
	}
	return p
}

// takePoll is takeQuestion with the time at which the question was first asked.
func (r *Room) takePoll(told sharedPoll) *poll {
	p := r.takeQuestion(&told.Question, told.Changed)
	if p != nil && told.Asked < p.asked {
		p.asked = told.Asked
		p.edition = r.nextEdition()
	}
	return p
}

// mergePolls takes over the questions and votes that another server knows better.
func (r *Room) mergePolls(u *Update) {
	for _, told := range u.Polls {
		r.takePoll(told)
	}
	for device, v := range u.Votes {
		v.Device = device
		r.takeVote(v)
	}
	for _, v := range u.EarlierVotes {
		r.takeVote(v)
	}
}

func (r *Room) takeVote(v sharedVote) {
	if answers, isValid := v.choice(answersMax); isValid && v.Poll != "" {
		r.takeBallot(r.pollOf(v.Poll), v.Round, v.Device, ballot{choice: answers, changed: v.Changed})
	}
}

// takeBallot takes over the ballot of a device if it is newer.
func (r *Room) takeBallot(p *poll, round int, device string, b ballot) {
	if round < 0 || round >= roundsMax || b.changed <= p.ballots[round][device].changed {
		return
	}
	if !r.record(p, round, device, b) {
		return
	}
	r.latest = max(r.latest, b.changed)
	if d := r.devices[device]; d != nil && p == r.poll {
		inform(d.pages...)
	}
}
