// Command precompress writes compressed variants (.br and .gz) next to the files of the built page, and copies what the binary embeds.
// It caches compressed files by content, so that only changed files are compressed again. With -sizes, it prints the sizes instead.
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
	withBrotli := flag.Bool("brotli", true, "compress with brotli, which takes long, and not only with gzip")
	flag.Parse()
	var err error
	if *only {
		err = printSizes(*site)
	} else if err = compressAll(*site, *kept, *withBrotli); err == nil {
		err = pack(*site, *packed)
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "precompress: %v\n", err)
		os.Exit(1)
	}
}

func printSizes(site string) error {
	sizes, err := measure(site)
	if err != nil {
		return err
	}
	fmt.Print(table(sizes))
	return nil
}
