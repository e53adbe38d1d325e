package settings

import (
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/parser"
	"github.com/goccy/go-yaml/token"

	"raftplay/internal/files/input"
)

// Limits of a settings file. The parser's memory grows with the square of the nesting, and with the length of a name times the
// values below it. Settings are nested two deep, and the peers of 999 stores take 4,000 tokens.
const (
	configBytesMax     = 1 << 20
	configNestingMax   = 32
	configTokensMax    = 10_000
	configNameBytesMax = 100
)

// copiedSpaces matches where YAML needs spaces, and text from a web page may have non-breaking ones.
var copiedSpaces = regexp.MustCompile("(?m)^[ \u00a0-]*\u00a0|:\u00a0")

// setting is one entry of a settings file.
type setting struct {
	name string
	// items has one text for a scalar, and key=value for each entry of a mapping. They are as typed: 010 is not 8, and 1.10 is not 1.1.
	items []string
	// converted is a scalar as YAML's rules for numbers and booleans have it.
	converted string
}

// readSettings reads a YAML mapping from names to scalars, lists, or, for peers, mappings.
func readSettings(file string) ([]setting, error) {
	text, err := input.ReadTextLossy(file, configBytesMax) // A comment may be in any encoding.
	if errors.Is(err, input.ErrEmpty) {
		return nil, nil
	} else if failed, is := errors.AsType[*fs.PathError](err); is {
		return nil, fmt.Errorf("cannot read the settings: %w", failed)
	} else if err != nil {
		return nil, fmt.Errorf("--%s: %w", configFlag, err)
	}
	tokens, err := tokenize(copiedSpaces.ReplaceAllStringFunc(string(text), func(s string) string { return strings.ReplaceAll(s, "\u00a0", " ") }))
	if err != nil {
		return nil, fmt.Errorf("%s %w", file, err)
	}
	parsed, err := parser.Parse(tokens, 0)
	if err != nil {
		line, _, _ := strings.Cut(err.Error(), "\n")
		if place, _, _ := strings.Cut(line, " "); strings.Contains(line, "'\t'") {
			line = place + " indent with spaces, not with tabs"
		}
		return nil, fmt.Errorf("%s is not a YAML mapping of settings: %.200s", file, line)
	}
	for _, document := range parsed.Docs {
		r := settingsReader{anchors: map[string]ast.Node{}}
		switch body := r.resolve(document.Body).(type) {
		case nil, *ast.DirectiveNode:
		case *ast.NullNode:
			return nil, nil
		case *ast.MappingNode:
			settings, err := r.settings(body)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", file, err)
			}
			return settings, nil
		default:
			return nil, fmt.Errorf("%s is not a YAML mapping of settings: write one on each line, with a space after the colon, as in `id: 1`", file)
		}
	}
	return nil, nil
}

// tokenize checks the beginning of a long text first, because a token takes hundreds of bytes.
func tokenize(text string) (token.Tokens, error) {
	for size := 64 << 10; ; size *= 2 {
		tokens := lexer.Tokenize(text[:min(size, len(text))])
		if size >= len(text) {
			return tokens, checkYAMLLimits(tokens)
		}
		// What follows the cut of a quoted text is not valid.
		if invalid := slices.Index(tokens, tokens.InvalidToken()); invalid >= 0 {
			tokens = tokens[:invalid]
		}
		if err := checkYAMLLimits(tokens); err != nil {
			return nil, err
		}
	}
}

