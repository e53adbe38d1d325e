package platform

import (
	"os"
	"strings"
)

// BootID returns a text that changes whenever the machine starts. It is empty except on Linux.
func BootID() string {
	id, _ := os.ReadFile("/proc/sys/kernel/random/boot_id") // Other systems have no such file.
	return strings.TrimSpace(string(id))
}
