package explain

import (
	"os"
	"path/filepath"
	"testing"
)

// The logs are of the program in server/raftwatch/example, with raft's default logger. The leader was stopped after four seconds.
func TestLogsOfOtherProgramsOnRaft(t *testing.T) {
	files, err := filepath.Glob("testdata/raft/*.log")
	if err != nil || len(files) != 3 {
		t.Fatal(files, err)
	}
	logs := &Logs{}
	for _, file := range files {
		data, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		f := logs.File(filepath.Base(file))
		_, _ = f.Write(data)
		_ = f.Close()
	}
	changes := logs.Changes()
	if len(changes) != 1 || changes[0].From != "3" || changes[0].To != "2" || changes[0].Term != 3 || changes[0].Causes[0] != Killed {
		t.Fatalf("the changes are %+v", changes)
	}
	recordings := logs.Recordings(changes)
	if len(recordings) != 1 || len(recordings[0].GetSegments()[0].GetKeyframe().GetStores()) != 3 {
		t.Errorf("the recordings are %v", recordings)
	}
}
