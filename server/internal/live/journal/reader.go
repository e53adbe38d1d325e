package journal

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	journalpb "raftplay/core/pb/journalpb/v1"
	"raftplay/internal/wait"
)

const (
	// silenceMax is how long a store may send nothing before its journal counts as missing.
	silenceMax = 6 * HeartbeatInterval
	// The pause between two attempts to read a journal grows from backoffMin to backoffMax.
	backoffMin = 100 * time.Millisecond
	backoffMax = time.Second
)

// ErrNotKept says that a store keeps no journal.
var ErrNotKept = errors.New("it keeps no journal")

// ErrNoAnswer says that a store is down, or cannot be reached.
var ErrNoAnswer = errors.New("there is no answer")

// ErrRefused is an ErrNoAnswer of a store whose address refuses connections.
var ErrRefused = fmt.Errorf("%w", ErrNoAnswer)

var (
	// errSilent differs from the error of a broken connection only in when the store has stopped answering.
	errSilent = fmt.Errorf("%w", ErrNoAnswer)
	errUnread = errors.New("it has not been read yet")
)

// ReaderConfig says how a Reader gets at the journals.
type ReaderConfig struct {
	// Read calls receive for each response of a store, until it fails. It is called again then.
	Read      func(ctx context.Context, storeID uint64, request *journalpb.ReadRequest, receive func(*journalpb.ReadResponse)) error
	StoresMax int
	// Now returns the time of day.
	Now func() time.Time
	// IsCommand says that the reader is a command, not a server.
	IsCommand bool
}

// Reader keeps copies of the journals of all stores up to date. It is safe for concurrent use.
type Reader struct {
	// News is notified when anything but counts has changed.
	News wait.Signal

	cfg     ReaderConfig
	ctx     context.Context
	cancel  context.CancelFunc
	readers sync.WaitGroup

	mu       sync.Mutex
	stores   map[uint64]*readStore
	observed map[uint64]*Copy
}

type readStore struct {
	Copy
	// err is why the last attempt has failed, or nil while the store answers.
	err        error
	answeredAt time.Time
	isLost     bool
}

// NewReader returns a reader of no stores. The caller closes it.
func NewReader(cfg ReaderConfig) *Reader {
	r := &Reader{News: wait.NewSignal(), cfg: cfg, stores: map[uint64]*readStore{}, observed: map[uint64]*Copy{}}
	r.ctx, r.cancel = context.WithCancel(context.Background())
	return r
}

// Close ends the reading. The copies stay.
func (r *Reader) Close() {
	r.mu.Lock()
	r.cancel()
	r.mu.Unlock()
	r.readers.Wait()
}

// AddStores begins to read those that are new. Their responses name the others.
func (r *Reader) AddStores(storeIDs ...uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, id := range storeIDs {
		if id != 0 && r.stores[id] == nil && len(r.stores) < r.cfg.StoresMax && r.ctx.Err() == nil {
			s := &readStore{Copy: Copy{StoreID: id, Problem: errUnread.Error()}}
			r.stores[id] = s
			r.readers.Go(func() { r.keepReading(id, s) })
		}
	}
}

func (r *Reader) keepReading(storeID uint64, s *readStore) {
	backoff := wait.Backoff{Min: backoffMin, Max: backoffMax}
	for {
		began := time.Now()
		err := r.read(storeID, s)
		if r.ctx.Err() != nil {
			return
		}
		r.fail(s, err)
		if !wait.Sleep(r.ctx, backoff.Next(time.Since(began))) {
			return
		}
	}
}

func (r *Reader) read(storeID uint64, s *readStore) error {
	ctx, cancel := context.WithCancelCause(r.ctx)
	defer cancel(nil)
	silence := time.AfterFunc(silenceMax, func() { cancel(errSilent) })
	defer silence.Stop()
	r.mu.Lock()
	request := s.Request()
	r.mu.Unlock()
	err := r.cfg.Read(ctx, storeID, request, func(response *journalpb.ReadResponse) {
		silence.Reset(silenceMax)
		r.AddStores(response.GetStoreIds()...)
		r.receive(s, response)
	})
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

func (r *Reader) receive(s *readStore, response *journalpb.ReadResponse) {
	now := r.cfg.Now()
	records, _ := Decode(response.GetRecords()) // The store has checked them.
	r.mu.Lock()
	defer r.mu.Unlock()
	s.err, s.answeredAt = nil, now
	if losses := r.observed[0]; losses != nil && response.GetIsOtherJournal() && s.diskID != 0 {
		// They were those of another store with this id.
		losses.Records = slices.DeleteFunc(slices.Clone(losses.Records), func(r *journalpb.Record) bool { return r.GetOtherStore() == s.StoreID })
		s.isLost = false
	}
	if s.isLost {
		s.isLost = false
		r.observe(0, &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_LINK_BACK, OtherStore: s.StoreID}, now.UnixMicro())
	}
	if s.Receive(response, records, now.UnixMicro()) {
		r.News.Notify()
	}
}

func (r *Reader) fail(s *readStore, err error) {
	now := r.cfg.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	if errors.Is(err, ErrRefused) {
		if s.FirstRefusalMicros == 0 {
			s.FirstRefusalMicros = now.UnixMicro()
			r.News.Notify()
		}
		s.LastRefusalMicros = now.UnixMicro()
	}
	// No journal says when the last running store went down.
	if hasAnswered := s.err == nil && !s.answeredAt.IsZero(); hasAnswered {
		since := now
		if errors.Is(err, errSilent) {
			since = s.answeredAt
		}
		s.isLost = true
		lost := &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_LINK_LOST, OtherStore: s.StoreID, SinceMicros: since.UnixMicro()}
		r.observe(0, lost, now.UnixMicro())
	}
	// Which error a store that is down gives changes from one attempt to the next. A store without a journal keeps none while it is down.
	if s.err == nil || errors.Is(err, ErrNotKept) && !errors.Is(s.err, ErrNotKept) {
		s.err, s.Problem = err, cutText(err.Error())
		r.News.Notify()
	}
}

// Observe records what the caller has seen of a store at a time of day, or with the store 0, of its connections to the stores.
func (r *Reader) Observe(storeID uint64, record *journalpb.Record, micros int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.observe(storeID, record, micros)
}

func (r *Reader) observe(storeID uint64, record *journalpb.Record, micros int64) {
	if r.observed[storeID] == nil {
		r.observed[storeID] = &Copy{StoreID: storeID, IsObserved: true, IsOfCommand: r.cfg.IsCommand}
	}
	r.observed[storeID].Observe(record, micros)
	r.News.Notify()
}

// Copies returns all that the reader has, by store. Later responses do not change them.
func (r *Reader) Copies() (copies []Copy) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(r.stores)) {
		copies = append(copies, r.stores[id].Snapshot())
	}
	for _, id := range slices.Sorted(maps.Keys(r.observed)) {
		copies = append(copies, r.observed[id].Snapshot())
	}
	return copies
}

// IsComplete reports whether each store has sent its whole journal, or has failed to.
func (r *Reader) IsComplete() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range r.stores {
		if s.err == nil && s.ReadMicros == 0 {
			return false
		}
	}
	return true
}

// WithoutJournal returns the stores that keep none, in no order.
func (r *Reader) WithoutJournal() (storeIDs []uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for id, s := range r.stores {
		if errors.Is(s.err, ErrNotKept) {
			storeIDs = append(storeIDs, id)
		}
	}
	return storeIDs
}
