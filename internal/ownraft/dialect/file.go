package dialect

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"

	"raftplay/internal/ownraft/trace"
	"raftplay/internal/text/usertext"
	"raftplay/internal/text/words"
)

// section is the part of a file for one kind.
type section struct {
	kind trace.Kind
	// key is for the file, and title for Describe.
	key, title string
	settings   []setting
}

var (
	positionSettings  = []setting{termField, indexField, logTermField, idField, emptyIndex, emptyAlias}
	voteReplySettings = []setting{termField, yesIf, idField, repeats}
	logReplySettings  = []setting{termField, yesIf, matchField, indexField, countField, idField, emptyMatch, repeats}

	sections = []section{
		{trace.PreVote, "pre-vote", "Pre-votes", positionSettings},
		{trace.PreVoteReply, "pre-vote-reply", "", voteReplySettings},
		{trace.Vote, "vote", "Votes", positionSettings},
		{trace.VoteReply, "vote-reply", "", voteReplySettings},
		{trace.Append, "append", "Appends", []setting{
			termField, indexField, logTermField, entriesField, entryTermField, termsField, commitField, idField, emptyIndex, emptyAlias, emptyCommit,
		}},
		{trace.AppendReply, "append-reply", "", logReplySettings},
		{trace.Snapshot, "snapshot", "Snapshots", positionSettings},
		{trace.SnapshotReply, "snapshot-reply", "", logReplySettings},
		{trace.Other, "other", "Other messages", []setting{idField}},
		{trace.Unknown, "unknown", "Not understood", []setting{idField}},
	}

	settingKeys = [settingCount]string{
		termField: "term", indexField: "index", logTermField: "log-term", entriesField: "entries", entryTermField: "entry-term",
		termsField: "entry-terms", commitField: "commit", yesIf: "success", matchField: "match", countField: "count", idField: "id",
		emptyIndex: "empty-index", emptyAlias: "empty-alias", emptyCommit: "empty-commit", emptyMatch: "empty-match", repeats: "repeats",
	}
)

func sectionOf(kind trace.Kind) int {
	return slices.IndexFunc(sections, func(s section) bool { return s.kind == kind })
}

// File returns the dialect as YAML that ParseCorrections reads.
func (d *Dialect) File() string {
	var out strings.Builder
	out.WriteString("# Correct what is wrong, and pass this file with --dialect. What it leaves out is inferred, and \"none\" switches a field off.\n")
	for _, section := range sections {
		// Messages that were not understood are comments, so that a later test may understand them.
		margin := strings.Repeat("# ", oneIf(section.kind == trace.Unknown))
		for i, f := range filter(d.forms, func(f *form) bool { return f.kind == section.kind }) {
			if i == 0 {
				fmt.Fprintf(&out, "%s%s:\n", margin, section.key)
			}
			fmt.Fprintf(&out, "%s  %s:\n", margin, quote(f.name))
			if !isRequest(f.kind) && !isReply(f.kind) {
				continue
			}
			for _, s := range section.settings {
				// An implied answer only means that no outcome has been seen so far.
				if f.has(s) && f.settings[s] != implied {
					fmt.Fprintf(&out, "    %s: %s\n", settingKeys[s], quote(f.settings[s]))
				}
			}
			if missing := d.missing(f); len(missing) > 0 {
				fmt.Fprintf(&out, "    # Not found: %s.\n", words.List(missing))
			}
		}
	}
	return out.String()
}

var plainYAML = regexp.MustCompile(`^-?\w([\w.=$ -]*\w)?$`)

func quote(text string) string {
	if plainYAML.MatchString(text) && !strings.EqualFold(text, "null") {
		return text
	}
	return strconv.Quote(text)
}

// Corrections are what a user says about a dialect. They overrule what is inferred.
type Corrections struct{ forms []*correction }

type correction struct {
	form
	line int
}