// checkYAMLLimits counts brackets, and what is opened within one line. Nesting by indentation is bounded by the size of the file.
func checkYAMLLimits(tokens token.Tokens) error {
	count, brackets, line, inLine, previous := 0, 0, 0, 0, ""
	for _, t := range tokens {
		if t.Position.Line != line {
			line, inLine = t.Position.Line, 0
		}
		switch t.Type {
		case token.CommentType:
			continue
		case token.SequenceStartType, token.MappingStartType:
			brackets++
		case token.SequenceEndType, token.MappingEndType:
			brackets = max(brackets-1, 0)
		case token.CollectEntryType:
			inLine = 0
		case token.SequenceEntryType, token.MappingKeyType, token.MappingValueType, token.AnchorType, token.TagType:
			inLine++
		}
		if brackets+inLine > configNestingMax {
			return fmt.Errorf("is nested too deeply in line %d: a settings file has at most %d levels", line, configNestingMax)
		}
		if t.Type == token.MappingValueType && len(previous) > configNameBytesMax {
			return fmt.Errorf("has a name in line %d that is too long: a name has at most %d bytes", line, configNameBytesMax)
		}
		previous = t.Value
		if count++; count > configTokensMax {
			return fmt.Errorf("has too many entries: a settings file has at most %d names, values and separators", configTokensMax)
		}
	}
	return nil
}

type settingsReader struct {
	anchors map[string]ast.Node
	bytes   int // of all values so far, which aliases can multiply
}

// resolve returns the node behind anchors, aliases and tags.
func (r *settingsReader) resolve(node ast.Node) ast.Node {
	switch n := node.(type) {
	case *ast.AnchorNode:
		value := r.resolve(n.Value)
		r.anchors[n.Name.GetToken().Value] = value
		return value
	case *ast.AliasNode:
		return r.anchors[n.Value.GetToken().Value]
	case *ast.TagNode:
		value := r.resolve(n.Value)
		if _, isScalar := value.(ast.ScalarNode); isScalar && n.Start.Value == "!!str" {
			return ast.String(value.GetToken())
		}
		return value
	case *ast.MappingKeyNode:
		return r.resolve(n.Value)
	case *ast.LiteralNode:
		return n.Value
	}
	return node
}

func (r *settingsReader) settings(mapping *ast.MappingNode) ([]setting, error) {
	var settings []setting
	for _, entry := range mapping.Values {
		name, err := r.scalar(entry.Key)
		if err != nil {
			return nil, fmt.Errorf("the name in line %d %w", entry.GetToken().Position.Line, err)
		}
		s := setting{name: name}
		if err := r.read(&s, r.resolve(entry.Value)); err != nil {
			return nil, fmt.Errorf("%.60s: %w", name, err)
		}
		settings = append(settings, s)
	}
	return settings, nil
}

func (r *settingsReader) read(s *setting, value ast.Node) error {
	switch v := value.(type) {
	case *ast.SequenceNode:
		for i, node := range v.Values {
			item, err := r.scalar(node)
			if err != nil {
				return fmt.Errorf("item %d of the list %w", i+1, err)
			}
			s.items = append(s.items, item)
		}
	case *ast.MappingNode:
		for _, entry := range v.Values {
			key, keyErr := r.scalar(entry.Key)
			item, err := r.scalar(entry.Value)
			if keyErr != nil {
				return fmt.Errorf("a name %w", keyErr)
			} else if err != nil {
				return fmt.Errorf("the value of %.60s %w", key, err)
			}
			s.items = append(s.items, key+"="+item)
		}
	default:
		text, err := r.scalar(value)
		if err != nil {
			return err
		}
		s.items, s.converted = []string{text}, fmt.Sprint(value.(ast.ScalarNode).GetValue())
	}
	return nil
}

func (r *settingsReader) scalar(node ast.Node) (string, error) {
	switch n := r.resolve(node).(type) {
	case nil, *ast.NullNode:
		return "", errors.New("has no value")
	case ast.ScalarNode:
		text := n.GetToken().Value
		if strings.ContainsRune(text, utf8.RuneError) {
			return "", errors.New("has a character in an unknown encoding: save the file as UTF-8")
		}
		if r.bytes += len(text); r.bytes > configBytesMax {
			return "", fmt.Errorf("makes the settings longer than %d MiB", configBytesMax>>20)
		}
		return text, nil
	}
	return "", errors.New("must be a scalar")
}
