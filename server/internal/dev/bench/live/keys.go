package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

const (
	fewKeys  = 1_000
	manyKeys = 1_000_000
	// A page is as large as in the page's table.
	pageKeys       = 50
	pageValueBytes = 256
	pagesPerRound  = 100
	// pagePause keeps a viewer below the server's limit of commands a second.
	pagePause    = 25 * time.Millisecond
	pageRatioMax = 2
)

// keyPager asks for pages of a cluster with so many keys.
type keyPager struct {
	keys   int
	stores *stores
	viewer *liveViewer
	waits  []time.Duration
}

// measureKeyPages compares how long a viewer waits for a page of keys in two clusters, which take turns.
func measureKeyPages(ctx context.Context, p plan) (err error) {
	few, many := &keyPager{keys: fewKeys}, &keyPager{keys: manyKeys}
	for _, pager := range []*keyPager{few, many} {
		pager.stores, err = openStores(ctx, p.raftplay)
		if err != nil {
			return err
		}
		defer pager.stores.close()
		if _, err := (importCase{}).measure(ctx, p.raftplay, pager.stores, pager.keys); err != nil {
			return fmt.Errorf("import of %d keys: %w", pager.keys, err)
		}
	}
	// Only now, because a server ends the session of a viewer who is idle during an import.
	for _, pager := range []*keyPager{few, many} {
		pager.viewer, err = openViewer(ctx, p, pager.stores)
		if err != nil {
			return err
		}
		defer pager.viewer.close()
	}
	for range p.rounds * pagesPerRound {
		if err := errors.Join(few.measurePage(), many.measurePage()); err != nil {
			return err
		}
	}
	ratio := float64(many.medianWait()) / float64(few.medianWait())
	fmt.Printf("\nA page of %d keys from a random key on: %v among %d keys, %v among %d; ratio %.2f (target: %d%s).\n",
		pageKeys, few.medianWait(), few.keys, many.medianWait(), many.keys, ratio, pageRatioMax, unless(ratio <= pageRatioMax))
	return nil
}

// measurePage waits for one page, and checks it.
func (k *keyPager) measurePage() error {
	time.Sleep(pagePause)
	v := k.viewer
	v.reply = nil
	from := importedKey(rand.IntN(k.keys - pageKeys))
	query := &sessionpb.GetKeys{FromKey: from, KeysMax: pageKeys, ValueBytesMax: pageValueBytes}
	command := &sessionpb.Command{Id: 1, Command: &sessionpb.Command_GetKeys{GetKeys: query}}
	began := time.Now()
	if err := v.request(&sessionpb.Request{Commands: []*sessionpb.Command{command}}); err != nil {
		return err
	}
	if err := v.until("a page of keys", func() bool { return v.reply != nil }); err != nil {
		return err
	}
	k.waits = append(k.waits, time.Since(began))
	page := v.reply.GetKeys()
	if rows := page.GetRows(); len(rows) != pageKeys || string(rows[0].GetKey()) != string(from) {
		return fmt.Errorf("the page from %s on has %d keys: %s%s", from, len(rows), v.reply.GetFailure(), page.GetProblem())
	}
	return nil
}

func (k *keyPager) medianWait() time.Duration {
	return median(k.waits, func(d time.Duration) time.Duration { return d }).Round(time.Microsecond)
}
