package oracle

import (
	"testing"

	"raftplay/internal/testing/skip"
)

// These tests take too long in wasm. server/internal/dev/runhash and .ci/lessons compare whole runs there instead.
func TestMain(m *testing.M) { skip.AllIfShort(m) }
