package input

import (
	"archive/tar"
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/text/transform"

	"raftplay/internal/text/usertext"
)

const (
	// walkFilesMax bounds the files and folders of a walk, in folders and archives together.
	walkFilesMax = 500_000
	// unpackedBytesMax bounds what each layer of packing yields in a walk.
	unpackedBytesMax = 64 << 30
	// Beyond looseBytesMax, a layer may yield packingMax times the size of the packed files. Deflate packs one line that is repeated
	// up to 500 times, and zeros 1,030 times.
	looseBytesMax = 1 << 30
	packingMax    = 800
	// zerosBytesMax bounds the zeros that are left out of a text. A log has them where it was truncated while it was open.
	zerosBytesMax = 1 << 30
	// entryNameMax is how many characters are kept of the end of a name in an archive.
	entryNameMax = 300
)

// Walk reads all logs in files, folders and archives. Unlike ReadText, it gets what it can out of text and packing that are damaged.
// ui/src/source/files/walkFiles.ts does the same for the page.
//
// The names that it passes on are safe to print. A file in an archive has a name such as bundle.zip/dir/m1.log.
type Walk struct {
	// Text gets each text file, in UTF-8 with \n line ends. The walk reports the errors of text itself. An error from Text ends the walk.
	Text func(name string, text io.Reader) error
	// Ignored gets each file that is empty, binary or YAML.
	Ignored func(name string)
	// Failed gets each file that could not be read to its end. The error is a *Problem, or one of the system.
	Failed func(name string, err error)
	// Reading is called for each piece that is read. An error ends the walk.
	Reading func(name string) error

	err     error // ends the walk
	files   int
	seen    map[string]bool // the paths that were read, without symbolic links
	failed  string          // the name that Failed got last
	buffers [layersMax + 1]*bufio.Reader
	// yielded is how much was read at each depth of packing, where depth 0 is the files themselves. plain is the part of yielded[0] that
	// was not packed.
	yielded [layersMax + 1]int64
	plain   int64
}

// Path reads a file, or a folder with all that is in it, in the order of the names. Below a folder, it follows symbolic links only to
// regular files, and reads no file twice: /var/log/containers has links to /var/log/pods.
func (w *Walk) Path(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return Named(usertext.FileName(path), err)
	}
	defer file.Close()
	if info, err := file.Stat(); err != nil || !info.IsDir() {
		w.isNew(path)
		return w.Stream(path, file)
	}
	w.folder(path)
	return w.err
}

// Stream reads a file that is open.
func (w *Walk) Stream(name string, in io.Reader) error {
	name = usertext.FileName(name)
	w.content(name, w.source(name, "", 0, in), 0)
	return w.err
}

func (w *Walk) folder(folder string) {
	entries, err := os.ReadDir(folder)
	w.fail(usertext.FileName(folder), err)
	for _, entry := range entries {
		path := filepath.Join(folder, entry.Name())
		switch name := usertext.FileName(path); {
		case !w.count(usertext.FileName(folder)):
			return
		case isClutter(entry.Name()):
		case entry.IsDir():
			w.folder(path)
		case yamlName.MatchString(name):
			w.Ignored(name)
		default:
			w.fail(name, w.fileInFolder(path))
		}
	}
}

func (w *Walk) fileInFolder(path string) error {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() || !w.isNew(path) {
		return err
	}
	if info.Size() == 0 { // Reading such a file in /proc may never end.
		w.Ignored(usertext.FileName(path))
		return nil
	}
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	return w.Stream(path, file)
}

func (w *Walk) isNew(path string) bool {
	if absolute, err := filepath.Abs(path); err == nil {
		path = absolute
	}
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}
	if w.seen == nil {
		w.seen = map[string]bool{}
	}
	seen := w.seen[path]
	w.seen[path] = true
	return !seen
}

// yamlName matches most files of a bundle from Kubernetes. They quote lines of logs at most.
var yamlName = regexp.MustCompile(`\.ya?ml$`)

// count counts an entry of a folder or archive, and reports whether the walk goes on.
func (w *Walk) count(parent string) bool {
	if w.files++; w.files > walkFilesMax {
		w.refuse(parent, "brings the number of files to more than the limit of %d: choose only the logs of the cluster", walkFilesMax)
	}
	return w.err == nil
}

func (w *Walk) refuse(name, format string, args ...any) {
	w.err = cmp.Or(w.err, Named(name, Problemf(ErrTooLarge, format, args...)))
}

// fault is an error with the name of the file that has it, which may be an archive around the one that is read.
type fault struct {
	name string
	error
}

// fail reports an error once, although it ends all files inside the one that has it.
func (w *Walk) fail(name string, err error) {
	if f, is := errors.AsType[*fault](err); is {
		name, err = f.name, f.error
	}
	if failed, is := errors.AsType[*fs.PathError](err); is {
		err = failed.Err
	}
	if err != nil && err != io.EOF && w.err == nil && name != w.failed {
		w.failed = name
		w.Failed(name, err)
	}
}

