package testraft

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftplay/internal/ownraft/trace"
)

// object is a JSON object. Its methods take names in which a dot nests, and read what is missing as zero.
type object map[string]any

func asObject(value any) object {
	o, _ := value.(map[string]any)
	return o
}

func (o object) set(name string, value any) {
	if outer, inner, nested := strings.Cut(name, "."); nested {
		if o[outer] == nil {
			o[outer] = map[string]any{}
		}
		asObject(o[outer]).set(inner, value)
	} else if name != "" {
		o[name] = value
	}
}

func (o object) get(name string) any {
	if outer, inner, nested := strings.Cut(name, "."); nested {
		return asObject(o[outer]).get(inner)
	}
	return o[name]
}

func (o object) number(name string) int {
	number, _ := o.get(name).(float64)
	return int(number)
}

func (o object) text(name string) string {
	text, _ := o.get(name).(string)
	return text
}

func toJSON(value any) string {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return string(text)
}

// position returns the names of a request's Log, and the index of an empty one.
func (d *Dialect) position(kind trace.Kind) (index, term string, empty int) {
	switch kind {
	case trace.Append:
		return d.Fields.PrevIndex, d.Fields.PrevTerm, d.EmptyIndex
	case trace.Snapshot:
		return d.Fields.SnapshotIndex, d.Fields.SnapshotTerm, d.EmptyIndex
	}
	return d.Fields.LastIndex, d.Fields.LastTerm, d.EmptyVoteIndex
}

// encode returns the body of a message.
func (d *Dialect) encode(m Message, sender string) object {
	f, body := &d.Fields, object{"type": d.Types[m.Kind-trace.PreVote]}
	set := func(name string, value any) {
		if !d.OmitEmpty || value != 0 && value != false {
			body.set(d.Prefix+name, value)
		}
	}
	set(f.Term, m.Term)
	if m.IsRequest() {
		body.set(f.ID, m.ID)
		index, term, empty := d.position(m.Kind)
		if m.Log.Index == 0 {
			m.Log.Term = d.EmptyTerm
		}
		set(index, m.Log.Index+empty)
		set(term, m.Log.Term)
	} else {
		body.set(f.InReplyTo, m.InReplyTo)
	}
	switch m.Kind {
	case trace.PreVote, trace.Vote:
		set(f.Candidate, sender)
		set(f.PreVote, m.Kind == trace.PreVote)
	case trace.PreVoteReply, trace.VoteReply:
		set(f.Granted, m.OK)
		set(f.PreVote, m.Kind == trace.PreVoteReply)
	case trace.Append:
		set(f.Leader, sender)
		set(f.Commit, m.Commit+d.EmptyIndex)
		entries := make([]any, len(m.Entries))
		for i, entry := range m.Entries {
			entries[i] = d.encodeEntry(entry, m.Log.Index+1+i)
		}
		if len(entries) > 0 || !d.OmitEmpty {
			set(f.Entries, entries)
		}
	case trace.Snapshot:
		set(f.Leader, sender)
		data := map[int]json.RawMessage{}
		for key, value := range m.Data {
			data[key] = json.RawMessage(value)
		}
		set(f.Data, data)
	default:
		set(f.Success, m.OK)
		set(f.Match, m.Match+d.EmptyIndex)
		set(f.EchoIndex, m.Log.Index+d.EmptyIndex)
		set(f.EchoCount, max(0, m.Match-m.Log.Index))
	}
	if m.Hint != 0 {
		set(f.Hint, m.Hint+d.EmptyIndex)
	}
	if m.Stamp != 0 {
		set(f.Stamp, m.Stamp.Microseconds())
	}
	return body
}

