package parse

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"
)

var seed = flag.Uint64("seed", 1, "seed of the random values")

func TestListsAreReadAsPeopleWriteThem(t *testing.T) {
	want := []string{"a:1", "[::1]:2"}
	for _, text := range []string{
		"a:1,[::1]:2", "a:1, [::1]:2", " a:1 ,[::1]:2, ", "a:1 [::1]:2", "a:1;[::1]:2", "a:1\n[::1]:2\r\n", ",a:1,,[::1]:2",
		`"a:1, [::1]:2"`, `"a:1","[::1]:2"`, `["a:1", "[::1]:2"]`, "[a:1 [::1]:2]", "“a:1,\u00a0[::1]:2”", "\ufeffa：１，[::1]:2\u200b", "a:1、[::1]:2",
	} {
		if got := List(text); !slices.Equal(got, want) {
			t.Errorf("%q: %q", text, got)
		}
	}
	for text, want := range map[string][]string{
		"": nil, " , ": nil, "[]": nil, "[::1]": {"[::1]"}, "not a name, b": {"not a name", "b"}, "1 = a:1, 2= b:2": {"1=a:1", "2=b:2"}, "[::1],[::2]": {"[::1]", "[::2]"},
	} {
		if got := List(text); !slices.Equal(got, want) {
			t.Errorf("%q: %q", text, got)
		}
	}
}

