package main

import (
	"go/ast"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"unicode/utf16"

	"golang.org/x/tools/go/packages"
)

// index is sources.json. Things refer to each other by their places in its lists, and lines count from 1. ui/src/model/code/sources.ts
// reads it.
type index struct {
	RaftVersion string         `json:"raftVersion"`
	RaftLicense string         `json:"raftLicense"`
	Files       []*indexedFile `json:"files"`
	Functions   []function     `json:"functions"`
	// Statements have a function, a first line, a last line and a column. The lines leave out the statements inside.
	Statements [][4]int `json:"statements"`
	// Definitions have a file and a line.
	Definitions [][2]int `json:"definitions"`
}

type indexedFile struct {
	Name string `json:"name"`
	Text string `json:"text"`
	// References has two numbers for each name that is defined in one of the files: its distance from the previous such name, in UTF-16
	// code units, and its definition.
	References []int `json:"references"`
}

type function struct {
	Name     string `json:"name"`
	File     int    `json:"file"`
	Line     int    `json:"line"`
	LastLine int    `json:"lastLine"`
}

func newIndex(raft *packages.Module) (*index, error) {
	license, err := os.ReadFile(filepath.Join(raft.Dir, "LICENSE"))
	return &index{RaftVersion: raft.Version, RaftLicense: string(license)}, err
}

func (x *index) addFile(s *source) {
	x.Files = append(x.Files, &indexedFile{Name: s.name, Text: string(s.text), References: []int{}})
}

// addFunction adds a function of the last file, and returns its number.
func (x *index) addFunction(name string, line, lastLine int) int {
	x.Functions = append(x.Functions, function{Name: name, File: len(x.Files) - 1, Line: line, LastLine: lastLine})
	return len(x.Functions) - 1
}

// addStatement returns the statement's number.
func (x *index) addStatement(function int, start token.Position, lastLine int) int {
	x.Statements = append(x.Statements, [4]int{function, start.Line, lastLine, start.Column})
	return len(x.Statements) - 1
}

// addReferences links the names in all shown files to their definitions, except for local variables, which a reader finds at a glance.
func (x *index) addReferences(sources []*source) {
	var shown []*source
	fileNumbers := map[string]int{}
	for _, s := range sources {
		if s.isShown {
			fileNumbers[s.path] = len(shown)
			shown = append(shown, s)
		}
	}
	definitions := map[[2]int]int{}
	for number, s := range shown {
		previousOffset := 0
		for node := range ast.Preorder(s.pkg.Syntax[s.file]) {
			name, _ := node.(*ast.Ident)
			object := s.pkg.TypesInfo.Uses[name]
			if object == nil || isLocal(object) {
				continue
			}
			defined := s.position(object.Pos())
			file, isShown := fileNumbers[defined.Filename]
			if !isShown {
				continue
			}
			place := [2]int{file, defined.Line}
			if _, isKnown := definitions[place]; !isKnown {
				definitions[place] = len(x.Definitions)
				x.Definitions = append(x.Definitions, place)
			}
			offset := s.position(name.Pos()).Offset
			distance := len(utf16.Encode([]rune(string(s.text[previousOffset:offset]))))
			x.Files[number].References = append(x.Files[number].References, distance, definitions[place])
			previousOffset = offset
		}
	}
}

// isLocal also holds for the name of an import. Fields and methods have no scope.
func isLocal(object types.Object) bool {
	return object.Parent() != nil && (object.Pkg() == nil || object.Parent() != object.Pkg().Scope())
}
