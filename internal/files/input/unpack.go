package input

import (
	"archive/tar"
	"bufio"
	"bytes"
	"compress/flate"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
)

const (
	// layersMax bounds how often a file is packed. A .tar.gz has two layers.
	layersMax = 8
	// entriesMax bounds the files and folders in an archive.
	entriesMax = 1000
	// overheadBytesMax bounds what a layer holds besides its content: headers, padding and ignored files.
	overheadBytesMax = 4 << 20
	// explainBytesMax is how far Explain reads.
	explainBytesMax = 32 << 20
	// headBytes is how much of a file decides what it is.
	headBytes   = 4 << 10
	bufferBytes = 64 << 10
)

// Content is what remains of a file when it is unpacked. Damage and further files in an archive may only show at its end.
type Content struct {
	*bufio.Reader
	// Head is how the content begins. It is not empty.
	Head   []byte
	packed bool
	// fileBytes is how much of the file was read.
	fileBytes *int64
}

// FileBytes returns how much of the file was read so far, which is a little more than the content that was read takes in it.
func (c *Content) FileBytes() int64 { return *c.fileBytes }

// Unpack removes all layers of gzip, zip and tar.
func Unpack(file io.Reader) (*Content, error) {
	if content, is := file.(*Content); is {
		return content, nil
	}
	fileBytes := new(int64)
	var in io.Reader = readerFunc(func(p []byte) (int, error) {
		n, err := file.Read(p)
		*fileBytes += int64(n)
		return n, err
	})
	for layers := 0; ; layers++ {
		c := &Content{Reader: bufio.NewReaderSize(in, bufferBytes), packed: layers > 0, fileBytes: fileBytes}
		head, err := c.Peek(headBytes)
		if err != nil && err != io.EOF {
			return nil, err
		}
		if c.Head = slices.Clone(head); len(head) == 0 {
			return nil, c.Explain(errEmpty)
		}
		format, open := packing(head)
		switch {
		case format == "":
			if err := unsupported(head); err != nil {
				return nil, c.Explain(err)
			}
			return c, nil
		case layers == layersMax:
			return nil, Problemf(ErrTooLarge, "is packed more than %d times: unpack it first", layersMax)
		}
		in = newLayer(format, c, packedBytesMax, open)
	}
}

// packedBytesMax holds because packing makes data at most a little larger.
func packedBytesMax(content int64) int64 { return content + content/4 }

// Explain returns the cause of an error about the content. That is a fault of the packing, if one follows: the content may be
// damaged, or the wrong one of several files.
func (c *Content) Explain(err error) error {
	if err == nil || !c.packed {
		return err
	}
	if _, later := c.Discard(explainBytesMax); errors.As(later, new(*Problem)) {
		return later
	}
	return err
}

// ExplainWithin is Explain for content with a limit. Binary content, such as that of a compression bomb, is also told if it exceeds that.
func (c *Content) ExplainWithin(err error, bytesMax int64) error {
	if err == errBinary {
		if _, end := c.Discard(int(bytesMax + 1)); end == nil {
			return Problemf(errors.Join(ErrBinary, ErrTooLarge), "is a binary file, not text, and is too large: it has more than %s", Size(bytesMax))
		}
	}
	return c.Explain(err)
}

// packing returns the format in which a file is packed and a reader for it, or "".
func packing(head []byte) (format string, open func(*bufio.Reader) io.Reader) {
	has := func(offset int, magic string) bool {
		return bytes.HasPrefix(head[min(offset, len(head)):], []byte(magic))
	}
	switch {
	case has(0, gzipMagic):
		return "gzip", func(in *bufio.Reader) io.Reader { return &gzipMembers{in: in} }
	case has(0, zipFileMagic), has(0, zipEndMagic), has(0, zipSpannedMagic+zipFileMagic):
		return "zip", func(in *bufio.Reader) io.Reader { return &onlyFile{archive: &zipArchive{in: in}, rest: in} }
	case has(257, "ustar\x0000"), has(257, "ustar  \x00"):
		return "tar", func(in *bufio.Reader) io.Reader { return &onlyFile{archive: tarArchive{tar.NewReader(in)}, rest: in} }
	}
	return "", nil
}

