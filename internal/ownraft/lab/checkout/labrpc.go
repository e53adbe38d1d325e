package checkout

import (
	"fmt"
	"go/ast"
	"slices"
	"strings"
)

// networkMethods has the number of parameters of each method that the probe also has.
var networkMethods = map[string]int{"Enable": 2, "AddServer": 2, "DeleteServer": 1, "Reliable": 1, "LongReordering": 1, "Cleanup": 0}

// editNetwork edits labrpc. Of its private names, it relies only on dispatch.
func (c *course) editNetwork(files []*source) {
	request := ""
	for s, f := range functions(files...) {
		self, of := receiver(f)
		if count, hooked := networkMethods[f.Name.Name]; of == "Network" && hooked && count == f.Type.Params.NumFields() {
			s.prepend(f.Body, "@.%s(%s)", f.Name.Name, names(f.Type.Params, nil))
			c.found["Network."+f.Name.Name] = true
		}
		if of != "Server" || f.Name.Name != "dispatch" || f.Type.Results == nil {
			continue
		}
		for _, param := range f.Type.Params.List {
			if request == "" && len(param.Names) == 1 && numberRequests(files, lastName(param.Type)) {
				request, c.found[dispatchMethod] = lastName(param.Type), true
				s.prepend(f.Body, "defer @.Handle(%s.@RPC, %s)(%s)", param.Names[0], self, s.pointToResults(f))
				s.insert(f.End(), "; func @Send(call *@.RPC, r %s) %[1]s { r.@RPC = call.Request(r); return r }", s.code(param.Type))
			}
		}
	}
	for s, f := range functions(files...) {
		self, of := receiver(f)
		method := names(f.Type.Params, func(t ast.Expr) bool { return lastName(t) == "string" })
		if value := s.passedOn(f, request); of == "ClientEnd" && value != nil && f.Type.Results != nil {
			s.prepend(f.Body, "@Call := @.Call(%s, %s); defer @Call.Return(%s)", self, method, s.pointToResults(f))
			s.insert(value.Pos(), "@Send(@Call, ")
			s.insert(value.End(), ")")
			c.found[requestSent] = true
		}
	}
}

// numberRequests adds a field for an RPC's number to a type, and reports whether that is a struct with bytes.
func numberRequests(files []*source, name string) (found bool) {
	for _, s := range files {
		for spec := range all[*ast.TypeSpec](s.File) {
			if fields, ok := spec.Type.(*ast.StructType); ok && spec.Name.Name == name && names(fields.Fields, isBytes) != "" {
				s.insert(fields.Fields.Opening+1, "@RPC int64;")
				found = true
			}
		}
	}
	for _, s := range files {
		for literal := range all[*ast.CompositeLit](s.File) {
			if found && lastName(literal.Type) == name && len(literal.Elts) > 0 {
				if _, keyed := literal.Elts[0].(*ast.KeyValueExpr); !keyed {
					s.insert(literal.Lbrace+1, "0,")
				}
			}
		}
	}
	return found
}

func isBytes(t ast.Expr) bool {
	list, ok := t.(*ast.ArrayType)
	return ok && list.Len == nil && lastName(list.Elt) == "byte"
}

// passedOn returns where a function sends a value of a type on a channel, or else passes it to a method. It is nil if there is none.
func (s *source) passedOn(f *ast.FuncDecl, typeName string) (value ast.Expr) {
	var variables []string
	has := func(e ast.Expr) bool {
		if pointer, ok := e.(*ast.UnaryExpr); ok {
			e = pointer.X
		}
		literal, ok := e.(*ast.CompositeLit)
		return ok && lastName(literal.Type) == typeName || slices.Contains(variables, s.code(e))
	}
	for node := range ast.Preorder(f) {
		switch node := node.(type) {
		case *ast.AssignStmt:
			if has(node.Rhs[0]) {
				variables = append(variables, s.code(node.Lhs[0]))
			}
		case *ast.ValueSpec:
			if lastName(node.Type) == typeName || slices.ContainsFunc(node.Values, has) {
				variables = append(variables, node.Names[0].Name)
			}
		case *ast.SendStmt:
			if has(node.Value) {
				return node.Value
			}
		case *ast.CallExpr:
			if i := slices.IndexFunc(node.Args, has); i >= 0 && !ast.IsExported(lastName(node.Fun)) {
				value = node.Args[i]
			}
		}
	}
	return value
}

// pointToResults gives a function's results names, if they have none, and lists their addresses.
func (s *source) pointToResults(f *ast.FuncDecl) string {
	results := f.Type.Results
	if named := names(results, nil); named != "" {
		return "&" + strings.ReplaceAll(named, ", ", ", &")
	}
	var declared, addresses string
	for i, result := range results.List {
		declared += fmt.Sprintf("%s%d %s,", probeName, i, s.code(result.Type))
		addresses += fmt.Sprintf("&%s%d,", probeName, i)
	}
	s.replace(results.Pos(), results.End(), "(%s)", declared)
	return addresses
}
