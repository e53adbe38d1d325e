package probe

import "embed"

// Source has the files that are added to a student's module.
//
//go:embed record.go hooks.go values.go watch.go race.go race_off.go
var Source embed.FS
