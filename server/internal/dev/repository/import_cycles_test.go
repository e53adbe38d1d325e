//go:build !js

package core

import (
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// The compiler only rejects cycles between Go packages that exist. The import table must not allow any either.
func TestImportTableHasNoCycles(t *testing.T) {
	edges := map[string][]string{}
	for _, from := range importRules {
		for _, to := range importRules {
			// A folder may import what is below it.
			if to.folder != from.folder && !within(to.folder, from.folder) && withinAny(to.folder, from.own) {
				edges[from.folder] = append(edges[from.folder], to.folder)
			}
		}
	}
	if cycle := findCycle(edges); cycle != nil {
		t.Errorf("the import table allows a cycle: %s", strings.Join(cycle, " → "))
	}
}

// Each folder of ui/src is checked by itself, and each folder of model and view also together with its subfolders, because
// view/timeline with its three folders is one part of the screen.
func TestUIFoldersHaveNoImportCycles(t *testing.T) {
	imports := map[string][]string{}
	visit(t, os.DirFS(filepath.Join("..", "ui")), "src", []string{".ts", ".svelte"}, func(name string, source []byte) {
		imports[name] = nil
		for _, m := range uiImport.FindAllSubmatch(source, -1) {
			imports[name] = append(imports[name], path.Join(path.Dir(name), string(m[1])))
		}
	})
	folders := map[string]bool{}
	for name := range imports {
		folders[path.Dir(name)] = true
	}
	part := func(folder string) string {
		return strings.Join(strings.SplitN(folder, "/", 4)[:min(3, strings.Count(folder, "/")+1)], "/")
	}
	whole := func(folder string) string { return folder }
	for _, unit := range []func(string) string{whole, part} {
		edges := map[string][]string{}
		for name, targets := range imports {
			from := unit(path.Dir(name))
			for _, target := range targets {
				if !folders[target] {
					target = path.Dir(target)
				}
				if to := unit(target); to != from && !slices.Contains(edges[from], to) {
					edges[from] = append(edges[from], to)
				}
			}
		}
		if cycle := findCycle(edges); cycle != nil {
			t.Errorf("ui: folders import each other: %s", strings.Join(cycle, " → "))
		}
	}
}

// Imports of types count, and so do those that are loaded later.
func TestUIFilesHaveNoImportCycles(t *testing.T) {
	edges := map[string][]string{}
	visit(t, os.DirFS(filepath.Join("..", "ui")), "src", []string{".ts", ".svelte"}, func(name string, source []byte) {
		for _, m := range uiImport.FindAllSubmatch(source, -1) {
			target := path.Join(path.Dir(name), string(m[1]))
			edges[name] = append(edges[name], target, target+".ts", target+"/index.ts")
		}
	})
	if cycle := findCycle(edges); cycle != nil {
		t.Errorf("ui: files import each other: %s", strings.Join(cycle, " → "))
	}
}

// findCycle returns the nodes along one cycle, or nil.
func findCycle(edges map[string][]string) []string {
	done := map[string]bool{}
	var follow func(node string, trail []string) []string
	follow = func(node string, trail []string) []string {
		if at := slices.Index(trail, node); at >= 0 {
			return append(trail[at:], node)
		}
		if done[node] {
			return nil
		}
		for _, next := range edges[node] {
			if cycle := follow(next, append(slices.Clone(trail), node)); cycle != nil {
				return cycle
			}
		}
		done[node] = true
		return nil
	}
	for node := range edges {
		if cycle := follow(node, nil); cycle != nil {
			return cycle
		}
	}
	return nil
}
