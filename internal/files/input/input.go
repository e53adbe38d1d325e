// Package input reads files as people save them: packed or not, in any encoding of Unicode, and with any line ends. It goes by
// content, never by name, and it streams, so pipes and endless inputs are safe.
//
// unpack.go removes gzip, zip and tar, and text.go decodes what remains. ui/src/source/files/savedFile.ts does the same for the page.
// walk.go reads all files of folders and archives, for logs.
package input

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"regexp"

	"raftplay/internal/text/errtext"
)

// The kinds of a Problem, for errors.Is.
var (
	ErrEmpty       = errors.New("empty")
	ErrFolder      = errors.New("folder")
	ErrTooLarge    = errors.New("too large")
	ErrTruncated   = errors.New("truncated")
	ErrDamaged     = errors.New("damaged")
	ErrSeveral     = errors.New("several files")
	ErrUnsupported = errors.New("unsupported packing")
	ErrMangled     = errors.New("mangled")
	ErrEncoding    = errors.New("unknown encoding")
	ErrBinary      = errors.New("not text")
	ErrDocument    = errors.New("formatted document")
)

// Problem is what is wrong with a file's content, as opposed to a failure to read it.
type Problem struct {
	Kind error
	// Predicate is a sentence about the file without its subject, such as "is empty".
	Predicate string
}

// Problemf returns a *Problem with a formatted predicate.
func Problemf(kind error, format string, args ...any) error {
	return &Problem{kind, fmt.Sprintf(format, args...)}
}

func (p *Problem) Error() string { return "it " + p.Predicate }

func (p *Problem) Unwrap() error { return p.Kind }

// Named returns an error of this package as one sentence that names the file. It returns nil for nil.
func Named(name string, err error) error {
	if err == nil {
		return nil
	}
	if problem, ok := errors.AsType[*Problem](err); ok {
		return errtext.New(name+" "+problem.Predicate, err)
	}
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		return errtext.Errorf(err, "cannot read %s: %v", name, failed.Err)
	}
	return fmt.Errorf("cannot read %s: %w", name, err)
}

// Open opens a file, a pipe or a device. Its errors name it.
func Open(name string) (*os.File, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, Named(name, err)
	}
	if info, err := file.Stat(); err == nil && info.IsDir() {
		_ = file.Close() // nothing was written
		return nil, Named(name, Problemf(ErrFolder, "is a directory: name a file in that folder"))
	}
	return file, nil
}

// ReadText returns the text of a file in UTF-8, without a byte order mark and with \n line ends. bytesMax bounds the result. An error is
// one sentence that names the file and the cause. A file with nothing but white space is ErrEmpty.
func ReadText(name string, bytesMax int64) ([]byte, error) { return readFile(name, bytesMax, false) }

// ReadTextLossy is ReadText, except that characters in an unknown encoding become U+FFFD. It is for formats with comments, in which such
// characters do no harm. The caller must refuse U+FFFD wherever it matters.
func ReadTextLossy(name string, bytesMax int64) ([]byte, error) {
	return readFile(name, bytesMax, true)
}

// ReadPEM is ReadTextLossy for certificates and keys. It also removes the indentation that they get from a mail or from YAML.
func ReadPEM(name string) ([]byte, error) {
	text, err := ReadTextLossy(name, pemBytesMax)
	if errors.Is(err, ErrEmpty) {
		return nil, nil // The caller says what is missing.
	}
	if errors.Is(err, ErrBinary) {
		err = Named(name, Problemf(ErrBinary, "is binary, not PEM: convert it, such as with `openssl x509 -inform der`, `openssl pkey -inform der` or `openssl pkcs12`"))
	}
	return indentation.ReplaceAll(text, nil), err
}

const pemBytesMax = 1 << 20

var indentation = regexp.MustCompile(`(?m)^[ \t]+`)

// ReadTextFrom is ReadText for a file that is open. name is what errors call it.
func ReadTextFrom(in io.Reader, name string, bytesMax int64) ([]byte, error) {
	text, err := readText(in, bytesMax, false)
	return text, Named(name, err)
}

func readFile(name string, bytesMax int64, lossy bool) ([]byte, error) {
	file, err := Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	text, err := readText(file, bytesMax, lossy)
	return text, Named(name, err)
}

func readText(in io.Reader, bytesMax int64, lossy bool) ([]byte, error) {
	content, err := Unpack(in)
	if err != nil {
		return nil, err
	}
	var text []byte
	decoded, err := content.text(lossy)
	if err == nil {
		text, err = ReadAll(decoded, bytesMax)
	}
	if err == nil && len(bytes.TrimSpace(text)) == 0 {
		err = errEmpty
	}
	if err != nil {
		return nil, content.ExplainWithin(err, bytesMax)
	}
	return text, nil
}

var errEmpty = Problemf(ErrEmpty, "is empty")

// ReadAll is io.ReadAll with a limit.
func ReadAll(in io.Reader, bytesMax int64) ([]byte, error) {
	return ReadAllWithin(in, func() int64 { return bytesMax })
}

// ReadAllWithin is ReadAll with a limit that may grow. Input that is refused takes no more memory than the limit.
func ReadAllWithin(in io.Reader, bytesMax func() int64) ([]byte, error) {
	var pieces [][]byte
	for total := int64(0); ; {
		piece := bytes.NewBuffer(make([]byte, 0, min(total+headBytes, 1<<20)))
		n, err := io.CopyN(piece, in, int64(piece.Cap()-bytes.MinRead)) // so that the buffer does not grow
		pieces, total = append(pieces, piece.Bytes()), total+n
		switch {
		case total > bytesMax():
			return nil, Problemf(ErrTooLarge, "is too large: it has more than %s", Size(bytesMax()))
		case err == io.EOF:
			return bytes.Join(pieces, nil), nil
		case err != nil:
			return nil, err
		}
	}
}

// Size formats a limit, such as "4 MiB".
func Size(bytes int64) string {
	switch {
	case bytes%(1<<20) == 0:
		return fmt.Sprintf("%d MiB", bytes>>20)
	case bytes%(1<<10) == 0:
		return fmt.Sprintf("%d KiB", bytes>>10)
	}
	return fmt.Sprintf("%d bytes", bytes)
}
