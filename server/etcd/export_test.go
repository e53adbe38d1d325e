package etcd

// Measurements returns how many measurements of a member's metrics are kept.
func (c *Cluster) Measurements(name string) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, m := range c.members {
		if m.name == name {
			return len(m.last.measured)
		}
	}
	return 0
}
