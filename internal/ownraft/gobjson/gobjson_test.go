package gobjson

import (
	"bytes"
	"encoding/gob"
	"encoding/json"
	"errors"
	"math"
	"math/big"
	"math/rand"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"testing/quick"
	"time"
)

type entry struct {
	Term    int
	Command any
}

type request struct {
	Term    uint64
	Entries []*entry
	Done    bool
}

type operation struct {
	Keys  []string
	Inner any
}

type chain struct{ Next *chain }

type rarities struct {
	Entry   *entry
	Data    []byte
	Time    time.Time
	Big     *big.Int
	Float   float32
	Complex complex128
	Map     map[int]bool
	Array   [2]byte
	Channel chan int
}

var examples = []struct {
	value any
	want  string
}{
	{math.MinInt32, `-2147483648`},
	{struct{}{}, `{}`},
	{request{}, `{"Term":0,"Entries":[],"Done":false}`},
	{request{Done: true}, `{"Term":0,"Entries":[],"Done":true}`},
	{[]any{int64(math.MaxInt64), 0, nil, "a\"\\\n\xff", math.Inf(1)}, `[9223372036854775807,0,null,"a\"\\\u000a�","+Inf"]`},
	{
		request{1, []*entry{{2, operation{[]string{"k"}, entry{3, chain{}}}}, {0, operation{}}}, true},
		`{"Term":1,"Entries":[{"Term":2,"Command":{"Keys":["k"],"Inner":{"Term":3,"Command":{"Next":null}}}},` +
			`{"Term":0,"Command":{"Keys":[],"Inner":null}}],"Done":true}`,
	},
	{chain{&chain{}}, `{"Next":{"Next":null}}`},
	{rarities{}, `{"Entry":{"Term":0,"Command":null},"Data":"0 B","Time":"0 B","Big":"0 B","Float":0,"Complex":[0,0],"Map":{},"Array":[0,0]}`},
	{
		rarities{&entry{1, true}, []byte("abc"), time.Unix(1, 0).UTC(), big.NewInt(7), 1.5, 2i, map[int]bool{2: true, 1: false}, [2]byte{1, 200}, nil},
		`{"Entry":{"Term":1,"Command":true},"Data":"3 B #","Time":"15 B #","Big":"2 B #","Float":1.5,"Complex":[0,2],` +
			`"Map":{"1":false,"2":true},"Array":[1,200]}`,
	},
	{"a" + strings.Repeat("日", 20), `"a日日日日日日日… #"`},
}

func encode(t testing.TB, value any) []byte {
	for _, concrete := range []any{operation{}, entry{}, chain{}} {
		gob.Register(concrete)
	}
	var stream bytes.Buffer
	if err := gob.NewEncoder(&stream).Encode(value); err != nil {
		t.Fatal(err)
	}
	return stream.Bytes()
}

func TestEachKindOfValueIsWritten(t *testing.T) {
	var d Decoder
	hash := regexp.MustCompile(`#[0-9a-f]{8}`)
	for _, e := range append(examples, examples...) {
		if got, err := d.JSON(encode(t, e.value)); hash.ReplaceAllString(got, "#") != e.want {
			t.Errorf("got %s, %v\nwant %s", got, err, e.want)
		}
	}
}

func TestRandomValuesAreWrittenAsByEncodingJSON(t *testing.T) {
	var d Decoder
	for seed := range int64(50) {
		value, _ := quick.Value(reflect.TypeFor[[]struct {
			A int8
			B bool
			C map[uint16][2]int64
			D struct{ E []uint64 }
		}](), rand.New(rand.NewSource(seed)))
		want, _ := json.Marshal(value.Interface())
		if got, err := d.JSON(encode(t, value.Interface())); got != string(want) {
			t.Fatalf("seed %d: got %s, %v\nwant %s", seed, got, err, want)
		}
	}
}

func TestLongStringsThatDifferAtTheEndStayDifferent(t *testing.T) {
	long := strings.Repeat("x", 5000)
	if got, err := new(Decoder).JSON(encode(t, long+"a")); got != String(long+"a") || got == String(long+"b") {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestTwoProcessesMayUseOneIDForDifferentTypes(t *testing.T) {
	var d Decoder
	for _, name := range []string{"Next", "Prev"} {
		if got, err := d.JSON(bytes.ReplaceAll(encode(t, chain{}), []byte("Next"), []byte(name))); !strings.Contains(got, name) {
			t.Errorf("got %s, %v, want the field %s", got, err, name)
		}
	}
}

type four[T any] struct{ A, B, C, D *T }

func TestValuesThatAreTooDeepOrTooLargeAreRefused(t *testing.T) {
	deep := &chain{}
	for range 2 * depthMax {
		deep = &chain{deep}
	}
	for _, value := range []any{deep, make([]four[four[four[four[int]]]], 1000)} {
		if _, err := new(Decoder).JSON(encode(t, value)); !errors.Is(err, errTooLarge) {
			t.Errorf("%T: got %v", value, err)
		}
	}
}

func TestDamagedStreamsGiveAnErrorOrValidJSON(t *testing.T) {
	var d Decoder
	for _, e := range examples {
		stream := encode(t, e.value)
		for i, was := range stream {
			if got, err := d.JSON(stream[:i]); err == nil {
				t.Fatalf("%x is cut off, but gives %s", stream[:i], got)
			}
			for _, stream[i] = range []byte{0, 1, 2, 16, 0x7f, 0x80, 0xf8, 0xfc, 0xff, was + 1, was + 2, was - 2, was} {
				if got, err := d.JSON(stream); err == nil && !json.Valid([]byte(got)) {
					t.Fatalf("%x gives %s", stream, got)
				}
			}
		}
	}
}

func BenchmarkAppend(b *testing.B) {
	for name, entries := range map[string]int{"one entry": 1, "300 entries": 300} {
		b.Run(name, func(b *testing.B) {
			r := request{Term: 7}
			for i := range entries {
				r.Entries = append(r.Entries, &entry{7, 31 * i})
			}
			var d Decoder
			stream := encode(b, r)
			for b.Loop() {
				if _, err := d.JSON(stream); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
