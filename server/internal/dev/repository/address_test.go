//go:build !js

package core

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// The router can only keep address and activity together if nothing else changes the address.
func TestOneFileOfThePageTouchesItsAddress(t *testing.T) {
	touches := regexp.MustCompile(`\blocation\.\w|\b(push|replace)State\b|\bhistory\.(back|forward|go)\(|hashchange|popstate`)
	visit(t, os.DirFS(filepath.Join("..", "ui")), "src", []string{".ts", ".svelte"}, func(name string, source []byte) {
		// startFailure.ts is a script of its own, for when the page's code has not loaded. The service worker reads its own address.
		mayTouch := name == "src/view/navigation/address.ts" || name == "src/startFailure.ts" || name == "src/preloadLesson.ts" ||
			name == "src/serviceWorker.ts" || strings.HasSuffix(name, ".test.ts")
		if found := touches.Find(source); found != nil && !mayTouch {
			t.Errorf("ui/%s has %q: use the router, or view/navigation/address.ts", name, found)
		}
	})
}
