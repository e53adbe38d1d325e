package givenlogs

import (
	"slices"

	"raftplay/core/phrase"
)

// summarize says what the answers are about, so that a reader can see whether the question was understood.
// In given, a leader may still lack its term.
func summarize(a Analysis, given []Server) []phrase.Phrase {
	servers := a.Servers
	summary := []phrase.Phrase{phrase.Fill("There are {count} servers, so a majority is {quorum}.", phrase.Values{"count": len(servers), "quorum": majority(len(servers))})}
	if len(servers) == 1 {
		summary[0] = phrase.Say("There is one server.")
	}
	switch unknown := namesOf(servers, findServers(servers, func(s Server) bool { return s.Unknown })); {
	case len(unknown) == 1:
		summary = append(summary, phrase.Fill("The log of {server} is unknown.", phrase.Values{"server": unknown}))
	case len(unknown) > 1:
		summary = append(summary, phrase.Fill("The logs of {servers} are unknown.", phrase.Values{"servers": unknown}))
	}
	summary = append(summary, describeDown(servers))
	summary = append(summary, describeLeaders(servers, given)...)
	if old := a.OldLeader; old != nil {
		v := phrase.Values{"leader": servers[old.Server].Name, "term": old.Term}
		summary = append(summary, phrase.Fill("{leader} could also be an old leader that still leads term {term}.", v))
	}
	return slices.Concat(summary, describeTerms(servers), describeFirstIndex(servers))
}

func describeDown(servers []Server) phrase.Phrase {
	down := namesOf(servers, findServers(servers, func(s Server) bool { return s.Down }))
	switch len(down) {
	case 0:
		return phrase.Say("None is down.")
	case 1:
		return phrase.Fill("{candidate} is down.", phrase.Values{"candidate": down})
	}
	return phrase.Fill("{servers} are down.", phrase.Values{"servers": down})
}

func describeLeaders(servers, given []Server) []phrase.Phrase {
	var sentences []phrase.Phrase
	for i, s := range servers {
		v := phrase.Values{"leader": s.Name, "term": s.Term}
		switch {
		case !s.Leads:
		case !s.HasTerm():
			sentences = append(sentences, phrase.Fill("{leader} is the leader, and its term is not given.", v))
		case !given[i].HasTerm() && s.Term < highestTerm(servers):
			sentences = append(sentences, phrase.Fill("{leader} cannot be the latest leader, so it is taken to lead the earlier term {term}.", v))
		case !given[i].HasTerm():
			sentences = append(sentences, phrase.Fill("{leader} is taken to be the latest leader, in term {term}, because its term is not given.", v))
		case s.Down:
			sentences = append(sentences, phrase.Fill("{leader} led term {term}.", v))
		case s.Term < highestTerm(servers) && max(s.Log.LastTerm(), 1) <= s.Term:
			sentences = append(sentences, phrase.Fill("{leader} still leads term {term}, although a later one has begun.", v))
		default:
			sentences = append(sentences, phrase.Fill("{leader} leads term {term}.", v))
		}
	}
	if len(sentences) == 0 {
		return []phrase.Phrase{phrase.Say("No leader is known.")}
	}
	return sentences
}

// describeTerms has a sentence for each current term of the servers that do not lead.
func describeTerms(servers []Server) []phrase.Phrase {
	var sentences []phrase.Phrase
	for i, s := range servers {
		peers := findServers(servers, func(other Server) bool { return !other.Leads && other.HasTerm() && other.Term == s.Term })
		v := phrase.Values{"servers": namesOf(servers, peers), "term": s.Term}
		switch {
		case !s.HasTerm() || s.Leads || peers[0] != i:
		case len(peers) == 1:
			sentences = append(sentences, phrase.Fill("{servers} is in term {term}.", v))
		default:
			sentences = append(sentences, phrase.Fill("{servers} are in term {term}.", v))
		}
	}
	return sentences
}

func describeFirstIndex(servers []Server) []phrase.Phrase {
	first := indexAt(servers, 1)
	if first == 1 {
		return nil
	}
	sentences := []phrase.Phrase{phrase.Fill("The logs begin at index {index}.", phrase.Values{"index": first})}
	if hasEarlierEntries(servers) {
		sentences = append(sentences, phrase.Say("Earlier entries are taken as equal on all servers, and as committed."))
	}
	return sentences
}

// LargerCluster says in which cluster impossible logs can arise. ok is false if none is known.
func (a Analysis) LargerCluster() (sentence phrase.Phrase, ok bool) {
	v := phrase.Values{"count": len(a.Servers), "needed": a.ServersNeeded}
	return phrase.Fill("Not with {count} servers, but with {needed}, if the question shows only some of the logs.", v), a.ServersNeeded > 0
}
