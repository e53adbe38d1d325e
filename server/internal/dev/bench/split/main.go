// Command split divides the keys of `raftplay bench` evenly into regions, for the benchmark of the page's map.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"time"

	"raftplay/server/client"
)

const benchKeys = 10_000

func main() {
	endpoint := flag.String("endpoint", "", "host:port of a store of a new cluster")
	regions := flag.Int("regions", 5_000, "how many regions to make")
	flag.Parse()
	if err := split(*endpoint, *regions); err != nil {
		log.Fatal(err)
	}
}

func split(endpoint string, regions int) error {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	c, err := client.Open(client.Config{Endpoints: []string{endpoint}})
	if err != nil {
		return err
	}
	defer c.Close()
	// From the end, so that no split waits for the election in the region that the last one made.
	for i := regions - 1; i > 0; i-- {
		if _, _, err := c.Split(ctx, fmt.Appendf(nil, "bench-%05d", i*benchKeys/regions)); err != nil {
			return err
		}
	}
	return nil
}
