package wait

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestNotificationsThatWereNotReceivedCountAsOne(t *testing.T) {
	s := NewSignal()
	s.Notify()
	s.Notify()
	Signal(nil).Notify()
	if len(s) != 1 {
		t.Errorf("%d notifications wait", len(s))
	}
}

func TestSleepEndsWithItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		began := time.Now()
		if !Sleep(ctx, time.Second) || Sleep(ctx, time.Hour) || time.Since(began) != time.Minute {
			t.Errorf("slept for %v", time.Since(began))
		}
	})
}

func TestEachCallThatStillWaitsExpiresAtItsDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, began := NewPending[int, string](), time.Now()
		for _, seconds := range []int{3, 1, 5, 2} {
			p.Add(seconds, fmt.Sprint(seconds, "s"), began.Add(time.Duration(seconds)*time.Second))
		}
		if value, waited := p.Remove(1); value != "1s" || !waited {
			t.Errorf("removed %q, %v", value, waited)
		}
		var expired []string
		for p.Len() > 0 {
			p.Expire(<-p.Due(), func(_ int, value string) { expired = append(expired, fmt.Sprint(value, " after ", time.Since(began))) })
		}
		if want := []string{"2s after 2s", "3s after 3s", "5s after 5s"}; !slices.Equal(expired, want) {
			t.Errorf("expired %q, want %q", expired, want)
		}
		if _, waited := p.Remove(2); waited {
			t.Error("a call that has expired still waits")
		}
	})
}

func TestBackoffDoublesUpToItsLimit(t *testing.T) {
	b := Backoff{Min: 10 * time.Millisecond, Max: 70 * time.Millisecond}
	for _, want := range []time.Duration{10, 20, 40, 70, 70} {
		want *= time.Millisecond
		if got := b.Next(0); got < want/2 || got > want {
			t.Errorf("the delay is %v, want %v to %v", got, want/2, want)
		}
	}
	if got := b.Next(time.Second); got > 10*time.Millisecond {
		t.Errorf("the delay is %v after a long connection", got)
	}
}