// decode returns as much of a message as its body has. The type is one of d's.
func (d *Dialect) decode(body object) Message {
	f := &d.Fields
	get := func(name string) any { return body.get(d.Prefix + name) }
	number := func(name string) int { return body.number(d.Prefix + name) }
	m := Message{
		Kind: trace.PreVote + trace.Kind(slices.Index(d.Types[:], body.text("type"))),
		ID:   body.number(f.ID), InReplyTo: body.number(f.InReplyTo), Term: number(f.Term),
		OK: get(f.Granted) == true || get(f.Success) == true, Stamp: time.Duration(number(f.Stamp)) * time.Microsecond,
	}
	if m.Kind < trace.Vote && f.PreVote != "" && get(f.PreVote) != true {
		m.Kind += trace.Vote - trace.PreVote
	}
	if m.IsRequest() {
		index, term, empty := d.position(m.Kind)
		m.Log = trace.Position{Index: number(index) - empty, Term: max(0, number(term))}
	}
	switch m.Kind {
	case trace.Append:
		m.Commit = number(f.Commit) - d.EmptyIndex
		entries, _ := get(f.Entries).([]any)
		for _, entry := range entries {
			m.Entries = append(m.Entries, d.decodeEntry(entry))
		}
	case trace.Snapshot:
		m.Data = map[int]string{}
		for name, value := range asObject(get(f.Data)) {
			key, _ := strconv.Atoi(name)
			m.Data[key] = toJSON(value)
		}
	case trace.AppendReply, trace.SnapshotReply:
		m.Match = number(f.Match) - d.EmptyIndex
		if f.EchoIndex != "" {
			m.Match = number(f.EchoIndex) + number(f.EchoCount) - d.EmptyIndex
		}
		if get(f.Hint) != nil {
			m.Hint = number(f.Hint) - d.EmptyIndex
		}
	}
	return m
}

func (d *Dialect) encodeEntry(entry Entry, index int) any {
	tuple, parts := make([]any, len(d.Entry)), object{}
	for i, name := range d.Entry {
		switch {
		case strings.EqualFold(name, "term"):
			tuple[i] = entry.Term
		case strings.EqualFold(name, "index"):
			tuple[i] = index + d.EmptyIndex
		case entry.Command != Command{}:
			command := encodeCommand(entry.Command)
			command["client"] = entry.Command.Client
			tuple[i] = command
		}
		parts[name] = tuple[i]
	}
	if d.Tuples {
		return tuple
	}
	return parts
}

func (d *Dialect) decodeEntry(value any) (entry Entry) {
	for i, name := range d.Entry {
		part := asObject(value)[name]
		if d.Tuples {
			part = value.([]any)[i]
		}
		if command := asObject(part); command != nil {
			entry.Command = decodeCommand(command, command.text("client"))
		} else if strings.EqualFold(name, "term") {
			entry.Term = int(part.(float64))
		}
	}
	return entry
}

var functions = []string{trace.Read: "read", trace.Write: "write", trace.CompareAndSet: "cas"}

func encodeCommand(c Command) object {
	body := object{"type": functions[c.Function], "msg_id": c.ID, "key": c.Key}
	switch c.Function {
	case trace.Write:
		body["value"] = json.RawMessage(c.Value)
	case trace.CompareAndSet:
		body["from"], body["to"] = json.RawMessage(c.From), json.RawMessage(c.Value)
	}
	return body
}

func decodeCommand(body object, client string) Command {
	c := Command{Client: client, ID: body.number("msg_id"), Function: trace.Function(slices.Index(functions, body.text("type"))), Key: body.number("key")}
	switch c.Function {
	case trace.Write:
		c.Value = toJSON(body["value"])
	case trace.CompareAndSet:
		c.From, c.Value = toJSON(body["from"]), toJSON(body["to"])
	}
	return c
}

var errorCodes = map[trace.Result]int{trace.Failed: 11, trace.NoSuchKey: 20, trace.Mismatch: 22}

func encodeResponse(r Response) object {
	body := object{"type": functions[r.Command.Function] + "_ok", "in_reply_to": r.Command.ID}
	if r.Result != trace.Done {
		body["type"], body["code"] = "error", errorCodes[r.Result]
	} else if r.Command.Function == trace.Read {
		body["value"] = json.RawMessage(r.Value)
	}
	return body
}
