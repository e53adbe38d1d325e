package sim

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"raftplay/core/givenlogs"
	"raftplay/core/phrase"
	"raftplay/internal/files/input"
	"raftplay/internal/givenlogs/logtext"
	"raftplay/internal/text/usertext"
	"raftplay/server/raftplay/internal/cli"
)

func analyzeCommand(p *cli.Program) *cobra.Command {
	var asJSON bool
	command := &cobra.Command{
		Use:   "analyze FILE",
		Short: "Say whether given logs can arise, who can win, and which entries are safe",
		Long: "analyze answers questions about logs, for the Raft of the paper with fixed members. FILE has a line for each server,\n" +
			"with the term of each entry; - is standard input. A table, JSON, or what a program has printed works, too.\n\n" +
			"  S1 (leader, term 3): 1 1 2\n" +
			"  S2 (down): 1 1     cannot vote now, but may return\n" +
			"  S3-S4: -           two empty logs; ? is an unknown one\n" +
			"  cluster size: 5    if only some logs are shown\n" +
			"  first index: 10    if the logs do not begin at 1\n\n" +
			"The answer begins with what was read, and names what was ignored.\n" +
			"An entry is safe if every future leader has it, doomed if none has, and otherwise open.\n\n" +
			"The exit code is 0 for any answer, and 2 if the logs cannot be read.",
		Example: "  raftplay sim analyze logs.txt\n" +
			"  echo '1 2 4; 1 2; 1 2; 1; 1 3' | raftplay sim analyze - --json",
		Args: cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			return p.Schedule(func(context.Context) error {
				reading, err := readLogs(args[0], p.Stdin)
				if err != nil {
					return cli.Usage(err)
				}
				r := report{reading, givenlogs.Analyze(reading.Servers)}
				if asJSON {
					return usertext.WriteJSON(p.Stdout, r.summary())
				}
				_, err = io.WriteString(p.Stdout, r.String())
				return err
			})
		},
	}
	command.Flags().BoolVar(&asJSON, "json", false, "print the answers as one line of JSON")
	return command
}

func readLogs(name string, stdin io.Reader) (logtext.Reading, error) {
	file, called, err := cli.OpenInput(name, stdin)
	if err != nil {
		return logtext.Reading{}, err
	}
	defer file.Close()
	text, err := input.ReadTextFrom(file, called, logtext.TextBytesMax)
	if err != nil {
		return logtext.Reading{}, err
	}
	reading, err := logtext.Read(string(text))
	if problem := new(logtext.ParseError); errors.As(err, &problem) {
		return reading, fmt.Errorf("%s: %w%s", usertext.Terminal(called), err, listChoices(problem))
	}
	return reading, nil
}

// listChoices continues the cause of a problem with how to write each thing that the text may mean.
func listChoices(problem *logtext.ParseError) string {
	var choices []string
	for _, choice := range problem.Choices {
		meaning := strings.TrimSuffix(strings.ReplaceAll(phrase.Paragraph(choice.Meaning...).String(), ". ", "; "), ".")
		choices = append(choices, fmt.Sprintf("`%s` (%s)", inOneLine(choice.Servers), meaning))
	}
	if len(choices) == 0 {
		return ""
	}
	return "; you may mean " + strings.Join(choices, " or ")
}

func inOneLine(servers []givenlogs.Server) string {
	return strings.ReplaceAll(logtext.Write(servers), "\n", "; ")
}

// analysisSummary is what --json prints. Electable and Entries are empty if the logs are impossible, or if any is unknown.
type analysisSummary struct {
	// Possible is nil if that is undecided.
	Possible *bool    `json:"possible"`
	Reason   string   `json:"reason,omitempty"`
	History  []string `json:"history"`
	readingSummary
	Unknown   []string       `json:"unknown"`
	Electable []string       `json:"electable"`
	Entries   []entrySummary `json:"entries"`
	// PossibleWith is the size of a larger cluster in which impossible logs can arise.
	PossibleWith int `json:"possibleWith,omitempty"`
}

// readingSummary is what was read.
type readingSummary struct {
	Read       string          `json:"read"`
	Warnings   []string        `json:"warnings"`
	Ignored    []partSummary   `json:"ignored"`
	FirstIndex int             `json:"firstIndex"`
	Servers    []serverSummary `json:"servers"`
}

type partSummary struct {
	Line int    `json:"line"`
	Text string `json:"text"`
}

type serverSummary struct {
	Name string `json:"name"`
	// Log is nil if it is unknown.
	Log      []uint64 `json:"log"`
	Commands []string `json:"commands,omitempty"`
	Down     bool     `json:"down"`
	Leader   bool     `json:"leader"`
	// Term is nil if it is not given.
	Term *uint64 `json:"term,omitempty"`
}

type entrySummary struct {
	Index int            `json:"index"`
	Term  uint64         `json:"term"`
	Fate  givenlogs.Fate `json:"fate"`
}

func (r report) summary() analysisSummary {
	s := analysisSummary{
		Reason:    phrase.Paragraph(r.Reason...).String(),
		History:   []string{},
		Unknown:   r.unknown(),
		Electable: r.electable(),
		Entries:   []entrySummary{},

		readingSummary: r.summarizeReading(),
		PossibleWith:   r.ServersNeeded,
	}
	if r.Possibility != givenlogs.Undecided {
		s.Possible = new(r.Possibility == givenlogs.Possible)
	}
	for _, step := range r.History {
		s.History = append(s.History, phrase.Paragraph(step.Text...).String())
	}
	for _, e := range r.Entries {
		s.Entries = append(s.Entries, entrySummary{Index: r.indexAt(e.Index), Term: e.Term, Fate: e.Fate})
	}
	return s
}

func (r report) summarizeReading() readingSummary {
	s := readingSummary{
		Read:       phrase.Paragraph(slices.Concat(r.Summary, r.reading.Remarks())...).String(),
		Warnings:   []string{}, // Scripts may read it, although nothing is left to warn of.
		Ignored:    []partSummary{},
		FirstIndex: r.indexAt(1),
	}
	for _, part := range r.reading.Ignored {
		s.Ignored = append(s.Ignored, partSummary{Line: part.Line, Text: usertext.Terminal(part.Text)})
	}
	for _, server := range r.Servers {
		own := serverSummary{Name: server.Name, Commands: server.Commands, Down: server.Down, Leader: server.Leads}
		if server.HasTerm() {
			own.Term = new(server.Term)
		}
		if !server.Unknown {
			own.Log = append([]uint64{}, server.Log...)
		}
		s.Servers = append(s.Servers, own)
	}
	return s
}
