package room

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
)

// How a room is restored. The server saves nothing, so the teacher's page keeps a copy of the
// room, which it does not read. Whenever the page connects, it hands that copy back, and the room
// merges it like the update of another server: of each thing, the newest state wins. A room that
// has kept running therefore ignores it, and a new one gets everything before any device can join.

const (
	// CopyBytesMax bounds the message with a copy. A page keeps a quarter as many characters.
	CopyBytesMax = 2 << 20
	// copyVotesMax bounds the votes in one message to a page. It is more than a page keeps.
	copyVotesMax = 10_000
	// changedMax leaves room for later times.
	changedMax = math.MaxInt64 / 2
	// addressBytesMax allows for an IPv6 address with a zone.
	addressBytesMax = 64
	deviceIDBytes   = 32

	// classSection has the entries of sharedNames, and singleEntry.
	classSection = "class"
	singleEntry  = "single"
	// The other sections are named after the keys of polls. Each has a pollEntry, and the ballots.
	pollEntry    = "poll"
	ballotEntry  = "%d %s" // round, device
	ballotFormat = "%d %d" // choice, changed
)

// Copy is the copy of a room, or what has changed in it. The section that has changed last is last.
type Copy []section

// section is the unit in which a page forgets, if its copy grows too large.
type section struct {
	Name string `json:"name"`
	// Entries are strings, because JavaScript would round the times in them.
	Entries map[string]string `json:"entries"`
}

// copiedState is a kind of state. More is only set for what is shown.
type copiedState struct {
	sharedState
	More []json.RawMessage `json:"more,omitempty"`
}

// nextEdition numbers a change that the copies of teachers do not have yet.
func (r *Room) nextEdition() uint64 {
	r.edition++
	for _, teacher := range r.teachers {
		teacher.HasNews.Notify()
	}
	return r.edition
}

// copySince returns what has changed since an edition.
func (r *Room) copySince(edition uint64) Copy {
	if edition == r.edition {
		return nil
	}
	var polls []*poll
	for _, p := range r.polls {
		if max(p.edition, p.ballotsEdition) > edition {
			polls = append(polls, p)
		}
	}
	slices.SortFunc(polls, func(a, b *poll) int { return cmp.Compare(b.changed, a.changed) })
	var changes Copy
	votes := 0
	for _, p := range polls {
		s := p.copySince(edition)
		votes += len(s.Entries)
		if votes > copyVotesMax {
			break
		}
		changes = append(changes, s)
	}
	slices.Reverse(changes)
	if s := r.copyClassSince(edition); len(s.Entries) > 0 {
		changes = append(changes, s)
	}
	return changes
}

func (r *Room) copyClassSince(edition uint64) section {
	entries := map[string]string{}
	for kind, name := range sharedNames {
		switch {
		case r.editions[kind] <= edition:
		case kind <= partPosition && r.showsWhatNeedsTeacher():
			entries[name] = ""
		case kind == partShown:
			entries[name] = string(encode(copiedState{r.state(kind), r.moreValues()}))
		default:
			entries[name] = string(encode(r.state(kind)))
		}
	}
	if r.singleEdition > edition {
		entries[singleEntry] = string(encode(slices.Sorted(maps.Keys(r.single))))
	}
	return section{Name: classSection, Entries: entries}
}

// showsWhatNeedsTeacher reports whether a file or a live cluster is shown. After a restart,
// devices cannot open these until the teacher's page has sent the file or its token again.
func (r *Room) showsWhatNeedsTeacher() bool {
	var shown struct {
		File string
		Live bool
	}
	err := json.Unmarshal(r.parts[partShown].value, &shown)
	return err == nil && (shown.File != "" || shown.Live)
}

func (p *poll) copySince(edition uint64) section {
	entries := map[string]string{}
	if p.edition > edition {
		entries[pollEntry] = string(encode(p.shared()))
		edition = 0 // The page may have forgotten this poll, so it gets all ballots.
	}
	for round, ballots := range p.ballots {
		for device, b := range ballots {
			if b.edition > edition {
				name := fmt.Sprintf(ballotEntry, round, device)
				entries[name] = fmt.Sprintf(ballotFormat, b.choice, b.changed)
			}
		}
	}
	return section{Name: p.key, Entries: entries}
}

// restore takes over what a teacher's copy knows better. It skips entries that are not valid.
func (r *Room) restore(from Copy) {
	before := r.edition
	for _, s := range from {
		if s.Name == classSection {
			r.restoreClass(s.Entries)
		} else {
			r.restorePoll(s.Entries)
		}
	}
	if r.shared != nil && r.edition != before {
		r.tellEverything()
		r.shared.servers.Changed(r.code)
	}
}

func (r *Room) restoreClass(entries map[string]string) {
	for kind, name := range sharedNames {
		var state copiedState
		err := json.Unmarshal([]byte(entries[name]), &state)
		if err == nil && kind != partClusters && state.isWithinLimits(kind) {
			r.takeIfNewer(kind, state.sharedState, state.More)
		}
	}
	var addresses []string
	_ = json.Unmarshal([]byte(entries[singleEntry]), &addresses) // Most classes have none.
	for _, address := range addresses {
		if len(address) <= addressBytesMax && len(r.single) < r.of.cfg.Limits.DevicesMax {
			r.allowOnlyOne(address)
		}
	}
}

// isWithinLimits reports whether a teacher could have requested the same.
func (s *copiedState) isWithinLimits(kind int) bool {
	moreBytes := 0
	for _, added := range s.More {
		moreBytes += len(added)
	}
	bytesMax := StudentBytesMax
	if kind == partShown || kind == partQuestion {
		bytesMax = MessageBytesMax
	}
	hasRoomForMore := len(s.More) <= moreMax && moreBytes <= MessageBytesMax
	return len(s.Value) <= bytesMax && hasRoomForMore && s.Changed <= changedMax
}

func (r *Room) restorePoll(entries map[string]string) {
	var told sharedPoll
	if json.Unmarshal([]byte(entries[pollEntry]), &told) != nil || told.Changed > changedMax {
		return
	}
	p := r.takePoll(told)
	if p == nil {
		return
	}
	for name, value := range entries {
		var round int
		var device string
		var b ballot
		_, nameErr := fmt.Sscanf(name, ballotEntry, &round, &device)
		_, valueErr := fmt.Sscanf(value, ballotFormat, &b.choice, &b.changed)
		isRead := nameErr == nil && valueErr == nil
		if isRead && len(device) == deviceIDBytes && b.changed <= changedMax {
			r.takeBallot(p, round, device, b)
		}
	}
}