// source returns a reader for what a file yields at a depth of packing. It applies the limits, and repeats its first error, as a *fault.
func (w *Walk) source(name, format string, depth int, in io.Reader) io.Reader {
	var err error
	return readerFunc(func(p []byte) (n int, _ error) {
		if w.err = cmp.Or(w.err, w.Reading(name)); w.err != nil || err != nil {
			return 0, cmp.Or(w.err, err)
		}
		n, err = in.Read(p)
		if _, is := errors.AsType[*fault](err); err != nil && err != io.EOF && !is {
			err = &fault{name, packingProblem(format, err)}
		}
		switch w.yielded[depth] += int64(n); {
		case depth == 0:
		case w.yielded[depth] > unpackedBytesMax:
			w.refuse(name, "unpacks to more than the limit of %d GiB: unpack it first", unpackedBytesMax>>30)
		case w.yielded[depth] > max(looseBytesMax, packingMax*(w.yielded[0]-w.plain)):
			w.refuse(name, "unpacks to more than the limit of %d times its size: if it is a log, unpack it first", packingMax)
		}
		return n, err
	})
}

func (w *Walk) content(name string, source io.Reader, depth int) {
	if w.buffers[depth] == nil {
		w.buffers[depth] = bufio.NewReaderSize(nil, bufferBytes)
	}
	in, before := w.buffers[depth], w.yielded[0]
	in.Reset(source)
	head, _ := in.Peek(headBytes) // The source repeats its error.
	switch format, open := packing(head); {
	case format == "":
		w.text(name, in)
		if depth == 0 {
			w.plain += w.yielded[0] - before
		}
	case depth == layersMax:
		w.refuse(name, "is packed more than %d times: unpack it first", layersMax)
	case format == "gzip":
		w.content(name, w.source(name, format, depth+1, newLayer(format, in, packedBytesMax, open)), depth+1)
	case format == "zip":
		w.entries(name, format, &zipArchive{in: in, endsAtDirectory: true}, depth+1)
	default:
		w.entries(name, format, tarArchive{tar.NewReader(in)}, depth+1)
		_, err := in.Discard(overheadBytesMax) // The gzip around it has its checksum at the end.
		w.fail(name, err)
	}
}

func (w *Walk) entries(name, format string, a archive, depth int) {
	for w.count(name) {
		entry, isFile, err := a.next()
		if err != nil {
			w.fail(name, packingProblem(format, err))
			return
		}
		source := w.source(name, format, depth, a)
		switch inner := name + "/" + entryName(entry); {
		case !isFile || isClutter(entry):
		case yamlName.MatchString(inner):
			w.Ignored(inner)
		default:
			w.content(inner, source, depth)
		}
		if format == "zip" { // Only its content shows where an entry ends.
			_, err := io.Copy(io.Discard, source)
			w.fail(name, err)
		}
	}
}

func entryName(entry string) string {
	parts := strings.FieldsFunc(entry, func(r rune) bool { return r == '/' || r == '\\' })
	name := []rune(usertext.FileName(strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "." }), "/")))
	return string(name[max(0, len(name)-entryNameMax):])
}

var errJournal = Problemf(ErrUnsupported, "is a binary journal of systemd: turn it into text with `journalctl --file FILE -o short-iso-precise`")

func (w *Walk) text(name string, in *bufio.Reader) {
	zeros := skipZeros(in)
	head, err := in.Peek(headBytes)
	e, _ := encodingOf(head)
	_, controls, all := e.survey(head)
	switch problem := unsupported(head); {
	case problem != nil:
		w.fail(name, problem)
	case bytes.HasPrefix(head, []byte("LPKSHHRH")):
		w.fail(name, errJournal)
	case len(head) == 0 && err != io.EOF:
		w.fail(name, err)
	// Text that begins well may go on with zeros, or in UTF-16. Too many zeros are left to Text, which has a limit for what is no log.
	case len(head) == 0, isBinary(controls, all) && len(plainPrefix(head)) < 16 && zeros < zerosBytesMax:
		w.Ignored(name)
	default:
		text := transform.NewReader(in, &decoder{encoding: e, lossy: true, log: true, zeros: zeros})
		var failure error
		err := w.Text(name, readerFunc(func(p []byte) (n int, _ error) {
			for n < len(p) && failure == nil {
				var more int
				more, failure = text.Read(p[n:])
				n += more
			}
			if failure != nil {
				return n, io.EOF
			}
			return n, nil
		}))
		w.err = cmp.Or(w.err, err)
		w.fail(name, failure)
	}
}

// skipZeros skips zeros in fours, because a character of UTF-32 may begin with three.
func skipZeros(in *bufio.Reader) (skipped int) {
	for skipped < zerosBytesMax {
		next, _ := in.Peek(headBytes) // The source repeats its error.
		n := leadingZeros(next) &^ 3
		if n == 0 {
			break
		}
		_, _ = in.Discard(n)
		skipped += n
	}
	return skipped
}
