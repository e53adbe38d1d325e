package balance

import (
	"cmp"
	"math"
	"slices"
)

// spread places items on stores as evenly as possible, and among the most even placements finds one that is cheapest to reach. That is
// a minimum-cost flow. A greedy pass comes close to it, and cancelling negative cycles does the rest (Klein, 1967). The graph has a node
// for each store and none for the items, so it stays small. Stores are numbered from 0.
type spread struct {
	loads []int64 // by store, with what cannot move
	open  []int   // the stores that may get items, in ascending order
	items []*item
	on    [][]*item // by store
	edges [][]edge  // by source and destination: the cheapest move
}

// item has several places, each on another store: a region's voters, or the one place of its leader.
type item struct {
	at      []int
	home    []int // where a place costs nothing
	price   int64 // of any other place
	allowed []int // a part of spread.open
}

type edge struct {
	item  *item // nil: nothing can move
	price int64
}

// overload is added to the load of a store that must give up all it can, and taken from that of one that must keep all it has.
const overload = 1 << 32

// priceOn returns what a place on a store costs.
func (it *item) priceOn(store int) int64 {
	if slices.Contains(it.home, store) {
		return 0
	}
	return it.price
}

// add adds an item and counts its places.
func (s *spread) add(it *item) {
	s.items = append(s.items, it)
	for _, store := range it.at {
		s.loads[store]++
	}
}

func (s *spread) move(it *item, from, to int) {
	it.at[slices.Index(it.at, from)] = to
	s.loads[from]--
	s.loads[to]++
}

// emptiest returns the store with the least load to which an item can move, or -1.
func (s *spread) emptiest(it *item) int {
	best := -1
	for _, store := range it.allowed {
		if (best < 0 || s.loads[store] < s.loads[best]) && !slices.Contains(it.at, store) {
			best = store
		}
	}
	return best
}

// isEven reports whether the open stores differ by at most one.
func (s *spread) isEven() bool {
	least, most := int64(overload), int64(0)
	for _, store := range s.open {
		least, most = min(least, s.loads[store]), max(most, s.loads[store])
	}
	return most-least <= 1
}

// solve moves the items to their best places.
func (s *spread) solve() {
	slices.SortFunc(s.items, func(a, b *item) int { return cmp.Compare(a.price, b.price) })
	s.shed(overload/2, overload)
	var sum int64
	for _, store := range s.open {
		sum += s.loads[store]
	}
	mean := sum / int64(max(len(s.open), 1))
	s.shed(mean+1, mean+1)
	s.shed(mean, mean)

	s.on, s.edges = make([][]*item, len(s.loads)), make([][]edge, len(s.loads))
	for _, it := range s.items {
		for _, store := range it.at {
			s.on[store] = append(s.on[store], it)
		}
	}
	for cycle := s.negativeCycle(); cycle != nil; cycle = s.negativeCycle() {
		s.moveAlong(cycle)
	}
}

// shed moves the cheapest items from stores with a load above one bound to stores with a load below another.
func (s *spread) shed(above, below int64) {
	for _, it := range s.items {
		for range it.at {
			from := slices.MaxFunc(it.at, func(a, b int) int { return cmp.Compare(s.loads[a], s.loads[b]) })
			if s.loads[from] <= above {
				break
			}
			if to := s.emptiest(it); to >= 0 && s.loads[to] < below {
				s.move(it, from, to)
			}
		}
	}
}

// edgesFrom returns the cheapest move from a store to each other one.
func (s *spread) edgesFrom(from int) []edge {
	if s.edges[from] != nil {
		return s.edges[from]
	}
	edges := make([]edge, len(s.loads))
	for to := range edges {
		edges[to].price = math.MaxInt64
	}
	for _, it := range s.on[from] {
		saved := it.priceOn(from)
		for _, to := range it.allowed {
			if price := it.price - saved; price < edges[to].price && !slices.Contains(it.at, to) {
				edges[to] = edge{it, price}
			}
		}
		for _, to := range it.home {
			if _, allowed := slices.BinarySearch(it.allowed, to); allowed && -saved < edges[to].price && !slices.Contains(it.at, to) {
				edges[to] = edge{it, -saved}
			}
		}
	}
	s.edges[from] = edges
	return edges
}

// negativeCycle returns stores of which each should get an item from the next, or nil if nothing can be improved (Bellman-Ford).
//
// One more node, the hub, turns a chain of moves into a cycle. Its edges cost what the chain's ends add to the sum of the loads' squares.
// That sum is least when the loads are most even, and counts before any price.
func (s *spread) negativeCycle() []int {
	hub := len(s.loads)
	type node struct {
		squares, price int64
		previous       int
		settled        bool
	}
	nodes := make([]node, hub+1)
	for i := range nodes {
		nodes[i].previous = -1
	}
	var cycle []int
	changed := true
	relax := func(from, to int, squares, price int64) {
		squares, price = squares+nodes[from].squares, price+nodes[from].price
		if cycle != nil || squares > nodes[to].squares || squares == nodes[to].squares && price >= nodes[to].price {
			return
		}
		at := from
		for at >= 0 && at != to {
			at = nodes[at].previous
		}
		if at == to {
			for at, cycle = from, []int{to}; at != to; at = nodes[at].previous {
				cycle = append(cycle, at)
			}
		}
		nodes[to], changed = node{squares, price, from, false}, true
	}
	for changed && cycle == nil {
		changed = false
		for store, load := range s.loads {
			relax(hub, store, 1-2*load, 0)
		}
		for from := range hub {
			if nodes[from].settled {
				continue
			}
			nodes[from].settled = true
			for to, e := range s.edgesFrom(from) {
				if e.item != nil {
					relax(from, to, 0, e.price)
				}
			}
		}
		for _, store := range s.open {
			relax(store, hub, 1+2*s.loads[store], 0)
		}
	}
	return cycle
}

func (s *spread) moveAlong(cycle []int) {
	var outdated []int
	for i, to := range cycle {
		from := cycle[(i+1)%len(cycle)]
		if max(from, to) == len(s.loads) {
			continue // the hub
		}
		it := s.edges[from][to].item
		s.move(it, from, to)
		position := slices.Index(s.on[from], it)
		s.on[from], s.on[to] = slices.Delete(s.on[from], position, position+1), append(s.on[to], it)
		outdated = append(append(outdated, from), it.at...)
	}
	for _, store := range outdated {
		s.edges[store] = nil
	}
}
