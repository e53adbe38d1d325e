package logtext

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"raftplay/core/givenlogs"
)

// Write returns a text with a line for each server, which Read reads in only one way.
//
//raftplay:untranslated
func Write(servers []givenlogs.Server) string {
	var lines []string
	if len(servers) > 0 && servers[0].IndexOffset != 0 {
		lines = append(lines, fmt.Sprintf("first index: %d", servers[0].IndexOffset+1))
	}
	if slices.ContainsFunc(servers, func(s givenlogs.Server) bool { return isPluralName(s.Name) }) {
		lines = append(lines, fmt.Sprintf("cluster size: %d", len(servers)))
	}
	for _, s := range servers {
		lines = append(lines, writeLabel(s)+": "+writeLog(s))
	}
	return strings.Join(lines, "\n")
}

// Label returns a server's name with its marks, such as "S1 (leader, term 3)".
func Label(s givenlogs.Server) string { return withMarks(s.Name, marksOf(s)) }

// leaderName matches the names that can make a server the leader.
var leaderName = regexp.MustCompile(`(?i)lead|领导|领袖|主节点`)

// writeLabel also undoes what a name says.
//
//raftplay:untranslated
func writeLabel(s givenlogs.Server) string {
	if !s.Leads && leaderName.MatchString(s.Name) {
		return withMarks(s.Name, append([]string{"follower"}, marksOf(s)...))
	}
	return Label(s)
}

//raftplay:untranslated
func marksOf(s givenlogs.Server) []string {
	var marks []string
	if s.Leads {
		marks = append(marks, "leader")
	}
	if s.HasTerm() {
		marks = append(marks, fmt.Sprintf("term %d", s.Term))
	}
	if s.Down {
		marks = append(marks, "down")
	}
	return marks
}

func withMarks(name string, marks []string) string {
	if len(marks) == 0 {
		return name
	}
	return name + " (" + strings.Join(marks, ", ") + ")"
}

func isPluralName(name string) bool {
	s := scanner{text: []rune(name)}
	var n named
	n.takeWholeName(s.scan(0, len(s.text)))
	return n.isPlural
}

// evidentName is like "S1", "a" or "(a)". An "i" may stand before indexes.
var evidentName = regexp.MustCompile(`^([^\PLiI]|\(\pL\)|\pL+\d+)$`)

// needsBrackets reports whether a log could be taken for joined terms, for indexes, or for numbers with a caption.
func needsBrackets(s givenlogs.Server) bool {
	if len(s.Log) == 1 && s.Log[0] > digitMax {
		return true
	}
	// Marks also show that the row is a server.
	return !evidentName.MatchString(s.Name) && len(marksOf(s)) == 0
}

func writeLog(s givenlogs.Server) string {
	entries := make([]string, len(s.Log))
	for i, term := range s.Log {
		entries[i] = fmt.Sprint(term)
		if command := s.Command(i + 1); command != "" {
			entries[i] += `:"` + command + `"`
		}
	}
	text := strings.Join(entries, " ")
	switch {
	case s.Unknown:
		return "?"
	case needsBrackets(s):
		return "[" + text + "]"
	case len(s.Log) == 0:
		return "-"
	}
	return text
}
