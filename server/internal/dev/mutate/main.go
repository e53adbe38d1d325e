// Command mutate checks that each listed mutation makes its tests fail; `make mutate` runs it. Arguments select mutations by the name
// of a test or a real bug.
package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"regexp"
	"slices"
	"strings"

	"raftplay/internal/testing/mutation"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	survivors, err := run(ctx, os.Args[1:])
	if err != nil {
		fmt.Fprintln(os.Stderr, "mutate:", err)
		os.Exit(1)
	}
	if survivors > 0 {
		fmt.Printf("\n%d survived\n", survivors)
		os.Exit(1)
	}
	fmt.Println("\nno mutant survived")
}

func run(ctx context.Context, names []string) (survivors int, err error) {
	selected, err := read(names)
	if err != nil {
		return 0, err
	}
	folder, err := os.MkdirTemp("", "mutate")
	if err != nil {
		return 0, err
	}
	defer os.RemoveAll(folder)
	for _, m := range selected {
		overlay, err := m.WriteOverlay(folder)
		if err != nil {
			return 0, err
		}
		for _, test := range m.Tests {
			failure, err := failureWith(overlay, test)
			if err = cmp.Or(ctx.Err(), err); err != nil {
				return 0, err
			}
			if failure == "" {
				failure = "SURVIVED: " + m.Edits[0].Old
				survivors++
			}
			fmt.Printf("%-70s %.100s\n", test.Name, failure)
		}
	}
	return survivors, nil
}

func read(names []string) ([]mutation.Mutation, error) {
	behaviours, errBehaviours := mutation.Read(mutation.Behaviours)
	bugs, errBugs := mutation.Read(mutation.RealBugs)
	if err := errors.Join(errBehaviours, errBugs); err != nil {
		return nil, err
	}
	all := append(behaviours, bugs...)
	if len(names) == 0 {
		return all, nil
	}
	var selected []mutation.Mutation
	for _, name := range names {
		before := len(selected)
		for _, m := range all {
			if m.Bug == name || slices.ContainsFunc(m.Tests, func(test mutation.Test) bool { return test.Name == name }) {
				selected = append(selected, m)
			}
		}
		if len(selected) == before {
			return nil, fmt.Errorf("no mutation is listed for %s", name)
		}
	}
	return selected, nil
}

// firstFailure finds what a test has reported, or why it has ended.
var firstFailure = regexp.MustCompile(`(?m)(?:^ +\w+_test\.go:\d+: |^panic: |^fatal error: )(.+)`)

// failureWith returns why a test fails with an overlay, or nothing if it passes. Without the overlay, it must pass.
func failureWith(overlay string, test mutation.Test) (string, error) {
	if output, err := goTest(test); err != nil || strings.Contains(output, "no tests to run") {
		return "", fmt.Errorf("%s of %s does not pass without a mutation:\n%s", test.Name, test.Package, output)
	}
	output, err := goTest(test, overlay)
	if err == nil {
		return "", nil
	}
	failure := firstFailure.FindStringSubmatch(output)
	if failure == nil {
		return "", fmt.Errorf("%s does not run with its mutation: %w\n%s", test.Name, err, output)
	}
	return failure[1], nil
}

func goTest(test mutation.Test, flags ...string) (string, error) {
	pattern := "^" + strings.ReplaceAll(test.Name, "/", "$/^") + "$"
	args := slices.Concat([]string{"test", "-vet=off", "-timeout=5m", "-run", pattern}, flags, []string{test.Package})
	output, err := exec.Command("go", args...).CombinedOutput()
	return string(output), err
}