// of returns the corrections for a name, in the order of sections. One for a type holds for all its tags, unless they have their own.
func (c *Corrections) of(name string) []*correction {
	found := filter(c.forms, func(c *correction) bool { return sameName(c.name, name) })
	if len(found) == 0 && newPhrase(name).topic() != trace.PreVote {
		typeName, _, _ := strings.Cut(name, " ")
		found = filter(c.forms, func(c *correction) bool { return c.name == typeName })
	}
	return found
}

// sameName reports whether two names differ at most in the order of their tags. A flag that is false is as good as none.
func sameName(a, b string) bool {
	parts := func(name string) []string {
		return filter(slices.Sorted(strings.FieldsSeq(name)), func(part string) bool { return !strings.HasSuffix(part, "=false") })
	}
	return slices.Equal(parts(a), parts(b))
}

// ParseCorrections reads a file like that of File, or any part of one. An error starts with the line.
func ParseCorrections(text []byte) (*Corrections, error) {
	var lines []string
	for line := range strings.SplitSeq(string(text), "\n") {
		lines = append(lines, plainLine(line))
	}
	return parseIndented(lines)
}

func parseYAML(text string) (*Corrections, error) {
	file, err := parser.ParseBytes([]byte(text), 0)
	if syntax, ok := errors.AsType[yaml.Error](err); ok && syntax.GetToken() != nil {
		return nil, fmt.Errorf("line %d: this is not YAML: %s", syntax.GetToken().Position.Line, usertext.Terminal(syntax.GetMessage()))
	} else if err != nil {
		return nil, fmt.Errorf("this is not YAML: %w", err)
	}
	c := &Corrections{}
	for _, document := range file.Docs {
		if err := eachItem(document.Body, c.parseSection); err != nil {
			return nil, err
		}
	}
	slices.SortStableFunc(c.forms, func(a, b *correction) int { return sectionOf(a.kind) - sectionOf(b.kind) })
	return c, nil
}

func errorAt(node ast.Node, format string, args ...any) error {
	return fmt.Errorf("line %d: %s", node.GetToken().Position.Line, usertext.Terminal(fmt.Sprintf(format, args...)))
}

// eachItem visits the items of a mapping. A name, or a list of names, counts as items without values.
func eachItem(node ast.Node, visit func(key, value ast.Node) error) (err error) {
	switch node := node.(type) {
	case nil, *ast.NullNode, *ast.CommentGroupNode:
	case *ast.MappingNode:
		for _, item := range node.Values {
			err = cmp.Or(err, visit(item.Key, item.Value))
		}
	case *ast.SequenceNode:
		for _, item := range node.Values {
			err = cmp.Or(err, eachItem(item, visit))
		}
	case *ast.StringNode, *ast.IntegerNode:
		err = visit(node, nil)
	default:
		err = errorAt(node, "a name is expected here")
	}
	return err
}

// isKey reports whether a node is the key in any spelling, such as log_term for log-term.
func isKey(node ast.Node, key string) bool {
	bare := strings.NewReplacer("-", "", "_", "", " ", "").Replace
	return strings.EqualFold(bare(node.GetToken().Value), bare(key))
}

func (c *Corrections) parseSection(key, value ast.Node) error {
	at := slices.IndexFunc(sections, func(s section) bool { return isKey(key, s.key) })
	if at < 0 {
		var keys []string
		for _, s := range sections {
			keys = append(keys, s.key)
		}
		return errorAt(key, "%q is no kind of message; the kinds are %s", key.GetToken().Value, words.List(keys))
	}
	section := sections[at]
	return eachItem(value, func(name, settings ast.Node) error {
		next := &correction{form{name: name.GetToken().Value, kind: section.kind}, name.GetToken().Position.Line}
		if _, isValue := settings.(ast.ScalarNode); isValue && settings.Type() != ast.NullType {
			return errorAt(name, "under %s comes a message's type, and under that its settings, such as \"term: current_term\"", section.key)
		}
		for _, other := range c.forms {
			if sameName(other.name, next.name) && (other.kind == next.kind || isRequest(other.kind) || isRequest(next.kind)) {
				return errorAt(name, "%s is already in line %d", next.name, other.line)
			}
		}
		c.forms = append(c.forms, next)
		return eachItem(settings, func(key, value ast.Node) error { return next.parseSetting(section, key, value) })
	})
}

