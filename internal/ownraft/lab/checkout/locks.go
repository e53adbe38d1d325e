package checkout

import (
	"go/ast"
	"go/token"
	"maps"
	"slices"
	"strings"
)

// Go's stacks show who waits for a mutex, but not who holds it. This file reads that from the student's source.

// Hold is what a function has done to a mutex when it reaches a line.
type Hold uint8

const (
	// Untouched leaves it as the caller had it.
	Untouched Hold = iota
	Held
	Released
	// Unclear means that it depends on the path.
	Unclear
)

// Holds has the Hold of each mutex, by a name such as Raft.mu. The mutexes of all servers share a name.
type Holds map[string]Hold

// Position is a line of a file.
type Position struct {
	File string
	Line int
}

// Locks is how the student's functions use their mutexes. Only Held and Released are certain.
type Locks struct {
	// At has the holds when a line begins, and Takes the mutex that a line locks.
	At    map[Position]Holds
	Takes map[Position]string
	// Leaks are where a function may return without unlocking.
	Leaks []Leak
}

// Leak is a return with a mutex that is, or may be, still locked.
type Leak struct {
	Position
	Function, Mutex string
	Hold            Hold
}

// then returns the holds after a call that has these effects. Locking and unlocking cancel each other.
func (h Holds) then(effects Holds) Holds {
	after := maps.Clone(h)
	for mutex, effect := range effects {
		switch before := h[mutex]; {
		case effect == Untouched, before == Unclear:
		case before == Untouched, effect == Unclear:
			after[mutex] = effect
		case before != effect:
			delete(after, mutex)
		}
	}
	return after
}

// join merges paths. A path that is never reached is nil.
func join(paths ...Holds) (joined Holds) {
	for _, path := range paths {
		if joined == nil {
			joined = maps.Clone(path)
		} else if path != nil {
			for _, mutex := range slices.AppendSeq(slices.Collect(maps.Keys(joined)), maps.Keys(path)) {
				if joined[mutex] != path[mutex] {
					joined[mutex] = Unclear
				}
			}
		}
	}
	return joined
}

// deferredPrefix marks, among the holds of a path, the effects of the calls that it has deferred.
const deferredPrefix = "defer "

func (h Holds) split() (now, deferred Holds) {
	now, deferred = Holds{}, Holds{}
	for name, hold := range h {
		if mutex, isDeferred := strings.CutPrefix(name, deferredPrefix); isDeferred {
			deferred[mutex] = hold
		} else {
			now[mutex] = hold
		}
	}
	return now, deferred
}

// lockReader follows every path through the student's functions.
type lockReader struct {
	Locks
	declared map[string][]declaration
	// effects has what each function leaves behind. It is empty while the function is being read, which ends a recursion.
	effects map[*ast.BlockStmt]Holds
	// raftNames are the receivers of Raft's methods, by which other functions know it too.
	raftNames map[string]bool
	// called has the names of the functions that another one calls.
	called map[string]bool
}

type declaration struct {
	*source
	*ast.FuncDecl
}

func readLocks(files []*source) Locks {
	r := &lockReader{
		Locks:     Locks{At: map[Position]Holds{}, Takes: map[Position]string{}},
		declared:  map[string][]declaration{},
		effects:   map[*ast.BlockStmt]Holds{},
		raftNames: map[string]bool{},
		called:    map[string]bool{},
	}
	for s, f := range functions(files...) {
		r.declared[f.Name.Name] = append(r.declared[f.Name.Name], declaration{s, f})
		if self, of := receiver(f); of == "Raft" {
			r.raftNames[self] = true
		}
		for call := range all[*ast.CallExpr](f) {
			r.called[lastName(call.Fun)] = true
		}
	}
	for s, f := range functions(files...) {
		r.read(declaration{s, f}, f.Body)
		for literal := range all[*ast.FuncLit](f) {
			r.read(declaration{s, f}, literal.Body)
		}
	}
	return r.Locks
}

// read returns the effects of a function, or of a function literal in it.
func (r *lockReader) read(in declaration, body *ast.BlockStmt) Holds {
	if effects, found := r.effects[body]; found {
		return effects
	}
	r.effects[body] = Holds{}
	w := &walk{lockReader: r, in: in, exits: map[token.Pos]Holds{}}
	for branch := range all[*ast.BranchStmt](body) {
		w.jumps = w.jumps || branch.Tok == token.GOTO
	}
	w.exit(body.Rbrace, w.block(body.List, Holds{}))
	effects := join(slices.Collect(maps.Values(w.exits))...)
	for _, at := range slices.Sorted(maps.Keys(w.exits)) {
		for _, mutex := range slices.Sorted(maps.Keys(w.exits[at])) {
			// A helper that always returns with the mutex locked is meant to.
			intended := effects[mutex] == Held && body == in.Body && r.called[in.Name.Name]
			if hold := w.exits[at][mutex]; (hold == Held || hold == Unclear) && !intended {
				r.Leaks = append(r.Leaks, Leak{w.position(at), in.Name.Name, mutex, hold})
			}
		}
	}
	r.effects[body] = effects
	return effects
}

