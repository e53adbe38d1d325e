package main

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"
)

// hooks are added at the start of these functions, or with a star, of all methods of a type. RECEIVER stands for the name of the receiver,
// and LAST for that of the last parameter.
var hooks = map[string]string{
	// For which store the code runs.
	"sim.machine.*": "if _probe.On { defer _probe.SwitchStore(_probe.SwitchStore(RECEIVER.id)) }",
	"store.Store.*": "if _probe.On { defer _probe.SwitchStore(_probe.SwitchStore(RECEIVER.cfg.StoreID)) }",
	// Where events and messages come from.
	"sim.World.emit":                "if _probe.On { _probe.Emit(LAST) }",
	"raft.raft.send":                "_probe.Made(LAST)",
	"store.readyLoop.send":          "_probe.Made(LAST)",
	"store.readyLoop.sendAfterSync": "_probe.Made(LAST)",
	// Where the store is made to go wrong.
	"store.Bugs.Has":        "if _probe.On { _probe.Bug(RECEIVER&LAST != 0) }",
	"store.RuleChanges.Has": "if _probe.On { _probe.Bug(RECEIVER&LAST&^AnswerOldTerms != 0) }",
}

func hookNames() map[string]bool {
	names := map[string]bool{}
	for name := range hooks {
		names[name] = true
	}
	return names
}

// rewriter adds probes to one file. It only inserts text, and no line breaks, so the copy has the original's line numbers. The package is
// imported as _probe, which no source uses as a name.
type rewriter struct {
	*source
	index      *index
	insertions []insertion
	// function is the number of the function that is being rewritten.
	function int
}

type insertion struct {
	at   token.Pos
	text string
}

// rewrite returns the copy of a file, and adds a shown one to the index. It deletes the hooks that it uses from unusedHooks.
func rewrite(s *source, x *index, unusedHooks map[string]bool) []byte {
	r := &rewriter{source: s, index: x}
	file := s.pkg.Syntax[s.file]
	if s.isShown {
		x.addFile(s)
	}
	for _, declaration := range file.Decls {
		f, isFunction := declaration.(*ast.FuncDecl)
		if isFunction && f.Body != nil {
			r.addHooks(f, unusedHooks)
		}
		switch {
		case !s.isShown:
		case isFunction && f.Body != nil:
			r.addFunction(functionName(f), f, f.Body)
		default: // A variable may hold a function.
			r.addLiterals("init", declaration)
		}
	}
	if len(r.insertions) > 0 {
		r.insert(file.Name.End(), `; import _probe "raftplay/wasm/code/probe"`)
	}
	return r.apply()
}

// functionName returns a name such as Store.Step or newStore.
func functionName(f *ast.FuncDecl) string {
	if f.Recv == nil {
		return f.Name.Name
	}
	receiver, _, _ := strings.Cut(strings.TrimPrefix(types.ExprString(f.Recv.List[0].Type), "*"), "[")
	return receiver + "." + f.Name.Name
}

func (r *rewriter) addHooks(f *ast.FuncDecl, unused map[string]bool) {
	if f.Recv == nil {
		return
	}
	name := r.pkg.Name + "." + functionName(f)
	for _, key := range []string{strings.TrimSuffix(name, f.Name.Name) + "*", name} {
		if hook, ok := hooks[key]; ok {
			delete(unused, key)
			names := strings.NewReplacer("RECEIVER", lastName(f.Recv), "LAST", lastName(f.Type.Params))
			r.insert(f.Body.Lbrace+1, names.Replace(hook)+";")
		}
	}
}

func lastName(fields *ast.FieldList) (name string) {
	for _, field := range fields.List {
		for _, ident := range field.Names {
			name = ident.Name
		}
	}
	return name
}

func (r *rewriter) addFunction(name string, f ast.Node, body *ast.BlockStmt) {
	outer := r.function
	r.function = r.index.addFunction(name, r.position(f.Pos()).Line, r.position(f.End()).Line)
	r.insert(body.Lbrace+1, fmt.Sprintf("if _probe.On { _probe.Enter(%d); defer _probe.Leave() };", r.function))
	ast.Inspect(body, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.FuncLit:
			r.addFunction(strings.TrimSuffix(name, ".func")+".func", node, node.Body)
			return false
		case *ast.BlockStmt:
			r.addStatements(node.List)
		case *ast.CaseClause:
			r.insert(node.Colon+1, r.probe(node))
			r.addStatements(node.Body)
		case *ast.CommClause:
			r.insert(node.Colon+1, r.probe(node))
			r.addStatements(node.Body)
		case *ast.IfStmt:
			if next, isElseIf := node.Else.(*ast.IfStmt); isElseIf {
				r.insert(next.Pos(), "{"+r.probe(next))
				r.insert(next.End(), "}")
			}
		}
		return true
	})
	r.function = outer
}

func (r *rewriter) addLiterals(name string, declaration ast.Decl) {
	ast.Inspect(declaration, func(node ast.Node) bool {
		literal, isLiteral := node.(*ast.FuncLit)
		if isLiteral {
			r.addFunction(name+".func", literal, literal.Body)
		}
		return !isLiteral
	})
}

func (r *rewriter) addStatements(list []ast.Stmt) {
	for _, statement := range list {
		switch statement.(type) {
		case *ast.CaseClause, *ast.CommClause: // These are the body of a switch, and get their probes after the colon.
		case *ast.BlockStmt: // Only its statements do anything.
		default:
			r.insert(statement.Pos(), r.probe(statement))
		}
	}
}

// probe adds a statement to the index, and returns the code that reports it.
func (r *rewriter) probe(statement ast.Stmt) string {
	number := r.index.addStatement(r.function, r.position(statement.Pos()), r.position(endOfHead(statement)).Line)
	return fmt.Sprintf("if _probe.On { _probe.Statement(%d) };", number)
}

// endOfHead returns where the part of a statement ends that has no statements inside it.
func endOfHead(statement ast.Stmt) token.Pos {
	end := statement.End()
	ast.Inspect(statement, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.BlockStmt:
			end = min(end, node.Lbrace)
		case *ast.CaseClause:
			end = min(end, node.Colon)
		case *ast.CommClause:
			end = min(end, node.Colon)
		default:
			return true
		}
		return false
	})
	return end
}

func (s *source) position(at token.Pos) token.Position { return s.pkg.Fset.Position(at) }

func (r *rewriter) insert(at token.Pos, text string) {
	r.insertions = append(r.insertions, insertion{at, text})
}

// apply keeps the order of insertions at the same place.
func (r *rewriter) apply() []byte {
	slices.SortStableFunc(r.insertions, func(a, b insertion) int { return cmp.Compare(a.at, b.at) })
	var out []byte
	done := 0
	for _, i := range r.insertions {
		offset := r.position(i.at).Offset
		out = append(append(out, r.text[done:offset]...), i.text...)
		done = offset
	}
	return append(out, r.text[done:]...)
}
