package repository

import (
	"bytes"
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	// citedFile matches the names of source files and pages, with or without their folders.
	citedFile = regexp.MustCompile(`[\w./*-]*\w\.(go|ts|svelte|proto|md)\b`)
	// citedName matches words in camel case. Other names cannot be told from English.
	citedName = regexp.MustCompile(`\b[A-Za-z][a-z0-9]+([A-Z][a-z0-9]+)+\b`)
	anyWord   = regexp.MustCompile(`\w+`)
)

// citedElsewhere are names and files of other projects, and examples.
var citedElsewhere = strings.Fields(`
	JavaScript TypeScript TigerBeetle TextMarshaler TextUnmarshaler ReadDirFile MethodByName raft.go /src/raft.go commitTo T3Nsbw EarlierVersion ResumeThread PrintStack`)

func TestCommentsCiteOnlyNamesAndFilesThatExist(t *testing.T) {
	root, positions := os.DirFS("."), token.NewFileSet()
	var comments []*ast.Comment
	// exists has the words of all Go code, and each file's path with every number of its folders.
	exists := map[string]bool{}
	for _, name := range citedElsewhere {
		exists[name] = true
	}
	typeScript := map[string]string{} // paths by name
	err := fs.WalkDir(root, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if slices.Contains([]string{".git", "node_modules", "build", "dist"}, entry.Name()) && entry.IsDir() {
			return fs.SkipDir
		}
		for end, more := name, true; more; _, end, more = strings.Cut(end, "/") {
			exists[end] = true
		}
		if path.Ext(name) == ".ts" {
			typeScript[path.Base(name)] = name
		}
		if path.Ext(name) != ".go" {
			return nil
		}
		source, err := fs.ReadFile(root, name)
		if err != nil {
			return err
		}
		file, err := parser.ParseFile(positions, name, source, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for node := range ast.Preorder(file) {
			switch node := node.(type) {
			case *ast.Ident:
				exists[node.Name] = true
			case *ast.BasicLit:
				for _, word := range anyWord.FindAllString(node.Value, -1) {
					exists[word] = true
				}
			}
		}
		for _, group := range file.Comments {
			if !ast.IsGenerated(file) {
				comments = append(comments, group.List...)
			}
		}
		return nil
	})
	if err != nil || len(comments) < 1000 {
		t.Fatalf("%d comments were read: %v", len(comments), err)
	}
	for _, comment := range comments {
		files, names := citedFile.FindAllString(comment.Text, -1), citedName.FindAllString(citedFile.ReplaceAllString(comment.Text, ""), -1)
		// A name may also be in a file of the page that the same line cites.
		for _, file := range files {
			source, _ := fs.ReadFile(root, cmp.Or(typeScript[file], file))
			names = slices.DeleteFunc(names, func(name string) bool { return strings.HasSuffix(file, ".ts") && bytes.Contains(source, []byte(name)) })
		}
		for _, cited := range append(files, names...) {
			if !exists[cited] && !exists[strings.TrimSuffix(cited, "s")] && !strings.Contains(cited, "*") {
				t.Errorf("%s: there is no %s: correct the comment, or add it to citedElsewhere", positions.Position(comment.Pos()), cited)
			}
		}
	}
}
