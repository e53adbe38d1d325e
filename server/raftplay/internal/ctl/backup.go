package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"raftplay/core"
	"raftplay/server/backup"
	"raftplay/server/client"
	"raftplay/server/internal/platform"
)

func (p *Program) ctlExport(o *ctl) *cobra.Command {
	return &cobra.Command{
		Use:   "export FILE",
		Short: "Write all keys to a file, or to standard output if FILE is -",
		Long: "export writes all keys of the cluster to a file, which `raftplay ctl import` reads. The cluster stays in use. Each region is\n" +
			"exported as it was at one moment after the export began; different regions are from different moments.\n\n" +
			"The file appears under its name once it is complete. It consists of lines of JSON, compressed with gzip. export gives up\n" +
			"if it makes no progress for 30 s, or for --timeout if that is longer.",
		Example: "  raftplay ctl export backup.gz\n  raftplay ctl export - | ssh other-host 'cat > backup.gz'",
		Args:    cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			if args[0] == "-" && isTerminal(p.Stdout) {
				return errors.New("standard output is a terminal: redirect it, or name a file")
			}
			p.job = func(ctx context.Context) error { return p.export(ctx, o, args[0]) }
			return o.check()
		},
	}
}

func (p *Program) export(ctx context.Context, o *ctl, name string) error {
	out, folder, messages := p.Stdout, "", p.Stderr
	var file *newFile
	if name != "-" {
		var err error
		if file, err = createFile(name); err != nil {
			return &usageError{err}
		}
		defer file.discard()
		out, folder, messages = file, filepath.Dir(file.name), p.Stdout
	}
	scratch, err := temporaryFile(folder)
	if err != nil {
		return err
	}
	defer scratch.Close()
	var totals backup.Totals
	err = p.withCluster(ctx, o, func(ctx context.Context, c *client.Client, alive func()) (err error) {
		shown := newProgress(p.Stderr)
		defer shown.clear()
		totals, err = backup.Export(ctx, c, core.Version, out, scratch, func(t backup.Totals) {
			alive()
			shown.note(count(t.Keys, "key"))
		})
		return err
	})
	if err == nil && file != nil {
		err = file.commit()
	}
	if err != nil {
		return fmt.Errorf("nothing was exported: %w", err)
	}
	if name != "-" && o.json {
		return json.NewEncoder(p.Stdout).Encode(totals)
	}
	_, err = fmt.Fprintf(messages, "exported %s in %s\n", count(totals.Keys, "key"), count(totals.Regions, "region"))
	return err
}

// count returns a number with a noun, such as "3 keys".
func count(n uint64, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

func (p *Program) ctlImport(o *ctl) *cobra.Command {
	var overwrite bool
	command := &cobra.Command{
		Use:   "import FILE",
		Short: "Write the keys of an exported file, or of standard input if FILE is -",
		Long: "import writes the keys of a file that `raftplay ctl export` has written. It checks the whole file first, and changes nothing\n" +
			"if the file is damaged or incomplete. The file may have been unpacked, packed again, or saved in another encoding of Unicode.\n\n" +
			"A key that exists with another value keeps it, unless --overwrite is set. import then says how many there are, and exits\n" +
			"with code 1. Keys that are not in the file stay. If import is interrupted, repeat it: it writes the remaining keys. It gives\n" +
			"up if it makes no progress for 30 s, or for --timeout if that is longer.",
		Example: "  raftplay ctl import backup.gz\n  raftplay ctl import --overwrite backup.gz",
		Args:    cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			p.job = func(ctx context.Context) error { return p.importFile(ctx, o, args[0], overwrite) }
			return o.check()
		},
	}
	command.Flags().BoolVar(&overwrite, "overwrite", false, "replace the values of keys that exist")
	return command
}

