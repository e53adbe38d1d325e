package tester

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tidwall/gjson"
)

func TestServicesAnswerAsMaelstromsDo(t *testing.T) {
	s := newServices(&Test{})
	for _, step := range [][3]string{
		{"lin-kv", `{"type":"cas","key":"a","from":1,"to":2}`, `"code":20`},
		{"lin-kv", `{"type":"cas","key":"a","to":{"x":1,"y":2.5},"create_if_not_exists":true}`, `cas_ok`},
		{"lin-kv", `{"type":"cas","key":"a","from":1,"to":2}`, `"code":22`},
		{"lin-kv", `{"type":"cas","key":"a","from":{"y":2.5,"x":1.0},"to":3}`, `"code":22`},
		{"lin-kv", `{"type":"cas","key":"a","from":{"y":2.50,"x":1},"to":3}`, `cas_ok`},
		{"seq-kv", `{"type":"write","key":"a","value":4}`, `write_ok`},
		{"lin-kv", `{"type":"read","key":"a","msg_id":7}`, `{"type":"read_ok","value":3,"in_reply_to":7}`},
		{"lin-kv", `{"type":"write","key":1,"value":9007199254740993}`, `write_ok`},
		{"lin-kv", `{"type":"cas","key":1,"from":9007199254740992,"to":0}`, `"code":22`},
		{"lin-kv", `{"type":"read","key":1.0}`, `"code":20`},
		{"lww-kv", `{"type":"cas","key":"a","to":1,"create_if_not_exists":true}`, `"code":20`},
		{"lin-tso", `{"type":"ts"}`, `"ts":0`},
		{"lin-tso", `{"type":"ts"}`, `"ts":1`},
	} {
		if answer := s.call("n0", step[0], gjson.Parse(step[1])); !strings.Contains(answer, step[2]) {
			t.Errorf("%v: %s", step, answer)
		}
	}
}

func write(s *services, caller, name string, value int) {
	s.call(caller, name, gjson.Parse(fmt.Sprintf(`{"type":"write","key":"a","value":%d}`, value)))
}

// read returns 0 for a missing key.
func read(s *services, caller, name string) int {
	return int(gjson.Get(s.call(caller, name, gjson.Parse(`{"type":"read","key":"a"}`)), "value").Int())
}

func TestSeqKVIsStaleForOthersButNeverGoesBack(t *testing.T) {
	s := newServices(&Test{})
	last, stale := 0, 0
	for value := 1; value <= 200; value++ {
		write(s, "n0", "seq-kv", value)
		own, other, newcomer := read(s, "n0", "seq-kv"), read(s, "n1", "seq-kv"), read(s, fmt.Sprint("m", value), "seq-kv")
		if own != value || other < last || newcomer < value-staleVersionsMax {
			t.Fatalf("after writing %d: %d, %d after %d, and %d", value, own, other, last, newcomer)
		}
		last = other
		if other < value {
			stale++
		}
	}
	if stale == 0 {
		t.Error("no read was stale")
	}
}

func TestLwwKVMayHideOnesOwnWrite(t *testing.T) {
	s := newServices(&Test{})
	write(s, "n0", "lww-kv", 1)
	var got []int
	for range 20 {
		got = append(got, read(s, "n0", "lww-kv"))
	}
	if !slices.Contains(got, 0) || !slices.Contains(got, 1) {
		t.Error(got)
	}
}

func TestMessagesToAndFromAServiceHaveTheLatency(t *testing.T) {
	const latency = 7 * time.Millisecond
	s := &store{}
	test := New(Config{Nodes: nodeNames(1), Latency: latency}, s)
	defer test.Finish()
	err := test.Output(0, 0, `{"src":"n0","dest":"lin-tso","body":{"type":"ts","msg_id":1}}`)
	var now, next time.Duration
	for err == nil && !strings.Contains(fmt.Sprint(s.inputs), "ts_ok") {
		now = next
		next, err = test.Advance(now)
	}
	if err != nil || now != 2*latency {
		t.Errorf("after %v: %v", now, err)
	}
}