// walk is the way through one function.
type walk struct {
	*lockReader
	in    declaration
	exits map[token.Pos]Holds
	// defersOthers is set once it has deferred more than unlocking.
	defersOthers bool
	// targets are the statements around the current one that a break can leave.
	targets []*target
	label   string
	// jumps is set if the function has a goto, after which nothing is certain.
	jumps bool
}

type target struct {
	label             string
	isLoop            bool
	breaks, continues Holds
}

func (w *walk) position(at token.Pos) Position { return Position{w.in.path, w.in.lines.Line(at)} }

func (w *walk) note(at token.Pos, h Holds) {
	if h == nil {
		return
	}
	p := w.position(at)
	now, _ := h.split()
	w.At[p] = join(w.At[p], now)
	if w.jumps {
		for mutex := range w.At[p] {
			w.At[p][mutex] = Unclear
		}
	}
}

func (w *walk) exit(at token.Pos, h Holds) {
	if h == nil {
		return
	}
	now, deferred := h.split()
	w.exits[at] = join(w.exits[at], now.then(deferred))
	// A deferred call that blocks here may come before or after a deferred Unlock.
	if w.defersOthers {
		w.note(at, join(now, w.exits[at]))
	}
}

func (w *walk) deferCall(call *ast.CallExpr, h Holds) Holds {
	effects := w.effect(call)
	_, isLiteral := call.Fun.(*ast.FuncLit)
	w.defersOthers = w.defersOthers || isLiteral || len(effects) == 0
	for mutex, effect := range effects {
		h = h.then(Holds{deferredPrefix + mutex: effect})
	}
	return h
}

// block returns the holds after some statements, or nil if their end is never reached.
func (w *walk) block(list []ast.Stmt, h Holds) Holds {
	for _, s := range list {
		h = w.statement(s, h)
	}
	return h
}

func (w *walk) statement(s ast.Stmt, h Holds) Holds {
	if s == nil || h == nil {
		return h
	}
	switch s := s.(type) {
	case *ast.BlockStmt:
		return w.block(s.List, h)
	case *ast.LabeledStmt:
		w.label = s.Label.Name
		return w.statement(s.Stmt, h)
	case *ast.IfStmt:
		h = w.calls(s.Cond, w.statement(s.Init, h))
		return join(w.block(s.Body.List, h), w.statement(s.Else, h))
	case *ast.ForStmt:
		return w.loop(s.Cond, s.Post, s.Body, w.statement(s.Init, h))
	case *ast.RangeStmt:
		return w.loop(s.X, nil, s.Body, h)
	case *ast.SwitchStmt:
		h = w.calls(s.Tag, w.statement(s.Init, h))
		return w.clauses(s.Body, h, h)
	case *ast.TypeSwitchStmt:
		h = w.statement(s.Assign, w.statement(s.Init, h))
		return w.clauses(s.Body, h, h)
	case *ast.SelectStmt:
		w.note(s.Pos(), h)
		return w.clauses(s.Body, h, nil)
	case *ast.BranchStmt:
		return w.branch(s, h)
	case *ast.ReturnStmt:
		w.exit(s.Pos(), w.calls(s, h))
		return nil
	case *ast.DeferStmt:
		return w.deferCall(s.Call, h)
	case *ast.GoStmt:
		return w.handOver(s.Call, h)
	}
	return w.calls(s, h)
}

// handOver takes a go statement. A goroutine that unlocks without locking has been handed the mutex.
func (w *walk) handOver(call *ast.CallExpr, h Holds) Holds {
	for mutex, effect := range w.effect(call) {
		if effect == Released {
			h = h.then(Holds{mutex: Unclear})
		}
	}
	return h
}

// loop goes round twice, so that the second round begins with what the first has left. A condition of nil never ends it.
func (w *walk) loop(condition ast.Expr, post ast.Stmt, body *ast.BlockStmt, h Holds) Holds {
	t := w.enter(true)
	defer w.leave()
	for range 2 {
		h = w.calls(condition, h)
		end := w.block(body.List, h)
		h = join(h, w.statement(post, join(end, t.continues)))
	}
	if condition == nil {
		return t.breaks
	}
	return join(h, t.breaks)
}

