// Package gateway shows a live cluster as a session of the session protocol (docs/protocol.md). It watches every store, puts
// their events into one causal order, and serves any number of viewers, for whom no store ever waits.
//
// # From the stores to the log
//
// A Gateway watches the stores while it has viewers, or has to remember for them. Each store has a connection (store_connection.go) that feeds the merger
// (causal_order.go). The merger keeps the order of each store, lets no message arrive before it was sent, and translates the
// stores' clocks and IDs (translate.go). A message whose arrival no store reports counts as lost (in_flight.go). The merged events
// look like those of a simulation. They update the state of the cluster (core/event) and go into one log of bounded size
// (event_log.go).
//
// # From the log to the viewers
//
// A viewer is a position in that log, so that two hundred viewers share one copy, and an idle viewer costs nothing. A viewer that
// is too slow for the log continues from a keyframe and is told how many events it has missed. For keyframes (keyframe.go), the
// stores are asked for their states, at most four times a second for all viewers together. When there are more events than
// viewers can be shown, all viewers are shown the same part of each second, and the stores are asked for no more than that
// (sampling.go).
//
// # Many regions
//
// Beside the events, viewers get an overview of all regions each second (overview.go). In a cluster of many regions, the stores send
// states and events only for those that viewers show (selection.go).
//
// # The history
//
// A gateway that remembers reads the journals of the stores all the time (memory.go), and makes the records itself for stores that keep
// none (observer.go). Package history builds the history from these records. Viewers get its entries with their frames, and ask for replays (history.go). The
// journals also have the counters of the last hour (history_points.go).
//
// # Actions
//
// Operators act through the Operator, the Host and the Load of the Config (operator_actions.go). The stores know nothing of that, so the gateway
// itself tells viewers about faults of links and disks (settings.go), pauses (hosted_stores.go) and the load (load.go).
//
// # Locks
//
// A watch is everything above, from the first viewer to the last. Its mutex is held only for moments, and never while waiting for a
// store, an operator or a viewer. The order of locking is Gateway.operating, Gateway, Session, watch, memory.
package gateway
