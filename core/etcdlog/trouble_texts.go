package etcdlog

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"
)

// troubleText says what the lines about a trouble show.
func (f *finder) troubleText(key troubleKey, t *total) phrase {
	switch key.trouble {
	case slowDisk:
		return f.slowDiskText(t)
	case lateHeartbeats:
		return f.lateText(t)
	case unreachablePeer:
		return f.unreachableText(t)
	}
	var peers, subjects []string
	for _, tally := range t.tallies {
		if subjects = append(subjects, plainName([]byte(tally.subject))); tally.peer != 0 {
			peers = append(peers, f.nameOf(tally.peer))
		}
	}
	peers, subjects = distinct(peers), distinct(subjects)
	says := descriptions[key.trouble].says
	if key.trouble == otherWarnings && len(f.findings) == 0 {
		says = "There are warnings or errors from {members}{often}, whose wording raftplay does not know."
	}
	var values []any
	for _, name := range says.placeholders() {
		values = append(values, f.troubleValue(name, t, peers, subjects))
	}
	if len(t.members) > 1 && strings.HasPrefix(string(says), "{members}") {
		values[0] = say("Each of {members}", t.who())
	}
	text := sentence(says, values...)
	if key.trouble == removal {
		text = plural{"{members} was removed from the cluster{often}.", "{members} were removed from the cluster{often}."}.
			of(max(len(peers), 1), listOfNames(peers), f.clock.lines(t.count, t.first, t.last)).asSentence()
	}
	if end := f.disarmed(key, t); end != nil && isTime(end.last) {
		text = paragraph(text, sentence("The alarm was disarmed at {time}.", f.clock.time(end.last)))
	} else if end != nil {
		text = paragraph(text, sentence("The alarm was disarmed afterwards."))
	}
	return paragraph(text, f.particulars(key.trouble, t))
}

// troubleValue is the value of a placeholder in descriptions. It is empty if the lines have no such value.
func (f *finder) troubleValue(placeholder string, t *total, peers, subjects []string) phrase {
	with := func(words template, names []string) phrase {
		if len(names) == 0 {
			return phrase{}
		}
		return say(words, listOfNames(names))
	}
	switch placeholder {
	case "members":
		return t.who()
	case "often":
		return f.clock.lines(t.count, t.first, t.last)
	case "atAddresses":
		return with(templateOf[placeholder], subjects)
	case "upToWorst", "ofUpToWorst":
		if t.worst.took == 0 {
			return phrase{}
		}
		return say(templateOf[placeholder], rounded(t.worst.took))
	case "onConnections":
		if len(subjects) == 0 {
			return with(connectionsTo, peers)
		} else if strings.Contains(subjects[0], "://") {
			return with(connectionsTo, subjects)
		}
		return with(templateOf[placeholder], subjects)
	case "inRegions":
		switch all := t.regions(); len(all) {
		case 0:
			return phrase{}
		case 1:
			return say(" in {regions}", regionCalled(all[0]))
		default:
			return say(" in {regions}", someRegions.of(len(all)))
		}
	case "stores":
		if len(subjects) == 0 {
			return say("another store")
		}
		return plural{"store {ids}", "stores {ids}"}.of(len(subjects), listOfNames(subjects))
	}
	return with(templateOf[placeholder], peers)
}

const connectionsTo template = " on connections to {names}"

// templateOf has the optional parts of descriptions, by their placeholders.
var templateOf = map[string]template{
	"toPeers": " to {peers}", "withPeers": " with {peers}", "forPeers": " for {peers}", "againstPeers": " against {peers}", "fromPeers": " from {peers}",
	"atAddresses": " at {addresses}", "onConnections": " on connections from {names}", "upToWorst": ", up to {duration}", "ofUpToWorst": " of up to {duration}",
}

var certificateDate = regexp.MustCompile(`is (after|before) (\d{4}-[\d:TZ+-]+)`)

// particulars is a sentence about what only some lines about a trouble show, or is empty.
func (f *finder) particulars(trouble trouble, t *total) phrase {
	switch trouble {
	case certificateExpired:
		if date := certificateDate.FindStringSubmatch(t.worst.text); date != nil && date[1] == "after" {
			return sentence("It expired at {time}.", date[2])
		} else if date != nil {
			return sentence("It is only valid from {time} on, so a clock may be wrong.", date[2])
		}
	case wrongCluster:
		peers := map[*member][]string{}
		for i, tally := range t.tallies {
			if tally.peer != 0 {
				peers[t.writers[i]] = distinct(append(peers[t.writers[i]], f.nameOf(tally.peer)))
			}
		}
		if odd := slices.DeleteFunc(slices.Clone(t.members), func(m *member) bool { return len(peers[m]) < 2 }); len(odd) == 1 {
			return sentence("{member} differs from several others, so it is probably the one.", odd[0])
		}
	case crash:
		return f.slowDiskDuring(t.members[0].cluster, t.last, t.last)
	}
	return phrase{}
}

