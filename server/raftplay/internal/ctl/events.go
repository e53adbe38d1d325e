package ctl

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"raftplay/internal/text/parse"
	"raftplay/internal/text/usertext"
	"raftplay/internal/wait"
	"raftplay/server/client"
	"raftplay/server/internal/live/journal"
	"raftplay/server/internal/view/history"
)

const (
	// journalsMax is how many stores are read.
	journalsMax = 1_000
	// followInterval is how often --follow looks for news. An event waits for one interval, so that the other journals can add to it.
	followInterval = 250 * time.Millisecond
)

// eventLine is a line of `ctl events --json`.
type eventLine struct {
	Time   string       `json:"time"`
	Kind   history.Kind `json:"kind"`
	Text   string       `json:"text"`
	Region uint64       `json:"region,omitempty"`
	Store  uint64       `json:"store,omitempty"`
	Other  uint64       `json:"otherStore,omitempty"`
	Term   uint64       `json:"term,omitempty"`
	// Earliest is set if the event is only known to have happened between then and Time.
	Earliest string `json:"earliest,omitempty"`
}

func (o *ctl) eventsCommand() *cobra.Command {
	var sinceText string
	var follows bool
	command := &cobra.Command{
		Use:   "events",
		Short: "Print the history of the cluster: outages, elections, transfers and other changes",
		Long: "events prints what the journals of the stores know, oldest first, in the time of day of this machine. Events that belong together\n" +
			"share a line, as on the page. With --json, and for what --follow adds, each event has a line of its own. A viewer's token is enough.\n\n" +
			"A journal that cannot be read is named on standard error. The others then say what they know of its store.\n\n" +
			"Exit codes: 0 if a journal was read; 1 if none was; 2 if the input is invalid.",
		Example: "  raftplay ctl events\n  raftplay ctl events --since 2h --region 1\n  raftplay ctl events --since 03:00 --follow --json",
		Args:    cobra.NoArgs,
		RunE: func(command *cobra.Command, _ []string) error {
			p := &eventPrinter{ctl: o}
			if command.Flags().Changed("since") {
				since, err := parse.Since(sinceText, time.Now())
				if err != nil {
					return fmt.Errorf("--since: %w", err)
				}
				p.sinceMicros = since.UnixMicro()
			}
			if command.Flags().Changed("region") && o.regionID == 0 {
				return errors.New("--region: the ids of regions begin at 1")
			}
			o.endless = follows
			return o.run(func(ctx context.Context, c *client.Client) error { return p.run(ctx, c, follows) })
		},
	}
	flags := command.Flags()
	flags.StringVar(&sinceText, "since", "", "only from this `time` on, such as 90m, 2d, 03:00 or \"2026-12-29 03:00\"")
	flags.Uint64Var(&o.regionID, "region", 0, "`ID` of the only region to print, beside what concerns whole stores")
	flags.BoolVar(&follows, "follow", false, "go on printing new events until interrupted")
	return command
}

// eventPrinter prints each event once, although the history is rebuilt whenever a journal grows.
type eventPrinter struct {
	*ctl
	sinceMicros int64
	follower    history.Follower
	// notes are the last ones.
	notes []history.Sentence
}

func (p *eventPrinter) run(ctx context.Context, c *client.Client, follows bool) error {
	reader := journal.NewReader(journal.ReaderConfig{Read: c.ReadJournal, StoresMax: journalsMax, Now: time.Now, IsCommand: true})
	defer reader.Close()
	copies, err := p.readAll(ctx, c, reader)
	if err != nil {
		return err
	}
	told := history.Tell(copies, p.regionID, time.Now().UnixMicro())
	if p.regionID != 0 && !told.HasRegion(p.regionID) {
		fmt.Fprintf(p.Stderr, "raftplay: no journal has an event of region %d\n", p.regionID)
	}
	if err := p.printHistory(told); err != nil || !follows {
		return err
	}
	for isDue := told.IsProvisional; wait.Sleep(ctx, followInterval); {
		select {
		case <-reader.News:
		default:
			if !isDue {
				continue
			}
		}
		now := time.Now()
		told = history.Tell(reader.Copies(), p.regionID, now.UnixMicro())
		p.printNotes(told)
		events, hasMore := p.follower.Next(told, now.Add(-followInterval).UnixMicro())
		isDue = told.IsProvisional || hasMore
		if err := p.printEvents(events); err != nil {
			return err
		}
		// A long history must not take all the time of a processor.
		wait.Sleep(ctx, time.Since(now))
	}
	return nil
}

