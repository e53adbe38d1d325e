package ctl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"raftplay/core"
	"raftplay/internal/files/platform"
	"raftplay/internal/text/usertext"
	"raftplay/server/client"
	"raftplay/server/internal/backup"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/notation"
)

func (o *ctl) exportCommand() *cobra.Command {
	var partial bool
	command := &cobra.Command{
		Use:   "export FILE",
		Short: "Write all keys to a file, or to standard output if FILE is -",
		Long: "export writes all keys of the cluster to a file, which `raftplay ctl import` reads. The cluster stays in use. Each region is\n" +
			"exported as it was at one moment after the export began; different regions are from different moments.\n\n" +
			"The file appears under its name once it is complete. It consists of lines of JSON, compressed with gzip. export gives up\n" +
			"if it makes no progress for 30 s, or for --timeout if that is longer.\n\n" +
			"With --partial, export leaves out the regions that have lost their majority, or elect no leader within 30 s. The file says\n" +
			"which keys it lacks.",
		Example: "  raftplay ctl export backup.gz\n  raftplay ctl export - | ssh other-host 'cat > backup.gz'",
		Args:    cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			if args[0] == "-" && cli.IsTerminal(o.Stdout) {
				return errors.New("standard output is a terminal: redirect it, or name a file")
			}
			return cmp.Or(o.Check(), o.Schedule(func(ctx context.Context) error { return o.export(ctx, args[0], partial) }))
		},
	}
	command.Flags().BoolVar(&partial, "partial", false, "leave out the regions that cannot be reached, instead of failing")
	return command
}

func (o *ctl) export(ctx context.Context, name string, partial bool) error {
	out, folder, messages := o.Stdout, "", o.Stderr
	var file *platform.NewFile
	if name != "-" {
		var err error
		if file, err = cli.CreateFile(name); err != nil {
			return cli.Usage(err)
		}
		defer file.Discard()
		out, folder, messages = file, file.Folder(), o.Stdout
	}
	scratch, err := temporaryFile(folder)
	if err != nil {
		return err
	}
	defer scratch.Close()
	var contents backup.Contents
	err = o.withCluster(ctx, func(ctx context.Context, c *client.Client, shown *cli.Progress, alive func()) (err error) {
		if partial {
			if contents.Missing, err = backup.Unreachable(ctx, c, alive); err != nil {
				return err
			}
			alive()
		}
		contents.Totals, err = backup.Export(ctx, c, core.Version, contents.Missing, out, scratch, func(t backup.Totals) {
			alive()
			shown.Note(func() string { return notation.Count(t.Keys, "key") })
		})
		return err
	})
	if err == nil && file != nil {
		err = file.Commit()
	}
	hasStalled := errors.As(err, new(*client.NotApplied)) && ctx.Err() == nil
	switch {
	case hasStalled && partial:
		return fmt.Errorf("nothing was exported: %w; repeat the export, which then leaves that region out", err)
	case hasStalled:
		return fmt.Errorf("nothing was exported: %w; --partial saves the regions that can be reached", err)
	case err != nil:
		return fmt.Errorf("nothing was exported: %w", err)
	case o.json:
		return usertext.WriteJSON(messages, contents)
	}
	_, err = fmt.Fprintf(messages, "exported %s in %s\n%s",
		notation.Count(contents.Keys, "key"), notation.Count(contents.Regions, "region"), o.describeMissing(contents.Missing))
	return err
}

// describeMissing returns a line for each range that a partial export lacks.
func (o *ctl) describeMissing(missing []backup.Range) string {
	var lines strings.Builder
	for _, r := range missing {
		start, end := encodeAs(o.encoding(), r.Start), encodeAs(o.encoding(), r.End)
		switch {
		case len(r.Start) == 0:
			fmt.Fprintf(&lines, "the file lacks the keys before %q\n", end)
		case len(r.End) == 0:
			fmt.Fprintf(&lines, "the file lacks the keys from %q on\n", start)
		default:
			fmt.Fprintf(&lines, "the file lacks the keys from %q to before %q\n", start, end)
		}
	}
	return lines.String()
}

