package checkout

import (
	"cmp"
	"fmt"
	"go/ast"
	"path/filepath"
	"slices"
	"strings"

	"raftplay/internal/ownraft/lab/journal"
)

// Function is a function of the student's.
type Function struct {
	File string
	Line int
}

// course is the lab's files with calls of the probe. The edits go by what a file has, never by its year, as students mix those.
type course struct {
	dir   string
	files []*source
	// own are those of the student's Raft.
	own []*source
	// labrpc is that package's import path.
	labrpc string
	// daemon is the main file of a server, if each is a process.
	daemon    string
	service   journal.Service
	functions map[string]Function
	// makers are the names of the functions that make a Raft.
	makers []string
	// found has what the edits have recognized.
	found map[string]bool
}

// What cannot be recorded without.
const (
	dispatchMethod = "a method Server.dispatch that takes a request"
	requestSent    = "the place where Call passes its request on"
	makeCalled     = "the place where the test assigns the result of Make"
	applyReceived  = "the place where the test reads applyCh"
)

// editCourse edits the lab whose Raft is in dir. The servers' program, if there is one, will be at daemonPath.
func editCourse(dir, daemonPath string) *course {
	c := &course{dir: dir, makers: []string{"Make"}, functions: map[string]Function{}, found: map[string]bool{}}
	root := filepath.Dir(dir)
	raft, network := parsePackage(dir, true), parsePackage(filepath.Join(root, "labrpc"), false)
	var tester []*source
	if slices.ContainsFunc(raft, func(s *source) bool { return s.importOf("tester1") != "" }) {
		tester = slices.Concat(parsePackage(filepath.Join(root, "tester1"), false), parsePackage(filepath.Join(root, "tester1", "sockrpc"), false))
	}
	c.files = slices.Concat(raft, network, tester)
	for _, f := range functions(raft...) {
		if makesRaft(f) {
			c.makers = append(c.makers, f.Name.Name)
		}
	}
	c.editNetwork(network)
	c.editTester(tester, daemonPath)
	editPersister(c.files)
	for _, s := range raft {
		c.labrpc = cmp.Or(c.labrpc, s.importOf("labrpc"))
		if c.drivesRaft(s) {
			c.editTest(s)
		} else if !strings.HasSuffix(s.path, "_test.go") {
			c.listFunctions(s)
			c.own = append(c.own, s)
		}
	}
	return c
}

// unrecognized returns an error if an edit that is needed has found no place.
func (c *course) unrecognized() error {
	for _, part := range []string{
		dispatchMethod, requestSent, "Network.Enable", "Network.AddServer", "Network.DeleteServer", makeCalled, applyReceived,
	} {
		dir := filepath.Join(c.dir, "..", "labrpc")
		if part == makeCalled || part == applyReceived {
			dir = c.dir
		}
		if !c.found[part] {
			return fmt.Errorf("the course's files in %s were edited beyond recognition, as raftplay cannot find %s; restore them from the course", dir, part)
		}
	}
	return nil
}

// editTester keeps the program and the sockets of servers that are processes in the test's own folder.
func (c *course) editTester(files []*source, daemonPath string) {
	for s, f := range functions(files...) {
		switch {
		case f.Name.Name == "path" && f.Recv == nil:
			s.prepend(f.Body, "if true { return %q }", daemonPath)
		case f.Name.Name == "SockName":
			s.prepend(f.Body, `if true { return "socket-" + %s }`, names(f.Type.Params, nil)) // A full path could be too long.
		}
	}
	if slices.ContainsFunc(files, func(s *source) bool { return s.importOf("exec") != "" }) && exists(c.dir, "..", "main", "raft1d.go") {
		c.daemon = filepath.Join(c.dir, "..", "main", "raft1d.go")
		return
	}
	for _, s := range files {
		c.editRaftCalls(s)
	}
}

// editPersister edits each method that takes bytes.
func editPersister(files []*source) {
	for s, f := range functions(files...) {
		parts := names(f.Type.Params, isBytes)
		if self, of := receiver(f); of == "Persister" && self != "" && parts != "" {
			s.prepend(f.Body, "@.Save(%s, %s)", self, parts)
		}
	}
}

