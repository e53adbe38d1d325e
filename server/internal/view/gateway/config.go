package gateway

import (
	"log/slog"
	"time"

	"raftplay/internal/files/recordingfile"
	"raftplay/server/internal/live/bounds"
)

// Config configures a Gateway.
type Config struct {
	Cluster Cluster
	// Embedded says that the cluster runs in this process.
	Embedded bool
	// Operator may be nil: nobody can then crash stores or cut links.
	Operator Operator
	// Host and Load may be nil. Both need an Operator.
	Host Host
	Load Load
	// StartAfresh, if set, begins to replace the cluster by an empty one, or says why it cannot. Whoever does that closes the gateway.
	StartAfresh func() error
	// Hidden is set if the cluster is of another program, which takes no commands: a sentence about what cannot be seen of it. Stores
	// may also say so themselves.
	Hidden string
	// ReportsHealth lets viewers see what `raftplay ctl status` would say. Its advice is for operators.
	ReportsHealth bool
	// Remembers lets viewers see what happened before they came. The gateway then reads the journals of the stores from Open on, and watches
	// those that keep none.
	Remembers bool
	// Version is the version of raftplay that viewers are told.
	Version string
	// Logger may be nil.
	Logger *slog.Logger
	// Limits that are zero get their defaults.
	Limits Limits
	// Now defaults to time.Now.
	Now func() time.Time
}

// Limits bound the resources and delays of a Gateway.
type Limits struct {
	StoresMax int
	// ViewersMax applies to the sessions of Gateway.Open, and separately to those of Gateway.Watch.
	ViewersMax int

	// EventsPerSecondMax is how many events one viewer is shown. The stores are asked for no more than this in total, once it
	// is known how many events each of them has.
	EventsPerSecondMax int
	FrameEventsMax     int
	FrameBytesMax      int // encoded events of one frame

	// LogEventsMax and LogBytesMax (encoded) bound how far a viewer may fall behind.
	LogEventsMax int
	LogBytesMax  int

	InFlightMax   int // messages sent whose arrival is not known yet
	OperationsMax int // commands whose result is not known yet
	HeldEventsMax int // events of one store that wait for those of others

	CommandsPerSecondMax int // per viewer
	CommandsWaitingMax   int // per viewer

	// FrameWait is how long a request waits for something to happen, FrameInterval the minimum time between two frames of a
	// viewer.
	FrameWait     time.Duration
	FrameInterval time.Duration
	// FramesPerSecondMax is the total for all viewers. With more viewers, each gets fewer frames, and waits longer when nothing
	// happens, but never longer than FrameWaitMax.
	FramesPerSecondMax int
	FrameWaitMax       time.Duration
	// FirstFrameWait is how long a viewer's first frame waits for the states of the stores.
	FirstFrameWait time.Duration

	// SenderWait is how long the arrival of a message waits for its sender to report that it was sent.
	SenderWait time.Duration
	// OrderWait is how long an event waits for earlier events of other stores.
	OrderWait time.Duration
	// LostAfter is how long after its sending a message counts as lost if no store has reported its arrival. One that
	// waits on a slow link has longer.
	LostAfter time.Duration
	// RoundInterval is the minimum time between two rounds of state reports, RoundWait how long a round waits for one store.
	RoundInterval time.Duration
	RoundWait     time.Duration
	// Linger is how long the stores are still watched after the last viewer has left.
	Linger time.Duration
	// LoadLinger is how long the load continues after the last operator has left, so that it survives a reload of the page.
	LoadLinger time.Duration
	// IdleMax is how long a viewer may send no request.
	IdleMax time.Duration
	// CommandWait is the timeout of a command.
	CommandWait time.Duration
	// SilenceMax is how long a store may send nothing before it counts as unreachable. Stores send metrics every second.
	SilenceMax time.Duration
	// BackoffMin and BackoffMax bound the pause between two attempts to connect to a store.
	BackoffMin, BackoffMax time.Duration
}

const loadLingerMicros = 5_000_000

// DefaultLimits returns the limits that apply where a Config sets none.
func DefaultLimits() Limits {
	return Limits{
		StoresMax: recordingfile.StoresMax, ViewersMax: 1_000,
		EventsPerSecondMax: 5_000, FrameEventsMax: 5_000, FrameBytesMax: 1 << 20,
		LogEventsMax: 32_768, LogBytesMax: 16 << 20,
		InFlightMax: recordingfile.InFlightMax, OperationsMax: recordingfile.OperationsMax, HeldEventsMax: 20_000,
		CommandsPerSecondMax: 50, CommandsWaitingMax: 16,
		FrameWait: 250 * time.Millisecond, FrameInterval: time.Second / 30, FramesPerSecondMax: 400, FrameWaitMax: time.Second, FirstFrameWait: 1500 * time.Millisecond,
		SenderWait: 250 * time.Millisecond, OrderWait: 50 * time.Millisecond, LostAfter: 3 * time.Second,
		RoundInterval: 250 * time.Millisecond, RoundWait: time.Second,
		Linger: 5 * time.Second, LoadLinger: loadLingerMicros * time.Microsecond, IdleMax: 30 * time.Second, CommandWait: 15 * time.Second, SilenceMax: 5 * time.Second,
		BackoffMin: 100 * time.Millisecond, BackoffMax: time.Second,
	}
}

func (l Limits) withDefaults() Limits { return bounds.WithDefaults(l, DefaultLimits()) }
