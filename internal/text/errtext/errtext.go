// Package errtext makes errors that have a text of their own, and still wrap others for errors.Is and errors.As.
package errtext

import "fmt"

type wrapper struct {
	text    string
	wrapped []error
}

func (w *wrapper) Error() string   { return w.text }
func (w *wrapper) Unwrap() []error { return w.wrapped }

// New returns an error with exactly this text.
func New(text string, wrapped ...error) error { return &wrapper{text, wrapped} }

// Errorf returns an error of a kind, whose own text is left out.
func Errorf(kind error, format string, args ...any) error {
	return New(fmt.Sprintf(format, args...), kind)
}
