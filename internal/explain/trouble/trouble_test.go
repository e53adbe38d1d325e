package trouble

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// CauseGuides is for the test against a real etcd.
var CauseGuides = causeGuides

func TestAdviceHasNoToolsOfOtherPrograms(t *testing.T) {
	guides := slices.Collect(maps.Values(causeGuides))
	for _, which := range All {
		guides = append(guides, which.Guide)
	}
	for program, foreign := range map[Program]string{
		Etcd: `pd-ctl|k3s`, K3s: `pd-ctl|-u etcd`, PD: `etcdctl|kube|etcd\.io`, TiKV: `etcdctl|kube|etcd\.io`,
		OtherProgram: `etcdctl|kube|pd-ctl|https://\w|member/|--cluster-reset|--pre-vote`,
	} {
		for _, g := range guides {
			if text := fmt.Sprint(g.Advice(program), program.Collecting()); regexp.MustCompile(foreign).MatchString(text) {
				t.Errorf("program %d: %s", program, text)
			}
		}
	}
}

func TestCausesAndConsequencesAreKindsOfTheManual(t *testing.T) {
	manual, err := os.ReadFile("../../../docs/logs.md")
	if err != nil {
		t.Fatal(err)
	}
	known, lists := string(manual), slices.Collect(maps.Values(Consequences))
	for _, which := range All {
		known, lists = known+"`"+which.As+"`", append(lists, which.Causes, which.Repeats)
	}
	for _, list := range lists {
		for kind := range strings.FieldsSeq(string(list)) {
			if !list.Has(kind) || !strings.Contains(known, "`"+kind+"`") {
				t.Errorf("%q in %q is no kind, or lacks its space", kind, list)
			}
		}
	}
}