// clauses takes the body of a switch or a select. skipped is the path on which no clause is chosen.
func (w *walk) clauses(body *ast.BlockStmt, h, skipped Holds) Holds {
	t := w.enter(false)
	defer w.leave()
	var ends, fallen Holds
	for _, clause := range body.List {
		start := join(h, fallen)
		switch clause := clause.(type) {
		case *ast.CommClause:
			start = w.statement(clause.Comm, start)
		case *ast.CaseClause:
			if clause.List == nil {
				skipped = nil
			}
			for _, e := range clause.List {
				start = w.calls(e, start)
			}
		}
		fallen = nil
		if end := w.block(statements(clause), start); fallsThrough(clause) {
			fallen = end
		} else {
			ends = join(ends, end)
		}
	}
	return join(ends, skipped, t.breaks)
}

func fallsThrough(clause ast.Stmt) bool {
	return slices.ContainsFunc(statements(clause), func(s ast.Stmt) bool {
		branch, isBranch := s.(*ast.BranchStmt)
		return isBranch && branch.Tok == token.FALLTHROUGH
	})
}

func (w *walk) enter(isLoop bool) *target {
	t := &target{label: w.label, isLoop: isLoop}
	w.label = ""
	w.targets = append(w.targets, t)
	return t
}

func (w *walk) leave() { w.targets = w.targets[:len(w.targets)-1] }

func (w *walk) branch(s *ast.BranchStmt, h Holds) Holds {
	for _, t := range slices.Backward(w.targets) {
		switch {
		case s.Label != nil && s.Label.Name != t.label:
		case s.Tok == token.BREAK:
			t.breaks = join(t.breaks, h)
			return nil
		case s.Tok == token.CONTINUE && t.isLoop:
			t.continues = join(t.continues, h)
			return nil
		}
	}
	return h
}

// calls notes the lines of a simple statement or an expression, and returns the holds after its calls.
func (w *walk) calls(node ast.Node, h Holds) Holds {
	if node == nil || h == nil {
		return h
	}
	w.note(node.Pos(), h)
	ends := false
	ast.Inspect(node, func(inner ast.Node) bool {
		switch inner := inner.(type) {
		case *ast.FuncLit:
			return false
		case *ast.SendStmt:
			w.note(inner.Arrow, h)
		case *ast.CallExpr:
			w.note(inner.Lparen, h)
			if mutex, effect := w.mutexCall(inner); effect == Held {
				w.Takes[w.position(inner.Lparen)] = mutex
			}
			name := lastName(inner.Fun)
			ends = ends || name == "panic" || name == "Exit" || strings.HasPrefix(name, "Fatal") || strings.HasPrefix(name, "Panic")
			h = h.then(w.effect(inner))
		}
		return true
	})
	if ends {
		return nil
	}
	return h
}

// effect returns what a call does to mutexes. Without types, a method is known only by its name.
func (w *walk) effect(call *ast.CallExpr) Holds {
	if literal, isLiteral := call.Fun.(*ast.FuncLit); isLiteral {
		return Holds{}.then(w.read(w.in, literal.Body))
	}
	if mutex, effect := w.mutexCall(call); effect != Untouched {
		return Holds{mutex: effect}
	}
	var effects Holds
	for _, d := range w.declared[lastName(call.Fun)] {
		if mayCall(w.in.source, call, d.FuncDecl) {
			effects = join(effects, w.read(d, d.Body))
		}
	}
	return Holds{}.then(effects)
}

func mayCall(from *source, call *ast.CallExpr, f *ast.FuncDecl) bool {
	method, isMethod := call.Fun.(*ast.SelectorExpr)
	if !isMethod {
		return f.Recv == nil
	}
	return f.Recv != nil && from.importOf(lastName(method.X)) == ""
}

var mutexMethods = map[string]Hold{"Lock": Held, "RLock": Held, "Unlock": Released, "RUnlock": Released, "TryLock": Unclear, "TryRLock": Unclear}

// mutexCall returns the mutex that a call locks or unlocks, or Untouched.
func (w *walk) mutexCall(call *ast.CallExpr) (mutex string, effect Hold) {
	method, isMethod := call.Fun.(*ast.SelectorExpr)
	if !isMethod || len(call.Args) > 0 || mutexMethods[method.Sel.Name] == Untouched {
		return "", Untouched
	}
	mutex = w.in.code(method.X)
	root, fields, hasFields := strings.Cut(mutex, ".")
	if self, of := receiver(w.in.FuncDecl); root == self {
		root = of
	} else if w.raftNames[root] {
		root = "Raft"
	}
	if hasFields {
		return root + "." + fields, mutexMethods[method.Sel.Name]
	}
	// The student's own method of that name is read like any other.
	if slices.ContainsFunc(w.declared[method.Sel.Name], func(d declaration) bool { _, of := receiver(d.FuncDecl); return of == root }) {
		return "", Untouched
	}
	return root, mutexMethods[method.Sel.Name]
}
