// Package leaktest fails tests that leave goroutines behind.
package leaktest

import (
	"fmt"
	"os"
	"testing"
	"time"

	"go.uber.org/goleak"
)

// find waits until the other goroutines have ended. goleak alone gives them half a second, which is too little on a busy machine.
func find() error {
	for end := time.Now().Add(time.Minute); ; {
		if err := goleak.Find(); err == nil || time.Now().After(end) {
			return err
		}
	}
}

// Check fails the test unless all goroutines but its own end.
func Check(t testing.TB) {
	t.Helper()
	if err := find(); err != nil {
		t.Error(err)
	}
}

// Main runs the tests of a package, and fails unless all their goroutines end.
func Main(m *testing.M) {
	if code := m.Run(); code != 0 {
		os.Exit(code)
	}
	if err := find(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
