package node

// registerer is always nil: a store in a browser has no metrics for Prometheus, whose client would make it much larger.
type registerer any

func (n *Node) registerMetrics() (unregister func(), err error) { return func() {}, nil }
