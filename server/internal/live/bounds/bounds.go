// Package bounds completes and checks the Limits of other packages: structs of integers and durations, in which 0 stands for the default.
package bounds

import "reflect"

// WithDefaults replaces each limit that is not positive by its default.
func WithDefaults[Limits any](limits, defaults Limits) Limits {
	for field, limit := range reflect.ValueOf(&limits).Elem().Fields() {
		if limit.IsZero() || isNegative(limit) {
			limit.Set(reflect.ValueOf(defaults).FieldByIndex(field.Index))
		}
	}
	return limits
}

// Negative returns the first limit that is negative. Its name is empty if there is none.
func Negative(limits any) (name string, value int64) {
	for field, limit := range reflect.ValueOf(limits).Fields() {
		if isNegative(limit) {
			return field.Name, limit.Int()
		}
	}
	return "", 0
}

func isNegative(limit reflect.Value) bool { return limit.CanInt() && limit.Int() < 0 }
