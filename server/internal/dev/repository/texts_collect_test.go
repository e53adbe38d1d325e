package repository

import (
	"errors"
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// A text has these marks where Go puts in values. ui/src/i18n/coreText.ts translates only what stands in place of nestedMark.
const (
	numberMark   = "\x00d"
	quotedMark   = "\x00q"
	verbatimMark = "\x00v"
	nestedMark   = "\x00s"
)

var (
	formatVerb = regexp.MustCompile(`%[-+#\d.]*[a-zA-Z%]`)
	// verbatimName matches the end of an expression for a key, a name or the like, which may be the user's own.
	verbatimName = regexp.MustCompile(`(?i)(key|value|quote|\bname|GetName|path|file|dir|address|addr|endpoint|host|url|origin|version|room|code)(s|Text)?(\(.*\))?$`)
	// silentCall matches the functions whose arguments never reach the page.
	silentCall = regexp.MustCompile(`^(panic|regexp\..*|random\.New|prometheus\..*|strings\.(Has|Contains|Cut|Trim|Index|Split|Fields|Replace|NewRepl).*|` +
		`.*\.(Debug|Info|Warn|Panic|Fatal)\w*|.*\.warn|.*([lL]og|[lL]ogger)(\(\))?\.(Error|Log|With)|.*Header(\(\))?\.(Set|Add)|.*\.Format)$`)
)

// collector finds the texts that one package can make. It follows words through variables, parameters and results, so that its texts are
// whole sentences. It needs no imports: calls of other packages are recognized by their looks.
type collector struct {
	info *types.Info
	// sources has what is assigned to a local variable, passed for a parameter, or returned as a result.
	sources map[types.Object][]source
	// inlined has the expressions that are part of another text.
	inlined   map[ast.Expr]bool
	following map[types.Object]bool
	// Without imports, the arguments of many calls get no type.
	passedAsTemplate map[ast.Expr]bool
}

type source struct {
	value ast.Expr
	// result says which one is meant if value is a call.
	result int
	// appended is set for +=.
	appended bool
}

// stageImporter has core/phrase and the packages that make phrases, whose types show which texts are templates. Other imports fail.
type stageImporter map[string]*types.Package

var stages = stageImporter{}

func (known stageImporter) Import(path string) (*types.Package, error) {
	if !strings.HasPrefix(path, "raftplay/internal/explain/") && path != "raftplay/core/phrase" && path != "raftplay/core/givenlogs" {
		return nil, errors.ErrUnsupported
	}
	if known[path] == nil {
		positions := token.NewFileSet()
		names, _ := filepath.Glob(strings.TrimPrefix(path, "raftplay/") + "/*.go")
		var files []*ast.File
		for _, name := range slices.DeleteFunc(names, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
			file, err := parser.ParseFile(positions, name, nil, 0)
			if err != nil {
				return nil, err
			}
			files = append(files, file)
		}
		known[path], _ = (&types.Config{Error: func(error) {}, Importer: known}).Check(path, positions, files, nil)
	}
	return known[path], nil
}

func newCollector(positions *token.FileSet, files []*ast.File) *collector {
	c := &collector{
		info:    &types.Info{Types: map[ast.Expr]types.TypeAndValue{}, Defs: map[*ast.Ident]types.Object{}, Uses: map[*ast.Ident]types.Object{}},
		sources: map[types.Object][]source{}, inlined: map[ast.Expr]bool{}, following: map[types.Object]bool{},
		passedAsTemplate: map[ast.Expr]bool{},
	}
	_, _ = (&types.Config{Error: func(error) {}, Importer: stages}).Check("", positions, files, c.info)
	for _, file := range files {
		for node := range ast.Preorder(file) {
			switch n := node.(type) {
			case *ast.AssignStmt:
				c.noteAssignment(n)
			case *ast.CallExpr:
				c.noteArguments(n)
			case *ast.FuncDecl:
				c.noteResults(n)
			}
		}
	}
	return c
}

// local returns the variable or parameter of a function that an expression names, or nil.
func (c *collector) local(e ast.Expr) *types.Var {
	name, _ := e.(*ast.Ident)
	if v, ok := c.info.ObjectOf(name).(*types.Var); ok && v.Kind() != types.PackageVar && !v.IsField() {
		return v
	}
	return nil
}

// callee returns the signature of the package's function that an expression calls, or nil.
func (c *collector) callee(e ast.Expr) *types.Signature {
	call, ok := e.(*ast.CallExpr)
	if !ok {
		return nil
	}
	name, _ := call.Fun.(*ast.Ident)
	if selector, ok := call.Fun.(*ast.SelectorExpr); ok {
		name = selector.Sel
	}
	if function, ok := c.info.Uses[name].(*types.Func); ok {
		return function.Origin().Signature()
	}
	return nil
}

func (c *collector) noteAssignment(n *ast.AssignStmt) {
	for i, left := range n.Lhs {
		if variable := c.local(left); variable != nil {
			at := min(i, len(n.Rhs)-1)
			c.sources[variable] = append(c.sources[variable], source{n.Rhs[at], i - at, n.Tok == token.ADD_ASSIGN})
			c.inlined[left] = true
		}
	}
}

func (c *collector) noteArguments(call *ast.CallExpr) {
	if function := c.callee(call); function != nil {
		for i, argument := range call.Args {
			if last := function.Params().Len() - 1; i < last || !function.Variadic() {
				c.sources[function.Params().At(i)] = append(c.sources[function.Params().At(i)], source{value: argument})
				c.passedAsTemplate[argument] = isNamed(function.Params().At(i).Type(), "Template")
			}
		}
	}
}

func (c *collector) noteResults(n *ast.FuncDecl) {
	function, ok := c.info.Defs[n.Name].(*types.Func)
	if !ok {
		return
	}
	results := function.Signature().Results()
	ast.Inspect(n, func(node ast.Node) bool {
		if statement, ok := node.(*ast.ReturnStmt); ok && len(statement.Results) == results.Len() {
			for i, value := range statement.Results {
				c.sources[results.At(i)] = append(c.sources[results.At(i)], source{value: value})
			}
		}
		_, isLiteral := node.(*ast.FuncLit)
		return !isLiteral
	})
}

func (c *collector) constantOf(e ast.Expr) (string, bool) {
	value := c.info.Types[e].Value
	if literal, ok := e.(*ast.BasicLit); ok {
		value = constant.MakeFromLiteral(literal.Value, literal.Kind, 0)
	} else if name, ok := e.(*ast.Ident); ok {
		if declared, ok := c.info.Uses[name].(*types.Const); ok {
			value = declared.Val()
		}
	} else if sum, ok := e.(*ast.BinaryExpr); ok && sum.Op == token.ADD {
		left, leftOK := c.constantOf(sum.X)
		right, rightOK := c.constantOf(sum.Y)
		return left + right, leftOK && rightOK
	}
	if value == nil || value.Kind() != constant.String {
		return "", false
	}
	return constant.StringVal(value), true
}

// textsOf returns the texts that an expression can be, or nil if it is not made of literals.
func (c *collector) textsOf(e ast.Expr) []string {
	if text, ok := c.constantOf(e); ok {
		return []string{text}
	}
	switch e := e.(type) {
	case *ast.BinaryExpr:
		if e.Op == token.ADD && (c.textsOf(e.X) != nil || c.textsOf(e.Y) != nil) {
			return product(c.partOf(e.X), c.partOf(e.Y))
		}
	case *ast.IndexExpr:
		if choices, ok := e.X.(*ast.CompositeLit); ok {
			var texts []string
			for _, choice := range choices.Elts {
				if pair, ok := choice.(*ast.KeyValueExpr); ok {
					choice = pair.Value
				}
				if c.textsOf(choice) != nil {
					texts = append(texts, c.partOf(choice)...)
				}
			}
			return texts
		}
	case *ast.CallExpr:
		for i, argument := range e.Args {
			if format, ok := c.constantOf(argument); ok && i+1 < len(e.Args) && formatVerb.MatchString(format) {
				c.inlined[argument] = true
				return c.format(format, e.Args[i+1:])
			}
		}
	}
	return nil
}

func (c *collector) format(format string, arguments []ast.Expr) []string {
	literals := formatVerb.Split(format, -1)
	texts := literals[:1]
	for i, verb := range formatVerb.FindAllString(format, -1) {
		part := []string{verbatimMark}
		switch letter := verb[len(verb)-1]; {
		case letter == '%':
			part = []string{"%"}
		case letter == 'd':
			part = []string{numberMark}
		case letter == 'q':
			part = []string{quotedMark}
		case strings.IndexByte("svw", letter) >= 0 && len(arguments) > 0:
			part = c.partOf(arguments[0])
		}
		if verb != "%%" && len(arguments) > 0 {
			arguments = arguments[1:]
		}
		texts = product(product(texts, part), literals[i+1:i+2])
	}
	return texts
}

// partOf returns what an expression can be within a longer text.
func (c *collector) partOf(e ast.Expr) []string {
	mark := nestedMark
	if verbatimName.MatchString(types.ExprString(e)) {
		mark = verbatimMark
	}
	return c.follow(source{value: e}, mark)
}

// follow returns the texts that come from a source, and mark for anything else that does.
func (c *collector) follow(from source, mark string) []string {
	c.inlined[from.value] = true
	if texts := c.textsOf(from.value); texts != nil {
		return texts
	}
	variable := c.local(from.value)
	// A function that returns a constant chooses words. Others make texts of their own.
	if function := c.callee(from.value); function != nil && from.result < function.Results().Len() {
		if result := function.Results().At(from.result); slices.ContainsFunc(c.sources[result], c.isFragment) {
			variable = result
		}
	}
	if variable == nil || len(c.sources[variable]) == 0 || c.following[variable] || variable.Name() == "err" {
		return []string{mark}
	}
	c.following[variable] = true
	defer delete(c.following, variable)
	var texts []string
	for _, s := range c.sources[variable] {
		switch _, constant := c.constantOf(s.value); {
		case variable.Kind() == types.ParamVar && !constant:
			texts = append(texts, mark)
		case s.appended:
			texts = append(texts, product(texts, c.partOf(s.value))...)
		default:
			texts = append(texts, c.follow(s, mark)...)
		}
	}
	slices.Sort(texts)
	return slices.Compact(texts)
}

// isFragment reports whether a source is a constant that is no text by itself: it is empty, a single word, or begins with a verb.
func (c *collector) isFragment(s source) bool {
	text, constant := c.constantOf(s.value)
	return constant && (!strings.Contains(text, " ") || strings.HasPrefix(text, "is "))
}

func product(beginnings, ends []string) (texts []string) {
	for _, beginning := range beginnings {
		for _, end := range ends {
			texts = append(texts, beginning+end)
		}
	}
	return texts
}

// found is an expression that makes texts.
type found struct {
	expression ast.Expr
	texts      []string
	// isTemplate: it is a phrase.Template, which has its own placeholders. texts has its plural forms.
	isTemplate bool
}

// templateOf returns the forms of a phrase.Template or a phrase.Plural, or nil if an expression is none.
func (c *collector) templateOf(e ast.Expr) (forms []string) {
	parts := []ast.Expr{e}
	if literal, ok := e.(*ast.CompositeLit); ok && isNamed(c.info.TypeOf(e), "Plural") {
		parts = literal.Elts
	} else if !isNamed(c.info.TypeOf(e), "Template") && !c.passedAsTemplate[e] {
		return nil
	}
	for _, part := range parts {
		if text, ok := c.constantOf(part); ok && text != "" {
			forms = append(forms, text)
		}
	}
	return forms
}

func isNamed(t types.Type, name string) bool {
	named, ok := t.(*types.Named)
	return ok && named.Obj().Name() == name
}

// isEnglishOnly reports whether a declaration is marked as having no texts for the page.
func isEnglishOnly(doc *ast.CommentGroup) bool {
	return doc != nil && slices.ContainsFunc(doc.List, func(line *ast.Comment) bool { return line.Text == "//raftplay:untranslated" })
}

// find returns the expressions that make texts. Those that are inlined are known only after all files have been searched.
func (c *collector) find(root ast.Node) (all []found) {
	ast.Inspect(root, func(node ast.Node) bool {
		switch n := node.(type) {
		case *ast.ImportSpec, *ast.Field:
			return false
		case *ast.FuncDecl:
			return !isEnglishOnly(n.Doc)
		case *ast.GenDecl:
			return !isEnglishOnly(n.Doc)
		case *ast.ValueSpec:
			// A constant counts where it is used, unless other packages can use it.
			_, constant := c.info.Defs[n.Names[0]].(*types.Const)
			return !constant || n.Names[0].IsExported()
		case *ast.AssignStmt:
			if n.Tok == token.ADD_ASSIGN && c.local(n.Lhs[0]) == nil && c.textsOf(n.Rhs[0]) != nil {
				all = append(all, found{expression: n.Lhs[0], texts: product([]string{nestedMark}, c.partOf(n.Rhs[0]))})
			}
		case *ast.CallExpr:
			if silentCall.MatchString(types.ExprString(n.Fun)) {
				return false
			}
		case *ast.BinaryExpr:
			if n.Op == token.EQL || n.Op == token.NEQ {
				return false
			}
		}
		e, ok := node.(ast.Expr)
		if !ok {
			return true
		}
		if isNamed(c.info.TypeOf(e), "Pattern") || isNamed(c.info.TypeOf(e), "Kinds") { // of the catalogue of troubles
			return false
		}
		if forms := c.templateOf(e); forms != nil {
			all = append(all, found{e, forms, true})
			return false
		}
		if isNamed(c.info.TypeOf(e), "Template") || c.passedAsTemplate[e] {
			return true
		}
		if texts := c.textsOf(e); texts != nil {
			all = append(all, found{expression: e, texts: texts})
		} else if variable := c.local(e); (variable != nil && variable.Kind() != types.ParamVar || c.callee(e) != nil) && !c.inlined[e] {
			all = append(all, found{expression: e, texts: c.partOf(e)})
			delete(c.inlined, e)
		}
		_, constant := c.constantOf(e)
		return !constant
	})
	return all
}
