package main

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"text/tabwriter"
	"time"

	"raftplay/server/client"
)

const (
	// benchKeys is the number of keys that `raftplay bench` writes.
	benchKeys      = 10_000
	regionsClients = 256
	// With regionsMax regions, the target is dragonboatRatioMin times the puts of dragonboat's better setting.
	regionsMax         = 256
	dragonboatRatioMin = 1.6
)

func benchKey(i int) []byte { return fmt.Appendf(nil, "bench-%05d", i) }

// regionsRow is one system with one number of regions.
type regionsRow struct {
	system  string
	regions int
	measure func() (result, error)
	results []result
}

// measureRegions measures puts over 1, 16 and 256 regions, and over 256 groups of dragonboat, in turn and each time on a new cluster.
func measureRegions(ctx context.Context, p plan) error {
	var ours, theirs []*regionsRow
	for _, n := range []int{1, 16, regionsMax} {
		ours = append(ours, &regionsRow{system: "raftplay", regions: n, measure: func() (result, error) { return p.putsOverRegions(ctx, n) }})
	}
	if p.dragonboat != "" {
		theirs = []*regionsRow{p.dragonboatRow(ctx, "one shard", "--one-shard"), p.dragonboatRow(ctx, "defaults")}
	}
	rows := slices.Concat(ours, theirs)
	for range p.rounds {
		for _, row := range rows {
			r, err := row.measure()
			if err != nil {
				return err
			}
			row.results = append(row.results, r)
		}
	}
	fmt.Printf("\nPuts of %d clients, with the keys spread evenly over the regions; medians of %d rounds.\n\n", regionsClients, p.rounds)
	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(table, "\tregions\tputs/s\tp50\tp99\t")
	for _, row := range rows {
		r := medians(row.results)
		fmt.Fprintf(table, "%s\t%d\t%.0f\t%s\t%s\t\n", row.system, row.regions, r.PerSecond, millis(r.P50Micros), millis(r.P99Micros))
	}
	if theirs == nil {
		fmt.Fprintln(table, "\nWithout -dragonboat, only raftplay is measured.")
		return table.Flush()
	}
	ratio := medians(ours[len(ours)-1].results).PerSecond / max(medians(theirs[0].results).PerSecond, medians(theirs[1].results).PerSecond)
	fmt.Fprintf(table, "\n%d regions, against dragonboat's better setting: %.2f; target %v%s\n",
		regionsMax, ratio, dragonboatRatioMin, unless(ratio >= dragonboatRatioMin))
	return table.Flush()
}

func (p plan) dragonboatRow(ctx context.Context, setting string, flags ...string) *regionsRow {
	flags = append(flags, "--groups", strconv.Itoa(regionsMax), "--clients", strconv.Itoa(regionsClients), "--for", p.length.String())
	return &regionsRow{system: "dragonboat, " + setting, regions: regionsMax, measure: func() (result, error) {
		figures, err := measure(ctx, p.dragonboat, flags...)
		if err != nil {
			return result{}, err
		}
		if len(figures) != 1 || figures[0].Errors > 0 {
			return result{}, fmt.Errorf("%s did not print one measurement without failed puts: %+v", p.dragonboat, figures)
		}
		return figures[0], nil
	}}
}

func (p plan) putsOverRegions(ctx context.Context, regions int) (result, error) {
	s, err := openStores(ctx, p.raftplay)
	if err != nil {
		return result{}, err
	}
	defer s.close()
	if err := splitEvenly(ctx, s.Endpoints(), regions); err != nil {
		return result{}, fmt.Errorf("split into %d regions: %w", regions, err)
	}
	figures, err := p.load(ctx, s.Endpoints(), strconv.Itoa(regionsClients), "0")
	if err != nil {
		return result{}, err
	}
	return figures[0], nil
}

// splitEvenly divides the keys of `raftplay bench` among regions, and returns when each has taken a write.
func splitEvenly(ctx context.Context, endpoints []string, regions int) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	c, err := client.Open(client.Config{Endpoints: endpoints})
	if err != nil {
		return err
	}
	defer c.Close()
	key := func(i int) []byte { return benchKey(i * benchKeys / regions) }
	// From the end, so that no split waits for the election in the region that the last one made.
	for i := regions - 1; i > 0; i-- {
		if _, _, err := c.Split(ctx, key(i)); err != nil {
			return err
		}
	}
	for i := range regions {
		if err := c.Put(ctx, key(i), nil); err != nil {
			return err
		}
	}
	return nil
}
