package etcdlog

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	etcdpb "raftplay/core/pb/etcdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// recordingsMax is how many clusters or regions get a recording.
const recordingsMax = 30

// Recordings returns what happened in each cluster as a recording, which the page can show. Each has all findings. If the logs show no
// member at work, there is one recording without stores. Call it after Changes, with its result.
//
// Votes are messages: raft logs each of them when it is sent and when it arrives. Other messages and the contents of raft's log cannot
// be seen. Where only one of two logs shows a message, the other time is an estimate.
func (l *Logs) Recordings(changes []Change) []*sessionpb.Recording {
	findings := l.Findings(changes)
	if len(findings) == 0 {
		return nil
	}
	answer := &etcdpb.Answer{Names: l.privateNames(), Times: l.clock.times()}
	for _, note := range l.notes(findings) {
		answer.Notes, answer.NotePhrases = append(answer.Notes, note.String()), append(answer.NotePhrases, note.encode())
	}
	clusters, byCluster := l.recordedClusters(findings, changes), changesByCluster(changes)
	var recordings []*sessionpb.Recording
	var recorders []*recorder
	for _, c := range clusters {
		r := newRecorder(c)
		recorders, recordings = append(recorders, r), append(recordings, r.record(l, byCluster[c]))
	}
	if len(recordings) == 0 {
		recordings = append(recordings, newRecording(l.clock.first, []*sessionpb.RecordingSegment{{Keyframe: &sessionpb.Keyframe{Seq: 1, Config: &sessionpb.Config{}}}}))
	}
	for _, f := range findings {
		position := slices.Index(clusters, f.cluster)
		if position < 0 {
			answer.Findings = append(answer.Findings, l.encodeFinding(f, nil, 0))
		} else {
			answer.Findings = append(answer.Findings, l.encodeFinding(f, recorders[position], position))
		}
	}
	for i, recording := range recordings {
		if answer.Recording = uint32(i); i < len(clusters) {
			title := clusters[i].title()
			answer.Title, answer.TitlePhrase, answer.Region = title.String(), title.encode(), clusters[i].region
		}
		recording.Notes, recording.Answer = answer.GetNotes(), marshal(answer)
	}
	return recordings
}

// recordedClusters returns those of the findings, and then others in which something has happened.
func (l *Logs) recordedClusters(findings []Finding, changes []Change) []*cluster {
	var clusters []*cluster
	add := func(c *cluster) {
		if c != nil && len(clusters) < recordingsMax && !slices.Contains(clusters, c) &&
			slices.ContainsFunc(c.events, func(e *event) bool { return e.kind < missing }) && len(c.members) <= membersMax {
			clusters = append(clusters, c)
		}
	}
	for _, f := range findings {
		add(f.cluster)
	}
	for _, change := range slices.Backward(changes) {
		add(change.cluster)
	}
	for _, c := range l.found {
		add(c)
	}
	return clusters
}

func (c *cluster) title() phrase {
	if c.region != 0 {
		return regionCalled(c.region)
	}
	var names []phrase
	for _, m := range c.sorted() {
		names = append(names, m.phrase())
	}
	return joined(etcdpb.ListKind_LIST_KIND_SERIES, ", ", ", ", names)
}

// encodeFinding links a finding to the events of its recording. r is nil if there is none.
func (l *Logs) encodeFinding(f Finding, r *recorder, position int) *etcdpb.Finding {
	encoded := &etcdpb.Finding{Kind: f.Kind, Text: f.Text, Phrase: f.words.encode(), Advice: f.Advice, Recording: uint32(position)}
	for _, e := range f.Evidence {
		line := e.encode()
		if line.Time = l.clock.precise(e.At); r != nil {
			line.Seq = r.seqOf(r.shown[e.event])
		}
		encoded.Evidence, encoded.Seq = append(encoded.Evidence, line), max(encoded.GetSeq(), line.GetSeq())
	}
	if r != nil && f.change != nil && r.seqOf(r.explanations[f.change.next]) != 0 {
		encoded.Seq = r.seqOf(r.explanations[f.change.next])
	}
	return encoded
}

func (e *Evidence) encode() *etcdpb.Evidence {
	return &etcdpb.Evidence{File: strings.ToValidUTF8(e.File, "\uFFFD"), Line: uint64(e.Line), Offset: uint64(e.event.offset), Text: e.line()}
}

// privateNames returns the names of members, hosts and files, which somebody may want to remove from a report.
func (l *Logs) privateNames() []string {
	var names []string
	for _, name := range l.names {
		names = append(names, name)
	}
	for _, s := range l.sources {
		if names = append(names, s.host); !s.isTiKV {
			names = append(names, s.name)
		}
		for _, name := range s.urlNames {
			names = append(names, name)
		}
	}
	for _, f := range l.files {
		if f.isLog() || f.isHashicorp {
			names = append(names, plainName([]byte(f.name)))
		}
	}
	return distinct(names)
}

func marshal(m proto.Message) []byte {
	encoded, err := proto.Marshal(m)
	if err != nil {
		panic(err) // All text is valid UTF-8.
	}
	return encoded
}
