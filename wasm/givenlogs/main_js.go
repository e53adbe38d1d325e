// Command givenlogs answers questions about given logs in a browser. It is a small module of its own, which the page loads when it is
// first needed. Its functions take and return JSON, because building objects through syscall/js takes many times as long as the answers.
// ui/src/model/givenLogs/analysis.ts has the types.
package main

import (
	"encoding/json"
	"errors"
	"strings"
	"syscall/js"

	"raftplay/core/givenlogs"
	"raftplay/core/phrase"
	"raftplay/internal/givenlogs/logtext"
)

type object = map[string]any

func main() {
	js.Global().Set("raftplayGivenLogs", object{
		"analyze": export(analyze), "refute": export(refute), "predict": export(predict), "exercise": export(exercise),
	})
	select {}
}

func export[Question any](answer func(Question) any) js.Func {
	return js.FuncOf(func(_ js.Value, args []js.Value) any {
		var question Question
		if err := json.Unmarshal([]byte(args[0].String()), &question); err != nil {
			panic(err)
		}
		text, err := json.Marshal(answer(question))
		if err != nil {
			panic(err)
		}
		return string(text)
	})
}

var possibilities = map[givenlogs.Possibility]any{givenlogs.Possible: true, givenlogs.Impossible: false, givenlogs.Undecided: nil}

func analyze(text string) any {
	reading, err := logtext.Read(text)
	if refusal := new(logtext.ParseError); errors.As(err, &refusal) {
		return object{"problem": problem(refusal)}
	}
	a := givenlogs.Analyze(reading.Servers)
	stores, renamed := givenlogs.AsStores(a.Servers)
	var largerCluster any
	if larger, ok := a.LargerCluster(); ok {
		largerCluster = object{"size": a.ServersNeeded, "text": sentence(larger)}
	}
	var oldLeader any
	if old := a.OldLeader; old != nil {
		oldLeader = object{"server": old.Server, "term": old.Term}
	}
	return object{
		"oldLeader":        oldLeader,
		"servers":          each(reading.Servers, server),
		"summary":          each(a.Summary, sentence),
		"remarks":          each(reading.Remarks(), sentence),
		"largerCluster":    largerCluster,
		"electionNotes":    each(a.ElectionNotes, sentence),
		"startDifferences": each(givenlogs.StartDifferences(stores), sentence),
		"stores":           each(stores, server),
		"renamed":          renamed,
		"possible":         possibilities[a.Possibility],
		"history":          each(a.History, step),
		"reason":           each(a.Reason, sentence),
		"marked":           each(a.Marked, func(c givenlogs.Cell) object { return object{"server": c.Server, "index": c.Index} }),
		"candidates":       each(a.Candidates, candidate),
		"entries":          each(a.Entries, entry),
		"futures":          each(a.Futures, func(f givenlogs.Future) object { return object{"steps": each(f.Steps, step)} }),
	}
}

func problem(e *logtext.ParseError) any {
	return object{"line": e.Line, "cause": sentence(e.Cause), "choices": each(e.Choices, choice), "isInStoredLessons": e.IsInStoredLessons}
}

// choice keeps the parts that were ignored as comments, so that the answers still name them.
func choice(c logtext.Choice) object {
	lines := []string{logtext.Write(c.Servers)}
	for _, part := range c.Ignored {
		lines = append(lines, "// "+strings.TrimPrefix(part.Text, "// "))
	}
	return object{"meaning": each(c.Meaning, sentence), "text": strings.Join(lines, "\n")}
}

// refute returns why some logs cannot arise; nothing if they can, or if that is undecided.
func refute(servers []givenlogs.Server) any {
	a := givenlogs.Explain(servers)
	if a.Possibility != givenlogs.Impossible {
		a.Reason = nil
	}
	return each(a.Reason, sentence)
}

type prediction struct {
	Voters []givenlogs.Voter
	Quorum int
}

func predict(p prediction) any {
	forecast := givenlogs.Predict(p.Voters, p.Quorum)
	return object{"safe": terms(forecast.Safe), "leaders": each(forecast.Leaders, terms)}
}

func exercise(seed uint64) any { return each(givenlogs.Exercise(seed), server) }

// each never returns nil, which would become null.
func each[From, To any](items []From, convert func(From) To) []To {
	array := make([]To, len(items))
	for i, item := range items {
		array[i] = convert(item)
	}
	return array
}

func terms(log givenlogs.Log) []uint64 { return append([]uint64{}, log...) }

func server(s givenlogs.Server) object {
	return object{
		"name": s.Name, "log": terms(s.Log), "down": s.Down, "unknown": s.Unknown,
		"term": s.Term, "inTermZero": s.InTermZero, "leads": s.Leads,
		"commands": append([]string{}, s.Commands...), "indexOffset": s.IndexOffset,
	}
}

// The frequent parts are structs, which are encoded several times as fast as maps.

// phraseJSON is an etcdpb.Phrase as the page holds it. Linking the schema would make this module much larger.
type phraseJSON struct {
	Form struct {
		Case  string `json:"case"`
		Value any    `json:"value"`
	} `json:"form"`
}

type templateJSON struct {
	English      phrase.Template `json:"english"`
	Count        int             `json:"count"`
	Placeholders []string        `json:"placeholders"`
	Values       []phraseJSON    `json:"values"`
}

func sentence(p phrase.Phrase) (encoded phraseJSON) {
	switch form := &encoded.Form; {
	case p.Template != "":
		form.Case, form.Value = "template", templateJSON{p.Template, p.Count, append([]string{}, p.Placeholders...), each(p.Parts, sentence)}
	case p.List != 0:
		form.Case, form.Value = "list", object{"kind": p.List, "items": each(p.Parts, sentence)}
	default:
		form.Case, form.Value = "verbatim", p.English
	}
	return encoded
}

type stepJSON struct {
	Leader int          `json:"leader"`
	Voters []int        `json:"voters"`
	Logs   [][]uint64   `json:"logs"`
	Text   []phraseJSON `json:"text"`
}

func step(s givenlogs.Step) stepJSON {
	return stepJSON{Leader: s.Leader, Voters: append([]int{}, s.Voters...), Logs: each(s.Logs, terms), Text: each(s.Text, sentence)}
}

func candidate(c givenlogs.Candidate) object {
	refusals := each(c.Refusals, func(r givenlogs.Refusal) phraseJSON { return sentence(r.Text) })
	return object{"canWin": c.CanWin, "text": sentence(c.Text), "refusals": refusals}
}

type entryJSON struct {
	Index       int            `json:"index"`
	Term        uint64         `json:"term"`
	Fate        givenlogs.Fate `json:"fate"`
	CommittedIn int            `json:"committedIn"`
	LostIn      int            `json:"lostIn"`
}

func entry(e givenlogs.Entry) entryJSON { return entryJSON(e) }
