package export_test

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"testing"

	"raftplay/core/check/history"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/export"
	"raftplay/internal/generate"
)

type events []*sessionpb.Event

func (r *events) Event(e *sessionpb.Event) { *r = append(*r, e) }

// TestEveryFormatAcceptsIncompleteRecordings exports recordings in which events are missing, as after a gap in a live cluster, or out of
// order, as only a damaged file has them.
func TestEveryFormatAcceptsIncompleteRecordings(t *testing.T) {
	all := events{}
	if _, err := sim.Play(generate.Regions.Run(4), &all); err != nil {
		t.Fatal(err)
	}
	for _, format := range export.Formats() {
		for seed := range uint64(6) {
			if testing.Short() && seed%2 > 0 {
				continue
			}
			rng, out := rand.New(rand.NewPCG(seed, 1)), &bytes.Buffer{}
			selection := export.Selection{}
			if seed < 4 {
				selection.ToMicros = 10_000_000
			}
			x, err := export.New(format, selection, out)
			if err != nil {
				t.Fatal(err)
			}
			part := all[1:min(len(all), 6_000)]
			x.Keyframe(&sessionpb.Keyframe{Stores: all[0].GetRunStarted().GetStores()}, nil)
			for i, e := range part {
				if seed >= 4 {
					e = part[rng.IntN(len(part))]
				}
				if i == len(part)/2 {
					x.Keyframe(&sessionpb.Keyframe{Seq: e.Seq, TimeMicros: e.TimeMicros, Stores: []*sessionpb.StoreState{{Id: 1, Up: true}}},
						&sessionpb.Gap{Events: 9, Reason: "the viewer did not keep up"})
				}
				if rng.IntN(3) > 0 {
					x.Event(e)
				}
			}
			err = x.Close()
			if tooLong := new(export.TooLongError); err != nil && !errors.As(err, &tooLong) && !errors.Is(err, history.ErrPageTooLarge) {
				t.Errorf("%s, seed %d: %v", format, seed, err)
			}
			if err == nil && out.Len() == 0 {
				t.Errorf("%s, seed %d: no output", format, seed)
			}
			if format == "perfetto" && seed < 4 {
				describePerfetto(t, out.String())
			}
		}
	}
}
