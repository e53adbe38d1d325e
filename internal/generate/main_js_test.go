package generate_test

import (
	"testing"

	"raftplay/internal/testing/skip"
)

// These tests take too long in wasm. .ci/seeds and .ci/lessons compare whole runs there instead.
func TestMain(m *testing.M) { skip.AllIfShort(m) }
