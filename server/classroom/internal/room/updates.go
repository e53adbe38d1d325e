package classroom

import (
	"bytes"
	"encoding/json"
	"errors"
)

// Servers that share their rooms all have every room. Each one serves its own devices and tells the others what has changed, so it can go
// on alone if they fail. Of each thing, the newest state wins. So updates may arrive in any order, or twice, and a server that may have
// missed some is sent everything.
//
// Clusters of devices are not shared: they run on the teacher's server, with the devices that are connected there.

const (
	// sharedTimer is shared like the parts of a room.
	sharedTimer = partsTotal
	sharedTotal = partsTotal + 1
)

var sharedNames = append(partNames[:], "timer")

var errSameCode = errors.New("your class has ended, because another one has the same code: open a new one")

// roomUpdate is what a server tells the others about a room.
type roomUpdate struct {
	Code   string `json:"code"`
	Secret string `json:"secret"`
	// Opened is when the class began. If two have the same code, the older one keeps it.
	Opened int64 `json:"opened"`
	// Ended means that the teacher has ended the class. The rest is empty then.
	Ended    bool     `json:"ended,omitempty"`
	Presence presence `json:"presence"`
	// States has what has changed, by name, and More all that continues the run if that has changed.
	States map[string]sharedState `json:"states,omitempty"`
	More   []json.RawMessage      `json:"more,omitempty"`
	Polls  []sharedPoll           `json:"polls,omitempty"`
	// Votes are those in the present round, by device, and EarlierVotes all others, which servers of version 0.2 do not keep.
	Votes        map[string]sharedVote `json:"votes,omitempty"`
	EarlierVotes []sharedVote          `json:"earlierVotes,omitempty"`
}

// presence is what is connected to one server.
type presence struct {
	Devices  int  `json:"devices"`
	Teacher  bool `json:"teacher"`
	Clusters bool `json:"clusters"`
}

type sharedState struct {
	Changed int64           `json:"changed"`
	Value   json.RawMessage `json:"value"`
}

// sharedRoom is what a server remembers to share a room. Its times are those of room.now.
type sharedRoom struct {
	notify func()
	opened int64
	// changed is when each kind of state has changed, and told the last change that the others know.
	changed, told [sharedTotal]int64
	// untoldPolls and untoldBallots are those that the others do not know.
	untoldPolls   map[*poll]bool
	untoldBallots map[ballotName]bool
	toldPresence  *presence
	// elsewhere has the presence at each other server, even if that is gone.
	elsewhere map[string]presence
}

func newSharedRoom(notify func(), opened int64) *sharedRoom {
	return &sharedRoom{
		notify: notify, opened: opened, untoldPolls: map[*poll]bool{}, untoldBallots: map[ballotName]bool{}, elsewhere: map[string]presence{},
	}
}

// share tells the other servers about a kind of state that has changed here.
func (r *room) share(kind int) {
	if r.shared != nil && kind != partClusters {
		r.shared.changed[kind] = r.now()
		r.shared.notify()
	}
}

// tellEverything makes the next updates complete.
func (r *room) tellEverything() {
	r.shared.told, r.shared.toldPresence = [sharedTotal]int64{}, nil
	r.shareAllPolls()
}

// nextUpdate returns what the other servers do not know, or nil if they know everything.
func (r *room) nextUpdate() *roomUpdate {
	h := r.shared
	now := presence{Devices: r.connected(), Teacher: len(r.teachers) > 0, Clusters: r.hasClusters()}
	if h.told == h.changed && len(h.untoldPolls)+len(h.untoldBallots) == 0 && h.toldPresence != nil && *h.toldPresence == now {
		return nil
	}
	u := &roomUpdate{
		Code: r.code, Secret: r.secret, Opened: h.opened, Presence: now, States: map[string]sharedState{}, Votes: map[string]sharedVote{},
	}
	for kind, changed := range h.changed {
		if changed == h.told[kind] {
			continue
		}
		state := sharedState{Changed: changed}
		if kind == sharedTimer {
			state.Value = encode(r.timerEnds)
		} else {
			state.Value = r.parts[kind].value
		}
		u.States[sharedNames[kind]] = state
		if kind == partShown {
			for _, p := range r.more {
				u.More = append(u.More, p.value)
			}
		}
	}
	r.addUntoldPolls(u)
	h.told, h.toldPresence = h.changed, &now
	return u
}

func (r *room) hasClusters() bool {
	value := r.parts[partClusters].value
	return value != nil && string(value) != "null"
}

// merge takes over what another server knows better.
func (r *room) merge(u *roomUpdate) {
	h := r.shared
	h.opened = min(h.opened, u.Opened)
	for kind, name := range sharedNames {
		state, told := u.States[name]
		if !told || state.Changed <= h.changed[kind] || !r.take(kind, state, u.More) {
			continue
		}
		h.changed[kind], h.told[kind] = state.Changed, state.Changed
		r.latest = max(r.latest, state.Changed)
	}
	r.mergePolls(u)
}

// take replaces a kind of state by what another server has sent. It returns false if that is not valid.
func (r *room) take(kind int, state sharedState, more []json.RawMessage) bool {
	value := state.Value
	switch kind {
	case partShown:
		r.takeShown(value, more)
		return true
	case partQuestion:
		var q *question
		if json.Unmarshal(value, &q) != nil {
			return false
		}
		var p *poll
		if q != nil {
			if p = r.takeQuestion(q, state.Changed); p == nil {
				return false
			}
		}
		r.show(p)
	case partRules:
		if json.Unmarshal(value, &r.rules) != nil {
			return false
		}
		r.namesChanged()
	case sharedTimer:
		if json.Unmarshal(value, &r.timerEnds) != nil {
			return false
		}
		r.informAll()
		return true
	}
	r.set(kind, value)
	return true
}

// takeShown only adds what is new if the run that is shown continues.
func (r *room) takeShown(value json.RawMessage, more []json.RawMessage) {
	continues := bytes.Equal(value, r.parts[partShown].value) && len(more) >= len(r.more)
	for i := 0; continues && i < len(r.more); i++ {
		continues = bytes.Equal(more[i], r.more[i].value)
	}
	if !continues {
		r.more, r.moreBytes = nil, 0
		r.set(partShown, value)
	}
	for _, added := range more[len(r.more):] {
		r.addMore(added)
	}
}
