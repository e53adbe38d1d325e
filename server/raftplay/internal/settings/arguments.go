package settings

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"raftplay/internal/text/parse"
)

// SetArguments gives root a command line, after repairing what pflag would not read as people mean it.
func SetArguments(root *cobra.Command, args []string) error {
	if command, _, err := root.Find(args); err == nil { // Otherwise, cobra reports the error.
		command.InheritedFlags() // merges the flags of the parents into Flags
		if args, err = joinLists(command, args); err != nil {
			return err
		}
		if args, err = acceptDashes(root, args); err != nil {
			return err
		}
	}
	root.SetArgs(args)
	return nil
}

// joinLists repairs lists that a shell has split at the space after a comma, as in --peers 1=a:1, 2=b:1. If the command takes
// arguments, the second part may be one, and so it is refused. The lists of `raftplay test` are always joined, or a part would be run
// as the program.
func joinLists(command *cobra.Command, args []string) ([]string, error) {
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
			if takesArguments := strings.Contains(command.Use, " ") || command.HasSubCommands(); takesArguments && name != "nemesis" && name != "nodes" {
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

// acceptDashes lets keys and values of `raftplay ctl` begin with a dash, such as -5, without a preceding --. It moves the arguments of the
// subcommand behind a -- if one of them looks like an unknown flag with a single dash. No flag but -h has a short form.
func acceptDashes(root *cobra.Command, args []string) ([]string, error) {
	command, rest, err := root.Find(args)
	if err != nil || command.HasSubCommands() || !strings.HasPrefix(command.CommandPath(), "raftplay ctl ") {
		return args, nil // cobra reports the error
	}
	flags, arguments, dashes := []string{}, []string{}, false
	for len(rest) > 0 {
		word := rest[0]
		rest = rest[1:]
		name, _, hasValue := strings.Cut(strings.TrimPrefix(word, "--"), "=")
		switch {
		case word == "--":
			arguments, rest = append(arguments, rest...), nil
		case strings.HasPrefix(word, "--"):
			flag := command.Flags().Lookup(name)
			if flag == nil && name != "help" {
				return nil, fmt.Errorf("unknown flag: --%s; if it is a key or value, put -- before the arguments, as in `%s -- %s`; see `%s --help`",
					name, command.CommandPath(), word, command.CommandPath())
			}
			if flags = append(flags, word); flag != nil && !hasValue && flag.NoOptDefVal == "" && len(rest) > 0 {
				flags, rest = append(flags, rest[0]), rest[1:]
			}
		case len(word) > 1 && word[0] == '-' && word != "-h":
			if command.Flags().Lookup(strings.TrimPrefix(name, "-")) != nil {
				return nil, fmt.Errorf("flags begin with two dashes: -%s; if %s is a key or value, put -- before the arguments, as in `%s -- %s`",
					word, word, command.CommandPath(), word)
			}
			arguments, dashes = append(arguments, word), true
		case word == "-h":
			return args, nil
		default:
			arguments = append(arguments, word)
		}
	}
	if !dashes {
		return args, nil
	}
	path := strings.Fields(command.CommandPath())[1:]
	return slices.Concat(path, flags, []string{"--"}, arguments), nil
}
