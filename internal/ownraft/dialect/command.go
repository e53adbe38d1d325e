package dialect

import (
	"cmp"
	"strings"
)

// function returns the client's function that a field names, by its value or as the key of a variant.
func (f field) function() string {
	word := f.text
	if f.sort >= list {
		word = keyOf(f.path)
	} else if f.sort != text {
		return ""
	}
	switch strings.ToLower(word) {
	case "read", "get":
		return "read"
	case "write", "put", "set":
		return "write"
	case "cas", "compare_and_set", "compareandset", "compare_and_swap", "compareandswap":
		return "cas"
	case "noop", "no_op", "no-op", "nop":
		return "no-op"
	}
	return ""
}

// command returns what a client has asked for in an entry, such as "write 3 17". It leaves out all else, as a node may add a result
// or a flag to an entry later.
func (b body) command() string {
	var named field
	function := ""
	for _, f := range b {
		if end := strings.IndexAny(f.text, " :|,("); f.sort == text && end > 0 && strings.ContainsAny(f.text, "0123456789") &&
			(field{sort: text, text: f.text[:end]}).function() != "" {
			return shorten(f.text, wordBytesMax)
		}
		if name := f.function(); name != "" {
			if function != "" && name != function {
				return ""
			}
			named, function = f, name
		}
	}
	arguments := commandArguments[function]
	command := cmp.Or(function, "key")
	within, inTuple := parentOf(named.path), keyOf(named.path) == "0" && named.path != "0"
	for i, keys := range arguments {
		var found field
		if inTuple {
			found = b.get(within + "." + "123"[i:i+1])
		}
		for _, f := range b {
			key := keyOf(f.path)
			for _, wanted := range keys {
				if f.sort == number && strings.EqualFold(key, wanted) && (i == 0 || parentOf(f.path) == within) && (found.sort == absent || f.path < found.path) {
					found = f
				}
			}
		}
		if found.sort != number {
			break
		}
		within = parentOf(found.path)
		command += " " + cmp.Or(found.value(), "0")
	}
	return strings.TrimSuffix(command, "key")
}

var commandArguments = map[string][][]string{
	"":      {{"key"}},
	"read":  {{"key", "k"}},
	"write": {{"key", "k"}, {"value", "val", "v"}},
	"cas":   {{"key", "k"}, {"from", "old", "expected"}, {"to", "new"}},
}
