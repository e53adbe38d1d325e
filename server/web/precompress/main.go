// Command precompress writes compressed variants (.br and .gz) next to the files of the built page, prints the sizes, fails if
// the page exceeds its size budget, and copies what the binary embeds. It caches compressed files by content, so that only changed
// files are compressed again.
package main

import (
	"flag"
	"fmt"
	"os"
)

func main() {
	site := flag.String("site", "static/dist", "folder of the built page")
	kept := flag.String("kept", cacheFolder(), "folder with the cache of compressed files")
	packed := flag.String("packed", "static/packed", "folder that is replaced by the files to embed")
	only := flag.Bool("sizes", false, "only print the sizes of the files")
	flag.Parse()
	err := run(*site, *kept, *only)
	if err == nil && !*only {
		err = pack(*site, *packed)
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "precompress: %v\n", err)
		os.Exit(1)
	}
}

func run(site, kept string, only bool) error {
	if !only {
		if err := compressAll(site, kept); err != nil {
			return err
		}
	}
	sizes, err := measure(site)
	if err != nil {
		return err
	}
	fmt.Print(table(sizes))
	return checkBudget(sizes)
}
