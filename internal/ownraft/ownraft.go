// Package ownraft tests somebody else's Raft, and names its first mistake. A [Test] runs a program that speaks Maelstrom's protocol
// under faults, and a [Lab] runs the tests of MIT's 6.5840. Both check Raft's rules on the messages, and save a [Report] and a recording.
//
// docs/own-raft.md is the manual of the commands that use it, and docs/decisions/other-rafts.md explains its subpackages.
package ownraft

import (
	"raftplay/internal/ownraft/dialect"
	"raftplay/internal/ownraft/report"
)

// Report says what a Test or a Lab has found.
type Report = report.Report

// The values of a Report's Result that callers set or tell apart.
const (
	Passed      = report.Passed
	Failed      = report.Failed
	Interrupted = report.Interrupted
)

// Course is where the lessons are to which a Report links.
type Course = report.Course

// Corrections override how messages are understood.
type Corrections = dialect.Corrections

// ParseCorrections reads the text of a dialect file.
func ParseCorrections(text []byte) (*Corrections, error) { return dialect.ParseCorrections(text) }

// Visible spells out all that a terminal would obey or hide. Use it on text that the tested program may have written.
func Visible(text string) string { return report.Visible(text) }
