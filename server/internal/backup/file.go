// Package backup writes all keys of a live cluster to a file, and reads them back.
//
// The file is compressed with gzip and has lines of JSON (file.go). Each region is one section: its range and its place in the log, its
// pairs in ascending order, and their number and checksum. The sections follow each other without gaps, from the first key to the
// last, and an end mark has the totals. So a reader notices damage, and also a missing end. Keys and values are in base64:
//
//	{"raftplayExport":{"format":1,"cluster":7,"time":"2026-12-17T21:00:00Z","version":"0.9"}}
//	{"region":{"id":1,"start":"","end":"bQ==","index":41,"term":2}}
//	{"key":"Y2l0eQ==","value":"T3Nsbw=="}
//	{"regionEnd":{"keys":1,"sha256":"9d1e…"}}
//	{"region":{"id":1002,"start":"bQ==","end":"","index":7,"term":2}}
//	{"regionEnd":{"keys":0,"sha256":"5a0c…"}}
//	{"end":{"regions":2,"keys":1}}
//
// A region's sha256 is that of its lines from "region" to the last pair, each ending with \n.
//
// A partial export has format 2, so that a program that only knows whole ones refuses it. One line stands for each range that it lacks:
//
//	{"missing":{"start":"bQ==","end":""}}
package backup

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"time"

	"raftplay/core/sizes"
	"raftplay/internal/files/input"
)

// The versions of the file's format. A reader refuses newer ones.
const (
	formatWhole   = 1
	formatPartial = 2
)

// line is one line of the file. Exactly one of its parts is set: Header, Region, Key and Value, RegionEnd, Missing, or End.
type line struct {
	Header    *Header    `json:"raftplayExport,omitempty"`
	Region    *Region    `json:"region,omitempty"`
	Key       []byte     `json:"key,omitempty"`
	Value     *[]byte    `json:"value,omitempty"`
	RegionEnd *regionEnd `json:"regionEnd,omitempty"`
	Missing   *Range     `json:"missing,omitempty"`
	End       *Totals    `json:"end,omitempty"`
}

// Header says where a file comes from.
type Header struct {
	Format    int       `json:"format"`
	ClusterID uint64    `json:"cluster"`
	Time      time.Time `json:"time"`
	Version   string    `json:"version"` // of raftplay
}

// Region is a region after the log entry with this index and term. An empty end means no upper bound.
type Region struct {
	ID    uint64 `json:"id"`
	Start []byte `json:"start"`
	End   []byte `json:"end"`
	Index uint64 `json:"index"`
	Term  uint64 `json:"term"`
}

// Range has the keys in [Start, End). An empty end means no upper bound.
type Range struct {
	Start []byte `json:"start"`
	End   []byte `json:"end"`
}

func (r Range) contains(key []byte) bool {
	return bytes.Compare(key, r.Start) >= 0 && (len(r.End) == 0 || bytes.Compare(key, r.End) < 0)
}

// Contents is what a file has, and what it lacks.
type Contents struct {
	Totals
	Missing []Range `json:"missing,omitempty"` // in key order
}

type regionEnd struct {
	Keys   uint64 `json:"keys"`
	SHA256 string `json:"sha256"`
}

// Totals counts the regions and keys of a file.
type Totals struct {
	Regions uint64 `json:"regions"`
	Keys    uint64 `json:"keys"`
}

// section writes a part of the file as a gzip member of its own. Members can be concatenated.
type section struct {
	gzip  *gzip.Writer
	lines *json.Encoder // to gzip and checksum
	sum   hash.Hash
	keys  uint64
}

func newSection(out io.Writer) *section {
	s := &section{sum: sha256.New()}
	s.gzip, _ = gzip.NewWriterLevel(out, gzip.BestSpeed) // the level is valid
	s.lines = json.NewEncoder(io.MultiWriter(s.gzip, s.sum))
	return s
}

func (s *section) pair(key, value []byte) error {
	s.keys++
	value = notNull(value)
	return s.lines.Encode(line{Key: key, Value: &value})
}

// notNull returns bytes that JSON encodes as a string even if there are none.
func notNull(b []byte) []byte {
	if b == nil {
		return []byte{}
	}
	return b
}

