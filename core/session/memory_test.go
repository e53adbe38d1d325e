package session

import (
	"strings"
	"testing"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// playsAfter reports the memory in use, and whether the run still plays then. If it does not, it checks that the viewer is told why.
func (v *viewer) playsAfter(bytes uint64) bool {
	v.t.Helper()
	v.s.ReportMemory(bytes)
	v.send(&sessionpb.Request{ElapsedMicros: 16_667}, forever)
	replies := v.frame.GetReplies()
	told := len(replies) == 1 && replies[0].GetCommandId() == 0 && strings.Contains(replies[0].GetFailure(), "128 MiB")
	if told == v.status.GetPlaying() {
		v.t.Fatalf("with %d bytes, playing is %t, and the replies are %v", bytes, v.status.GetPlaying(), replies)
	}
	return v.status.GetPlaying()
}

func TestARunThatNeedsTooMuchMemoryPausesAndStaysWhole(t *testing.T) {
	v := newViewer(t)
	v.must(put(v.elect(), "a", "b"))
	v.must(playAt(speedMax))
	if !v.playsAfter(memoryBytesMax-1) || !v.playsAfter(memoryBytesMax) {
		t.Fatal("the run has paused within the limit")
	}
	if v.playsAfter(memoryBytesMax + 1) {
		t.Fatal("the run plays past the limit")
	}
	other := newViewer(t)
	other.must(&sessionpb.Command{Command: &sessionpb.Command_Reset_{Reset_: &sessionpb.Reset{Run: v.run(), RestorePosition: true}}})
	if got, want := v.hash(), other.hash(); got != want {
		t.Errorf("the hash is %s, and that of the run's link %s", got, want)
	}
	v.must(playAt(speedMax))
	if !v.playsAfter(2 * memoryBytesMax) {
		t.Error("the copy of the run that was hashed counts as the run's memory")
	}
	if !v.playsAfter(memoryBytesMax+memoryBytesMore) || v.playsAfter(memoryBytesMax+memoryBytesMore+2) {
		t.Error("the user should be able to play on, but not without end")
	}
	v.must(playAt(speedMax))
	if !v.playsAfter(memoryBytesMax/2) || v.playsAfter(memoryBytesMax+1) {
		t.Error("after a compaction, the first limit should hold again")
	}
}
