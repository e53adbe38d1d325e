package main

import (
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

func TestReleasedFlagsKeepTheirDefaults(t *testing.T) {
	current := map[string]string{}
	for _, line := range flagDefaults(t) {
		name, value, _ := strings.Cut(line, " = ")
		current[name] = value
	}
	forEachRelease(t, "defaults.txt", func(t *testing.T, file string) {
		for _, line := range readLines(t, file) {
			name, released, _ := strings.Cut(line, " = ")
			if value, exists := current[name]; !exists {
				t.Errorf("the default of %s was %s, and is gone", name, released)
			} else if value != released {
				t.Errorf("the default of %s has changed from %s to %s", name, released, value)
			}
		}
	})
}

// A baseline is checked on other machines than the one that wrote it. A flag that adapts to its machine has an empty default or 0.
func TestNoDefaultOfAFlagDependsOnTheMachine(t *testing.T) {
	here := flagDefaults(t)
	for _, variable := range []string{"HOME", "XDG_CACHE_HOME", "XDG_CONFIG_HOME", "TMPDIR"} {
		t.Setenv(variable, t.TempDir())
	}
	t.Chdir(os.Getenv("HOME"))
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(runtime.GOMAXPROCS(0) + 1))
	for _, line := range missing(flagDefaults(t), here) {
		t.Errorf("with other folders and one more core: %s", line)
	}
}

// flagDefaults lists the value that each flag has if it is not given, as "`command --flag` = value".
func flagDefaults(t *testing.T) (lines []string) {
	add := func(path string, f *pflag.Flag, when, value string) {
		lines = append(lines, "`"+path+" --"+f.Name+"`"+when+` = "`+value+`"`)
	}
	var visit func(command *cobra.Command)
	visit = func(command *cobra.Command) {
		command.InheritedFlags() // merges the flags of the parents into Flags
		command.Flags().VisitAll(func(f *pflag.Flag) {
			// DefValue is only what the help says. Flags of several commands may share a variable.
			add(command.CommandPath(), f, "", f.Value.String())
		})
		for _, sub := range command.Commands() {
			visit(sub)
		}
	}
	visit(rootCommand())

	root := rootCommand()
	root.SetArgs([]string{"serve", "--classroom"})
	serve, err := root.ExecuteC() // It only parses.
	noError(t, err)
	for _, name := range []string{"listen", "stores"} {
		f := serve.Flags().Lookup(name)
		add(serve.CommandPath(), f, " with --classroom", f.Value.String())
	}
	slices.Sort(lines)
	return lines
}