func (p *Program) importFile(ctx context.Context, o *ctl, name string, overwrite bool) error {
	file, totals, err := p.checkImport(ctx, name)
	if err != nil {
		return err
	}
	defer file.Close()
	var done backup.Imported
	err = p.withCluster(ctx, o, func(ctx context.Context, c *client.Client, alive func()) (err error) {
		shown := newProgress(p.Stderr)
		defer shown.clear()
		done, err = backup.Import(ctx, c, file, overwrite, func(i backup.Imported) {
			alive()
			shown.count(i.Total(), totals.Keys, "keys")
		})
		return err
	})
	if err != nil {
		return fmt.Errorf("the import ended after %d of %s, and can be repeated: %w", done.Total(), count(totals.Keys, "key"), err)
	}
	err = p.printResult(o, done, func(out io.Writer) {
		fmt.Fprintf(out, "imported %s", count(done.Written, "key"))
		if done.Unchanged > 0 {
			fmt.Fprintf(out, "; %d existed with the same value", done.Unchanged)
		}
		fmt.Fprintln(out)
	})
	if err == nil && done.Kept > 0 {
		err = fmt.Errorf("the cluster has another value for %s of the file, such as %q, and kept it: use --overwrite to replace it",
			count(done.Kept, "key"), encodeAs(o.encoding(), done.FirstKept))
	}
	return err
}

// checkImport reads a whole backup, and returns it for reading again. A stream is copied to a temporary file while it is checked, so one
// that is no backup ends early.
func (p *Program) checkImport(ctx context.Context, name string) (_ *os.File, _ backup.Totals, err error) {
	opened, called, err := openInput(name, p.Stdin)
	if err != nil {
		return nil, backup.Totals{}, &usageError{err}
	}
	var in io.Reader = opened
	if name == "-" {
		in = p.Stdin
	}
	file, start := rereadable(in)
	if file == nil {
		defer opened.Close()
		if file, err = temporaryFile(""); err != nil {
			return nil, backup.Totals{}, err
		}
		in = io.TeeReader(in, file)
	}
	_, totals, err := backup.Read(in, func(_, _ []byte) error { return ctx.Err() })
	if err == nil {
		_, err = file.Seek(start, io.SeekStart)
	}
	if err == nil {
		return file, totals, nil
	}
	_ = file.Close() // Its content does not matter.
	if failed, ok := errors.AsType[*fs.PathError](err); ok && failed.Op == "write" {
		return nil, totals, fmt.Errorf("%s cannot be copied to a temporary file: %w", called, err)
	}
	return nil, totals, &usageError{fmt.Errorf("nothing was imported from %s: %w", name, err)}
}

// rereadable returns a regular file and its position, or nil for a stream.
func rereadable(in io.Reader) (*os.File, int64) {
	if file, ok := in.(*os.File); ok {
		info, statErr := file.Stat()
		if start, err := file.Seek(0, io.SeekCurrent); err == nil && statErr == nil && info.Mode().IsRegular() {
			return file, start
		}
	}
	return nil, 0
}

// temporaryFile returns a file that disappears with the process. Without a folder, it is in $TMPDIR.
func temporaryFile(folder string) (*os.File, error) {
	file, err := platform.TempFile(folder)
	if err != nil {
		return nil, fmt.Errorf("cannot create a temporary file: %w", err)
	}
	return file, nil
}

// newFile is a file that appears under its name only when it is complete.
type newFile struct {
	*platform.NewFile
	name string // without symbolic links
}

// createFile creates a file that only its owner can read. It replaces an existing file, but nothing else.
func createFile(name string) (*newFile, error) {
	if real, err := filepath.EvalSymlinks(name); err == nil {
		name = real
	}
	info, err := os.Stat(name)
	if err == nil && !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s exists and is not a file: name a file, or use - for standard output", name)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("cannot create the file: %w", err)
	}
	file, err := platform.CreateFile(name)
	if err != nil {
		return nil, fmt.Errorf("cannot create the file: %w", err)
	}
	return &newFile{NewFile: file, name: name}, nil
}

func (f *newFile) commit() error { return f.Commit() }

func (f *newFile) discard() { f.Discard() }

// withCluster does work that may take longer than --timeout, but must not stall for so long: it calls alive when it makes progress.
func (p *Program) withCluster(ctx context.Context, o *ctl, work func(ctx context.Context, c *client.Client, alive func()) error) error {
	opening, cancelOpening := context.WithTimeout(ctx, o.timeout)
	defer cancelOpening()
	c, err := o.open(opening, p.Stderr)
	if err != nil {
		return err
	}
	timeout := max(o.timeout, stallTimeoutMin)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stalled := time.AfterFunc(timeout, cancel)
	defer stalled.Stop()
	return errors.Join(work(ctx, c, func() { stalled.Reset(timeout) }), c.Close())
}

// stallTimeoutMin allows a region to elect a new leader during an export or import.
const stallTimeoutMin = 30 * time.Second