// endRegion writes the region's last line.
func (s *section) endRegion() error {
	sum := hex.EncodeToString(s.sum.Sum(nil))
	return errors.Join(s.lines.Encode(line{RegionEnd: &regionEnd{Keys: s.keys, SHA256: sum}}), s.gzip.Close())
}

// writeLine writes a section of one line.
func writeLine(out io.Writer, l line) error {
	s := newSection(out)
	return errors.Join(s.lines.Encode(l), s.gzip.Close())
}

// lineBytesMax bounds a line. One with the largest key and value has 1.34 MiB.
const lineBytesMax = 2 << 20

// missingBytesMax bounds the lines of all missing ranges, which a reader keeps in memory.
const missingBytesMax = 64 << 20

// Errors of Read, for errors.Is. The messages are complete sentences about the file.
var (
	ErrNotExport  = errors.New("it is not a file that `raftplay ctl export` has written")
	ErrNewer      = errors.New("it was written by a newer version of raftplay")
	ErrIncomplete = errors.New("it is incomplete: its end is missing")
	ErrDamaged    = errors.New("it is damaged")
)

// Read reads a file to its end, passes each pair to visit, and returns its contents. It needs little memory, whatever the file contains.
// An error of visit ends it. Any other error means that the file is damaged, even if pairs before the
// damage have been visited.
//
// The file may have been unpacked or packed again, and its encoding, its line ends and the white space around its lines may have changed.
func Read(in io.Reader, visit func(key, value []byte) error) (Header, Contents, error) {
	content, err := input.Unpack(in)
	if err != nil {
		return Header{}, Contents{}, readError(err, ErrNotExport)
	}
	var visitErr error
	r := reader{sum: sha256.New(), visit: func(key, value []byte) error {
		visitErr = visit(key, value)
		return visitErr
	}}
	switch err = r.read(content); {
	case err == nil, visitErr != nil:
	case r.header.Format == 0:
		err = readError(content.Explain(err), ErrNotExport)
	default:
		err = readError(content.Explain(err), ErrDamaged)
	}
	return r.header, Contents{r.totals, r.missing}, err
}

type reader struct {
	in    *bufio.Reader
	visit func(key, value []byte) error

	header       Header
	totals       Totals
	missing      []Range
	missingBytes int
	lines        uint64
	region       *Region // nil between regions
	next         []byte  // where the next region must start; nil after the last one
	last         []byte  // the last key of the region, or its start
	keys         uint64  // of the region
	sum          hash.Hash
}

// readError gives a problem of the file one of the errors of Read. otherwise is for problems that do not say which.
func readError(err, otherwise error) error {
	problem, ok := errors.AsType[*input.Problem](err)
	switch {
	case err == io.EOF, errors.Is(err, input.ErrTruncated):
		return ErrIncomplete
	case !ok:
		return err
	case errors.Is(err, input.ErrDamaged):
		return fmt.Errorf("%w: it cannot be unpacked", ErrDamaged)
	case errors.Is(err, input.ErrEmpty):
		otherwise = ErrIncomplete
	case errors.Is(err, input.ErrBinary) && otherwise == ErrNotExport:
		return ErrNotExport
	}
	return &input.Problem{Kind: errors.Join(otherwise, problem.Kind), Predicate: problem.Predicate}
}

func (r *reader) damaged(format string, args ...any) error {
	return fmt.Errorf("%w: line %d %s", ErrDamaged, r.lines, fmt.Sprintf(format, args...))
}

func (r *reader) read(content *input.Content) error {
	if err := content.Misplaced(input.Backup); err != nil {
		return err
	}
	text, err := content.Text()
	if err != nil {
		return err
	}
	r.in = bufio.NewReaderSize(text, lineBytesMax)
	for done := false; !done; {
		text, ended, err := r.nextLine()
		if err != nil {
			return err
		}
		l := line{}
		switch err := json.Unmarshal(text, &l); {
		case err != nil && r.header.Format == 0 && content.Kind() != input.Backup:
			return ErrNotExport
		case err != nil && !ended:
			return ErrIncomplete
		case err != nil:
			return r.damaged("is not valid JSON")
		}
		if done, err = r.line(&l, text); err != nil {
			return err
		}
	}
	switch _, _, err := r.nextLine(); err {
	case io.EOF:
		return nil
	case nil:
		return fmt.Errorf("%w: it continues after its end", ErrDamaged)
	default:
		return err
	}
}

