package report

import (
	"fmt"

	"raftplay/internal/ownraft/diagnosis"
	"raftplay/internal/ownraft/trace"
)

// Diagnosis is what is known about the cause of a failure. Each part may be missing.
type Diagnosis struct {
	// Reached is the last step of a write that was seen, and HowFar says so in words unless all is well.
	Reached diagnosis.Step `json:"reached,omitempty"`
	HowFar  string         `json:"howFar,omitempty"`
	// Window is set unless the evidence places the mistake in one handler.
	Window     *Window     `json:"window,omitempty"`
	Candidates []Candidate `json:"candidates,omitempty"`
	Findings   []Finding   `json:"findings,omitempty"`
	Hints      []Finding   `json:"hints,omitempty"`
}

// Window is when a node has gone wrong.
type Window struct {
	What       string    `json:"what"`
	LastRight  *Evidence `json:"lastRight,omitempty"`
	FirstWrong Evidence  `json:"firstWrong"`
	// Received has the last receivedMax messages that reached the node in between.
	Received []Evidence `json:"received"`
}

const receivedMax = 20

// Candidate is a known mistake that fits the evidence.
type Candidate struct {
	Name string `json:"name"`
	What string `json:"what"`
	// Handler is the one that would have it, if that is known.
	Handler *Place `json:"handler,omitempty"`
}

// Finding is something that the cluster was seen to do.
type Finding struct {
	Name     string     `json:"name"`
	Node     string     `json:"node,omitempty"`
	What     string     `json:"what"`
	Lesson   *Lesson    `json:"lesson,omitempty"`
	Evidence []Evidence `json:"evidence"`
	// Candidates are those of a hint. A Diagnosis lists those of all its findings together.
	Candidates []Candidate `json:"candidates,omitempty"`
}

func newDiagnosis(t *trace.Trace, d diagnosis.Diagnosis, course Course) (told Diagnosis) {
	if d.Progress != nil {
		told.Reached, told.HowFar = d.Progress.Reached, d.Progress.What
	}
	if d.Window != nil {
		told.Window = newWindow(t, d)
	}
	for _, c := range d.Candidates {
		told.Candidates = append(told.Candidates, Candidate{Name: c.Name, What: c.What})
	}
	for _, f := range d.Findings {
		told.Findings = append(told.Findings, newFinding(t, f, course))
	}
	for _, f := range d.Hints {
		hint := newFinding(t, f, course)
		for _, m := range f.Mistakes {
			hint.Candidates = append(hint.Candidates, Candidate{Name: m.Name, What: m.What})
		}
		told.Hints = append(told.Hints, hint)
	}
	return told
}

func newWindow(t *trace.Trace, d diagnosis.Diagnosis) *Window {
	notes := map[int]string{}
	for _, e := range d.Violation.Evidence {
		notes[e.Seq] = e.Note
	}
	at := func(seq int) Evidence { return evidence(t, t.Events[seq], notes[seq]) }
	w := &Window{What: d.Window.What, FirstWrong: at(d.Window.Wrong), Received: []Evidence{}}
	if d.Window.Right != trace.None {
		w.LastRight = new(at(d.Window.Right))
	}
	received := d.Window.Received
	for _, seq := range received[max(0, len(received)-receivedMax):] {
		w.Received = append(w.Received, at(seq))
	}
	return w
}

func newFinding(t *trace.Trace, f diagnosis.Finding, course Course) Finding {
	found := Finding{Name: f.Name, What: f.What, Evidence: []Evidence{}}
	if f.Node != trace.None {
		found.Node = t.Nodes[f.Node]
	}
	if f.Lesson != "" {
		found.Lesson = new(course.lesson(f.Lesson))
	}
	for _, e := range f.Evidence {
		found.Evidence = append(found.Evidence, evidence(t, t.Events[e.Seq], e.Note))
	}
	return found
}

// candidates lists them as guesses, also if there is only one.
func (s *screen) candidates(candidates []Candidate, named *Place) {
	label := "Candidates"
	if len(candidates) == 1 {
		label = "Candidate"
	}
	for _, c := range candidates {
		text := "- " + c.What
		if c.Handler != nil && named == nil {
			text += fmt.Sprintf(" That would be in %s.", c.Handler)
		}
		s.paragraphs(label, text)
		label = ""
	}
}

// layOutWait says what the cluster was doing while the test waited in vain. Only the first finding is sure to get its evidence.
func (r *Report) layOutWait(s *screen, level brevity) {
	label := "Seen"
	for i, f := range r.Findings {
		s.line("")
		s.paragraphs(label, f.What)
		if label = "Also seen"; f.Lesson != nil {
			s.lesson(*f.Lesson)
		}
		if i == 0 || level == complete {
			s.evidence(f.Evidence, level)
		}
	}
	if r.Lab != nil {
		s.unbroken("Handler", r.Handler.String())
	}
	if r.Candidates != nil {
		s.line("")
		s.candidates(r.Candidates, nil)
	}
}

func (r *Report) layOutHints(s *screen, level brevity) {
	for _, hint := range r.Hints {
		s.line("")
		s.paragraphs("Hint", hint.What)
		s.candidates(hint.Candidates, nil)
		if level == complete {
			s.evidence(hint.Evidence, level)
		}
	}
}

// layOutWindow lists what the node has received only if there is room. The evidence has what the candidates rest on.
func (r *Report) layOutWindow(s *screen, level brevity) {
	if r.Window == nil || level != complete {
		return
	}
	label := "Received"
	for _, e := range r.Window.Received {
		text := fmt.Sprintf("%.3f s from %s: ", seconds(e.AtMicros), e.From)
		if e.Method != "" {
			text += e.Method + " "
		}
		s.unbroken(label, text+shortenMessage(e.Message, columns-labelColumns-length(text)))
		label = ""
	}
}
