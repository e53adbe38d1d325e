package runs

import (
	"bytes"
	"compress/flate"
	"encoding/base64"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"raftplay/server/share"
)

func TestALinkHasTheRunThatWasExportedWithItHoweverItArrives(t *testing.T) {
	links, _ := filepath.Glob("../../testdata/*/link.txt")
	if len(links) == 0 {
		t.Fatal("no release has a link")
	}
	for _, name := range links {
		want, err := ReadRun(filepath.Join(filepath.Dir(name), "run.json"), nil)
		if err != nil {
			t.Fatal(err)
		}
		content, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		hash := strings.TrimSpace(string(content))
		link := "https://raft.example/course/?lang=en" + hash
		wrapped := regexp.MustCompile(".{1,39}").ReplaceAllString(link, "> $0\r\n")
		for _, text := range []string{
			hash, link, wrapped, link + "/inside/S2", "See <" + link + "> for more.", url.QueryEscape(link),
			strings.ReplaceAll(link, "_", `\_`),
		} {
			if got, err := ReadRun(text, nil); !proto.Equal(got, want) {
				t.Errorf("sim run --actions %q: %v", text, err)
			}
			if _, got, err := ReadTrace("-", strings.NewReader("\ufeff"+text)); !proto.Equal(got, want) {
				t.Errorf("trace of %q on standard input: %v", text, err)
			}
		}
		for end := len("#run="); end < len(hash)-1; end++ {
			if _, err := ReadRun(hash[:end], nil); err == nil || !strings.Contains(err.Error(), "the link is cut off") {
				t.Errorf("cut to %d characters: %v", end, err)
			}
		}
	}
}

func linkWith(t *testing.T, content []byte) string {
	t.Helper()
	var packed bytes.Buffer
	writer, _ := flate.NewWriter(&packed, flate.BestSpeed)
	if _, err := writer.Write(content); err != nil || writer.Close() != nil {
		t.Fatal("cannot pack the content")
	}
	return "#run=" + base64.RawURLEncoding.EncodeToString(packed.Bytes())
}

func TestALinkWithoutARunGetsASentence(t *testing.T) {
	emptyAction := []byte{0x1a, 0}
	for want, link := range map[string]string{
		"the link has a lesson, not a run":   "https://raft.example/#lesson=abcd",
		"the link has a solution, not a run": "https://raft.example/#solution=abcd",
		"the link contains no run":           linkWith(t, nil),
		"more than 1500000 values":           linkWith(t, bytes.Repeat(emptyAction, share.LinkValuesMax+1)),
		"the link is too large":              linkWith(t, make([]byte, 129<<20)),
		"the link has no run":                "https://raft.example/#learn/05-tie",
	} {
		if _, err := ReadRun(link, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestAFileThatIsNamedLikeALinkIsStillRead(t *testing.T) {
	name := filepath.Join(t.TempDir(), "#run=1.json")
	if err := os.WriteFile(name, []byte(`{"steps":7,"note":"see #run=abcd"}`), 0o600); err != nil {
		t.Fatal(err)
	}
	if run, err := ReadRun(name, nil); run.GetSteps() != 7 {
		t.Errorf("got %v, %v", run, err)
	}
}
