package probe

import "embed"

// Source has the files that are added to a student's module.
//
//go:embed record.go hooks.go values.go watch.go write.go system_linux.go system_other.go race.go race_off.go
var Source embed.FS
