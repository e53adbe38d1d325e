package sim

import (
	"fmt"
	"io"
	"path/filepath"
	"strings"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/export/tla"
	"raftplay/internal/files/platform"
	"raftplay/server/raftplay/internal/cli"
)

// tlaFiles are the files of --tla, one for each region.
type tlaFiles struct {
	*tla.Tracer
	name  string
	files []*platform.NewFile
}

func newTLAFiles(name string) *tlaFiles {
	f := &tlaFiles{name: name}
	f.Tracer = tla.New(f.create)
	return f
}

// create creates the file of a region. Further regions have their number in its name.
func (f *tlaFiles) create(regionID uint64) (io.Writer, error) {
	name := f.name
	if regionID != 1 {
		extension := filepath.Ext(name)
		name = fmt.Sprintf("%s-region%d%s", strings.TrimSuffix(name, extension), regionID, extension)
	}
	file, err := cli.CreateFile(name)
	if err != nil {
		return nil, err
	}
	f.files = append(f.files, file)
	return file, nil
}

// commit completes the files.
func (f *tlaFiles) commit() error {
	err := f.Close()
	for _, file := range f.files {
		if err == nil {
			err = file.Commit()
		}
	}
	return err
}

func (f *tlaFiles) discard() {
	for _, file := range f.files {
		file.Discard()
	}
}

// beyondTLA names the options of a run that the specification does not have.
func beyondTLA(options *sessionpb.RaftOptions) string {
	var beyond []string
	if options.GetPreVote() {
		beyond = append(beyond, "pre-votes")
	}
	if options.GetCheckQuorum() {
		beyond = append(beyond, "CheckQuorum")
	}
	return strings.Join(beyond, " and ")
}
