package testraft

import (
	"bufio"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// Main runs a Program on the standard streams until its input ends, and returns the exit code.
func Main(args []string) int {
	flags := flag.NewFlagSet("testraft", flag.ContinueOnError)
	name := flags.String("dialect", Dialects[0].Name, "the name of a dialect")
	mistake := flags.String("mistake", "", fmt.Sprint("one of ", Mistakes))
	variant := flags.Uint64("variant", 0, "the seed of a correct variant, or 0 for Figure 2")
	timeout := flags.Duration("election-timeout", 0, "the shortest election timeout")
	directory := flags.String("state", "", "a directory for what is durable")
	if flags.Parse(args) != nil {
		return 2
	}
	var options Options
	if *variant != 0 {
		options = Variant(*variant)
	}
	options.Mistake, options.ElectionTimeout = Mistake(*mistake), *timeout
	dialect := slices.IndexFunc(Dialects, func(d Dialect) bool { return d.Name == *name })
	if dialect < 0 || *mistake != "" && !slices.Contains(Mistakes, options.Mistake) {
		flags.Usage()
		return 2
	}
	if err := serve(NewProgram(rand.Uint64(), options, Dialects[dialect]), *directory); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return 0
}

func serve(p *Program, directory string) error {
	input, lines := bufio.NewScanner(os.Stdin), make(chan string)
	input.Buffer(nil, 1<<30)
	go func() {
		defer close(lines)
		for input.Scan() {
			lines <- input.Text()
		}
	}()
	var file stateFile
	for start := time.Now(); ; {
		select {
		case line, open := <-lines:
			if !open {
				return input.Err()
			}
			p.Input(time.Since(start), line)
		case <-time.After(p.Deadline() - time.Since(start)):
			p.Tick(time.Since(start))
		}
		if p.node != nil && p.node.deadlocked {
			time.Sleep(Never)
		}
		if directory != "" && p.node != nil {
			if err := file.sync(filepath.Join(directory, p.name()+".json"), p.node); err != nil {
				return err
			}
		}
		for _, line := range p.Take() {
			if line.Stderr {
				fmt.Fprintln(os.Stderr, line.Text)
			} else {
				fmt.Println(line.Text)
			}
		}
	}
}

// stateFile survives the end of a process, but not that of its machine.
type stateFile struct {
	// IDMax is above every ID that was used.
	IDMax int
	Disk  *durable
	saved string
}

// sync loads the node's state at the first call, and saves it whenever it has changed.
func (f *stateFile) sync(path string, n *Node) error {
	if f.Disk == nil {
		f.Disk = &n.disk
		text, err := os.ReadFile(path)
		if err == nil {
			err = json.Unmarshal(text, f)
		}
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
		n.lastID = f.IDMax
		n.Restart(n.now)
	}
	f.IDMax = (n.lastID/1000 + 1) * 1000
	version := fmt.Sprint(f.IDMax, n.Term(), n.disk.Vote, n.disk.Base, n.Last())
	if version == f.saved {
		return nil
	}
	f.saved = version
	if err := os.WriteFile(path+".new", []byte(toJSON(f)), 0o600); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}
