package main

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"raftplay/server/internal/parse"
)

// typedValue is the value of a flag that accepts what people type. It passes that on in the form that pflag reads.
type typedValue struct {
	pflag.Value
	read func(text string) (string, error)
	// literal is what version 0.2 made of the last text; see resolveDataDir.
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
	if errors.Is(err, strconv.ErrRange) {
		return errors.New("the number is too large")
	} else if errors.Is(err, strconv.ErrSyntax) {
		return errors.New("use a whole number, such as 3")
	}
	return err
}

// acceptTypedValues makes every flag of a command and its subcommands a typedValue. Variables and settings files set the same flags.
func acceptTypedValues(command *cobra.Command) {
	command.Flags().VisitAll(acceptTypedValue)
	command.PersistentFlags().VisitAll(acceptTypedValue)
	for _, sub := range command.Commands() {
		acceptTypedValues(sub)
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
	case strings.HasPrefix(kind, "int") || strings.HasPrefix(kind, "uint"):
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

// requireTLS refuses https:// in flags of connections that would not be encrypted. enabledBy names the flags that are missing.
func requireTLS(flags *pflag.FlagSet, hasTLS bool, enabledBy string, names ...string) error {
	for _, name := range names {
		if !hasTLS && flags.Lookup(name).Value.(*typedValue).asksForTLS {
			return fmt.Errorf("--%s has https://, but TLS needs %s; for a connection without TLS, write host:port", name, enabledBy)
		}
	}
	return nil
}

// joinLists repairs lists that a shell has split at the space after a comma, as in --peers 1=a:1, 2=b:1. If the command takes
// arguments, the second part may be one, and so it is refused.
func joinLists(root *cobra.Command, args []string) ([]string, error) {
	command, _, err := root.Find(args)
	if err != nil {
		return args, nil // cobra reports the error
	}
	command.InheritedFlags() // merges the flags of the parents into Flags
	args = slices.Clone(args)
	for i := 0; i < len(args)-1 && args[i] != "--"; i++ {
		word, isFlag := strings.CutPrefix(args[i], "--")
		name, _, hasValue := strings.Cut(word, "=")
		f := command.Flags().Lookup(name)
		if !isFlag || f == nil || !isList(f) && name != "peers" && name != "join" && name != "nats" {
			continue
		}
		value := i
		if !hasValue {
			value++
		}
		for value+1 < len(args) && strings.HasSuffix(args[value], ",") && !strings.HasPrefix(args[value+1], "-") {
			if takesArguments := strings.Contains(command.Use, " ") || command.HasSubCommands(); takesArguments {
				if _, err := parse.Addresses(args[value+1]); err != nil || name != "endpoints" {
					break
				}
				return nil, fmt.Errorf("--%s ends in a comma, so %s may be an endpoint or an argument: leave out the space or the comma, as in --%s 10.0.0.1:7000,10.0.0.2:7000",
					name, args[value+1], name)
			}
			args[value] += args[value+1]
			args = slices.Delete(args, value+1, value+2)
		}
	}
	return args, nil
}
