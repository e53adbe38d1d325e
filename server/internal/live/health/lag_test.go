package health

import (
	"testing"
	"time"
)

func TestAReplicaIsBehindWhileItTakesLongerThanANormalLag(t *testing.T) {
	type look struct {
		has, commit uint64
		behind      bool
	}
	for name, c := range map[string]struct {
		pace  Pace
		looks []look // one a second
	}{
		"a busy region":        {Pace{}, []look{{1, 9000, false}, {9000, 20000, false}, {19000, 30000, false}, {29000, 40000, false}, {40000, 50000, false}}},
		"one large entry":      {Pace{}, []look{{5, 6, false}, {5, 6, false}, {5, 6, false}, {5, 6, true}, {6, 6, false}}},
		"a start under writes": {Pace{Behind: true}, []look{{1, 50, true}, {20, 60, true}, {40, 70, true}, {60, 80, true}, {80, 90, false}}},
	} {
		for second, l := range c.looks {
			if c.pace.Observe(time.Duration(second)*time.Second, l.has, l.commit); c.pace.Behind != l.behind {
				t.Errorf("%s: after %d s, behind is %t", name, second, c.pace.Behind)
			}
		}
	}
}