// otherPackings are recognised in order to say what unpacks them.
var otherPackings = []struct{ magic, name, command string }{
	{"\xfd7zXZ\x00", "xz", "xz -d"},
	{"\x5d\x00\x00", "lzma", "xz -d"},
	{"\x28\xb5\x2f\xfd", "zstd", "zstd -d"},
	{"\x50\x2a\x4d\x18", "zstd", "zstd -d"},
	{"7z\xbc\xaf\x27\x1c", "7z", "7z x"},
	{"Rar!\x1a\x07", "rar", "unrar x"},
	{"\x04\x22\x4d\x18", "lz4", "lz4 -d"},
	{"LZIP\x01", "lzip", "lzip -d"},
	{"\x89LZO\x00", "lzop", "lzop -d"},
	{"\x1f\x9d", "compress", "gzip -d"},
	{"MSCF\x00\x00\x00\x00", "cab", "cabextract"},
}

// unsupported returns the problem of a file that is recognised but cannot be read.
func unsupported(head []byte) error {
	const format = "is packed with %s, which raftplay does not read: unpack it first with `%s`"
	for _, other := range otherPackings {
		if bytes.HasPrefix(head, []byte(other.magic)) {
			return Problemf(ErrUnsupported, format, other.name, other.command)
		}
	}
	if len(head) >= 10 && string(head[:3]) == "BZh" && (string(head[4:10]) == "1AY&SY" || string(head[4:10]) == "\x17rE8P\x90") {
		return Problemf(ErrUnsupported, format, "bzip2", "bzip2 -d")
	}
	if mangled(head) {
		return Problemf(ErrMangled, "is a binary file that was saved as text, as PowerShell's > and | do, and cannot be repaired: "+
			"get it again, and let the program write the file itself")
	}
	return nil
}

// layer reads what one format contains. It turns the format's errors into problems and repeats the first one. It also ends input that
// goes on without yielding content, so a limit for the content is one for the work.
type layer struct {
	format         string
	content        io.Reader
	taken, yielded int64
	err            error
}

// newLayer returns a layer whose input may have inputMax(n) bytes for n bytes of content, plus overheadBytesMax.
func newLayer(format string, in io.Reader, inputMax func(content int64) int64, open func(*bufio.Reader) io.Reader) *layer {
	l := &layer{format: format}
	l.content = open(bufio.NewReaderSize(readerFunc(func(p []byte) (int, error) {
		if l.taken > inputMax(l.yielded)+overheadBytesMax {
			return 0, errOverhead
		}
		n, err := in.Read(p)
		l.taken += int64(n)
		return n, err
	}), bufferBytes))
	return l
}

var errOverhead = Problemf(ErrTooLarge, "has more than %s of padding, headers or hidden files", Size(overheadBytesMax))

func (l *layer) Read(p []byte) (n int, err error) {
	if l.err != nil {
		return 0, l.err
	}
	n, l.err = l.content.Read(p)
	l.yielded += int64(n)
	l.err = packingProblem(l.format, l.err)
	return n, l.err
}

// packingProblem turns the errors of a format into problems, and returns others as they are.
func packingProblem(format string, err error) error {
	switch {
	case err == io.ErrUnexpectedEOF:
		return Problemf(ErrTruncated, "is a truncated %s file: its end is missing, so copy or download it again", format)
	case errors.As(err, new(flate.CorruptInputError)),
		slices.Contains([]error{gzip.ErrHeader, gzip.ErrChecksum, tar.ErrHeader, tar.ErrFieldTooLong, errCorrupt}, err):
		return Problemf(ErrDamaged, "is a damaged %s file: copy or download it again", format)
	}
	return err
}

var errCorrupt = errors.New("corrupt")

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

const gzipMagic = "\x1f\x8b"

