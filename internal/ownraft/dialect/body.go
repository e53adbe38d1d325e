package dialect

import (
	"encoding/base64"
	"encoding/json"
	"math"
	"strconv"
	"strings"

	"github.com/tidwall/gjson"
)

const (
	depthMax  = 6
	fieldsMax = 96
	// tupleMax is the length of the longest list whose elements count as fields.
	tupleMax     = 10
	wordBytesMax = 48
)

// body is a message or an entry as a flat list. An object or list comes before the fields in it.
type body []field

// field is a value and its path, such as payload.prev.0.
type field struct {
	path string
	// text is a string's content, or else the JSON.
	text string
	sort sort
	// n is a number's value, and 1 for true and for a list that is not empty.
	n int
}

type sort uint8

const (
	absent sort = iota // or null
	boolean
	number
	text
	list
	object
)

// newField sees through numbers and JSON that are written as strings.
func newField(path string, v gjson.Result) field {
	f := field{path: path, text: v.Raw}
	switch v.Type {
	case gjson.True:
		f.sort, f.n = boolean, 1
	case gjson.False:
		f.sort = boolean
	case gjson.Number:
		f.sort = text
		if v.Num == math.MaxUint64 || v.Num == math.MaxUint32 {
			f.sort, f.n = number, -1
		} else if v.Num == math.Trunc(v.Num) && math.Abs(v.Num) <= math.MaxInt32 {
			f.sort, f.n = number, int(v.Num)
		}
	case gjson.JSON:
		f.sort = object
		if v.Raw[0] == '[' {
			f.sort = list
			if strings.TrimSpace(v.Raw[1:]) != "]" {
				f.n = 1
			}
		}
	case gjson.String:
		inner := v.Str
		if strings.HasPrefix(inner, "eyJ") { // {" in Base64, which is how Go writes bytes
			if decoded, err := base64.StdEncoding.DecodeString(inner); err == nil {
				inner = string(decoded)
			}
		}
		if inner != "" && strings.IndexByte("{[-0123456789tf", inner[0]) >= 0 && json.Valid([]byte(inner)) {
			return newField(path, gjson.Parse(inner))
		}
		f.sort, f.text = text, v.Str
	}
	return f
}

// parse reads JSON into b's memory.
func (b body) parse(json string) body {
	return b[:0].expand(newField("", gjson.Parse(json)), 0)
}

// parseFlat is parse with a shortcut for the usual message of a lab: a compact object of simple values and lists of objects.
func (b body) parseFlat(json string) body {
	b = b[:0]
	for rest := json; rest != "}"; {
		key, value, _ := strings.Cut(rest, ":")
		length := flatLength(value)
		if length == 0 || len(key) < len(`,""`) || key[1] != '"' || key[len(key)-1] != '"' || len(b) == fieldsMax {
			return b.parse(json)
		}
		f := field{path: key[2 : len(key)-1], text: value[:length], sort: number}
		if !f.readDigits() {
			f = newField(f.path, gjson.Parse(f.text))
		}
		b, rest = append(b, f), value[length:]
	}
	return b
}

// flatLength returns the length of the value at the start of some JSON. It is 0 if only a full parser can tell.
func flatLength(json string) int {
	switch {
	case strings.HasPrefix(json, "[{"), strings.HasPrefix(json, "[]"), strings.HasPrefix(json, `"`):
		end := `"`
		if json[0] == '[' {
			end = "]"
		}
		inside, _, closed := strings.Cut(json[1:], end)
		if closed && !strings.Contains(inside, "[") && !strings.Contains(inside, `\`) && strings.Count(inside, `"`)%2 == 0 {
			return len(inside) + 2
		}
	case json != "" && json[0] != '[' && json[0] != '{' && json[0] != ' ':
		for i := range len(json) {
			if json[i] == ',' || json[i] == '}' {
				return i
			}
		}
	}
	return 0
}

// readDigits sets n, and reports whether the text is a small number without a sign.
func (f *field) readDigits() bool {
	for _, c := range []byte(f.text) {
		if c < '0' || c > '9' {
			return false
		}
		f.n = 10*f.n + int(c-'0')
	}
	return len(f.text) < 10
}

