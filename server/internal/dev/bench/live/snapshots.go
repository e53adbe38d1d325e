package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"text/tabwriter"
	"time"

	"golang.org/x/sync/errgroup"

	"raftplay/server/client"
)

const (
	megabyte = 1_000_000
	// roundTrip is that of every connection while a snapshot crosses a slow link, also between the old stores and from the client.
	roundTrip = 100 * time.Millisecond
	// largeValueBytes is the size of the values that fill regions. They are random, so that nothing compresses them.
	largeValueBytes = 50_000
)

// measureSlowLinks replaces a store by one behind a slow link.
func measureSlowLinks(ctx context.Context, p plan) error {
	fmt.Printf("\nReplacing a store by one behind a slow link. All connections have a round trip of %v.\n", roundTrip)
	fmt.Print("The targets are 1.3 times the link's time plus 3 s, 1.2 times the bytes, and no election.\n\n")
	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(table, "Mbit/s\tregions\tMB\tlink's time\ttarget\ttook\tbytes against data\telections\t")
	for _, c := range []struct{ megabits, megabytes int }{{2, 4}, {20, 20}, {200, 60}} {
		for _, regions := range []int{1, 8} {
			err := withFilledStores(ctx, p, regions, c.megabytes, func(s *stores, cluster *client.Client) error {
				spare, before, err := s.prepareReplacement(ctx, cluster)
				if err != nil {
					return err
				}
				for _, link := range s.links {
					link.Set(0, roundTrip)
				}
				slow, began := s.links[3], time.Now()
				slow.Set(int64(c.megabits)*1e6, roundTrip)
				if _, err := cluster.ReplaceStore(ctx, spare, 4, func(client.ReplaceProgress) {}); err != nil {
					return err
				}
				took, ideal := time.Since(began).Seconds(), float64(8*c.megabytes)/float64(c.megabits)
				_, after, err := leadersAndTerms(ctx, cluster)
				fmt.Fprintf(table, "%d\t%d\t%d\t%.1f s\t%.1f s\t%.1f s\t%.2f\t%d\t\n", c.megabits, regions, c.megabytes, ideal, 1.3*ideal+3, took,
					float64(slow.Bytes())/float64(c.megabytes*megabyte), after-before)
				return err
			})
			if err != nil {
				return err
			}
		}
	}
	return table.Flush()
}

// withFilledStores starts a cluster behind links, spreads data over its regions, and measures it.
func withFilledStores(ctx context.Context, p plan, regions, megabytes int, measure func(*stores, *client.Client) error) error {
	s := &stores{behindLinks: true}
	defer s.close()
	if err := s.open(ctx, p.raftplay); err != nil {
		return err
	}
	if err := splitEvenly(ctx, s.Endpoints(), regions); err != nil {
		return err
	}
	c, err := client.Open(client.Config{Endpoints: s.Endpoints()})
	if err != nil {
		return err
	}
	defer c.Close()
	if err := writeLargeValues(ctx, c, megabytes); err != nil {
		return err
	}
	return measure(s, c)
}

// writeLargeValues writes the same keys for the same size, evenly among those of splitEvenly.
func writeLargeValues(ctx context.Context, c *client.Client, megabytes int) error {
	var writers errgroup.Group
	writers.SetLimit(16)
	keys := megabytes * megabyte / largeValueBytes
	for i := range keys {
		writers.Go(func() error {
			value := make([]byte, largeValueBytes)
			rand.Read(value)
			return c.Put(ctx, fmt.Appendf(nil, "bench-%05d-%06d", i*benchKeys/keys, i), value)
		})
	}
	return writers.Wait()
}

// prepareReplacement starts S4. It returns the store that leads the fewest regions, and the sum of their terms.
func (s *stores) prepareReplacement(ctx context.Context, c *client.Client) (spare, terms uint64, err error) {
	if err := s.join(); err != nil {
		return 0, 0, err
	}
	leaders, terms, err := leadersAndTerms(ctx, c)
	spare = 1
	for _, id := range []uint64{2, 3} {
		if leaders[id] < leaders[spare] {
			spare = id
		}
	}
	return spare, terms, err
}

func leadersAndTerms(ctx context.Context, c *client.Client) (leaders map[uint64]int, terms uint64, err error) {
	regions, err := c.Regions(ctx)
	leaders = map[uint64]int{}
	for _, r := range regions {
		leaders[r.Leader.GetStoreId()]++
		terms += r.Term
	}
	return leaders, terms, err
}
