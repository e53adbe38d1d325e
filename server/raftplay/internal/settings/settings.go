// Package settings reads the values of flags as people type them (values.go), from the command line (arguments.go), from environment
// variables (settings.go) and from a YAML file (file.go).
package settings

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

const configFlag = "config"

// Allow lets a command's flags be set by environment variables (RAFTPLAY_DATA_DIR for --data-dir) and by a YAML
// file. A flag takes precedence over a variable, and a variable over the file.
func Allow(command *cobra.Command) {
	command.Flags().String(configFlag, "", "YAML `file` with settings, named like these flags")
	command.Long += "\n\nEach flag can also be set by an environment variable, such as RAFTPLAY_DATA_DIR for --data-dir, or in a YAML file\n" +
		"(--config). A flag takes precedence over a variable, and a variable over the file."
	run := command.RunE
	command.RunE = func(c *cobra.Command, args []string) error {
		if err := fillFlags(c.Flags(), os.LookupEnv); err != nil {
			return err
		}
		return run(c, args)
	}
}

// fillFlags sets the flags that are not on the command line.
func fillFlags(flags *pflag.FlagSet, lookup func(name string) (string, bool)) error {
	given := map[string]bool{}
	flags.Visit(func(f *pflag.Flag) { given[f.Name] = true })
	if err := fillFromEnvironment(flags, given, lookup); err != nil {
		return err
	}
	file := flags.Lookup(configFlag).Value.String()
	if file == "" {
		return nil
	}
	settings, err := readSettings(file)
	if err != nil {
		return err
	}
	for _, s := range settings {
		f := flags.Lookup(s.name)
		if f == nil || s.name == configFlag || s.name == "help" {
			return fmt.Errorf("%s: there is no setting %.60q; this command has %s", file, s.name, settingNames(flags))
		}
		if given[s.name] {
			continue
		}
		if err := applySetting(f, s); err != nil {
			return fmt.Errorf("%s: %s: %w", file, s.name, err)
		}
	}
	return nil
}

func fillFromEnvironment(flags *pflag.FlagSet, given map[string]bool, lookup func(name string) (string, bool)) error {
	var broken error
	flags.VisitAll(func(f *pflag.Flag) {
		variable := "RAFTPLAY_" + strings.ToUpper(strings.ReplaceAll(f.Name, "-", "_"))
		value, set := lookup(variable)
		if broken != nil || given[f.Name] || !set || f.Name == "help" {
			return
		}
		if err := Set(f, value); err != nil {
			broken = fmt.Errorf("%s: %w", variable, err)
			return
		}
		given[f.Name] = true
	})
	return broken
}

// Set is FlagSet.Set for a value that is not from the command line, so its error does not name the flag.
func Set(f *pflag.Flag, value string) error {
	f.Changed = true
	if err := f.Value.Set(value); err != nil {
		return fmt.Errorf("invalid argument %.80q: %w", value, err)
	}
	return nil
}

// applySetting sets a flag to a value of the file.
func applySetting(f *pflag.Flag, s setting) error {
	values := []string{strings.Join(s.items, ",")}
	if f.Value.Type() == "stringArray" { // whose items may contain commas
		values = s.items
	}
	for _, value := range values {
		err := Set(f, value)
		if err != nil && strings.Contains(f.Value.Type(), "int") && s.converted != "" && Set(f, s.converted) == nil {
			continue // a whole number such as 15.0
		} else if err != nil {
			return err
		}
	}
	if typed, ok := f.Value.(*typedValue); ok && s.converted != "" {
		typed.literal = s.converted
	}
	return nil
}

func settingNames(flags *pflag.FlagSet) string {
	var all []string
	flags.VisitAll(func(f *pflag.Flag) {
		if f.Name != configFlag && f.Name != "help" {
			all = append(all, f.Name)
		}
	})
	slices.Sort(all)
	return strings.Join(all, ", ")
}
