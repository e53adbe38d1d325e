package givenlogs

import (
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"raftplay/core/phrase"
)

// DefaultName is that of a server without one. Servers count from 0.
func DefaultName(server int) string { return "S" + strconv.Itoa(server+1) }

// WithUnknownServers adds servers with unknown logs until the cluster has a size. They get the first
// default names that are free.
func WithUnknownServers(servers []Server, size int) []Server {
	all := slices.Clone(servers)
	for number := 0; len(all) < size; number++ {
		name := DefaultName(number)
		isTaken := slices.ContainsFunc(all, func(s Server) bool { return strings.EqualFold(s.Name, name) })
		if !isTaken {
			all = append(all, Server{Name: name, Unknown: true, IndexOffset: servers[0].IndexOffset})
		}
	}
	return all
}

// CanBeShown reports whether a text has no characters that control a terminal, or the text around it.
func CanBeShown(text string) bool {
	isControl := func(c rune) bool { return unicode.In(c, unicode.Cc, unicode.Bidi_Control, unicode.Zl, unicode.Zp) }
	return utf8.ValidString(text) && !strings.ContainsFunc(text, isControl)
}

// CheckName reports whether a name is short, can be shown, and is not that of another server. If not, it returns the cause.
func CheckName(name string, others []Server) (cause phrase.Phrase, ok bool) {
	v := phrase.Values{"name": strconv.Quote(name), "max": NameCharactersMax}
	switch {
	case utf8.RuneCountInString(name) > NameCharactersMax:
		return phrase.Fill("a name can have at most {max} characters", v), false
	case !CanBeShown(name):
		return phrase.Fill("the name {name} has a character that cannot be shown", v), false
	case slices.ContainsFunc(others, func(s Server) bool { return s.Name == name }):
		return phrase.Fill("two servers are called {name}: give each its own name, followed by a colon", v), false
	}
	return phrase.Phrase{}, true
}

// AsStores returns the servers as the stores of a run, where commands call the first one S1 or 1, whatever its name. Servers with such
// names are put in that order. If a name would still mean another store, all get their default names, and renamed is true.
func AsStores(servers []Server) (stores []Server, renamed bool) {
	sorted := slices.SortedStableFunc(slices.Values(servers), func(a, b Server) int { return numberOf(a.Name) - numberOf(b.Name) })
	for _, order := range [][]Server{servers, sorted} {
		if FindMisleadingName(order) < 0 {
			return order, false
		}
	}
	stores = slices.Clone(servers)
	for i := range stores {
		stores[i].Name = DefaultName(i)
	}
	return stores, true
}

// FindMisleadingName returns a server whose name looks like a number that is not its own, or -1.
func FindMisleadingName(servers []Server) int {
	for i, s := range servers {
		if number := numberOf(s.Name); number >= 0 && number != i+1 {
			return i
		}
	}
	return -1
}

// numberOf returns 3 for "S3", "s3" and "3", and -1 for other kinds of names.
func numberOf(name string) int {
	number, err := strconv.ParseUint(strings.TrimPrefix(strings.ToLower(name), "s"), 10, 16)
	if err != nil {
		return -1
	}
	return int(number)
}
