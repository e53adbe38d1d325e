package site

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"

	"raftplay/server/internal/view/lessons"
)

// Added says what AddLessons has made of a folder.
type Added struct {
	Lessons int
	// Unlisted are the lessons that were left out, because the folder has a list without them.
	Unlisted []string
	// Images has an error for each image that a lesson names and that was left out.
	Images []error
}

// AddLessons adds the Markdown files of a folder and their images to the course. One with the name of a lesson of the course replaces that.
func (f Files) AddLessons(folder fs.FS) (Added, error) {
	files, err := lessons.Find(folder)
	if err != nil {
		return Added{}, err
	}
	texts := map[string]string{}
	for name, file := range files {
		if texts[name], err = lessons.Read(folder, file); err != nil {
			return Added{}, err
		}
	}
	catalog := lessons.NewCatalog(string(f[lessons.Folder+lessons.Index]), texts)
	delete(texts, lessons.Index)
	if len(texts) == 0 {
		return Added{}, errors.New("the folder has no lessons, whose names end in .md")
	}
	for _, name := range catalog.Links {
		if _, found := texts[name]; !found && f[lessons.Folder+name] == nil {
			return Added{}, fmt.Errorf("%s lists %s, but there is no such file", lessons.Index, name)
		}
	}
	added := Added{Lessons: len(texts) - len(catalog.Unlisted), Unlisted: catalog.Unlisted}
	for _, name := range slices.Sorted(maps.Keys(texts)) {
		if slices.Contains(catalog.Unlisted, name) {
			continue
		}
		f[lessons.Folder+name] = []byte(texts[name])
		for _, image := range lessons.Images(texts[name]) {
			if content, err := lessons.ReadImage(folder, image); err == nil {
				f[lessons.Folder+image] = content
			} else {
				added.Images = append(added.Images, fmt.Errorf("an image of %s: %w", name, err))
			}
		}
	}
	f[lessons.Folder+lessons.Index] = []byte(catalog.Text)
	return added, nil
}
