package etcdlog

import (
	"slices"
	"strings"
)

// run is one process of a member. start is nil if it began before the log, and end if no line shows how it ended.
type run struct{ start, end *event }

func (m *member) runs() []run {
	runs := []run{{}}
	for _, e := range m.events {
		now := &runs[len(runs)-1]
		switch {
		case e.kind == started:
			runs = append(runs, run{start: e})
		case e.kind == signaled && now.end == nil, e.kind == crashed && (now.end == nil || now.end.kind != signaled):
			now.end = e
		}
	}
	if first := runs[0]; len(runs) > 1 && first.end == nil && runs[1].start.at-m.first < second {
		return runs[1:] // The log begins with the start.
	}
	return runs
}

const (
	// A member that starts loopStartsMin times, each within loopPauseMax of the last one, is in a loop. Kubernetes waits up to five minutes.
	loopStartsMin = 3
	loopPauseMax  = 15 * 60 * second
)

// findRestarts says when the process of a member ended, unless a change of leader has said that.
func (f *finder) findRestarts(m *member) {
	runs := m.runs()
	var loop, now []run
	for _, r := range runs {
		if r.start == nil {
			continue
		}
		if len(now) > 0 && r.start.at-now[len(now)-1].start.at > loopPauseMax {
			now = nil
		}
		if now = append(now, r); len(now) >= len(loop) {
			loop = now
		}
	}
	isMixed := m.anonymous && len(m.sources) == 0 // The starts may be those of several members.
	if len(loop) >= loopStartsMin && !isMixed && loop[len(loop)-1].start.at-loop[0].start.at > second {
		f.addLoop(m, loop)
		for i, r := range loop {
			f.told[r.start] = true
			f.told[r.end] = f.told[r.end] || r.end != nil && (i+1 < len(loop) || r.end.at-r.start.at < loopPauseMax)
		}
	}
	var stops, silent []*event
	for i, r := range runs {
		if r.end != nil && r.end.kind == signaled && !f.told[r.end] {
			stops = append(stops, r.end)
		} else if r.end == nil && i+1 < len(runs) && !f.told[runs[i+1].start] && !isMixed {
			silent = append(silent, runs[i+1].start)
		}
	}
	if n := len(stops); n > 0 {
		text := sentence("{member} was stopped by a signal{often}. It did not crash: it was told to stop, and began an orderly shutdown.", m, f.clock.often(n, stops[0].at, stops[n-1].at))
		if strings.Contains(stops[n-1].text, "interrupt") {
			text = paragraph(text, sentence("The signal was an interrupt, which usually is Ctrl-C in a terminal."))
		}
		f.add(Finding{
			Kind: "stopped", words: text, Count: n, First: stops[0].at, Last: stops[n-1].at, Evidence: m.cluster.evidence(stops[0], stops[n-1]),
			rank: stopRank, advice: stopAdvice[m.cluster.program], cluster: m.cluster,
		})
	}
	if i := slices.IndexFunc(m.events, func(e *event) bool { return e.kind == closed }); i >= 0 && len(runs) == 1 && runs[0].end == nil && !f.told[m.events[i]] {
		e := m.events[i]
		f.add(Finding{
			Kind: "stopped", words: sentence("{member} shut down{when}. No line shows a signal, so it may have ended by itself.", m, f.clock.often(1, e.at, e.at)),
			First: e.at, Evidence: m.cluster.evidence(e), rank: stopRank, advice: descriptions[stoppedPeers].advice, cluster: m.cluster,
		})
	}
	if n := len(silent); n > 0 {
		text := sentence("{member} started again{often}, and no line shows an orderly stop before. It was killed, its machine went down, or lines are missing.",
			m, f.clock.often(n, silent[0].at, silent[n-1].at))
		f.add(Finding{
			Kind: "restarted", words: text, Count: n, First: silent[0].at, Last: silent[n-1].at, Evidence: m.cluster.evidence(silent[0], silent[n-1]),
			rank: stopRank, advice: m.cluster.program.adviceFor(Killed), cluster: m.cluster,
		})
	}
}

var stopAdvice = [...]advice{
	etcd: {"Find out who sent the signal. In Kubernetes, it is usually the kubelet: after a failed liveness probe, a changed manifest, or when it " +
		"recreates the pod's sandbox, as it does if it and the container runtime use different cgroup drivers (`kubectl describe pod`, " +
		"`journalctl -u kubelet`). Elsewhere, it is systemd or Docker, or somebody who uses them (`journalctl -u etcd`).", ""},
	tikv:         tikvCauseAdvice[Stopped],
	otherProgram: otherCauseAdvice[Stopped],
}

func (f *finder) addLoop(m *member, loop []run) {
	first, last := loop[0].start, loop[len(loop)-1].start
	var signals, crashes, silent int
	var end *event
	for i, r := range loop {
		switch {
		case r.end == nil && i+1 < len(loop):
			silent++
		case r.end == nil || r.end.at-r.start.at >= loopPauseMax && i+1 == len(loop):
		case r.end.kind == signaled:
			signals, end = signals+1, r.end
		default:
			crashes, end = crashes+1, r.end
		}
	}
	var ends []phrase
	for how, n := range []int{signals, crashes, silent} {
		if n > 0 {
			ends = append(ends, say([]template{"was stopped by a signal {times}", "crashed {times}", "ended without logging why {times}, as it does when it is killed"}[how], times(n)))
		}
	}
	found := Finding{
		Kind: "restart_loop", Count: len(loop), First: first.at, Last: last.at, Evidence: m.cluster.evidence(first, end, last), rank: restartsRank,
		advice: m.cluster.program.adviceFor(Killed), cluster: m.cluster,
	}
	if often := f.clock.often(len(loop), first.at, last.at); m.last-last.at > loopPauseMax {
		found.words, found.rank = sentence("{member} restarted in a loop: it started{often}.", m, often), stopRank
	} else {
		found.words = sentence("{member} restarts in a loop: it started{often}.", m, often)
	}
	if slices.ContainsFunc(m.tallies, func(t *tally) bool { return t.trouble == removedMember && t.last > first.at }) {
		ends, crashes = nil, len(loop) // It stops by itself.
	}
	if len(ends) > 0 {
		found.add(sentence("It {ends}.", clauses(", ", " and ", ends)))
	}
	if crashes > 0 && crashes >= max(signals, silent) {
		found.advice = advice{"It will go on like this until the error that ends it is gone.", ""}
	} else if signals >= silent {
		found.advice = stopAdvice[m.cluster.program]
	}
	f.add(found)
}
