// Package words formats lists, sizes and durations for sentences.
package words

import (
	"fmt"
	"strings"
	"time"
)

// List returns "a, b and c".
func List(items []string) string {
	if last := len(items) - 1; last > 0 {
		return strings.Join(items[:last], ", ") + " and " + items[last]
	}
	return strings.Join(items, "")
}

// Stores returns the names of stores, such as S1.
func Stores(ids []uint64) (names []string) {
	for _, id := range ids {
		names = append(names, fmt.Sprintf("S%d", id))
	}
	return names
}

// Size returns "512 B", "1.5 KiB" or "40.0 MiB".
func Size(bytes uint64) string {
	switch {
	case bytes < 1<<10:
		return fmt.Sprintf("%d B", bytes)
	case bytes < 1<<20:
		return fmt.Sprintf("%.1f KiB", float64(bytes)/(1<<10))
	}
	return fmt.Sprintf("%.1f MiB", float64(bytes)/(1<<20))
}

// Duration returns "40 ms", "1.8 s", "20 s", "2 min 33 s", "3 h 5 min" or "2 d 3 h".
func Duration(d time.Duration) string {
	const day = 24 * time.Hour
	switch seconds := d.Round(time.Second); {
	case d.Round(time.Millisecond) < time.Second:
		return fmt.Sprintf("%d ms", max(d.Round(time.Millisecond).Milliseconds(), 1))
	case seconds < 10*time.Second:
		return fmt.Sprintf("%.1f s", d.Seconds())
	case seconds < time.Minute:
		return fmt.Sprintf("%d s", seconds/time.Second)
	case seconds < time.Hour:
		return fmt.Sprintf("%d min %d s", seconds/time.Minute, seconds%time.Minute/time.Second)
	case seconds < day:
		return fmt.Sprintf("%d h %d min", seconds/time.Hour, seconds%time.Hour/time.Minute)
	default:
		return fmt.Sprintf("%d d %d h", seconds/day, seconds%day/time.Hour)
	}
}