// nextLine returns the next line that is not blank, without the white space around it, and whether it has a line end.
func (r *reader) nextLine() (text []byte, ended bool, err error) {
	for blankBytes := 0; blankBytes <= lineBytesMax; {
		raw, err := r.in.ReadSlice('\n')
		r.lines++
		switch text := bytes.TrimSpace(raw); {
		case err == bufio.ErrBufferFull:
			return nil, false, input.Problemf(input.ErrTooLarge, "has more than %s in line %d, which no backup has", input.Size(lineBytesMax), r.lines)
		case err != nil && (err != io.EOF || len(text) == 0):
			return nil, false, err
		case len(text) > 0:
			return text, err == nil, nil
		}
		blankBytes += len(raw)
	}
	return nil, false, input.Problemf(input.ErrTooLarge, "has more than %s of blank lines in a row", input.Size(lineBytesMax))
}

// addToSum adds a line to the region's checksum as it was written.
func (r *reader) addToSum(text []byte) {
	r.sum.Write(text)
	r.sum.Write([]byte{'\n'})
}

// line checks one line against those before it. It returns true for the last one.
func (r *reader) line(l *line, text []byte) (last bool, err error) {
	switch {
	case r.header.Format == 0:
		if l.Header == nil || l.Header.Format < 1 {
			return false, ErrNotExport
		}
		if r.header = *l.Header; r.header.Format > formatPartial {
			return false, ErrNewer
		}
		r.next = []byte{}
		return false, nil
	case r.region == nil && l.Region != nil:
		return false, r.beginRegion(l.Region, text)
	case r.region == nil && l.Missing != nil && r.header.Format == formatPartial:
		if r.missingBytes += len(text); r.missingBytes > missingBytesMax {
			return false, r.damaged("is one of too many missing ranges")
		}
		r.missing = append(r.missing, *l.Missing)
		return false, r.advance(*l.Missing)
	case r.region == nil && l.End != nil:
		if r.next != nil || *l.End != r.totals {
			return false, fmt.Errorf("%w: regions or keys are missing", ErrDamaged)
		}
		return true, nil
	case r.region != nil && l.RegionEnd != nil:
		if l.RegionEnd.Keys != r.keys || l.RegionEnd.SHA256 != hex.EncodeToString(r.sum.Sum(nil)) {
			return false, fmt.Errorf("%w: the checksum of region %d is wrong", ErrDamaged, r.region.ID)
		}
		r.totals.Regions++
		r.region = nil
		return false, nil
	case r.region != nil && l.Value != nil:
		r.addToSum(text)
		return false, r.pair(l.Key, *l.Value)
	}
	return false, r.damaged("is not expected there")
}

func (r *reader) beginRegion(region *Region, text []byte) error {
	r.region, r.last, r.keys = region, nil, 0
	r.sum.Reset()
	r.addToSum(text)
	return r.advance(Range{region.Start, region.End})
}

// advance checks that a range begins where the one before has ended.
func (r *reader) advance(keys Range) error {
	if r.next == nil || !bytes.Equal(keys.Start, r.next) || !keys.contains(keys.Start) {
		return r.damaged("has a region that does not follow the one before")
	}
	if r.next = keys.End; len(keys.End) == 0 {
		r.next = nil
	}
	return nil
}

func (r *reader) pair(key, value []byte) error {
	switch {
	case len(key) == 0 || len(key) > sizes.KeyBytesMax || len(value) > sizes.ValueBytesMax:
		return r.damaged("has a key or value of an invalid size")
	case bytes.Compare(key, r.last) <= 0 || !(Range{r.region.Start, r.region.End}).contains(key):
		return r.damaged("has a key that is out of order")
	}
	r.last = key
	r.keys++
	r.totals.Keys++
	return r.visit(key, value)
}
