package main

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"text/tabwriter"
	"time"

	"raftplay/server/client"
)

const (
	// benchKeys is the number of keys that `raftplay bench` writes.
	benchKeys      = 10_000
	regionsClients = 256
)

// measureRegions measures puts over 1, 16 and 256 regions in turn, each time on a new cluster.
func measureRegions(ctx context.Context, p plan) error {
	counts := []int{1, 16, 256}
	results := map[int][]result{}
	for range p.rounds {
		for _, regions := range counts {
			r, err := p.putsOverRegions(ctx, regions)
			if err != nil {
				return err
			}
			results[regions] = append(results[regions], r)
		}
	}
	fmt.Printf("\nPuts of %d clients, with the keys spread evenly over the regions; medians of %d rounds.\n\n", regionsClients, p.rounds)
	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(table, "regions\tputs/s\tp50\tp99\tagainst one region\t")
	for _, regions := range counts {
		r := medians(results[regions])
		fmt.Fprintf(table, "%d\t%.0f\t%s\t%s\t%.2f\t\n", regions, r.PerSecond, millis(r.P50Micros), millis(r.P99Micros),
			r.PerSecond/max(medians(results[1]).PerSecond, 1))
	}
	return table.Flush()
}

func (p plan) putsOverRegions(ctx context.Context, regions int) (result, error) {
	s, err := openStores(ctx, p.raftplay)
	if err != nil {
		return result{}, err
	}
	defer s.close()
	if err := splitEvenly(ctx, s.endpoints, regions); err != nil {
		return result{}, fmt.Errorf("split into %d regions: %w", regions, err)
	}
	figures, err := p.load(ctx, s.endpoints, strconv.Itoa(regionsClients), "0")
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
	key := func(i int) []byte { return fmt.Appendf(nil, "bench-%05d", i*benchKeys/regions) }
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
