// Package words formats lists and sizes for sentences.
package words

import (
	"fmt"
	"strings"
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
