package settings

import (
	"errors"
	"fmt"
	"math/big"
	"os"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"raftplay/internal/text/parse"
)

// typedValue is the value of a flag that accepts what people type. It passes that on in the form that pflag reads.
type typedValue struct {
	pflag.Value
	read func(text string) (string, error)
	// literal is the last text; see Literal.
	literal    string
	asksForTLS bool
}

// Set implements pflag.Value.
func (v *typedValue) Set(text string) error {
	v.literal, v.asksForTLS = text, v.asksForTLS || parse.AsksForTLS(text)
	text, err := v.read(text)
	if err != nil {
		return err
	}
	err = v.Value.Set(text)
	if err == nil || !isInteger(v.Type()) {
		return err
	}
	// pflag says of a single number out of range that it is no integer.
	switch number, isWhole := new(big.Int).SetString(text, 0); {
	case isWhole && number.Sign() < 0:
		return errors.New("the number is too small")
	case isWhole || errors.Is(err, strconv.ErrRange):
		return errors.New("the number is too large")
	}
	return errors.New("use a whole number, such as 3")
}

func isInteger(kind string) bool {
	return strings.HasPrefix(kind, "int") || strings.HasPrefix(kind, "uint")
}

// AcceptTypedValues makes every flag of a command and its subcommands a typedValue. Variables and settings files set the same flags.
func AcceptTypedValues(command *cobra.Command) {
	command.Flags().VisitAll(acceptTypedValue)
	command.PersistentFlags().VisitAll(acceptTypedValue)
	for _, sub := range command.Commands() {
		AcceptTypedValues(sub)
	}
}

func acceptTypedValue(f *pflag.Flag) {
	if _, done := f.Value.(*typedValue); done {
		return
	}
	f.Value = &typedValue{Value: f.Value, read: readerOf(f)}
	if f.DefValue == "0s" || f.DefValue == "[]" { // which the help leaves out only for pflag's own types
		f.DefValue = ""
	}
}

// readerOf chooses by a flag's type, and by what its help calls the value.
func readerOf(f *pflag.Flag) func(string) (string, error) {
	called, _ := pflag.UnquoteUsage(f)
	switch kind := f.Value.Type(); {
	case called == "file" || called == "folder":
		return readPath
	case called == "host:port" && isList(f):
		return readList(parse.Address)
	case called == "host:port" && kind == "string":
		return readListenAddress
	case (called == "origins" || called == "servers") && isList(f):
		return readList(func(url string) (string, error) { return strings.TrimRight(url, "/"), nil })
	case isList(f):
		return readList(asTyped)
	case kind == "duration":
		return func(text string) (string, error) { d, err := parse.Duration(text); return d.String(), err }
	case kind == "bool" && called == "":
		return func(text string) (string, error) { is, err := parse.Bool(text); return strconv.FormatBool(is), err }
	case isInteger(kind):
		return func(text string) (string, error) { return parse.Integer(text), nil }
	case called == "level" || called == "format":
		return func(text string) (string, error) { return parse.Plain(text), nil }
	}
	return asTyped
}

func isList(f *pflag.Flag) bool {
	return strings.HasSuffix(f.Value.Type(), "Slice") || f.Value.Type() == "numbers"
}

func asTyped(text string) (string, error) { return text, nil }

func readList(readItem func(string) (string, error)) func(string) (string, error) {
	return func(text string) (_ string, err error) {
		items := parse.List(text)
		for i := range items {
			if items[i], err = readItem(items[i]); err != nil {
				return "", err
			}
		}
		if len(items) == 0 && strings.TrimSpace(text) != "" && !strings.Contains(text, "[]") {
			return "", errors.New("the list has no items") // and must not stand for the default, which may be another cluster
		}
		return strings.Join(items, ","), nil
	}
}

func readListenAddress(text string) (string, error) {
	if parse.Plain(text) == "" {
		return "", nil
	}
	return parse.ListenAddress(text)
}

// readPath leaves the name of an existing file as it is if it cannot be read otherwise, or would then be that of a missing one.
func readPath(text string) (string, error) {
	path, err := parse.Path(text)
	if path != text && exists(text) && (err != nil || !exists(path)) {
		return text, nil
	}
	return path, err
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// RequireTLS refuses https:// in flags of connections that would not be encrypted. enabledBy names the flags that are missing.
func RequireTLS(flags *pflag.FlagSet, hasTLS bool, enabledBy string, names ...string) error {
	for _, name := range names {
		if !hasTLS && flags.Lookup(name).Value.(*typedValue).asksForTLS {
			return fmt.Errorf("--%s has https://, but TLS needs %s; for a connection without TLS, write host:port", name, enabledBy)
		}
	}
	return nil
}

// Literal returns the value of a flag before it was read as people mean it: no ~ is replaced, and 010 in a settings file is 8.
func Literal(flags *pflag.FlagSet, name string) string {
	return flags.Lookup(name).Value.(*typedValue).literal
}
