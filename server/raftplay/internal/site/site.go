// Package site is `raftplay site`, which writes the files of server/internal/view/site to a folder.
package site

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"raftplay/internal/text/usertext"
	"raftplay/server/internal/view/site"
	"raftplay/server/internal/view/web"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/notation"
)

// Command returns `raftplay site`.
func Command(p *cli.Program) *cobra.Command {
	var lessons, address string
	command := &cobra.Command{
		Use:   "site DIR",
		Short: "Write the page as static files, for any web space",
		Long: "site writes the playground, the course and the reader of logs to a folder that you can upload to GitHub Pages or any other\n" +
			"web space, at any path. The host needs no settings. Live clusters and classes need `raftplay serve`, and are left out.\n\n" +
			"DIR must be new, empty, or a site that this command has written, which it then updates. If DIR has any other file, or one\n" +
			"that was edited, nothing is changed. A .git folder may stay.",
		Example: "  raftplay site public\n  raftplay site public --lessons my-lessons --url https://example.org/raft/",
		Args:    cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			if args[0] == "" {
				return errors.New("the name of the folder is empty")
			}
			if address != "" && !folderURL.MatchString(address) {
				return errors.New("--url must be the address of the site's folder, such as https://example.org/raft/")
			}
			return p.Schedule(func(context.Context) error { return writeSite(p, args[0], lessons, address) })
		},
	}
	command.Flags().StringVar(&lessons, "lessons", "", "`folder` with lessons of your own, which are listed after the course")
	command.Flags().StringVar(&address, "url", "", "`address` at which the site will be, so that the preview of a link has a picture")
	return command
}

// folderURL matches an absolute address without a user, a query or a fragment.
var folderURL = regexp.MustCompile(`^https?://[^/?#@\s]+(/[^?#\s]*)?$`)

// Only the page can play a lesson.
const checkAdvice = "your lessons have not been checked: to check them all, add #check to the address of the site, " +
	"or to that of `raftplay serve` with the same --lessons\n"

func writeSite(p *cli.Program, folder, lessons, address string) error {
	files, err := site.FromPage(p.Site)
	if errors.Is(err, fs.ErrNotExist) {
		return web.ErrNotBuilt
	} else if err != nil {
		return err
	}
	if address != "" {
		files["index.html"] = web.WithPreviewAt(files["index.html"], address)
	}
	own, advice := "", ""
	if lessons != "" {
		lessonFiles, err := cli.OpenLessons(lessons)
		if err != nil {
			return err
		}
		added, err := files.AddLessons(lessonFiles)
		if err != nil {
			return cli.Usagef("--lessons %s: %w", lessons, err)
		}
		if len(added.Unlisted) > 0 {
			p.Warnf("left out, because README.md in %s does not list them: %s", lessons, strings.Join(added.Unlisted, ", "))
		}
		for _, err := range added.Images {
			p.Warnf("left out %v", err)
		}
		own = fmt.Sprintf(", with %s of your own", notation.Count(added.Lessons, "lesson"))
		advice = checkAdvice
	}
	target, err := site.Open(folder)
	if err != nil {
		return cli.Usagef("nothing was written: %w", err)
	}
	if err := target.Write(files); err != nil {
		return fmt.Errorf("the site is incomplete, and the command can be repeated: %w", err)
	}
	_, err = fmt.Fprintf(p.Stdout, "wrote the site to %s%s\nupload the whole folder to a web server; browsers do not run it from a disk\n%s",
		usertext.Terminal(folder), own, advice)
	return err
}
