package room

import (
	"hash/fnv"
	"strings"
	"unicode"
)

// Every pair of these is a friendly name. There are more pairs than devices in a room.
var (
	adjectives = strings.Fields(`amber bold brave bright brisk calm cheerful clever cosy curious eager early fair fancy friendly
		gentle glad golden happy honest jolly keen kind lively lucky merry mighty misty neat nimble patient playful polite proud
		quick quiet rosy shiny silver smart snowy sunny swift tidy warm wise witty young`)
	animals = strings.Fields(`badger beaver bee bison camel cat cod crab crane deer dolphin duck eagle falcon finch fox frog
		gecko goat goose hare hawk heron horse koala lark lemur lion llama lynx mole moose otter owl panda penguin puffin rabbit
		raven robin seal sparrow squirrel stork swan tiger trout turtle`)
)

// friendlyName returns a name that no other device has. The same device usually gets the same name again, even from another server.
func friendlyName(id string, taken func(string) bool) string {
	hash := fnv.New32a()
	_, _ = hash.Write([]byte(id)) // It never fails.
	pairs := len(adjectives) * len(animals)
	for at := int(hash.Sum32() % uint32(pairs)); ; at = (at + 1) % pairs {
		name := adjectives[at/len(animals)] + " " + animals[at%len(animals)]
		if !taken(name) {
			return name
		}
	}
}

// plainText returns what somebody has typed as one line of visible characters, cut off after runesMax.
func plainText(text string, runesMax int) string {
	words := strings.FieldsFunc(strings.ToValidUTF8(text, ""), func(r rune) bool { return unicode.IsSpace(r) || !unicode.IsGraphic(r) })
	runes := []rune(strings.Join(words, " "))
	return string(runes[:min(len(runes), runesMax)])
}