func (c *correction) parseSetting(section section, key, value ast.Node) error {
	var keys []string
	for _, s := range section.settings {
		keys = append(keys, settingKeys[s])
	}
	if isReply(c.kind) {
		if keys = append(keys, "to"); isKey(key, "to") {
			return eachItem(value, func(name, _ ast.Node) error {
				c.to = append(c.to, name.GetToken().Value)
				return nil
			})
		}
	}
	at := slices.IndexFunc(keys, func(k string) bool { return isKey(key, k) })
	if at < 0 {
		return errorAt(key, "%q is no setting of %s, which has %s", key.GetToken().Value, section.key, words.List(keys))
	}
	if value == nil || !slices.Contains([]ast.NodeType{ast.StringType, ast.IntegerType, ast.FloatType, ast.BoolType}, value.Type()) {
		return errorAt(key, "%s needs one value, or \"none\"", keys[at])
	}
	s, text := section.settings[at], value.GetToken().Value
	_, notNumber := strconv.Atoi(text)
	switch {
	case text == "none":
		text = ""
	case s == repeats && text != "true" && text != "false":
		return errorAt(key, "repeats is true or false, not %q", text)
	case s >= emptyIndex && s <= emptyMatch && notNumber != nil:
		return errorAt(key, "%s is a number such as -1, 0 or 1, not %q", keys[at], text)
	}
	c.settings[s], c.corrected[s] = text, true
	return nil
}

// lacks reports whether a corrected setting names a field that none of the messages has.
func (c *correction) lacks(s setting, messages []*message) bool {
	path, _, _ := parseCondition(c.settings[s])
	if path == "" || s > idField || s == yesIf && (path == always || path == never || path == implied) {
		return false
	}
	has := func(b body) bool { return slices.ContainsFunc(b, func(f field) bool { return f.path == path }) }
	return !slices.ContainsFunc(messages, func(m *message) bool {
		if s != entryTermField {
			return has(m.body)
		}
		return slices.ContainsFunc(m.body, func(f field) bool {
			for e := range f.elements {
				return has(body(nil).parse(e.Raw))
			}
			return false
		})
	})
}

func (s *sample) checkCorrections() (unused []string) {
	if len(s.corrections.forms) > 0 {
		named := map[string][]*message{}
		for _, messages := range s.byName() {
			named[s.tags.name(messages[0].body)] = messages
		}
		s.corrections, unused = s.corrections.check(named)
	}
	return unused
}

// check drops the fields that no message has, as a misspelt one would read as zero. It returns a sentence for each
// correction without effect.
func (c *Corrections) check(named map[string][]*message) (checked *Corrections, unused []string) {
	matched := map[*correction][]*message{}
	for name, messages := range named {
		for _, c := range c.of(name) {
			matched[c] = append(matched[c], messages...)
		}
	}
	checked = &Corrections{}
	for _, c := range c.forms {
		if matched[c] == nil {
			unused = append(unused, fmt.Sprintf("Line %d of the dialect file names %s, but no node sent that.", c.line, c.name))
			continue
		}
		kept := *c
		for field := range settingCount {
			if c.lacks(field, matched[c]) {
				unused = append(unused, fmt.Sprintf("The dialect file says \"%s: %s\", but no %s had that field.", settingKeys[field], c.settings[field], c.name))
				kept.settings[field], kept.corrected[field] = "", false
			}
		}
		checked.forms = append(checked.forms, &kept)
	}
	return checked, unused
}
