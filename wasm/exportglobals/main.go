// Command exportglobals adds an export for each global variable of a WebAssembly module: global0, global1 and so on. Go keeps its
// stack pointer and the current goroutine there, so a snapshot of a running program needs them; see ui/src/source/simulation/snapshots.ts. Go's
// linker has no option for that.
package main

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: exportglobals FILE")
		os.Exit(2)
	}
	if err := rewrite(os.Args[1]); err != nil {
		fmt.Fprintf(os.Stderr, "exportglobals: %v\n", err)
		os.Exit(1)
	}
}

func rewrite(file string) error {
	module, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	module, err = exportGlobals(module)
	if err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	return os.WriteFile(file, module, 0o755)
}

// Parts of the binary format: https://webassembly.github.io/spec/core/binary/modules.html
const (
	headerBytes   = 8
	globalSection = 6
	exportSection = 7
	globalKind    = 3
)

var errDamaged = errors.New("this is not a WebAssembly module, or it is damaged")

// exportGlobals returns the module with the additional exports. The sections are in ascending order, so the number of globals is known
// before the exports.
func exportGlobals(module []byte) ([]byte, error) {
	globals := uint64(0)
	for at := headerBytes; at < len(module); {
		size, n := binary.Uvarint(module[at+1:])
		start := at + 1 + n
		end := start + int(size)
		if n <= 0 || end < start || end > len(module) {
			return nil, errDamaged
		}
		count, n := binary.Uvarint(module[start:end])
		switch module[at] {
		case globalSection:
			globals = count
		case exportSection:
			body := binary.AppendUvarint(nil, count+globals)
			body = append(body, module[start+n:end]...)
			for i := range globals {
				name := fmt.Sprintf("global%d", i)
				body = append(binary.AppendUvarint(body, uint64(len(name))), name...)
				body = binary.AppendUvarint(append(body, globalKind), i)
			}
			out := append(module[:at:at], exportSection)
			out = append(binary.AppendUvarint(out, uint64(len(body))), body...)
			return append(out, module[end:]...), nil
		}
		at = end
	}
	return nil, errDamaged
}
