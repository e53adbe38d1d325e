package bounds

import (
	"testing"
	"time"
)

type limits struct {
	Count   int
	Streams uint32
	Timeout time.Duration
}

func TestOnlyPositiveLimitsReplaceTheDefaults(t *testing.T) {
	defaults := limits{1, 2, 3}
	for _, c := range []struct {
		given, want limits
		negative    string
		value       int64
	}{
		{limits{}, defaults, "", 0},
		{limits{4, 5, 6}, limits{4, 5, 6}, "", 0},
		{limits{4, 0, -6}, limits{4, 2, 3}, "Timeout", -6},
	} {
		name, value := Negative(c.given)
		if got := WithDefaults(c.given, defaults); got != c.want || name != c.negative || value != c.value {
			t.Errorf("%v becomes %v, and %q is %d", c.given, got, name, value)
		}
	}
}