// gzipMembers reads all members of a gzip file. Unlike gzip.Reader, it accepts the zeros or the line end that tools add after them.
type gzipMembers struct {
	in     *bufio.Reader
	member gzip.Reader
	inside bool
}

func (g *gzipMembers) Read(p []byte) (n int, err error) {
	for n == 0 && err == nil && len(p) > 0 {
		if !g.inside {
			if err := g.next(); err != nil {
				return 0, err
			}
		}
		if n, err = g.member.Read(p); err == io.EOF {
			g.inside, err = false, nil
		}
	}
	return n, err
}

func (g *gzipMembers) next() error {
	for {
		switch b, err := g.in.ReadByte(); {
		case err != nil:
			return err
		case b == gzipMagic[0]:
			_ = g.in.UnreadByte() // cannot fail after ReadByte
			err := g.member.Reset(g.in)
			g.member.Multistream(false)
			g.inside = true
			return unexpected(err)
		case b != 0 && b != '\r' && b != '\n':
			return errCorrupt
		}
	}
}

// unexpected is for errors in places where the input must not end.
func unexpected(err error) error {
	if err == io.EOF {
		return io.ErrUnexpectedEOF
	}
	return err
}

// archive is a zip or tar file. Read reads the current entry.
type archive interface {
	io.Reader
	// next moves to the next entry, or returns io.EOF.
	next() (name string, isFile bool, err error)
}

type tarArchive struct{ *tar.Reader }

func (t tarArchive) next() (string, bool, error) {
	header, err := t.Next()
	if err != nil {
		return "", false, err
	}
	return header.Name, header.Typeflag == tar.TypeReg || header.Typeflag == tar.TypeGNUSparse, nil
}

// onlyFile reads the one file in an archive.
type onlyFile struct {
	archive archive
	rest    io.Reader // the archive's input
	entries int
	names   []string
}

func (o *onlyFile) Read(p []byte) (int, error) {
	if len(o.names) == 0 {
		if err := o.nextFile(); err == io.EOF {
			return 0, Problemf(ErrEmpty, "is an archive without a file in it")
		} else if err != nil {
			return 0, err
		}
	}
	n, err := o.archive.Read(p)
	if err == io.EOF {
		err = o.finish()
	}
	return n, err
}

// finish reads the rest of the archive, and returns io.EOF if all is well.
func (o *onlyFile) finish() (err error) {
	const namesMax = 5
	for err == nil && len(o.names) <= namesMax {
		err = o.nextFile()
	}
	if len(o.names) > 1 {
		names := strings.Join(o.names[:min(len(o.names), namesMax)], ", ")
		if err != io.EOF {
			names += ", …"
		}
		return Problemf(ErrSeveral, "is an archive with several files (%s): unpack it, and use one of them", names)
	}
	if err == io.EOF { // The layers around the archive have their checksums at the end.
		if _, err := io.Copy(io.Discard, o.rest); err != nil {
			return err
		}
	}
	return err
}

// nextFile skips folders and what file managers add.
func (o *onlyFile) nextFile() error {
	for {
		name, isFile, err := o.archive.next()
		if err != nil {
			return err
		}
		if o.entries++; o.entries > entriesMax {
			return Problemf(ErrTooLarge, "is an archive with more than %d entries: unpack it first", entriesMax)
		}
		if isFile && !isClutter(name) {
			o.names = append(o.names, fmt.Sprintf("%.100q", strings.ReplaceAll(name, `\`, "/")))
			return nil
		}
	}
}

// isClutter reports whether a name is that of a folder in an archive, or of what file managers add.
func isClutter(name string) bool {
	name = strings.ReplaceAll(name, `\`, "/")
	base := path.Base(name)
	return strings.HasSuffix(name, "/") || strings.Contains("/"+name+"/", "/__MACOSX/") || strings.HasPrefix(base, "._") ||
		slices.Contains([]string{".DS_Store", "Thumbs.db", "desktop.ini"}, base)
}