// readAll returns the journals when all stores have sent theirs or have failed, or when the time is nearly up.
func (p *eventPrinter) readAll(ctx context.Context, c *client.Client, reader *journal.Reader) ([]journal.Copy, error) {
	ctx, cancel := context.WithTimeout(ctx, p.Timeout)
	defer cancel()
	stores, err := c.Stores(ctx)
	if err != nil {
		return nil, err
	}
	for _, s := range stores {
		reader.AddStores(s.ID)
	}
	for !reader.IsComplete() && ctx.Err() == nil {
		select {
		case <-reader.News:
		case <-ctx.Done():
		}
	}
	copies := reader.Copies()
	if slices.ContainsFunc(copies, func(of journal.Copy) bool { return len(of.Records) > 0 }) {
		return copies, nil
	}
	if len(reader.WithoutJournal()) > 0 {
		return nil, errors.New("these stores keep no journal: see on the page of `raftplay serve --attach` what that has seen of them")
	}
	if len(copies) == 0 {
		return nil, errors.New("the cluster names no store")
	}
	return nil, fmt.Errorf("no journal could be read: S%d: %s", copies[0].StoreID, copies[0].Problem)
}

func (p *eventPrinter) printHistory(told *history.History) error {
	defer p.printNotes(told)
	events, _ := p.follower.Next(told, math.MaxInt64)
	if p.json {
		return p.printEvents(events)
	}
	for _, entry := range told.Entries {
		if entry.EndMicros < p.sinceMicros && !entry.IsOngoing {
			continue
		}
		if err := p.printLine(entry.Micros, entry.Sentences...); err != nil {
			return err
		}
	}
	return nil
}

// jsonTimeLayout is RFC 3339 with all digits, so that times sort as text.
const jsonTimeLayout = "2006-01-02T15:04:05.000000Z07:00"

func (p *eventPrinter) printEvents(events []history.Event) error {
	for _, e := range events {
		if e.Micros < p.sinceMicros {
			continue
		}
		if err := p.printEvent(e); err != nil {
			return err
		}
	}
	return nil
}

func (p *eventPrinter) printEvent(e history.Event) error {
	if !p.json {
		return p.printLine(e.Micros, e.WithBounds()...)
	}
	line := eventLine{
		Time: time.UnixMicro(e.Micros).Format(jsonTimeLayout), Kind: e.Kind, Text: e.In(time.Local, e.Micros) + ".",
		Region: e.RegionID, Store: e.StoreID, Other: e.OtherStore, Term: e.Term,
	}
	if e.EarliestMicros != 0 {
		line.Earliest = time.UnixMicro(e.EarliestMicros).Format(jsonTimeLayout)
	}
	return usertext.WriteJSON(p.Stdout, line)
}

func (p *eventPrinter) printLine(micros int64, sentences ...history.Sentence) error {
	line := time.UnixMicro(micros).Format(time.DateTime) + " "
	for _, s := range sentences {
		line += " " + s.In(time.Local, micros) + "."
	}
	_, err := fmt.Fprintln(p.Stdout, usertext.Terminal(line))
	return err
}

// printNotes prints those that are new.
func (p *eventPrinter) printNotes(told *history.History) {
	for _, note := range told.Notes {
		if !slices.Contains(p.notes, note) {
			fmt.Fprintf(p.Stderr, "raftplay: %s.\n", usertext.Terminal(note.In(time.Local, time.Now().UnixMicro())))
		}
	}
	p.notes = told.Notes
}
