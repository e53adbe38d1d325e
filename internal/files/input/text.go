package input

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/binary"
	"io"
	"regexp"
	"unicode/utf8"

	textencoding "golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
	"golang.org/x/text/transform"
)

const byteOrderMark = '\ufeff'

// encoding is UTF-8, UTF-16 or UTF-32.
type encoding struct {
	name      string
	unitBytes int
	wide      textencoding.Encoding // nil for UTF-8
}

// encodings has UTF-32 before UTF-16, because their little-endian marks begin alike.
var encodings = []encoding{
	{"UTF-8", 1, nil},
	{"UTF-32", 4, utf32.UTF32(utf32.LittleEndian, utf32.IgnoreBOM)}, {"UTF-32", 4, utf32.UTF32(utf32.BigEndian, utf32.IgnoreBOM)},
	{"UTF-16", 2, unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)}, {"UTF-16", 2, unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)},
}

// invalid stands for bytes that are no character.
const invalid rune = -1

// decodeFunc returns the first character and its length, which is 0 if the bytes end before it does.
type decodeFunc func(b []byte) (r rune, size int)

// newDecodeFunc gives x/text one character at a time. Otherwise, what it replaces could not be told from U+FFFD in the text.
func (e encoding) newDecodeFunc() decodeFunc {
	if e.wide == nil {
		return decodeUTF8
	}
	replacement, _ := e.wide.NewEncoder().String(string(utf8.RuneError))
	wide, decoded := e.wide.NewDecoder(), make([]byte, 2*utf8.UTFMax)
	return func(b []byte) (rune, int) {
		for size := e.unitBytes; size <= len(b); size += e.unitBytes {
			if n, _, _ := wide.Transform(decoded, b[:size], false); n == 0 {
				continue // the first half of a surrogate pair
			} else if r, _ := utf8.DecodeRune(decoded); r != utf8.RuneError || string(b[:size]) == replacement {
				return r, size
			}
			return invalid, e.unitBytes
		}
		return invalid, 0
	}
}

func decodeUTF8(b []byte) (r rune, size int) {
	if !utf8.FullRune(b) {
		return invalid, 0
	}
	if r, size = utf8.DecodeRune(b); r == utf8.RuneError && size == 1 {
		r = invalid
		for size < len(b) && !utf8.FullRune(b[:size+1]) { // Like browsers, take the bytes of an incomplete character as one.
			size++
		}
	}
	return r, size
}

// survey counts the printable ASCII characters and the control characters that text does not have.
func (e encoding) survey(head []byte) (ascii, controls, all int) {
	decode := e.newDecodeFunc()
	for r, size := decode(head); size > 0; r, size = decode(head) {
		switch {
		case r >= ' ' && r <= '~', r >= '\t' && r <= '\r':
			ascii++
		case r >= 0 && r < ' ' && r != '\x1b':
			controls++
		}
		head, all = head[size:], all+1
	}
	return ascii, controls, all
}

// encodingOf goes by the byte order mark. Without one, it goes by the zeros that ASCII characters have in UTF-16 and UTF-32.
func encodingOf(head []byte) (e encoding, marked bool) {
	for _, e := range encodings {
		if r, _ := e.newDecodeFunc()(head); r == byteOrderMark {
			return e, true
		}
	}
	best, most := encodings[0], 1    // A single zero proves nothing.
	if len(plainPrefix(head)) >= 4 { // also if UTF-16 was appended to it
		return best, false
	}
	for _, e := range encodings[1:] {
		if ascii, controls, all := e.survey(head); controls == 0 && ascii > most && ascii*8 >= all {
			best, most = e, ascii
		}
	}
	return best, false
}

// mangledStart matches gzip and zip after they were decoded as text.
var mangledStart = regexp.MustCompile(`^(\x1f[^\x00-\x3e]{1,3}\x08|PK\x03\x04)`)

// mangled reports whether a program has taken a binary file for text and encoded it anew.
func mangled(head []byte) bool {
	e, marked := encodingOf(head)
	_, controls, all := e.survey(head)
	return mangledStart.Match(startOfText(head)) || marked && isBinary(controls, all)
}

// isBinary allows text a stray control character.
func isBinary(controls, all int) bool { return controls >= 4 && controls*50 >= all }

// startOfText decodes the head of a file up to its first zero.
func startOfText(head []byte) []byte {
	e, _ := encodingOf(head)
	start, _, _ := transform.Bytes(&decoder{encoding: e, lossy: true}, head)
	return start
}

// mixed reports whether ASCII continues as UTF-16.
func mixed(head []byte) bool {
	zero := bytes.IndexByte(head, 0)
	if zero < 2 {
		return false
	}
	_, before, _ := encodings[0].survey(head[:zero])
	after, _ := encodingOf(head[zero-1:])
	return before == 0 && after.unitBytes == 2
}

var (
	htmlStart = regexp.MustCompile(`(?is)^\s*(<\?xml[^>]*>\s*|<!--.*?-->\s*)*<(!doctype\s+html|html|head)[\s>]`)
	errBinary = Problemf(ErrBinary, "is a binary file, not text")
)

