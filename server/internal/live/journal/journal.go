// Package journal keeps the rare events of a live store, with or without a viewer. docs/decisions/journal.md has the reasons.
//
//	journal.go   a store's journal: in memory, and written to a file in the background
//	frames.go    the format of that file
//	reserve.go   what survives a full disk, and when the store last ran
//	trim.go      what gives way when a journal is full
//	recorder.go  which of a store's events become records
//	contacts.go  when another store counts as silent
//	copy.go      a reader's copy of a journal, and the difference between their clocks
//	reader.go    keeps the copies of all stores up to date
package journal

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sort"
	"sync"
	"time"

	journalpb "raftplay/core/pb/journalpb/v1"
	"raftplay/internal/wait"
)

const (
	// BytesMax is the size at which a journal is trimmed to trimmedBytes.
	BytesMax     = 3 << 20
	trimmedBytes = 2 << 20
	// heldBytesMax bounds the memory while the disk hangs, because nothing is trimmed then.
	heldBytesMax = 2 * BytesMax
	// responseBytesMax is well below gRPC's limit on a message.
	responseBytesMax = 512 << 10

	// writeInterval is the least time between two writes, so that an election shares one sync. A crash loses what is newer.
	writeInterval = 200 * time.Millisecond
	// retryInterval is the pause after a write has failed.
	retryInterval = 5 * time.Second
	// closeWait is how long a store that stops waits for its journal.
	closeWait = 2 * time.Second

	// ClockInterval is how often a journal looks at the clocks, so a pause may begin that much later than its record says.
	ClockInterval = 250 * time.Millisecond
	// pauseMicrosMin is how late that look must be to count as a pause of the process, and jumpMicrosMin how far the time of day must jump.
	pauseMicrosMin = 900_000
	jumpMicrosMin  = 1_000_000
	// HeartbeatInterval is how often a reader gets a response without records.
	HeartbeatInterval = 500 * time.Millisecond
)

// File is where a journal is kept. One goroutine uses it.
type File interface {
	// Load returns the content, which is empty if there is no file.
	Load(bytesMax int64) ([]byte, error)
	// Append follows a Load or a Replace that has succeeded.
	Append(data []byte, sync bool) error
	// Replace is atomic and durable.
	Replace(data []byte) error
	Close() error
}

// Config says whose journal it is.
type Config struct {
	ClusterID, StoreID, DiskID, Incarnation uint64
	Version                                 string
	// File may be nil. The journal then ends with the process.
	File File
	// Reserve may be nil. BootID changes whenever the machine starts, or is empty.
	Reserve Reserve
	BootID  string
	// Elapsed reads a clock that is never set. It defaults to Go's monotonic one.
	Elapsed func() time.Duration
	// Wall reads the time of day. It defaults to time.Now.
	Wall func() time.Time
	// Logger may be nil.
	Logger *slog.Logger
}

// Journal is safe for concurrent use. Only Open and Close wait for the disk. A nil Journal ignores all records.
type Journal struct {
	cfg Config
	// zeroMicros is the journal's clock when Elapsed is 0.
	zeroMicros int64
	cancel     context.CancelFunc
	done       chan struct{}
	unwritten  wait.Signal

	mu sync.Mutex
	// frames only grows, until it is replaced, so parts of it can be used without the mutex.
	frames     []byte
	index      []position
	lastNumber uint64
	// saved is the last record that the file is known to have.
	saved position
	// awakeMicros is when the process was last seen to run. isPaused says that the store pretends not to.
	awakeMicros int64
	isPaused    bool
	// mustSync says that a record other than counts has not been written.
	mustSync bool
	// isOverfull says that a record was refused since the last one that was added.
	isOverfull   bool
	isKilled     bool
	writeProblem string
	// grown is closed and replaced when there are new records.
	grown chan struct{}

	// The file has frames up to writtenBytes, unless it has to be replaced. Both belong to the goroutine that writes.
	writtenBytes int
	mustReplace  bool
}

