package test

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/ownraft"
	"raftplay/internal/text/parse"
	"raftplay/server/raftplay/internal/cli"
)

// Page is what the commands need of `raftplay serve`.
type Page struct {
	// URL is where the page usually is.
	URL string
	// Show shows a recording until ctx is done.
	Show func(ctx context.Context, p *cli.Program, r *sessionpb.Recording) error
}

// printer gives both commands the same reports and exit codes.
type printer struct {
	p          *cli.Program
	page       Page
	json, open bool
}

func (s *printer) course() ownraft.Course { return ownraft.Course{Site: s.p.Site, URL: s.page.URL} }

// defineOutput adds the printer's flags. explain may add to an error in any flag.
func (s *printer) defineOutput(command *cobra.Command, explain func(error) error) {
	command.Flags().BoolVar(&s.json, "json", false, "print the report as one JSON object")
	command.Flags().BoolVar(&s.open, "open", false, "show the recording in a browser afterwards")
	command.SetFlagErrorFunc(func(_ *cobra.Command, err error) error {
		s.json = asksForJSON(s.p.Args)
		return s.refuse(explain(err))
	})
}

// asksForJSON is for a command line that could not be read to its end.
func asksForJSON(args []string) (asks bool) {
	for _, arg := range args {
		if arg == "--" {
			break
		} else if name, value, hasValue := strings.Cut(arg, "="); name == "--json" {
			is, _ := parse.Bool(value)
			asks = is || !hasValue
		}
	}
	return asks
}

// refuse reports an error from before a test. It returns nil for nil.
func (s *printer) refuse(err error) error {
	if err == nil {
		return nil
	}
	s.printJSON(&ownraft.Report{Result: ownraft.Failed, Error: err.Error()})
	return cli.Usagef("%s", ownraft.Visible(err.Error()))
}

// print prints a report, and returns the error that stands for its exit code.
func (s *printer) print(r *ownraft.Report) error {
	if s.printJSON(r); !s.json && r.Error == "" {
		fmt.Fprint(s.p.Stdout, r.Screen())
	}
	if r.Error != "" {
		s.p.Warnf("%s", ownraft.Visible(r.Error))
		fmt.Fprint(s.p.Stderr, r.LastLines())
	}
	switch r.Result {
	case ownraft.Passed:
		return nil
	case ownraft.Failed:
		return cli.Usage(cli.ErrPrinted)
	}
	return cli.ErrPrinted
}

func (s *printer) printJSON(r *ownraft.Report) {
	if s.json {
		_ = r.WriteJSON(s.p.Stdout) // The Program notices.
	}
}

func (s *printer) show(ctx context.Context, recorded *sessionpb.Recording) {
	if err := s.page.Show(ctx, s.p, recorded); err != nil {
		s.p.Warnf("cannot show the recording: %v", err)
	}
}
