package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"raftplay/internal/text/errtext"
	"raftplay/server/internal/live/connlimit"
	"raftplay/server/internal/live/disk"
)

// A file in the folder of an embedded cluster has the ids of the stores that were added, one on each line. An id is written before its store
// starts, so the next process completes an addition that was interrupted.
const (
	addedStoresName     = "added-stores"
	addedStoresBytesMax = 64
)

// StoresMax returns the highest id that a store of this process can have.
func (e *Embedded) StoresMax() int { return embeddedStoresMax }

// AddStore starts another store, without any replica, and returns its id once it serves.
func (e *Embedded) AddStore(ctx context.Context) (id uint64, err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if id, err = e.nextID(); err != nil {
		return 0, err
	}
	if e.files, err = e.sharesWithAnotherStore(); err != nil {
		return 0, err
	}
	listener, err := e.listen(id)
	if err != nil {
		return 0, err
	}
	added := append(slices.Clone(e.added), id)
	if err := e.writeAdded(added); err != nil {
		return 0, errors.Join(err, listener.Close())
	}
	e.peers[id] = listener.Addr().String()
	if err := e.start(ctx, id, listener); err != nil {
		delete(e.peers, id)
		return 0, errors.Join(err, e.writeAdded(e.added))
	}
	e.added = added
	return id, nil
}

// nextID returns the id for another store. Stores of other processes may have joined, too.
func (e *Embedded) nextID() (uint64, error) {
	if e.closed {
		return 0, errStopping
	}
	highest := slices.Max(e.peers.IDs())
	canAdmit := false
	for id, s := range e.stores {
		canAdmit = canAdmit || e.runs(id)
		highest = max(highest, slices.Max(StoreAddresses(s.Addresses()).IDs()))
	}
	switch {
	case highest >= embeddedStoresMax:
		return 0, fmt.Errorf("a cluster in one process has at most %d stores", embeddedStoresMax)
	case !canAdmit:
		return 0, errors.New("a new store joins through one that runs, but all are down: restart one first")
	}
	return highest + 1, nil
}

// sharesWithAnotherStore returns the present shares if there are too few files.
func (e *Embedded) sharesWithAnotherStore() (connlimit.Shares, error) {
	files, err := connlimit.ShareFiles(len(e.peers) + 1)
	if err != nil {
		return e.files, err
	}
	return files, nil
}

// listen opens the port of a store. One that has had a port gets the same again.
func (e *Embedded) listen(id uint64) (net.Listener, error) {
	if address := e.peers[id]; address != "" {
		listener, err := net.Listen("tcp", address)
		if err != nil {
			return nil, fmt.Errorf("S%d cannot listen where it did: %w", id, err)
		}
		return listener, nil
	}
	host, port, err := e.cfg.firstPort()
	if err != nil {
		return nil, err
	}
	if port > 0 {
		port += int(id) - 1
	}
	listener, err := net.Listen("tcp", net.JoinHostPort(host, strconv.Itoa(port)))
	if err != nil {
		return nil, errtext.Errorf(ErrPortTaken, "store %d cannot listen: %v", id, err)
	}
	return listener, nil
}

func (e *Embedded) writeAdded(ids []uint64) error {
	var text []byte
	for _, id := range ids {
		text = fmt.Appendln(text, id)
	}
	return disk.WriteFile(e.fs(), e.cfg.DataDir, addedStoresName, text)
}

// readAdded returns the ids of the added stores, ascending. It creates nothing.
func (e *Embedded) readAdded() ([]uint64, error) {
	fsys := e.fs()
	name := filepath.Join(e.cfg.DataDir, addedStoresName)
	if _, err := fsys.Stat(name); e.cfg.DataDir == "" || err != nil {
		return nil, nil // checkStoreCount reports what is wrong with the folder.
	}
	text, err := readSmallFile(fsys, name, addedStoresBytesMax)
	if err != nil {
		return nil, err
	}
	var ids []uint64
	last := uint64(1)
	for _, word := range strings.Fields(text) {
		id, err := strconv.ParseUint(word, 10, 64)
		if err != nil || id <= last || id > embeddedStoresMax {
			return nil, errtext.Errorf(ErrConfig, "%s does not say which stores were added: write their ids into it in ascending order, or choose another folder", name)
		}
		ids = append(ids, id)
		last = id
	}
	return ids, nil
}