func TestAddressesAreReadAsTheyArePrintedAndPasted(t *testing.T) {
	for text, want := range map[string]string{
		"Store-1.example:7000": "Store-1.example:7000", " a:1/ ": "a:1", "http://127.0.0.1:8080/": "127.0.0.1:8080", "HTTPS://a:1": "a:1",
		"tcp://a_b:1": "a_b:1", "[fe80::1%eth0]:1": "[fe80::1%eth0]:1", "１０.０.０.１：７０００": "10.0.0.1:7000", "a:http": "a:http", "a:07": "a:07",
	} {
		if got, err := Address(text); got != want || err != nil {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
	for _, text := range []string{":7000", "0.0.0.0:0", "[::]:0", "localhost:"} {
		if got, err := ListenAddress(text); got != text || err != nil {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
}

func TestAnAmbiguousAddressGetsAnExample(t *testing.T) {
	for text, want := range map[string]string{
		"18302": "as in 127.0.0.1:18302", "10.0.0.1": "as in 10.0.0.1:7000", "http://a/": "as in a:7000", "::1:7000": "as in [::1]:7000",
		"[::1]": "as in [::1]:7000", ":7000": "as in 10.0.0.1:7000", "a:0": "as in a:7000", "a:65536": "from 1 to 65535", "a:-1": "from 1 to 65535",
		"a:1/raft": "such as 10.0.0.1:7000", "a b:1": "such as", "": "such as", "ftp://a:1": "such as", "u:secret@a:1": "no user or password",
		strings.Repeat("a", 300) + ":1": "at most 300 bytes",
	} {
		if _, err := Address(text); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}

func TestDurationsAreReadAsPeopleWriteThem(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"0": 0, "1h2m3.5s": time.Hour + 2*time.Minute + 3500*time.Millisecond, "1 min": time.Minute, "3.075 s": 3075 * time.Millisecond,
		"300 µs": 300 * time.Microsecond, "300 μs": 300 * time.Microsecond, "2.5\u202fms": 2500 * time.Microsecond, "1 min 30 s": 90 * time.Second,
		"1,000 hours": 1000 * time.Hour, "1,500 ms": 1500 * time.Millisecond, "1,5 s": 1500 * time.Millisecond, "0,075 s": 75 * time.Millisecond,
		"2 Seconds": 2 * time.Second, "5S": 5 * time.Second, "1.5d": 36 * time.Hour, "1 hour and 2 mins": 62 * time.Minute, "1min30s": 90 * time.Second,
		"-2 s": -2 * time.Second, "１０ｓ\r": 10 * time.Second,
	} {
		if got, err := Duration(text); got != want || err != nil {
			t.Errorf("%q: %v, %v", text, got, err)
		}
	}
}

func TestAnAmbiguousDurationGetsAnExample(t *testing.T) {
	for text, want := range map[string]string{
		"60": "write 60s for seconds, or 60ms for milliseconds", "3,075 s": "write 3.075s or 3075s", "": "such as 500ms", "never": "such as 500ms",
		"1M": "such as", "1:30": "such as", "1 min 30": "such as", "1.2.3 s": "such as", "1 mss": "such as", "1,2,3 s": "such as",
		"99999999999 h": "292 years", "200000 days": "292 years", "100000d 100000d": "292 years",
	} {
		if got, err := Duration(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, %v, want %q", text, got, err, want)
		}
	}
}

func TestEveryPrintedDurationCanBeTypedBackIn(t *testing.T) {
	draw := rand.New(rand.NewPCG(*seed, 0))
	for range 2000 {
		millis := draw.Int64N(1 << draw.IntN(32))
		want := time.Duration(millis) * time.Millisecond
		for _, text := range []string{
			want.String(), fmt.Sprintf("%d.%03d s", millis/1000, millis%1000), fmt.Sprintf("%d ms", millis), fmt.Sprintf("%d µs", millis*1000),
			fmt.Sprintf("%d h %d min %d ms", millis/3_600_000, millis/60_000%60, millis%60_000),
		} {
			if got, err := Duration(text); got != want || err != nil {
				t.Fatalf("%q: %v, %v; replay: go test ./internal/text/parse -seed %d", text, got, err, *seed)
			}
		}
	}
}

func TestPathsAreReadAsAShellWould(t *testing.T) {
	t.Setenv("HOME", "/home/x")
	t.Setenv("USERPROFILE", "/home/x")
	for text, want := range map[string]string{
		"~": "/home/x", "~/a b": "/home/x/a b", "$HOME/a": "/home/x/a", "${HOME}/a": "/home/x/a", `"~/a"` + "\r": "/home/x/a", "“数据１”": "数据１",
		"./~/a": "./~/a", "a/~": "a/~", "~nobody-at-all/a": "~nobody-at-all/a", "010": "010", "-": "-", "": "", "$5 off.txt": "$5 off.txt", "it's": "it's",
	} {
		if got, err := Path(text); got != want || err != nil {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
	for text, want := range map[string]string{"$STATE/a": "or ./$STATE/a", `%APPDATA%\a`: "%APPDATA% is not replaced", "C:\temp": "single quotes"} {
		if _, err := Path(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}

func TestNumbersAreDecimal(t *testing.T) {
	for text, want := range map[string]string{"010": "10", "008": "8", "00": "0", "0": "0", "-07": "-7", "+3": "3", "0x10": "0x10", " ７\r": "7"} {
		if got := Integer(text); got != want {
			t.Errorf("%q: %q", text, got)
		}
	}
}

func TestSinceReadsTimesAsPeopleTypeThem(t *testing.T) {
	zone := time.FixedZone("", 2*3_600)
	now := time.Date(2026, 12, 29, 8, 30, 0, 0, zone)
	for text, want := range map[string]string{
		"90m": "2026-12-29 07:00:00", "2d": "2026-12-27 08:30:00", " 1 h ago ": "2026-12-29 07:30:00", "-1h": "2026-12-29 07:30:00",
		"03:00": "2026-12-29 03:00:00", "3:12:07": "2026-12-29 03:12:07", "23:00": "2026-12-28 23:00:00", "０３：００": "2026-12-29 03:00:00",
		"Today": "2026-12-29 00:00:00", "yesterday": "2026-12-28 00:00:00", "2026-12-01": "2026-12-01 00:00:00",
		"2026-12-29  03:12:07": "2026-12-29 03:12:07", "2026-12-29T01:00:00Z": "2026-12-29 03:00:00",
		"2026-12-29T03:12:07.250000+02:00": "2026-12-29 03:12:07",
	} {
		if got, err := Since(text, now); err != nil || got.In(zone).Format(time.DateTime) != want {
			t.Errorf("%q is %v, %v; want %s", text, got, err, want)
		}
	}
	for text, want := range map[string]string{"10": "has no unit", "": "neither a duration", "25:00": "neither a duration", "last night": "neither a duration"} {
		if _, err := Since(text, now); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q has the error %v, want %q", text, err, want)
		}
	}
}
