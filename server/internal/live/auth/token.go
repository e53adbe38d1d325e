// Package auth checks the tokens of viewers and operators, and reads them from files.
package auth

import (
	"cmp"
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"raftplay/internal/files/reload"
)

// A random token of 16 bytes cannot be guessed.
const (
	bytesMin = 16
	bytesMax = 4096
)

// Role is what the owner of a token may do.
type Role uint8

// An operator may do everything that a viewer may.
const (
	Nothing Role = iota
	View
	Operate
)

// Tokens are the valid tokens of viewers and operators. Each role may have several, so that they can be replaced without an outage. A nil
// *Tokens has none. Without any token, everybody is an operator.
type Tokens struct {
	fixed tokenSet
	files *reload.Content[tokenSet] // has the tokens instead, unless it is nil
}

// tokenSet is immutable.
type tokenSet struct {
	viewer, operator []string
	warnings         []string // about the files; some are empty
}

// Fixed returns tokens that never change. An empty one is never accepted.
func Fixed(viewer, operator string) *Tokens {
	t := &Tokens{}
	if viewer != "" {
		t.fixed.viewer = []string{viewer}
	}
	if operator != "" {
		t.fixed.operator = []string{operator}
	}
	return t
}

// current returns the tokens that are valid now.
func (t *Tokens) current() tokenSet {
	if t == nil {
		return tokenSet{}
	}
	if t.files == nil {
		return t.fixed
	}
	return t.files.Current()
}

func (s tokenSet) any() bool { return len(s.viewer)+len(s.operator) > 0 }

// Any reports whether there is a token.
func (t *Tokens) Any() bool { return t.current().any() }

// HasOperator reports whether an operator has a token.
func (t *Tokens) HasOperator() bool { return len(t.current().operator) > 0 }

// First returns the token with which a client of these tokens' owner calls others: the first one of an operator, or else of a viewer, or "".
func (t *Tokens) First() string {
	valid := t.current()
	return cmp.Or(slices.Concat(valid.operator, valid.viewer)...)
}

// Check returns in one sentence why the tokens cannot be used, or nil.
func (t *Tokens) Check() error { return t.current().check() }

func (s tokenSet) check() error {
	for _, c := range []struct {
		whose  string
		tokens []string
	}{{"viewer", s.viewer}, {"operator", s.operator}} {
		for _, token := range c.tokens {
			if err := check(token); err != nil {
				return fmt.Errorf("the %s's token %w", c.whose, err)
			}
		}
	}
	if slices.ContainsFunc(s.viewer, func(token string) bool { return slices.Contains(s.operator, token) }) {
		return errors.New("the viewer's and the operator's token are the same: every viewer would be an operator")
	}
	return nil
}

// check returns what is wrong with a token, as the rest of a sentence about it. An Authorization header must be able to
// carry the token.
func check(token string) error {
	switch {
	case token == "":
		return errors.New("is empty")
	case len(token) < bytesMin:
		return fmt.Errorf("is too short: it has %d bytes, and fewer than %d can be guessed", len(token), bytesMin)
	case len(token) > bytesMax:
		return fmt.Errorf("is too long: it has more than %d bytes", bytesMax)
	case strings.ContainsFunc(token, unicode.IsSpace):
		return errors.New("holds a space or a line break: write each token on a line of its own, without a name or a comment")
	case strings.ContainsFunc(token, func(r rune) bool { return !unicode.IsGraphic(r) }):
		return errors.New("holds an invisible character: copy it again")
	case strings.ContainsFunc(token, func(r rune) bool { return r > '~' }):
		return errors.New("holds a character that is not ASCII, such as an accented letter or a typographic quote or dash")
	}
	return nil
}

// Role returns what the owner of a token may do. It always compares hashes, and always with all tokens, so that its duration reveals
// nothing.
func (t *Tokens) Role(token string) Role {
	valid := t.current()
	if !valid.any() {
		return Operate
	}
	role := Nothing
	for _, viewer := range valid.viewer {
		if equal(token, viewer) {
			role = View
		}
	}
	for _, operator := range valid.operator {
		if equal(token, operator) {
			role = Operate
		}
	}
	return role
}

func equal(a, b string) bool {
	ha, hb := sha256.Sum256([]byte(a)), sha256.Sum256([]byte(b))
	return subtle.ConstantTimeCompare(ha[:], hb[:]) == 1
}

// BearerToken returns the token of an Authorization header of the form `Bearer <token>`.
func BearerToken(authorization string) (token string, ok bool) {
	scheme, token, _ := strings.Cut(authorization, " ")
	if !strings.EqualFold(scheme, "Bearer") {
		return "", false
	}
	return strings.TrimSpace(token), true
}