// slowDiskDuring is a sentence about slow syncs that may explain why there was no leader at a time, or is empty.
func (f *finder) slowDiskDuring(c *cluster, first, last int64) phrase {
	t := cmp.Or(f.totals[troubleKey{trouble: slowDisk}], &total{})
	for i, tally := range t.tallies {
		if e := tally.sampleIn(first-10*second, last); e != nil && t.writers[i].mayBeIn(c) {
			return sentence("A likely cause is the disk of {member}, whose syncs were slow at that time.", t.writers[i])
		}
	}
	return phrase{}
}

// againstTimeout makes a sentence of a statement about a wait, and compares that with the election timeout.
func (f *finder) againstTimeout(statement phrase, worst time.Duration) phrase {
	timeout := say("the election timeout of {duration}", rounded(f.timeout))
	if f.timeout == 0 {
		timeout = say("the default election timeout of {duration}", rounded(f.electionTimeout()))
	}
	if worst > f.electionTimeout() {
		return sentence("{statement}, which is more than {timeout}. A leader that stalls for so long can lose its leadership.", statement, timeout)
	}
	return sentence("{statement}, which is within {timeout}.", statement, timeout)
}

func (f *finder) slowDiskText(t *total) phrase {
	text := plural{"{members} had {syncs} of its disk{when}.", "{members} had {syncs} of their disks{when}."}.
		of(len(t.members), t.who(), plural{"one slow sync", "{count} slow syncs"}.of(t.count), f.clock.during(t.first, t.last)).asSentence()
	worst := say("The worst took {duration}", rounded(t.worst.took))
	switch {
	case t.worst.took == 0:
		return text
	case t.count == 1:
		worst = say("It took {duration}", rounded(t.worst.took))
	case len(t.members) > 1:
		writer := t.writers[slices.IndexFunc(t.tallies, func(tally *tally) bool { return tally.worst == t.worst })]
		worst = say("The worst, on {member}, took {duration}", writer, rounded(t.worst.took))
	}
	return paragraph(text, f.againstTimeout(worst, t.worst.took))
}

func (f *finder) lateText(t *total) phrase {
	when := f.clock.during(t.first, t.last)
	if t.worst.took == 0 {
		return plural{"{members} sent one heartbeat late as leader{when}.", "{members} sent {count} heartbeats late as leader{when}."}.
			of(t.count, t.who(), when).asSentence()
	}
	return f.againstTimeout(plural{
		"{members} sent one heartbeat late as leader{when}, by {duration}", "{members} sent {count} heartbeats late as leader{when}, by up to {duration}",
	}.of(t.count, t.who(), when, rounded(t.worst.took)), t.worst.took)
}

func (f *finder) unreachableText(t *total) phrase {
	best, called := map[string]*tally{}, map[string]phrase{}
	for _, tally := range t.tallies {
		peer := verbatim(plainName([]byte(tally.subject))).or(say("another member"))
		if tally.peer != 0 {
			peer = verbatim(f.nameOf(tally.peer))
		}
		if name := peer.String(); best[name] == nil || tally.isClearerThan(best[name]) {
			best[name], called[name] = tally, peer
		}
	}
	var peers, failures []phrase
	for _, name := range slices.Sorted(maps.Keys(best)) {
		peers = append(peers, called[name])
		subject, failure := called[name], best[name].failure
		if len(best) == 1 {
			subject = say("It")
		}
		forms := failureWords[failure].present
		if f.hasPassed && failure == connectRefused {
			forms = failureWords[failure].past
		}
		if failure != otherFailure && forms.one != "" && len(failures) < listedMax {
			failures = append(failures, forms.of(1, subject))
		}
	}
	text := sentence("{members} could not reach {peers}{often}.", t.who(), list(peers), f.clock.lines(t.count, t.first, t.last))
	if len(failures) > 0 {
		return paragraph(text, say("{clauses}.", clauses("; ", "; ", failures)))
	}
	return text
}
