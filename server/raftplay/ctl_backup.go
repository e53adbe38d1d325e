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
			"if the file is damaged or incomplete.\n\n" +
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
	file, err := p.openImport(ctx, name)
	if err != nil {
		return err
	}
	defer file.Close()
	_, totals, err := backup.Read(file, func(_, _ []byte) error { return ctx.Err() })
	if err == nil {
		_, err = file.Seek(0, io.SeekStart)
	}
	if err != nil {
		return &usageError{fmt.Errorf("nothing was imported from %s: %w", name, err)}
	}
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

// openImport opens a file that can be read twice. A stream, such as standard input, is copied to a temporary file.
func (p *Program) openImport(ctx context.Context, name string) (*os.File, error) {
	stream := p.Stdin
	if name != "-" {
		file, err := os.Open(name)
		if err != nil {
			return nil, &usageError{fmt.Errorf("cannot read the file: %w", err)}
		}
		stream = file
	}
	if file, ok := stream.(*os.File); ok {
		info, err := file.Stat()
		if err == nil && info.Mode().IsRegular() {
			return file, nil
		}
		if err == nil && info.IsDir() {
			return nil, errors.Join(&usageError{fmt.Errorf("%s is a directory", name)}, file.Close())
		}
	}
	file, err := temporaryFile("")
	if err != nil {
		return nil, err
	}
	_, err = io.Copy(file, stream)
	if err == nil {
		_, err = file.Seek(0, io.SeekStart)
	}
	if err = errors.Join(err, ctx.Err()); err != nil {
		return nil, errors.Join(fmt.Errorf("%s cannot be copied to a temporary file: %w", name, err), file.Close())
	}
	return file, nil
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
	*os.File        // with a temporary name in the same folder
	name     string // the final one
	done     bool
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
	temporary, err := os.CreateTemp(filepath.Dir(name), "."+filepath.Base(name)+".*")
	if err != nil {
		return nil, fmt.Errorf("cannot create the file: %w", err)
	}
	return &newFile{File: temporary, name: name}, nil
}

// commit makes the file durable and gives it its name.
func (f *newFile) commit() error {
	err := f.Sync()
	if err := errors.Join(err, f.Close()); err != nil {
		return err
	}
	if err := os.Rename(f.Name(), f.name); err != nil {
		return err
	}
	f.done = true
	return platform.SyncFolder(filepath.Dir(f.name))
}

// discard removes the file unless it is complete.
func (f *newFile) discard() {
	if !f.done {
		_ = errors.Join(f.Close(), os.Remove(f.Name()))
	}
}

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