// expand adds what is in an object or a tuple.
func (b body) expand(parent field, depth int) body {
	if parent.sort < list || depth == depthMax {
		return b
	}
	start, i := len(b), 0
	gjson.Parse(parent.text).ForEach(func(key, value gjson.Result) bool {
		path := key.Str
		if parent.sort == list {
			path = strconv.Itoa(i)
		}
		f := newField(path, value)
		isCollection := parent.sort == list && (i == tupleMax || i == 0 && f.sort >= list) ||
			parent.sort == object && strings.Trim(path, "-0123456789") == ""
		if isCollection && depth > 0 {
			b = b[:start]
			return false
		}
		if parent.path != "" {
			f.path = parent.path + "." + path
		}
		b = append(b, f).expand(f, depth+1)
		i++
		return len(b) < fieldsMax
	})
	return b
}

func (b body) get(path string) field {
	if path != "" {
		for i := range b {
			if b[i].path == path {
				return b[i]
			}
		}
	}
	return field{}
}

// elements yields what is in a list. An object stands for a list of one.
func (f field) elements(yield func(gjson.Result) bool) {
	switch {
	case f.sort == list:
		gjson.Parse(f.text).ForEach(func(_, value gjson.Result) bool { return yield(value) })
	case f.sort == object && f.text != "{}":
		yield(gjson.Parse(f.text))
	}
}

// value returns a text that is the same for equal values. It is empty for those that Go's omitempty leaves out.
func (f field) value() string {
	switch {
	case f.sort == text || f.sort == object:
		return f.text
	case f.n == 0:
		return ""
	case f.sort == number && strings.ContainsAny(f.text, ".eE"):
		return strconv.Itoa(f.n)
	}
	return f.text
}

// canTag reports whether the value may be the name of a type, or of an outcome.
func (f field) canTag() bool {
	if f.sort != text && f.sort != number || f.text == "" || len(f.text) > wordBytesMax {
		return false
	}
	return namesType(f.path) || !strings.ContainsAny(f.text, "0123456789 =")
}

func parentOf(path string) string { return path[:max(0, strings.LastIndexByte(path, '.'))] }

func keyOf(path string) string { return path[strings.LastIndexByte(path, '.')+1:] }

// shape returns a hash of the paths, the possible tags, which numbers are negative, 0, 1 or larger, and how many are equal. Its
// upper half depends only on the type. It is never 0.
func (b body) shape() uint64 {
	var sum uint32 // of the fields, which may come in any order
	for i, f := range b {
		for _, other := range b[:i*oneIf(f.n > 1)] {
			sum += uint32(oneIf(other.n == f.n))
		}
		h := hash(uint32(f.sort)<<8+uint32(min(max(f.n, -1), 2)+1)<<16, f.path)
		if f.canTag() {
			h = hash(h, f.text)
		}
		sum += h ^ h>>15
	}
	return uint64(hash(0, b.get("type").text)|1)<<32 | uint64(sum)
}

// hash is FNV-1a with a seed.
func hash(seed uint32, text string) uint32 {
	h := seed ^ 2166136261
	for i := range len(text) {
		h = (h ^ uint32(text[i])) * 16777619
	}
	return h
}

// tags has, for each type, the fields that divide its messages further.
type tags map[string][]tag

// tag is a field whose value matters, or only that it is there.
type tag struct {
	path    string
	byValue bool
}

func (b body) typeName() string {
	if t := b.get("type"); t.sort != absent && t.sort < list && t.text != "" {
		return shorten(t.text, 2*wordBytesMax)
	}
	return "untyped"
}

// phrase returns the words of a message's name that say what it is.
func (t tags) phrase(b body) phrase {
	name := b.typeName()
	for _, tag := range t[name] {
		if f := b.get(tag.path); f.sort == object || tag.byValue && f.sort == boolean && f.n == 1 {
			name += " " + keyOf(f.path)
		} else if tag.byValue && f.sort == text {
			name += " " + f.text
		}
	}
	return newPhrase(shorten(name, 4*wordBytesMax))
}

// name returns a message's type and tags, such as "raft rpc.kind=vote pre=true".
func (t tags) name(b body) string {
	name := b.typeName()
	for _, tag := range t[name] {
		switch f := b.get(tag.path); {
		case f.sort == absent:
		case !tag.byValue:
			name += " " + tag.path
		case f.sort == number || f.sort < list && f.value() != "":
			name += " " + tag.path + "=" + shorten(f.text, wordBytesMax)
		}
	}
	return name
}