// drivesRaft reports whether a file of the Raft package has the course's tests or their service. A student's unit tests do not count.
func (c *course) drivesRaft(s *source) (drives bool) {
	for _, f := range functions(s) {
		if makesRaft(f) {
			return false
		}
		drives = drives || f.Name.Name == "cleanup" && s.importOf("testing") != ""
	}
	for call := range all[*ast.CallExpr](s.File) {
		if strings.HasSuffix(s.path, "_test.go") {
			drives = drives || lastName(call.Fun) == "cleanup"
		} else {
			drives = drives || c.isMake(call)
		}
	}
	return drives
}

// makesRaft recognizes Make under any name.
func makesRaft(f *ast.FuncDecl) bool {
	params := f.Type.Params.List
	return f.Recv == nil && (f.Name.Name == "Make" || len(params) >= 4 && lastName(params[2].Type) == "Persister" && lastName(params[3].Type) == "ApplyMsg")
}

func (c *course) isMake(call *ast.CallExpr) bool {
	return len(call.Args) >= 4 && slices.Contains(c.makers, lastName(call.Fun))
}

func (c *course) editTest(s *source) {
	channels := map[string]bool{}
	for node := range ast.Preorder(s.File) {
		if field, ok := node.(*ast.Field); ok && lastName(field.Type) == "ApplyMsg" {
			for _, name := range field.Names {
				channels[name.Name] = true
			}
		}
		for _, statement := range statements(node) {
			if applyCh := c.editMake(s, statement); applyCh != "" {
				channels[applyCh], c.found[makeCalled] = true, true
			}
		}
	}
	for _, r := range receives(s.File) {
		if channel := s.code(r.channel); channels[channel] {
			s.insert(r.after, r.prefix+"@.Apply(%s, %s);", channel, s.code(r.value))
			c.found[applyReceived] = true
		}
	}
	for _, f := range functions(s) {
		switch f.Name.Name {
		case "cleanup":
			s.prepend(f.Body, "@.Cleanup()")
		case "ingestSnap":
			c.service.LoadsSnapshot = true
		}
	}
	c.editRaftCalls(s)
}

// editMake returns the apply channel if a statement makes a Raft.
func (c *course) editMake(s *source, statement ast.Stmt) (applyCh string) {
	assign, ok := statement.(*ast.AssignStmt)
	if !ok || lastName(assign.Lhs[0]) == "_" {
		return ""
	}
	for call := range all[*ast.CallExpr](assign.Rhs[0]) {
		if c.isMake(call) && call.Pos() == assign.Rhs[0].Pos() {
			var args []string
			for _, arg := range call.Args[:4] {
				args = append(args, s.code(arg))
			}
			s.insert(assign.Pos(), "@Made%d := @.Make(%s);", call.Pos(), strings.Join(args, ", "))
			s.insert(assign.End(), "; @Made%d(%s)", call.Pos(), s.code(assign.Lhs[0]))
			return args[3]
		}
	}
	return ""
}

// raftMethods has the number of arguments of each method that the probe calls for the test.
var raftMethods = map[string]int{"Start": 1, "GetState": 0, "Snapshot": 2, "Kill": 0}

// editRaftCalls turns rf.Start(x) into probe.Start(rf, x).
func (c *course) editRaftCalls(s *source) {
	for call := range all[*ast.CallExpr](s.File) {
		method, isMethod := call.Fun.(*ast.SelectorExpr)
		if count, hooked := raftMethods[lastName(call.Fun)]; isMethod && hooked && count == len(call.Args) && s.importOf(lastName(method.X)) == "" {
			s.insert(call.Pos(), "@.%s(", method.Sel.Name)
			s.replace(method.X.End(), call.Lparen+1, ",")
		} else if isMethod && method.Sel.Name == "CondInstallSnapshot" {
			s.insert(call.Pos(), "@.CondInstallSnapshot(%s)(", s.code(method.X))
			s.insert(call.End(), ")")
			c.service.AsksToInstall = true
		}
	}
}

// listFunctions notes Make and the methods of Raft.
func (c *course) listFunctions(s *source) {
	for _, f := range functions(s) {
		if _, of := receiver(f); of == "Raft" || c.functions[f.Name.Name] == (Function{}) {
			c.functions[f.Name.Name] = Function{s.path, s.lines.Line(f.Pos())}
		}
	}
}
