package main

// This file is all that promises*_test.go know of the program. `make baseline` keeps that of a release, and adds today's promises to it.

import (
	"github.com/spf13/cobra"

	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/clitest"
)

type server = clitest.Server

var runProgram, startServer = clitest.Program(root).Run, clitest.Program(root).Start

func rootCommand() *cobra.Command { return root(&cli.Program{}) }
