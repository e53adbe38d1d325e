package main

import (
	"os"
	"path/filepath"
	"time"
)

// unusedMax is how long a file stays in the cache after its last use. Go's build cache has the same limit.
const unusedMax = 5 * 24 * time.Hour

// cacheFolder is shared by all of a user's checkouts, if the user has a place for caches.
func cacheFolder() string {
	if caches, err := os.UserCacheDir(); err == nil {
		if folder := filepath.Join(caches, "raftplay-build"); os.MkdirAll(folder, 0o755) == nil {
			return folder
		}
	}
	return "ui/build/compressed"
}

// readCached reads a file of the cache, and marks it as used.
func readCached(name string) ([]byte, error) {
	_ = os.Chtimes(name, time.Time{}, time.Now())
	return os.ReadFile(name)
}

// trimCache removes the files that have not been used for long. Another build may be doing the same, so errors do not count.
func trimCache(folder string) {
	entries, _ := os.ReadDir(folder)
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil && time.Since(info.ModTime()) > unusedMax {
			_ = os.Remove(filepath.Join(folder, entry.Name()))
		}
	}
}
