package rules

import (
	"fmt"
	"slices"

	"raftplay/internal/ownraft/trace"
)

// Contradiction is two answers to one request that cannot both be true. A client takes only one, so that alone breaks no rule.
type Contradiction struct {
	// Request has the function, the key and the values that were asked for.
	Request       trace.Operation
	First, Second Answer
}

// Answer is what a node has said about a request. A node that passes it on has no Answer of its own.
type Answer struct {
	// Seq is the event at which Node gave it.
	Seq, Node int
	Result    trace.Result
	// Value is what a read has returned, and Code the number of an error.
	Value string
	Code  int
}

// Contradicts reports whether one answer is a success, and the other promises something else.
func (a Answer) Contradicts(other Answer) bool {
	definite := a.Result != trace.Indefinite && other.Result != trace.Indefinite
	succeeds := a.Result == trace.Done || other.Result == trace.Done
	return definite && succeeds && (a.Result != other.Result || a.Value != other.Value)
}

func (a Answer) describe() string {
	switch {
	case a.Code != 0:
		return fmt.Sprintf("the error %d", a.Code)
	case a.Result != trace.Done:
		return "no value"
	case a.Value != "":
		return fmt.Sprintf("the value %v", a.Value)
	}
	return "a success"
}

// Describe returns a sentence.
func (c *Contradiction) Describe(nodes []string) string {
	request, first, second := describeRequest(&c.Request), c.First.describe(), c.Second.describe()
	if c.First.Node == c.Second.Node {
		return fmt.Sprintf("%s answered %s more than once: first with %s, and then with %s.", nodes[c.First.Node], request, first, second)
	}
	return fmt.Sprintf("%s answered %s with %s, and then %s answered the same request with %s.",
		nodes[c.First.Node], request, first, nodes[c.Second.Node], second)
}

// Precede returns a violation of linearizability that begins with the contradiction, which is closer to the mistake.
func (c *Contradiction) Precede(v Violation, nodes []string) *Violation {
	v.Contradiction = c.Describe(nodes)
	others := slices.DeleteFunc(slices.Clone(v.Evidence), func(e Evidence) bool { return e.Seq == c.First.Seq || e.Seq == c.Second.Seq })
	request := describeRequest(&c.Request)
	v.Evidence = InOrder(append(others,
		Evidence{c.First.Seq, fmt.Sprintf("%s is answered with %s", request, c.First.describe())},
		Evidence{c.Second.Seq, fmt.Sprintf("%s is answered again, with %s", request, c.Second.describe())},
	))
	return &v
}
