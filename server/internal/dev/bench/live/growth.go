package main

import (
	"context"
	"fmt"
	"os"

	"raftplay/server/client"
)

// The targets.
const (
	snapshotMemoryRatioMax = 1.2
	overwritesMegabytesMax = 400
)

// measureSnapshotMemory compares the peak memory of stores that receive 150 MB and ten times as much, in regions of 50 MB.
func measureSnapshotMemory(ctx context.Context, p plan) error {
	var peaks []float64
	for _, regions := range []int{3, 30} {
		err := withFilledStores(ctx, p, regions, 50*regions, func(s *stores, c *client.Client) error {
			spare, _, err := s.prepareReplacement(ctx, c)
			if err != nil {
				return err
			}
			if _, err := c.ReplaceStore(ctx, spare, 4, func(client.ReplaceProgress) {}); err != nil {
				return err
			}
			kib, err := s.Stores()[3].MemoryKiB("VmHWM")
			peaks = append(peaks, float64(kib<<10)/megabyte)
			return err
		})
		if err != nil {
			return err
		}
	}
	fmt.Printf("\nPeak memory of a store that receives snapshots: %.0f MB for 150 MB, %.0f MB for 1.5 GB; ratio %.2f.\n", peaks[0], peaks[1], peaks[1]/peaks[0])
	fmt.Printf("target at most %v%s\n", snapshotMemoryRatioMax, unless(peaks[1]/peaks[0] <= snapshotMemoryRatioMax))
	return nil
}

// measureOverwrites measures the largest data directory during 2 GB of overwrites of 10 MB of keys.
func measureOverwrites(ctx context.Context, p plan) error {
	fmt.Println()
	for _, regions := range []int{1, 16} {
		err := withFilledStores(ctx, p, regions, 10, func(s *stores, c *client.Client) error {
			var last, peak int64
			for range 200 {
				if err := writeLargeValues(ctx, c, 10); err != nil {
					return err
				}
				last = max(s.diskBytes(1), s.diskBytes(2), s.diskBytes(3))
				peak = max(peak, last)
			}
			fmt.Printf("A store's disk after 2 GB of overwrites of 10 MB (regions: %d): %d MB, and at most %d MB meanwhile.\n", regions, last/megabyte, peak/megabyte)
			fmt.Printf("target at most %d MB%s\n", overwritesMegabytesMax, unless(peak/megabyte <= overwritesMegabytesMax))
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// diskBytes returns the size of a store's files, except for those that disappear meanwhile.
func (s *stores) diskBytes(id int) (bytes int64) {
	files, _ := os.ReadDir(s.DataDir(uint64(id)))
	for _, file := range files {
		if info, err := file.Info(); err == nil {
			bytes += info.Size()
		}
	}
	return bytes
}
