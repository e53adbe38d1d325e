package input

import (
	"bytes"
	"cmp"
	"encoding/json"
	"os"
	"strings"
	"testing"

	"raftplay/internal/testing/skip"
)

// ui/src/source/files/savedFile.test.ts has the same test.
func TestRunsAndRecordingsAreReadAsThePageReadsThem(t *testing.T) {
	skip.UnderRace(t)
	var all struct {
		Run       string
		Recording []byte
		Cases     []struct {
			Name, Problem string
			Kind          Kind
			File          []byte
			Repeat        []struct {
				Text  string
				Times int
			}
		}
	}
	text, err := os.ReadFile("testdata/cases.json")
	if err := cmp.Or(err, json.Unmarshal(text, &all)); err != nil {
		t.Fatal(err)
	}
	for _, c := range all.Cases {
		for _, part := range c.Repeat {
			c.File = append(c.File, strings.Repeat(part.Text, part.Times)...)
		}
		kind, content, err := readRunOrRecording(c.File)
		switch {
		case c.Problem != "" || err != nil:
			if c.Problem == "" || err == nil || !strings.Contains(err.Error(), c.Problem) {
				t.Errorf("%s: got %v, want the problem %q", c.Name, err, c.Problem)
			}
		case cmp.Or(kind, "unknown") != c.Kind,
			kind == Run && strings.TrimLeft(string(content), "\n") != all.Run,
			kind == Recording && !bytes.Equal(content, all.Recording):
			t.Errorf("%s: got the %s %q", c.Name, kind, content)
		}
	}
}

func readRunOrRecording(file []byte) (Kind, []byte, error) {
	content, err := Unpack(bytes.NewReader(file))
	if err != nil {
		return Unknown, nil, err
	}
	if content.Kind() == Recording {
		all, err := ReadAll(content, RunLimits.Bytes)
		return Recording, all, err
	}
	text, err := content.Text()
	if err != nil {
		return Unknown, nil, err
	}
	all, err := ReadJSON(text, RunLimits)
	return content.Kind(), all, err
}
