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
// room, and reads only its polls. Whenever the page connects, it hands that copy back, and the room
// merges it like the update of another server: of each thing, the newest state wins. A room that
// has kept running therefore ignores it, and a new one gets everything before any device can join.
// The exception is a copy with more votes than a message can have: the rest of its polls follows.

const (
	// CopyBytesMax bounds a message with a copy, or with a part of one. A page sends a quarter as many characters.
	CopyBytesMax = 2 << 20
	// copyVotesMax is the number of votes after which further polls wait for the next message to a page.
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

// Copy is the copy of a room, or what has changed in it.
type Copy []section

// section is the state of the class, or a poll. A page adds the entries to those that it has under the same name.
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

// copyProgress is what a teacher's page has been sent of its copy.
type copyProgress struct {
	// whole is the last edition of which the page has everything, and class that of its classSection.
	whole, class uint64
	// polls has the editions of those polls that are ahead of whole, by key.
	polls map[string]uint64
}

// nextCopy returns changes that a page lacks, those of the newest polls first. It returns nil if the page has all.
func (r *Room) nextCopy(sent *copyProgress) (changes Copy) {
	if sent.whole == r.edition {
		return nil
	}
	if s := r.copyClassSince(sent.class); len(s.Entries) > 0 {
		changes = append(changes, s)
	}
	sent.class = r.edition
	editionOf := func(p *poll) uint64 { return max(sent.whole, sent.polls[p.key]) }
	var polls []*poll
	for _, p := range r.polls {
		if max(p.edition, p.ballotsEdition) > editionOf(p) {
			polls = append(polls, p)
		}
	}
	slices.SortFunc(polls, func(a, b *poll) int { return cmp.Compare(b.changed, a.changed) })
	votes := 0
	for _, p := range polls {
		if votes >= copyVotesMax {
			return changes
		}
		s := p.copySince(editionOf(p))
		votes += len(s.Entries)
		changes = append(changes, s)
		sent.polls[p.key] = r.edition
	}
	sent.whole = r.edition
	clear(sent.polls)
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
		edition = 0 // A page of 0.4 may have forgotten this poll, so it gets all ballots.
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

// RestoreMore takes over a further part of a teacher's copy.
func (r *Room) RestoreMore(from Copy) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.ended {
		r.restore(from)
		inform(r.teachers...)
	}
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
