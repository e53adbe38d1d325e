package process

import (
	"strings"
	"testing"
)

// scan takes lines between other logging. Those that begin with ~ are not expected in the traceback.
func scan(text string) (found tracebacks, want string) {
	var wanted []string
	for line := range strings.SplitSeq("~starting\n"+strings.TrimSpace(text)+strings.Repeat("\n~tick", 300), "\n") {
		line, foreign := strings.CutPrefix(line, "~")
		found.take(line)
		if !foreign {
			wanted = append(wanted, line)
		}
	}
	found.finish()
	return found, strings.Join(wanted, "\n")
}

func TestTheGravestTracebackIsFoundAmongOtherLines(t *testing.T) {
	for cause, text := range map[string]string{
		"KeyError: 'term'": `
~Error! Traceback (most recent call last):
~  File "raft.py", line 80, in main
~ValueError: caught
Traceback (most recent call last):
  File "raft.py", line 90, in <module>
    main()
~12:00:01 tick
  File "raft.py", line 7, in main
KeyError: 'term'
~Leader: n1
~Exception in thread Thread-2:
~Traceback (most recent call last):
~  File "threading.py", line 1045, in run
~TypeError: later`,
		"queue.Empty": `
Exception in thread Thread-1 (f):
Traceback (most recent call last):
  File "raft.py", line 3, in f
KeyError: 1
During handling of the above exception, another exception occurred:
Traceback (most recent call last):
  File "raft.py", line 4, in f
queue.Empty`,
		"raft.rb:1:in `f': undefined method `foo' for nil:NilClass (NoMethodError)": "" +
			"#<Thread:0x00007f5a raft.rb:2 run> terminated with exception (report_on_exception is true):\n" +
			"raft.rb:1:in `f': undefined method `foo' for nil:NilClass (NoMethodError)\n~def f; nil.foo; end\n\tfrom raft.rb:2:in `block in <main>'",
		"./raft:4:in 'Node#run': boom (RuntimeError)": "./raft:4:in 'Node#run': boom (RuntimeError)",
		`Exception in thread "main" java.lang.IllegalStateException: x`: `
~Exception in thread "Thread-0" java.lang.IllegalStateException: x
~	at java.base/java.lang.Thread.run(Thread.java:840)
Exception in thread "main" java.lang.IllegalStateException: x
	at Raft.main(Raft.java:2)
Caused by: java.lang.ArrayIndexOutOfBoundsException: Index 1 out of bounds for length 0
	... 2 more`,
		"panic: runtime error: invalid memory address or nil pointer dereference": `
panic: runtime error: invalid memory address or nil pointer dereference
[signal SIGSEGV: segmentation violation code=0x1 addr=0x0 pc=0x47b0a0]
goroutine 7 [running]:
main.(*node).handle(0x0, {0x1, 0x2})
	/raft/raft.go:12 +0x1d
created by main.main in goroutine 1
	/raft/raft.go:30 +0x25`,
		"recovered from nil map": "recovered from nil map\ngoroutine 1 [running]:\nruntime/debug.Stack()\n\t/go/stack.go:26 +0x5e",
		"index out of bounds: the len is 0 but the index is 1": `
thread 'tokio-runtime-worker' (20805) panicked at src/raft.rs:1:64:
index out of bounds: the len is 0 but the index is 1
stack backtrace:
   0: core::panicking::panic_fmt
             at /rustc/library/core/src/panicking.rs:80:14
note: Some details are omitted`,
		"thread 'main' panicked at 'boom', src/main.rs:2:5": "thread 'main' panicked at 'boom', src/main.rs:2:5",
		"TypeError: Cannot read properties of null (reading 'x')": `
~/raft/raft.js:1
TypeError: Cannot read properties of null (reading 'x')
    at Timeout.f [as _onTimeout] (/raft/raft.js:1:19)
    at listOnTimeout (node:internal/timers:581:17)`,
	} {
		found, want := scan(text)
		if got := found.gravest; got == nil || got.cause != cause || strings.Join(got.lines, "\n") != want {
			t.Errorf("%s: got %+v", cause, got)
		}
	}
}

func TestALogLineAboutAnErrorIsNoTraceback(t *testing.T) {
	found, _ := scan("Error: not the leader\n  at index 3 (term 2)\nRPCException for n2\n  at 12:30:45\nno panic: all is well\n\tterm 3")
	if found.count > 0 {
		t.Errorf("%+v", found.last)
	}
}

func TestAnEndlessRecursionKeepsItsCause(t *testing.T) {
	found, _ := scan("Traceback (most recent call last):\n" + strings.Repeat("  File \"raft.py\", line 3, in f\n", 1000) + "RecursionError: too deep")
	if got := found.last; len(got.lines) != tracebackLinesMax || got.cause != "RecursionError: too deep" {
		t.Errorf("%+v", got)
	}
}
