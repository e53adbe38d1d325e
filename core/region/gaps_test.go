package region

import (
	"strings"
	"testing"

	metapb "raftplay/core/pb/metapb/v1"
)

func TestGapsAreTheKeysInNoRegion(t *testing.T) {
	parse := func(keys string) *metapb.Region {
		start, end, _ := strings.Cut(keys, "-")
		return &metapb.Region{StartKey: []byte(start), EndKey: []byte(end)}
	}
	for regions, want := range map[string]string{
		"":          "-",
		"-":         "",
		"-m m-":     "",
		"c-m p-x":   "-c m-p x-",
		"-x c-m p-": "",
		"-x c-m":    "x-",
		"-m m-m m-": "",
	} {
		var got []string
		for _, gap := range Gaps(strings.Fields(regions), parse) {
			got = append(got, string(gap.GetStartKey())+"-"+string(gap.GetEndKey()))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("the gaps of %q are %q, want %q", regions, got, want)
		}
	}
}
