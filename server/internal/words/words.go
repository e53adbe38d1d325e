// Package words formats lists for sentences.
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
