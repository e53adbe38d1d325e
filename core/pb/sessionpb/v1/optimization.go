package sessionpb

import "slices"

// Uses reports whether the stores of a run are to use an optimization.
func (o *RaftOptions) Uses(optimization Optimization) bool {
	return o.GetLive() || slices.Contains(o.GetOptimizations(), optimization)
}

// Optimizations returns all optimizations, in the order of their numbers.
func Optimizations() (all []Optimization) {
	for number := 1; number < len(Optimization_name); number++ {
		all = append(all, Optimization(number))
	}
	return all
}
