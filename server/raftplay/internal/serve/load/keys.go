package load

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/region"
	"raftplay/internal/wait"
	"raftplay/server/client"
	"raftplay/server/internal/live/disk"
)

const (
	// A prefix has 50 random bits, which are drawn when the load starts. So no key that exists by then has it.
	prefixLetters = 10
	// scannedKeysMax is the size of one page of keys to delete.
	scannedKeysMax = 1_000
	// retryInterval is the pause after the cluster has refused a deletion.
	retryInterval = time.Second
	// closeWait is how long the deletion of keys may delay the end of the process.
	closeWait = time.Second
)

var (
	// noteName matches the files that stand for prefixes.
	noteName = regexp.MustCompile(fmt.Sprintf(`^load-[a-z2-7]{%d}$`, prefixLetters))
	// objectName matches what the workloads put after the prefix.
	objectName = regexp.MustCompile(`^[rscb](/\d\d){1,2}$`)
)

// newPrefix returns a prefix such as "~load-k3fqa7c2eq/". It sorts after the keys that people type.
func newPrefix() string { return prefixOf("load-" + strings.ToLower(rand.Text()[:prefixLetters])) }

func prefixOf(note string) string { return "~" + note + "/" }

func noteOf(prefix string) string { return strings.Trim(prefix, "~/") }

// keySpaces deletes the keys of loads that have ended. An empty file stands for each prefix that may have keys, so that none stay after kill -9.
type keySpaces struct {
	cluster *client.Client
	dir     string
	log     *slog.Logger

	ctx      context.Context
	cancel   context.CancelFunc
	deleting sync.WaitGroup
}

func openKeySpaces(cluster *client.Client, dir string, log *slog.Logger) (*keySpaces, error) {
	files, err := os.ReadDir(dir)
	if err != nil {
		return nil, fmt.Errorf("look for the keys of an earlier load: %w", err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	k := &keySpaces{cluster: cluster, dir: dir, log: log, ctx: ctx, cancel: cancel}
	for _, file := range files {
		if noteName.MatchString(file.Name()) {
			k.discard(prefixOf(file.Name()))
		}
	}
	return k, nil
}

// note must precede the first write with a prefix.
func (k *keySpaces) note(prefix string) error {
	return disk.WriteFile(vfs.Default, k.dir, noteOf(prefix), nil)
}

// discard deletes the keys with a prefix in the background, as soon as the cluster is available.
func (k *keySpaces) discard(prefix string) {
	k.deleting.Go(func() {
		for k.deleteKeys(prefix) != nil {
			if !wait.Sleep(k.ctx, retryInterval) {
				return
			}
		}
		err := os.Remove(filepath.Join(k.dir, noteOf(prefix)))
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			k.log.Warn("the keys of the load are deleted, but the note about them remains", "error", err)
		}
	})
}

func (k *keySpaces) deleteKeys(prefix string) error {
	rest := client.Range{Start: []byte(prefix), End: []byte(prefix + "\xff"), Limit: scannedKeysMax}
	for {
		// A read through the log also sees the last writes, for whose responses nobody has waited.
		pairs, more, err := k.cluster.Scan(k.ctx, rest, raftcmdpb.ReadMode_READ_MODE_LOG)
		if err != nil {
			return err
		}
		for _, pair := range pairs {
			if !objectName.Match(pair.GetKey()[len(prefix):]) {
				continue
			}
			if _, err := k.cluster.Delete(k.ctx, pair.GetKey()); err != nil {
				return err
			}
		}
		if !more || len(pairs) == 0 {
			return nil
		}
		rest.Start = region.KeyAfter(pairs[len(pairs)-1].GetKey())
	}
}

func (k *keySpaces) close() {
	timer := time.AfterFunc(closeWait, k.cancel)
	defer timer.Stop()
	k.deleting.Wait()
	k.cancel()
}