// position says where a record ends in the frames.
type position struct {
	incarnation, number uint64
	end                 int
}

// Open loads a journal and records the start of its store. It cannot fail: what it cannot read is marked as a gap.
func Open(cfg Config) *Journal {
	opened := time.Now()
	if cfg.Elapsed == nil {
		cfg.Elapsed = func() time.Duration { return time.Since(opened) }
	}
	if cfg.Wall == nil {
		cfg.Wall = time.Now
	}
	cfg.Logger = cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler))
	j := &Journal{cfg: cfg, done: make(chan struct{}), unwritten: wait.NewSignal(), grown: make(chan struct{})}
	j.zeroMicros = cfg.Wall().UnixMicro() - cfg.Elapsed().Microseconds()
	loss := j.load()
	j.saved = lastPosition(j.index)
	start := &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_START, Text: cfg.Version}
	loss = cmp.Or(loss, j.loadReserve(start))
	j.awakeMicros = j.Now()
	j.Add(start)
	if loss != "" {
		cfg.Logger.Warn("a part of the journal is lost; the store's data is not affected", "store", cfg.StoreID, "reason", loss)
		j.Add(&journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_GAP, Text: loss})
	}
	ctx, cancel := context.WithCancel(context.Background())
	j.cancel = cancel
	go j.watchClocks(ctx)
	written := make(chan struct{})
	go func() {
		defer close(written)
		j.keepWritten(ctx)
	}()
	go func() {
		defer close(j.done)
		j.keepReserve(written)
	}()
	return j
}

// load returns why some of the file is lost, or "".
func (j *Journal) load() (loss string) {
	if j.cfg.File == nil {
		return ""
	}
	data, err := j.cfg.File.Load(heldBytesMax + frameBytesMax)
	if err != nil {
		j.mustReplace = true
		return fmt.Sprintf("its file could not be read: %v", err)
	}
	all, damage := Decode(data)
	// A journal that was copied from another folder may be ahead of this store.
	records := ascending(all, j.cfg.Incarnation)
	j.frames, j.index = encodeAll(records)
	j.writtenBytes = len(j.frames)
	j.mustReplace = len(j.frames) != len(data)
	if damage == Damaged || len(records) < len(all) {
		return "its file was damaged"
	}
	return ""
}

// ascending returns the records that follow their predecessors, and are from before a start.
func ascending(all []*journalpb.Record, incarnation uint64) (records []*journalpb.Record) {
	var last position
	for _, r := range all {
		if r.Incarnation < incarnation && last.isBefore(r.Incarnation, r.Number) {
			last = position{incarnation: r.Incarnation, number: r.Number}
			records = append(records, r)
		}
	}
	return records
}

func (p position) isBefore(incarnation, number uint64) bool {
	return p.incarnation < incarnation || p.incarnation == incarnation && p.number < number
}

func encodeAll(records []*journalpb.Record) (frames []byte, index []position) {
	index = make([]position, len(records))
	for i, r := range records {
		frames = appendFrame(frames, r)
		index[i] = position{r.Incarnation, r.Number, len(frames)}
	}
	return frames, index
}

// Now returns the time on the journal's clock.
func (j *Journal) Now() int64 {
	if j == nil {
		return 0
	}
	return j.zeroMicros + j.cfg.Elapsed().Microseconds()
}

// Add numbers a record, and gives it the present time. It never waits for the disk.
func (j *Journal) Add(r *journalpb.Record) {
	if j == nil {
		return
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.noticePause()
	j.add(r)
}

// noticePause records a pause that has just ended. It precedes each record and each response, which
// would otherwise prove that the process has run all the time. The caller holds the mutex.
func (j *Journal) noticePause() {
	before := j.awakeMicros
	j.awakeMicros = j.Now()
	if j.awakeMicros-before >= pauseMicrosMin {
		j.add(&journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_PAUSE, SinceMicros: before})
	}
}

