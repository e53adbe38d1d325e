package lab

import (
	"os"
	"path/filepath"

	"raftplay/internal/ownraft/report"
	"raftplay/internal/ownraft/trace"
)

// handler returns the one that has got a request, or nil.
func (a *Analysis) handler(request *trace.Message) *report.Place {
	if request == nil {
		return nil
	}
	return a.function(trace.Event{Message: request})
}

// function returns the one that a message or a Stuck call belongs to, or nil.
func (a *Analysis) function(e trace.Event) *report.Place {
	name := e.Text
	if e.Message != nil {
		name = e.Message.Method
	}
	if f, found := a.Lab.Functions[name]; found {
		return &report.Place{Name: name, File: shortPath(f.File), Line: f.Line}
	}
	return nil
}

// shortPath is relative to the current folder if the file is in it.
func shortPath(file string) string {
	here, _ := os.Getwd()
	resolved, _ := filepath.EvalSymlinks(here)
	for _, dir := range []string{here, resolved} {
		if relative, err := filepath.Rel(dir, file); err == nil && filepath.IsLocal(relative) {
			return relative
		}
	}
	return file
}
