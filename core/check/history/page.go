package history

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// Annotation is an interval on porcupine's page, in the same row as all others with its tag.
type Annotation struct {
	Tag        string
	Start, End uint64 // sequence numbers of events
	Text       string
	Colour     string // of CSS
}

// pageCallsMax limits porcupine's page, which can need memory for the square of the number of calls.
const pageCallsMax = 1_000

// ErrPageTooLarge is wrapped by errors about histories that porcupine's page cannot show.
var ErrPageTooLarge = errors.New("this is too much for porcupine's page")

// WritePage checks a history as Check does, and writes porcupine's page about it: the calls of each client, and the order that explains
// their responses, or how far one can get. Times on the page are sequence numbers of events. describe returns a call and its response
// in a few words.
func WritePage(out io.Writer, h *sessionpb.History, annotations []Annotation, describe func(Call) string) error {
	all, _ := allCallsOf(h)
	if len(all) > pageCallsMax {
		return fmt.Errorf("%w: it shows up to %d operations, and these are %d", ErrPageTooLarge, pageCallsMax, len(all))
	}
	calls, processes, last := map[*call]Call{}, processesOf(all), int64(0)
	for i, c := range all {
		calls[c] = c.export(processes[i])
		last = max(last, c.start, endOf(c.last))
	}
	for _, a := range annotations {
		last = max(last, int64(a.End))
	}
	var operations []porcupine.Operation
	for _, g := range groupByKeys(slices.DeleteFunc(slices.Clone(all), func(c *call) bool { return c.refused })) {
		group := newPageGroup(g)
		for _, t := range group.transactions {
			operations = append(operations, porcupine.Operation{
				ClientId: calls[t.call].Process, Input: pageCall{group, t}, Call: t.start, Return: min(t.until, last+1),
			})
			delete(calls, t.call)
		}
	}
	model := pageModel(func(t *transaction) string { return describe(t.call.export(0)) })
	_, info := porcupine.CheckOperationsVerbose(model, operations, 0)
	for _, orders := range info.PartialLinearizations() {
		// porcupine returns them in a random order.
		slices.SortFunc(orders, func(a, b []int) int { return cmp.Or(cmp.Compare(len(b), len(a)), slices.Compare(a, b)) })
	}
	for _, o := range operations {
		group := o.Input.(pageCall).pageGroup
		if group.exhausted {
			return fmt.Errorf("%w: the operations have too many possible orders to check them", ErrPageTooLarge)
		}
		// The page repeats the steps of the orders.
		group.bounds = bounds{stepsMax: math.MaxUint64, bytesMax: math.MaxUint64}
	}
	info.AddAnnotations(pageAnnotations(all, calls, annotations, last, describe))
	return porcupine.Visualize(model, info, out)
}

// pageAnnotations returns the annotations, and the calls that the check leaves out because no response depends on them.
func pageAnnotations(all []*call, left map[*call]Call, annotations []Annotation, last int64, describe func(Call) string) []porcupine.Annotation {
	var shown []porcupine.Annotation
	for _, c := range all {
		if of, found := left[c]; found {
			end := last + 1
			if of.Outcome != Unknown {
				end = endOf(c.last)
			}
			shown = append(shown, porcupine.Annotation{
				ClientId: of.Process, Start: c.start, End: end, Description: describe(of), Details: "No response depends on it.", BackgroundColor: "#ddd",
			})
		}
	}
	for _, a := range annotations {
		shown = append(shown, porcupine.Annotation{
			Tag: a.Tag, Start: int64(a.Start), End: int64(a.End), Description: a.Text, Details: a.Text, BackgroundColor: a.Colour,
		})
	}
	return shown
}

// pageGroup is the search of a group of keys, with the texts of its keys and values by number.
type pageGroup struct {
	*search
	keys, values []string
}

func newPageGroup(g *keyGroup) *pageGroup {
	s := newSearch(g, defaultBounds())
	group := &pageGroup{search: s, values: make([]string, len(s.in.values)+int(unobserved)+1)}
	for _, key := range g.keys {
		group.keys = append(group.keys, keyText(key))
	}
	group.values[unobserved] = "a value that nobody read"
	for bytes, v := range s.in.values {
		group.values[v] = raftcmdpb.Quote([]byte(bytes))
	}
	return group
}

type pageCall struct {
	*pageGroup
	*transaction
}

// pageState is a state of a group, which is nil at the start.
type pageState struct {
	*pageGroup
	at *node
}

func pageModel(describe func(*transaction) string) porcupine.Model {
	return porcupine.Model{
		Partition: func(operations []porcupine.Operation) [][]porcupine.Operation {
			var groups [][]porcupine.Operation // Those of a group follow each other.
			for i, o := range operations {
				if i == 0 || o.Input.(pageCall).pageGroup != operations[i-1].Input.(pageCall).pageGroup {
					groups = append(groups, nil)
				}
				groups[len(groups)-1] = append(groups[len(groups)-1], o)
			}
			return groups
		},
		Init: func() any { return pageState{} },
		Step: func(state, input, _ any) (bool, any) {
			group, at := input.(pageCall).pageGroup, state.(pageState).at
			if at == nil {
				at = group.initial()
			}
			next := group.step(at, input.(pageCall).transaction)
			return next != nil, pageState{group, next}
		},
		Equal:             func(a, b any) bool { return a.(pageState).at.same(b.(pageState).at) },
		Hash:              func(state any) uint64 { return state.(pageState).at.hash() },
		DescribeOperation: func(input, _ any) string { return describe(input.(pageCall).transaction) },
		DescribeState:     func(state any) string { return escapeHTML(state.(pageState).String()) },
	}
}

// escapeHTML exists because package html would add its table of entities to the page's WebAssembly, even unused.
func escapeHTML(text string) string {
	return strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;").Replace(text)
}

// String lists the keys that exist.
func (p pageState) String() string {
	var keys []string
	for i, v := range p.states[p.at.state] {
		if v != absent {
			keys = append(keys, p.keys[i]+" = "+p.values[v])
		}
	}
	if len(keys) == 0 {
		return "no keys"
	}
	return strings.Join(keys, ", ")
}
