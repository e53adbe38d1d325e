// Package lists has the loops over slices that all stages need, and that package slices lacks.
package lists

import (
	"cmp"
	"slices"
)

// Map returns what a function makes of each item.
func Map[From, To any](all []From, convert func(From) To) []To {
	converted := slices.Grow([]To(nil), len(all))
	for _, one := range all {
		converted = append(converted, convert(one))
	}
	return converted
}

// Filter returns a copy with the items that fit.
func Filter[T any](all []T, fits func(T) bool) (kept []T) {
	for _, one := range all {
		if fits(one) {
			kept = append(kept, one)
		}
	}
	return kept
}

// Count returns how many items fit.
func Count[T any](all []T, fits func(T) bool) int { return len(Filter(all, fits)) }

// At returns the item with an index, or the zero value if there is none.
func At[T any](all []T, i int) (item T) {
	if i >= 0 && i < len(all) {
		item = all[i]
	}
	return item
}

// Last returns the last item, or the zero value.
func Last[T any](all []T) T { return At(all, len(all)-1) }

// Find returns the first item that fits, or the zero value.
func Find[T any](all []T, fits func(T) bool) T { return At(all, slices.IndexFunc(all, fits)) }

// GroupBy returns the items with the same key together, in the order in which the keys first occur.
func GroupBy[T any, K comparable](all []T, key func(T) K) (groups [][]T) {
	positions := map[K]int{}
	for _, one := range all {
		k := key(one)
		if _, seen := positions[k]; !seen {
			positions[k], groups = len(groups), append(groups, nil)
		}
		groups[positions[k]] = append(groups[positions[k]], one)
	}
	return groups
}

// Distinct sorts items, and returns each once, except for the zero value.
func Distinct[T cmp.Ordered](all []T) []T {
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(one T) bool { return one == *new(T) })
}

// OneIf counts a condition.
func OneIf(condition bool) int {
	if condition {
		return 1
	}
	return 0
}
