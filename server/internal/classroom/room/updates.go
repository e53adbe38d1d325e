package room

import (
	"bytes"
	"encoding/json"

	"raftplay/server/internal/classroom/clusters"
)

// Servers is what a room needs of the other servers that have it. It calls the methods with its lock held, and they never wait.
type Servers interface {
	// Alive reports whether a server has been heard recently.
	Alive(server string) bool
	// Changed asks for a call of Room.Updates.
	Changed(code string)
	// Ended is called when the teacher has ended a class at this server.
	Ended(code, secret string)
}

const (
	// sharedTimer is shared like the parts of a room.
	sharedTimer = partsTotal
	sharedTotal = partsTotal + 1
)

var sharedNames = append(partNames[:], "timer")

// Update is what a server tells the others about a room. Of each thing in it, the newest state wins.
type Update struct {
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
	// Votes are those in the present round, by device, and EarlierVotes all others.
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

// sharedRoom is what a server remembers to share a room. Its times are those of Room.now.
type sharedRoom struct {
	servers Servers
	opened  int64
	// told is the last change of each kind of state that the others know.
	told [sharedTotal]int64
	// untoldPolls and untoldBallots are those that the others do not know.
	untoldPolls   map[*poll]bool
	untoldBallots map[ballotName]bool
	toldPresence  *presence
	// elsewhere has the presence at each other server, even if that is gone.
	elsewhere map[string]presence
}

func newSharedRoom(servers Servers, opened int64) *sharedRoom {
	return &sharedRoom{
		servers: servers, opened: opened, untoldPolls: map[*poll]bool{}, untoldBallots: map[ballotName]bool{}, elsewhere: map[string]presence{},
	}
}

// share tells the other servers and the teacher's copy about a kind of state that has changed here.
func (r *Room) share(kind int) {
	if kind == partClusters {
		return
	}
	r.changed[kind] = r.now()
	r.editions[kind] = r.nextEdition()
	if r.shared != nil {
		r.shared.servers.Changed(r.code)
	}
}

func (r *Room) state(kind int) sharedState {
	if kind == sharedTimer {
		return sharedState{Changed: r.changed[kind], Value: encode(r.timerEnds)}
	}
	return sharedState{Changed: r.changed[kind], Value: r.parts[kind].value}
}

func (r *Room) moreValues() (values []json.RawMessage) {
	for _, p := range r.more {
		values = append(values, p.value)
	}
	return values
}

// TellEverything makes the next updates complete.
func (r *Room) TellEverything() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.tellEverything()
}

func (r *Room) tellEverything() {
	r.shared.told, r.shared.toldPresence = [sharedTotal]int64{}, nil
	r.shareAllPolls()
}

// Updates returns what the other servers do not know.
func (r *Room) Updates() (updates []*Update) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for u := r.nextUpdate(); u != nil && !r.ended; u = r.nextUpdate() {
		updates = append(updates, u)
	}
	return updates
}

// nextUpdate returns what the other servers do not know, or nil if they know everything.
func (r *Room) nextUpdate() *Update {
	h := r.shared
	now := presence{Devices: r.connected(), Teacher: len(r.teachers) > 0, Clusters: r.hasClusters()}
	if h.told == r.changed && len(h.untoldPolls)+len(h.untoldBallots) == 0 && h.toldPresence != nil && *h.toldPresence == now {
		return nil
	}
	u := &Update{
		Code: r.code, Secret: r.secret, Opened: h.opened, Presence: now, States: map[string]sharedState{}, Votes: map[string]sharedVote{},
	}
	for kind, changed := range r.changed {
		if changed == h.told[kind] {
			continue
		}
		u.States[sharedNames[kind]] = r.state(kind)
		if kind == partShown {
			u.More = r.moreValues()
		}
	}
	r.addUntoldPolls(u)
	h.told, h.toldPresence = r.changed, &now
	return u
}

func (r *Room) hasClusters() bool {
	value := r.parts[partClusters].value
	return value != nil && string(value) != "null"
}

// elsewhere returns what is connected to the other servers.
func (r *Room) elsewhere() (total presence) {
	if r.shared == nil {
		return total
	}
	for id, p := range r.shared.elsewhere {
		if r.shared.servers.Alive(id) {
			total.Devices += p.Devices
			total.Teacher = total.Teacher || p.Teacher
			total.Clusters = total.Clusters || p.Clusters
		}
	}
	return total
}

// ServersWithClusters returns the other servers that had clusters of the room when they were last heard.
func (r *Room) ServersWithClusters() (servers []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for id, p := range r.shared.elsewhere {
		if p.Clusters {
			servers = append(servers, id)
		}
	}
	return servers
}

// ServersChanged is called when another server has appeared or gone silent.
func (r *Room) ServersChanged() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.teachersChanged()
	r.informAll()
}

// Receive applies the update of another server to the room with its code, which may be a new one.
func (g *Registry) Receive(server string, u *Update) {
	for again := true; again; {
		r := g.Find(u.Code)
		if !u.Ended {
			r = g.findOrAdd(u.Code, u.Secret)
		}
		again = r != nil && !r.receive(server, u)
	}
}

// receive returns false if the room has ended, so that the update is for the next one with its code.
func (r *Room) receive(server string, u *Update) (done bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch isOther := r.secret != u.Secret; {
	case r.ended:
		return false
	case isOther && (u.Ended || r.shared.opened <= u.Opened):
	case isOther:
		for _, p := range r.teachers {
			p.end(errSameCode)
		}
		r.end(clusters.ErrEnded)
		return false
	case u.Ended:
		r.end(clusters.ErrEnded)
	default:
		before := r.elsewhere()
		r.shared.elsewhere[server] = u.Presence
		r.merge(u)
		r.teachersChanged()
		if before.Clusters != r.elsewhere().Clusters {
			r.informAll()
		}
		inform(r.teachers...)
	}
	return true
}

// merge takes over what another server knows better.
func (r *Room) merge(u *Update) {
	h := r.shared
	h.opened = min(h.opened, u.Opened)
	for kind, name := range sharedNames {
		state, told := u.States[name]
		if told && r.takeIfNewer(kind, state, u.More) {
			h.told[kind] = state.Changed
		}
	}
	r.mergePolls(u)
}

// takeIfNewer reports whether it has taken over a kind of state.
func (r *Room) takeIfNewer(kind int, state sharedState, more []json.RawMessage) bool {
	if state.Changed <= r.changed[kind] || !r.take(kind, state, more) {
		return false
	}
	r.changed[kind] = state.Changed
	r.editions[kind] = r.nextEdition()
	r.latest = max(r.latest, state.Changed)
	return true
}

// take replaces a kind of state by that of another server or of a copy. It returns false if that is not valid.
func (r *Room) take(kind int, state sharedState, more []json.RawMessage) bool {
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
			value = encode(p.question)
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
func (r *Room) takeShown(value json.RawMessage, more []json.RawMessage) {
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