// Pause makes the journal seem like that of a suspended process, until resume is called.
func (j *Journal) Pause() (resume func()) {
	if j == nil {
		return func() {}
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.isPaused = true
	since := j.Now()
	return func() {
		j.mu.Lock()
		defer j.mu.Unlock()
		j.isPaused = false
		j.add(&journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_PAUSE, SinceMicros: since})
	}
}

// awaitResume returns when the journal is not paused, or with an error if ctx ends before.
func (j *Journal) awaitResume(ctx context.Context) error {
	for {
		j.mu.Lock()
		isPaused, grown := j.isPaused, j.grown
		j.mu.Unlock()
		if !isPaused {
			return nil
		}
		select {
		case <-grown:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

func (j *Journal) add(r *journalpb.Record) {
	if len(j.frames) > heldBytesMax {
		j.isOverfull = true
		return
	}
	if j.isOverfull {
		j.isOverfull = false
		j.append(&journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_GAP, Text: "events came faster than they could be written"})
	}
	j.append(r)
	close(j.grown)
	j.grown = make(chan struct{})
	j.unwritten.Notify()
}

func (j *Journal) append(r *journalpb.Record) {
	j.lastNumber++
	r.Incarnation, r.Number = j.cfg.Incarnation, j.lastNumber
	r.Micros = j.Now()
	j.frames = appendFrame(j.frames, r)
	j.index = append(j.index, position{r.Incarnation, r.Number, len(j.frames)})
	j.mustSync = j.mustSync || r.Kind != journalpb.RecordKind_RECORD_KIND_COUNTS
}

// watchClocks records when the process has not run, and when the time of day is set.
func (j *Journal) watchClocks(ctx context.Context) {
	ahead := int64(0)
	for wait.Sleep(ctx, ClockInterval) {
		j.mu.Lock()
		j.noticePause()
		j.mu.Unlock()
		now, wall := j.Now(), j.cfg.Wall().UnixMicro()
		if change := wall - now - ahead; max(change, -change) >= jumpMicrosMin {
			ahead = wall - now
			j.Add(&journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_CLOCK, WallMicros: wall})
		}
	}
}

// keepWritten trims and writes the journal until ctx ends, and then once more.
func (j *Journal) keepWritten(ctx context.Context) {
	for ctx.Err() == nil {
		select {
		case <-j.unwritten:
		case <-ctx.Done():
		}
		pause := writeInterval
		if !j.write() {
			pause = retryInterval
			j.unwritten.Notify()
		}
		wait.Sleep(ctx, pause)
	}
	j.write()
	if j.cfg.File != nil {
		_ = j.cfg.File.Close() // All that matters has been synced.
	}
}

// write brings the file up to date, and reports whether that has worked.
func (j *Journal) write() bool {
	j.trim()
	j.mu.Lock()
	frames, mustSync, isKilled := j.frames, j.mustSync, j.isKilled
	last := lastPosition(j.index)
	j.mustSync = false
	j.mu.Unlock()

	var err error
	switch {
	case j.cfg.File == nil || isKilled:
	case j.mustReplace:
		err = j.cfg.File.Replace(frames)
	case len(frames) > j.writtenBytes:
		err = j.cfg.File.Append(frames[j.writtenBytes:], mustSync)
	}
	// An append that has failed may have written a part.
	j.writtenBytes, j.mustReplace = len(frames), err != nil
	j.noteWrite(last, err)
	return err == nil
}

// noteWrite takes the result of writing the records up to last.
func (j *Journal) noteWrite(last position, err error) {
	problem := ""
	if err != nil {
		problem = cutText(err.Error())
	}
	j.mu.Lock()
	isNew := j.writeProblem == "" && problem != ""
	j.writeProblem = problem
	if err == nil {
		j.saved = last
	}
	j.mu.Unlock()
	if isNew {
		j.cfg.Logger.Warn("the journal cannot be written, so a restart may lose its newest events", "store", j.cfg.StoreID, "reason", problem)
	}
}

// trim makes room if the journal is full. Records can be added meanwhile.
func (j *Journal) trim() {
	j.mu.Lock()
	full, count := j.frames, len(j.index)
	j.mu.Unlock()
	if len(full) <= BytesMax {
		return
	}
	records, _ := Decode(full)
	frames, index := encodeAll(Trim(records, trimmedBytes))

	j.mu.Lock()
	defer j.mu.Unlock()
	for _, added := range j.index[count:] {
		added.end += len(frames) - len(full)
		index = append(index, added)
	}
	j.frames = append(frames, j.frames[len(full):]...)
	j.index = index
	j.mustReplace = true
}

// Close writes the last records, unless the disk takes too long.
func (j *Journal) Close() {
	if j == nil {
		return
	}
	j.cancel()
	select {
	case <-j.done:
	case <-time.After(closeWait):
	}
}

// Kill is Close as after kill -9: nothing more is written.
func (j *Journal) Kill() {
	if j == nil {
		return
	}
	j.mu.Lock()
	j.isKilled = true
	j.mu.Unlock()
	j.Close()
}

// Serve sends a reader the records that it lacks, and then new ones, until ctx ends or send fails. The first response has no records, so
// that it measures the clock with little delay. The reader still gets what was added before ctx ended.
func (j *Journal) Serve(ctx context.Context, request *journalpb.ReadRequest, send func(*journalpb.ReadResponse) error) error {
	if err := j.awaitResume(ctx); err != nil {
		return err
	}
	first := j.emptyResponse()
	last := position{incarnation: request.GetIncarnation(), number: request.GetNumber()}
	if request.GetDiskId() != j.cfg.DiskID || j.endsBefore(last) {
		first.IsOtherJournal, last = true, position{}
	}
	if err := send(first); err != nil {
		return err
	}
	for {
		if err := j.awaitResume(ctx); err != nil {
			return err
		}
		isLast := ctx.Err() != nil
		response := j.emptyResponse()
		grown := j.fill(response, &last)
		if err := send(response); err != nil || isLast {
			return cmp.Or(err, context.Cause(ctx))
		}
		if response.IsComplete {
			awaitRecords(ctx, grown)
		}
	}
}

// gatherInterval lets the records of one election share a response.
const gatherInterval = 20 * time.Millisecond

func awaitRecords(ctx context.Context, grown <-chan struct{}) {
	select {
	case <-grown:
		wait.Sleep(ctx, gatherInterval)
	case <-time.After(HeartbeatInterval):
	case <-ctx.Done():
	}
}

// endsBefore reports whether a reader has a record that the journal has not made yet. The store then
// runs from an old copy of its data.
func (j *Journal) endsBefore(last position) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	newest := position{incarnation: j.cfg.Incarnation, number: j.lastNumber}
	return newest.isBefore(last.incarnation, last.number)
}

func (j *Journal) emptyResponse() *journalpb.ReadResponse {
	return &journalpb.ReadResponse{
		ClusterId: j.cfg.ClusterID, StoreId: j.cfg.StoreID, DiskId: j.cfg.DiskID, Incarnation: j.cfg.Incarnation,
		NowMicros: j.Now(), WallMicros: j.cfg.Wall().UnixMicro(),
	}
}

// fill adds the records after last to a response, and moves last. The channel is closed when there are more.
func (j *Journal) fill(response *journalpb.ReadResponse, last *position) <-chan struct{} {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.noticePause()
	from := sort.Search(len(j.index), func(i int) bool { return last.isBefore(j.index[i].incarnation, j.index[i].number) })
	begin := 0
	if from > 0 {
		begin = j.index[from-1].end
	}
	to := sort.Search(len(j.index), func(i int) bool { return j.index[i].end > begin+responseBytesMax })
	if to > from {
		*last = j.index[to-1]
		response.Records = slices.Clip(j.frames[begin:last.end])
	}
	response.IsComplete = to == len(j.index)
	response.WriteProblem = j.writeProblem
	return j.grown
}
