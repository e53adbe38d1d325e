package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

func TestReleasedCommandsFlagsAndSettingsStillExist(t *testing.T) {
	current := commandsAndFlags(t)
	forEachRelease(t, "flags.txt", func(t *testing.T, file string) {
		for _, line := range missing(readLines(t, file), current) {
			t.Errorf("gone or changed: %s", line)
		}
	})
}

// commandsAndFlags lists all commands, their flags, hidden ones included, and the variables and YAML settings that set these.
func commandsAndFlags(t *testing.T) (lines []string) {
	var visit func(command *cobra.Command, path string)
	visit = func(command *cobra.Command, path string) {
		lines = append(lines, path)
		command.InitDefaultHelpFlag()
		command.InitDefaultVersionFlag()
		command.Flags().VisitAll(func(f *pflag.Flag) {
			name := path + " --" + f.Name
			lines = append(lines, name+" "+f.Value.Type())
			if f.Shorthand != "" {
				lines = append(lines, name+" as -"+f.Shorthand)
			}
			if f.NoOptDefVal != "" {
				lines = append(lines, name+" without a value")
			}
			if command.Flags().Lookup("config") != nil {
				for _, source := range settingSources(t, strings.Fields(path)[1:], f) {
					lines = append(lines, name+" from "+source)
				}
			}
		})
		for _, sub := range command.Commands() {
			for _, name := range append([]string{sub.Name()}, sub.Aliases...) {
				visit(sub, path+" "+name)
			}
		}
	}
	root := rootCommand()
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	visit(root, "raftplay")
	return sortedSet(lines)
}

// settingSources tries to set a flag by its environment variable and in a YAML file, and returns the ways that work.
func settingSources(t *testing.T, command []string, f *pflag.Flag) (sources []string) {
	value := "1" // valid for numbers, booleans, strings and lists
	if f.Value.Type() == "duration" {
		value = "1s"
	}
	isSet := func(args ...string) bool {
		root := rootCommand()
		root.SetOut(io.Discard)
		root.SetArgs(append(command, args...))
		parsed, _ := root.ExecuteC() // The command may refuse the value, after the flag has taken it.
		return parsed.Flags().Changed(f.Name)
	}
	if isSet("--config", writeFile(t, "settings.yaml", f.Name+": "+value)) {
		sources = append(sources, "YAML")
	}
	variable := "RAFTPLAY_" + strings.ToUpper(strings.ReplaceAll(f.Name, "-", "_"))
	t.Setenv(variable, value)
	if isSet() {
		sources = append(sources, variable)
	}
	noError(t, os.Unsetenv(variable))
	return sources
}

// TestReleasedJSONObjectsKeepTheirFields covers what no probe sees: fields that appear only after a failure, and the protocols of
// classes. A struct may be renamed, moved or extended.
func TestReleasedJSONObjectsKeepTheirFields(t *testing.T) {
	current := jsonObjects(t)
	forEachRelease(t, "objects.txt", func(t *testing.T, file string) {
		for _, released := range readLines(t, file) {
			name, fields, _ := strings.Cut(released, ": ")
			gone := strings.Fields(fields)
			for _, object := range current {
				if lacks := missing(strings.Fields(fields), strings.Fields(object)); len(lacks) < len(gone) {
					gone = lacks
				}
			}
			if len(gone) > 0 {
				t.Errorf("the JSON object of %s has lost the fields %q", name, gone)
			}
		}
	})
}

// jsonObjects lists the structs that have JSON tags, except generated ones, as "package.type: field field".
func jsonObjects(t *testing.T) (lines []string) {
	type object struct {
		name             string
		fields, embedded []string
	}
	var objects []*object
	named := map[string]*object{}
	read := func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go") || strings.HasSuffix(path, ".pb.go") {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		prefix, names := filepath.Base(filepath.Dir(path))+".", map[ast.Node]string{}
		for node := range ast.Preorder(file) {
			switch node := node.(type) {
			case *ast.TypeSpec:
				names[node.Type] = node.Name.Name
			case *ast.StructType:
				o := &object{name: prefix + names[node]}
				objects, named[o.name] = append(objects, o), o
				for _, field := range node.Fields.List {
					if field.Tag != nil {
						tag := reflect.StructTag(strings.Trim(field.Tag.Value, "`")).Get("json")
						if name, _, _ := strings.Cut(tag, ","); name != "" && name != "-" {
							o.fields = append(o.fields, name)
						}
					} else if field.Names == nil { // JSON also takes the fields of an embedded pointer.
						o.embedded = append(o.embedded, prefix+strings.TrimPrefix(types.ExprString(field.Type), "*"))
					}
				}
			}
		}
		return nil
	}
	for _, folder := range []string{"../../core", "../../internal", ".."} {
		noError(t, filepath.WalkDir(folder, read))
	}
	var fieldsOf func(o *object) []string
	fieldsOf = func(o *object) (fields []string) {
		for _, name := range o.embedded {
			if embedded := named[name]; embedded != nil {
				fields = append(fields, fieldsOf(embedded)...)
			}
		}
		return append(fields, o.fields...)
	}
	for _, o := range objects {
		if len(o.fields) > 0 {
			lines = append(lines, strings.TrimSuffix(o.name, ".")+": "+strings.Join(fieldsOf(o), " "))
		}
	}
	return sortedSet(lines)
}