// Text returns the content in UTF-8, without a byte order mark and with \n line ends.
func (c *Content) Text() (*bufio.Reader, error) { return c.text(false) }

func (c *Content) text(lossy bool) (*bufio.Reader, error) {
	e, _ := encodingOf(c.Head)
	start := startOfText(c.Head)
	switch _, controls, all := e.survey(c.Head); {
	case isBinary(controls, all) && mixed(c.Head):
		return nil, Problemf(ErrEncoding, "mixes UTF-8 and UTF-16, as after PowerShell's >>: write it again as UTF-8")
	case isBinary(controls, all):
		return nil, errBinary
	case htmlStart.Match(start):
		return nil, Problemf(ErrDocument, "is a web page (HTML) that was saved instead of the file: download the file itself, such as with a Raw or Download button")
	case bytes.HasPrefix(start, []byte(`{\rtf`)):
		return nil, Problemf(ErrDocument, "is rich text (RTF): save it as plain text")
	}
	// A line end takes eight bytes in UTF-32 with CRLF.
	return bufio.NewReaderSize(newLayer(e.name, c, func(text int64) int64 { return 8 * text }, func(in *bufio.Reader) io.Reader {
		return transform.NewReader(in, &decoder{encoding: e, lossy: lossy})
	}), bufferBytes), nil
}

// decoder turns text into UTF-8 with \n line ends. Unlike those of golang.org/x/text, it refuses what is not valid.
type decoder struct {
	transform.NopResetter
	encoding
	decode decodeFunc // nil at the start
	lossy  bool
	last   rune // 0 at the start
	lines  int  // that have ended
	// log leaves out zeros, up to zerosBytesMax, and takes the \r\r\n of a terminal's transcript for one line end.
	log   bool
	zeros int
}

func (d *decoder) Transform(dst, src []byte, atEOF bool) (written, read int, err error) {
	if d.decode == nil {
		d.decode = d.newDecodeFunc()
	}
	for read < len(src) {
		if d.unitBytes == 1 {
			if n := copy(dst[written:], plainPrefix(src[read:])); n > 0 {
				written, read, d.last = written+n, read+n, ' '
				continue
			}
			if n := leadingZeros(src[read:]); n > 0 && d.log {
				if d.zeros >= zerosBytesMax {
					if n = copy(dst[written:], src[read:read+n]); n == 0 {
						return written, read, transform.ErrShortDst
					}
					written += n
				}
				read, d.zeros = read+n, min(d.zeros+n, zerosBytesMax)
				continue
			}
		}
		if len(dst)-written < utf8.UTFMax {
			return written, read, transform.ErrShortDst
		}
		r, size := d.decode(src[read:])
		switch {
		case size == 0 && !atEOF:
			return written, read, transform.ErrShortSrc
		case r == invalid && d.lossy:
			r, size = utf8.RuneError, cmp.Or(size, len(src)-read)
		case size == 0 && d.unitBytes > 1:
			return written, read, Problemf(ErrTruncated, "is truncated: it ends inside a character of %s", d.name)
		case r == invalid:
			return written, read, Problemf(ErrEncoding, "has an encoding that cannot be recognised, as line %d is not %s: "+
				"save it as UTF-8, or convert it with a command such as `iconv -f WINDOWS-1252 -t UTF-8`", d.lines+1, d.name)
		case r == 0 && d.log && d.zeros < zerosBytesMax:
			read, d.zeros = read+size, d.zeros+size
			continue
		case r == 0 && !d.log:
			return written, read, Problemf(ErrBinary, "has a zero byte in line %d, so it is damaged or mixes encodings: save it as UTF-8", d.lines+1)
		}
		read += size
		switch {
		case r == byteOrderMark && (d.last == 0 || d.last == '\n' || d.last == '\r'): // also where files were joined
			continue
		case d.last == '\r' && (r == '\n' || r == '\r' && d.log):
		case r == '\n', r == '\r':
			dst[written] = '\n'
			written++
			d.lines++
		default:
			written += utf8.EncodeRune(dst[written:], r)
		}
		d.last = r
	}
	return written, read, nil
}

// plainPrefix returns the printable ASCII characters with which UTF-8 begins.
func plainPrefix(b []byte) []byte {
	const ones = 0x0101010101010101
	i := 0
	for ; i+8 <= len(b); i += 8 { // A byte below ' ' or above '~' sets its highest bit in one of the terms.
		if x := binary.LittleEndian.Uint64(b[i:]); (x|(x-' '*ones)|(x+ones))&(0x80*ones) != 0 {
			break
		}
	}
	for i < len(b) && b[i] >= ' ' && b[i] <= '~' {
		i++
	}
	return b[:i]
}

func leadingZeros(b []byte) (n int) {
	for n+8 <= len(b) && binary.LittleEndian.Uint64(b[n:]) == 0 {
		n += 8
	}
	for n < len(b) && b[n] == 0 {
		n++
	}
	return n
}