func (o *ctl) importCommand() *cobra.Command {
	var overwrite bool
	command := &cobra.Command{
		Use:   "import FILE",
		Short: "Write the keys of an exported file, or of standard input if FILE is -",
		Long: "import writes the keys of a file that `raftplay ctl export` has written. It checks the whole file first, and changes nothing\n" +
			"if the file is damaged or incomplete. The file may have been unpacked, packed again, or saved in another encoding of Unicode.\n" +
			"If it is a partial export, import says which keys it lacks.\n\n" +
			"A key that exists with another value keeps it, unless --overwrite is set. import then says how many there are, and exits\n" +
			"with code 1. Keys that are not in the file stay. If import is interrupted, repeat it: it writes the remaining keys. It gives\n" +
			"up if it makes no progress for 30 s, or for --timeout if that is longer.",
		Example: "  raftplay ctl import backup.gz\n  raftplay ctl import --overwrite backup.gz",
		Args:    cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			return cmp.Or(o.Check(), o.Schedule(func(ctx context.Context) error { return o.importFile(ctx, args[0], overwrite) }))
		},
	}
	command.Flags().BoolVar(&overwrite, "overwrite", false, "replace the values of keys that exist")
	return command
}

func (o *ctl) importFile(ctx context.Context, name string, overwrite bool) error {
	file, contents, err := o.checkImport(ctx, name)
	if err != nil {
		return err
	}
	defer file.Close()
	var done backup.Imported
	err = o.withCluster(ctx, func(ctx context.Context, c *client.Client, shown *cli.Progress, alive func()) (err error) {
		done, err = backup.Import(ctx, c, file, overwrite, func(i backup.Imported) {
			alive()
			shown.Count(i.Total(), contents.Keys, "keys")
		})
		return err
	})
	if err != nil {
		return fmt.Errorf("the import ended after %d of %s, and can be repeated: %w", done.Total(), notation.Count(contents.Keys, "key"), err)
	}
	result := struct {
		backup.Imported
		Missing []backup.Range `json:"missing,omitempty"`
	}{done, contents.Missing}
	err = o.print(result, func(out io.Writer) {
		fmt.Fprintf(out, "imported %s", notation.Count(done.Written, "key"))
		if done.Unchanged > 0 {
			fmt.Fprintf(out, "; %d existed with the same value", done.Unchanged)
		}
		fmt.Fprint(out, "\n", o.describeMissing(contents.Missing))
	})
	if err == nil && done.Kept > 0 {
		err = fmt.Errorf("the cluster has another value for %s of the file, such as %q, and kept it: use --overwrite to replace it",
			notation.Count(done.Kept, "key"), encodeAs(o.encoding(), done.FirstKept))
	}
	return err
}

// checkImport reads a whole backup, and returns it for reading again. A stream is copied to a temporary file while it is checked, so one
// that is no backup ends early.
func (o *ctl) checkImport(ctx context.Context, name string) (_ *os.File, _ backup.Contents, err error) {
	opened, called, err := cli.OpenInput(name, o.Stdin)
	if err != nil {
		return nil, backup.Contents{}, cli.Usage(err)
	}
	var in io.Reader = opened
	if name == "-" {
		in = o.Stdin
	}
	file, start := rereadable(in)
	if file == nil {
		defer opened.Close()
		if file, err = temporaryFile(""); err != nil {
			return nil, backup.Contents{}, err
		}
		in = io.TeeReader(in, file)
	}
	_, contents, err := backup.Read(in, func(_, _ []byte) error { return ctx.Err() })
	if err == nil {
		_, err = file.Seek(start, io.SeekStart)
	}
	if err == nil {
		return file, contents, nil
	}
	_ = file.Close() // Its content does not matter.
	if failed, ok := errors.AsType[*fs.PathError](err); ok && failed.Op == "write" {
		return nil, contents, fmt.Errorf("%s cannot be copied to a temporary file: %w", called, err)
	}
	return nil, contents, cli.Usagef("nothing was imported from %s: %w", name, err)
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

// withCluster does work that may take longer than --timeout, but must not stall for so long: it calls alive when it makes progress.
func (o *ctl) withCluster(ctx context.Context, work func(ctx context.Context, c *client.Client, shown *cli.Progress, alive func()) error) error {
	timeout := max(o.Timeout, stallTimeoutMin)
	o.AttemptTimeout = timeout / 3 // on a slow link, a large value takes seconds
	c, err := o.Open(ctx, o.Stderr)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stalled := time.AfterFunc(timeout, cancel)
	defer stalled.Stop()
	shown := o.Progress()
	defer shown.Clear()
	return errors.Join(work(ctx, c, shown, func() { stalled.Reset(timeout) }), c.Close())
}

// stallTimeoutMin allows a region to elect a new leader during an export or import.
const stallTimeoutMin = 30 * time.Second
